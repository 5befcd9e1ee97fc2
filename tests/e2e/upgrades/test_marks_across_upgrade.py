"""An open assignment of the last release gives equal files equal marks before and after the upgrade."""
from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

import pytest
import released
import zips
from course import STAFF, Course, token_options
from node import PROGRAM, Node

pytestmark = pytest.mark.soak

GOOD = """
items = []
def mul(a, b): return a * b
def put(item): items.append(item)
def save(text):
    with open("store.txt", "a") as file: file.write(text)
def load(): return open("store.txt").read()
"""
WORK = {"Ana": GOOD, "Rui": GOOD.replace("a * b", "a + b"),
        "Eva": GOOD.replace("items.append(item)", "pass").replace("file.write(text)", "pass")}
CONFTEST = """
import time, pytest
@pytest.fixture(scope="session")
def box(): return []
@pytest.fixture(scope="module", autouse=True)
def pause(): time.sleep({seconds})
"""
POINTS = "[testmesh]\nscale = 20\n[points]\ntest_fill = 2\ntest_state = 3\ntest_file = 4\ntest_box = 5\ntest_mul = 6\n"

FILL = ("def test_fill(box):\n    calc.put(1); calc.save('a'); box.append(1)\n"
        "    assert calc.items == [1] and calc.load() == 'a'\n")
MUL = "def test_mul(): assert calc.mul(2, 3) == 6\n"
NEED_FILL = ["def test_state(): assert calc.items == [1]\n", "def test_file(): assert calc.load() == 'a'\n",
             "def test_box(box): assert box == [1]\n" + MUL]
FAIL_AFTER_FILL = ["def test_state(): calc.put(2); assert calc.items == [2]\n",
                   "def test_file(): calc.save('b'); assert calc.load() == 'b'\n",
                   "def test_box(box): assert box == []\n" + MUL]


class Suite(NamedTuple):
    modules: list[str]
    seconds: float = 0  # of each module; a project's own tests would be divided after 3 s
    hidden: tuple[str, ...] = ()
    has_solution: bool = False


ONE_FILE = [FILL + "".join(NEED_FILL)]
SUITES = {
    "hidden": Suite(ONE_FILE, hidden=("test_fill", "test_box")),
    "hidden, with a solution": Suite(ONE_FILE, hidden=("test_fill", "test_box"), has_solution=True),
    "disturbing": Suite([FILL, *FAIL_AFTER_FILL]),
    "disturbing, slow": Suite([FILL, *FAIL_AFTER_FILL], seconds=1.3),
    "dependent": Suite([FILL, *NEED_FILL]),
    "dependent, slow": Suite([FILL, *NEED_FILL], seconds=1.3),
}
MARKS = {"Ana": 20, "Rui": 14, "Eva": 11}


def create(node: Node, suite: Suite) -> Course:
    hidden = "".join(f"test_0.py::{name} = count\n" for name in suite.hidden)
    tests = {f"test_{number}.py": "import calc\n" + text for number, text in enumerate(suite.modules)}
    tests["conftest.py"] = CONFTEST.format(seconds=suite.seconds)
    tests["testmesh.ini"] = POINTS + (hidden and "[hidden]\n" + hidden)
    solution = [("solution", "solution.zip", zips.of_files({"calc.py": GOOD}))] if suite.has_solution else []
    return Course.create(node, STAFF, tests, "\n".join(WORK), *solution)


def hand_in_all(course: Course, attempt: int) -> dict[str, float | None]:
    for name, code in WORK.items():
        course.hand_in(name, {"calc.py": f"{code}# attempt {attempt}, so that no result can be reused\n"})
    marks = course.wait_marked()
    assert {student["counted"]["number"] for student in course.students().values()} == {attempt}
    return marks


def test_equal_files_get_equal_marks(tmp_path: Path) -> None:
    try:
        program = released.program(released.V0_8)
    except released.NoHistory as why:
        pytest.skip(str(why))
    expected = dict.fromkeys(SUITES, MARKS)
    with Node(tmp_path, *token_options(tmp_path), "--slots", "4", program=program) as node:
        courses = {name: create(node, suite) for name, suite in SUITES.items()}
        assert {name: hand_in_all(course, 1) for name, course in courses.items()} == expected
        node.stop()
        node.program = PROGRAM
        node.start()
        assert {name: course.wait_marked() for name, course in courses.items()} == expected
        assert {name: hand_in_all(course, 2) for name, course in courses.items()} == expected
        assert not any(course.read()["warnings"] for course in courses.values())
