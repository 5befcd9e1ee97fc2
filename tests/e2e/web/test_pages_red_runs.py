"""The page of a lone project that fails or hangs, through nginx and with the modules on another node."""
from __future__ import annotations

import pathlib
from typing import Iterator

import pytest
from browser import Browser, check_accessible, choose, press, write
from gate import Gate
from node import Node
from red_runs import LOGS, SILENT, Disturbed, distant_runner, in_a_pipe, submit


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Node, Node]]:
    with distant_runner(tmp_path_factory.mktemp("red")) as made:
        yield made


@pytest.mark.soak
def test_a_failure_appears_at_once_and_is_taken_back(chromium: Browser, tmp_path: pathlib.Path) -> None:
    gate, disturbed = Gate(), Disturbed("<b> is too slow")
    with distant_runner(tmp_path, repeats=True) as (front, runner):
        id = submit(front, "busy", {"test_a.py": "def test_a(): pass\n", "test_b.py": disturbed.module + gate.module})
        disturbed.pause(runner)
        page = chromium.open(f"http://{front.address}/run/{id}/busy")
        page.locator(".early .message", has_text="<b> is too slow").wait_for()
        page.get_by_text(f"for over 10 s: test_b.py::test_{gate.name[-8:]}").wait_for()
        widths = page.eval_on_selector_all(".progress i", "parts => parts.map(part => parseFloat(part.style.width))")
        assert sum(widths) <= 50
        check_accessible(page, ("light", "dark"))
        gate.open(runner)
        page.get_by_text("tests ran again because").wait_for()
        page.get_by_text("failed at first").wait_for()
        page.locator(".timeline path.repeat").wait_for()
        assert page.inner_text(".early") == "test_b.py::test_b failed at first, but not in the run that counts."
        chromium.check_quiet()


def test_a_repair_is_named_beside_the_verdict(chromium: Browser, nodes: tuple[Node, Node]) -> None:
    files = {"test_a.py": "def test_a(): pass\n", "requirements.txt": "no requirement\n"}
    id = nodes[0].wait_done(submit(nodes[0], "shop", files))["id"]
    page = chromium.open(f"http://{nodes[0].address}/run/{id}/shop")
    page.locator(".caveat", has_text="could not be set up as declared: requirements.txt line 1").wait_for()
    assert page.get_by_text("requirements.txt line 1").count() == 1
    chromium.check_quiet()


def test_a_card_has_the_log_and_remarks_follow_it(chromium: Browser, nodes: tuple[Node, Node]) -> None:
    front = nodes[0]
    id = front.wait_done(submit(front, "site", {"test_site.py": LOGS, "test_till.py": SILENT}))["id"]
    page = chromium.open(f"http://{front.address}/run/{id}/site")
    page.get_by_text("Log", exact=True).click()
    log = page.get_by_text("KeyError: 'TEA'")
    log.wait_for()
    assert page.locator(".caveat", has_text="pytest warns").count() == 3
    assert log.bounding_box()["y"] < page.get_by_text("Environment: ").bounding_box()["y"]
    check_accessible(page, ("light", "dark"))
    chromium.check_quiet()


def test_a_wait_has_its_reason(chromium: Browser, tmp_path: pathlib.Path) -> None:
    gate = Gate()
    with distant_runner(tmp_path) as (front, runner):
        first = submit(front, "first", {"test_a.py": gate.module})
        front.wait_until(lambda: front.evaluation(first)["executing"], "the slot is taken")
        page = chromium.open(f"http://{front.address}/run/{submit(front, 'next', {'test_a.py': 'def test(): pass'})}")
        reason = page.get_by_text("waiting for a slot: 1 of 1 is busy")
        reason.wait_for()
        gate.open(runner)
        reason.wait_for(state="detached")
        chromium.check_quiet()


def test_a_hang_has_its_line(chromium: Browser, nodes: tuple[Node, Node]) -> None:
    id = submit(nodes[0], "loop", {"cart.py": "import time\ndef change():\n    time.sleep(900)\n",
                                   "test_a.py": "import cart\ndef test_a(): cart.change()\n"}, test_timeout_s=1)
    page = chromium.open(f"http://{nodes[0].address}/run/{id}/loop")
    press(page, "Show cart.py, line 3")
    assert "cart.py:3: in change" in page.inner_text(".review .message") and not page.inner_text(".early")
    chromium.check_quiet()


@pytest.mark.soak
@pytest.mark.parametrize("option", ["Strict", "Independent"])
def test_the_form_sends_its_option(chromium: Browser, nodes: tuple[Node, Node], option: str,
                                   tmp_path: pathlib.Path) -> None:
    write(tmp_path, {"test_a.py": "def test_a(): assert False\n"})
    page = chromium.open(f"http://{nodes[0].address}/")
    choose(page, "A zip of your projects", *tmp_path.glob("*.py"))
    page.get_by_text("More options").click()
    page.get_by_label(option).check()
    press(page, "Run")
    page.get_by_text("What failed").wait_for()
    assert option.lower() in in_a_pipe(nodes[0], "show", "--recipe").stdout
    chromium.check_quiet()
