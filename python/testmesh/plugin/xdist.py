"""Reads the options of pytest-xdist as a wish for how the mesh divides the suite. That plugin need not be installed."""

from __future__ import annotations

import pytest

from testmesh.plugin.command import Command
from testmesh.plugin.declared import find_settings_folder, read_settings
from testmesh.plugin.ini import unquote, without_comment

DIVIDING = ("load", "worksteal")  # the modes that spread the tests of a module
# Tells the mesh to divide the suite at once (node/doc/unordered.h).
UNORDERED = {"TESTMESH_UNORDERED": "1"}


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
