"""Keeps the tests of an xdist_group in one process on the mesh, under `--dist loadgroup`.

The request's option "together" names the modules of each unit that must share a process. Detect mode knows no tests, so
its units are whole modules. Those of mirror mode are in mirror/units.py.
"""

from __future__ import annotations

import fnmatch
import json
import re
from pathlib import Path, PurePosixPath
from typing import Callable, Container, Hashable, Iterable, Iterator, Sequence, TypeVar

import pytest

from testmesh.plugin import xdist
from testmesh.plugin.layout import Layout
from testmesh.plugin.mode import join_names
from testmesh.plugin.remote import Remote

T = TypeVar("T")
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


def divide(members: Sequence[T], list_ties: Callable[[T], Iterable[Hashable]]) -> list[list[T]]:
    """Returns the units: the sets of members that share a tie, directly or through others. It keeps their order."""
    parents = list(range(len(members)))  # a disjoint-set forest
    first: dict[Hashable, int] = {}

    def find_root(at: int) -> int:
        while parents[at] != at:
            parents[at] = parents[parents[at]]
            at = parents[at]
        return at

    for at, member in enumerate(members):
        for tie in list_ties(member):
            parents[find_root(at)] = find_root(first.setdefault(tie, at))
    units: dict[int, list[T]] = {}
    for at, member in enumerate(members):
        units.setdefault(find_root(at), []).append(member)
    return list(units.values())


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


def make_option(units: list[set[str]], shared: Container[str] = ()) -> list[str]:
    """Returns the request's option "together" for the modules of each unit. The modules in `shared` also have tests
    outside of all units. Raises Obstacle if the option would be too large."""
    option = [f"{number}:{name}" for number, names in enumerate(units, 1) for name in sorted(names)]
    modules = {name for names in units for name in names}
    option += [f"0:{name}" for name in sorted(modules) if name in shared]
    if len(option) > MODULES_MAX or len(json.dumps(option)) > BYTES_MAX:
        raise Obstacle(f"xdist_group links {len(modules)} modules, which are too many to list")
    return option


def link_modules(remote: Remote) -> None:
    """For detect mode. Modules that share a group, directly or through other modules, run whole in one process."""
    if not xdist.has_groups(remote.command) or remote.config.option.mesh_dist == "no":
        return
    try:
        uses = sorted(find_in_sources(remote.layout, remote.evaluation.patterns))
        units = [unit for unit in divide(uses, enumerate) if len({name for _, name in unit}) > 1]
        remote.options["together"] = make_option([{name for _, name in unit} for unit in units])
    except Obstacle as obstacle:
        remote.use_one_process(str(obstacle))
        return
    joined = [group for unit in units if len(names := dict(unit)) > 1 for group in names]
    if joined and xdist.cuts_modules(remote.config):
        remote.summary.notes.append("groups that share a module ran in one process, because detect mode does not know "
                                    f"their tests: {join_names(joined)}")
