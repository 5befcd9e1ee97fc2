"""Whose code takes an instructor's test out, excuses it or judges it: the project's may not."""
from __future__ import annotations

import os
import sys
from typing import Any, Callable, Sequence

import pytest

Function = Callable[..., Any]

EXCUSING_MARKS = ("skip", "skipif", "xfail")
# Hooks that run a test's code and say what came of it: those of the project are not called.
OUTCOME_HOOKS = ("pytest_pyfunc_call", "pytest_runtest_call", "pytest_runtest_makereport",
                 "pytest_runtest_logreport")


class Owner:
    """Whose a file of the tree is."""

    def __init__(self, root: str, modules: Sequence[str], files: Sequence[str]) -> None:
        self.root = root + os.sep
        paths = {*modules, *files}
        if not files:
            for module in modules:
                folders = module.split("/")[:-1]
                named = [i for i, name in enumerate(folders) if name.lower() in ("tests", "test")]
                if named:
                    paths.add("/".join(folders[:named[0] + 1]))
        self.given = [os.path.join(root, path.rstrip("/")) for path in paths]

    def is_given(self, path: str) -> bool:
        return any(path == given or path.startswith(given + os.sep) for given in self.given)

    def is_projects(self, path: str) -> bool:
        return path.startswith(self.root) and not self.is_given(path)

    def find_project(self, error: object) -> str | None:
        """Where the project's code had a hand in `error`: "calc.py:3", or None."""
        while isinstance(error, BaseException):
            trace = error.__traceback__
            found = None
            while trace:
                path = trace.tb_frame.f_code.co_filename
                if self.is_projects(path):
                    found = "%s:%d" % (os.path.relpath(path, self.root), trace.tb_lineno)
                trace = trace.tb_next
            if found:
                return found
            error = error.__context__ if is_excuse(error.__context__) else None
        return None


def is_excuse(error: object) -> bool:
    others = getattr(sys.modules.get("unittest"), "SkipTest", ())
    return isinstance(error, (pytest.skip.Exception, pytest.xfail.Exception, others))


def excuses_of(item: pytest.Item) -> set[int]:
    """The marks that may excuse it."""
    return {id(mark) for mark in item.iter_markers() if mark.name in EXCUSING_MARKS}


def path_of(hook: Any) -> str:
    """The file that an implementation of a hook is in; "" where it has none."""
    path = getattr(hook.plugin, "__file__", None)
    return path or getattr(sys.modules.get(type(hook.plugin).__module__), "__file__", None) or ""


def is_builtin_plugin(plugin: object) -> bool:
    """Or that of a format of the tests."""
    name = getattr(plugin, "__name__", None) or type(plugin).__module__
    return name.startswith(("_pytest.", "testmesh_formats."))


def is_wrapper(hook: Any) -> bool:
    return hook.hookwrapper or getattr(hook, "wrapper", False)


def list_removed(before: list[pytest.Item], items: list[pytest.Item]) -> list[pytest.Item]:
    left = {id(item) for item in items}
    return [item for item in before if id(item) not in left]


def disable_hook(hook: Any) -> None:
    def wrap(*args: Any) -> Any:
        return (yield)

    hook.function = wrap if is_wrapper(hook) else lambda *args: None


class HookMonitor:
    def __init__(self, owner: Owner, has_settings: bool) -> None:
        self.owner, self.has_settings = owner, has_settings
        self.trusted = False  # whoever takes tests out just now may
        self.culprits: dict[int, str] = {}         # id of an item -> who took it out, or marked it
        self.accepted: dict[int, set[int]] = {}  # id of an item -> marks that may excuse it

    def begin(self, config: pytest.Config) -> None:
        """Before anything is collected."""
        for hook in config.hook.pytest_collection_modifyitems.get_hookimpls():
            if not is_wrapper(hook) and "items" in hook.argnames:
                hook.function = self._wrap_hook(hook)  # type: ignore[misc]

    def disable_outcome_hooks(self, config: pytest.Config) -> None:
        """Before anything runs."""
        for name in OUTCOME_HOOKS:
            for hook in getattr(config.hook, name).get_hookimpls():
                if self.owner.is_projects(path_of(hook)):
                    disable_hook(hook)

    def accept(self, item: pytest.Item) -> None:
        """Its marks are those of the source."""
        self.accepted[id(item)] = excuses_of(item)

    def explain(self, item: pytest.Item, errors: Sequence[object]) -> str | None:
        """What the project did to excuse a test, should it be skipped or expected to fail; or None."""
        error = next(filter(is_excuse, errors), None)
        where = self.owner.find_project(error)
        if where:
            return "the code of the project skips it at %s: %s" % (where, error)
        if excuses_of(item) - self.accepted.get(id(item), set()):
            return "%s marks it as skipped or as an expected failure" % self.name_culprit(item)
        return None

    def name_culprit(self, item: pytest.Item) -> str:
        return "the project's " + self.culprits.get(id(item), "conftest or plugin")

    def _wrap_hook(self, hook: Any) -> Function:
        function, items_at, path = hook.function, hook.argnames.index("items"), path_of(hook)
        if is_builtin_plugin(hook.plugin):
            return self._wrap_trusted(function)
        if self.owner.is_projects(path):
            return self._wrap_recording(function, items_at, os.path.relpath(path, self.owner.root))
        if self.has_settings or self.owner.is_given(path):
            return self._wrap_accepting(self._wrap_trusted(function), items_at, lambda items, gone: None)
        # A plugin that the project's settings may tell to choose.
        return self._wrap_accepting(function, items_at, lambda items, gone: items.extend(gone))

    def _wrap_trusted(self, function: Function) -> Function:
        def call(*args: Any) -> Any:
            self.trusted = True
            try:
                return function(*args)
            finally:
                self.trusted = False
        return call

    def _wrap_recording(self, function: Function, items_at: int, name: str) -> Function:
        def call(*args: Any) -> Any:
            before = [(item, excuses_of(item)) for item in args[items_at]]
            try:
                return function(*args)
            finally:
                left = {id(item) for item in args[items_at]}
                self.culprits.update((id(item), name) for item, marks in before
                                     if id(item) not in left or excuses_of(item) - marks)
        return call

    def _wrap_accepting(self, function: Function, items_at: int, restore: Function) -> Function:
        def call(*args: Any) -> Any:
            before = [(item, excuses_of(item)) for item in args[items_at]]
            try:
                return function(*args)
            finally:
                restore(args[items_at], list_removed([item for item, _ in before], args[items_at]))
                for item, marks in before:
                    self.accepted.setdefault(id(item), set()).update(excuses_of(item) - marks)
        return call
