"""Reads the options of pytest-xdist as a wish for how the mesh divides the suite. That plugin need not be installed."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest

from testmesh.plugin.command import Command
from testmesh.plugin.declared import find_settings_folder, read_settings
from testmesh.plugin.ini import unquote, without_comment

DIVIDING = ("load", "loadgroup", "worksteal")  # the modes that spread the tests of a module
IS_CONTROLLER = re.compile(r"(not )?[\w.]*is_xdist_(controller|master)\(")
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


def read_mode(command: Command) -> str:
    """Returns the value of --dist."""
    return "".join(command.values("--dist")[-1:]) or "load"


def has_groups(command: Command) -> bool:
    """Whether the tests of an xdist_group must share a process. The mesh's own settings do not change that."""
    return read_mode(command) == "loadgroup"


def choose_dist(config: pytest.Config, command: Command) -> str | None:
    """Returns the value for --mesh-dist: its own, else that of testmesh.ini, else "load" if xdist would cut modules."""
    if config.option.mesh_dist:
        return str(config.option.mesh_dist)
    if setting := read_setting(config):
        return setting if setting == "no" else None  # the node reads and checks the file itself
    return "load" if has_workers(config, command) and read_mode(command) in DIVIDING else None


def cuts_modules(config: pytest.Config) -> bool:
    """Call it once --mesh-dist has the value of choose_dist()."""
    return (config.option.mesh_dist or read_setting(config)) == "load"


def has_set_up_without_controller(config: pytest.Config) -> bool:
    """Whether pytest_sessionstart() of a conftest.py has a branch for every process except xdist's controller."""
    files = [hook.plugin_name for hook in config.hook.pytest_sessionstart.get_hookimpls()
             if hook.plugin_name.endswith("conftest.py")]
    for node in (node for file in files for function in ast.parse(Path(file).read_bytes()).body
                 if getattr(function, "name", "") == "pytest_sessionstart" for node in ast.walk(function)):
        if isinstance(node, ast.If) and (test := IS_CONTROLLER.search(ast.unparse(node.test))):
            if node.orelse or bool(test[1]) != isinstance(node.body[-1], ast.Return):
                return True
    return False
