"""Finds the pytest plugins that need special treatment when a suite is divided between processes.

A plugin that gives the tests a fixture learns through that fixture what they did. If it judges or writes at the end of
a process that did not run all tests, it does harm: syrupy deletes the snapshots that it has not seen in use. Such a
final check is skipped. The project's own plugins can gather results through pytest_testnodedown().

Both `pytest --mesh` and the harness in a node's sandbox run this file, so it must work with Python 3.8.
"""

from __future__ import annotations

import os
import sys
import types
from typing import Any, Iterator, NamedTuple

import pytest

# A request sets this variable to say that its client reads reports and workeroutput, and reports skipped checks.
VARIABLE = "TESTMESH_PLUGIN"
# Code in these folders is not the project's own, even if they are below its folder.
FOREIGN = {"site-packages", "dist-packages", ".testmesh-mirror", ".testmesh-outside"}
FIXTURE = type(pytest.fixture(lambda: None))  # the type of a fixture: a plain function before pytest 8.4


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
    """Whether the plugin is a conftest.py, or other code of the project whose folder is `top`."""
    path, prefix = file_of(plugin), os.path.join(os.path.realpath(top), "")
    return module_of(plugin).rpartition(".")[2] == "conftest" or (
        path.startswith(prefix) and FOREIGN.isdisjoint(path[len(prefix):].split(os.sep)))


def list_fixtures(plugin: Any) -> Iterator[str]:
    """Yields the names of a plugin's fixtures, without evaluating a property or an attribute of a lazy object."""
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
    """Removes the plugin's hooks for the end of the session. Call it before pytest calls pytest_sessionfinish()."""
    for caller in (config.hook.pytest_sessionfinish, config.hook.pytest_terminal_summary):
        while any(hook.plugin is check.plugin for hook in caller.get_hookimpls()):
            caller._remove_plugin(check.plugin)


class NodeDown:
    @pytest.hookspec
    def pytest_testnodedown(self, node: Any, error: Any) -> None:
        """As in pytest-xdist: a process has ended, and has left `node.workeroutput`."""


def declare_node_down(config: Any) -> None:
    """Declares pytest_testnodedown() unless pytest-xdist has. Call it after the plugins of entry points and options are
    loaded, and before the collection ends."""
    caller = getattr(config.hook, "pytest_testnodedown", None)
    if not caller or not caller.has_spec():
        config.pluginmanager.add_hookspecs(NodeDown)


def project_node_down(config: Any, top: str) -> Any:
    """Returns a caller of pytest_testnodedown() for the project's plugins only. Installed plugins trust a worker's
    output: syrupy would delete the paths that it names."""
    others = [hook.plugin for hook in config.hook.pytest_testnodedown.get_hookimpls()
              if not is_project_plugin(hook.plugin, top)]
    return config.pluginmanager.subset_hook_caller("pytest_testnodedown", others)
