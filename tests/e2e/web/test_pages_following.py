"""An open page follows the mesh: points, criteria, reruns, deletion and the output of running modules."""
from __future__ import annotations

import json
import pathlib
import re
import secrets
import textwrap
from typing import Any

import calculators
import downloads
import pytest
import worksheets
import zips
from browser import Browser, check_accessible, choose, download, manage, press, write
from calculators import GOOD, PUPILS, SUM
from gate import Gate
from mesh import Mesh
from node import Node, form

CRITERIA = {"criteria": [{"name": "tests", "max": 10}, {"name": "style", "max": 10}]}
TWO_WORDS = re.compile(r"word-\w+\s+word-")
OLDER = "This is not the latest evaluation"


def new_class(node: Node, data: bytes | None = None, name: str = "") -> str:
    named = ("name", None, None, (name or secrets.token_hex(4)).encode())
    return node.wait_done(node.submit(data or calculators.download(), fields=[calculators.tests(), named]))["id"]


def put(node: Node, path: str, body: Any) -> None:
    response = node.request("PUT", path, json.dumps(body).encode(), {"Content-Type": "application/json"})
    assert response.status == 200, response


def rerun(node: Node, id: str, pupils: dict[str, dict[str, bytes]]) -> str:
    kind, body = form([("file", "late.zip", "application/zip", zips.of_files(downloads.PLATFORMS["moodle"](pupils)))])
    response = node.request("POST", f"/evaluation/{id}/rerun", body, {"Content-Type": kind})
    return node.wait_done(response.json()["id"])["id"]


def open_finished(chromium: Browser, node: Node, path: str) -> Any:
    """Returns when the stream of events has ended."""
    page = chromium.open("about:blank")
    with page.expect_response("**/events?*"):
        page.goto(f"http://{node.address}/run/{path}")
    return page


def printing(*gates: Gate) -> str:
    """A module that prints a random word before each gate."""
    word = "print('word-' + secrets.token_hex(4), flush=True)\n"
    body = textwrap.indent("".join(word + gate.script for gate in gates), " " * 8)
    return f"import secrets\ndef test_prints(capsys):\n    with capsys.disabled():\n{body}"


