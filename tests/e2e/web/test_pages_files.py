"""A student's files in the API and in the viewer: notebooks, downloads, and files beside the code."""
from __future__ import annotations

from pathlib import Path
from typing import Any, Iterator
from urllib.parse import quote

import calculators
import downloads
import ipynb
import pytest
import zips
from browser import Browser, check_accessible, press
from course import STAFF, Course, ask, mesh_with_tokens
from described import check, described
from node import Node

pytestmark = pytest.mark.ci

HOSTILE = "<img src=x onerror=alert(1)>"
TESTS = {calculators.MODULE: calculators.TESTS, "testmesh.ini": "conceal = yes\n[hidden]\ntest_mul = name\n"}
CODE = {"code/calc.py": calculators.GOOD.encode()}
LARGE = bytes(range(256)) * 12_000
OUTPUTS = [{"output_type": "stream", "text": ["one\n", "two\n"]},
           {"output_type": "display_data", "data": {"image/png": "AAAA" * 300_000, "text/plain": "<Figure>"}},
           {"output_type": "display_data", "data": {"text/html": HOSTILE}},
           {"output_type": "error", "traceback": [f"\x1b[0;31mKeyError\x1b[0m: {HOSTILE}"]}]
NOTEBOOK = ipynb.notebook(ipynb.text(f"# Title {HOSTILE}"), {**ipynb.code("import os\nplot()"), "outputs": OUTPUTS},
                          {**ipynb.code("last()"), "outputs": [{"text": "x" * 6000}]})
ANA = {"calc.py": calculators.GOOD.encode(), "hw.ipynb": NOTEBOOK.encode(), "merged.ipynb": b"<<<<<<< HEAD\n{}",
       "page #1 é.html": HOSTILE.encode(), "data/all.bin": LARGE, "empty.txt": b""}


def evaluate(node: Node, path: str, files: dict[str, bytes], *fields: Any) -> str:
    response = ask(node, STAFF, "POST", path, [("file", "all.zip", downloads.zipped(files)), *fields])
    assert response.status == 202, response
    id = str(response.json()["id"])
    assert ask(node, STAFF, "GET", f"/evaluation/{id}?wait=180").json()["status"] == "done"
    return id


def evaluate_class(node: Node, files: dict[str, bytes]) -> str:
    return evaluate(node, "/evaluation", files, ("tests", "tests.zip", zips.of_files(TESTS)), ("layout", "class"))


def list_files(node: Node, id: str, *projects: str) -> list[list[str]]:
    lists = [ask(node, STAFF, "GET", quote(f"/evaluation/{id}/code/{project}")).json() for project in projects]
    for listed in lists:
        check(described(), {"$ref": "#/Files"}, listed)
    return [[file["path"] for file in listed["files"]] for listed in lists]


def in_folder(folder: str, files: dict[str, bytes]) -> dict[str, bytes]:
    return {f"{folder}/{path}": content for path, content in files.items()}


@pytest.fixture(name="school", scope="module")
def fixture_school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with mesh_with_tokens(tmp_path_factory.mktemp("school"), 1) as mesh:
        mesh.start()
        yield mesh.nodes[0]


@pytest.fixture(name="course", scope="module")
def fixture_course(school: Node) -> Course:
    course = Course.create(school, STAFF, TESTS, "Ana\nEva\nRui Costa\n")
    for student, files in ("Ana", ANA), ("Eva", {**CODE, f"{HOSTILE}.pdf": b"%PDF"}):
        assert course.ask("POST", "/attempts", [("file", "work.zip", downloads.zipped(files))], student).status == 202
    course.wait_marked()
    return course


def test_a_class_has_each_students_files_through_reruns(school: Node) -> None:
    rui = {**CODE, "report.pdf": b"", "video/demo.mp4": b""}
    id = evaluate_class(school, {**in_folder("Ana", CODE), **in_folder("Eva", {**CODE, "scan.jpg": b""}),
                                 **in_folder("Rui", rui)})
    assert list_files(school, id, "Ana", "Eva", "Rui") == [["calc.py"], [*CODE, "scan.jpg"], [*rui]]
    late = {**in_folder("Ana", {**CODE, "late.pdf": b""}), **in_folder("Eva", CODE)}
    again = evaluate(school, f"/evaluation/{id}/rerun", late)
    assert list_files(school, again, "Ana", "Eva", "Rui") == [[*CODE, "late.pdf"], ["calc.py"], [*rui]]


