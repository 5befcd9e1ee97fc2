"""The pages of a node that has not caught up with its mesh."""
from __future__ import annotations

from pathlib import Path

import pytest
import zips
from browser import Browser
from mesh import Mesh

pytestmark = pytest.mark.ci


def test_a_page_waits_and_warns(chromium: Browser, tmp_path: Path) -> None:
    with Mesh(tmp_path, 2, ["--slots", "1"], start=False) as mesh:
        first, new = mesh.nodes
        mesh.start(first)
        id = first.submit(zips.of_files({"homework/test_a.py": zips.passing(1)}))
        first.wait_done(id)
        first.pause()
        page = chromium.open(f"http://{new.start_waiting().address}/mesh")
        page.get_by_text("1 of 1 node is catching up").wait_for()
        page.goto(f"http://{new.address}/run/{id}")
        page.get_by_text("the node is catching up").wait_for()
        first.resume()
        page.get_by_text("homework").first.wait_for()
        chromium.check_quiet(503)
        chromium.close_pages()

        mesh.kill_all()
        page = chromium.open(f"http://{new.restart().address}/run/{id}")
        page.get_by_text("results may be out of date").wait_for()
        chromium.close_pages()
