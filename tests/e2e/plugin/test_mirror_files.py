"""Mirror mode gives the tests the caller's ignored code, time zone and locale, and leaks no secret."""

from __future__ import annotations

import contextlib
import os
import struct
import subprocess
import sys
from pathlib import Path

import pytest
from callers import Caller
from node import Node
from plugin_runs import write
from tap import Tap

pytestmark = pytest.mark.ci

SECRET, CONTROL = "planted-5e1f0c9a77", "harmless-83d2b6c410"
ARITH = {
    ".gitignore": "*.so\n",
    "arith.py": "import ctypes, pathlib\n\ntry:\n"
                "    twice = ctypes.CDLL(str(pathlib.Path(__file__).with_name('libfast.so'))).twice\n"
                "except OSError:\n    twice = lambda x: 2 * x\n",
    "test_arith.py": "import arith\n\ndef test_twice():\n    assert arith.twice(5) == 10\n",
}
GENERATED = {
    ".gitignore": "vectors/\ntest_generated.py\n",
    "vectors/sum.txt": "2 2 5",
    "test_generated.py": "def test_schema():\n    assert False\n",
    "test_ok.py": "def test_ok():\n    pass\n",
    "test_vectors.py": "import pathlib, pytest\n\n"
                       "@pytest.mark.parametrize('path', sorted(pathlib.Path('vectors').glob('*.txt')), ids=str)\n"
                       "def test_sum(path):\n    a, b, total = map(int, path.read_text().split())\n"
                       "    assert a + b == total\n",
}
PLACE = """import datetime, locale, os, pathlib, sys

def test_place():
    is_warm = b"--anew" not in pathlib.Path("/proc/self/cmdline").read_bytes()
    raise ValueError(datetime.datetime.fromtimestamp(0).hour, locale.setlocale(locale.LC_ALL, ""),
                     os.getenv("DJANGO_SETTINGS_MODULE"), is_warm, sys.flags.utf8_mode)
"""
SECRET_IN_ID = """import os, pytest

@pytest.mark.parametrize("value", ["plain", os.getenv("API_KEY", "none")])
def test_value(value):
    pass
"""
USES_SECRETS = """import pytest
import app, copied, loose, private, sibling

@pytest.mark.parametrize("value", [app.KEY, sibling.KEY])
def test_value(value):
    assert app.VERSION == sibling.VERSION
"""
PACKAGE = "from ._version import VERSION\ntry:\n    from .Local_Settings import KEY\nexcept ImportError:\n    KEY = 0\n"


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"))


def check_out(folder: Path, files: dict[str, str]) -> Path:
    write(folder, {"pytest.ini": "[pytest]\n", **files})
    subprocess.run("git init -q && git add .", shell=True, cwd=folder, check=True)
    return folder


def compile_library(path: Path, source: str, *words: str) -> None:
    subprocess.run(["cc", "-shared", "-fPIC", "-o", str(path), "-xc", "-", "-xnone", *words], input=source, text=True,
                   check=True)


@pytest.mark.soak
def test_an_ignored_library_is_sent_and_listed_once(node, caller, tmp_path):
    project = check_out(tmp_path / "project", {**ARITH, ".gitignore": "*.so\nout/\n", "conftest.py": "import arith\n"})
    compile_library(project / "libfast.so", "int twice(int x) { return x + 2; }")
    for is_first in (True, False):
        with Tap(node.address) as tap:
            done = caller.run(project, "--mesh", tap.address, "--mesh-mode=mirror", "--junitxml=out/report.xml")
        assert done.returncode == 1 and "assert 7 == 10" in done.stdout, done.stdout + done.stderr
        assert "1 ran on 1 node, 0 here" in done.stdout and "mesh: ERROR" not in done.stdout
        assert ("these ignored files are sent too: libfast.so\n" in done.stdout) == is_first
        assert bool(tap.files()) == is_first


def test_libraries_that_cannot_run_on_the_node_are_named(node, caller, tmp_path):
    project = check_out(tmp_path / "project", {
        **ARITH, "conftest.py": "import app\n", "app/other.so": "\x7fELF of another processor",
        "app/__init__.py": "try:\n    import app.extension\nexcept ImportError:\n    pass\n"})
    compile_library(tmp_path / "libonlyhere.so", "int two(void) { return 2; }")
    compile_library(project / "libfast.so", "int two(void); int twice(int x) { return x + two(); }",
                    str(tmp_path / "libonlyhere.so"))
    os.link(project / "libfast.so", project / "app/extension.so")
    done = caller.run(project, "--mesh", node.address, "--mesh-mode=mirror")
    assert done.returncode == 0, done.stdout + done.stderr
    for name in ("libfast.so", "app/extension.so"):
        assert f"the library {name} cannot run on a node: {tmp_path}/libonlyhere.so" in done.stdout
    assert "the library app/other.so cannot run on a node: it is not built for Linux" in done.stdout


