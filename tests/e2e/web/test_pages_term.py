"""A term in a real browser: every edit shows its changes first, and the pages explain each mark."""
from __future__ import annotations

import pathlib
from collections.abc import Iterator
from typing import Any

import pytest
from browser import Browser, check_accessible, choose, log_in, manage, press, write
from course import STAFF, Course, token_options
from node import Node

TESTS = {"test_units.py": 'import units\n\n\ndef test_km():\n    assert units.metres(2, "km") == 2000\n\n\n'
                          'def test_cm():\n    assert units.metres(300, "cm") == 3\n',
         "test_exam.py": 'import units\n\n\ndef test_exam():\n    assert units.metres(471100, "cm") == 4711\n',
         "testmesh.ini": "[hidden]\ntest_exam.py = name\n"}
GOOD = {"units.py": 'def metres(value, unit):\n    return value * 1000 if unit == "km" else value / 100\n'}
PARTIAL = {"units.py": "def metres(value, unit):\n    return value * 1000\n"}
WRONG = {"units.py": "def metres(value, unit):\n    return 0\n"}
PHONE = {"width": 375, "height": 600}  # a small one, without the browser's bars


@pytest.fixture(scope="module")
def guarded(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("term")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


def staff_page(chromium: Browser, course: Course, path: str = "") -> Any:
    page = chromium.open(f"http://{course.node.address}{path or '/assignment/' + course.id}")
    log_in(page, STAFF)
    return page


def student_page(chromium: Browser, course: Course, name: str) -> Any:
    return chromium.open(f"http://{course.node.address}/hand-in#{course.links[name]}")


def previewed(page: Any) -> list[list[str]]:
    """The student, the old mark and the new mark of each change in the open dialog."""
    effects = page.locator("dialog .effects")
    effects.wait_for()
    return [row.split("\t")[:3] for row in effects.locator("tbody tr").all_inner_texts()]


def agree(page: Any, verb: str) -> None:
    press(page, verb)
    page.locator("dialog").first.wait_for(state="detached")


@pytest.mark.soak
def test_preview_cancel_discard_and_close(chromium: Browser, guarded: Node) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Tess\nIvo\n", name="Units", attempts=3)
    course.hand_in("Tess", GOOD)
    course.hand_in("Tess", WRONG)
    course.wait_marked()
    page = staff_page(chromium, course, "/")
    page.get_by_role("row", name="Hand-ins are open").get_by_role("link", name="Units").click()
    press(page, "Needs attention 1")
    (row,) = page.locator(".students tr").all_inner_texts()
    assert "Tess" in row and "better" in row and "tested" not in row

    manage(page, "Change the rules …")
    page.get_by_label("Attempt that counts").select_option("best")
    press(page, "Save")
    assert previewed(page) == [["Tess", "0.00", "20.00"]]
    press(page, "Cancel")
    assert page.get_by_label("Attempt that counts").input_value() == "best"
    press(page, "Close")
    assert course.read()["counts"] == "last"

    for verb, old, new in (("Discard", 0, 20), ("Restore", 20, 0)):
        press(page, "All 2")
        press(page, "Details of Tess")
        press(page, f"{verb} attempt 2")
        assert previewed(page) == [["Tess", f"{old}.00", f"{new}.00"]]
        assert course.students()["Tess"]["mark"] == old
        agree(page, verb)
        assert course.wait_marked()["Tess"] == new
        assert "1 mark changed" in page.locator(".told").inner_text()

    press(page, "Close hand-ins …")
    assert previewed(page) == [] and course.read()["is_open"]
    agree(page, "Close hand-ins")
    page.locator(".phase").get_by_text("Hand-ins are closed").wait_for()
    assert course.send("Ivo", GOOD).json()["code"] == "hand-ins-closed"
    ivo = student_page(chromium, course, "Ivo")
    ivo.get_by_text("Hand-ins are closed").wait_for()
    assert not ivo.locator("form").is_visible()
    manage(page, "Reopen hand-ins …")
    agree(page, "Reopen")

    for closes in (False, True):
        press(page, "Publish the marks …")
        if closes:
            page.get_by_label("Also close hand-ins now").check()
        else:
            press(page, "Publish")
        agree(page, "Publish" if closes else "Go ahead")
        assert course.read()["published"] and course.read()["is_open"] != closes
        assert not page.get_by_role("button", name="Withdraw").is_visible()
        manage(page, "Withdraw the marks …")
        agree(page, "Withdraw")
    chromium.check_quiet(401, 409)


@pytest.mark.ci
def test_the_first_screen_of_a_phone(chromium: Browser, guarded: Node, tmp_path: pathlib.Path) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Nora\n", deadline="2099-01-01T12:00:00Z", late=10, attempts=3,
                           counts="best", published=True)
    course.hand_in("Nora", PARTIAL)
    course.hand_in("Nora", WRONG)
    course.wait_marked()
    adjustment = {"mark": 12.5, "comment": "A good report. " * 30}
    assert course.ask("PUT", f"/evaluation/{course.id}/marks/Nora", adjustment).status == 200
    page = student_page(chromium, course, "Nora")
    page.set_viewport_size(PHONE)
    failure = page.locator(".failures > li").first.locator(".message")
    assert failure.inner_text() == 'assert units.metres(300, "cm") == 3\nexpected: 3\ngot:      300000'
    reason = page.locator(".reasons", has_text="adjusted")
    assert "6.67" in reason.inner_text()
    for part in (page.get_by_text("Your mark: 12.50 of 20"), reason, failure):
        box = part.bounding_box()
        assert 0 < box["y"] <= PHONE["height"] - box["height"] and box["x"] + box["width"] <= PHONE["width"]
    assert "hidden the details" in page.locator(".failures > li", has_text="test_exam").inner_text()
    assert "471100" not in page.content()

    write(tmp_path, {"report.pdf": "%PDF-1.4"})
    press(page, "Hand in again")
    choose(page, "Your work", tmp_path / "report.pdf")
    press(page, "Hand in")
    page.get_by_role("alert").get_by_text("no attempt was used").wait_for()
    assert course.get("/attempts", "Nora")["attempts_left"] == 1
    chromium.check_quiet(422)


