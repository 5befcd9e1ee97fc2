"""docs/reference matches the program and its sources."""

from __future__ import annotations

import json
import os
import re
import runpy
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parent.parent
PROGRAM = os.environ.get("TESTMESH_BIN") or str(ROOT / "build/release/testmesh")


def read(name: str) -> str:
    return (ROOT / name).read_text("utf-8")


@pytest.mark.skipif(not os.access(PROGRAM, os.X_OK), reason="the program is not built: ./boot.sh build")
def test_the_generated_pages_are_current() -> None:
    pages = runpy.run_path(str(ROOT / "docs/generate.py"))["pages"](PROGRAM)
    stale = [path.name for path, text in pages.items() if path.read_text("utf-8") != text]
    assert not stale, f"run: python3 docs/generate.py {PROGRAM}"


def test_operation_ids_are_unique() -> None:
    ids = [operation["operationId"] for item in json.loads(read("docs/openapi.json"))["paths"].values()
           for method, operation in item.items() if method != "parameters"]
    assert not {name for name in ids if ids.count(name) > 1}


def test_the_page_of_settings_has_exactly_the_known_keys(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(ROOT / "runner")
    from formats._survey import KEYS

    page, source = read("docs/reference/settings.md"), read("proto/base/settings.tbl")
    assert set(re.findall(r"^\| `(\w+)` \|", page, re.M)) == {*KEYS, *re.findall(r'\(\w+, +"(\w+)"', source)}
    assert re.findall(r"\w+", re.findall(r"format_keys\[\] =(.*?);", read("proto/base/setting.c"), re.S)[0]) == KEYS
    assert set(re.findall(r"^\[(\w+)\]$", page, re.M)) == {"testmesh", *re.findall(r'"\[(\w+)\]"', source)}
