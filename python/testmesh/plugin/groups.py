"""Finds the modules that pytest-xdist's groups link under `--dist loadgroup`. Each such set runs in one process."""

from __future__ import annotations

import fnmatch
import json
import re
from pathlib import Path
from typing import Iterable, Iterator

import pytest

from testmesh.plugin.layout import Layout

Use = tuple[str, str]  # the name of a group, and the uploaded name of a file that uses it

GROUP = re.compile(rb"""mark\.xdist_group\b(?:\(\s*(?:name\s*=\s*)?["']?([^"',)]*))?""")
MODULES_MAX = 1000  # DOC_TOGETHER_MAX in node/doc/doc.h
BYTES_MAX = 48 << 10  # of the 64 KiB of a request's options


def list_names(item: pytest.Item) -> Iterator[str]:
    for mark in item.iter_markers("xdist_group"):
        yield str(mark.args[0] if mark.args else mark.kwargs.get("name", "default"))


def find_in_items(items: Iterable[pytest.Item], layout: Layout) -> Iterator[Use]:
    return ((name, layout.name(item.path)) for item in items for name in list_names(item))


def find_in_sources(layout: Layout) -> Iterator[Use]:
    """For detect mode, which has no items."""
    for name, path in layout.files.items():
        if name.endswith(".py") and Path(path).is_file():
            yield from ((group.decode(errors="replace") or "default", name)
                        for group in GROUP.findall(Path(path).read_bytes()))


def link(uses: Iterable[Use]) -> list[list[str]]:
    """Returns each set of several files that share a group, directly or through other files."""
    first: dict[str, str] = {}  # the first file of each group
    sets: dict[str, list[str]] = {}  # by each of their files
    for group, name in uses:
        ours, theirs = (sets.setdefault(each, [each]) for each in (name, first.setdefault(group, name)))
        if ours is not theirs:
            smaller, larger = sorted((ours, theirs), key=len)
            larger += smaller
            sets.update(dict.fromkeys(smaller, larger))
    return sorted(sorted(names) for name, names in sets.items() if len(names) > 1 and name == names[0])


def make_option(sets: list[list[str]]) -> list[str]:
    """Returns the request's option "together"."""
    return [f"{number}:{name}" for number, names in enumerate(sets, 1) for name in names]


def find_obstacle(sets: list[list[str]], patterns: list[str] | None) -> str | None:
    """Returns why the whole suite needs one process, or None. `patterns` are the names of test files, if the sets were
    found in the sources."""
    option = make_option(sets)
    if len(option) > MODULES_MAX or len(json.dumps(option)) > BYTES_MAX:
        return f"xdist_group links {len(option)} modules, which are too many to list"
    helpers = (name for names in sets for name in names
               if patterns and not any(fnmatch.fnmatch(name.rpartition("/")[2], each) for each in patterns))
    return next((f"detect mode cannot tell which modules get the xdist_group of {name}" for name in helpers), None)
