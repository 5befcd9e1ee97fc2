"""The Mesh page follows a mesh at work, through nginx."""
from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import zips
from browser import Browser, check_accessible
from front import Front, find_nginx
from gate import Gate
from mesh import Mesh
from node import Node

pytestmark = pytest.mark.ci

THEMES = ("light", "dark")


def wait_for_figure(page: Any, title: str, value: str) -> None:
    page.locator(".figures div", has_text=title).get_by_text(value, exact=True).wait_for()


@pytest.mark.skipif(find_nginx() is None, reason="nginx is not installed")
def test_slots_fill_and_empty(chromium: Browser, tmp_path: Path) -> None:
    gate = Gate()
    with Mesh(tmp_path / "mesh", 4, ["--slots", "2"]) as mesh, \
            Front(tmp_path / "front", [node.home for node in mesh.nodes]) as front:
        page = chromium.open(f"http://{front.address}/mesh")
        wait_for_figure(page, "Busy slots", "0 of 8")
        wait_for_figure(page, "Passed tests", "0")
        check_accessible(page, THEMES)

        id = mesh[0].submit(zips.of_files({f"shop/test_{at}.py": gate.module for at in range(12)}), name="shop.zip")
        page.locator(".slots .busy").nth(7).wait_for()
        wait_for_figure(page, "Waiting modules", "4")
        page.locator(".runs").get_by_text("0 of 12 modules").wait_for()
        page.locator(".node").get_by_role("link", name="shop.zip").nth(3).wait_for()
        check_accessible(page, THEMES)

        mesh[2].kill()
        page.locator(".node.dead", has_text=mesh[2].home).wait_for()
        wait_for_figure(page, "Busy slots", "6 of 6")
        mesh[3].process.terminate()
        page.locator(".node.troubled", has_text="draining").wait_for()
        check_accessible(page, THEMES)

        gate.open(*mesh.nodes)
        wait_for_figure(page, "Passed tests", "12")
        page.locator(".runs").get_by_text("None.").wait_for()
        page.locator(".slots .busy").first.wait_for(state="detached")
        assert "peak 8" in page.inner_text(".chart")

        page.goto(f"http://{front.address}/run/{id}/shop")
        page.locator(".module", has_text=" · on ").nth(11).wait_for()
        page.locator(".named p").nth(5).wait_for()
        assert " of tests" in page.get_by_text("12 modules · took").inner_text()
        check_accessible(page, THEMES)


@pytest.mark.soak
def test_many_workers_while_stats_refuses(chromium: Browser, node: Node) -> None:
    def add_workers(route: Any) -> None:
        (own,) = route.fetch().json()["nodes"]
        workers = [{"name": f"worker-{at}", "address": f"10.0.0.{at}:5001", "mesh": f"10.0.0.{at}:5001",
                    "role": "worker", "state": "sick" if at == 7 else "alive",
                    "load": {"slots": 8, "running": at % 9} if at else {"slots": 8}} for at in range(200)]
        route.fulfill(json={"nodes": [*reversed(workers), own]})

    page = chromium.open("about:blank")
    page.route("**/nodes", add_workers)
    page.route("**/stats*", lambda route: route.fulfill(status=503, json={"code": "repairing"}))
    page.goto(f"http://{node.address}/mesh")
    page.get_by_text("1 of 201 nodes is sick: worker-7").wait_for()
    page.locator(".runs").get_by_text("None.").wait_for()
    wait_for_figure(page, "Passed tests", "–")
    assert page.locator(".workers h3").all_inner_texts() == [f"worker-{at}" for at in range(200)]
    assert page.locator(".workers .busy").count() == sum(at % 9 for at in range(200))
    assert page.get_by_text("load unknown").count() == 1
    check_accessible(page)
    page.unroute_all(behavior="wait")
    wait_for_figure(page, "Passed tests", "0")
    chromium.check_quiet(503)
