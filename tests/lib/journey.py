"""What an instructor does in a real browser with a class: from the dropped file to the marks, while nodes die."""
from __future__ import annotations

import pathlib
from typing import Callable

import zips
from browser import Browser, choose, download

GROUPS = 12
LONG = """import time
import pytest

@pytest.mark.parametrize("number", range(200))
def test_long(number):
    time.sleep(0.1)
"""
WRONG = "def test_sum():\n    assert 1 + 1 == 3\n"


def class_zip(path: pathlib.Path) -> pathlib.Path:
    files = {f"group-{number:02}/test_{part}.py": zips.sleeping(2) for number in range(GROUPS) for part in "ab"}
    # The failing file comes first: any other would run again after the files before it, when all have ended.
    path.write_bytes(zips.of_files({**files, "group-00/test_1_sum.py": WRONG, "group-00/test_long.py": LONG}))
    return path


def go(address: str, folder: pathlib.Path, lose_nodes: Callable[[], None]) -> None:
    """`lose_nodes` is called while the tests run."""
    with Browser() as chromium:
        page = chromium.open(f"http://{address}/")
        choose(page, "A zip of your projects", class_zip(folder / "class.zip"))
        page.get_by_role("heading", name=f"{GROUPS} projects").wait_for()
        page.get_by_role("button", name="Run", exact=True).click()
        page.get_by_text(f"of {GROUPS} projects done").first.wait_for()
        run = page.url
        page.locator(".matrix .f").first.wait_for()  # it fills while the run goes on
        log = chromium.open(f"{run}/group-00")
        log.locator(".message").get_by_text("expected: 3").first.wait_for()
        log.locator(".module").get_by_text("test_long.py").click()
        log.locator(".log").get_by_text("test_long.py ...").first.wait_for()  # as it is written
        lose_nodes()
        page.get_by_text(f"{GROUPS - 1} with full marks · took").wait_for(timeout=180_000)
        page.get_by_text("Marks and feedback").click()
        marks = download(page, "Marks as a spreadsheet").decode().splitlines()
        assert len(marks) == GROUPS + 1 and "group-11,20.00" in marks[-1]
        # The browser itself notes each connection that a dying node cuts.
        assert not [said for said in chromium.complaints if not said.startswith("error: Failed to load resource")]