@pytest.mark.soak
def test_an_assignment_has_them_through_corrected_tests(school: Node, course: Course) -> None:
    moodle = downloads.zipped(downloads.moodle_flat({"Rui Costa": {**CODE, "report.pdf": b""}}))
    assert course.ask("POST", course.path + "/download", [("file", "all.zip", moodle)]).json()["handed_in"] == 3
    course.wait_marked()
    whole = [[*CODE, f"{HOSTILE}.pdf"], [*CODE, "report.pdf"]]
    assert list_files(school, course.id, "Eva", "Rui Costa") == whole
    corrected = zips.of_files({**TESTS, "tests/test_more.py": "def test_more(): assert 0"})
    assert course.ask("POST", course.path + "/tests", [("tests", "tests.zip", corrected)]).status == 200
    assert all(mark and mark < 20 for mark in course.wait_marked().values())
    assert list_files(school, course.id, "Eva", "Rui Costa") == whole


def test_a_download_is_whole_and_never_rendered(course: Course) -> None:
    folder = f"/evaluation/{course.students()['Ana']['counted']['evaluation']}/code/Ana/"
    for path, content in ANA.items():
        response = course.ask("GET", quote(folder + path) + "?download=1", student="Ana")
        assert (response.status, response.body) == (200, content), path
        assert [response.headers[name] for name in ("content-type", "content-disposition", "x-content-type-options")] \
            == ["application/octet-stream", "attachment", "nosniff"]
    for path in (*TESTS, "data"):
        assert course.ask("GET", f"{folder}{path}?download=1", student="Ana").json()["code"] == "file-not-found"
    assert course.ask("GET", folder + "calc.py?download=1", student="Rui Costa").status in (403, 404)
    assert course.ask("GET", folder + "calc.py?download=yes").json()["code"] == "bad-query"


def test_the_viewer_with_the_keyboard(chromium: Browser, course: Course) -> None:
    def tab_to(name: str) -> None:
        for _ in range(60):
            page.keyboard.press("Tab")
            if page.evaluate("document.activeElement.textContent").startswith(name):
                page.keyboard.press("Enter")
                return
        pytest.fail(f"Tab does not reach {name}")

    page = chromium.open(f"http://{course.node.address}/hand-in#{course.links['Eva']}")
    page.get_by_role("group", name="code/calc.py").wait_for()
    press(page, f"{HOSTILE}.pdf")
    page.get_by_text("Open the PDF").wait_for()
    page = chromium.open(f"http://{course.node.address}/hand-in#{course.links['Ana']}")
    page.get_by_role("group", name="calc.py").wait_for()
    for path in ("data/all.bin", "page #1 é.html"):
        tab_to(path)
        with page.expect_download() as started:
            tab_to(f"Download {path}")
        assert started.value.suggested_filename == Path(path).name
        assert Path(started.value.path()).read_bytes() == ANA[path]
    tab_to("hw.ipynb")
    page.get_by_text("Cell 3, code").wait_for()
    assert page.locator(".line").all_text_contents() == [f"# Title {HOSTILE}", "import os", "plot()", "last()"]
    assert page.locator(".cell-output > div").all_text_contents() == [
        "one\ntwo", "[text/html is only in the download]", f"KeyError: {HOSTILE}", "x" * 5000]
    page.get_by_text("The rest of this output is only in the download.").wait_for()
    assert [image.get_attribute("src")[:15] for image in page.locator("main img").all()] == ["data:image/png;"]
    check_accessible(page, ("light", "dark"))
    press(page, "merged.ipynb")
    page.get_by_text("This file is not a valid notebook.").wait_for()
    assert page.locator(".line").all_text_contents() == ["<<<<<<< HEAD", "{}"]
    chromium.check_quiet()
