"""The timeline of an evaluation in a real browser, and its sentence in the client."""
from __future__ import annotations

import pathlib
import statistics
import subprocess
import time
from typing import Any

import pytest
import zips
from browser import Browser, check_accessible, log_in
from node import PROGRAM, Node, environment

HOSTILE = "test_<img src=x onerror=alert(1)>.py"
PAINTED = """
new MutationObserver((changes, self) => {
  if (!document.querySelector('.lanes')) return;
  self.disconnect();
  document.querySelector('.lanes').scrollIntoView();
  requestAnimationFrame(() => setTimeout(() => {
    const response = performance.getEntriesByType('resource').find(entry => entry.name.endsWith('/timeline'));
    document.body.dataset.painted = performance.now() - response.responseEnd;
  }));
}).observe(document, { childList: true, subtree: true });
"""


def count_bars(page: Any, look: str) -> int:
    return sum(path.get_attribute("d").count("M") for path in page.locator(f".lanes .{look}").all())


@pytest.mark.ci
def test_the_page_grows_and_ends_with_the_sentence_of_the_client(chromium: Browser, node: Node) -> None:
    files = {f"quick/test_{number}.py": zips.passing(1) for number in range(20)}
    files |= {f"broken/{HOSTILE}": "def test(): assert False\n", "slow/test_slow.py": zips.sleeping(5, 2)}
    id = node.submit(zips.of_files(files))
    page = chromium.open(f"http://{node.address}/run/{id}")
    sentence = page.locator(".bottleneck").inner_text()
    assert (count_bars(page, "good"), count_bars(page, "bad")) == (21, 1)
    page.locator(".lanes .bad").hover(force=True)
    page.locator(".timeline").get_by_text(f"broken · {HOSTILE} · failed").wait_for()
    check_accessible(page)
    chromium.check_quiet()
    for command in ("show", "watch"):
        done = subprocess.run([PROGRAM, command, "--node", node.address, id], env=environment(), capture_output=True,
                              text=True, check=False)
        assert sentence in done.stdout.splitlines(), done


@pytest.mark.ci
def test_only_staff_get_the_timeline(chromium: Browser, tmp_path: pathlib.Path) -> None:
    student, staff = "the-token-of-a-student", "the-token-of-the-staff"
    (tmp_path / "tokens").write_text(f"{student} scope=submit\n{staff}\n")
    (tmp_path / "tokens").chmod(0o600)
    headers = {"Authorization": f"Bearer {student}"}
    with Node(tmp_path, "--token-file", str(tmp_path / "tokens"), is_warm=True) as node:
        id = node.submit(zips.of_files(zips.project("own", test_a=zips.passing(1))), headers=headers)
        assert node.get(f"/evaluation/{id}/timeline", headers).status == 403
        pages = {token: chromium.open(f"http://{node.address}/run/{id}/own") for token in (student, staff)}
        for token, page in pages.items():
            log_in(page, token)
            page.get_by_text("1 passed").first.wait_for()
        pages[staff].locator(".bottleneck").wait_for()
        assert pages[student].locator(".timeline").is_hidden()
        chromium.check_quiet()


@pytest.mark.soak
def test_ten_thousand_modules(chromium: Browser, node: Node) -> None:
    id = node.submit(zips.of_files({f"p{project}/test_{module}.py": zips.passing(1)
                                    for project in range(100) for module in range(100)}))
    node.wait_done(id, 600)
    page = chromium.open(f"http://{node.address}/mesh")
    page.add_init_script(PAINTED)
    served, painted = [], []
    for _ in range(3):
        started = time.perf_counter()
        assert node.get(f"/evaluation/{id}/timeline").status == 200
        served.append(round((time.perf_counter() - started) * 1000))
        page.goto(f"http://{node.address}/run/{id}")
        painted.append(round(float(page.locator("[data-painted]").get_attribute("data-painted"))))
        assert count_bars(page, "good") == 10_000
    print(f"response {statistics.median(served)} ms {served}, painted {statistics.median(painted)} ms later {painted}")
    chromium.check_quiet()
