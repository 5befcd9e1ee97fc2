"""The pytest plugin of doctests.py, which turns its cases into pytest's own doctest items, so that fixtures apply.

If the examples run against the instructor's own file, the plugin also loads that file and gives them its globals.
"""
from __future__ import annotations

import doctest
import functools
import os
import runpy
import sys
import types
from typing import Any, Callable, Iterator

import pytest
from _pytest.doctest import DoctestItem
from _pytest.monkeypatch import MonkeyPatch

from . import Job, Module
from ._plugin import Case, path_of


class Examples(Case, DoctestItem):  # type: ignore[misc]
    """The item for one docstring or text file. The inherited setup() adds `getfixture` and the contents of
    `doctest_namespace` to `dtest.globs`."""

    def repr_failure(self, excinfo: Any, style: Any = None) -> Any:
        return str(excinfo.value) or excinfo.typename


class TestmodReached(BaseException):
    """Ends a script at its call of testmod(). The argument has the names that its examples see."""


def run_until_testmod(path: str) -> dict[str, Any]:
    """Runs a file as __main__ up to its call of testmod(), and returns the globals for its examples."""
    def testmod(m: Any = None, *_: Any, globs: Any = None, extraglobs: Any = None, **__: Any) -> Any:
        if m is None and sys._getframe(1).f_globals.get("__name__") != "__main__":  # in an imported module
            return doctest.TestResults(0, 0)
        raise TestmodReached({**(vars(sys.modules["__main__"]) if globs is None else globs), **(extraglobs or {})})

    sys.path.insert(0, os.path.dirname(path))
    patch = MonkeyPatch()
    patch.setattr(doctest, "testmod", testmod)
    patch.setattr(sys, "argv", [path])
    try:
        return runpy.run_path(path, run_name="__main__")
    except TestmodReached as reached:
        return dict(reached.args[0])
    finally:
        patch.undo()


class Plugin:
    def __init__(self, job: Job, cases: Callable[..., Any]) -> None:
        self.job, self.cases = job, cases
        self.modules = {os.path.join(job.root, module.path): module for module in job.modules}

    def pytest_collectstart(self, collector: Any) -> None:
        module = self.modules.get(path_of(collector))
        if module and isinstance(collector, pytest.File) and not isinstance(collector, pytest.Package):
            collect = functools.partial(self._collect, collector, collector.collect, module)
            collector.collect = collect  # type: ignore[method-assign]

    def _collect(self, collector: Any, collect: Callable[[], Any], module: Module) -> Iterator[Any]:
        """Replaces a file's original `collect`. Yields its Python tests, if it is an ordinary module, and its
        doctests."""
        names: dict[str, Any] = {}
        if module.is_ordinary:
            yield from collect()
            cases = self.cases(self.job, module)
        else:
            cases = [(case.name, case.run) for case in collect()]
        if module.data.get("start") == "script":
            names = run_until_testmod(path_of(collector))
        elif module.data.get("start") == "import":
            place = {"path": collector.path} if hasattr(collector, "path") else {"fspath": collector.fspath}
            names = vars(pytest.Module.from_parent(collector.parent, **place).obj)
        for name, run in cases:
            parts: dict[str, Any] = {"runner": None, "dtest": types.SimpleNamespace(globs=dict(names))}
            item = Examples.from_parent(collector, name=name, **parts)
            item.run = run
            yield item
