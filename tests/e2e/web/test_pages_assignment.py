"""An assignment in a real browser, from the worksheet to the filled worksheet."""
from __future__ import annotations

import csv
import io
import json
import pathlib
from collections.abc import Callable, Iterator
from typing import Any

import calculators
import pytest
import worksheets
from browser import Browser, check_accessible, choose, download, log_in, manage, press
from course import STAFF, Course, mesh_with_tokens, token_options
from front import Front, find_nginx
from node import Node

pytestmark = pytest.mark.ci

NAMES = ["Ana Silva", "Inês Reis", "Zoé Müller", "Max Lopes"]
TESTS = {"test_calc.py": calculators.TESTS, "testmesh.ini": "[hidden]\ntest_secret.py = name\n",
         "test_secret.py": "import calc\n\n\ndef test_hush():\n    assert calc.mul(5, 5) == 25\n"}
COPY_AND_TIME = """
const parse = Response.prototype.json;
Response.prototype.json = async function () {
  const value = await parse.call(this);
  value.students?.forEach(student => Object.assign(student, COUNTED));
  return value;
};
window.painted = new Promise(resolve => new MutationObserver(() => document.querySelector('tbody th')
  && requestAnimationFrame(() => setTimeout(() => resolve(performance.now()))))
  .observe(document, { childList: true, subtree: true }));
"""