@pytest.mark.soak
def test_namesakes_and_a_cancelled_roster(chromium: Browser, guarded: Node) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Name,Email\nWei Li,one@example.org\nWei Li,two@example.org\n")
    page = staff_page(chromium, course)
    page.get_by_label("Find").fill("two@")
    assert "two@example.org" in page.locator(".students th").inner_text()
    manage(page, "Add students …")
    page.get_by_label("Or type the names").fill("Ivo")
    press(page, "Send")
    page.locator("dialog .said").get_by_text("1 student").first.wait_for()
    check_accessible(page)
    page.keyboard.press("Escape")
    page.get_by_label("Or type the names").fill("Tess")
    press(page, "Send")
    agree(page, "Apply")
    assert set(course.students()) == {"Wei Li", "Tess"}
    chromium.check_quiet(401)


@pytest.mark.soak
def test_switching_the_rules(chromium: Browser, guarded: Node) -> None:
    """Only an earlier release makes such an assignment, so the response is changed."""
    course = Course.create(guarded, STAFF, TESTS, "Ivo\n")
    earlier = course.read() | {"attempt_rules": 1}
    page = staff_page(chromium, course)
    page.route(f"**{course.path}", lambda route: route.fulfill(json=earlier))
    manage(page, "Switch to the current rules …")
    assert previewed(page) == []
    with page.expect_request(lambda request: request.method == "PUT") as sent:
        press(page, "Switch")
    assert sent.value.url.endswith(course.path) and sent.value.post_data_json == {"attempt_rules": 2}
