"""A real browser. A page that writes to its console, throws or breaks its policy fails the test.

    with browser.Browser() as chromium:
        page = chromium.open(f"http://{node.address}/")
        page.get_by_label("Name").fill("week-3")
"""
from __future__ import annotations

import itertools
import pathlib
import shutil
from typing import Any

import pytest

PROGRAM = shutil.which("chromium-headless-shell") or shutil.which("chromium")
WAIT_MS = 60_000  # a busy machine; nothing waits longer than it must


class Browser:
    def __init__(self) -> None:
        self.complaints: list[str] = []

    def __enter__(self) -> Browser:
        sync_api = pytest.importorskip("playwright.sync_api")
        if PROGRAM is None:
            pytest.skip("chromium-headless-shell is not installed")
        self.playwright = sync_api.sync_playwright().start()
        self.browser = self.playwright.chromium.launch(executable_path=PROGRAM, args=["--no-sandbox"])
        return self

    def __exit__(self, *unused: object) -> None:
        self.browser.close()
        self.playwright.stop()

    def open(self, url: str, width: int = 1280, theme: str = "light") -> Any:
        """A page with storage of its own."""
        context = self.browser.new_context(viewport={"width": width, "height": 900}, color_scheme=theme,
                                           accept_downloads=True)
        context.set_default_timeout(WAIT_MS)
        page = context.new_page()
        page.on("console", lambda message: self.complaints.append(f"{message.type}: {message.text}"))
        page.on("pageerror", lambda error: self.complaints.append(f"error: {error}"))
        page.on("dialog", lambda dialog: self.complaints.append(f"dialog: {dialog.message}"))
        page.goto(url)
        return page

    def close_pages(self) -> None:
        for context in self.browser.contexts:
            context.close()
        self.complaints = []

    def check_quiet(self, *refusals: int) -> None:
        """`refusals`: the HTTP statuses that the test has caused; the browser notes each such response."""
        complaints = [said for said in self.complaints if not any(f"a status of {code}" in said for code in refusals)]
        self.complaints = []
        assert not complaints, "\n".join(complaints)


def choose(page: Any, area: str, *paths: pathlib.Path) -> None:
    """Chooses files, or one folder, in the drop area with that title."""
    picker = page.get_by_label(f"{area}: a folder" if paths[0].is_dir() else f"{area}: choose")
    picker.set_input_files(paths[0] if len(paths) == 1 else list(paths))


def drop(target: Any, *paths: pathlib.Path) -> None:
    """Drags files and folders onto an element, as a file manager does."""
    target.scroll_into_view_if_needed()
    box, session = target.bounding_box(), target.page.context.new_cdp_session(target.page)
    data = {"items": [], "files": [str(path) for path in paths], "dragOperationsMask": 1}
    for kind in ("dragEnter", "dragOver", "drop"):
        session.send("Input.dispatchDragEvent", {"type": kind, "x": box["x"] + 9, "y": box["y"] + 9, "data": data})


def write(folder: pathlib.Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def press(within: Any, name: str) -> None:
    within.get_by_role("button", name=name, exact=True).click()


def manage(page: Any, command: str) -> None:
    page.get_by_text("Manage", exact=True).click()
    press(page, command)


def download(page: Any, link: str) -> bytes:
    with page.expect_download() as started:
        page.get_by_role("link", name=link).click()
    return pathlib.Path(started.value.path()).read_bytes()


def log_in(page: Any, secret: str, account: str = "") -> None:
    """In the open dialog."""
    page.get_by_label("Account name").fill(account)
    page.get_by_label("Password or token").fill(secret)
    press(page.get_by_role("dialog"), "Log in")


def check_accessible(page: Any, themes: tuple[str, ...] = ("light",)) -> None:
    """axe has the rules of WCAG that a program can check. The page must not scroll sideways either."""
    axe = pytest.importorskip("axe_playwright_python.sync_playwright").Axe()
    for width, theme in itertools.product((380, 1280), themes):
        page.set_viewport_size({"width": width, "height": 900})
        page.evaluate("theme => document.documentElement.style.colorScheme = theme", theme)
        found = axe.run(page)
        assert found.violations_count == 0, f"{width} {theme}\n{found.generate_report()}"
        assert page.evaluate("document.documentElement.scrollWidth") <= width
