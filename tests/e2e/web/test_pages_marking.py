"""Points by hand in a real browser: criteria, the page for marking, and the total on every page."""
from __future__ import annotations

import pathlib
from collections.abc import Iterator
from typing import Any

import pytest
import zips
from browser import Browser, check_accessible, choose, download, log_in, manage, press, write
from course import STAFF, Course, token_options
from desk import FIXED, GOOD, HALF, WRONG
from node import Node, form

pytestmark = pytest.mark.ci

HOSTILE = "<img src=x onerror=alert(1)>"
CRITERIA = {"criteria": [{"name": "tests", "max": 10}, {"name": "style", "max": 4}, {"name": "report", "max": 6}]}


@pytest.fixture(scope="module")
def guarded(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("marking")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


def new_course(node: Node, work: dict[str, str], tests: str = FIXED, criteria: Any = CRITERIA,
               **settings: Any) -> Course:
    course = Course.create(node, STAFF, {"test_plot.py": tests}, "".join(name + "\n" for name in work), **settings)
    for name, source in work.items():
        course.hand_in(name, {"plot.py": source})
    course.wait_marked()
    if criteria:
        assert course.ask("PUT", f"/evaluation/{course.id}/criteria", criteria).status == 200
    return course


def staff_page(chromium: Browser, course: Course, path: str) -> Any:
    page = chromium.open(f"http://{course.node.address}{path}")
    log_in(page, STAFF)
    return page


def wait_open(page: Any, student: str) -> None:
    page.locator("form").get_by_role("heading", name=student, exact=True).wait_for()


def wait_saved(page: Any) -> None:
    page.locator(".tools .big").get_by_text("not saved").wait_for(state="detached")


def type_keys(page: Any, text: str) -> None:
    """Playwright presses Enter for a line break, but would insert a tab as text."""
    for key in text:
        (page.keyboard.press if key == "\t" else page.keyboard.type)(key.replace("\t", "Tab"))


def given(course: Course, student: str) -> list[tuple[float | None, str | None]]:
    return [(row["points"], row["comment"]) for row in course.students()[student]["criteria"][1:]]


def test_a_class_from_criteria_to_the_table(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    work = zips.of_files({"Ana/plot.py": GOOD, "Ivo/plot.py": HALF, "Zoe/plot.py": GOOD})
    tests = ("tests", "tests.zip", "application/zip", zips.of_files({"test_plot.py": FIXED}))
    id = node.submit(work, fields=[tests])
    node.wait_done(id)
    run = f"http://{node.address}/run/{id}"
    page = chromium.open(run)
    press(page, "Mark by hand")
    type_keys(page, "10\tstyle\t4\treport\tsix\n")
    page.locator("dialog .wrong", has_text="report").wait_for()
    page.get_by_label("Points for criterion 2").fill("6")
    check_accessible(page)
    press(page, "Save")

    page.get_by_text("0 of 3 marked").wait_for()
    type_keys(page, "3,5\tName your variables.\t6\n")
    wait_open(page, "Ivo")
    page.get_by_text("1 of 3 marked").wait_for()
    page.locator(".failures").get_by_text("costs 5.00").wait_for()
    page.locator(".source").get_by_text("1, 0").wait_for()
    type_keys(page, "5\n")
    page.locator("form .wrong", has_text="from 0 to 4").wait_for()
    check_accessible(page, ("light", "dark"))
    page.keyboard.press("Backspace")
    type_keys(page, "2\n")
    wait_open(page, "Zoe")
    wait_saved(page)

    page.goto(run + "?order=mark")
    page.get_by_text("mean 19.50 of 20 · 2 incomplete").wait_for()
    page.locator("tbody .mark").first.wait_for()
    assert page.locator("tbody .mark").all_inner_texts() == ["19.50", "incomplete", "incomplete"]
    page.get_by_text("Marks and feedback").click()
    assert "Name your variables." in download(page, "Table of points").decode()
    write(tmp_path, {"points.csv": "project;report;report comment\nIvo;1,5;Short.\n"})
    press(page, "Upload points …")
    choose(page, "Table of points", tmp_path / "points.csv")
    press(page, "Upload")
    page.get_by_text("1 row read, 2 cells changed").wait_for()
    page.get_by_role("dialog", name="Saved").get_by_role("row", name="Ivo report – 1.5").wait_for()
    press(page.get_by_role("dialog", name="Saved"), "Close")
    page.get_by_role("row", name="Ivo").get_by_text("8.50").wait_for()

    page.goto(run + "/Zoe")
    page.locator(".big b").get_by_text("incomplete").wait_for()
    press(page, "Adjust the mark …")
    assert page.get_by_label("Mark, out of 20").input_value() == ""
    assert "replaces the points" in page.get_by_role("dialog").inner_text()

    kind, body = form([(*tests[:3], zips.of_files({"test_plot.py": WRONG}))])
    again = node.request("POST", f"/evaluation/{id}/rerun", body, {"Content-Type": kind}).json()["id"]
    node.wait_done(again)
    page.goto(f"http://{node.address}/run/{again}?with={id}")
    page.get_by_text("2 projects changed since").wait_for()
    changes = [row.split("\t")[:3] for row in page.locator(".box tbody tr").all_inner_texts()]
    assert changes == [["Ana", "19.50", "14.50"], ["Zoe", "incomplete", "incomplete"]]

    page.get_by_text("Marks and feedback").click()
    press(page, "Criteria …")
    for number in (1, 2):
        page.get_by_label(f"Criterion {number}", exact=True).fill("")
    with page.expect_response("**/criteria"):
        press(page, "Save")
    assert "criteria" not in node.evaluation(again)
    chromium.check_quiet(422)


@pytest.mark.soak
def test_two_markers_and_a_failed_request(chromium: Browser, guarded: Node) -> None:
    course = new_course(guarded, {"Ana": GOOD, "Ivo": HALF})
    first, second = (staff_page(chromium, course, f"/run/{course.id}?by-hand") for _ in range(2))
    for page in (first, second):
        wait_open(page, "Ana")
    second.get_by_label("report, out of 6").fill("5")
    second.get_by_label("Comment on style").fill("Mine")
    type_keys(first, "3\tTheirs\n")
    wait_saved(first)
    second.keyboard.press("Enter")
    second.locator(".notices").get_by_text("changed this to “Theirs”").wait_for()
    assert given(course, "Ana") == [(3, "Theirs"), (None, None)]
    with second.expect_request("**/points/Ana") as sent:
        press(second.locator(".notices"), "Save mine instead")
    assert sent.value.post_data_json == {"attempt": 1, "points": {"report": "5"}, "comments": {"style": "Mine"},
                                         "seen": {"points": {"report": ""}, "comments": {"style": "Theirs"}}}
    wait_open(second, "Ivo")
    wait_saved(second)
    assert given(course, "Ana") == [(3, "Mine"), (5, None)]
    assert second.locator("label:has(:focus)").inner_text() == "style, out of 4"
    chromium.check_quiet(401, 409)

    first.get_by_text("1 of 2 marked").wait_for()
    first.route("**/points/Ivo", lambda route: route.abort())
    type_keys(first, "2\tKept\t1\n")
    first.get_by_text("Your input stays here").wait_for()
    course.hand_in("Ivo", {"plot.py": GOOD})
    course.wait_marked()
    first.once("dialog", lambda dialog: dialog.accept())
    first.reload()
    first.get_by_text("1 of 2 marked · 1 student not saved").wait_for()
    first.get_by_text("Attempt 2 counts now.").wait_for()
    first.locator(".source").get_by_text("1, 0").wait_for()
    first.unroute("**/points/Ivo")
    first.get_by_text("2 of 2 marked").wait_for()
    assert given(course, "Ivo") == [(2, "Kept"), (1, None)]
    first.locator(".source").get_by_text("1, 2").wait_for()
    press(first, "Keep the points for this work")
    first.locator(".facts").get_by_text("Warning").wait_for(state="detached")
    assert course.students()["Ivo"]["attention"] == []
    first.goto(f"http://{guarded.address}/assignment/{course.id}")
    press(first, "Details of Ivo")
    first.get_by_role("link", name="Attempt 1").click()
    first.get_by_text("tests' mark 10.00 of 20").wait_for()
    assert set(chromium.complaints) == {"error: Failed to load resource: net::ERR_FAILED", "dialog: "}


@pytest.mark.soak
def test_a_criterion_or_the_work_vanishes_while_one_types(chromium: Browser, guarded: Node) -> None:
    course = new_course(guarded, {"Ana": GOOD, "Ivo": HALF, "Rui": HALF})
    page = staff_page(chromium, course, f"/run/{course.id}?by-hand")
    wait_open(page, "Ana")
    type_keys(page, "3\t\t1.005\tKept")
    renamed = [{**row, "name": row["name"].replace("style", "layout")} for row in CRITERIA["criteria"]]
    assert course.ask("PUT", f"/evaluation/{course.id}/criteria", {"criteria": renamed}).status == 200
    page.get_by_text("Your points for style, “3”: not saved. This criterion has been removed.").wait_for()
    press(page, "Discard mine")
    page.get_by_label("layout, out of 4").fill("2")
    page.keyboard.press("Enter")
    wait_open(page, "Ivo")
    wait_saved(page)
    assert given(course, "Ana") == [(2, None), (1.005, "Kept")]

    type_keys(page, "1")
    ivo = course.students()["Ivo"]["id"]
    assert course.ask("PUT", f"/assignments/{course.id}/students/{ivo}", {"discard": 1}).status == 200
    page.get_by_text("This student has no work to mark any more.").wait_for()
    more = [*renamed, {"name": "proof", "max": 2}]
    assert course.ask("PUT", f"/evaluation/{course.id}/criteria", {"criteria": more}).status == 200
    page.get_by_label("proof, out of 2").press("Enter")
    wait_open(page, "Ivo")
    page.locator(".tools select").select_option(label="Rui")
    page.get_by_text("Your points for layout, “1”: not saved. The student has no work").wait_for()
    press(page, "Discard mine")
    assert "not saved" not in page.locator(".tools").inner_text() and given(course, "Rui") == [(None, None)] * 3

    page.goto(f"http://{guarded.address}/assignment/{course.id}")
    page.get_by_role("link", name="Ana").click()
    page.get_by_text("1.01 of 6").wait_for()
    chromium.check_quiet(401)


def test_an_older_table_lists_its_changes(chromium: Browser, guarded: Node, tmp_path: pathlib.Path) -> None:
    course = new_course(guarded, {"Ana": GOOD, "Ivo": HALF})
    route = f"/evaluation/{course.id}/points"
    course.ask("PUT", route + "/Ana", {"points": {"style": 1}})
    exported = course.ask("GET", route + ".csv").body.decode()
    course.ask("PUT", route + "/Ana", {"points": {"style": 4}})
    write(tmp_path, {"wrong.csv": exported.replace("Ana,1,10,1,", "Ana,1,10,2,"),
                     "points.csv": exported.replace("Ivo,1,5,,", f"Ivo,1,5,3,{HOSTILE}")})
    page = staff_page(chromium, course, f"/run/{course.id}")
    page.get_by_text("Marks and feedback").click()
    press(page, "Upload points …")
    choose(page, "Table of points", tmp_path / "wrong.csv")
    press(page, "Upload")
    page.get_by_text("Ana: somebody has changed the points for style to 4").wait_for()
    choose(page, "Table of points", tmp_path / "points.csv")
    press(page, "Upload")
    dialog = page.get_by_role("dialog", name="Check the changes")
    for row in "Ivo style – 3", f"Ivo style comment – {HOSTILE}", "Ana style 4 1":
        dialog.get_by_role("row", name=row).wait_for()
    check_accessible(page, ("light", "dark"))
    press(dialog, "Apply")
    page.get_by_role("dialog", name="Upload points").wait_for(state="hidden")
    assert (given(course, "Ana")[0], given(course, "Ivo")[0]) == ((4, None), (3, HOSTILE))


@pytest.mark.soak
def test_the_student_reads_points_after_publishing(chromium: Browser, guarded: Node) -> None:
    name, criterion, comment = f"Ana {HOSTILE} Li", "<img>style", f"{HOSTILE} comment"
    course = new_course(guarded, {name: HALF, "Zoe": GOOD},
                        criteria={"criteria": [{"name": "tests", "max": 10}, {"name": criterion, "max": 10}]})
    page = staff_page(chromium, course, f"/assignment/{course.id}")
    page.get_by_text("2 incomplete").wait_for()
    press(page, "Mark by hand")
    wait_open(page, name)
    page.get_by_label(f"{criterion}, out of 10").fill("8")
    type_keys(page, f"\t{comment}\n")
    page.get_by_role("status").get_by_text("13.00 of 20").wait_for()
    assert page.locator("main img").count() == 0

    student, zoe = (chromium.open(f"http://{guarded.address}/hand-in#{course.links[one]}") for one in (name, "Zoe"))
    student.get_by_text("The tests' mark so far: 10.00 of 20").wait_for()
    assert "comment" not in student.locator("main").inner_text()
    press(student, "Hand in again")
    student.get_by_text("Send all your files again").wait_for()
    course.publish()
    student.get_by_text("Your mark: 13.00 of 20").wait_for()
    student.get_by_role("columnheader", name="Tests' mark").wait_for()
    zoe.get_by_text("Your mark: incomplete").wait_for()
    page.goto(f"http://{guarded.address}/assignment/{course.id}")
    assert page.get_by_role("row", name=name).locator("td").first.inner_text() == "13.00"
    page.get_by_role("link", name=name).click()
    page.locator(".big").get_by_text("13.00 of 20").wait_for()
    for reader in (student, page):
        row = reader.locator(".points").get_by_role("row", name=criterion).inner_text()
        assert row.startswith(f"{criterion}\t8 of 10\t{comment}")
        assert reader.locator("main img").count() == 0
        check_accessible(reader)
    chromium.check_quiet(401)


def test_late_work_and_corrected_tests(chromium: Browser, guarded: Node, tmp_path: pathlib.Path) -> None:
    course = new_course(guarded, {"Ana": GOOD, "Ivo": HALF}, WRONG, None, deadline="2020-01-01T12:00:00Z", late=0)
    page = staff_page(chromium, course, f"/assignment/{course.id}")
    write(tmp_path, {"test_plot.py": FIXED})
    manage(page, "Replace the tests …")
    choose(page, "Your tests", tmp_path / "test_plot.py")
    press(page, "Send")
    press(page, "Apply")
    told = page.locator(".told")
    told.get_by_text("1 mark changed", exact=True).wait_for()
    assert [row.split("\t")[:3] for row in told.locator("tbody tr").all_inner_texts()] == [["Ana", "10.00", "20.00"]]
    page.locator(".students").get_by_role("link", name="Ivo").click()
    press(page, "Adjust the mark …")
    assert "replaces the deduction" in page.get_by_role("dialog").inner_text()
    chromium.check_quiet(401)
