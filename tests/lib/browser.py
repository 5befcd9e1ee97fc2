"""A real browser. A page that writes to its console, throws or breaks its policy fails the test.

    with browser.Browser() as chromium:
        page = chromium.open(f"http://{node.address}/")
        page.get_by_label("Name").fill("week-3")
"""
from __future__ import annotations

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
            pytest.skip("chromium is not installed")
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

    def check_quiet(self) -> None:
        complaints, self.complaints = self.complaints, []
        assert not complaints, "\n".join(complaints)
