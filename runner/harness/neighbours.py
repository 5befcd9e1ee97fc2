"""Imports the test modules that other processes run, as pytest and each worker of pytest-xdist do.

pytest visits the files with the arguments of the whole suite, and so in its order. A neighbour is imported, but has no
tests here, and its own process reports its errors. The node knows when an import is in progress: if the process ends
there, it starts again without that neighbour (runner/job/neighbours.h).
"""
from __future__ import annotations

import ast
import os
import sys
import warnings
from typing import Any, Container, Iterable, Iterator

import pytest
from _pytest.reports import CollectReport

from . import leading, plugin, records

FAILED = ("importing a test module crashed a process or reached a limit, so later processes did not import all "
          "modules; independent = yes in testmesh.ini avoids the attempt")


class AllExcept:
    """The neighbours where no caller has listed them: all files that pytest collects, except for `paths`."""

    def __init__(self, paths: Iterable[str]) -> None:
        self.paths = set(paths)

    def __contains__(self, path: object) -> bool:
        return path not in self.paths


class Neighbours:
    """A pytest plugin. `paths` are absolute, and include none of this process's modules. Unless it `is_part`, the
    process has all selected tests. It then collects the deselected ones too, for plugins that judge the whole suite."""

    def __init__(self, stream: Any, paths: Container[str], is_part: bool) -> None:
        self.stream, self.paths, self.is_part = stream, paths, is_part
        self.is_importing = False

    @pytest.hookimpl(tryfirst=True)
    def pytest_make_collect_report(self, collector: pytest.Collector) -> CollectReport | None:
        path = plugin.path_of(collector)
        if path not in self.paths or plugin.is_folder(collector):
            return None
        if isinstance(collector, pytest.Module) and not self._try_import(collector):
            return CollectReport(collector.nodeid, "skipped", (path, 1, "another process reports it"), [])
        return CollectReport(collector.nodeid, "passed", None, []) if self.is_part else None

    def pytest_collectreport(self) -> None:
        """The import has ended only now, because it may have broken pytest's own hooks."""
        if self.is_importing:
            self.is_importing = False
            self.stream.send(records.NEIGHBOUR, 0)

    def _try_import(self, module: pytest.Module) -> bool:
        """Drops the module's warnings, which its own process reports, but keeps the filters that it adds."""
        self.is_importing = True
        self.stream.send(records.NEIGHBOUR, 1)
        with warnings.catch_warnings(record=True):
            try:
                is_imported = module.obj is not None
            except BaseException:
                is_imported = False
            filters = list(warnings.filters)
        warnings.filters[:] = filters  # type: ignore[index]
        return is_imported


def find_file(name: str) -> str:
    """Returns the file of an imported module, or "". A lazy module is not loaded."""
    try:
        return str(object.__getattribute__(sys.modules[name], "__file__"))
    except (KeyError, AttributeError):
        return ""


def read_imports(name: str) -> Iterator[str]:
    """Yields the names that an imported module's statements may import, also within functions."""
    path = find_file(name)
    package = name if os.path.basename(path) == "__init__.py" else name.rpartition(".")[0]
    try:
        with open(path, "rb") as file, warnings.catch_warnings():
            warnings.simplefilter("ignore")
            tree = ast.parse(file.read())
        for node in ast.walk(tree):
            if isinstance(node, ast.Import):
                yield from (alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom):
                yield from (leading.resolve(node, package) + "." + alias.name for alias in node.names)
    except Exception:  # The file may be compiled, and a test's patches are still in force.
        return


class ImportGraph:
    """Python runs a file only for its first importer, so the later ones are found in the source."""

    def __init__(self, root: str) -> None:
        self.root = root + os.sep
        self.imports: dict[str, list[str]] = {}

    def is_in_project(self, name: str) -> bool:
        return find_file(name).startswith(self.root)

    def reach(self, names: Iterable[str]) -> set[str]:
        """Returns these modules, their packages, and all that the project's modules among them import."""
        reached, left = set(), list(names)
        while left:
            name = left.pop()
            if name in reached:
                continue
            reached.add(name)
            if name not in self.imports and self.is_in_project(name):
                self.imports[name] = list(read_imports(name))
            left += [name.rpartition(".")[0], *self.imports.get(name, ())]
        return reached