@pytest.mark.soak
def test_a_finished_class_follows_marks_and_reruns(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    id = new_class(node)
    page, own = (open_finished(chromium, node, path) for path in (id, f"{id}/Rui Costa"))
    put(node, f"/evaluation/{id}/marks/Rui%20Costa", {"mark": 17, "comment": "Well argued."})
    page.get_by_role("row", name="Rui Costa").get_by_text("17.00").wait_for()
    own.get_by_text("Well argued.").wait_for()
    with page.expect_response(f"**/evaluation/{id}") as polled:
        pass
    assert polled.value.status == 304

    write(tmp_path, {"grades.csv": worksheets.moodle(PUPILS)})
    page.get_by_text("Marks and feedback").click()
    press(page, "Fill in a worksheet …")
    choose(page, "Worksheet", tmp_path / "grades.csv")
    press(page, "Fill in")
    page.get_by_text("Download the filled worksheet").wait_for()
    put(node, f"/evaluation/{id}/marks/Rui%20Costa", {"mark": 18, "comment": "Very well argued."})
    assert b"18.00" in download(page, "Download the filled worksheet")

    put(node, f"/evaluation/{id}/name", {"name": secrets.token_hex(4)})
    latest = rerun(node, id, PUPILS | {"Inês Reis": {"calc.py": GOOD.encode()}})
    assert own.get_by_text("Open the latest evaluation").get_attribute("href") == f"/run/{latest}"
    question = page.get_by_role("dialog", name=OLDER)
    press(page, "Fill in")
    assert question.get_by_role("link").get_attribute("href") == f"/run/{latest}"
    check_accessible(page)
    press(question, "Cancel")
    press(page, "Close")
    page.get_by_text("Marks and feedback").click()
    page.get_by_role("link", name="Marks for Moodle").click()
    with page.expect_download():
        press(question, "Use this one")
    chromium.check_quiet()


@pytest.mark.soak
def test_criteria_of_another_window(chromium: Browser, node: Node) -> None:
    id = new_class(node)
    page = open_finished(chromium, node, id)
    put(node, f"/evaluation/{id}/criteria", CRITERIA)
    page.get_by_text("5 incomplete").wait_for()
    press(page, "Mark by hand")
    page.get_by_text("0 of 5 marked").wait_for()
    chromium.check_quiet()


@pytest.mark.soak
def test_late_submissions_have_a_preview(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    name = secrets.token_hex(4)
    id = new_class(node, zips.of_files({f"{who}/calc.py": SUM for who in ("Ana", "Ivo", "Zoe")}), name)
    put(node, f"/evaluation/{id}/marks/Ana", {"mark": 17, "comment": "Well argued."})
    write(tmp_path, {"bank.py": GOOD, "late/Zoe/calc.py": SUM}
          | {f"late/{who}/calc.py": GOOD for who in ("Ana", "Ivo", "Eva")})
    page = open_finished(chromium, node, id)
    manage(page, "Add late submissions …")
    preview = page.get_by_role("dialog", name="Check the changes")
    choose(page, "Submissions", tmp_path / "bank.py")
    press(page, "Add and run")
    preview.get_by_text("Added (1): bank").wait_for()
    press(preview, "Cancel")
    choose(page, "Submissions", tmp_path / "late")
    press(page, "Add and run")
    preview.get_by_text("Added (1): Eva").wait_for()
    preview.get_by_text("Work replaced (2): Ana, Ivo").wait_for()
    assert preview.locator("p", has_text="Warning").inner_text().endswith("work: Ana")
    assert node.get_json(f"/evaluation?name={name}")["evaluations"] == [id]
    check_accessible(page)
    press(preview, "Apply")
    page.get_by_text("4 of 4 projects done").first.wait_for()
    chromium.check_quiet()


@pytest.mark.soak
def test_the_reason_outlasts_the_same_download(chromium: Browser, node: Node) -> None:
    page = open_finished(chromium, node, rerun(node, new_class(node), PUPILS))
    assert "contains no Python files" in page.get_by_role("row", name="Max Lopes").inner_text()
    chromium.check_quiet()


@pytest.mark.soak
@pytest.mark.parametrize("is_finished", [False, True])
def test_a_deleted_run(chromium: Browser, node: Node, is_finished: bool) -> None:
    gate = Gate()
    id = node.submit(zips.of_files({f"{who}/test_a.py": gate.module for who in ("ana", "ivo")}))
    pages = [chromium.open(f"http://{node.address}/run/{id}{rest}") for rest in ("", "/ana")]
    if is_finished:
        gate.open(node)
    for page in pages:
        page.get_by_text("passed" if is_finished else "running").first.wait_for()
    assert node.request("DELETE", f"/evaluation/{id}?purge=1").status < 300
    for page in pages:
        page.get_by_text("This evaluation has been deleted.").wait_for()
        assert page.inner_text("#live") == ""
    chromium.check_quiet(404)


@pytest.mark.soak
def test_a_log_appears_once(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    halfway, gate = Gate(), Gate()
    with Mesh(tmp_path, 3, start=False).take_environments(node) as mesh:
        mesh[0].options += ["--no-tests"]
        mesh.start()
        id = mesh[0].submit(zips.of_files({"slow/test_a.py": printing(halfway, gate)}))
        page = chromium.open(f"http://{mesh[0].address}/run/{id}/slow")
        row = page.locator(".module")
        row.locator("summary").click()
        row.get_by_text("word-").wait_for()
        (word,) = re.findall(r"word-\w{8}", row.inner_text())
        row.locator("summary").click()
        page.evaluate("() => new Promise(resolve => setTimeout(resolve))")  # the event "toggle"
        with page.expect_request(re.compile(r"/logs/.*from=[1-9]")):
            row.locator("summary").click()
        halfway.open(mesh[1], mesh[2])
        row.get_by_text(TWO_WORDS).wait_for()
        with page.expect_request("**/logs/**"):
            pass
        assert row.inner_text().count("word-") == 2

        page.route("**/logs/**", lambda route: route.abort())
        row.get_by_text("The node does not respond.").wait_for()
        page.unroute("**/logs/**")
        row.get_by_text("The node does not respond.").wait_for(state="detached")
        assert row.inner_text().count("word-") == 2

        runner = mesh[0].evaluation(id)["module_results"]["slow"]["test_a.py"]["node"]
        first, second = sorted((mesh[1], mesh[2]), key=lambda one: str(one.address) != runner)
        first.kill()
        row.get_by_text("This is the output of attempt 2.").wait_for()
        row.get_by_text(word).wait_for(state="detached")
        gate.open(second)
        row.locator("summary .passed").wait_for()
        row.get_by_text(TWO_WORDS).wait_for()
        assert row.inner_text().count("word-") == 2


@pytest.mark.ci
def test_open_logs_leave_connections_free(chromium: Browser, node: Node) -> None:
    gate = Gate()
    id = node.submit(zips.of_files({f"slow/test_{number}.py": gate.module for number in range(7)}))
    try:
        page = chromium.open(f"http://{node.address}/run/{id}/slow")
        page.locator(".module").nth(6).wait_for()
        held: list[Any] = []
        page.route("**/logs/**", lambda route: held.append(route))
        for row in page.locator(".module summary").all():
            row.click()
        with page.expect_response(lambda response: response.request.method == "DELETE"):
            press(page, "Stop")
        assert ["wait=" in route.request.url for route in held] == [False]
        held[0].continue_()
    finally:
        gate.open(node)


@pytest.mark.soak
def test_namesakes_and_small_controls(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    name = secrets.token_hex(4)
    twins = zips.of_files({f"Ana Silva_{number}_assignsubmission_file/calc.py": GOOD for number in (41234, 41235)})
    *earlier, id = (new_class(node, twins, name) for _ in range(3))
    put(node, f"/evaluation/{id}/criteria", CRITERIA)
    listing = node.get_json(f"/evaluation?name={name}")
    for item in listing["items"]:
        item["submitted_at"] = "2026-11-02T10:11:00Z"
    page = chromium.open(f"http://{node.address}/")
    page.get_by_label("Find").fill(name)
    page.reload()
    assert page.get_by_label("Find").input_value() == name

    page.route("**/evaluation?name=*", lambda route: route.fulfill(json=listing))
    page.goto(f"http://{node.address}/run/{id}")
    page.get_by_label("Compare with").wait_for()
    assert len(set(page.get_by_label("Compare with").locator("option").all_text_contents())) == 1 + len(earlier)

    manage(page, "Mark again …")
    press(page, "Mark the class")
    page.get_by_text("Choose your tests or your solution.").wait_for()
    press(page, "Close")

    write(tmp_path, {"grades.csv": worksheets.moodle(["Ana Silva"] * 2)})
    page.get_by_text("Marks and feedback").click()
    press(page, "Fill in a worksheet …")
    choose(page, "Worksheet", tmp_path / "grades.csv")
    press(page, "Fill in")
    said = page.locator("dialog p", has_text="No mark (2)").inner_text()
    assert all(f"Ana Silva ({project})" in said for project in node.evaluation(id)["projects"]), said
    chromium.check_quiet()


@pytest.mark.soak
def test_a_stopped_rerun_supersedes_nothing(chromium: Browser, node: Node) -> None:
    id = new_class(node)
    endless = zips.of_files({"test_waits.py": "import time\ndef test_waits(): time.sleep(600)\n"})
    kind, body = form([("tests", "tests.zip", "application/zip", endless)])
    stopped = node.request("POST", f"/evaluation/{id}/rerun?force=1", body, {"Content-Type": kind}).json()["id"]
    node.request("DELETE", f"/evaluation/{stopped}")
    assert node.wait_done(stopped)["status"] == "cancelled"
    page = open_finished(chromium, node, id)
    page.get_by_text("Marks and feedback").click()
    assert b"Rui Costa" in download(page, "Marks for Canvas")
