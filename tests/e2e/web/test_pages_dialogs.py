"""The less frequent steps of an assignment in a real browser: the staff's dialogs, and handing in a repository."""
from __future__ import annotations

import io
import pathlib
import zipfile
from collections.abc import Iterator
from typing import Any

import calculators
import gitserver
import pytest
from browser import Browser, check_accessible, choose, download, drop, log_in, manage, press, write
from course import STAFF, Course, token_options
from node import Node

pytestmark = pytest.mark.soak
TESTS = {"test_calc.py": calculators.TESTS, "testmesh.ini": "[hidden]\ntest_div = name\n"}


@pytest.fixture(scope="module")
def guarded(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("dialogs")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


def class_page(chromium: Browser, course: Course) -> Any:
    page = chromium.open(f"http://{course.node.address}/assignment/{course.id}")
    log_in(page, STAFF)
    page.get_by_text("Your tests have been checked").wait_for()
    return page


def student_page(chromium: Browser, course: Course, name: str) -> Any:
    return chromium.open(f"http://{course.node.address}/hand-in#{course.links[name]}")


def wait_in_row(page: Any, name: str, text: str) -> None:
    page.locator(".students").get_by_role("row", name=name).get_by_text(text).first.wait_for()


def test_more_students_and_a_platforms_download(chromium: Browser, guarded: Node, tmp_path: pathlib.Path) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Ana Silva\nRui Costa\n")
    page = class_page(chromium, course)
    manage(page, "Add students …")
    press(page, "Send")
    page.get_by_text("Choose a roster, or type the names.").wait_for()
    page.get_by_label("Or type the names").fill("Inês Reis\nZoé Müller")
    check_accessible(page)
    press(page, "Send")
    press(page, "Apply")
    page.get_by_text("0 of 4 handed in").wait_for()

    (tmp_path / "moodle.zip").write_bytes(calculators.download())
    manage(page, "Add submissions …")
    press(page, "Send")
    page.get_by_text("Submissions: no file is chosen.").wait_for()
    drop(page.locator("dialog .drop"), tmp_path / "moodle.zip")
    page.get_by_role("button", name="Remove").wait_for()
    check_accessible(page)
    press(page, "Send")
    press(page, "Apply")
    for name, mark in (calculators.MARKS | {"Zoé Müller": "13.33"}).items():  # each function weighs 1
        page.locator(".students tr", has_text=name).get_by_role("cell", name=mark, exact=True).wait_for()
    page.get_by_role("status").get_by_text("Max Lopes").first.wait_for()  # who was not on the roster
    page.get_by_text("Marks and feedback").click()
    check_accessible(page)
    with zipfile.ZipFile(io.BytesIO(download(page, "Files for a similarity check"))) as archive:
        assert archive.read("sources/Zoé Müller/calc.py").decode() == calculators.LOOKS_UP
        assert {path.split("/")[1] for path in archive.namelist()} == set(calculators.PUPILS)
    chromium.check_quiet(401)


def test_new_tests_outdate_an_adjustment(chromium: Browser, guarded: Node, tmp_path: pathlib.Path) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Ana\nRui\n")
    course.hand_in("Rui", {"calc.py": calculators.SUM})
    page = class_page(chromium, course)
    wait_in_row(page, "Rui", "13.33")
    page.get_by_role("link", name="Rui").click()
    press(page, "Adjust the mark …")
    page.get_by_label("Mark, out of 20").fill("15")
    page.get_by_label("Comment").fill("Only a slip.")
    press(page, "Save")
    press(page, "Apply")
    page.locator(".big").get_by_text("15.00 of 20").wait_for()
    page.get_by_role("link", name="Week 1").click()

    write(tmp_path, {"test_calc.py": calculators.TESTS.replace("a * 3", "a + 3"), "calc.py": calculators.SUM})
    manage(page, "Replace the tests …")
    choose(page, "Your tests", tmp_path / "test_calc.py")
    choose(page, "Your solution", tmp_path / "calc.py")
    page.get_by_label("Seconds for each test").fill("6")
    check_accessible(page)
    press(page, "Send")
    press(page, "Apply")
    page.get_by_text("your solution gets 20.00").wait_for()
    manage(page, "Replace the tests …")
    assert page.get_by_label("Seconds for each test").input_value() == "6"
    choose(page, "Your tests", tmp_path / "test_calc.py")
    press(page, "Send")
    page.get_by_text("they are checked on the earlier solution").wait_for()
    page.keyboard.press("Escape")
    page.get_by_role("button", name="Apply").wait_for(state="detached")
    page.keyboard.press("Escape")
    wait_in_row(page, "Rui", "13.33 with the earlier tests")
    wait_in_row(page, "Rui", "The adjusted mark still counts")
    press(page, "Changed by the new tests 1")
    assert page.locator(".students th").all_inner_texts() == ["Rui"]
    check_accessible(page)
    page.get_by_role("link", name="Rui").click()
    page.locator(".adjusted").get_by_text("The automatic mark was 13.33").wait_for()
    assert page.get_by_text("the automatic mark has changed").count() == 1
    check_accessible(page)
    press(page, "Adjust the mark …")
    press(page, "Save")
    page.locator(".adjusted").get_by_text("The automatic mark was 13.33").wait_for(state="detached")
    page.locator(".big").get_by_text("15.00 of 20").wait_for()
    chromium.check_quiet(401)


def test_a_mark_without_a_hand_in(chromium: Browser, guarded: Node) -> None:
    page = class_page(chromium, Course.create(guarded, STAFF, TESTS, "Ana\n"))
    press(page, "Details of Ana")
    press(page, "Give a mark …")
    page.get_by_label("Mark, out of 20").fill("12")
    page.get_by_label("Comment").fill("Oral exam.")
    press(page, "Save")
    press(page, "Apply")
    page.get_by_role("link", name="Ana").click()
    page.locator(".big").get_by_text("12.00 of 20").wait_for()
    check_accessible(page)
    press(page, "Remove the adjustment …")
    press(page, "Remove")
    page.get_by_text("This evaluation has no such project.").wait_for()
    assert not page.locator(".adjusted").is_visible()
    chromium.check_quiet(401, 404)


def test_stopped_attempts_are_run_again(chromium: Browser, guarded: Node) -> None:
    """Thirty faults take a day, so the response is changed."""
    course = Course.create(guarded, STAFF, TESTS, "Ana\n")
    course.hand_in("Ana", {"calc.py": calculators.GOOD})
    course.wait_marked()
    stopped = course.read() | {"stalled": 1, "warnings": ["One attempt has stopped."]}
    stopped["students"][0]["counted"]["status"] = "stalled"
    page = class_page(chromium, course)
    page.route(f"**{course.path}", lambda route: route.fulfill(json=stopped))
    page.get_by_text("Warning: One attempt has stopped.").wait_for()
    wait_in_row(page, "Ana", "stopped after repeated faults")
    check_accessible(page)
    press(page, "Run the stopped attempts again …")
    with page.expect_response(f"**{course.path}/retry") as retried:
        press(page, "Run")
    assert retried.value.ok
    chromium.check_quiet(401)


def test_extend_withdraw_and_delete(chromium: Browser, guarded: Node, tmp_path: pathlib.Path) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Ana\n", deadline="2020-01-01T12:00:00Z", time_zone="Asia/Tokyo")
    page, ana = class_page(chromium, course), student_page(chromium, course, "Ana")
    ana.get_by_text("The deadline has passed.").wait_for()
    press(page, "Details of Ana")
    page.get_by_label("Extended deadline").fill("2099-07-08T12:00")
    press(page, "Save the deadline")
    ana.get_by_text("Deadline: 8 Jul 2099, 12:00 (Asia/Tokyo)").wait_for()
    write(tmp_path, {"week 1/calc.py": calculators.GOOD, "week 1/notes/plan.txt": ""})
    drop(ana.locator(".drop"), tmp_path / "week 1")
    press(ana, "Hand in")
    wait_in_row(page, "Ana", "20.00")

    press(page, "Publish the marks …")
    press(page, "Publish")
    press(page, "Go ahead")
    ana.get_by_text("Your mark: 20.00 of 20").wait_for()
    check_accessible(ana)
    manage(page, "Withdraw the marks …")
    check_accessible(page)
    press(page, "Withdraw")
    ana.get_by_text("Your mark and the hidden tests appear when").wait_for()
    assert "20.00" not in ana.content()

    press(page, "Details of Ana")
    assert page.get_by_label("Extended deadline").input_value() == "2099-07-08T12:00"
    press(page, "Show the personal link")
    page.locator("dialog code").get_by_text(course.links["Ana"]).wait_for()
    check_accessible(page)
    page.get_by_label("Extended deadline").fill("")
    press(page, "Save the deadline")
    press(page, "Apply")
    ana.get_by_text("The deadline has passed.").wait_for()
    check_accessible(ana)

    manage(page, "Delete …")
    check_accessible(page)
    press(page, "Delete")
    page.get_by_role("heading", name="Assignments").wait_for()
    ana.get_by_role("heading", name="This link does not work").wait_for()
    assert course.ask("GET", course.path).status in (404, 410)
    chromium.check_quiet(401, 404, 409, 410)


@pytest.mark.skipif(bool(gitserver.missing()), reason="needs a git server")
def test_a_repository_is_handed_in(chromium: Browser, tmp_path: pathlib.Path) -> None:
    with gitserver.GitServer(tmp_path / "git") as server, Node(
            tmp_path, *token_options(tmp_path), *server.node_options(), env=server.node_env(), is_warm=True) as node:
        server.repository("private/calc", {"calc.py": calculators.SUM})
        page = student_page(chromium, Course.create(node, STAFF, TESTS, "Ana\n", attempts=1), "Ana")
        page.get_by_text("Hand in a git repository instead").click()
        page.get_by_label("URL of the repository").fill(server.url("o/typo"))
        press(page, "Hand in")
        page.locator(".receipt").get_by_text("no attempt was used").wait_for()
        check_accessible(page)
        page.get_by_label("URL of the repository").fill(server.url("private/calc"))
        page.get_by_label("Access token").fill(server.token)
        press(page, "Hand in")
        page.locator(".receipt code").wait_for()  # the hash, after the clone
        page.locator(".line").get_by_text("mul").wait_for()
        page.get_by_role("row").get_by_text("tested", exact=True).wait_for()
        page.get_by_text("Visible tests: 3 passed · 2 failed").wait_for()  # in a module with a hidden test
        page.locator(".failures").get_by_text("test_mul[1]").first.wait_for()
        assert "test_div" not in page.content()
        page.get_by_text("You have used all your attempts.").wait_for()
        check_accessible(page)
    assert not [said for said in chromium.complaints if not said.startswith("error: Failed to load resource")]
