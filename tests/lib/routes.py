"""The route tables of the core (node/api/routes.c) and of the applications (node/apps/*/app.c)."""
from __future__ import annotations

import re
from pathlib import Path
from typing import NamedTuple

from node import ROOT


class Route(NamedTuple):
    method: str
    pattern: str  # "/evaluation/:id"
    action: str  # "READ"
    rest: str  # of its row


def routes() -> list[Route]:
    sources = [Path(ROOT, "node/api/routes.c"), *sorted(Path(ROOT).glob("node/apps/*/app.c"))]
    return [route for source in sources for route in read_table(source)]


def read_table(source: Path) -> list[Route]:
    table = source.read_text(encoding="utf-8").partition("routes[] = {\n")[2].partition("\n};")[0]
    found = []
    for row in re.findall(r"^    (\S.*)", table, re.M):
        parts = re.match(r'ROUTE\("([A-Z]+)",\s+"(/[^"]*)",\s+ACCESS_(\w+),\s*(.*)', row)
        assert parts and parts[3] != "UNSET", f"a route needs a method, a pattern and an action: {row}"
        found.append(Route(*parts.groups()))
    assert found
    return found
