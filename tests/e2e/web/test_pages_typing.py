"""The marking page loses no key, whatever colleagues, reruns and the network do meanwhile."""
from __future__ import annotations

import json
import os
import pathlib
import random
import secrets
from collections.abc import Iterator
from typing import Any

import pytest
import zips
from browser import Browser, check_accessible, choose, press, write
from desk import FIXED, GOOD, HALF, WRONG
from mesh import Mesh
from node import Node, form, wait_for

Cell = tuple[str, str, str]  # student, criterion, and "points" or "comment"


class Class:
    def __init__(self, node: Node, students: tuple[str, ...] = ("Ana", "Ivo", "Zoe"), **maximums: int) -> None:
        self.node = node
        work = zips.of_files({f"{name}/plot.py": HALF if at % 2 else GOOD for at, name in enumerate(students)})
        self.id = node.submit(work, name=f"typing-{secrets.token_hex(4)}.zip", fields=[self.tests(FIXED)])
        node.wait_done(self.id)
        if maximums:
            self.set_criteria(**maximums)

    @staticmethod
    def tests(source: str) -> tuple[str, str, str, bytes]:
        return "tests", "tests.zip", "application/zip", zips.of_files({"test_plot.py": source})

    def put(self, route: str, body: Any) -> None:
        response = self.node.request("PUT", f"/evaluation/{self.id}/{route}", json.dumps(body).encode(),
                                     {"Content-Type": "application/json"})
        assert response.status == 200, response

    def set_criteria(self, **maximums: int) -> None:
        self.put("criteria", {"criteria": [{"name": name, "max": most}
                                           for name, most in {"tests": 60, **maximums}.items()]})

    def rerun(self, part: tuple[str, str, str, bytes] | None = None) -> str:
        kind, body = form([part or self.tests(WRONG)])
        return str(self.node.request("POST", f"/evaluation/{self.id}/rerun", body, {"Content-Type": kind}).json()["id"])

    def stored(self) -> dict[Cell, Any]:
        return {(name, row["name"], key): row[key] for name, own in self.node.evaluation(self.id)["projects"].items()
                for row in own["criteria"][1:] for key in ("points", "comment") if row[key] is not None}

    def open(self, chromium: Browser, node: Node | None = None) -> Any:
        page = chromium.open(f"http://{(node or self.node).address}/run/{self.id}?by-hand")
        page.locator(".criteria input:focus").wait_for()
        return page


def type_keys(page: Any, text: str) -> None:
    for key in text:
        (page.keyboard.press if key == "\t" else page.keyboard.type)(key.replace("\t", "Tab"))


def open_student(page: Any) -> str:
    return str(page.locator("form h2").inner_text())


def wait_saved(page: Any) -> None:
    page.locator(".tools .big").get_by_text("not saved").wait_for(state="detached")


def hold_saves(page: Any) -> list[Any]:
    held: list[Any] = []
    page.route("**/points/*", lambda route: held.append(route))  # noqa: PLW0108
    return held


def release(page: Any, held: list[Any]) -> None:
    while not held:
        page.wait_for_timeout(20)
    held.pop().continue_()


@pytest.mark.soak
def test_a_colleague_saves_the_open_fields(chromium: Browser, node: Node) -> None:
    course = Class(node, layout=20, essay=20)
    first, second = course.open(chromium), course.open(chromium)
    type_keys(first, "1\tMessy.\t7.5\n")
    second.get_by_text("1 of 3 marked").wait_for()
    type_keys(second, "5\tFine.\n\n")
    assert [second.locator(f".criteria {tag}").first.input_value() for tag in ("input", "textarea")] == ["5", "Fine."]
    second.locator(".criteria").get_by_text("Someone has changed this to “Messy.”.").wait_for()
    assert course.stored()["Ana", "layout", "points"] == 1
    check_accessible(second, ("light", "dark"))
    press(second.locator(".criteria .wrong", has_text="Messy."), "Discard mine")
    press(second.locator(".criteria"), "Save mine instead")
    first.get_by_text("Your points for layout, “1”: replaced. Someone has changed this to “5”.").wait_for()
    assert list(course.stored().values()) == [5, "Messy.", 7.5]
    press(first, "OK")
    assert first.locator(".notices").inner_text() == ""
    chromium.check_quiet()


