"""The trees of an edited project share files on a node, and no test can tell."""

from __future__ import annotations

import json
import os
import shutil
import tempfile
from pathlib import Path

import no_namespaces
import pytest
from node import Node
from plugin_runs import compare, run, write

SECRET = "planted-7c41d09be2"
LARGE = 1 << 20
PROJECT = {
    "data/large.txt": "x" * LARGE,
    "data/touched.txt": "first",
    "kept.py": "# enough to be compiled\n" * 2000,
    "edited.py": f"VALUE = '{SECRET}'\n",
    "gone/deep/keys.py": f"KEY = '{SECRET}'\n",
    "was_file": "",
    "was_folder/inner.py": "",
    "test_it.py": """\
import glob, importlib.util, os

def test_tree():
    assert glob.glob("__pycache__/kept.*") and glob.glob("__pycache__/edited.*")
    import edited
    assert os.environ["OF_INI"] == "yes"
    if "EDIT" in os.environ:
        assert edited.VALUE == os.environ["EDIT"] and not importlib.util.find_spec("gone")
        assert os.listdir("was_file") == ["inner"] and os.readlink("was_folder") == "data"

def test_writes():
    assert open("data/touched.txt").read() == "first" + "+" * os.path.exists("made")
    for path in ["data/large.txt", *glob.glob("__pycache__/kept.*")]:
        with open(path, "r+b") as file:
            assert file.read(1) != b"!" and os.stat(path).st_nlink == 1
            os.pwrite(file.fileno(), b"!", 0)
    os.rename("data", "moved")
""",
}
SETUP = "[testmesh]\nsetup = printf + >>data/touched.txt && touch made\n"


def evaluate(node: Node, project: Path, *words: str) -> str:
    done = run(project, "--mesh", str(node.address), *words)
    assert done.returncode == 0 and "2 passed" in done.stdout, done.stdout + done.stderr
    return str(json.loads((project / ".pytest_cache/v/testmesh/sent").read_text())["evaluation"])


def edit(node: Node, project: Path, letter: str) -> None:
    """The file keeps its size, and on the node its time, so Python would accept outdated byte code."""
    value = letter * len(SECRET)
    write(project, {"edited.py": f"VALUE = '{value}'\n"})
    evaluate(node, project, f"--mesh-env=EDIT={value}")


def has_secret(cache: Path) -> bool:
    try:
        return any(SECRET.encode() in path.read_bytes() for path in cache.rglob("*") if path.is_file())
    except FileNotFoundError:  # the node is still deleting
        return True


def check_edits(node: Node, project: Path, settings: str) -> None:
    cache = Path(node.data, "cache")
    first = evaluate(node, write(project, {**PROJECT, "testmesh.ini": settings + "[env]\nOF_INI = yes\n"}))
    for name in ("gone", "was_folder"):
        shutil.rmtree(project / name)
    os.symlink("data", project / "was_folder")
    os.unlink(project / "was_file")
    write(project, {"was_file/inner": ""})
    edit(node, project, "a")
    before = {path.stat().st_ino for path in cache.rglob("*") if path.name.startswith(("large.", "kept."))}
    edit(node, project, "b")
    assert before == {path.stat().st_ino for path in cache.rglob("*") if path.name.startswith(("large.", "kept."))}
    assert len(list(cache.glob("*/src/data/large.txt"))) == 3 and has_secret(cache)

    assert node.request("DELETE", f"/evaluation/{first}?purge=1").status < 300
    node.wait_until(lambda: not has_secret(cache), "the secret has left the cache")
    node.stop()
    node.start()
    edit(node, project, "b")
    assert not any(event in node.tail(1 << 20) for event in ("tree_damaged", "_not_kept", "helper_failed"))


@pytest.mark.parametrize("settings", [pytest.param("", marks=pytest.mark.ci, id="plain"),
                                      pytest.param(SETUP, marks=pytest.mark.soak, id="set-up")])
def test_edits_share_files_but_no_writes_and_no_secrets(tmp_path: Path, settings: str) -> None:
    with Node(tmp_path / "node", is_warm=True) as node:
        check_edits(node, tmp_path / "project", settings)


@pytest.mark.soak
def test_the_same_without_a_sandbox(tmp_path: Path) -> None:
    with tempfile.TemporaryDirectory(prefix="testmesh-test-") as folder:
        os.chmod(folder, 0o755)
        with Node(folder, "--allow-unsandboxed", "--python", "/usr/bin/python3", start=False) as node:
            node.prefix = no_namespaces.prefix()
            node.start()
            check_edits(node, tmp_path / "project", SETUP)


@pytest.mark.soak
def test_unchanged_files_are_rewritten_as_the_new_settings_say(node: Node, tmp_path: Path) -> None:
    failing = "def test_it():\n    assert len([]) == 1\n"
    write(tmp_path, {"large.txt": "x" * LARGE, "kept.py": PROJECT["kept.py"], "check.py": failing, "helper.py": failing,
                     "test_a.py": "from helper import test_it\n\ndef test_passes():\n    assert len([]) == 0\n"})
    for files in ({"pytest.ini": "[pytest]\n"},
                  {"pytest.ini": "[pytest]\npython_files = check.py test_*.py\n",
                   "conftest.py": "import pytest\npytest.register_assert_rewrite('helper')\n"},
                  {"pytest.ini": "[pytest]\nenable_assertion_pass_hook = true\n",
                   "conftest.py": "def pytest_assertion_pass():\n    raise ValueError\n"}):
        shutil.rmtree(tmp_path / "__pycache__", ignore_errors=True)
        compare(node, write(tmp_path, files), ["--tb=no"], 1)
