"""Lists, headings and the client say at a glance when marks need attention, and where work was lost."""
from __future__ import annotations

import os
import pathlib
import subprocess
from typing import Any

import pytest
import zips
from browser import Browser, check_accessible
from mesh import Mesh
from node import PROGRAM, Node, environment

TESTS = "import camp\n" + "".join(f"def test_{number}(): assert camp.ready()\n" for number in range(16))
READY = "def ready(): return True\n"


def look(page: Any, name: str) -> None:
    """Checks the page at both widths, and keeps screenshots if SCREENSHOTS names a folder."""
    for width in (375, 1200):
        page.set_viewport_size({"width": width, "height": 900})
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        if "SCREENSHOTS" in os.environ:
            page.screenshot(path=f"{os.environ['SCREENSHOTS']}/{name}-{width}.png", full_page=True)
    check_accessible(page)


def client(node: Node, *words: str) -> str:
    return subprocess.run([PROGRAM, *words, "--node", str(node.address)], env=environment(), capture_output=True,
                          text=True, check=False).stdout


def submit_class(node: Node, solution: str) -> str:
    given = {"tests": {"tests/test_camp.py": TESTS}, "solution": {"camp.py": solution}}
    return str(node.submit(zips.of_files({"ana/camp.py": READY, "ben/camp.py": READY}),
                           fields=[(name, f"{name}.zip", "application/zip", zips.of_files(files))
                                   for name, files in given.items()]))


def test_withheld_marks_lead_in_the_document_the_list_and_the_client(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        sound, faulty = submit_class(node, READY), submit_class(node, "import tabulate\n")
        assert "attention" not in node.wait_done(sound)
        document = node.wait_done(faulty)
        assert (document["status"], document["attention"]) == ("done", "marks withheld")
        (warning,) = [one for one in document["warnings"] if one["kind"] == "solution-fails"]
        assert warning["brief"].startswith("The solution fails all 16 tests: ") and "tabulate" in warning["brief"]
        assert len(warning["tests"]) == 16
        assert "marks withheld" in client(node, "show", faulty)
    with Node(tmp_path) as node:  # the list now comes from the stored index
        listed = {item["id"]: item.get("attention") for item in node.get_json("/evaluation")["items"]}
        assert listed == {sound: None, faulty: "marks withheld"}


def test_an_adjustment_counts_as_a_mark_in_the_list_too(tmp_path: pathlib.Path) -> None:
    def attention() -> set[str | None]:
        return {shown.get("attention") for shown in (node.wait_done(id), *node.get_json("/evaluation")["items"])}

    files = {f"{name}/test_a.py": "def test(): pass\n" for name in ("ana", "ben", "eva")}
    beyond_limit = {f"{name}/{'deep/' * 40}a.py": "" for name in ("ana", "ben")}
    with Node(tmp_path, is_warm=True) as node:
        id = node.submit(zips.of_files(files | beyond_limit))
        assert attention() == {"2 without a mark"}
        for name in "ana", "eva":
            client(node, "adjust", id, name, "12", "-m", "marked by hand")
        assert attention() == {"1 without a mark"}
    with Node(tmp_path) as node:  # the list now comes from the stored index
        assert attention() == {"1 without a mark"}
        client(node, "adjust", id, "ben", "12", "-m", "marked by hand")
        assert attention() == {None}


@pytest.mark.soak
def test_withheld_marks_are_not_green_and_warnings_are_short(chromium: Browser, node: Node) -> None:
    id = submit_class(node, "import tabulate\n")
    node.wait_done(id)
    page = chromium.open(f"http://{node.address}/")
    assert page.locator(f"tr:has([href='/run/{id}']) .state.error").inner_text() == "marks withheld"
    page.get_by_text("Grade a class", exact=True).click()
    assert page.get_by_text("Your solution").is_visible()
    look(page, "list")
    page.goto(f"http://{node.address}/run/{id}")
    assert page.locator(".head .state.error").inner_text() == "marks withheld"
    shown = page.locator(".warnings").inner_text()
    assert "Give marks even if" in shown and "--trust-tests" not in shown and "test_15" not in shown, shown
    look(page, "withheld")
    page.get_by_text("Which tests").first.click()
    assert "tests/test_camp.py::test_15" in page.locator(".warnings").inner_text()
    chromium.check_quiet()


@pytest.mark.soak
def test_a_node_that_dies_before_its_first_result_is_named(chromium: Browser, tmp_path: pathlib.Path) -> None:
    with Mesh(tmp_path, 3, ["--slots", "2"]) as mesh:
        names = {member["address"]: member["name"] for member in mesh[0].get_json("/nodes")["nodes"]}
        id = mesh[0].submit(zips.of_files({f"shop/test_{number}.py": zips.sleeping(5) for number in range(8)}))
        page = chromium.open(f"http://{mesh[0].address}/run/{id}/shop")
        page.locator(".lanes .running[d^=M]").nth(2).wait_for()
        mesh[2].kill()
        lost = names[mesh[2].address]
        assert list(mesh[0].wait_done(id)["lost_work"]) == [lost]
        assert f"Work was lost on {lost};" in page.locator(".takeover").inner_text()
        page.locator(".legend .running").wait_for(state="detached")
        assert lost in page.locator(".lanes bdi").all_inner_texts()
        shown = client(mesh[0], "show", id)
        assert f"Work was lost on {lost};" in shown and "more nodes" not in shown
        look(page, "lost")


SLOW_IMPORT = "import time\ntime.sleep(0.5)\ndef test_it(): assert %s\n"


@pytest.mark.parametrize("passes", [True, False])
def test_a_node_has_no_more_lanes_than_slots(tmp_path: pathlib.Path, passes: bool) -> None:
    """Modules that share a process are all imported first, and a failed one runs again later."""
    with Node(tmp_path, "--slots", "1", is_warm=True) as node:
        id = node.submit(zips.of_files({f"shop/test_{number}.py": SLOW_IMPORT % passes + "def test_slow(): "
                                        "time.sleep(0.2)\n" for number in range(5)}))
        node.wait_done(id)
        (bars,) = node.get_json(f"/evaluation/{id}/timeline")["nodes"].values()
        assert [bar["lane"] for bar in bars] == [0] * 5, bars


@pytest.mark.soak
def test_the_wait_for_a_later_project_is_drawn(chromium: Browser, node: Node) -> None:
    id = node.submit(zips.of_files({"quick/test_a.py": zips.sleeping(0.5), "slow/test_a.py": zips.sleeping(0.5),
                                    "slow/testmesh.ini": "setup = sleep 6\n"}))
    node.wait_done(id)
    timeline = node.get_json(f"/evaluation/{id}/timeline")
    quick, slow = sorted((bar for row in timeline["nodes"].values() for bar in row), key=lambda bar: bar["project"])
    assert [period["state"] for period in timeline["periods"]][-3:] == ["running", "preparing", "running"]
    page = chromium.open(f"http://{node.address}/run/{id}")
    assert page.locator(".lanes > span:has-text('preparing') + svg path").get_attribute("d").count("M") >= 2
    look(page, "gaps")

    page.route("**/timeline", lambda route: route.fulfill(json={**timeline, "periods": []}))  # as stored before 0.7.0
    page.reload()
    band = page.locator(".lanes > span:has-text('preparing and waiting') + svg path")
    assert f"M{quick['to_ms']} 0H{slow['from_ms']}V" in band.get_attribute("d")
