"""Tests that an older release has stored run in today's way, and equal files never get two marks without a warning."""
from __future__ import annotations

from pathlib import Path
from typing import Any, Iterator, NamedTuple

import calculators
import pytest
import zips
from course import STAFF, Course, token_options
from data_folders import TESTS, WITH_ITS_PYTHON, evaluate, read, unpack
from node import Node

pytestmark = pytest.mark.ci

PATCHED = {"calc.py": calculators.SUM, "conftest.py": "import calc\ncalc.mul = lambda a, b: a * b\n"}


class Stored(NamedTuple):
    course: Course
    graded: str  # the path of a class


@pytest.fixture
def stored(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Stored]:
    responses = unpack(request.param, tmp_path)
    graded = next(path for path, body in responses.items()
                  if isinstance(body, dict) and "Eva" in body.get("projects", ()))
    with Node(tmp_path, *token_options(tmp_path), is_warm=True, env=WITH_ITS_PYTHON) as node:
        yield Stored(Course(node, STAFF, read(node, "/assignments")["items"][0]["id"]), graded)


def send_tests(course: Course) -> None:
    response = course.ask("POST", course.path + "/tests", [("tests", "tests.zip", zips.of_files(TESTS))])
    assert response.json()["tests"]["marking_rules"] == 1 and response.json()["warnings"] == []


def count_reused(document: Any) -> int:
    return sum(bool(row.get("cached")) for modules in document["module_results"].values() for row in modules.values())


@pytest.mark.parametrize("stored", ["format-3"], indirect=True)
def test_a_hand_in_has_no_mark_under_marking_rules_0_until_the_tests_are_sent_again(stored: Stored) -> None:
    course = stored.course
    before = course.wait_marked()
    receipt = course.hand_in("Zoé", PATCHED)
    assert course.wait_marked() == before and before["Zoé"] is None
    attempt = course.students()["Zoé"]["counted"]
    assert (attempt["status"], attempt["received_at"]) == ("unmarked", receipt["received_at"])
    assert course.get(f"/evaluation/{attempt['evaluation']}", student="Zoé")["projects"].popitem()[1]["nota"] is None
    row = course.get(f"/evaluation/{course.id}")["projects"].popitem()[1]
    assert row["nota"] is None and "send the assignment's tests again" in row["message"]
    assert "not your fault" in course.get("/attempts", student="Zoé")["history"][0]["message"]
    course.change(counts="best")
    course.hand_in("Ana", {"calc.py": calculators.GOOD})
    assert course.wait_marked()["Ana"] is None  # The new attempt may turn out best.
    assert "get no mark yet. Send the tests again" in str(course.read()["warnings"])
    send_tests(course)
    course.wait_marked()
    students = course.students()
    assert students["Zoé"]["mark"] == students["Rui"]["counted"]["mark"] > 0
    assert students["Zoé"]["counted"]["received_at"] == receipt["received_at"]


@pytest.mark.parametrize("stored", ["format-9"], indirect=True)
def test_a_hand_in_to_an_older_generation_is_marked_and_the_staff_are_told(stored: Stored) -> None:
    course = stored.course
    course.hand_in("Zoé", PATCHED)
    assert course.wait_marked()["Zoé"] == course.students()["Rui"]["counted"]["mark"] > 0
    assert "Send the tests again" in str(course.read()["warnings"])
    send_tests(course)


@pytest.mark.soak
@pytest.mark.parametrize("stored", ["format-3", "format-9"], indirect=True)
def test_only_the_first_rerun_of_an_older_class_runs_everybody_again(stored: Stored) -> None:
    node = stored.course.node
    before = read(node, stored.graded)["projects"]
    late = [("file", "late.zip", zips.of_files({f"Ivo/{path}": text for path, text in PATCHED.items()}))]
    first = evaluate(node, stored.graded + "/rerun", late)
    assert count_reused(first) == 0 and "older-results" in str(first["remarks"])
    assert first["projects"]["Ivo"]["nota"] == first["projects"]["Eva"]["nota"] == first["projects"]["Rui"]["nota"] > 0
    second = evaluate(node, f"/evaluation/{first['id']}/rerun", {"projects": ["Ivo"]})
    assert count_reused(second) == 3 and "older-results" not in str(second["remarks"])
    assert read(node, stored.graded)["projects"] == before
