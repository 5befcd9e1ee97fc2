"""The model solution and `check` against a fake node: which files go into which archive."""
from __future__ import annotations

import io
import os
import pathlib
import subprocess
import sys
import zipfile

import pytest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from fake_node import FakeNode, document, module  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[3]
PROGRAM = os.environ.get("TESTMESH_BIN") or str(ROOT / "build/release/testmesh")
GOOD = {"ana": {"test_a.py": module(passed=1)}}
FILES = ("class/ana/calc.py", "class/model/calc.py", "hw/test_a.py", "hw/calc.py", "hw/pkg/__init__.py",
         "course/calc.py", "course/tests/test_a.py", "course/tests/util.py")
CLASS = "class/ana/calc.py class/model/calc.py"
HW = "calc.py pkg/__init__.py test_a.py"


def client(node: FakeNode, folder: pathlib.Path, words: str) -> subprocess.CompletedProcess[str]:
    for path in FILES:
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text("")
    return subprocess.run([PROGRAM, *words.split(), "--node", node.url], stdin=subprocess.DEVNULL, cwd=folder,
                          capture_output=True, text=True, check=False, timeout=30)


def sent(node: FakeNode, part: str) -> str:
    """The files of an archive, and its empty folders."""
    names = zipfile.ZipFile(io.BytesIO(node.parts[part][1])).namelist() if part in node.parts else []
    return " ".join(sorted(name for name in names
                           if not name.endswith("/") or sum(other.startswith(name) for other in names) == 1))


def deletions(node: FakeNode) -> list[tuple[str, dict[str, str]]]:
    return [(path, query) for method, path, query, _ in node.requests if method == "DELETE"]


@pytest.mark.parametrize("words, key, archives", [
    ("hw --solution hw/calc.py --solution hw/pkg", "", (CLASS, "test_a.py", "calc.py pkg/__init__.py")),
    ("hw --solution hw/pkg/", "", (CLASS, "calc.py test_a.py", "pkg/__init__.py")),
    ("hw --solution class/model", "", ("class/ana/calc.py", HW, "calc.py")),
    ("hw --solution class/model/calc.py", "", ("class/ana/calc.py", HW, "calc.py")),
    ("course/tests --solution course", "", (CLASS, "tests/test_a.py tests/util.py", "calc.py")),
    ("hw", "calc.py", (CLASS, HW + " testmesh.ini", "")),  # the node takes it out
    ("hw", "../class/model", ("class/ana/calc.py", HW + " testmesh.ini", "calc.py")),
    ("hw --solution course/tests/util.py", "../nowhere", (CLASS, HW + " testmesh.ini", "util.py")),
    ("course/tests", "util.py", (CLASS, "testmesh.ini tests/test_a.py", "util.py")),
])
def test_the_solution_travels_apart(tmp_path: pathlib.Path, words: str, key: str, archives: tuple[str, ...]) -> None:
    if key:
        (tmp_path / words.split()[0]).mkdir(parents=True)
        (tmp_path / words.split()[0] / "testmesh.ini").write_text(f"solution = {key}\r\n", encoding="utf-16")
    with FakeNode([document(GOOD, warnings=[])]) as node:
        done = client(node, tmp_path, "run class --tests " + words)
    assert done.returncode == 0, done.stderr
    assert tuple(sent(node, part) for part in ("file", "tests", "solution")) == archives


@pytest.mark.parametrize("words, said", [
    ("--solution hw/", "these are the tests"), ("--solution nowhere", "--solution nowhere: No such file"),
    ("--solution hw/calc.py --solution course/calc.py", "the same name")])
def test_a_wrong_solution_is_not_sent(tmp_path: pathlib.Path, words: str, said: str) -> None:
    with FakeNode() as node:
        done = client(node, tmp_path, "check hw " + words)
    assert done.returncode == 4 and said in done.stderr and not node.requests


def test_a_check_leaves_no_evaluation(tmp_path: pathlib.Path) -> None:
    report = {"ok": False, "empty": {"nota": 20}, "problems": ["too easy"], "warnings": [{"why": "odd"}]}
    with FakeNode([document({})], {"/evaluation/42/check": (200, report)}) as node:
        done = client(node, tmp_path, "check hw")
    assert done.returncode == 1 and done.stdout.startswith("warning: odd\n") and done.stdout.endswith("  too easy\n")
    assert set(node.parts) == {"tests", "options"} and deletions(node) == [("/evaluation/42", {"purge": "1"})]
