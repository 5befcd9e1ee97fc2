"""Makes pytest collect what `manage.py test` would, by run["django"] (runner/describe/describe_django_tests.py).

Django runs only the classes of unittest, and each test once, however many modules import its class.
"""
from __future__ import annotations

import importlib
import os
import sys
import unittest
from pathlib import Path
from typing import Any, Iterator

import pytest
from _pytest import pathlib as pytest_paths

from describe_places import is_within

from . import chosen, plugin
from .installed import read_run


def name_modules(packages: list[str]) -> None:
    """Gives the modules below these folders the names of their dotted labels. pytest goes by __init__.py files, and so
    would take both shop/tests.py and blog/tests.py for `tests`."""
    resolve = getattr(pytest_paths, "resolve_package_path", None)  # since version 6
    if packages and resolve:
        pytest_paths.resolve_package_path = lambda path: next(
            (Path(each) for each in packages if is_within(str(path), each)), None) or resolve(path)


def import_file(path: str) -> Any:
    """Returns a test module under pytest's name for it, or None. Its own process reports any error."""
    try:
        top = (pytest_paths.resolve_package_path(Path(path)) or Path(path)).parent
        if str(top) not in sys.path:
            sys.path.append(str(top))
        return importlib.import_module(".".join(
            part for part in Path(path).relative_to(top).with_suffix("").parts if part != "__init__"))
    except (Exception, SystemExit, pytest.skip.Exception):
        return None


class DjangoTests:
    """A pytest plugin. Files without a selection are left to pytest."""

    def __init__(self, root: str) -> None:
        self.selections: dict[str, list[dict[str, Any]]] = {}  # by absolute path
        within = chosen.Chosen(root)
        for each in read_run(root)["django"]["selections"]:
            for path in filter(within.includes, (os.path.join(root, module) for module in each["modules"])):
                self.selections.setdefault(path, []).append(each)

    def pytest_configure(self, config: Any) -> None:
        if plugin.MAJOR < 8:  # It would take another file of the package for an argument __init__.py.
            config.addinivalue_line("python_files", "__init__.py")

    def selects(self, path: str, module: Any, cls: type, method: str) -> bool:
        """Whether a label reaches the test through this module."""
        names = [name for name, value in getattr(module, "__dict__", {}).items() if value is cls]
        tags = {*getattr(cls, "tags", ()), *getattr(getattr(cls, method, None), "tags", ())}
        return any(each["names"] in ([], [name], [name, method]) and tags.isdisjoint(each["excluded"]) and
                   (not each["tags"] or not tags.isdisjoint(each["tags"]))
                   for each in self.selections[path] for name in names)

    def list_earlier(self, path: str, cls: type) -> Iterator[tuple[str, Any]]:
        """Yields the modules that come before `path` in running a class: its own, and then those that may import it."""
        own = sys.modules.get(cls.__module__)
        own_path = os.path.abspath(getattr(own, "__file__", None) or "")
        if own_path == path:
            return
        if own_path in self.selections:
            yield own_path, own
        for other in sorted(each for each in self.selections if each < path and each != own_path):
            text = Path(other).read_bytes()
            if cls.__name__.encode() in text or b"import *" in text:
                yield other, import_file(other)

    @pytest.hookimpl(tryfirst=True)
    def pytest_pycollect_makeitem(self, collector: Any, name: str, obj: Any) -> list[Any] | None:
        if plugin.path_of(collector) not in self.selections:
            return None
        # isinstance() would evaluate Django's lazy objects.
        if not issubclass(type(obj), type) or not issubclass(obj, unittest.TestCase) or \
                name != next((key for key, value in vars(collector.obj).items() if value is obj), name):
            return []
        if not getattr(obj, "__test__", True):
            obj.__test__ = True
        return None

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_make_collect_report(self, collector: Any) -> Any:
        result = yield
        path = plugin.path_of(collector)
        if isinstance(collector, pytest.Class) and path in self.selections and not result.excinfo:
            report, cls = result.get_result(), collector.obj
            earlier = list(self.list_earlier(path, cls)) if report.result else []
            report.result[:] = [item for item in report.result if self.selects(path, collector.module, cls, item.name)
                                and not any(self.selects(*other, cls, item.name) for other in earlier)]
