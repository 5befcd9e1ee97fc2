"""Uploads through the real intake helper: zips written byte by byte, and what became of them.

The program is `it_intake_intake`: from $TESTMESH_BUILD_DIR, else the newest one below build/. A test
that takes the fixtures `call` and `tree` imports them from here.
"""

import glob
import io
import json
import os
import stat
import struct
import subprocess
import zipfile
import zlib

import node
import pytest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
MTIME = 315532800


def find_program():
    folder = os.environ.get("TESTMESH_BUILD_DIR")
    where = [folder] if folder else glob.glob(ROOT + "/build/*") + glob.glob(ROOT + "/build/*/*")
    found = [os.path.join(w, "tests", "it_intake_intake") for w in where]
    found = [f for f in found if os.access(f, os.X_OK)]
    if not found:
        pytest.skip("it_intake_intake is not built", allow_module_level=True)
    return max(found, key=os.path.getmtime)


PROGRAM = find_program()
with open(PROGRAM, "rb") as program_file:
    SANITIZED = b"__asan_init" in program_file.read()
# Built as users' nodes are: with sanitizers its memory says nothing.
RELEASE = os.path.join(os.path.dirname(node.PROGRAM), "tests", "it_intake_intake")


# --- writing zips byte by byte, where zipfile is too well-behaved ------------------------------


class Entry:
    """One entry; what a header says can be set apart from what is there."""

    def __init__(self, name, content=b"", mode=None, method=0, **says):
        self.name = name if isinstance(name, bytes) else name.encode()
        self.mode = mode
        self.method = method
        self.content = content
        self.data = says.get("data")
        if self.data is None:
            self.data = content
            if method == 8:
                deflater = zlib.compressobj(9, zlib.DEFLATED, -15)
                self.data = deflater.compress(content) + deflater.flush()
        self.says = says

    def fields(self, where):
        def said(key, value):
            return self.says.get(where + "_" + key, self.says.get(key, value))

        return (
            said("name", self.name),
            said("flags", 0x800),
            said("method", self.method),
            said("crc", zlib.crc32(self.content)),
            said("packed", len(self.data)),
            said("size", len(self.content)),
        )

    def local(self):
        name, flags, method, crc, packed, size = self.fields("local")
        extra = self.says.get("local_extra", b"")
        return (
            struct.pack("<IHHHHHIIIHH", 0x04034B50, 20, flags, method, 0, 0x21, crc, packed, size,
                        len(name), len(extra))
            + name + extra + self.data
        )

    def central(self, offset):
        name, flags, method, crc, packed, size = self.fields("central")
        extra = self.says.get("central_extra", b"")
        host, outside = (3, self.mode << 16) if self.mode else (0, 0)
        offset = self.says.get("offset", offset)
        return (
            struct.pack("<IBBHHHHHIIIHHHHHII", 0x02014B50, 20, host, 20, flags, method, 0, 0x21,
                        crc, packed, size, len(name), len(extra), 0, 0, 0, outside, offset)
            + name + extra
        )


def end_record(count, size, offset, comment=b"", total=None):
    total = count if total is None else total
    return struct.pack("<IHHHHIIH", 0x06054B50, 0, 0, count, total, size, offset,
                       len(comment)) + comment


def raw_zip(entries, count=None, comment=b""):
    body, central = b"", b""
    for entry in entries:
        central += entry.central(len(body))
        body += entry.local()
    count = len(entries) if count is None else count
    return body + central + end_record(count, len(central), len(body), comment)


def make_zip(files, method=zipfile.ZIP_DEFLATED):
    """What a person's tool writes: {name: text}; a name with a slash behind is a folder."""
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", method) as archive:
        for name, content in files.items():
            info = zipfile.ZipInfo(name, (2026, 11, 21, 12, 0, 0))
            info.compress_type = method
            info.create_system = 3
            mode = 0o40755 if name.endswith("/") else 0o100644
            info.external_attr = mode << 16
            archive.writestr(info, content)
    return out.getvalue()


TEST = "def test_one():\n    assert 1\n"
PROJECT = {"alice/tests/test_one.py": TEST, "alice/main.py": "x = 1\n"}
BOB = {"bob/tests/test_one.py": TEST}
CONTENT = TEST.encode()
P = "x = 1\n"


def link(name, target, **says):
    return Entry(name, target.encode(), mode=stat.S_IFLNK | 0o777, **says)


def plain(name, text=TEST):
    return Entry(name, text.encode(), mode=0o100644)


# --- calling ---------------------------------------------------------------------------------


class Outcome:
    def __init__(self, answer, seconds, out):
        self.__dict__.update(answer)
        self.seconds = seconds
        self.out = out
        self.by_name = {p["name"]: p for p in answer.get("projects", [])}

    @property
    def names(self):
        return sorted(self.by_name)

    @property
    def ignored_paths(self):
        return sorted(path for path, why in self.ignored)


@pytest.fixture
def call(tmp_path):
    count = [0]

    def call_intake(data, *options, program=PROGRAM):
        count[0] += 1
        path = data
        if isinstance(data, bytes):
            path = tmp_path / ("in%d.zip" % count[0])
            path.write_bytes(data)
        out = tmp_path / ("out%d" % count[0])
        before = os.times()
        run = subprocess.run([program, "intake", str(path), str(out), *options],
                             stdout=subprocess.PIPE, timeout=120)
        after = os.times()
        seconds = after.children_user + after.children_system - before.children_user - before.children_system
        assert run.returncode == 0
        outcome = Outcome(json.loads(run.stdout), seconds, out)
        if program == RELEASE or not SANITIZED:
            assert outcome.rss_kib < 64 << 10
        if outcome.code:
            assert not out.exists()
        else:
            left = sorted(os.listdir(out))
            assert left == sorted({os.path.basename(p["path"]) for p in outcome.projects
                                   if p["path"]})
        return outcome

    return call_intake


@pytest.fixture
def tree(tmp_path):
    count = [0]

    def make_tree(*bundles):
        count[0] += 1
        out = tmp_path / ("tree%d" % count[0])
        arguments = []
        for project in bundles:
            arguments += [project["path"], project["bundle"]]
        run = subprocess.run([PROGRAM, "materialise", str(out), *arguments],
                             stdout=subprocess.PIPE, timeout=120)
        answer = json.loads(run.stdout)
        assert not os.path.exists(str(out) + ".tmp")
        assert out.exists() == (answer["code"] is None)
        return out, answer

    return make_tree


def files_below(folder):
    found = {}
    for where, _, names in os.walk(folder):
        for name in names:
            path = os.path.join(where, name)
            found[os.path.relpath(path, folder)] = (
                os.readlink(path) if os.path.islink(path) else open(path, "rb").read()
            )
    return found
