"""The pages while responses are slow, and while a project is prepared."""
from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

import pytest
import zips
from browser import Browser, log_in
from course import STAFF, Course, token_options
from node import Node

pytestmark = pytest.mark.ci

FAILING = "def test_sum():\n    assert 1 + 1 == 3\n"
END = "event: end\ndata:\n\n"
AS_STAFF = {"Authorization": f"Bearer {STAFF}"}


@pytest.fixture(scope="module")
def course(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Course]:
    """An assignment in which Ana has a failure."""
    folder = tmp_path_factory.mktemp("loading")
    with Node(folder, *token_options(folder), is_warm=True) as node:
        tests = {"test_calc.py": "import calc\ndef test_two(): assert calc.TWO == 2\n"}
        made = Course.create(node, STAFF, tests, "Ana\nRui\n")
        made.hand_in("Ana", {"calc.py": "TWO = 3\n"})
        made.wait_marked()
        yield made


def open_as_staff(chromium: Browser, course: Course) -> Any:
    page = chromium.open(f"http://{course.node.address}/scripts")
    log_in(page, STAFF)
    page.get_by_text("Run a script").wait_for()
    return page


def run(course: Course, *names: str) -> str:
    id: str = course.node.submit(zips.of_files({f"{name}/test_a.py": FAILING for name in names}), headers=AS_STAFF)
    assert course.get(f"/evaluation/{id}?wait=180")["status"] == "done"
    return id


@pytest.mark.soak
def test_each_page_says_that_it_is_loading(chromium: Browser, course: Course) -> None:
    id, page = run(course, "ana", "rui"), open_as_staff(chromium, course)
    failures = "Loading the failures"
    # A page, the requests that are held, a text meanwhile, and one afterwards.
    for path, slow, meanwhile, afterwards in [
        ("/scripts", r"/scripts\.js", "testmesh", "Run a script"),
        ("/stress-test", "/session", "testmesh", "Find an input"),
        ("/", r"/evaluation\?", "Running assignments", "1 of 1 evaluation"),
        ("/mesh", "/stats", "As seen by", "None."),
        ("/assignment", "/assignments$", "New assignment", "Week 1"),
        (f"/assignment/{course.id}", "/check", "1 of 2 handed in", "Your tests have"),
        (f"/run/{id}", f"/evaluation/{id}$", "Progress", "2 of 2"),
        (f"/run/{id}", r"/matrix\?", failures, "test_sum"),
        (f"/run/{id}/ana", r"/tests\?", failures, "What failed"),
        (f"/hand-in#{course.links['Ana']}", r"/tests\?", failures, "What failed"),
    ]:
        held: list[Any] = []
        page.route(re.compile(slow), lambda route, _, held=held: held.append(route))
        page.goto(f"http://{course.node.address}{path}", wait_until="commit")
        page.get_by_text(meanwhile).first.wait_for()
        page.get_by_text("Loading …").wait_for()
        assert not re.search("no evaluation yet|All results so far|No test has", page.inner_text("main")), path
        while not held:
            page.wait_for_timeout(50)
        for route in held:
            route.continue_()
        page.unroute(re.compile(slow))
        page.get_by_text(afterwards).first.wait_for()
        page.locator(":text-matches('^Loading'):visible").first.wait_for(state="detached")
    chromium.check_quiet()


@pytest.mark.parametrize("names", [["lone"], ["ana", "rui"]])
def test_a_preparation_is_shown_as_text(chromium: Browser, course: Course, names: list[str]) -> None:
    id, page = run(course, *names), open_as_staff(chromium, course)
    message = "installing on node-2 for 12 s: <img src=x onerror=alert(1)> \u202e" + "granite" * 35
    document = {**course.get(f"/evaluation/{id}"), "status": "preparing", "step": "installing",
                "preparation": {"message": message}}
    page.route(f"**/evaluation/{id}", lambda route: route.fulfill(json=document))
    page.route("**/events?*", lambda route: route.fulfill(content_type="text/event-stream", body=END))
    page.goto(f"http://{course.node.address}/run/{id}")
    page.locator("bdi", has_text=message).first.wait_for()
    page.set_viewport_size({"width": 380, "height": 900})
    assert page.evaluate("document.documentElement.scrollWidth") <= 380
    document["wait"] = {"message": "waiting for a slot: 1 of 1 is busy"}
    page.reload()
    page.get_by_text("1 of 1 is busy").first.wait_for()
    assert "granite" not in page.inner_text("main")
    chromium.check_quiet()
