"""A small data folder of each release, with the responses that the release gave for it.

To add that of a new release, put its commit into released.py, append its name to WITH_BACKUP, and run:

    build/test-venv/bin/python tests/lib/data_folders.py

Never make an existing archive again. Each has the folder `data`, without caches and the node's identity, and
`responses.json`. Those of WITH_BACKUP also have the folder `backup` from `testmesh backup`, and the CLASSES that their
release could mark.

An archive in `cases` belongs to one test, which says what it holds. Its `responses.json` has only what that test needs.
That of a mesh has the folders `0/data`, `1/data` and so on, with the nodes' identities.
"""
from __future__ import annotations

import json
import subprocess
import tarfile
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

import calculators
import ipynb
import released
import zips
from calculators import GOOD, LOOKS_UP, MODULE, SUM
from course import STAFF, Course, ask, token_options
from node import ROOT, Node

FOLDER = Path(ROOT, "tests", "e2e", "upgrades", "data")
WITH_BACKUP = ("format-2-classes", "format-3-classes", "format-4-classes", "format-5-classes", "format-10", "format-11")
LEFT_OUT = ("envs", "cache", "runtime", "node.a.json", "node.b.json", "operator.token", "peers.txt")
WITH_ITS_PYTHON = {"TESTMESH_PYTHON": None}  # Stored classes name their Python, which need not be the default.

PROJECTS = {"good/test_a.py": "def test_a():\n    print('from a')\n",
            "bad/test_a.py": "import pytest\ndef test_fails(): assert 1 == 2\ndef test_skips(): pytest.skip('why')\n",
            "bad/test_b.py": zips.passing(2), "empty/readme.txt": "nothing to see\n"}
# The rules for skipped tests, and for a student's conftest.py, have changed between releases.
TESTS = {MODULE: calculators.TESTS + "\n\ndef test_more():\n    pytest.importorskip('more')\n",
         "testmesh.ini": "[testmesh]\nscale = 100\n\n[points]\ntest_add = 3\ntest_mul = 2\ntest_div = 5\n"}
CLASS = {"Ana/calc.py": LOOKS_UP, "Ana/more.py": "", "Rui/calc.py": SUM,
         "Eva/calc.py": SUM, "Eva/conftest.py": "import calc\ncalc.mul = lambda a, b: a * b\n"}


class Class(NamedTuple):
    students: dict[str, str]
    tests: dict[str, str]
    solution: dict[str, str] | None = None


def each(path: str, ana: str, eva: str, rui: str) -> dict[str, str]:
    return {f"Ana/{path}": ana, f"Eva/{path}": eva, f"Rui/{path}": rui}


def notebook(*cells: str) -> str:
    return ipynb.notebook(*map(ipynb.code, cells))


ADD, MUL, DIV = GOOD.split("\n\n\n")
CALCULATORS = each("calc.py", GOOD, SUM, ADD)
PLAIN = {MODULE: calculators.TESTS}
SKIPS = """import pytest
calc = pytest.importorskip("calc")
def test_add(): assert calc.add(2, 3) == 5
@pytest.mark.skipif(not hasattr(calc, "mul"), reason="not written")
def test_mul(): assert calc.mul(2, 3) == 6
@pytest.mark.xfail
def test_hard(): assert calc.mul(2, 4) == 8
@pytest.mark.skip
def test_never(): pass
"""
GRADESCOPE = """import unittest
from gradescope_utils.autograder_utils.decorators import partial_credit, weight
import calc
class TestCalc(unittest.TestCase):
    @weight(1.5)
    def test_add(self): self.assertEqual(calc.add(2, 3), 5)
    @partial_credit(2)
    def test_mul(self, set_score=None): set_score(2 if calc.mul(2, 3) == 6 else 2 / 3)
"""
# Releases have marked these differently, or withheld their marks. Each is stored under its name.
CLASSES = {
    "skips": Class(CALCULATORS, {MODULE: SKIPS}),
    "points": Class(CALCULATORS, {**PLAIN, "testmesh.ini": "[points]\ntest_add = 21\ntest_mul = 11\n"}),
    "syntax error": Class(CALCULATORS, {**PLAIN, "tests/test_typo.py": "def test_typo(:\n"}),
    "all pass": Class(CALCULATORS, {MODULE: "def test_nothing(): pass\n"}),
    "none passes": Class(CALCULATORS, {MODULE: "import calc\ndef test_add(): assert calc.add(2, 2) == 5\n"}),
    "failing solution": Class(CALCULATORS, PLAIN, {"calc.py": LOOKS_UP}),
    "starter file": Class({**CALCULATORS, "Ana/more.py": "DONE = True\n"},
                          {**PLAIN, "more.py": "DONE = False\n",
                           "tests/test_more.py": "import more\ndef test_more(): assert more.DONE\n"}),
    "updated helper": Class({**CALCULATORS, **each("helper.py", *["SIZE = 1\n"] * 3)},
                            {MODULE: "import helper\n" + calculators.TESTS, "helper.py": "SIZE = 2\n"},
                            {"calc.py": GOOD, "helper.py": "SIZE = 1\n"}),
    "notebook": Class(each("calc.ipynb", notebook(ADD, MUL, DIV), notebook(SUM), notebook(ADD, "1 / 0")), PLAIN,
                      {"calc.ipynb": notebook(ADD, MUL, "import not_installed\n" + DIV)}),
    "gradescope": Class(CALCULATORS, {MODULE: GRADESCOPE}),
    "hidden function": Class(CALCULATORS, {**PLAIN, "testmesh.ini": f"[hidden]\n{MODULE}::test_div = count\n"},
                             {"calc.py": GOOD}),
    "report beside": Class({**each("code/calc.py", GOOD, SUM, ADD), "Ana/report.md": "# Report\n"}, PLAIN),
}
# The routes below an evaluation whose responses are stored.
ROUTES = ("", "/tests", "/matrix", "/results.csv?tests=1", "/junit.xml", "/feedback.txt?project=Eva", "/check",
          "/flaky", "/gradescope.json?project=Eva", "/recipes/Eva", "/timeline", "/history/Eva")
