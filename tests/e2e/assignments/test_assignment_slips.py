"""Edits of an assignment that would let a student see or change too much need --force."""
from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from browser import Browser, check_accessible, log_in, manage, press
from course import STAFF, Course, token_options
from node import PROGRAM, Node, environment

pytestmark = pytest.mark.ci
OPEN = {"test_calc.py": "import calc\ndef test_a(): assert calc.a() > 0\ndef test_b(): assert calc.a() > 1\n"}
HIDDEN = {**OPEN, "testmesh.ini": "[hidden]\ntest_b = name\n"}
HALF, FULL = ({"calc.py": f"def a(): return {value}\n"} for value in (1, 2))
GROUPS = "Name,Email,Group\nAna,a@example.edu,Red\nRui,r@example.edu,Red\nEva,e@example.edu,Blue\n"
MOVED = GROUPS.replace("r@example.edu,Red", "r@example.edu,Blue")


@pytest.fixture(name="school", scope="module")
def fixture_school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as node:
        yield node


def client(course: Course, command: str, *words: str, is_refused: bool = False) -> str:
    env = {**environment(), "TESTMESH_TOKEN": STAFF, "TESTMESH_NODE": f"http://{course.node.address}"}
    before = course.read()
    done = subprocess.run([PROGRAM, "assignment", command, course.id, *words], env=env, capture_output=True, text=True,
                          check=False)
    assert done.returncode == (4 if is_refused else 0), done
    assert not is_refused or ("--force" in done.stderr and course.read() == before)
    return " ".join((done.stdout + done.stderr).split())


def test_hidden_tests_are_not_published_to_a_student_who_can_hand_in(school: Node) -> None:
    course = Course.create(school, STAFF, HIDDEN, "Ana\nRui\n")
    course.hand_in("Rui", HALF)
    course.wait_marked()
    for words in ((), ("--dry-run",)):
        said = client(course, "publish", *words, is_refused=True)
        assert "Ana and 1 more" in said and "--close" in said
    client(course, "publish", "--close")
    assert course.send("Rui", FULL).json()["code"] == "hand-ins-closed" and course.wait_marked()["Rui"] == 10

    client(course, "unpublish")
    client(course, "extend", "Rui", "2090-01-01 12:00")
    assert "to Rui, who can still hand in; wait until" in client(course, "publish", "--close", is_refused=True)
    client(course, "publish", "--force")
    assert course.read()["published"] and course.send("Rui", FULL).status == 202
    client(course, "extend", "Ana", "2090-01-01 12:00")
    course.change(published=True, name="Renamed")


def test_publishing_is_not_refused_if_nobody_can_use_hidden_tests(school: Node) -> None:
    client(Course.create(school, STAFF, OPEN, "Ana\n"), "publish")
    client(Course.create(school, STAFF, HIDDEN, "Ana\n", deadline="2001-03-01T12:00Z"), "publish")
    course = Course.create(school, STAFF, HIDDEN, "Ana\n", attempts=1)
    course.hand_in("Ana", HALF)
    client(course, "publish")


def test_a_student_who_leaves_a_group_loses_its_link(school: Node, tmp_path: Path) -> None:
    course = Course.create(school, STAFF, OPEN, GROUPS, groups=True)
    receipt = course.hand_in("Ana", FULL)
    course.wait_marked()
    roster = tmp_path / "roster.csv"
    roster.write_text(MOVED)
    assert "takes Rui out of Red" in client(course, "roster", str(roster), is_refused=True)
    client(course, "roster", str(roster), "--force", "--dry-run")
    course.get("/attempts", "Rui")

    said = client(course, "roster", str(roster), "--force")
    assert "The old link of Red no longer works. Send the new one to Ana." in said
    assert "Rui needs the link of Blue." in said
    assert course.send("Rui", HALF).status == 401
    assert course.ask("GET", f"/evaluation/{receipt['evaluation']}", student="Rui").status == 401
    fresh = Course(school, STAFF, course.id)
    assert fresh.links["Rui"] == course.links["Eva"] and receipt["evaluation"] in str(fresh.get("/attempts", "Ana"))
    assert course.wait_marked() == {"Red": 20, "Blue": None}


@pytest.mark.parametrize("text", [GROUPS, GROUPS.replace("Rui,", "Rui Costa,"), GROUPS + "Rui,rui2@example.edu,Blue\n",
                                  "Name,Email\nRui,r@example.edu\nZoe,z@example.edu\n"],
                         ids=["the same", "a changed name", "a namesake joins", "no groups"])
def test_a_roster_that_takes_nobody_out_changes_no_link(school: Node, text: str) -> None:
    course = Course.create(school, STAFF, OPEN, GROUPS, groups=True)
    for query in ("", "?force=1"):
        assert course.ask("POST", f"{course.path}/roster{query}", [("roster", "r.csv", text)]).status == 200
        assert Course(school, STAFF, course.id).links["Ana"] == course.links["Ana"]


def test_a_member_with_a_changed_name_keeps_the_number(school: Node) -> None:
    before = "Name,Student number,Group\nAna Silva,7001,Red\nRui Costa,7002,Red\n"
    course = Course.create(school, STAFF, OPEN, before, groups=True)
    roster = [("roster", "r.csv", before.replace("Silva", "Berg"))]
    assert course.ask("POST", course.path + "/roster", roster).status == 200
    assert Course(school, STAFF, course.id).links["Ana Berg"] == course.links["Ana Silva"]


def test_the_pages_ask(chromium: Browser, school: Node) -> None:
    course = Course.create(school, STAFF, HIDDEN, GROUPS, groups=True)
    page = chromium.open(f"http://{school.address}/assignment/{course.id}")
    log_in(page, STAFF)
    question = page.get_by_role("dialog", name="Is this what you want?")
    press(page, "Publish the marks …")
    press(page, "Publish")
    question.get_by_text("with “Also close hand-ins now”").wait_for()
    check_accessible(page)
    press(question, "Cancel")
    page.get_by_text("Nothing has changed.").wait_for()
    assert not course.read()["published"]
    page.get_by_label("Also close hand-ins now").check()
    press(page, "Publish")
    page.locator("dialog").wait_for(state="detached")
    assert course.read()["published"]

    manage(page, "Add students …")
    page.get_by_label("Or type the names").fill(MOVED)
    press(page, "Send")
    page.get_by_text("Send the new one to Ana.").wait_for()
    press(page, "Apply")
    question.get_by_text("takes Rui out of Red").wait_for()
    course.get("/attempts", "Rui")
    press(question, "Go ahead")
    page.locator("dialog").first.wait_for(state="detached")
    assert course.ask("GET", "/attempts", student="Rui").status == 401