@pytest.mark.ci
def test_unsaved_input_is_not_called_saved(chromium: Browser, node: Node) -> None:
    course = Class(node, layout=20, essay=20)
    course.put("points/Ana", {"points": {"layout": 1, "essay": 2}})
    page = course.open(chromium)
    page.locator(".tools select").select_option(index=0)
    page.get_by_label("Comment on layout").fill("Messy.")
    assert ["Saved" in box for box in page.locator(".criteria > div").all_inner_texts()] == [False, True]
    press(page, "Discard my input")
    assert page.locator(".criteria").inner_text().count("Saved") == 2
    chromium.check_quiet()


@pytest.mark.ci
def test_files_that_were_edited_after_choosing(chromium: Browser, node: Node, tmp_path: pathlib.Path) -> None:
    """The browser cannot read the new content, and the zip of a folder has the old one."""
    course = Class(node, layout=20)
    page = chromium.open(f"http://{node.address}/run/{course.id}")
    write(tmp_path, {"points.csv": "project,layout\nAna,1\n", "tests/test_plot.py": WRONG})
    for menu, command, area, chosen, edited, verb in [
            ("Manage", "Mark again …", "Your tests", "tests", "tests/test_plot.py", "Mark the class"),
            ("Marks and feedback", "Upload points …", "Table of points", "points.csv", "points.csv", "Upload")]:
        page.reload()
        page.get_by_text(menu, exact=True).click()
        press(page, command)
        os.utime(tmp_path / edited, (1e9, 1e9))
        choose(page, area, tmp_path / chosen)
        page.get_by_role("button", name="Remove").wait_for()
        write(tmp_path, {edited: (tmp_path / edited).read_text().replace("Ana,1", "Ana,2") + "\n"})
        press(page, verb)
        page.get_by_text(f"{edited} has changed since you chose it. Choose it again.").wait_for()
    choose(page, "Table of points", tmp_path / "points.csv")
    press(page, "Upload")
    page.get_by_role("dialog", name="Saved").wait_for()
    assert course.stored() == {("Ana", "layout", "points"): 2}
    chromium.check_quiet()


@pytest.mark.ci
def test_keys_do_not_wait_for_saves(chromium: Browser, node: Node) -> None:
    course = Class(node, layout=20)
    page = course.open(chromium)
    held = hold_saves(page)
    type_keys(page, "2\n3.5\n1")
    assert open_student(page) == "Zoe"
    page.locator(".tools select").select_option(index=0)
    page.get_by_label("layout, out of 20").fill("4")  # while the 2 is on its way
    page.keyboard.press("Enter")
    type_keys(page, "\n")
    for _ in range(4):
        release(page, held)
    wait_saved(page)
    assert list(course.stored().values()) == [4, 3.5, 1]
    chromium.check_quiet()


@pytest.mark.soak
def test_two_markers_save_at_once(chromium: Browser, node: Node) -> None:
    course = Class(node, layout=20)
    pages = [course.open(chromium) for _ in range(2)]
    held = [hold_saves(page) for page in pages]
    for page, text in zip(pages, ("1\tMessy.\n", "1\tFine.\n"), strict=True):
        type_keys(page, text)
    release(pages[0], held[0])
    wait_saved(pages[0])
    release(pages[1], held[1])
    pages[1].get_by_text("“Fine.”: not saved. Someone has changed this to “Messy.”.").wait_for()
    assert open_student(pages[1]) == "Ivo" and list(course.stored().values()) == [1, "Messy."]
    press(pages[1], "Save mine instead")
    release(pages[1], held[1])
    wait_saved(pages[1])
    assert list(course.stored().values()) == [1, "Fine."]
    chromium.check_quiet(409)


@pytest.mark.soak
def test_a_draft_and_the_page_follow_a_rerun(chromium: Browser, node: Node) -> None:
    course = Class(node, layout=20)
    page = course.open(chromium)
    type_keys(page, "3\tHalf a")
    again = course.rerun()
    page.get_by_text("tests 30 of 60").wait_for()
    page.locator(".failures").get_by_text("costs").wait_for()
    type_keys(page, " thought")
    assert again in page.url
    page.once("dialog", lambda dialog: dialog.accept())
    page.reload()
    assert page.get_by_label("Comment on layout").input_value() == "Half a thought"


@pytest.mark.soak
def test_a_draft_for_replaced_files(chromium: Browser, node: Node) -> None:
    course = Class(node, layout=20)
    page = course.open(chromium)
    type_keys(page, "3\tKept")
    again = course.rerun(("file", "late.zip", "application/zip", zips.of_files({"Ana/plot.py": HALF})))
    node.wait_done(again)
    page.once("dialog", lambda dialog: dialog.accept())
    page.goto(f"http://{node.address}/run/{again}?by-hand=Ana")
    assert page.get_by_label("Comment on layout").input_value() == "Kept"
    type_keys(page, "\n")
    press(page.get_by_role("status"), "Ana")
    press(page, "Keep the points for this work")
    wait_saved(page)
    assert "points-other-attempt" not in [warning["kind"] for warning in node.evaluation(again)["warnings"]]


