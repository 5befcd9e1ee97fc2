"""What was before: earlier marks of a project, and what changed between two runs."""
from __future__ import annotations


import calculators
import zips
from browser import Browser
from node import Node

HARDER = calculators.TESTS.replace("== 2\n", "== 3\n")
NAME = ("name", None, None, b"week-3")


def test_earlier_marks_and_what_has_changed(chromium: Browser, own_node: Node) -> None:
    first = own_node.submit(calculators.download(), fields=[calculators.tests(), NAME])
    own_node.wait_done(first)
    tests = ("tests", "tests.zip", "application/zip", zips.of_files({calculators.MODULE: HARDER}))
    second = own_node.submit(calculators.download(), fields=[tests, NAME])
    own_node.wait_done(second)
    page = chromium.open(f"http://{own_node.address}/run/{second}/Ana%20Silva")
    earlier = page.get_by_text("before:").get_by_role("link")
    earlier.wait_for()
    assert (earlier.inner_text(), earlier.get_attribute("href")) == ("20.00", f"/run/{first}/Ana%20Silva")
    page.goto(f"http://{own_node.address}/run/{second}?with={first}")
    page.get_by_text("3 projects changed since").wait_for()
    rows = [row.split("\t") for row in page.locator(".box tbody tr").all_inner_texts()]
    assert rows == [[name, calculators.MARKS[name], mark, "", "div"] for name, mark in
                    (("Ana Silva", "16.67"), ("Inês Reis", "10.00"), ("Rui Costa", "10.00"))]
    page.get_by_label("Compare with").select_option(label="nothing")
    page.get_by_text("3 projects changed since").wait_for(state="hidden")
    assert "with=" not in page.url
    chromium.check_quiet()
