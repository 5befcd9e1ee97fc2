"""What plugin_scan.py leaves out of pytest's plugins is neither a hook nor a fixture."""
from __future__ import annotations

import importlib.util
import os
import sys
import types

import pluggy
import pytest
from _pytest import fixtures

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))


@pytest.fixture
def readers(monkeypatch: pytest.MonkeyPatch) -> dict[str, types.ModuleType]:
    """The modules that read plugins, as in a fork of the server."""
    spec = importlib.util.spec_from_file_location("names", os.path.join(ROOT, "runner", "harness", "plugin_scan.py"))
    assert spec and spec.loader
    names = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(names)
    found = {"hooks": sys.modules["pluggy._manager"], "fixtures": fixtures}
    for module in found.values():
        monkeypatch.setattr(module, "dir", dir, raising=False)
    names.install_filter([], will_serve=True)
    return found


def hooks_of(manager: pytest.PytestPluginManager, plugin: object, names: list[str]) -> list[str]:
    return [name for name in names if manager.parse_hookimpl_opts(plugin, name) is not None]


def fixtures_of(plugin: object, names: list[str]) -> list[str]:
    kind = type(pytest.fixture(lambda: None))
    return [name for name in names if not isinstance(getattr(type(plugin), name, None), property)
            and (type(getattr(plugin, name, None)) is kind and kind is not types.FunctionType
                 or "_pytestfixturefunction" in getattr(getattr(plugin, name, None), "__dict__", {}))]


def test_all_hooks_and_fixtures_are_there(readers: dict[str, types.ModuleType],
                                          request: pytest.FixtureRequest) -> None:
    manager = request.config.pluginmanager
    hooks, given, asked, all_names = 0, 0, 0, 0
    for plugin in manager.get_plugins():
        names = dir(plugin)
        for_hooks, for_fixtures = (vars(reader)["dir"](plugin) for reader in readers.values())
        assert hooks_of(manager, plugin, for_hooks) == hooks_of(manager, plugin, names)
        assert fixtures_of(plugin, for_fixtures) == fixtures_of(plugin, names)
        hooks += len(hooks_of(manager, plugin, names))
        given += len(fixtures_of(plugin, names))
        asked += len(for_hooks) + len(for_fixtures)
        all_names += 2 * len(names)
    assert hooks > 100 and given > 10
    assert asked < all_names / 3


def test_of_a_project_all_names_are_read(readers: dict[str, types.ModuleType]) -> None:
    class Plugin:
        def hook(self) -> None:
            pass

    project = types.ModuleType("project")
    vars(project).update(of_another_tool=lambda: None)
    for reader in readers.values():
        for holder in (project, Plugin(), Plugin, pluggy.PluginManager("project")):
            assert vars(reader)["dir"](holder) == dir(holder)


def test_what_is_added_to_a_plugin_of_pytest_is_found(readers: dict[str, types.ModuleType],
                                                      monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fixtures, "pytest_added", pytest.fixture(lambda: None), raising=False)
    for reader in readers.values():
        assert "pytest_added" in vars(reader)["dir"](fixtures)
