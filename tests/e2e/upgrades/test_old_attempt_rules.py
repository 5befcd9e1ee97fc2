"""An assignment with attempt rules 1 and an adjusted mark, in the data folder of an earlier release."""
from __future__ import annotations

import csv
import io
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import calculators
import pytest
import released
from course import STAFF, Course, token_options
from data_folders import assert_kept
from node import PROGRAM, Node

pytestmark = pytest.mark.ci

TESTS = {calculators.MODULE: calculators.TESTS,
         "testmesh.ini": "[testmesh]\nscale = 100\n\n[points]\ntest_add = 3\ntest_mul = 2\ntest_div = 5\n"}
ROSTER = "Ana\nRui\nZoé\n"


def adjust(course: Course, student: str, mark: float) -> None:
    response = course.ask("PUT", f"/evaluation/{course.id}/marks/{student}", {"mark": mark, "comment": "oral exam"})
    assert response.status == 200, response


def start_course(node: Node) -> Course:
    course = Course.create(node, STAFF, TESTS, ROSTER)
    course.hand_in("Ana", {"calc.py": calculators.LOOKS_UP})
    course.hand_in("Rui", {"calc.py": calculators.SUM})
    assert course.wait_marked() == {"Ana": 50, "Rui": 80, "Zoé": None}
    adjust(course, "Rui", 87.5)
    return course


def read_results(course: Course) -> dict[str, Any]:
    path = f"/evaluation/{course.id}"
    projects, table = course.get(path)["projects"], course.ask("GET", path + "/results.csv?tests=1")
    assert table.status == 200, table
    return {"marks": {name: [row.get(key) for key in ("nota", "mark", "adjustment")] for name, row in projects.items()},
            "table": list(csv.DictReader(io.StringIO(table.body.decode(), newline=""))),
            "code": course.get(path + "/code/Rui/calc.py")["text"]}


def hours_ago(hours: int) -> str:
    return (datetime.now(timezone.utc) - timedelta(hours=hours)).isoformat(timespec="seconds")


def overtake_extension(course: Course) -> None:
    """Under the old attempt rules, Ana is then two days late while the class is on time."""
    path = f"{course.path}/students/{course.students()['Ana']['id']}"
    assert course.ask("PUT", path, {"deadline": hours_ago(40)}).status == 200
    course.change(deadline=hours_ago(-24), late=10)


def check_switching(course: Course) -> None:
    before = course.read()
    (warning,) = [text for text in before["warnings"] if "old attempt rules" in text]
    assert before["attempt_rules"] == 1 and "Ana" in warning and "Rui" not in warning
    for route in ("/preview", ""):
        assert course.students()["Ana"]["mark"] == 30
        (change,) = course.ask("PUT", course.path + route, {"attempt_rules": 2}).json()["changes"]
        assert (change["name"], change["old_mark"], change["new_mark"]) == ("Ana", 30, 50)
    assert course.students()["Ana"]["mark"] == 50 and warning not in course.read()["warnings"]


@pytest.mark.soak
def test_a_data_folder_opens_with_the_same_marks(tmp_path: Path) -> None:
    with Node(tmp_path, *token_options(tmp_path), program=released.program(released.V0_2A)) as node:
        course = start_course(node)
        overtake_extension(course)
        before = read_results(course)
        assert before["marks"]["Rui"][:2] == [80, 87.5]
        node.stop()
        node.program = PROGRAM
        node.start()
        assert_kept(before, read_results(course))
        check_switching(course)