@pytest.mark.parametrize(("setting", "here"), [("", 1), ("mesh_include = vectors", 0)])
def test_generated_tests_and_their_data(node, caller, tmp_path, setting, here):
    project = check_out(tmp_path / "project", {**GENERATED, "pytest.ini": f"[pytest]\n{setting}\n"})
    done = caller.run(project, "--mesh", node.address, "--mesh-mode=mirror")
    assert done.returncode == 1 and "2 failed, 1 passed" in done.stdout, done.stdout + done.stderr
    assert f"{3 - here} ran on 1 node, {here} here" in done.stdout


@pytest.mark.parametrize(("variables", "seen"), [
    ({"TZ": "EST5", "LC_ALL": "C.utf8", "DJANGO_SETTINGS_MODULE": "shop.ci"}, "(19, 'C.utf8', 'shop.ci', True, %d)"),
    ({"TZ": "Only/Here", "LC_ALL": "xx_XX.UTF-8"}, "(3, 'C.UTF-8', None, True, %d)"),
    ({"TZ": "", "LC_ALL": "C"}, "(0, 'C', None, False, 1)")], ids=["known", "lacking", "ascii"])
def test_time_zone_and_locale(node, caller, tmp_path, variables, seen):
    project = check_out(tmp_path / "project", {"test_place.py": PLACE})
    (tmp_path / "Only").mkdir()
    (tmp_path / "Only/Here").write_bytes(struct.pack(">4s32x2lL2x4s", b"TZif", 1, 4, 3 * 3600, b"OUR"))
    done = caller.run(project, "--mesh", node.address, "--mesh-mode=mirror", TZDIR=str(tmp_path), **variables)
    seen = seen.replace("%d", "0" if sys.version_info < (3, 15) else "1")  # the default of the UTF-8 mode
    assert "ValueError: " + seen in done.stdout and "1 ran on 1 node" in done.stdout, done.stdout + done.stderr
    assert ("a node lacks the locale xx_XX.UTF-8" in done.stdout) == ("xx" in variables["LC_ALL"])


def with_secrets(package: str) -> dict[str, str]:
    planted = (".env", ".env.production", "dump.sql", "scratch.py", f"{package}/Local_Settings.py",
               f"{package}/SECRETS.py", f"{package}/credentials/aws.py", f"{package}/account.json")
    return {".gitignore": "\n".join((*planted, "_version.py", "linked.py")), f"{package}/__init__.py": PACKAGE,
            f"{package}/_version.py": f"VERSION = '{CONTROL}'\n", **dict.fromkeys(planted, f"KEY = '{SECRET}'\n")}


def holders(node: Node, text: str) -> list[Path]:
    """Searches the log and the data folder, whose cache has each upload unpacked."""
    paths, found = [Path(node.log)], []
    for folder, folders, names in os.walk(node.data):
        folders[:] = set(folders) - {"site-packages"}  # these come from the index
        paths += [Path(folder, name) for name in names]
    for path in paths:
        with contextlib.suppress(FileNotFoundError):
            if path.is_file() and not path.is_symlink() and text.encode() in path.read_bytes():
                found.append(path)
    return found


def test_planted_secrets_reach_no_request_and_no_node(node, tmp_path):
    caller = Caller(tmp_path / "venv")
    project = check_out(tmp_path / "project", {**with_secrets("app"), "test_uses.py": USES_SECRETS,
                                               "test_ids.py": SECRET_IN_ID,
                                               "requirements.txt": "-e ../declared\n"})
    (project / "app/linked.py").symlink_to("../.env")
    (project / "shared").symlink_to("../sibling/dump.sql")
    write(tmp_path / "declared", {"setup.py": "", ".env": SECRET})
    caller.add_editable("sibling", check_out(tmp_path / "sibling", with_secrets("sibling")))
    caller.add("private", {"private.py": ""}, {"url": f"https://me:{SECRET}@git.invalid/private", "vcs_info": {}})
    caller.add("copied", {name: text for name, text in with_secrets("copied").items() if name.startswith("copied/")},
               {"url": check_out(tmp_path / "copied", with_secrets("copied")).as_uri(), "dir_info": {}})
    home = write(tmp_path / "home", {**with_secrets("loose"), ".gitignore": ""})
    path = f"{caller.command()[1]['PYTHONPATH']}:{home}"
    with Tap(node.address) as tap:
        done = caller.run(project, "--mesh", tap.address, "--mesh-mode=mirror", PYTHONPATH=path,
                          API_KEY=SECRET, LC_TOKEN=SECRET, UNUSED=SECRET)
    assert "4 passed" in done.stdout and "mesh: evaluation" in done.stdout, done.stdout + done.stderr
    assert [name for name, content in tap.files() if SECRET.encode() in content] == []
    assert not any(SECRET.encode() in request for request in tap.requests)
    assert holders(node, SECRET) == []
    packages = {"app", "copied", "loose", "sibling"}  # both searches do find a text that was sent
    assert {Path(name).parent.name for name, content in tap.files() if CONTROL.encode() in content} == packages
    assert {path.parent.name for path in holders(node, CONTROL)} >= packages
