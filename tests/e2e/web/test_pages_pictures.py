"""Submitted pictures and PDFs, as a student with a personal link sees them. No submitted file runs or loads a thing."""
from __future__ import annotations

import base64
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import calculators
import downloads
import ipynb
import pytest
from browser import Browser, check_accessible, press
from course import STAFF, Course, token_options
from node import Node

PNG = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="
SCRIPT = "<script>alert(1); fetch('/loaded')</script>"
HTML = f"<!doctype html>{SCRIPT}<img src='/loaded' onerror='alert(2)'>"
SVG = (f"<svg xmlns='http://www.w3.org/2000/svg' width='900' height='90' onload='alert(3)'>{SCRIPT}"
       "<style>@import url(ORIGIN/loaded);</style><image href='ORIGIN/loaded' width='9' height='9'/>"
       "<text y='50' fill='#000'>100 % é</text></svg>")
PDF = b"%PDF-1.4\n\0\xff"
WIDTHS = "images => Promise.all(images.map(image => image.decode().then(() => image.naturalWidth)))"


@pytest.fixture(scope="module")
def course(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Course]:
    folder = tmp_path_factory.mktemp("pictures")
    with Node(folder, *token_options(folder), is_warm=True) as node:
        svg = SVG.replace("ORIGIN", f"http://{node.address}")
        outputs = [{"data": {"image/png": PNG + "\n", "text/plain": "<Figure>"}}, {"text": "between"},
                   {"data": {"image/svg+xml": [svg[:9], svg[9:]]}}, {"data": {"text/html": HTML}}, {"png": PNG}]
        attachments = {"a.svg": {"image/svg+xml": base64.b64encode(svg.encode()).decode()}, "b": {"text/html": HTML}}
        notebook = ipynb.notebook({**ipynb.text("![a](attachment:a.svg)"), "attachments": attachments},
                                  ipynb.text(f"![b](data:image/png;base64,{PNG})"),
                                  {**ipynb.code("plot()"), "outputs": outputs})
        texts = {"calc.py": calculators.GOOD, "hw.ipynb": notebook, "plot.svg": svg, "page.png": HTML, "page.pdf": HTML}
        files = {"Photo.PNG": base64.b64decode(PNG), "report.pdf": PDF, **{k: v.encode() for k, v in texts.items()}}
        made = Course.create(node, STAFF, {calculators.MODULE: calculators.TESTS}, "Ana\n")
        assert made.ask("POST", "/attempts", [("file", "work.zip", downloads.zipped(files))], "Ana").status == 202
        made.wait_marked()
        yield made


@pytest.fixture
def page(chromium: Browser, course: Course) -> Iterator[Any]:
    opened = chromium.open(f"http://{course.node.address}/hand-in#{course.links['Ana']}")
    requests: list[str] = []
    opened.context.on("request", lambda request: requests.append(request.url))
    opened.get_by_role("group", name="calc.py").wait_for()
    yield opened
    assert not [url for url in requests if url.endswith("/loaded")]
    chromium.check_quiet()


@pytest.mark.ci
def test_pictures_are_shown_and_run_nothing(page: Any) -> None:
    for path, widths in ("Photo.PNG", [1]), ("plot.svg", [900]), ("page.png", []), ("hw.ipynb", [900, 1, 1, 900, 1]):
        press(page, path)
        page.locator(f"[alt='{path}'], [aria-label='{path}']").first.wait_for()
        assert page.eval_on_selector_all("main img[src^='data:image/']", WIDTHS) == widths
        assert page.locator(".sources :is(img, svg, script, iframe, object, embed)").count() == len(widths)
        assert (SCRIPT in page.inner_text(".sources")) == (path in ("plot.svg", "page.png"))
    assert page.eval_on_selector_all(".cell-output > *", "all => all.map(one => one.textContent)") == [
        "", "", "", "between", "", "[text/html is only in the download]", ""]
    assert PNG not in page.inner_text(".sources")
    check_accessible(page, ("light", "dark"))


@pytest.mark.ci
@pytest.mark.parametrize("path, content", [("report.pdf", PDF), ("page.pdf", HTML.encode())], ids=["pdf", "html"])
def test_a_pdf_opens_in_its_own_tab(page: Any, path: str, content: bytes) -> None:
    """The headless browser has no viewer, so its tab saves a PDF. It would render HTML."""
    saved: list[Any] = []
    page.context.on("page", lambda tab: tab.on("download", lambda download: saved.append(download)))
    page.on("download", lambda download: saved.append(download))
    press(page, path)
    with page.expect_popup():
        press(page, "Open the PDF in a new tab")
    for _ in range(1200):
        if not saved:
            page.wait_for_timeout(50)
    assert saved[0].url.startswith("blob:") and saved[0].suggested_filename.endswith(".pdf")
    assert Path(saved[0].path()).read_bytes() == content
