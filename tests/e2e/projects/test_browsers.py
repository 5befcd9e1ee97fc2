"""The manual's recipes for Selenium and Playwright drive Debian's Chromium in the sandbox."""
from __future__ import annotations

import os
import re
from pathlib import Path

import pytest
import zips
from node import ROOT, Node

pytestmark = pytest.mark.ci

SITE = """import http.server, threading, pytest
@pytest.fixture
def site():
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), http.server.SimpleHTTPRequestHandler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield f"http://127.0.0.1:{server.server_port}/"
    server.shutdown()
"""
PAGE = '<title>Shop</title><button onclick="this.textContent = 1">Add</button>'
TESTS = {
    "selenium": """def test(driver, site):
    driver.get(site)
    driver.find_element("tag name", "button").click()
    assert driver.find_element("tag name", "button").text == "1"
""",
    "pytest-playwright": """def test(page, site):
    page.goto(site)
    page.click("button")
    assert page.inner_text("button") == "1" and page.screenshot()
""",
}


def check_passes(node: Node, files: dict[str, str]) -> None:
    document = node.wait_done(node.submit(zips.of_files({"shop/" + name: files[name] for name in files})))
    tests = list(node.tests(document["id"], project="shop"))
    assert [test["outcome"] for test in tests] == ["passed"], (tests, document["projects"])


def test_the_launcher_finds_its_settings(node: Node) -> None:
    """Runs the loop of Debian's /usr/bin/chromium, so it needs no browser."""
    loop = "for file in /etc/chromium.d/*; do . $file; done; echo $CHROMIUM_FLAGS | grep -q enable-remote-extensions"
    check_passes(node, {"test_it.py": f"import os\ndef test(): assert os.system({loop!r}) == 0"})


@pytest.mark.soak
@pytest.mark.skipif(not os.path.exists("/usr/bin/chromedriver"), reason="chromium-driver is not installed")
@pytest.mark.parametrize(("heading", "package"), [("Selenium", "selenium"), ("Playwright", "pytest-playwright")])
def test_the_recipe(node: Node, heading: str, package: str) -> None:
    text = Path(ROOT, "docs/teams/projects.md").read_text().partition(f"### {heading}\n")[2]
    check_passes(node, {"conftest.py": re.findall(r"```python\n(.*?)```", text, re.S)[0], "requirements.txt": package,
                        "index.html": PAGE, "test_page.py": SITE + TESTS[package]})
