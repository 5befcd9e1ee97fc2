"""The form for a new run: it says what was understood, and each fault stands at its field."""
from __future__ import annotations

import pathlib
from typing import Any

import zips
from browser import Browser
from node import Node

HOSTILE = "<img src=x onerror=alert(1)>"
TEST = "def test_a():\n    pass\n"


def choose(page: Any, folder: pathlib.Path, files: dict[str, Any]) -> None:
    path = folder / "class.zip"
    path.write_bytes(zips.of_files(files))
    page.get_by_label("choose one").or_(page.get_by_label("Another one")).set_input_files(path)


def test_doubts_are_named_before_anything_runs(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    before = node.get_json("/evaluation")
    page = chromium.open(f"http://{node.address}/")
    choose(page, tmp_path, {f"{HOSTILE.replace('/', '')}/notes.txt": "x", "rui/work.zip": b"PK\3\4 no zip",
                            "ana/test_a.py": TEST, "zoe/test_a.py": TEST})
    page.get_by_role("heading", name="4 projects, 1 without Python files").wait_for()
    said = page.locator(".seen").inner_text()
    assert f"{HOSTILE}: contains no Python files" in said and "work.zip" in said
    page.get_by_label("Layout").select_option("one")  # corrected: it is one program
    page.get_by_role("heading", name="1 project", exact=True).wait_for()
    (tmp_path / "notes.txt").write_text("x")
    page.get_by_label("Another one").set_input_files(tmp_path / "notes.txt")
    page.get_by_role("alert").get_by_text("archive").wait_for()
    assert not page.locator(".seen").is_visible()
    assert node.get_json("/evaluation") == before
    chromium.complaints = [said for said in chromium.complaints if "422" not in said]  # the browser notes each refusal
    chromium.check_quiet()


def test_tests_are_picked_by_path(chromium: Browser, own_node: Node, tmp_path: pathlib.Path) -> None:
    files = {f"{name}/tests/test_{module}.py": TEST for name in ("a", "b") for module in ("rings", "parser")}
    own_node.wait_done(own_node.submit(zips.of_files(files), fields=[("name", None, None, b"week-3")]))
    page = chromium.open(f"http://{own_node.address}/")
    choose(page, tmp_path, files)
    page.get_by_label("Name", exact=True).fill("week-3")
    paths = page.get_by_label("Only these files or folders")
    paths.focus()
    page.locator("datalist option").nth(1).wait_for(state="attached")
    options = page.locator("datalist option").evaluate_all("all => all.map(one => one.value)")
    assert options == ["tests/test_parser.py", "tests/test_rings.py"]
    paths.fill("tests/test_ring.py")
    page.get_by_role("button", name="Run", exact=True).click()
    page.locator("label", has=paths).get_by_text("no project has tests/test_ring.py").wait_for()
    paths.fill("tests/test_rings.py, ")
    page.get_by_role("button", name="Run", exact=True).click()
    page.get_by_text("2 of 2 projects done: 2 pass everything").first.wait_for()
    document = own_node.evaluation(page.url.rpartition("/")[2])
    assert {module for modules in document["module_results"].values() for module in modules} == {"tests/test_rings.py"}
    chromium.complaints = [said for said in chromium.complaints if "422" not in said]
    chromium.check_quiet()
