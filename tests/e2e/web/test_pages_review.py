"""The page of one student: files with the failing lines, equal errors as one card, costs, and adjusting the mark."""
from __future__ import annotations

import json

import calculators
import ipynb
import pytest
import zips
from browser import Browser, check_accessible, download, press
from node import Node

pytestmark = pytest.mark.ci

HOSTILE = "<img src=x onerror=alert(1)>"
SECRET = "import calc\n\n\ndef test_secret():\n    assert calc.add(0, 0) == 0\n"


@pytest.fixture(name="run", scope="module")
def fixture_run(node: Node) -> str:
    files = {"Emma/assignment3 (1).py": calculators.GOOD, "Ana/calc.py": calculators.GOOD,
             "Zoe/calc.py": f'{calculators.LOOKS_UP}"""{HOSTILE}\n"""\n'.replace("\n", "\r\n"), "Zoe/a.txt": HOSTILE}
    tests = {calculators.MODULE: calculators.TESTS, "tests/test_secret.py": SECRET,
             "testmesh.ini": "[testmesh]\nscale = 14\n[hidden]\ntest_secret.py = name\n"}
    id = node.submit(zips.of_files(files), fields=[("tests", "tests.zip", "application/zip", zips.of_files(tests)),
                                                   ("name", None, None, b"review")])
    node.wait_done(id)
    return f"http://{node.address}/run/{id}"


def test_a_wrong_file_name_is_one_card(chromium: Browser, run: str) -> None:
    page = chromium.open(run + "/Emma")
    page.get_by_role("button", name="assignment3 (1).py", exact=True).wait_for()
    (card,) = page.locator(".failures > li").all_inner_texts()
    assert "tests with the same error" in card and "No module named 'calc'" in card and "costs 14.00" in card
    page.get_by_text("The tests", exact=True).click()
    page.locator(".member", has_text="test_secret").get_by_text("hidden from students").wait_for()
    chromium.check_quiet()


def test_the_failing_line_is_marked(chromium: Browser, run: str) -> None:
    page = chromium.open(run + "/Zoe")
    assert page.locator(".marked").inner_text() == "    return parts[b]"
    assert page.locator(".marked .token-keyword").inner_text() == "return"
    assert page.locator(".marked + p").inner_text() == "test_div: KeyError: 3"
    assert page.locator(".line").all_text_contents() == [*calculators.LOOKS_UP.splitlines(), f'"""{HOSTILE}', '"""']
    page.locator(".failures").get_by_text("costs 2.00").wait_for()
    press(page, "a.txt")
    page.get_by_role("group", name="a.txt").get_by_text(HOSTILE).wait_for()
    press(page, "Show calc.py, line 11")
    page.locator(".marked").wait_for()
    page.get_by_text("Passed tests", exact=True).click()
    page.locator(".passes").get_by_text("test_mul[2]").wait_for()
    page.get_by_text("Feedback for the student").click()
    page.get_by_text("Mark: 12.00 of 14").wait_for()
    assert page.locator("main img").count() == 0
    check_accessible(page, ("light", "dark"))
    chromium.check_quiet()


def test_adjust_a_mark_and_rename_the_run(chromium: Browser, run: str) -> None:
    page = chromium.open(run + "/Ana")
    press(page, "Adjust the mark …")
    page.get_by_label("Mark, out of 14").fill("9.5")
    page.get_by_label("Comment").fill(HOSTILE)
    press(page, "Save")
    page.locator(".big").get_by_text("9.50 of 14").wait_for()
    assert f"The automatic mark is 14.00 of 14.\n\n{HOSTILE}" in page.locator(".adjusted").inner_text()
    page.goto(run)
    page.get_by_role("row", name="Ana").get_by_text("9.50").wait_for()
    page.get_by_text("Marks and feedback").click()
    assert b"Ana,9.50" in download(page, "Marks as a spreadsheet")
    page.get_by_text("Manage").click()
    press(page, "Rename …")
    page.get_by_label("Name", exact=True).fill("Week 4")
    press(page, "Rename")
    page.get_by_role("heading", name="Week 4").wait_for()
    page.get_by_role("link", name="Ana").click()
    press(page, "Remove the adjustment …")
    press(page, "Remove")
    page.locator(".big").get_by_text("14.00 of 14").wait_for()
    chromium.check_quiet()


def test_explanations_are_whole_and_stay_text(chromium: Browser, node: Node) -> None:
    results = {"tests": [{"name": "sorts", "score": 1, "max_score": 2, "output": f"Wrong order\n\n{HOSTILE}"},
                         {"name": "style", "score": 1, "max_score": 1, "output": f"Well named {HOSTILE}"}]}
    id = ipynb.submit(node, {"Rui": {"calc.py": calculators.GOOD}}, {
        "run_autograder": "#!/bin/sh\ncat source/made.json > results/results.json\n", "made.json": json.dumps(results)})
    node.wait_done(id)
    page = chromium.open(f"http://{node.address}/run/{id}/Rui")
    assert page.locator(".failures .message").inner_text() == f"Wrong order\n\n{HOSTILE}"
    page.get_by_text("Passed tests", exact=True).click()
    page.locator(".passes").get_by_text("Output").click()
    page.locator(".passes").get_by_text(f"Well named {HOSTILE}").wait_for()
    assert page.locator("main img").count() == 0
    chromium.check_quiet()
