"""What was before: earlier marks of a project, and what changed between two runs."""
from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import calculators
import pytest
import zips
from browser import Browser
from node import Node

pytestmark = pytest.mark.ci

HARDER = calculators.TESTS.replace("== 2\n", "== 3\n")
NAME = ("name", None, None, b"week-3")


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """It has no other runs of that name."""
    with Node(tmp_path_factory.mktemp("before"), is_warm=True) as running:
        yield running


@pytest.fixture(scope="module")
def runs(node: Node) -> tuple[str, str]:
    first = node.submit(calculators.download(), fields=[calculators.tests(), NAME])
    node.wait_done(first)
    tests = ("tests", "tests.zip", "application/zip", zips.of_files({calculators.MODULE: HARDER}))
    second = node.submit(calculators.download(), fields=[tests, NAME])
    node.wait_done(second)
    return first, second


def settle(page: Any) -> None:
    """Waits for one round trip to the node, in which the page handles what it has received."""
    page.evaluate("fetch('/healthz').then(answer => answer.text())")


def test_earlier_runs_follow_the_list_and_not_their_times(chromium: Browser, node: Node, runs: tuple[str, str]) -> None:
    first, second = runs
    page = chromium.open(f"http://{node.address}/")
    found = page.evaluate("""async doc => {
        const { earlier } = await import(new URL('data.js', document.querySelector('script').src));
        return (await earlier(doc)).map(item => item.id);
    }""", {**node.evaluation(second), "submitted_at": "2001-01-01T00:00:00.000Z"})
    assert found == [first]


def test_earlier_marks_and_what_has_changed(chromium: Browser, node: Node, runs: tuple[str, str]) -> None:
    first, second = runs
    page = chromium.open(f"http://{node.address}/run/{second}/Ana%20Silva")
    earlier = page.get_by_text("Marks in earlier evaluations").get_by_role("link")
    earlier.wait_for()
    assert (earlier.inner_text(), earlier.get_attribute("href")) == ("20.00", f"/run/{first}/Ana%20Silva")
    page.goto(f"http://{node.address}/run/{second}?with={first}")
    page.get_by_text("3 projects changed since").wait_for()
    rows = [row.locator("th, td").all_text_contents() for row in page.locator(".box tbody tr").all()]
    assert rows == [[name, calculators.MARKS[name], mark, "Fail now: div"] for name, mark in
                    (("Ana Silva", "16.67"), ("Inês Reis", "10.00"), ("Rui Costa", "10.00"))]
    page.get_by_label("Compare with").select_option(label="nothing")
    page.get_by_text("3 projects changed since").wait_for(state="hidden")
    assert "with=" not in page.url
    chromium.check_quiet()


def test_a_comparison_is_right_in_any_order_of_answers(chromium: Browser, node: Node, runs: tuple[str, str]) -> None:
    first, second = runs
    page = chromium.open("about:blank")
    own: list[Any] = []
    earlier: list[Any] = []
    page.route(f"**/evaluation/{second}/matrix*", lambda route: own.append(route))
    page.route(f"**/evaluation/{first}/matrix", lambda route: earlier.append(route))
    page.goto(f"http://{node.address}/run/{second}?with={first}")
    page.get_by_label("Compare with").wait_for()
    node.wait_until(lambda: settle(page) or own, "the page asks for its own matrix", 60)
    own[0].continue_()
    page.locator(".worst").wait_for()
    node.wait_until(lambda: settle(page) or earlier, "the page asks for the earlier matrix", 60)
    for route in reversed(earlier):
        route.fulfill(response=route.fetch())
        page.get_by_text("changed since").wait_for()
        settle(page)
    assert page.get_by_text("changed since").inner_text().startswith("3 projects")


def test_a_late_answer_does_not_replace_a_newer_one(chromium: Browser, node: Node) -> None:
    page = chromium.open(f"http://{node.address}/")
    assert page.evaluate("""async () => {
        const { latest } = await import(new URL('data.js', document.querySelector('script').src));
        const shown = [], ends = [], show = latest(value => shown.push(value));
        const calls = [0, 1, 2].map(() => show(new Promise(end => ends.push(end))));
        for (const at of [1, 0, 2]) { ends[at](at); await calls[at]; }
        return shown;
    }""") == [1, 2]
