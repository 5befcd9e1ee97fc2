"""An assignment with attempt rules 1, as the first release with assignments has stored it.

Ana's extension ended before the class's deadline, so she is two days late while the class is on time. Rui's mark was
adjusted. Zoé has handed in only a PDF file. Eva's work was added in the downloads A, B and A, of which B counts.
"""
from __future__ import annotations

import csv
import io
from pathlib import Path
from typing import Any

import pytest
from course import STAFF, Course, token_options
from data_folders import assert_kept, unpack
from node import Node

pytestmark = pytest.mark.ci


def read_results(course: Course) -> dict[str, Any]:
    path = f"/evaluation/{course.id}"
    projects, table = course.get(path)["projects"], course.ask("GET", path + "/results.csv?tests=1")
    assert table.status == 200, table
    return {"marks": {name: [row.get(key) for key in ("nota", "mark", "adjustment")] for name, row in projects.items()},
            "table": list(csv.DictReader(io.StringIO(table.body.decode(), newline=""))),
            "code": course.get(path + "/code/Rui/calc.py")["text"]}


def check_switching(course: Course) -> None:
    before = course.read()
    (warning,) = [text for text in before["warnings"] if "old attempt rules" in text]
    assert before["attempt_rules"] == 1 and "Ana" in warning and "Rui" not in warning
    for route in ("/preview", ""):
        assert course.students()["Ana"]["mark"] == 30
        (change,) = course.ask("PUT", course.path + route, {"attempt_rules": 2}).json()["changes"]
        assert (change["name"], change["old_mark"], change["new_mark"]) == ("Ana", 30, 50)
    assert course.students()["Ana"]["mark"] == 50 and warning not in course.read()["warnings"]


def test_a_data_folder_opens_with_the_same_marks(tmp_path: Path) -> None:
    stored = unpack("cases/format-3-attempt-rules", tmp_path)
    assert stored["results"]["marks"]["Rui"][:2] == [80, 87.5]
    with Node(tmp_path, *token_options(tmp_path)) as node:
        course = Course(node, STAFF, stored["id"])
        assert_kept(stored["results"], read_results(course))
        assert {name: student["attempts"] for name, student in course.students().items()} == stored["attempts"]
        check_switching(course)
