"""Detects a project's attempts to remove or skip an instructor's tests, and keeps its hooks from changing outcomes.

given.py uses it to fail such tests and to name the responsible file. Code is attributed by its file: the instructor's
("given") files and pytest itself are trusted. Each plain pytest_collection_modifyitems() is wrapped, to compare the
tests and their marks before and after it. To excuse a test is to skip it or to expect its failure.
"""
from __future__ import annotations

import os
import sys
from typing import Any, Callable, Sequence

import pytest

Function = Callable[..., Any]

EXCUSING_MARKS = ("skip", "skipif", "xfail")
# These hooks run a test or report its outcome. The project's implementations of them are disabled.
OUTCOME_HOOKS = ("pytest_pyfunc_call", "pytest_runtest_call", "pytest_runtest_makereport",
                 "pytest_runtest_logreport")


class Owner:
    """Tells the instructor's files from the project's. Without a list of `files`, the instructor owns the test
    `modules` and a folder named test or tests above them."""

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
        """Returns the project's innermost line in the traceback of `error`, such as "calc.py:3", or None."""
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
    """Returns the id() of each skip, skipif and xfail mark of the item."""
    return {id(mark) for mark in item.iter_markers() if mark.name in EXCUSING_MARKS}


def path_of(hook: Any) -> str:
    """The file that an implementation of a hook is in; "" where it has none."""
    path = getattr(hook.plugin, "__file__", None)
    return path or getattr(sys.modules.get(type(hook.plugin).__module__), "__file__", None) or ""


def is_builtin_plugin(plugin: object) -> bool:
    """Whether the plugin belongs to pytest, or to testmesh's adapters for other graders' tests."""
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
    """`has_settings` means that pytest's settings are the instructor's, so installed plugins are trusted too."""

    def __init__(self, owner: Owner, has_settings: bool) -> None:
        self.owner, self.has_settings = owner, has_settings
        self.trusted = False  # True while a hook runs that is allowed to remove tests
        self.culprits: dict[int, str] = {}  # id() of an item -> the project's file that removed or marked it
        self.accepted: dict[int, set[int]] = {}  # id() of an item -> the id() of its legitimate excusing marks

    def begin(self, config: pytest.Config) -> None:
        """Wraps the hooks that select tests. Call it before the collection."""
        for hook in config.hook.pytest_collection_modifyitems.get_hookimpls():
            if not is_wrapper(hook) and "items" in hook.argnames:
                hook.function = self._wrap_hook(hook)  # type: ignore[misc]

    def disable_outcome_hooks(self, config: pytest.Config) -> None:
        """Disables the project's OUTCOME_HOOKS. Call it before the first test runs."""
        for name in OUTCOME_HOOKS:
            for hook in getattr(config.hook, name).get_hookimpls():
                if self.owner.is_projects(path_of(hook)):
                    disable_hook(hook)

    def accept(self, item: pytest.Item) -> None:
        """Accepts the marks of a newly collected item, which come from the instructor's source."""
        self.accepted[id(item)] = excuses_of(item)

    def explain(self, item: pytest.Item, errors: Sequence[object]) -> str | None:
        """Returns how the project has tried to excuse a test, or None. `errors` are the exceptions of the current
        phase."""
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
        # The project's settings may tell an installed plugin to select tests, so the tests that it removes are put
        # back.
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
        """Wraps a hook of the project's file `name`, to record the tests that it removes or marks."""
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
        """Wraps a hook whose new marks are legitimate. `restore` gets the remaining and the removed items."""
        def call(*args: Any) -> Any:
            before = [(item, excuses_of(item)) for item in args[items_at]]
            try:
                return function(*args)
            finally:
                restore(args[items_at], list_removed([item for item, _ in before], args[items_at]))
                for item, marks in before:
                    self.accepted.setdefault(id(item), set()).update(excuses_of(item) - marks)
        return call
