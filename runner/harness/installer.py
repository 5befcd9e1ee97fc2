"""Installs a project in editable form, as PEP 660 has it, or else as a plain wheel, and hands over what that leaves.

The project's own code runs here (setup.py, its build backend): in a job like any other, with its
limits and without network, in an environment of what its build asks for. It runs in a process that
has neither the record socket nor the folder that the results go to; this one only unpacks what it
left, within bounds:

    .testmesh/site/    what the wheel holds: metadata, .pth files, a finder
    .testmesh/bin/     its console scripts
    .testmesh/renewed/ files of the upload that the build has changed; they replace those
    ...                files that the build put into the project's folder, compiled modules say

The layer is laid under the project's tree in each of its jobs, so that it replaces none of its
files. payload.py puts it to use. The static files that Django collects become such a layer, too.
"""
import configparser
import os
import re
import stat
import subprocess
import sys
import zipfile
from typing import Any, Dict, Sequence, Set

import ask_backend_hooks as backends

PLACE = ".testmesh"
BYTES_MAX = 128 << 20
FILES_MAX = 10000
COMPILERS = {"CC": "/usr/bin/gcc", "CXX": "/usr/bin/g++"}  # as for packages (runner/env/build_command.c)
LIMITS = "the limit is %d files and %d MiB" % (FILES_MAX, BYTES_MAX >> 20)
ANSWER_MAX = 32768
WALK_MAX = 100000
PR_SET_DUMPABLE = 4
PRODUCT = r"\.egg-info/|\.so$|(^|/)_*version_*\.\w+$"
REBUILDS_ON_IMPORT = ("mesonpy",)  # the editable form of these backends needs the build's folder and tools

SCRIPT = "#!%s\nimport sys\nfrom %s import %s\nif __name__ == '__main__':\n    sys.exit(%s())\n"


class TooMuch(Exception):
    pass


def install(root, run, job, stream):
    """Builds the project below `root`, as run.json says. What came of it: {"installed": n}, {"requires": [line]} to try
    again with, {"error": text}."""
    output_fd = job["output_fd"]
    set_dumpable(0)  # else what runs below finds our descriptors in /proc
    before = set(files_below(root))
    folder, declared = run.get("home", {}).get("folder", ""), run.get("build")
    products = {path: changed_at(root, path) for path in before
                if declared and (run.get("keeps_changes") or re.search(PRODUCT, path))}
    wheels = os.path.join(job["env"].get("TMPDIR", "/tmp"), "wheels")
    os.mkdir(wheels)
    os.chdir(os.path.join(root, folder))
    answer = ask_backend(os.getcwd(), job["args"], wheels, (output_fd, stream.fd), declared)
    if "wheel" not in answer:
        return answer
    layer = Layer(output_fd)
    try:
        sources = ["", "src", *run.get("paths", ())] if answer.get("is_plain") else []
        unpack(os.path.join(wheels, os.path.basename(answer["wheel"])), layer, root, sources)
        copy_new(root, before, layer)
        for path, time in products.items():
            if changed_at(root, path) != time:
                copy(root, path, layer, PLACE + "/renewed/")
    except TooMuch:
        return {"error": "the installed project is too large: " + LIMITS}
    except (OSError, zipfile.BadZipFile, ValueError, KeyError, configparser.Error) as error:
        return {"error": "the wheel that the build of the project created is invalid: %s" % error}
    return {"installed": layer.files}


def collect_static(root: str, job: Dict[str, Any], stream: Any) -> Dict[str, Any]:
    """What came of `manage.py collectstatic`: {"collected": n}, {"error": text}."""
    set_dumpable(0)
    before = set(files_below(root))
    folder, name = os.path.split(os.path.join(root, job["args"][0]))
    done = subprocess.run([sys.executable, name, "collectstatic", "--noinput", "--verbosity", "0"], cwd=folder,
                          stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, check=False)
    words = done.stderr.decode("utf-8", "replace")
    sys.stderr.write(words)
    if done.returncode != 0:
        return {"error": (words.strip().splitlines() or ["it ended with %d" % done.returncode])[-1][-1000:]}
    layer = Layer(job["output_fd"])
    try:
        copy_new(root, before, layer)
    except TooMuch:
        return {"error": "the static files are too large: " + LIMITS}
    return {"collected": layer.files}


def copy_new(root: str, before: Set[str], layer: "Layer") -> None:
    for path in files_below(root):
        if path not in before:
            copy(root, path, layer)


def changed_at(root: str, path: str) -> int:
    path = os.path.join(root, path)
    return os.lstat(path).st_ctime_ns if os.path.lexists(path) else 0


def complete_sources(root: str, sources: Sequence[str], name: str, data: bytes, layer: "Layer") -> None:
    """A package in one of the folders `sources` hides its copy from a plain wheel, so it gets that file, too."""
    for folder in sources if "/" in name else ():
        path = os.path.normpath(os.path.join(folder, name))
        if os.path.isdir(os.path.join(root, folder, name.partition("/")[0])) and not path.startswith(("/", "../")) \
                and not os.path.lexists(os.path.join(root, path)):
            layer.write(path, data)


def set_dumpable(value):
    import ctypes

    ctypes.CDLL(None).prctl(PR_SET_DUMPABLE, value, 0, 0, 0)


def files_below(root):
    found = 0
    for folder, folders, files in os.walk(root):
        folders[:] = [name for name in folders if name not in ("__pycache__", ".git")
                      and (folder != root or name != "build")]
        prefix = "" if folder == root else os.path.relpath(folder, root) + "/"
        for name in files:
            found += 1
            if found > WALK_MAX:
                return
            yield prefix + name


