"""Makes the bundled libraries run on the oldest Python that a node supports: STAGED LIBRARY...

STAGED has the copies, which are changed in place. Each LIBRARY is the folder of an original. A library that asks for
a newer Python, and that no rule here adapts, gets a warning.
"""
from __future__ import annotations

import importlib.metadata
import pathlib
import re
import sys

OLDEST = (3, 8)
ADAPTED_BELOW = {"poetry_core": (2, 4)}  # the first version that the rules below were not tried on
POETRY_RULES = {r"@functools\.cache$": "@functools.lru_cache(maxsize=None)",
                r"^LocalSegmentType = .*": "LocalSegmentType = object",
                r"^from itertools import pairwise$": "pairwise = lambda items: zip(items, items[1:])"}


def numbers(version: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", version)[:2]))


def adapt_poetry(staged: pathlib.Path) -> None:
    for path in staged.glob("poetry/**/*.py"):
        text = path.read_text("utf-8")
        for pattern, replacement in POETRY_RULES.items():
            text = re.sub(pattern, replacement, text, flags=re.M)
        path.write_text(text, "utf-8")


def warn_if_too_new(library: pathlib.Path) -> None:
    site, name = library.parent, {"yaml": "pyyaml"}.get(library.name, library.name)
    if site.name == "poetry":
        site, name = site.parent, "poetry_core"
    for found in importlib.metadata.distributions(name=name, path=[str(site)]):
        needs = re.search(r">=\s*([\d.]+)", "".join(found.metadata.get_all("Requires-Python", [])))
        if needs and numbers(needs[1]) > OLDEST and numbers(found.version) >= ADAPTED_BELOW.get(name, ()):
            print(f"warning: the bundled {name} {found.version} needs Python {needs[1]}, "
                  "so do not make an older Python the default of a node")


def main(staged: str, *libraries: str) -> None:
    adapt_poetry(pathlib.Path(staged))
    for library in libraries:
        warn_if_too_new(pathlib.Path(library))


main(*sys.argv[1:])
