"""The form for a new evaluation: it says what was understood, and each fault stands at its field."""
from __future__ import annotations

import pathlib
from typing import Any

import calculators
import gitserver
import pytest
import worksheets
import zips
from browser import Browser, check_accessible, choose, download, drop, press, write
from node import Node

pytestmark = pytest.mark.ci

HOSTILE = "<img src=x onerror=alert(1)>"
TEST = "def test_a():\n    pass\n"


def choose_class(page: Any, folder: pathlib.Path, files: dict[str, Any]) -> None:
    path = folder / "class.zip"
    path.write_bytes(zips.of_files(files))
    choose(page, "A zip of your projects", path)
    page.get_by_text("More options").click()


def test_files_and_folders_are_dropped(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    """The browser lists a folder in portions of 100."""
    write(tmp_path, {f"class/Zoé {number}/src/calc.py": "" for number in range(101)}
          | {"class/Zoé 1/.git/HEAD": "", "test_a.py": TEST, "test_b.py": TEST, "cache/__pycache__/a.pyc": ""})
    page = chromium.open(f"http://{node.address}/")
    submissions, tests = (page.locator(".drop").nth(at) for at in (0, 1))
    drop(page.locator("h1"), tmp_path / "test_a.py")  # beside the areas: the page stays
    page.get_by_text("Grade a class", exact=True).click()
    drop(tests, tmp_path / "cache")
    tests.get_by_text("This folder has no files to send.").wait_for()
    press(tests, "Remove")
    drop(submissions, tmp_path / "class")
    page.get_by_role("heading", name="101 projects").wait_for()
    submissions.get_by_text("without .git").wait_for()
    drop(tests, tmp_path / "test_a.py", tmp_path / "test_b.py")
    page.get_by_text("Your tests run in each: test_a.py, test_b.py").wait_for()
    drop(submissions, tmp_path / "class/Zoé 2", tmp_path / "class/Zoé 3")
    page.get_by_role("heading", name="2 projects", exact=True).wait_for()
    assert page.locator(".over").count() == 0 and len(page.context.pages) == 1
    chromium.check_quiet()


@pytest.mark.soak
def test_a_repository_runs_its_own_tests(chromium: Browser, tmp_path: pathlib.Path) -> None:
    if gitserver.missing():
        pytest.skip(gitserver.missing())
    with gitserver.GitServer(tmp_path / "git") as git, Node(
            tmp_path, *git.node_options(), env=git.node_env(), is_warm=True) as node:
        git.repository("owner/calc", {"test_a.py": TEST})
        page = chromium.open(f"http://{node.address}/")
        page.get_by_text("A zip of your projects").wait_for()
        assert not page.get_by_text("Your tests", exact=True).is_visible()
        upload, beside = (page.locator(area).first.bounding_box() for area in (".drop", ".repositories"))
        assert upload["y"] == beside["y"] and upload["x"] < beside["x"]
        urls = page.get_by_label("Or git repositories")
        urls.fill("calc")
        press(page, "Run")
        page.get_by_role("alert").get_by_text("https://").wait_for()
        urls.fill(f" {git.url('owner/calc')}\n")
        press(page, "Run")
        page.wait_for_url("**/run/*/*")
        assert [project["passed"] for project in node.wait_done(page.url.split("/")[4])["projects"].values()] == [1]
        page.get_by_role("heading", name="owner/calc", exact=True).wait_for()
        page.goto(f"http://{node.address}/")
        page.get_by_role("link", name="owner/calc", exact=True).wait_for()
        assert node.get("/evaluation").json()["items"][0]["name"] == "repositories"
        chromium.check_quiet(422)


def test_doubts_are_named_before_anything_runs(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    before = node.get_json("/evaluation")["evaluations"]
    page = chromium.open(f"http://{node.address}/")
    choose_class(page, tmp_path, {f"{HOSTILE.replace('/', '')}/notes.txt": "x", "rui/work.zip": b"PK\3\4 no zip",
                            "ana/test_a.py": TEST, "zoe/test_a.py": TEST})
    page.get_by_role("heading", name="4 projects, 1 without Python files").wait_for()
    said = page.locator(".seen").inner_text()
    assert f"{HOSTILE}: contains no Python files" in said and "work.zip" in said
    page.get_by_label("Folder layout").select_option("one")  # corrected: it is one program
    page.get_by_role("heading", name="1 project", exact=True).wait_for()
    (tmp_path / "notes.zip").write_text("x")
    choose(page, "A zip of your projects", tmp_path / "notes.zip")
    page.get_by_role("alert").get_by_text("archive").wait_for()
    assert not page.locator(".seen").is_visible()
    assert node.get_json("/evaluation")["evaluations"] == before
    chromium.check_quiet(422)


def test_tests_are_picked_by_path(chromium: Browser, own_node: Node, tmp_path: pathlib.Path) -> None:
    files = {f"{name}/tests/test_{module}.py": TEST for name in ("a", "b") for module in ("rings", "parser")}
    own_node.wait_done(own_node.submit(zips.of_files(files), fields=[("name", None, None, b"week-3")]))
    page = chromium.open(f"http://{own_node.address}/")
    choose_class(page, tmp_path, files)
    page.get_by_label("Name", exact=True).fill("week-3")
    paths = page.get_by_label("Run only these modules or folders")
    paths.focus()
    page.locator("datalist option").nth(1).wait_for(state="attached")
    options = page.locator("datalist option").evaluate_all("all => all.map(one => one.value)")
    assert options == ["tests/test_parser.py", "tests/test_rings.py"]
    paths.fill("tests/test_ring.py")
    page.get_by_role("button", name="Run", exact=True).click()
    page.locator("[data-field=paths]").get_by_text("no project has tests/test_ring.py").wait_for()
    paths.fill("tests/test_rings.py, ")
    page.get_by_role("button", name="Run", exact=True).click()
    page.get_by_text("2 with full marks").first.wait_for()
    document = own_node.evaluation(page.url.rpartition("/")[2])
    assert {module for modules in document["module_results"].values() for module in modules} == {"tests/test_rings.py"}
    chromium.check_quiet(422)


@pytest.mark.soak
def test_a_class_is_marked_again(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    write(tmp_path, {"test_calc.py": calculators.TESTS})
    wrong = ("tests", "tests.zip", "application/zip", zips.of_files({"test_calc.py": "def test_it(): assert 0\n"}))
    id = node.submit(zips.of_files({f"{name}/calc.py": calculators.GOOD for name in "abc"}), fields=[wrong])
    node.wait_done(id)
    page = chromium.open(f"http://{node.address}/run/{id}")
    page.get_by_text("Then use “Mark again”").wait_for()
    page.get_by_text("Manage").click()
    press(page, "Mark again …")
    choose(page, "Your tests", tmp_path / "test_calc.py")
    check_accessible(page)
    press(page, "Mark the class")
    page.get_by_text("mean 20.00").wait_for()
    page.get_by_text("what has changed").wait_for()

    latest = page.url.rpartition("/")[2]
    write(tmp_path, {"test_other.py": "def test_other(): pass\n"})
    page.goto(f"http://{node.address}/run/{id}")
    assert page.get_by_text("Open the latest evaluation").get_attribute("href") == f"/run/{latest}"
    check_accessible(page)
    press(page, "Mark again from there …")
    page.get_by_text("Send the whole folder of tests").wait_for()
    choose(page, "Your tests", tmp_path / "test_other.py")
    press(page, "Mark the class")
    page.get_by_role("dialog").get_by_text("nowhere else: test_calc.py").wait_for()
    press(page, "Go ahead")
    page.wait_for_url(lambda url: "/run/" in url and url.rpartition("/")[2] not in (str(id), latest))
    assert node.evaluation(page.url.rpartition("/")[2])["rerun_of"] == latest


@pytest.mark.soak
def test_the_whole_job_without_the_client(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    """Folders and a single test file, another scale, a late submission, the worksheet, and deletion."""
    write(tmp_path, {"class/Ana Silva/calc.py": calculators.GOOD, "class/Inês Reis/calc.py": calculators.SUM,
                     "class/Ana Silva/.git/HEAD": "x", "late/Eva Dias/calc.py": calculators.LOOKS_UP,
                     "test_calc.py": calculators.TESTS})
    sheet = worksheets.moodle(["Ana Silva", "Inês Reis", "Eva Dias", "Max Lopes"], "pt", ";")
    (tmp_path / "grades.csv").write_bytes(sheet.encode("utf-16"))
    page = chromium.open(f"http://{node.address}/")
    choose(page, "A zip of your projects", tmp_path / "class")
    page.get_by_text("Grade a class", exact=True).click()
    choose(page, "Your tests", tmp_path / "test_calc.py")
    page.get_by_text("Your tests run in each: test_calc.py").wait_for()
    page.get_by_text("without .git").wait_for()
    page.get_by_label("Maximum mark").fill("100")
    press(page, "Run")
    page.get_by_text("mean 83.33 of 100").wait_for()
    page.get_by_text("· took").wait_for()
    page.get_by_text("Manage").click()
    press(page, "Add late submissions …")
    choose(page, "Submissions", tmp_path / "late")
    press(page, "Add and run")
    press(page, "Apply")
    page.get_by_text("3 of 3 projects done").first.wait_for()
    page.get_by_text("· took").wait_for()
    page.get_by_text("Marks and feedback").click()
    page.get_by_label("Maximum mark", exact=True).fill("6")
    assert b"Eva Dias,5.00" in download(page, "Marks as a spreadsheet")
    press(page, "Fill in a worksheet …")
    choose(page, "Worksheet", tmp_path / "grades.csv")
    press(page, "Fill in")
    page.get_by_text("No submission (1): Max Lopes").wait_for()
    check_accessible(page)
    rows = [row.split(";") for row in download(page, "Download the filled worksheet").decode("utf-16").splitlines()]
    assert [(row[1].strip('"'), row[4]) for row in rows[1:3]] == [("Ana Silva", "20,00"), ("Inês Reis", "13,33")]
    press(page, "Close")
    id = page.url.rpartition("/")[2]
    page.get_by_text("Manage").click()
    press(page, "Delete …")
    press(page, "Delete")
    page.get_by_role("heading", name="New evaluation").wait_for()
    assert node.get(f"/evaluation/{id}").status in (404, 410)
    chromium.check_quiet(404)  # the page may have polled before it left


def test_forgotten_tests_and_a_folder_of_them(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    write(tmp_path, {"class/ana/calc.py": calculators.GOOD, "class/rui/calc.py": calculators.SUM,
                     "tests/test_calc.py": calculators.TESTS, "tests/testmesh.ini": "[testmesh]\nscale = 6\n"})
    for has_tests, sign in ((False, "No tests were found, so every mark is 0."), (True, "mean 5.00 of 6")):
        page = chromium.open(f"http://{node.address}/")
        choose(page, "A zip of your projects", tmp_path / "class")
        if has_tests:
            choose(page, "Your tests", tmp_path / "tests")
            page.get_by_text("Your tests run in each: tests/test_calc.py").wait_for()
        press(page, "Run")
        page.get_by_text(sign).wait_for()
    chromium.check_quiet()


def test_stale_marks_are_exported_only_on_demand(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    def make_stale(route: Any) -> None:
        response = route.fetch()
        route.fulfill(response=response, headers=response.headers | {"May-Be-Stale": "1"})

    id = node.submit(calculators.download(), fields=[calculators.tests()])
    node.wait_done(id)
    (tmp_path / "grades.csv").write_text(worksheets.moodle(["Ana Silva"]))
    page = chromium.open(f"http://{node.address}/")
    page.route(lambda url: "/events" not in url and "/worksheet" not in url, make_stale)
    page.goto(f"http://{node.address}/run/{id}")
    page.get_by_text("Marks and feedback").click()
    page.get_by_role("link", name="Marks for Moodle").click()
    with page.expect_download() as started:
        press(page, "Export them anyway")
    assert started.value.url.endswith("/moodle.csv?bom=1&force=1")
    page.get_by_text("Marks and feedback").click()
    press(page, "Fill in a worksheet …")
    choose(page, "Worksheet", tmp_path / "grades.csv")
    page.get_by_label("Export them anyway").check()
    with page.expect_request("**/worksheet?force=1&report=1"):
        press(page, "Fill in")
    page.get_by_text("override grades that were typed in Moodle").wait_for()
    chromium.check_quiet()
