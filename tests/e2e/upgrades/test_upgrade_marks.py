"""Classes that commit a4f7142 has graded keep their marks, although the rules have changed since."""

from __future__ import annotations

import csv
import io
import json
import re
import zipfile
from typing import Any, Iterator, NamedTuple

import pytest
import released
import zips
from node import PROGRAM, Node, form

pytestmark = pytest.mark.soak

ADD = "def add(a, b):\n    return a + b\n"
GOOD = ADD + "def mul(a, b):\n    return a * b\nCASES = range(4)\n"
WRONG = GOOD.replace("a * b", "a + b")
STUDENTS = {"good": GOOD, "wrong": WRONG, "half": ADD, "broken": "import missing\n", "nothing": ""}
# These collect more tests than the others, which moves the median.
LATE = dict.fromkeys(["wrong", "late", "later"], WRONG.replace("range(4)", "range(9)"))

PLAIN = "import calc\ndef test_add(): assert calc.add(2, 3) == 5\ndef test_mul(): assert calc.mul(2, 3) == 6\n"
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
MANY = """import pytest
from calc import CASES, mul
@pytest.mark.parametrize("x", CASES)
def test_many(x): assert mul(x, 2) == 2 * x
"""
SETTINGS = """[testmesh]
scale = 100
[points]
test_calc.py::test_add = 21
test_calc.py::test_mul = 11
test_calc.py::test_mistyped = 5
test_mistyped.py = 7
[hidden]
test_calc.py::test_mull = count
test_secret.py = name
test_secrte.py = count
"""
TESTS = {  # the instructor's files of each class
    "skips": {"tests/test_skips.py": SKIPS},
    "weights": {"tests/test_calc.py": PLAIN, "tests/test_many.py": MANY},
    "points": {"tests/test_calc.py": PLAIN, "tests/test_secret.py": "def test_secret(): import calc\n",
               "tests/testmesh.ini": SETTINGS},
    "rounding": {"tests/test_calc.py": PLAIN,
                 "tests/testmesh.ini": "[points]\ntest_calc.py::test_add = 21\ntest_calc.py::test_mul = 11\n"},
    "solution": {"test_calc.py": PLAIN, "calc.py": GOOD},
    "syntax": {"tests/test_calc.py": PLAIN, "tests/test_typo.py": "def test_typo(:\n"},
    "only syntax": {"tests/test_typo.py": "def test_typo(:\n"},
}
RERUNS = {"weights": LATE, "skips": None, "points": None, "solution": None, "syntax": None}  # None: the failed modules

Marks = dict[str, Any]


def hand_in(students: dict[str, str]) -> bytes:
    return zips.of_files({f"{name}/calc.py": text for name, text in students.items()})


def grade(node: Node, name: str) -> str:
    fields = [("options", None, "application/json", b'{"layout": "class"}'),
              ("tests", "tests.zip", "application/zip", zips.of_files(TESTS[name]))]
    return str(node.submit(hand_in(STUDENTS), fields=fields))


def rerun(node: Node, id: str, late: dict[str, str] | None) -> str:
    """One that keeps results."""
    node.wait_done(id)
    kind, body = form([("file", "late.zip", "application/zip", hand_in(late))]) if late else (
        "application/json", json.dumps({"only": "failed", "projects": ["wrong"]}))
    answer = node.request("POST", f"/evaluation/{id}/rerun", body, {"Content-Type": kind})
    assert answer.status == 202, answer
    return str(answer.json()["id"])


def read_marks(node: Node, id: str) -> Marks:
    """The marks of an evaluation in each output."""
    document = node.wait_done(id)
    [listed] = [row for row in node.get_json("/evaluation?limit=100")["items"] if row["id"] == id]
    rows = csv.DictReader(io.StringIO(node.get(f"/evaluation/{id}/results.csv").body.decode("utf-8-sig")))
    with zipfile.ZipFile(io.BytesIO(node.get(f"/evaluation/{id}/feedback.zip").body)) as archive:
        feedback = {name: re.findall(r"[\d.]+ of [\d.]+(?![\d.]| tests)", archive.read(name).decode())
                    for name in archive.namelist()}
    return {"document": {name: project["nota"] for name, project in document["projects"].items()},
            "total": document["_run_info"]["nota"], "list": listed["nota"],
            "csv": {row["project"]: row["mark"] for row in rows}, "feedback": feedback}


class Past(NamedTuple):
    node: Node
    ids: dict[str, str]
    marks: dict[str, Marks]  # as the old release gave them


@pytest.fixture(scope="module")
def old_program() -> str:
    try:
        return released.program(released.PREVIOUS)
    except released.NoHistory as why:
        pytest.skip(str(why))


@pytest.fixture(scope="module")
def past(old_program: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Past]:
    """This release, on the data folder of the old one."""
    with Node(tmp_path_factory.mktemp("old"), "--slots", "2", program=old_program) as node:
        ids = {name: grade(node, name) for name in TESTS}
        ids.update({name + " again": rerun(node, ids[name], late) for name, late in RERUNS.items()})
        marks = {name: read_marks(node, id) for name, id in ids.items()}
        node.stop()
        node.program = PROGRAM
        yield Past(node.start(), ids, marks)


def test_the_classes_meet_the_rules_that_have_changed(past: Past) -> None:
    marks = {name: found["csv"] for name, found in past.marks.items()}
    assert marks["skips"]["half"] == marks["solution"]["nothing"] == "20.00"
    assert (marks["syntax"]["good"], marks["only syntax"]["good"]) == ("13.33", "0.00")
    assert (marks["points"]["half"], marks["rounding"]["half"]) == ("66.67", "13.13")
    assert marks["weights"]["half"] != marks["weights again"]["half"]
    assert all(found["feedback"][f"{project}/feedback.txt"][0].startswith(mark + " of ")
               for found in past.marks.values() for project, mark in found["csv"].items())


def test_stored_marks_stay(past: Past) -> None:
    assert {name: read_marks(past.node, id) for name, id in past.ids.items()} == past.marks
