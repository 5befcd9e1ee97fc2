"""A class of 300 students and a project with thousands of tests in a real browser: how long the page takes."""
from __future__ import annotations

import json
import pathlib
from typing import Any

import calculators
import pytest
import zips
from browser import Browser
from node import FULL, Node

pytestmark = pytest.mark.ci

STUDENTS, TESTS, MANY = 300, 40, 10_000 if FULL else 1_000
EVERY = 20 if FULL else 5  # which of the many fail
FIRST_ROW = """
new MutationObserver((changes, self) => {
  if (!document.querySelector('.matrix .f')) return;
  self.disconnect();
  performance.mark('rows');
}).observe(document, { childList: true, subtree: true });
"""
AFTER_DATA = """() => performance.getEntriesByName('rows')[0].startTime
  - performance.getEntriesByType('resource').find(entry => entry.name.includes('/matrix')).responseEnd"""


def large_class(document: dict[str, Any], letters: dict[str, Any]) -> None:
    """Makes of the answers of a small run those of a large one."""
    ((_, project), *_), ((_, modules), *_) = document["projects"].items(), document["module_results"].items()
    names = [f"student-{number:03}" for number in range(STUDENTS)]
    document["projects"] = dict.fromkeys(names, project)
    document["module_results"] = dict.fromkeys(names, modules)
    letters["tests"] = [f"tests/test_{at // 10}.py::test_{at}" for at in range(TESTS)]
    letters["projects"] = {name: "".join("F" if at * number % 7 == 3 else "." for at in range(TESTS))
                           for number, name in enumerate(names)}
    letters["failures"] = []


def test_the_first_rows_of_a_large_class(chromium: Browser, node: Node) -> None:
    id = node.submit(calculators.download(), fields=[calculators.tests()])
    document, path = node.wait_done(id), f"/evaluation/{id}"
    letters = node.get_json(path + "/matrix")
    large_class(document, letters)
    page = chromium.open(f"http://{node.address}/mesh")
    page.add_init_script(FIRST_ROW)
    page.route("**" + path, lambda route: route.fulfill(json=document))
    page.route("**" + path + "/matrix*", lambda route: route.fulfill(json=letters))
    state = f"event: state\nid: 1\ndata: {json.dumps(document)}\n\nevent: end\ndata: {{}}\n\n"
    page.route("**" + path + "/events*", lambda route: route.fulfill(body=state, content_type="text/event-stream"))
    page.goto(f"http://{node.address}/run/{id}")
    page.locator(".matrix tbody tr").nth(STUDENTS - 1).wait_for()
    took = page.evaluate(AFTER_DATA)
    print(f"{STUDENTS} students with {TESTS} tests: first rows {took:.0f} ms after the data")
    chromium.check_quiet()


def test_a_project_with_many_tests_opens_and_scrolls(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    text = (f"import pytest\n\n@pytest.mark.parametrize('n', range({MANY}))\n"
            f"def test_n(n):\n    assert n % {EVERY}, 'a multiple'\n")
    id = node.submit(zips.of_files(zips.project("large", test_many=text)))
    assert node.wait_done(id)["projects"]["large"]["failed"] == MANY // EVERY
    page = chromium.open(f"http://{node.address}/run/{id}/large")
    page.locator(".failures li").nth(199).wait_for()  # the first 200 failures are shown
    page.locator(".failures li").nth(199).scroll_into_view_if_needed()
    page.locator(".module").get_by_text("test_many.py").first.click()
    page.locator(".log").first.wait_for()
    took = page.evaluate("() => Math.max(...performance.getEntriesByType('resource').map(entry => entry.responseEnd))")
    print(f"a project with {MANY} tests: all is there after {took:.0f} ms")
    chromium.check_quiet()
