"""Earlier releases and this one: an assignment with an adjusted mark, in one data folder and in one mesh."""
from __future__ import annotations

from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import calculators
import pytest
import released
import zips
from course import STAFF, Course, ask, mesh_with_tokens, token_options
from gate import Gate
from mesh import Mesh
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
            "table": table.body, "code": course.get(path + "/code/Rui/calc.py")["text"]}


def wait_for_marks(mesh: Mesh, id: str, marks: dict[str, float | None]) -> None:
    def marks_at(node: Node) -> dict[str, float | None] | None:
        found = ask(node, STAFF, "GET", f"/assignments/{id}").json()
        return {row["name"]: row["mark"] for row in found["students"]} if found.get("pending") == 0 else None

    mesh.wait(lambda: all(marks_at(node) == marks for node in mesh.nodes), f"the marks {marks} on all nodes", 180)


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
def test_a_data_folder_opens_with_the_same_marks(old_program: str, tmp_path: Path) -> None:
    with Node(tmp_path, *token_options(tmp_path), program=old_program) as node:
        course = start_course(node)
        overtake_extension(course)
        before = read_results(course)
        assert before["marks"]["Rui"][:2] == [80, 87.5]
        node.stop()
        node.program = PROGRAM
        node.start()
        assert read_results(course) == before
        check_switching(course)
        course.hand_in("Zoé", {"calc.py": calculators.SUM})  # with the old link, tests and points
        assert course.wait_marked() == {"Ana": 50, "Rui": 87.5, "Zoé": 80}
        assert "recipe" not in course.get(f"/evaluation/{course.id}")["projects"]["Zoé"]
        tests = [("tests", "tests.zip", zips.of_files({calculators.MODULE: calculators.TESTS}))]
        assert "inherited" in str(course.ask("POST", course.path + "/tests", tests).json()["notes"])
        assert course.wait_marked() == {"Ana": 50, "Rui": 87.5, "Zoé": 80}
        newer = Course.create(node, STAFF, TESTS, ROSTER, name="Week 2")
        newer.hand_in("Zoé", {"calc.py": calculators.SUM})
        newer.wait_marked()
        assert "recipe" in newer.get(f"/evaluation/{newer.id}")["projects"]["Zoé"]


def check_new_edits_are_refused(course: Course, old: Node) -> None:
    student = f"{course.path}/students/{course.students()['Ana']['id']}"
    for path, body in (course.path, {"closes": "now"}), (course.path, {"attempt_rules": 2}), (student, {"discard": 1}):
        refusal = course.ask("PUT", path, body).json()
        assert refusal["code"] == "mesh-upgrading" and old.home in refusal["detail"]
    assert ask(old, STAFF, "PUT", course.path + "/preview", {"attempts": 1}).status == 404
    assert [course.read()[key] for key in ("attempt_rules", "closes", "attempts")] == [1, None, 0]


@pytest.fixture(name="last_program")
def fixture_last_program() -> str:
    try:
        return released.program(released.V0_7)
    except released.NoHistory as why:
        pytest.skip(str(why))


def test_criteria_are_refused_beside_the_last_release(last_program: str, tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 2) as mesh:
        old, new = mesh.nodes
        old.program = last_program
        mesh.start()
        course = start_course(new)
        body = {"criteria": [{"name": "tests", "max": 1}, {"name": "style", "max": 1}]}
        refusal = course.ask("PUT", f"/evaluation/{course.id}/criteria", body).json()
        assert refusal["code"] == "mesh-upgrading" and old.home in refusal["detail"]
        assert "criteria" not in course.read()


def check_both_run_modules(mesh: Mesh, receiver: Node) -> None:
    """Each node has one slot, so two modules that run at the same time run on both."""
    gate = Gate()
    files = {f"{name}/test_{name}.py": gate.module for name in ("a", "b")}
    path = "/evaluation/" + receiver.submit(zips.of_files(files), headers={"Authorization": f"Bearer {STAFF}"})
    mesh.wait(lambda: ask(receiver, STAFF, "GET", path).json()["executing"] == 2, "a module on each node", 180)
    gate.open(*mesh.nodes)
    for node in mesh.nodes:
        document = ask(node, STAFF, "GET", path + "?wait=180").json()
        rows = [row for modules in document["module_results"].values() for row in modules.values()]
        assert {row["node"]: row["passed"] for row in rows} == {member.home: 1 for member in mesh.nodes}


@pytest.mark.soak
def test_both_releases_work_in_one_mesh(old_program: str, tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 2, "--slots", "1") as mesh:
        old, new = mesh.nodes
        old.program = old_program
        mesh.start()
        for first, second in ((old, new), (new, old)):
            check_both_run_modules(mesh, first)
            here = start_course(first)
            wait_for_marks(mesh, here.id, {"Ana": 50, "Rui": 87.5, "Zoé": None})
            there = Course(second, STAFF, here.id)
            there.hand_in("Zoé", {"calc.py": calculators.GOOD})
            adjust(there, "Ana", 55)
            wait_for_marks(mesh, here.id, {"Ana": 55, "Rui": 87.5, "Zoé": 100})
            assert read_results(here) == read_results(there)

        check_new_edits_are_refused(here, old)
        assert here.ask("DELETE", f"/evaluation/{here.id}/marks/Ana").status == 200
        overtake_extension(here)
        wait_for_marks(mesh, here.id, {"Ana": 30, "Rui": 87.5, "Zoé": 100})
        old.stop()
        old.program = PROGRAM
        old.start()
        mesh.wait(lambda: here.ask("PUT", here.path + "/preview", {"closes": "now"}).status == 200, "the upgrade", 60)
        check_switching(here)
        wait_for_marks(mesh, here.id, {"Ana": 50, "Rui": 87.5, "Zoé": 100})


@pytest.mark.parametrize("release", released.cases(released.LATEST, released.V0_4, released.V0_5, released.V0_6))
def test_an_assignment_of_the_latest_release_goes_on_during_the_upgrade(tmp_path: Path, release: str) -> None:
    try:
        program = released.program(release)
    except released.NoHistory as why:
        pytest.skip(str(why))
    with mesh_with_tokens(tmp_path, 2, "--slots", "1") as mesh:
        first, second = mesh.nodes
        first.program = second.program = program
        mesh.start()
        here = start_course(first)
        marks = {"Ana": 50, "Rui": 87.5, "Zoé": None}
        for node, code, mark in (first, calculators.SUM, 80), (second, calculators.GOOD, 100):
            wait_for_marks(mesh, here.id, marks)
            course = Course(node, STAFF, here.id)
            before = read_results(course)
            node.stop()
            node.program = PROGRAM
            node.start()
            wait_for_marks(mesh, here.id, marks)
            assert read_results(course) == before
            course.hand_in("Zoé", {"calc.py": code})
            marks["Zoé"] = mark
        wait_for_marks(mesh, here.id, marks)
        assert read_results(here) == read_results(course)
