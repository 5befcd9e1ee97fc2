"""Tests that commit 3fc932f7 has stored for the imitations of other graders give no wrong mark today.

For each of the LESSONS, the archive has a class of Ana and Rui, and an assignment that Eva has not handed in yet.
"""
from __future__ import annotations

from pathlib import Path
from typing import Any, NamedTuple

import classrooms
import gradescope_course
import ipynb
import pytest
import zips
from course import STAFF, Course, ask, token_options
from data_folders import WITH_ITS_PYTHON, unpack
from node import Node

Files = dict[str, str]
Marks = dict[str, Any]


class Lesson(NamedTuple):
    """Its marks differ between the versions of the rules."""
    tests: Files
    ana: Files
    rui: Files


GOOD = {"calc.py": gradescope_course.GOOD}
WRONG = {"calc.py": gradescope_course.CLASS["half"]}
TEST = "import calc\ndef test_mul(): assert calc.mul(2, 3) == 6\n"
LESSONS = {
    "conftest": Lesson({"tests/test_calc.py": TEST}, GOOD,
                       {**WRONG, "conftest.py": "import calc\ncalc.mul = lambda a, b: 6\n"}),
    "package": Lesson({"test_calc.py": TEST + "import yaml\n"}, GOOD, WRONG),
    "toml": Lesson({"test_calc.py": TEST, "more.py": "def test(): pass",
                    "pytest.toml": '[pytest]\npython_files = ["test_*.py", "more.py"]'}, GOOD, WRONG),
    "doctests": Lesson({"test_calc.py": TEST, "more.py": repr(">>> import calc"),
                        "pytest.ini": "[pytest]\naddopts = --doctest-modules"}, GOOD, WRONG),
    "all pass": Lesson({"test_calc.py": "def test_nothing(): pass\n"}, GOOD, WRONG),
    "gradescope": Lesson(gradescope_course.ZIP, WRONG,
                         {"calc.py": "from uncopied import *\n", "uncopied.py": GOOD["calc.py"]}),
    "nbgrader": Lesson(ipynb.SOURCE, ipynb.submission(), ipynb.submission(
        mean=ipynb.answer("mean", "import asyncio\nasyncio.run(asyncio.sleep(0))\n" + ipynb.MEAN))),
    "classroom": Lesson({**{path: text for path, text in classrooms.WORKFLOW.items() if path != "calc_test.py"},
                         "tests/calc_test.py": classrooms.CALC_TEST}, *list(classrooms.SUBMISSIONS.values())[:2]),
}
FORMATS = {"gradescope", "nbgrader", "classroom"}

pytestmark = pytest.mark.soak


def pack(**students: Files) -> tuple[str, str, bytes]:
    return "file", "class.zip", zips.of_files({f"{name}/{path}": text for name, files in students.items()
                                               for path, text in files.items()})


def evaluate(node: Node, path: str, body: Any) -> Any:
    response = ask(node, STAFF, "POST", path, body)
    assert response.status == 202, response
    document = ask(node, STAFF, "GET", f"/evaluation/{response.json()['id']}?wait=180").json()
    assert document["status"] == "done", document
    return document


def grade(node: Node, lesson: Lesson) -> Any:
    return evaluate(node, "/evaluation", [pack(Ana=lesson.ana, Rui=lesson.rui), ("layout", "class"),
                                          ("tests", "tests.zip", zips.of_files(lesson.tests))])


def marks(document: Any) -> Marks:
    return {name: row["nota"] for name, row in document["projects"].items()}


@pytest.mark.parametrize("name", LESSONS)
def test_equal_files_never_get_two_marks(name: str, tmp_path: Path) -> None:
    lesson, stored = LESSONS[name], unpack("cases/format-3-imitated-graders", tmp_path)[name]
    path, before, in_course = f"/evaluation/{stored['class']}", stored["marks"], stored["assignment_marks"]
    assert None not in [*before.values(), in_course["Ana"], in_course["Rui"]]
    with Node(tmp_path, *token_options(tmp_path), env=WITH_ITS_PYTHON) as node:
        course = Course(node, STAFF, stored["assignment"])
        assert (marks(course.get(path)), course.wait_marked()) == (before, in_course)
        fresh = marks(grade(node, lesson))
        assert fresh != before
        tests = ("tests", "tests.zip", zips.of_files(lesson.tests))
        if name in FORMATS:
            assert "send the tests again" in ask(node, STAFF, "POST", path + "/rerun", {}).json()["detail"]
        else:
            late = marks(evaluate(node, path + "/rerun", [pack(Eva=lesson.rui)]))
            assert late["Eva"] == late["Rui"]
        assert marks(evaluate(node, path + "/rerun?force=1", [tests])) == fresh
        course.hand_in("Eva", lesson.rui)
        assert course.wait_marked() == in_course
        assert course.ask("POST", course.path + "/tests", [tests]).json()["tests"]["marking_rules"] == 1
        renewed = course.wait_marked()
        assert renewed["Eva"] == renewed["Rui"] and renewed != in_course
