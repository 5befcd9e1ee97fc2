"""Reads the options of pytest-xdist as a wish for how the mesh divides the suite. That plugin need not be installed."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Iterable, Iterator

import pytest

from testmesh.plugin.command import Command
from testmesh.plugin.declared import find_settings_folder, read_settings
from testmesh.plugin.ini import unquote, without_comment

DIVIDING = ("load", "worksteal")  # the modes that spread the tests of a module
# Tells the mesh that no test needs the tests before it (node/doc/unordered.h).
UNORDERED = {"TESTMESH_UNORDERED": "1"}
GROUP = re.compile(rb"""mark\.xdist_group\b(?:\(\s*(?:name\s*=\s*)?["']?([^"',)]*))?""")


def has_workers(config: pytest.Config, command: Command) -> bool:
    """Whether -n asks for several processes."""
    workers = getattr(config.option, "numprocesses", None) or "".join((command.values("-n") or
                                                                       command.values("--numprocesses"))[-1:])
    return str(workers) not in ("", "0", "1")


def read_setting(config: pytest.Config) -> str:
    """Returns `dist` of testmesh.ini, or ""."""
    return unquote(without_comment(read_settings(find_settings_folder(config), "testmesh").get("dist", ""))).lower()


def read_mode(config: pytest.Config, command: Command) -> str:
    """Returns the value of --dist, or "" if it changes nothing: with one worker, or if the mesh's own settings
    decide."""
    if config.option.mesh_dist or read_setting(config):
        return ""
    mode = "".join(command.values("--dist")[-1:]) or "load"
    return mode if has_workers(config, command) or mode == "loadgroup" else ""


def find_in_items(items: Iterable[pytest.Item]) -> Iterator[tuple[str, object]]:
    """Yields the name and the module of each use of a group."""
    for item in items:
        for mark in item.iter_markers("xdist_group"):
            yield str(mark.args[0] if mark.args else mark.kwargs.get("name", "default")), item.path


def find_in_sources(files: dict[str, str]) -> Iterator[tuple[str, object]]:
    """The same for detect mode, which has no items. `files` are local paths by name."""
    for name, path in files.items():
        if name.endswith(".py") and Path(path).is_file():
            yield from ((group.decode(errors="replace") or "default", name)
                        for group in GROUP.findall(Path(path).read_bytes()))


def find_shared(groups: Iterable[tuple[str, object]]) -> str | None:
    """Returns the name of a group with tests in several modules."""
    first: dict[str, object] = {}
    return next((name for name, module in groups if first.setdefault(name, module) != module), None)
