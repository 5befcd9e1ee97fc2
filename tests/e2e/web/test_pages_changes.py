"""A project's page names the changes since its last run, and two runs can be compared."""
from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import calculators
import pytest
import zips
from browser import Browser, check_accessible
from gate import Gate
from node import Node

PASS, FAIL, SKIP = "pass", "assert False", "import pytest; pytest.skip()"
BROKEN = "def test_a(:\n"


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("changes"), is_warm=True) as running:
        yield running


def module(**bodies: str) -> str:
    return "".join(f"def test_{name}(): {body}\n" for name, body in bodies.items())


def submit(node: Node, name: str, **modules: str) -> str:
    files = {f"{name}/{path}.py": text for path, text in modules.items()}
    return str(node.submit(zips.of_files(files), name=f"{name}.zip"))


def run(node: Node, name: str, **modules: str) -> str:
    return str(node.wait_done(submit(node, name, **modules))["id"])


def read_changes(page: Any) -> list[str]:
    page.locator(".changes").wait_for()
    return list(page.locator(".changes > div").all_text_contents())


@pytest.mark.ci
def test_a_corrected_upload_says_what_has_changed(chromium: Browser, node: Node) -> None:
    first = run(node, "shop", test_a=module(add=FAIL, pay=PASS, tax=PASS, old=FAIL, same=FAIL))
    second = run(node, "shop", test_a=module(add=PASS, pay=FAIL, tax=SKIP, young=FAIL, good=PASS, same=FAIL))
    page = chromium.open(f"http://{node.address}/run/{second}")
    assert read_changes(page) == ["Pass now: add", "Fail now: pay", "Skipped now: tax", "New and failing: young",
                                  "New: good", "Removed or not run: old"]
    assert page.locator(".changes a").get_attribute("href") == f"/run/{first}/shop"
    check_accessible(page, ("light", "dark"))
    page.goto(f"{page.url}?with={second}")
    page.get_by_text("No test has changed its outcome").wait_for()
    page.goto(page.url.replace(f"with={second}", "with=1"))
    page.get_by_text("The earlier runs could not be loaded").wait_for()
    page.get_by_text("What failed").wait_for()
    chromium.check_quiet(400, 404)


@pytest.mark.soak
@pytest.mark.parametrize("before, now, expected", [
    (BROKEN, module(a=PASS, b=FAIL), ["Pass now: a", "Fail in another way: b"]),
    (module(a=PASS), BROKEN, ["Fail now: a"]),
    (module(a=PASS, b=FAIL), module(a=PASS, c=FAIL), ["New and failing: c", "Removed or not run: b"]),
    (module(a=PASS, b=PASS), module(a=PASS, b=SKIP), ["Skipped now: b"]),
    (module(a=PASS), module(**dict.fromkeys("abcdefghijk", PASS)), ["New: b, c, d, e, f, g, h, i" "and 2 more" "j, k"]),
], ids=["mended", "broken", "replaced", "skipped", "many"])
def test_every_test_that_differs_is_named(chromium: Browser, node: Node, before: str, now: str,
                                          expected: list[str]) -> None:
    first, second = (run(node, "cart", test_a=text) for text in (before, now))
    assert read_changes(chromium.open(f"http://{node.address}/run/{second}?with={first}")) == expected
    chromium.check_quiet()


@pytest.mark.soak
def test_single_projects_match_and_namesakes_are_told_apart(chromium: Browser, node: Node) -> None:
    first = run(node, "lib", test_a=module(create=FAIL), test_b=module(create=PASS))
    second = run(node, "lib-fixed", test_a=module(create=PASS), test_b=module(create=FAIL))
    page = chromium.open(f"http://{node.address}/run/{second}?with={first}")
    expected = ["Pass now: test_a.py::test_create", "Fail now: test_b.py::test_create"]
    assert read_changes(page) == expected
    assert "Only " not in page.inner_text("main")
    page.locator(".box tbody th a").click()
    page.get_by_text("What failed").wait_for()
    assert read_changes(page) == expected
    chromium.check_quiet()


@pytest.mark.soak
def test_an_open_page_compares_at_the_end_and_ignores_cancelled_runs(chromium: Browser, node: Node) -> None:
    gate = Gate()
    run(node, "till", test_a=module(sum=FAIL))
    cancelled = submit(node, "till", test_a=gate.module)
    node.request("DELETE", f"/evaluation/{cancelled}")
    node.wait_until(lambda: node.evaluation(cancelled)["status"] == "cancelled", "it is cancelled")
    page = chromium.open(f"http://{node.address}/run/{submit(node, 'till', test_a=module(sum=PASS) + gate.module)}")
    assert page.get_by_text("Marks in earlier evaluations").inner_text().endswith("name: 0.00")
    assert not page.locator(".changes").count()
    gate.open(node)
    assert read_changes(page) == ["Pass now: sum", f"New: {gate.name[-8:]}"]
    chromium.check_quiet()


@pytest.mark.soak
def test_a_project_has_as_many_errors_as_its_row(chromium: Browser, node: Node) -> None:
    id = node.wait_done(node.submit(calculators.download(), fields=[calculators.tests()]))["id"]
    assert node.get_json(f"/evaluation/{id}/matrix")["projects"]["Max Lopes"] == "E" * 6
    page = chromium.open(f"http://{node.address}/run/{id}/Max%20Lopes")
    page.get_by_text("6 errors in 3 test functions").wait_for()
    chromium.check_quiet()