@pytest.mark.soak
def test_criteria_that_a_colleague_has_just_set(chromium: Browser, node: Node) -> None:
    course = Class(node)
    early, late = (chromium.open(f"http://{node.address}/run/{course.id}") for _ in range(2))
    press(early, "Mark by hand")
    early.get_by_role("dialog").wait_for()
    late.get_by_role("button", name="Mark by hand").wait_for()
    course.set_criteria(layout=20)
    press(late, "Mark by hand")
    late.get_by_label("layout, out of 20").wait_for()
    type_keys(early, "10\tstyle\t4\n")
    early.get_by_text("someone has just changed the criteria").wait_for()
    assert node.evaluation(course.id)["criteria"][1]["name"] == "layout"


@pytest.mark.soak
def test_criteria_change_while_one_types(chromium: Browser, node: Node) -> None:
    course = Class(node, layout=20, essay=20)
    page = course.open(chromium)
    type_keys(page, "3\tOne")
    changes: tuple[dict[str, int], ...] = ({"layout": 20, "essay": 21}, {"essay": 22, "proof": 1, "layout": 9},
                                           {"essay": 23}, {"layout": 9, "essay": 24})
    for maximums in changes:
        course.set_criteria(**maximums)
        page.get_by_label(f"essay, out of {maximums['essay']}").wait_for()
        type_keys(page, " more")
    assert page.locator(".criteria b").all_inner_texts() == ["layout", "essay"]
    assert page.get_by_label("Comment on layout").input_value() == "One" + " more" * 4
    type_keys(page, "\n")
    wait_saved(page)
    assert list(course.stored().values()) == [3, "One" + " more" * 4]


@pytest.mark.soak
def test_a_refusal_is_at_its_field(chromium: Browser, node: Node) -> None:
    page = Class(node, a=4, b=4, c=4, d=4, e=4, f=4).open(chromium)
    page.set_viewport_size({"width": 1280, "height": 800})
    type_keys(page, "9" + "\t\t1" * 5 + "\n")
    refusal = page.locator(".criteria > div").first.locator(".wrong:not(:empty)")
    assert refusal.evaluate("""it => { const { x, y } = it.getBoundingClientRect();
                                       return it.contains(document.elementFromPoint(x + 5, y + 5)) }""")
    assert open_student(page) == "Ana" and page.locator("label:has(:focus)").inner_text() == "a, out of 4"


@pytest.mark.soak
def test_a_marker_stays_with_one_criterion(chromium: Browser, node: Node) -> None:
    course = Class(node, layout=20, essay=20)
    page = course.open(chromium)
    for student in "Ana", "Ivo", "Zoe":
        type_keys(page, "1\n")
        page.get_by_role("status").get_by_text(student).wait_for()
    page.get_by_text("Everybody has points for layout.").wait_for()
    type_keys(page, "4\n")
    wait_saved(page)
    assert open_student(page) == "Zoe" and list(course.stored().values()) == [1, 1, 1]


@pytest.mark.soak
def test_renaming_a_criterion_asks_first(chromium: Browser, node: Node) -> None:
    course = Class(node, layout=20)
    course.put("points/Ana", {"points": {"layout": 1}})
    page = chromium.open(f"http://{node.address}/run/{course.id}")
    page.get_by_text("Marks and feedback").click()
    press(page, "Criteria …")
    page.get_by_label("Criterion 1", exact=True).fill("style")
    press(page, "Save")
    press(page.get_by_role("dialog", name="Rename the criterion?"), "Cancel")
    assert course.stored() == {("Ana", "layout", "points"): 1}
    press(page, "Save")
    with page.expect_response("**/criteria"):
        press(page, "Rename")
    assert course.stored() == {}


