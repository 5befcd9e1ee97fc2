"""An open assignment of 0.8.0 gives equal files equal marks before and after the upgrade.

The archive has six assignments with the same five tests, of which the first leaves state in `calc`, in a file and in
a session's fixture. Everybody has handed in WORK, and has got MARKS.

    hidden       one module, in which the first test and a later one are hidden
    dependent    four modules, of which the later ones need that state
    disturbing   four modules, of which the later ones fail with that state
    slow         each module takes 1.3 s; a project's own tests would be divided after 3 s
"""
from __future__ import annotations

from pathlib import Path

import pytest
from course import STAFF, Course, token_options
from data_folders import WITH_ITS_PYTHON, unpack
from node import Node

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
MARKS = {"Ana": 20, "Rui": 14, "Eva": 11}


def hand_in_again(course: Course) -> dict[str, float | None]:
    for name, code in WORK.items():
        course.hand_in(name, {"calc.py": f"{code}# attempt 2, so that no result can be reused\n"})
    marks = course.wait_marked()
    assert {student["counted"]["number"] for student in course.students().values()} == {2}
    return marks


def test_equal_files_get_equal_marks(tmp_path: Path) -> None:
    ids = unpack("cases/format-10-open-assignments", tmp_path)
    expected = dict.fromkeys(ids, MARKS)
    with Node(tmp_path, *token_options(tmp_path), "--slots", "4", env=WITH_ITS_PYTHON) as node:
        courses = {name: Course(node, STAFF, id) for name, id in ids.items()}
        assert {name: course.wait_marked() for name, course in courses.items()} == expected
        assert {name: hand_in_again(course) for name, course in courses.items()} == expected
        assert not any(course.read()["warnings"] for course in courses.values())
