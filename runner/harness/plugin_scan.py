"""Makes pytest look at fewer names of its own plugins.

At each start pytest asks every name in every plugin whether it is a hook or a fixture. Most of a plugin's names are
neither, as a look at the name or the type tells; the questions cost a fifth of what the run of a small project does.
"""
from __future__ import annotations

import sys
import types
from typing import Any, Callable, Iterable, Mapping

import pytest

FIXTURE = type(pytest.fixture(lambda: None))


def _may_be_hook(name: str, value: Any) -> bool:
    return name.startswith("pytest_")


def _may_be_fixture(name: str, value: Any) -> bool:
    """Every version marks a fixture by an attribute of the function, or makes another object of it."""
    return type(value) is FIXTURE and (FIXTURE is not types.FunctionType or bool(vars(value)))


class FilteredDir:
    """Takes the place of dir() where plugins are read. `own` are modules and classes of which it leaves out what is
    not wanted; of anything else, a project's above all, it says the same as dir()."""

    def __init__(self, own: Iterable[Any], is_wanted: Callable[[str, Any], bool]) -> None:
        self.own = {id(owner) for owner in own}
        self.is_wanted = is_wanted
        self.known: dict[tuple[int, int], list[str]] = {}

    def list_cached(self, owner: Any) -> list[str]:
        """It is read again when somebody has added a name."""
        key = id(owner), len(vars(owner))
        if key not in self.known:
            self.known[key] = self.list_wanted(vars(owner))
        return self.known[key]

    def list_wanted(self, namespace: Mapping[str, Any]) -> list[str]:
        return [name for name, value in namespace.items() if self.is_wanted(name, value)]

    def __call__(self, holder: Any) -> list[str]:
        kind = type(holder)
        owners = (holder,) if kind is types.ModuleType else kind.__mro__[:-1]
        if not all(id(owner) in self.own for owner in owners):
            return dir(holder)
        names = {name for owner in owners for name in self.list_cached(owner)}
        if kind is not types.ModuleType:
            names.update(self.list_wanted(getattr(holder, "__dict__", {})))
        return sorted(names)


def install_filter(ours: Iterable[types.ModuleType], will_serve: bool) -> None:
    """In every fork of this process. `ours` have plugins beside pytest's own. A server reads them once for all."""
    modules = [module for name, module in sys.modules.items() if name.split(".")[0] == "_pytest"]
    modules += ours
    module_names = {module.__name__ for module in modules}
    own = modules + [value for module in modules for value in vars(module).values()
                     if isinstance(value, type) and value.__module__ in module_names]
    for reader, is_wanted in (("pluggy._manager", _may_be_hook), ("_pytest.fixtures", _may_be_fixture)):
        if reader in sys.modules:
            vars(sys.modules[reader])["dir"] = names = FilteredDir(own, is_wanted)
            if will_serve:
                for owner in own:
                    names.list_cached(owner)