# These fields describe the node that responds, which has another identity and address each time.
OF_THE_NODE = {"stats": ("nodes", "load"), "timeline": ("names",)}


def format_of(name: str) -> int:
    return int(name.split("-")[1])


def unpack(name: str, folder: Path) -> dict[str, Any]:
    """Unpacks an archive, and returns its responses by path."""
    subprocess.run(["tar", "--no-same-owner", "-xf", FOLDER / f"{name}.tar.xz"], cwd=folder, check=True)
    return dict(json.loads((folder / "responses.json").read_text()))


def read(node: Node, path: str) -> Any:
    response = ask(node, STAFF, "GET", path)
    assert response.status == 200, (path, response)
    return response.json() if "json" in response.headers["content-type"] else response.body.decode()


def evaluate(node: Node, path: str, body: Any) -> Any:
    document = ask(node, STAFF, "POST", path + "?wait=180", body).json()
    assert document["status"] == "done", document
    return document


def assert_kept(before: object, now: object, where: str = "") -> None:
    """Each field of an earlier response still has its value. There may be further fields."""
    if isinstance(before, dict) and isinstance(now, dict):
        for key, value in before.items():
            assert key in now, f"{where}/{key} is gone"
            assert_kept(value, now[key], f"{where}/{key}")
    elif isinstance(before, list) and isinstance(now, list) and len(before) == len(now):
        for number, pair in enumerate(zip(before, now)):
            assert_kept(*pair, f"{where}/{number}")
    else:
        assert before == now, f"{where}: {before!r} has become {now!r}"


def upload(node: Node, name: str, files: dict[str, str], *fields: Any) -> str:
    """Returns the path of the finished evaluation."""
    form = [("file", "project.zip", zips.of_files(files)), ("name", name), *fields]
    return "/evaluation/" + str(evaluate(node, "/evaluation", form)["id"])


def put(node: Node, path: str, body: Any) -> None:
    response = ask(node, STAFF, "PUT", path, body)
    assert response.status == 200, response


def give_points(node: Node, run: str) -> list[str]:
    put(node, run + "/criteria", {"criteria": [{"name": "tests", "max": 15}, {"name": "style", "max": 5}]})
    put(node, run + "/points/Ana", {"points": {"style": 3.5}, "comments": {"style": "long lines"}})
    return [run + "/points.csv"]


def fill(node: Node) -> list[str]:
    """Stores one of each thing that the release knows. Returns the paths at which to read them."""
    run = upload(node, "projects", PROJECTS)
    paths = [run, run + "/tests", run + "/logs/bad/test_a.py"]
    paths += [upload(node, name, {"test_a.py": zips.passing(1)}, ("options", '{"layout": "whole"}'))
              for name in ("one folder", "another folder")]  # as `pytest --mesh` sends a folder
    for name, case in {"class": Class(CLASS, TESTS), **CLASSES}.items():
        parts = {"tests": case.tests, "solution": case.solution}
        run = upload(node, name, case.students,
                     *((key, f"{key}.zip", zips.of_files(files)) for key, files in parts.items() if files))
        paths += [run + route for route in ROUTES]
        if name == "class":
            paths += give_points(node, run)
    course = Course.create(node, STAFF, TESTS, "Ana\nRui\nZoé\n")
    for student, code in ("Ana", ADD), ("Ana", LOOKS_UP), ("Rui", SUM):
        course.hand_in(student, {"calc.py": code})
    course.wait_marked()
    run = f"/evaluation/{course.id}"
    put(node, run + "/marks/Rui", {"mark": 87.5, "comment": "oral exam"})
    paths += [course.path, run + "/results.csv?tests=1", run + "/code/Rui/calc.py", *give_points(node, run)]
    return [*paths, "/evaluation?limit=100", "/stats"]


def make(name: str, folder: Path) -> None:
    """The node is killed, so that the next start has to read its log."""
    program = released.program()
    with Node(folder, *token_options(folder), "--name", "node-1", program=program) as node:
        responses = {path: read(node, path) for path in fill(node)}
        for path, response in responses.items():
            for key in OF_THE_NODE.get(path.rpartition("/")[2], ()):
                response.pop(key, None)
        (folder / "responses.json").write_text(json.dumps(responses))
        subprocess.run([program, "backup", "--data", node.data, folder / "backup"], check=True)
        node.kill()
    with tarfile.open(FOLDER / f"{name}.tar.xz", "x:xz") as archive:
        for part in "responses.json", "data", "backup":
            archive.add(folder / part, part, filter=lambda entry: None if Path(entry.name).name in LEFT_OUT else entry)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        make(WITH_BACKUP[-1], Path(scratch))
