"""Speeds up pytest's search for hooks and fixtures in its built-in plugins and in those of the harness.

At each start, pytest inspects every attribute of every plugin, which takes a fifth of the run of a small project. The
name or the type rules out most of them. So this module replaces dir() in the two modules that do the search.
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
    """Every version of pytest marks a fixture by an attribute of the function, or wraps it in another object."""
    return type(value) is FIXTURE and (FIXTURE is not types.FunctionType or bool(vars(value)))


class FilteredDir:
    """A replacement for dir() that lists only the wanted names of the modules and classes in `own`. For anything else,
    such as a project's plugins, it returns the same as dir()."""

    def __init__(self, own: Iterable[Any], is_wanted: Callable[[str, Any], bool]) -> None:
        self.own = {id(owner) for owner in own}
        self.is_wanted = is_wanted
        self.known: dict[tuple[int, int], list[str]] = {}

    def list_cached(self, owner: Any) -> list[str]:
        """Returns the wanted names of a module or class. They are cached until the number of its attributes changes."""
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
    """Installs the filter for this process and its forks. `ours` are the harness's modules with plugins. With
    `will_serve`, jobs will be forked from this process, so the cache is filled now."""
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
