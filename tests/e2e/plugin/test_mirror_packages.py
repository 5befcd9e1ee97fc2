"""In mirror mode the tests import the packages of the caller, from the caller's import path."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from callers import Caller
from node import ROOT, Node
from packages import Index
from plugin_runs import write

pytestmark = pytest.mark.ci

FINDER = """import importlib.util, sys
MAPPING = {'mapped': %r}
class Finder:
    @staticmethod
    def find_spec(name, path=None, target=None):
        if name in MAPPING:
            return importlib.util.spec_from_file_location(name, MAPPING[name] + "/__init__.py")
sys.meta_path.append(Finder)
"""
EVERY_KIND = """
import importlib.metadata, os, subprocess, sys
import acme.one, acme.two, inflection, inherited, kiosk, mapped

def test_heading():
    assert inflection.pluralize("box") == "boxes"

def test_nothing_is_overdue():
    assert kiosk.version_tuple[0] < 3

def test_metadata():
    assert importlib.metadata.version("inflection") == "1.0"

def test_sitecustomize():
    assert sys.is_customised

def test_plugin(check):
    check(41)

def test_children(tmp_path):
    subprocess.run([sys.executable, "-Ic", "import acme.one, acme.two, kiosk, mapped"], env={}, check=True)
    assert subprocess.check_output(["greet"], cwd=tmp_path) == b"inherited\\n"

def test_current_folder():
    assert os.getcwd() in sys.path
"""


@pytest.fixture
def caller(tmp_path: Path) -> Caller:
    return Caller(tmp_path / "venv")


def checkout(folder: Path, files: dict[str, str]) -> Path:
    subprocess.run(["git", "init", "-q", write(folder, files)], check=True)
    return folder


def expect(done: subprocess.CompletedProcess[str], code: int, *texts: str) -> None:
    said = done.stdout + done.stderr
    assert (done.returncode, [text for text in texts if text not in said]) == (code, []), said


def test_editable_and_sent_packages_reach_the_tests_and_their_children(node: Node, caller: Caller,
                                                                       tmp_path: Path) -> None:
    work = checkout(tmp_path / "work", {
        ".gitignore": "_version.py\n",
        "shop/pyproject.toml": '[project]\nname = "kiosk"\ndynamic = ["version"]\ndependencies = ["inflection"]\n',
        "shop/src/kiosk/__init__.py": "from ._version import version_tuple\n",
        "shop/src/kiosk/_version.py": "version_tuple = (3, 0, 0)\n",
        "shop/tests/test_all.py": EVERY_KIND,
        "words/inflection.py": "def pluralize(word):\n    return word + 's'\n", "words/acme/one.py": "",
        "flat/mapped/__init__.py": "",
        "path/inherited.py": "", "path/sitecustomize.py": "import sys\nsys.is_customised = True\n"})
    caller.add_editable("kiosk", work / "shop", {"kiosk.pth": f"{work}/shop/src\n"})
    caller.add_editable("inflection", work / "words")
    caller.add_editable("mapped", work / "flat", {"__editable__.mapped.pth": "import __editable___mapped_finder",
                                                  "__editable___mapped_finder.py": FINDER % f"{work}/flat/mapped"})
    caller.add("helpers", {
        "acme/two.py": "def main():\n    import inherited\n    print(inherited.__name__)\n",
        "checks.py": "import pytest\n@pytest.fixture\ndef check():\n    def run(x): assert x == 42\n    return run\n",
        "INFO/entry_points.txt": "[pytest11]\nchecks = checks\n[console_scripts]\ngreet = acme.two:main\n"})
    done = caller.run(work / "shop", f"--mesh={node.address}", "--mesh-mode=mirror",
                      PYTHONPATH=f"{ROOT}/python:../path")
    expect(done, 1, "3 failed, 4 passed", "'boxs' == 'boxes'", "assert 3 < 3", "assert 41 == 42",
           f"\n{caller.site}/checks.py:4: ",
           f"7 ran on 1 node, 0 here; {len(list(caller.site.glob('*.dist-info')))} packages equal")
    assert "mesh: ERROR" not in done.stdout

    done = caller.run(work / "shop", f"--mesh={node.address}", "-n2")  # without xdist, it falls back
    expect(done, 4, "--mesh: detect mode takes inflection from")


def test_bare_pytest_tests_the_installed_project(node: Node, caller: Caller, tmp_path: Path) -> None:
    top = checkout(tmp_path / "kiosk", {
        "pyproject.toml": '[project]\nname = "kiosk"\nversion = "1.0"\n', "beside.py": "",
        "src/kiosk/__init__.py": "", "src/kiosk/rates.txt": "23\n",
        "tests/test_rates.py": "from importlib.resources import files\n"
                               "def test_rates(): files('kiosk').joinpath('rates.txt').read_text()\n"
                               "def test_top(): import beside\n"})
    caller.add("kiosk", {"kiosk/__init__.py": "", "../../../bin/pytest": "import pytest\nexit(pytest.main())\n"},
               {"url": top.as_uri(), "dir_info": {}})
    argv, env = caller.command(f"--mesh={node.address}", "--mesh-mode=mirror")
    argv[1:3] = [str(tmp_path / "venv/bin/pytest")]
    done = subprocess.run(argv, cwd=top, env=env, capture_output=True, text=True, timeout=120, check=False)
    expect(done, 1, "2 failed", "FileNotFoundError", "No module named 'beside'", "2 ran on 1 node, 0 here")


@pytest.mark.soak
def test_private_packages_and_pytest_are_sent_after_one_rejection(caller: Caller, tmp_path: Path) -> None:
    top = write(tmp_path / "shop", {"test_it.py": (
        "import unknown, words\ndef test_it(): assert words.WHOSE == 'public'\n")})
    for name in ("unknown", "words"):
        caller.add(name, {name + ".py": "WHOSE = 'private'\n"}, origin=None)
    with Index() as index:
        index.add_wheel("words", more={"words.py": "WHOSE = 'public'\n"})
        index.add_wheel("pytest")  # a node takes an index without any pytest for broken
        only_ours = {"PIP_INDEX_URL": index.url, "PIP_EXTRA_INDEX_URL": None, "PIP_FIND_LINKS": None}
        with Node(tmp_path, env=only_ours) as node:
            for evaluations in (1, 2):
                done = caller.run(top, f"--mesh={node.address}", "--mesh-mode=mirror")
                expect(done, 1, "'private' == 'public'", "1 ran on 1 node", "has no equal wheel: ")
                listed = node.get("/evaluation").json()["evaluations"]
                assert len(listed) == evaluations and "only found out" not in done.stdout