def ask_backend(root, args, wheels, secret, declared):
    import json

    reader, writer = os.pipe()
    pid = os.fork()
    if pid == 0:
        try:
            for fd in secret + (reader,):
                os.close(fd)
            set_dumpable(1)
            # The server's streams remember being seekable, which breaks a backend's reconfigure() on a pipe.
            sys.stdout, sys.stderr = (open(fd, "w", 1, "utf-8", "backslashreplace", closefd=False) for fd in (1, 2))
            answer = run_backend(root, args[0], args[1:], wheels, declared)
        except BaseException as error:
            answer = {"error": words_of(error)}
        sys.stdout.flush()
        sys.stderr.flush()
        os.write(writer, json.dumps(answer).encode()[:ANSWER_MAX] + b"\n")
        os._exit(0)
    os.close(writer)
    text = b""
    while not text.endswith(b"\n") and len(text) <= ANSWER_MAX:
        piece = os.read(reader, 4096)
        if not piece:
            break
        text += piece
    os.close(reader)
    _, status = os.waitpid(pid, 0)
    try:
        answer = json.loads(text)
        return answer if isinstance(answer, dict) else {"error": "its build returned nothing"}
    except ValueError:
        return {"error": "its build ended too early (wait status %d)" % status}


def words_of(error):
    """The tool's words for people; the whole of it goes to the log."""
    import traceback

    traceback.print_exception(type(error), error, error.__traceback__)
    return "".join(traceback.format_exception_only(type(error), error)).strip()[-1000:]


def run_backend(root, backend, paths, wheels, declared):
    os.environ.update((name, path) for name, path in COMPILERS.items() if os.path.exists(path))
    backends.name_version(root, **(declared or {}))
    hooks = backends.load_hooks(root, backend, paths)
    is_plain = not hasattr(hooks, "build_editable") or bool(declared) and backend in REBUILDS_ON_IMPORT
    if is_plain and not declared:
        return {"error": "%s cannot install a project in editable form (PEP 660)" % backend}
    kind = "wheel" if is_plain else "editable"
    missing = backends.find_missing(hooks, kind)
    if missing:
        return {"requires": missing}
    return {"wheel": getattr(hooks, "build_" + kind)(wheels, None, None), "is_plain": is_plain}


class Layer:
    """Writes below a folder that nobody else has, within bounds."""

    def __init__(self, fd):
        self.fd = fd
        self.bytes = 0
        self.files = 0

    def write(self, path, data, mode=0o644):
        self.bytes += len(data)
        self.files += 1
        if self.bytes > BYTES_MAX or self.files > FILES_MAX:
            raise TooMuch
        made = ""
        for part in path.split("/")[:-1]:
            made = made + part + "/"
            try:
                os.mkdir(made, 0o755, dir_fd=self.fd)
            except FileExistsError:
                pass
        flags = os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW
        with os.fdopen(os.open(path, flags, mode, dir_fd=self.fd), "wb") as out:
            out.write(data)


def unpack(path, layer, root, sources):
    with zipfile.ZipFile(path) as wheel:
        for info in wheel.infolist():
            name = info.filename
            parts = name.split("/")
            if name.endswith("/"):
                continue
            if not all(parts) or {".", ".."} & set(parts) or "\\" in name or "\0" in name:
                raise ValueError("a file that is called %r" % name)
            if info.file_size > BYTES_MAX:
                raise TooMuch
            data = wheel.read(info)
            if not parts[0].endswith(".data"):
                layer.write("%s/site/%s" % (PLACE, name), data)
                complete_sources(root, sources, name, data, layer)
            elif parts[1] in ("purelib", "platlib") and len(parts) > 2:
                layer.write("%s/site/%s" % (PLACE, "/".join(parts[2:])), data)
            elif parts[1] == "scripts" and len(parts) == 3:
                shebang = ("#!%s" % sys.executable).encode()
                if data.startswith(b"#!python"):
                    data = shebang + b"\n" + data.partition(b"\n")[2]
                layer.write("%s/bin/%s" % (PLACE, parts[2]), data, 0o755)
            if len(parts) == 2 and parts[0].endswith(".dist-info") and parts[1] == "entry_points.txt":
                write_scripts(data.decode("utf-8"), layer)


def write_scripts(text, layer):
    entries = configparser.ConfigParser(delimiters=("=",), interpolation=None)
    entries.optionxform = str
    entries.read_string(text)
    if not entries.has_section("console_scripts"):
        return
    for name, target in entries.items("console_scripts"):
        found = re.match(r"\s*([\w.]+)\s*:\s*([\w.]+)", target)
        if found and re.fullmatch(r"[\w-][\w.-]*", name):
            module, attribute = found.groups()
            script = SCRIPT % (sys.executable, module, attribute.split(".")[0], attribute)
            layer.write("%s/bin/%s" % (PLACE, name), script.encode(), 0o755)


def copy(root, path, layer, prefix=""):
    """A file that the build put into the project: not a link, nothing special."""
    flags = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC
    try:
        file = os.fdopen(os.open(os.path.join(root, path), flags), "rb")
    except OSError:
        return
    with file:
        found = os.fstat(file.fileno())
        if stat.S_ISREG(found.st_mode):
            layer.write(prefix + path, file.read(BYTES_MAX + 1), 0o755 if found.st_mode & 0o100 else 0o644)
