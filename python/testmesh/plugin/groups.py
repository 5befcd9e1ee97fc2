"""Finds the modules that pytest-xdist's groups link under `--dist loadgroup`. Each such set runs in one process."""

from __future__ import annotations

import fnmatch
import json
import re
from pathlib import Path, PurePosixPath
from typing import Iterable, Iterator

import pytest

from testmesh.plugin.layout import Layout

Use = tuple[str, str]  # the name of a group, and the uploaded name of a file that uses it

# Captures the name, if that is a plain literal.
GROUP = re.compile(r"""mark\.xdist_group\b(?:\(\s*(?:name\s*=\s*)?["']([^"'\\\n]*)["']\s*[,)])?""")
IMPORT = re.compile(r"^[ \t]*(?:from|import)\b[^\n(#]*(?:\([^)]*)?", re.MULTILINE)
MODULES_MAX = 1000  # DOC_TOGETHER_MAX in node/doc/doc.h
BYTES_MAX = 48 << 10  # of the 64 KiB of a request's options


class Obstacle(Exception):
    """The whole suite needs one process. The text says why."""


def list_names(item: pytest.Item) -> Iterator[str]:
    for mark in item.iter_markers("xdist_group"):
        yield str(mark.args[0] if mark.args else mark.kwargs.get("name", "default"))


def find_in_items(items: Iterable[pytest.Item], layout: Layout) -> Iterator[Use]:
    return ((name, layout.name(item.path)) for item in items for name in list_names(item))


def find_in_sources(layout: Layout, patterns: list[str]) -> Iterator[Use]:
    """For detect mode, which has no items. `patterns` are the names of test files. Raises Obstacle if a group may
    reach other modules than those that spell its name."""
    sources = {name: Path(path).read_text("utf-8", "replace") for name, path in layout.files.items()
               if name.endswith(".py") and Path(path).is_file()}
    marked = {name: groups for name, text in sources.items() if (groups := GROUP.findall(text))}
    imported = {word for text in sources.values() for statement in IMPORT.findall(text)
                for word in re.findall(r"\w+", statement)} if marked else set()
    for name, groups in marked.items():
        path = PurePosixPath(name)
        if path.stem in imported or not any(fnmatch.fnmatch(path.name, each) for each in patterns):
            raise Obstacle(f"detect mode cannot tell which modules get the xdist_group of {name}")
        if "" in groups and len(marked) > 1:
            raise Obstacle(f"the xdist_group of {name} has no literal name, which detect mode needs")
        yield from ((group, name) for group in groups)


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
    """Returns the request's option "together". Raises Obstacle if it would be too large."""
    option = [f"{number}:{name}" for number, names in enumerate(sets, 1) for name in names]
    if len(option) > MODULES_MAX or len(json.dumps(option)) > BYTES_MAX:
        raise Obstacle(f"xdist_group links {len(option)} modules, which are too many to list")
    return option
