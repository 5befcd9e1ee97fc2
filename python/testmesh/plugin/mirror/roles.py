"""Sorts pytest's plugins by their origin and their hooks. The plugin and the harness both run this file (Python 3.8).

A plugin that gives the tests a fixture learns through that fixture what they did. If it judges or writes at the end of
a process that did not run all tests, it does harm: syrupy deletes the snapshots that it has not seen in use.
"""

from __future__ import annotations

import os
import sys
import types
from typing import Any, Iterator, NamedTuple

import pytest

VARIABLE = "TESTMESH_PLUGIN"  # of a request: its client takes reports and workeroutput, and names skipped checks
FOREIGN = {"site-packages", "dist-packages", ".testmesh-mirror", ".testmesh-outside"}  # folders below a project's top
FIXTURE = type(pytest.fixture(lambda: None))  # a plain function before pytest 8.4


class FinalCheck(NamedTuple):
    """An installed plugin that has both pytest_sessionfinish() and fixtures."""

    name: str
    plugin: Any
    fixtures: set[str]


def module_of(plugin: Any) -> str:
    return plugin.__name__ if isinstance(plugin, types.ModuleType) else str(getattr(plugin, "__module__", ""))


def file_of(plugin: Any) -> str:
    """Returns "" for a plugin without a file."""
    module = plugin if isinstance(plugin, types.ModuleType) else sys.modules.get(module_of(plugin))
    path = getattr(module, "__file__", None)
    return os.path.realpath(path) if path else ""


def is_project_plugin(plugin: Any, top: str) -> bool:
    """Whether it is a part of the project whose folder is `top`."""
    path, prefix = file_of(plugin), os.path.join(os.path.realpath(top), "")
    return module_of(plugin).rpartition(".")[2] == "conftest" or (
        path.startswith(prefix) and FOREIGN.isdisjoint(path[len(prefix):].split(os.sep)))


def list_fixtures(plugin: Any) -> Iterator[str]:
    """Reads no property, and no attribute of a lazy object."""
    for owner in (plugin, *type(plugin).__mro__):
        for name, value in list(getattr(owner, "__dict__", {}).items()):
            fields = vars(value) if type(value) is FIXTURE else {}
            marker = fields.get("_fixture_function_marker") or fields.get("_pytestfixturefunction")
            if marker:
                yield marker.name or name


def find_final_checks(config: Any, top: str) -> list[FinalCheck]:
    plugins = {id(hook.plugin): hook.plugin for hook in config.hook.pytest_sessionfinish.get_hookimpls()}
    found = []
    for plugin in plugins.values():
        package = module_of(plugin).partition(".")[0]
        fixtures = set() if package == "_pytest" else set(list_fixtures(plugin))
        if fixtures and not is_project_plugin(plugin, top):
            found.append(FinalCheck(package.strip("_").replace("_", "-"), plugin, fixtures))
    return found


def skip_final_check(config: Any, check: FinalCheck) -> None:
    """Must precede the call of pytest_sessionfinish()."""
    for caller in (config.hook.pytest_sessionfinish, config.hook.pytest_terminal_summary):
        while any(hook.plugin is check.plugin for hook in caller.get_hookimpls()):
            caller._remove_plugin(check.plugin)


class NodeDown:
    @pytest.hookspec
    def pytest_testnodedown(self, node: Any, error: Any) -> None:
        """As in pytest-xdist: a process has ended, and has left `node.workeroutput`."""


def declare_node_down(config: Any) -> None:
    """Called after all plugins of entry points and options are loaded, and before the collection ends."""
    caller = getattr(config.hook, "pytest_testnodedown", None)
    if not caller or not caller.has_spec():
        config.pluginmanager.add_hookspecs(NodeDown)


def project_node_down(config: Any, top: str) -> Any:
    """The hook without the installed plugins, which trust a worker: syrupy would delete the paths that it names."""
    others = [hook.plugin for hook in config.hook.pytest_testnodedown.get_hookimpls()
              if not is_project_plugin(hook.plugin, top)]
    return config.pluginmanager.subset_hook_caller("pytest_testnodedown", others)