@pytest.fixture(scope="module")
def guarded(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("assignment")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


def create(page: Any, folder: pathlib.Path) -> None:
    """Fills in the form."""
    (folder / "tests").mkdir()
    for name, text in TESTS.items():
        (folder / "tests" / name).write_text(text)
    (folder / "grades.csv").write_text(worksheets.moodle(NAMES))
    page.get_by_role("link", name="New assignment").click()
    choose(page, "Your tests", folder / "tests")
    choose(page, "Roster", folder / "grades.csv")
    page.get_by_label("Name", exact=True).fill("Week 3")
    page.get_by_label("Deadline").fill("2099-07-01T23:59")
    page.get_by_label("Time zone").select_option("Europe/Lisbon")
    page.get_by_label("Deduction").fill("10")
    page.get_by_label("Attempts").fill("2")


def hand_in(page: Any, folder: pathlib.Path, source: str, number: int, counts: str) -> None:
    (folder / "calc.py").write_text(source)
    if number > 1:
        press(page, "Hand in again")
    choose(page, "Your work", folder / "calc.py")
    press(page, "Hand in")
    page.locator(".receipt").get_by_text(f"Attempt {number} was received").wait_for()
    page.get_by_text(f"Visible tests: {counts}", exact=True).wait_for()


def whole_course(chromium: Browser, address: str, folder: pathlib.Path, look: Callable[[Any], None],
                 meanwhile: Callable[[], None] = lambda: None) -> None:
    """`look` gets each page when it is complete. `meanwhile` is called between two hand-ins."""
    staff = chromium.open(f"http://{address}/assignment")
    log_in(staff, STAFF)
    create(staff, folder)
    look(staff)
    press(staff, "Create")
    staff.get_by_text("Deadline: 1 Jul 2099, 23:59 (Europe/Lisbon)").wait_for()
    staff.get_by_text("Your tests have been checked").wait_for()
    staff.get_by_text("Manage", exact=True).click()
    rows = csv.DictReader(io.StringIO(download(staff, "Personal links").decode("utf-8-sig")))
    links = {row["name"]: row["link"] for row in rows}
    staff.keyboard.press("Escape")
    ana, ines, zoe = (chromium.open(links[name]) for name in NAMES[:3])
    hand_in(ana, folder, calculators.SUM, 1, "4 passed · 2 failed")
    meanwhile()
    hand_in(ana, folder, calculators.GOOD, 2, "6 passed")
    ana.get_by_text("You have used all your attempts.").wait_for()

    press(staff, "Details of Zoé Müller")
    staff.get_by_label("Extended deadline").fill("2099-07-08T12:00")
    look(staff)
    press(staff, "Save the deadline")
    staff.get_by_text("extended to 8 Jul 2099, 12:00").wait_for()
    manage(staff, "Change the rules …")
    staff.get_by_label("Time zone").select_option("UTC")
    next_second = staff.evaluate("new Date(Date.now() + 1000).toISOString().slice(0, 19)")
    staff.get_by_label("Deadline").fill(next_second.removesuffix(":00"))
    staff.wait_for_timeout(1001)
    press(staff, "Save")
    staff.get_by_text("The deadline has already passed.").wait_for()
    press(staff, "Apply")
    staff.get_by_text("(UTC)").wait_for()

    ines.get_by_text("The deadline has passed, so a hand-in is late").wait_for()
    hand_in(ines, folder, calculators.GOOD, 1, "6 passed")
    hand_in(zoe, folder, calculators.LOOKS_UP, 1, "5 passed · 1 failed")
    assert zoe.locator(".marked").inner_text() == "    return parts[b]"
    zoe.get_by_text("Passed tests", exact=True).click()
    zoe.locator(".passes").get_by_text("test_mul[2]").wait_for()
    assert "hush" not in zoe.content() and "Your mark:" not in zoe.content()
    look(zoe)

    staff.get_by_role("row", name="Inês Reis").get_by_text("1 day late").wait_for()
    for name, mark in zip(NAMES, ("20.00", "18.00", "15.00"), strict=False):
        staff.get_by_role("row", name=name).get_by_role("cell", name=mark, exact=True).wait_for()
    look(staff)
    staff.get_by_role("link", name="Zoé Müller").click()
    staff.locator(".marked").wait_for()
    press(staff, "Adjust the mark …")
    staff.get_by_label("Mark, out of 20").fill("19")
    staff.get_by_label("Comment").fill("Only a slip.")
    press(staff, "Save")
    press(staff, "Apply")
    staff.locator(".big").get_by_text("19.00 of 20").wait_for()
    look(staff)
    staff.get_by_role("link", name="Week 3").click()
    press(staff, "Publish the marks …")
    press(staff, "Publish")
    press(staff, "Go ahead")
    zoe.get_by_text("Your mark: 19.00 of 20").wait_for()
    zoe.get_by_text("Only a slip.").first.wait_for()

    staff.get_by_text("Marks and feedback").click()
    press(staff, "Fill in a worksheet …")
    choose(staff, "Worksheet", folder / "grades.csv")
    press(staff, "Fill in")
    filled = csv.DictReader(io.StringIO(download(staff, "Download the filled worksheet").decode()))
    assert [row["Grade"] for row in filled] == ["20.00", "18.00", "19.00", ""]
    press(staff, "Close")

    press(staff, "Details of Ana Silva")
    press(staff, "Revoke it and make a new one …")
    press(staff, "Revoke")
    ana.get_by_role("heading", name="This link does not work").wait_for()
    chromium.open(staff.locator("dialog code").inner_text()).get_by_text("Your mark: 20.00 of 20").wait_for()


@pytest.mark.soak
def test_from_the_worksheet_to_the_worksheet(chromium: Browser, guarded: Node, tmp_path: pathlib.Path) -> None:
    whole_course(chromium, guarded.address, tmp_path, lambda page: None)
    chromium.check_quiet(401, 409)


@pytest.mark.soak
@pytest.mark.skipif(find_nginx() is None, reason="nginx is not installed")
def test_through_nginx_while_a_node_is_killed(chromium: Browser, tmp_path: pathlib.Path) -> None:
    with mesh_with_tokens(tmp_path, 3) as mesh, Front(tmp_path / "front", [node.home for node in mesh.nodes]) as front:
        mesh.start()
        whole_course(chromium, front.address, tmp_path, check_accessible, mesh[0].kill)
        assert "tml_" not in "".join(path.read_text() for path in tmp_path.glob("**/*.log"))
    assert not [said for said in chromium.complaints if not said.startswith("error: Failed to load resource")]


def test_deadlines_where_the_clocks_change(chromium: Browser, guarded: Node) -> None:
    page = chromium.open(f"http://{guarded.address}/")
    assert page.evaluate("""async () => {
        const { fromWallClock } = await import(new URL('deadline.js', document.querySelector('script').src));
        return [['2027-03-28T00:30', 'Europe/Lisbon'], ['2027-03-28T02:00', 'Europe/Lisbon'],
                ['2027-03-28T01:30', 'Europe/Lisbon'], ['2027-11-07T01:30', 'America/New_York'],
                ['2027-01-01T00:00', 'Asia/Kathmandu']].map(pair => {
            try { return fromWallClock(...pair); } catch { return null; }
        });
    }""") == ["2027-03-28T00:30:00+00:00", "2027-03-28T02:00:00+01:00", None, "2027-11-07T01:30:00-05:00",
              "2027-01-01T00:00:00+05:45"]


@pytest.mark.soak
def test_a_class_of_a_thousand(chromium: Browser, guarded: Node) -> None:
    """One real attempt is copied to every student. The response has only the counted attempt of each."""
    course = Course.create(guarded, STAFF, TESTS, "".join(f"Student {number}\n" for number in range(1000)))
    course.hand_in("Student 0", {"calc.py": calculators.GOOD})
    course.wait_marked()
    counted = json.dumps({"attempts": 10, "mark": 20, "counted": course.students()["Student 0"]["counted"]})
    page = chromium.open(f"http://{guarded.address}/assignment")
    log_in(page, STAFF)
    page.get_by_role("link", name="New assignment").wait_for()
    page.add_init_script(COPY_AND_TIME.replace("COUNTED", counted))
    times = []
    for _ in range(3):
        page.goto(f"http://{guarded.address}/assignment/{course.id}")
        times.append(round(page.evaluate("() => window.painted")))
    print(f"1000 students: painted after {times} ms")
    press(page, "Show all 1000 students")
    assert page.locator("tbody th a").count() == 1000
    page.get_by_label("Find").fill("student 999")
    assert page.locator("tbody th").all_inner_texts() == ["Student 999"]
    chromium.check_quiet()
