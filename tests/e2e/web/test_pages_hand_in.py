"""The pages of students and staff show a failed hand-in, in a real browser."""
from __future__ import annotations

import pathlib
import re
from collections.abc import Iterator
from typing import Any

import pytest
import zips
from browser import Browser, check_accessible, choose, log_in, manage, press
from course import STAFF, Course, mesh_with_tokens, token_options
from node import Node

READER = "the-token-of-a-reader"
TESTS = {"test_calc.py": "import calc\ndef test_a(): assert calc.a\ndef test_b(): assert calc.b\n"}
RIGHT, HALF = "a = b = 1\n", "a = 1\nb = 0\n"
FUTURE = "2099-01-01T12:00:00Z"


@pytest.fixture(scope="module")
def guarded(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("hand-in")
    options = token_options(folder)
    (folder / "tokens").write_text(f"{STAFF}\n{READER} scope=read\n")
    with Node(folder, *options, is_warm=True) as running:
        yield running


def link(course: Course, name: str) -> str:
    return f"http://{course.node.address}/hand-in#{course.links[name]}"


def class_page(chromium: Browser, course: Course) -> Any:
    page = chromium.open(f"http://{course.node.address}/assignment/{course.id}")
    log_in(page, STAFF)
    page.get_by_text("Your tests have been checked").wait_for()
    return page


def send(page: Any, folder: pathlib.Path, source: str) -> None:
    (folder / "calc.py").write_text(source)
    choose(page, "Your work", folder / "calc.py")
    press(page, "Hand in")


def hold(page: Any, pattern: str, method: str) -> list[Any]:
    """The routes of the requests that wait."""
    held: list[Any] = []
    page.route(pattern, lambda route: held.append(route) if route.request.method == method else route.fallback())
    return held


def wait_for_count(page: Any, held: list[Any], count: int) -> None:
    for _ in range(6000):
        if len(held) >= count:
            return
        page.wait_for_timeout(10)  # lets Playwright call the handlers
    pytest.fail("the request was not sent")


@pytest.mark.parametrize("change", [pytest.param({"closes": "now"}, marks=pytest.mark.ci, id="closed"),
                                    pytest.param({"deadline": "now"}, marks=pytest.mark.soak, id="deadline")])
def test_a_refusal_stays(chromium: Browser, guarded: Node, tmp_path: pathlib.Path, change: dict[str, str]) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Ana\n", deadline=FUTURE)
    course.hand_in("Ana", {"calc.py": HALF})
    page = chromium.open(link(course, "Ana"))
    held = hold(page, "**/attempts", "POST")
    press(page, "Hand in again")
    send(page, tmp_path, RIGHT)
    wait_for_count(page, held, 1)
    now = course.get("/attempts", "Ana")["now"]
    assert course.ask("PUT", course.path + "?force=1", dict.fromkeys(change, now)).status == 200
    page.get_by_text("Hand-ins are closed").wait_for()
    held[0].continue_()
    refusal = page.get_by_role("alert").filter(has_text=re.compile(r"was not accepted: .* \d{4}, \d\d:\d\d"))
    refusal.wait_for()
    page.reload()
    page.get_by_text("Attempt 1 was received").wait_for()
    assert refusal.is_visible()
    chromium.check_quiet(409)


@pytest.mark.ci
def test_the_address_decides_who_hands_in(chromium: Browser, guarded: Node) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Ana\nRui\n")
    page = chromium.open(link(course, "Ana"))
    page.get_by_role("heading", name="Ana").wait_for()
    page.get_by_text("Skip to the content").press("Enter")
    assert page.evaluate("document.activeElement.id") == "main"
    page.goto(link(course, "Rui"))
    page.get_by_role("heading", name="Rui").wait_for()
    page.goto(f"http://{guarded.address}/hand-in")
    page.get_by_role("heading", name="This link does not work").wait_for()
    page.goto(link(course, "Ana"))
    page.get_by_role("heading", name="Ana").wait_for()
    chromium.check_quiet(401)


@pytest.mark.soak
def test_new_tests_are_not_compared_across_attempts(chromium: Browser, guarded: Node) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Rui\n")
    course.hand_in("Rui", {"calc.py": HALF})
    course.wait_marked()
    easier = zips.of_files({"test_calc.py": "import calc\ndef test_a(): assert calc.a\n"})
    assert course.ask("POST", course.path + "/tests?force=1", [("tests", "tests.zip", easier)]).status == 200
    page = class_page(chromium, course)
    page.get_by_text("10.00 with the earlier tests").wait_for()
    course.hand_in("Rui", {"calc.py": "a = 0\n"})
    page.get_by_role("cell", name="0.00", exact=True).wait_for()
    assert "with the earlier tests" not in page.locator(".students").inner_text()
    chromium.check_quiet(401)


@pytest.mark.soak
@pytest.mark.parametrize(("second", "number"), [(RIGHT, 2), (HALF, 1)], ids=["corrected", "same"])
def test_a_hand_in_after_a_lost_receipt(chromium: Browser, guarded: Node, tmp_path: pathlib.Path, second: str,
                                        number: int) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Ana\n")
    page = chromium.open(link(course, "Ana"))
    page.evaluate("""() => {
        const status = Object.getOwnPropertyDescriptor(XMLHttpRequest.prototype, 'status');
        let first;
        Object.defineProperty(XMLHttpRequest.prototype, 'status',
                              { get() { return (first ??= this) === this ? 502 : status.get.call(this); } });
    }""")  # a route cannot pass on a form with files
    send(page, tmp_path, HALF)
    page.get_by_text("Attempt 1 was received").wait_for()
    if page.get_by_role("form").is_hidden():
        press(page, "Hand in again")
    if second == HALF:
        press(page, "Hand in")
    else:
        send(page, tmp_path, second)
    page.get_by_role("form").wait_for(state="hidden")
    page.get_by_text(f"Attempt {number} was received").wait_for()
    assert len(course.get("/attempts", "Ana")["history"]) == number and "not confirmed" not in page.content()
    chromium.check_quiet(422)


@pytest.mark.soak
def test_the_feedback_follows_an_extension(chromium: Browser, guarded: Node) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Ana\n", deadline=FUTURE, late=10)
    now = course.get("/attempts", "Ana")["now"]
    assert course.ask("PUT", course.path + "?force=1", {"deadline": now}).status == 200
    course.hand_in("Ana", {"calc.py": RIGHT})
    course.wait_marked()
    course.publish()
    page = chromium.open(link(course, "Ana"))
    page.get_by_text("Feedback as text").click()
    page.locator("details pre").get_by_text("18.00").wait_for()
    path = f"{course.path}/students/{course.students()['Ana']['id']}?force=1"
    assert course.ask("PUT", path, {"deadline": FUTURE}).status == 200
    page.get_by_text("Your mark: 20.00").wait_for()
    page.locator("details pre").get_by_text("18.00").wait_for(state="detached")
    page.locator("details pre").get_by_text("20.00").wait_for()
    chromium.check_quiet()


@pytest.mark.soak
def test_a_phone_shows_the_receipt_and_no_options(chromium: Browser, guarded: Node, tmp_path: pathlib.Path) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Ana\n")
    course.hand_in("Ana", {"calc.py": HALF})
    page = chromium.open(link(course, "Ana"), width=380)
    page.get_by_text("Attempt 1 was received").wait_for()
    press(page, "Hand in again")
    page.get_by_text("Hand in a git repository instead").click()
    page.get_by_label("URL of the repository").fill("https://git.example.invalid/ana/calc")
    press(page, "Hand in")
    page.get_by_text("accepted: this node does not clone from git.example.invalid. Hand in your files").wait_for()
    assert not re.search(r"projects\[|--git", page.locator("main").inner_text())
    check_accessible(page, ("light", "dark"))
    page.get_by_label("URL of the repository").fill("")
    (tmp_path / "big.zip").write_bytes(bytes(11 << 20))
    choose(page, "Your work", tmp_path / "big.zip")
    press(page, "Hand in")
    page.get_by_text("This has 11 MiB; the limit is 10 MiB.").wait_for()
    chromium.check_quiet(422)


@pytest.mark.soak
def test_dialogs_keep_drafts_and_open_once(chromium: Browser, guarded: Node) -> None:
    page = class_page(chromium, Course.create(guarded, STAFF, TESTS, "Ana\n"))
    held = hold(page, "**/*?student=*", "GET")
    page.get_by_role("button", name="Details of Ana").dblclick()
    wait_for_count(page, held, 2)
    for route in held:
        with page.expect_request_finished(lambda request: "?student=" in request.url):
            route.continue_()
    page.unroute("**/*?student=*")
    page.locator("dialog").last.get_by_role("button", name="Give a mark …").click()
    page.get_by_label("Comment").fill("Oral exam.")
    assert page.locator("dialog").count() == 2
    for _ in range(3):
        page.keyboard.press("Escape")
    assert page.get_by_label("Comment").input_value() == "Oral exam."
    press(page.get_by_role("dialog", name="Adjust the mark"), "Close")
    page.keyboard.press("Escape")
    page.locator("dialog").wait_for(state="detached")

    page.context.set_offline(True)
    for command in ("Details of Ana", "Publish the marks …"):
        press(page, command)
        page.get_by_role("dialog").get_by_text("The node cannot be reached.").wait_for()
        press(page, "Close")
    assert all(said.startswith("error: Failed to load resource") for said in chromium.complaints)


@pytest.mark.soak
def test_the_staff_reads_what_a_change_does(chromium: Browser, guarded: Node) -> None:
    course = Course.create(guarded, STAFF, TESTS, "Ana\n", deadline=FUTURE, time_zone="UTC")
    path = f"{course.path}/students/{course.students()['Ana']['id']}?force=1"
    assert course.ask("PUT", path, {"deadline": "2098-01-01T12:00:00Z"}).status == 200
    page = class_page(chromium, course)
    page.get_by_text("the extension to 1 Jan 2098, 12:00 has no effect").wait_for()
    manage(page, "Change the rules …")
    page.get_by_label("Time zone").select_option("Asia/Tokyo")
    press(page, "Save")
    page.get_by_text("The deadline moves from 1 Jan 2099, 12:00 to 1 Jan 2099, 03:00 (UTC).").wait_for()
    press(page, "Go ahead")
    page.get_by_text("Deadline: 1 Jan 2099, 12:00 (Asia/Tokyo)").wait_for()

    course.hand_in("Ana", {"calc.py": HALF})
    course.wait_marked()
    assert course.ask("PUT", f"/evaluation/{course.id}/marks/Ana", {"mark": 12, "comment": "Oral."}).status == 200
    course.publish()
    assert course.get("/attempts", "Ana")["mark"] == 12
    page.get_by_text("marks published").wait_for()
    manage(page, "Withdraw the marks …")
    page.get_by_text("they still see the mark that the tests give").wait_for()
    press(page, "Withdraw")
    page.get_by_text("marks not published").wait_for()
    assert course.get("/attempts", "Ana")["mark"] == 10

    reader = chromium.open(f"http://{guarded.address}/assignment/new")
    log_in(reader, READER)
    reader.get_by_role("heading", name="No access").wait_for()
    chromium.check_quiet(401)


@pytest.mark.parametrize("account", [pytest.param("", marks=pytest.mark.ci, id="token"),
                                     pytest.param("ana", marks=pytest.mark.soak, id="account")])
def test_logging_out_ends_a_copied_cookie(chromium: Browser, tmp_path: pathlib.Path, account: str) -> None:
    with mesh_with_tokens(tmp_path, 2, "--slots", "1", "--register") as mesh:
        mesh.start()
        first, second = mesh.nodes
        if account:
            person = f'{{"username": "ana", "email": "ana@example.org", "password": "{STAFF}"}}'
            assert first.request("POST", "/users/create", person).status == 200

        def enter() -> tuple[Any, str]:
            page = chromium.open(f"http://{first.address}/")
            log_in(page, STAFF, account)
            page.get_by_role("button", name="Log out").wait_for()
            return page, page.context.cookies()[0]["value"]

        def statuses(cookie: str) -> list[int]:
            path = "/users/me" if account else "/assignments"
            return [node.request("GET", path, None, {"Cookie": f"testmesh={cookie}"}).status for node in mesh.nodes]

        page, copy = enter()
        other = enter()[1]
        if other[12:15] == copy[12:15]:  # one session in 4,096 shares the slot
            other = enter()[1]
        assert statuses(copy) == [200, 200]
        press(page, "Log out")
        page.get_by_role("dialog", name="Log in").wait_for()
        assert (statuses(copy), statuses(other)) == ([401, 401], [200, 200])
        assert first.request("GET", "/assignments", None, {"Authorization": f"Bearer {copy}"}).status == 401
        assert first.request("POST", "/session", f'{{"token": "{copy}"}}').status == 401
        chromium.close_pages()
        second.kill()
        second.restart()
        second.wait_until(lambda: statuses(other) == [200, 200], "the node to catch up")
        assert statuses(copy) == [401, 401]