def marker(page: Any, dice: random.Random, who: int, typed: dict[Cell, str]) -> Iterator[None]:
    """Marks each student once, and yields after each key. The last digit of a value says who has typed it."""
    left = list(range(page.locator(".tools option").count()))
    while left:
        at = page.locator(".tools select").evaluate("it => it.selectedIndex")
        if at not in left or dice.random() < 0.2:
            page.locator(".tools select").select_option(index=(at := dice.choice(left[:3])))
        left.remove(at)
        student, criterion = open_student(page), dice.choice(["layout", "essay"])
        page.get_by_label(f"{criterion}, out of").focus()
        texts = {"points": f"{dice.choice([0, 3, 7, 12, 19, 45])}.{who}", "comment": f"ok {dice.randrange(99)}{who}"}
        for kind, text in list(texts.items())[:dice.randint(1, 2)]:
            type_keys(page, "\t" * (kind == "comment"))
            page.keyboard.press("Control+a")
            typed[student, criterion, kind] = text
            for key in text:
                type_keys(page, key)
                yield
        type_keys(page, "\n")
        yield


@pytest.mark.soak
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_two_windows_on_two_nodes(chromium: Browser, tmp_path: pathlib.Path, seed: int) -> None:
    dice = random.Random(seed)
    students = tuple(f"s{number:02}" for number in range(30))
    with Mesh(tmp_path, 2) as mesh:
        course = Class(mesh[0], students, layout=20, essay=20)
        mesh.wait(lambda: "criteria" in mesh[1].evaluation(course.id), "the criteria on both nodes", 60)
        pages = [course.open(chromium, one) for one in mesh.nodes]
        for page in pages:
            session = page.context.new_cdp_session(page)
            session.send("Network.enable")
            session.send("Network.emulateNetworkConditions",
                         {"offline": False, "latency": 100, "downloadThroughput": -1, "uploadThroughput": -1})
        typed: list[dict[Cell, str]] = [{}, {}]
        markers = [marker(page, random.Random(dice.random()), at + 1, typed[at]) for at, page in enumerate(pages)]
        turns = dice.sample(range(20, 150), 3)
        turn, again = 0, ""
        while [one for one in markers if next(one, "done") is None]:
            pages[0].wait_for_timeout(100)
            turn += 1
            if turn == turns[0]:
                again = course.rerun()
            elif turn in turns:
                course.set_criteria(**{"proof": 5} if turn == turns[1] else {}, essay=dice.choice([15, 25]), layout=20)

        def faults(page: Any, own: dict[Cell, str], stored: dict[Cell, str]) -> list[Any]:
            """Each value is stored, or else a notice has it. The fields of each student have the node's values."""
            notices = page.locator(".notices p").all_text_contents()
            found: list[Any] = [] if again in page.url else [page.url]
            for student in students:
                page.locator(".tools select").select_option(index=students.index(student))
                shown = page.locator(".criteria [name]").evaluate_all("all => all.map(it => [it.name, it.value])")
                for name, value in shown:
                    kind, criterion = name.split("-")
                    cell = student, criterion, kind.replace("comments", "comment")
                    told = [text for text in notices if text.startswith(student + "Your " + cell[2])
                            and f"{criterion}, “{own.get(cell)}”" in text]
                    is_draft = any("not saved" in text for text in told)
                    is_lost = cell in own and stored.get(cell) != own[cell] and not told
                    # A draft without a notice waits beside a refused field.
                    if is_lost and value == own[cell] and any(text.startswith(student) for text in notices):
                        continue
                    if is_lost or value != (own[cell] if is_draft else stored.get(cell, "")):
                        found.append((cell, value, own.get(cell), stored.get(cell)))
            return found

        found: list[Any] = []

        def agree() -> bool:
            stored = {cell: str(value) for cell, value in course.stored().items()}
            assert all(value in [own.get(cell) for own in typed] for cell, value in stored.items()), stored
            found[:] = [fault for page, own in zip(pages, typed, strict=True) for fault in faults(page, own, stored)]
            return not found and len(stored) >= 20

        mesh[0].wait_done(again)
        wait_for(agree, "both windows agree with the node", 60, lambda: str(found))
        chromium.check_quiet(409, 422)


@pytest.mark.soak
@pytest.mark.parametrize("address, selector", [("?by-hand", "form h2"), ("/Ana", ".points tbody th")])
def test_polls_keep_what_has_not_changed(chromium: Browser, node: Node, address: str, selector: str) -> None:
    course = Class(node, layout=20)
    page = chromium.open(f"http://{node.address}/run/{course.id}{address}")
    text = page.locator(selector + " bdi").first.element_handle()
    if address == "/Ana":
        course.put("points/Ivo", {"points": {"layout": 1}})
    for _ in range(3):
        page.wait_for_event("response", lambda response: response.url.endswith(f"/evaluation/{course.id}"))
    assert text.evaluate("element => element.isConnected")
