"""The pages of scripts and stress tests: the address decides what they show, and nothing that was typed is lost."""
from __future__ import annotations

import json
import pathlib
from typing import Any

import pytest
from browser import Browser, check_accessible, download, log_in, press
from mesh import Mesh
from node import Node

PASSWORD = "a long enough password 7"
WRONG = "print('wrong ✓')\n"
SLEEPS = "import time\ntime.sleep(0.1)\nprint(max(map(int, input().split())))\n"
ECHO = {"source": "print(input())\n", "language": "py"}
AGREES = {"generator": {"source": "print(1)\n", "language": "py"}, "reference": ECHO, "tested": ECHO, "rounds": 1}


def program(page: Any) -> Any:
    return page.get_by_label("Tested program", exact=True)


def start(page: Any) -> str:
    """Returns the id, as soon as the page shows that stress test."""
    with page.expect_response(lambda response: response.url.endswith("/stress")) as posted:
        press(page, "Start")
    id: str = posted.value.json()["id"]
    page.locator(".copied").get_by_text(id).wait_for()
    return id


def start_endless(chromium: Browser, node: Node) -> tuple[Any, str]:
    page = chromium.open(f"http://{node.address}/stress-test")
    program(page).fill(SLEEPS)
    page.get_by_label("Rounds").fill("100000")
    return page, start(page)


@pytest.mark.soak
def test_a_reload_keeps_the_result_of_a_script(chromium: Browser, node: Node) -> None:
    page = chromium.open(f"http://{node.address}/scripts")
    page.get_by_label("Python", exact=True).fill("print(6 * 7)\nopen('out', 'wb').write(b'\\xff' * 4_000_000)\n")
    press(page, "Run")
    page.get_by_role("link", name="out").wait_for()
    page.reload()
    page.get_by_role("heading", name="Run a script").wait_for()
    assert page.locator(".result pre").all_text_contents() == ["42\n"]
    assert download(page, "out") == b"\xff" * 4_000_000
    chromium.check_quiet()


@pytest.mark.ci
def test_tab_indents_and_can_be_undone(chromium: Browser, node: Node) -> None:
    page = chromium.open(f"http://{node.address}/scripts")
    area, text = page.get_by_label("Python", exact=True), "one\ntwo\n\nfour\nfive\n"
    area.fill(text)
    for selection, indented in (([1, 14], "    one\n    two\n\n    four\nfive\n"),
                                ([5, 6], "one\n    two\n\nfour\nfive\n"), ([5, 5], "one\nt    wo\n\nfour\nfive\n")):
        area.evaluate("(area, range) => area.setSelectionRange(...range)", selection)
        area.press("Tab")
        assert area.input_value() == indented
        area.press("Control+z")
        assert area.input_value() == text
    area.press("Control+a")
    area.press("Tab")
    area.press("Tab")
    page.reload()
    assert area.input_value().startswith("        one\n        two\n")
    chromium.check_quiet()


@pytest.mark.soak
def test_start_stops_the_previous_test_of_its_tab_only(chromium: Browser, own_node: Node) -> None:
    page, first = start_endless(chromium, own_node)
    page.reload()
    second = start(page)
    assert own_node.get_json(f"/stress/{first}?wait=30")["status"] == "cancelled"
    visitor = chromium.open(page.url)
    visitor.get_by_role("heading", name="The stress test is running").wait_for()
    third = start(visitor)
    for tab, id in ((visitor, third), (page, second)):
        assert own_node.get_json(f"/stress/{id}")["status"] != "cancelled"
        press(tab, "Stop")
        tab.get_by_role("heading", name="The stress test has been stopped").wait_for()
    chromium.check_quiet()


@pytest.mark.soak
def test_a_link_shows_the_tested_programs_and_keeps_drafts(chromium: Browser, node: Node) -> None:
    home = f"http://{node.address}/stress-test"
    author, visitor = chromium.open(home), chromium.open(home)
    program(visitor).fill("# my draft\n")
    program(author).fill(WRONG)
    settings = {"Rounds": "7", "First seed": "31", "Largest size": "5", "Time limit": "1.5"}
    for label, value in settings.items():
        author.get_by_label(label).fill(value)
    start(author)
    author.reload()
    visitor.goto(author.url)
    for page in (visitor, author):
        page.get_by_role("heading", name="The outputs differ").wait_for()
        assert program(page).input_value() == WRONG
        assert {label: page.get_by_label(label).input_value() for label in settings} == settings
        assert page.get_by_text("The form has changed").count() == 0
        program(page).fill("# edited\n")
        page.reload()
        assert program(page).input_value() == "# edited\n"
    with author.context.expect_page() as opened:
        author.get_by_role("link", name="Open the tested version").click()
    assert program(opened.value).input_value() == WRONG
    check_accessible(visitor)
    start(visitor)
    for page, draft in ((visitor, "# my draft\n"), (author, "# edited\n")):
        page.goto(home)
        assert program(page).input_value() == draft
    chromium.check_quiet()


@pytest.mark.soak
def test_a_link_respects_accounts_and_rooms(chromium: Browser, own_node: Node) -> None:
    def edit(page: Any, source: str) -> None:
        program(page).fill(source)
        with page.expect_response(lambda response: "/rooms/update" in response.url and response.ok):
            program(page).blur()

    home, pages = f"http://{own_node.address}/stress-test", []
    for name in ("ana", "ben"):
        account = {"username": name, "email": f"{name}@example.org", "password": PASSWORD}
        assert own_node.request("POST", "/users/create", json.dumps(account)).status == 200
        pages.append(page := chromium.open(home))
        press(page, "Log in")
        log_in(page, PASSWORD, name)
        page.get_by_label("Room").wait_for()
        edit(page, f"# default of {name}\n")
    ana, ben = pages
    ana.get_by_label("Room").fill("exam")
    edit(ana, WRONG)
    id = start(ana)
    ana.reload()
    assert (ana.get_by_label("Room").input_value(), program(ana).input_value()) == ("exam", WRONG)
    edit(ana, "# corrected\n")

    assert own_node.request("GET", f"/stress/{id}/request").status == 404
    ben.goto(ana.url)
    ben.locator(".result").get_by_text("does not exist").wait_for()
    assert program(ben).input_value() == ""
    public = own_node.stress(AGREES)["id"]
    ben.goto(f"{home}?id={public}")
    assert program(ben).input_value() == ECHO["source"]
    program(ben).fill("# tried\n")
    start(ben)
    for page, name in ((ana, "ana"), (ben, "ben")):
        page.goto(home)
        assert program(page).input_value() == f"# default of {name}\n"
    program(ben).fill("# not saved yet\n")
    ben.reload()
    assert program(ben).input_value() == "# not saved yet\n"
    chromium.check_quiet(404)


@pytest.mark.soak
@pytest.mark.parametrize("source, reason", [("print('too long')\nexit(1)\n", "too long"),
                                            ("raise SystemExit('too short')\n", "too short"),
                                            ("raise SystemExit(1)\n", "the checker printed no reason")])
def test_a_checker_gives_its_reason(chromium: Browser, node: Node, source: str, reason: str) -> None:
    id = node.stress({**AGREES, "checker": {"source": source, "language": "py"}})["id"]
    page = chromium.open(f"http://{node.address}/stress-test?id={id}")
    assert page.locator(".result h2").inner_text() == "The checker rejects the output"
    assert page.locator(".result pre").first.inner_text() == reason
    assert page.get_by_label("Checker: gets").input_value() == source
    chromium.check_quiet()


@pytest.mark.soak
def test_any_node_has_the_programs_and_counts_their_copies(chromium: Browser, tmp_path: pathlib.Path) -> None:
    sent = {**AGREES, "tested": {"source": "", "language": "py"}, "checker": {"source": "#" * 50_000, "language": "py"},
            "seed": 2 ** 52, "size": 3, "time_limit_ms": 1234, "memory_mb": 99}
    with Mesh(tmp_path, 4, ["--slots", "1"]) as mesh:
        id = mesh[0].stress(sent)["id"]
        replies = [node.request("GET", f"/stress/{id}/request").json() for node in mesh.nodes]
        for node in mesh.nodes[2:]:
            node.kill()
        page = chromium.open(f"http://{mesh[0].address}/mesh")
        assert "1 upload with" in page.get_by_text("with too few copies").first.inner_text()
        assert mesh[0].get_json("/stats")["all"]["evaluations"] == 0
        assert replies == [sent] * 4
        page.close()
