"""The pytest plugin that loads and runs decorated Gradescope tests with unittest, as run_tests.py would. gradescope.py
creates it in each job, with the settings from the upload in `job.data`.

Each test is an item of pytest, so it has its own record, seed and time limit. All items share one result object, in
which unittest keeps the state of class and module fixtures.
"""
from __future__ import annotations

import contextlib
import functools
import importlib
import inspect
import os
import sys
import traceback
import unittest
from collections import Counter
from typing import Any, Iterator

import pytest

from . import PACKAGE, Failure, Job, _gradescope, _plugin
from ._decorators import StaticFacts, choose_visibility
from ._scores import Events, Scorer, function_of
from .load_tests import doctest_of, flatten, name_test, public_state

RUNNER_FRAMES = 8  # the stack depth at which run_tests.py and unittest's suites would start a test
FIXTURE_FAILED = ("the set-up or teardown of a class or module of tests raised an exception; Gradescope would give no "
                  "result, but here the tests that ran count")


def name_tests(module: Any, tests: list[Any]) -> list[str]:
    """Returns a name for each test. As under pytest, a class has the name that the module gives it. A test that
    load_tests() repeats, or creates with arguments, is numbered."""
    bound = [(name, value) for name, value in sorted(vars(module).items()) if isinstance(value, type)]
    keys = [(type(test), name_test(test)) for test in tests]
    counts, names = Counter(keys), []
    seen: Counter[object] = Counter()
    for test, key in zip(tests, keys):
        classes = [name for name, value in bound if value is type(test) and "::" in key[1]]
        if len(classes) == counts[key] and not (
                hasattr(module, "load_tests") and public_state(test) != public_state(type(test)(test._testMethodName))):
            names.append("%s::%s" % (classes[seen[key]], test._testMethodName))
        else:
            names.append(key[1] + ("[%d]" % seen[key] if classes or counts[key] > 1 else ""))
        seen[key] += 1
    return names


def is_shown(frame: Any) -> bool:
    """Whether a frame belongs into a traceback."""
    name = frame.f_globals.get("__name__") or ""
    return name.partition(".")[0] not in (PACKAGE, "_pytest", "pluggy", "unittest", "contextlib", "importlib")


class Item(_plugin.Case):
    plugin: Plugin
    test: Any = None  # the TestCase; None for an expected test that was not loaded

    def setup(self) -> None:
        self.plugin.set_up(self)

    def runtest(self) -> None:
        self.plugin.run(self)

    def repr_failure(self, excinfo: Any, style: Any = None) -> Any:
        excinfo.traceback = excinfo.traceback.filter(lambda entry: is_shown(entry.frame)) or excinfo.traceback[-1:]
        return super().repr_failure(excinfo)


class File(pytest.File):
    plugin: Plugin

    def collect(self) -> list[Item]:
        try:
            with self.plugin.use_streams():
                return self.plugin.load(self)
        except (unittest.SkipTest, pytest.skip.Exception):
            raise
        except BaseException as error:  # unittest goes on with the next module, even after sys.exit()
            trace = error.__traceback__
            while trace and not is_shown(trace.tb_frame):
                trace = trace.tb_next
            raise self.CollectError("".join(traceback.format_exception(type(error), error, trace))) from error


class Plugin:
    def __init__(self, job: Job) -> None:
        self.job = job._replace(note=functools.lru_cache(None)(job.note))  # The cache drops repeated notes.
        self.modules = {os.path.join(job.root, module.path): module for module in job.modules}
        self.given = {os.path.join(job.root, path) for path in job.given}
        self.positions: dict[Any, int] = {}  # each item's index in unittest's order, which no plugin may change
        self.extra_frames = 0  # pytest's stack frames, which must not count against the recursion limit
        self.suite: Any = unittest.TestSuite()
        self.fixtures: Events | None = None  # the outcome of setting up the current class and module
        needs_home = job.data["needs_home"] or job.data["starts_at_home"]
        self.fault = _gradescope.NO_SANDBOX if needs_home and not _gradescope.has_home() else ""

    def is_submitted(self, path: str) -> bool:
        path = os.path.realpath(path) if os.path.isfile(path) else ""
        return path.startswith((self.job.root + "/", _gradescope.REAL_HOME + "/")) and path not in self.given

    # The process

    @pytest.hookimpl(tryfirst=True)
    def pytest_load_initial_conftests(self, early_config: Any) -> None:
        """Turns off the features of pytest that unittest lacks. unittest loads no conftest.py, and no __init__.py that
        it does not need. Logs, warnings and stray exceptions must reach the streams, which tests may read."""
        early_config.known_args_namespace.noconftest = True
        for name in ("logging-plugin", "warnings", "threadexception", "unraisableexception"):
            early_config.pluginmanager.set_blocked(name)
        pytest.Package.setup = lambda self: None  # type: ignore[method-assign]

    def pytest_sessionstart(self) -> None:
        """Loads gradescope-utils while the submission is off sys.path, and then sets sys.path and sys.argv as for
        run_tests.py."""
        data, root = self.job.data, self.job.root
        # `opened` keeps the streams alive, in case a test replaces them by new wrappers around their buffers.
        self.opened = [open(os.devnull),
                       *(open(fd, "w", 1, "utf-8", "backslashreplace", closefd=False) for fd in (1, 2))]
        self.streams: Any = self.opened
        before = list(sys.path)
        outside = [path for path in before if not (path + "/").startswith(root + "/")]
        sys.path[:] = [os.path.join(root, folder) for folder in data["library"]] + outside
        try:
            self.scorer = Scorer(self.is_submitted, data["sets"], self.job.note)
        except Exception as error:
            self.fault = "the JSONTestRunner of gradescope-utils cannot be used: %r" % error
        # If no script says where the submission belongs, its folders stay on the path. The instructor's folders, such
        # as solution/, never do.
        folders = set(map(os.path.dirname, self.given)) - {root}
        kept = [path for path in before if path not in folders] if data["copies"] is None else outside
        sys.path[:] = [os.path.dirname(os.path.join(root, data["runner"])), *kept]
        sys.argv[:] = [data["command"]]

    @contextlib.contextmanager
    def use_streams(self) -> Iterator[None]:
        """Gives the block the tests' own standard streams, which they may replace or close. pytest still captures the
        underlying descriptors."""
        before = sys.stdin, sys.stdout, sys.stderr
        sys.stdin, sys.stdout, sys.stderr = self.streams
        try:
            yield
        finally:
            self.streams = sys.stdin, sys.stdout, sys.stderr
            sys.stdin, sys.stdout, sys.stderr = before
            for stream in self.streams[1:]:
                with contextlib.suppress(Exception):
                    stream.flush()

    # Loading

    def _make_file(self, parent: Any, **place: Any) -> File | None:
        path, = map(str, place.values())
        if path not in self.modules:
            return None
        file = File.from_parent(parent, **place)
        file.plugin = self
        return file

    if int(pytest.__version__.split(".")[0]) < 7:
        def pytest_pycollect_makemodule(self, path: Any, parent: Any) -> File | None:
            return self._make_file(parent, fspath=path)
    else:
        def pytest_pycollect_makemodule(self, module_path: Any, parent: Any) -> File | None:  # type: ignore[misc]
            return self._make_file(parent, path=module_path)

    def _make_item(self, file: File, name: str, test: Any = None) -> Item:
        item = Item.from_parent(file, name=name)
        item.plugin, item.test = self, test
        return item

    def load(self, file: File) -> list[Item]:
        """Imports a file as unittest's discovery would, and returns an item for each of the instructor's tests in
        it."""
        described = self.modules[_plugin.path_of(file)]
        listed = [test.name for test in described.tests]
        if self.fault:
            return [self._make_item(file, name) for name in listed or ["tests"]]
        if self.job.data.pop("starts_at_home", False):
            os.chdir(_gradescope.HOME)
        top = os.path.normpath(os.path.join(self.job.root, described.data["top"]))
        if top not in sys.path:
            sys.path.insert(0, top)
        parts = described.path[len(described.data["top"]):-len(".py")].split("/")
        module = importlib.import_module(".".join(part for part in parts if part != "__init__"))
        if os.path.realpath(module.__file__ or "") != os.path.realpath(_plugin.path_of(file)):
            raise ImportError("the name %s belongs to %s" % (module.__name__, module.__file__))
        tests = list(flatten(unittest.defaultTestLoader.loadTestsFromModule(module, pattern=self.job.data["pattern"])))
        facts_by_name = {name: StaticFacts(*facts) for name, facts in described.data["claims"].items()}
        items = []
        for name, test in zip(name_tests(module, tests), tests):
            if type(test).__name__ == "_FailedTest":
                raise test._exception
            facts = facts_by_name.get(name.partition("[")[0])
            if facts or not self._is_foreign(name, test, facts_by_name):
                items.append(self._make_item(file, name, test))
                self._describe(items[-1], facts or StaticFacts())
        # The note has no names, because the submission chooses them and could quote hidden tests.
        if len(items) < len(tests):
            self.job.note("%s: tests that the instructor's files do not define are ignored" % described.path)
        loaded = {item.name.partition("[")[0] for item in items}
        return items + [self._make_item(file, name) for name in listed
                        if name not in loaded and described.data["has_hook"]]

    def _is_foreign(self, name: str, test: Any, facts_by_name: dict[str, StaticFacts]) -> bool:
        """Whether the submission has added this test, which was not found in the source at the upload."""
        if not self.job.data["generates"]:
            return True
        function = function_of(test)
        first = getattr(function, "__name__", "")
        facts = facts_by_name.get("%s::%s" % (name.partition("::")[0], first))
        if facts and not facts.is_named and getattr(type(test), first, None) is function:
            return True
        return any(map(self.is_submitted, filter(None, (
            getattr(getattr(inspect.unwrap(function), "__code__", None), "co_filename", None),
            getattr(sys.modules.get(type(test).__module__), "__file__", None),
            getattr(doctest_of(test), "filename", None)))))

    def _describe(self, item: Item, facts: StaticFacts) -> None:
        """Records a test's title, visibility and points, and copies its pytest marks to the item."""
        test, function = item.test, function_of(item.test)
        self.scorer.register_test(test, facts)
        values = {name: getattr(function, "__%s__" % name, None) for name in ("number", "visibility", "hide_errors")}
        values = {"title": test.shortDescription(), **values, **facts.labels}
        self.job.tell(item, name=values["title"] or None, number=values["number"], hint=values["hide_errors"] or None,
                      visibility=choose_visibility(values["visibility"], values["hide_errors"],
                                                   self.job.data["visibility"]))
        with contextlib.suppress(Failure):  # run() reports it
            self._record_points(item, self.scorer.weight_of(test), None)
        for owner in (function, type(test), sys.modules.get(type(test).__module__)):
            marks = getattr(owner, "pytestmark", [])
            for mark in marks if isinstance(marks, list) else [marks]:
                if mark.name not in ("skip", "skipif", "xfail"):  # Other marks are needed for time limits and `-m`.
                    item.own_markers.append(mark.mark if hasattr(mark, "mark") else mark)

    def _record_points(self, item: Item, weight: Any, score: Any) -> None:
        if not self.job.data["has_weights"]:
            return
        try:
            self.job.tell(item, points=max(weight or 0, 0), score=score)
        except (TypeError, ValueError):
            self.job.tell(item, points=0)
            self.job.withhold(item)
            raise Failure("the weight %r and the score %r must be numbers" % (weight, score)) from None

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, config: Any, items: list[Any]) -> None:
        dropped = [item for item in items if isinstance(item, Item) and item.test is None and not self.fault]
        items[:] = sorted((item for item in items if item not in dropped), key=lambda item: self.positions.get(item, 0))
        if dropped:
            config.hook.pytest_deselected(items=dropped)

    def pytest_itemcollected(self, item: Any) -> None:
        self.positions[item] = len(self.positions)

    # Running

    @contextlib.contextmanager
    def capture_events(self) -> Iterator[Events]:
        """Runs a block of unittest's code with the tests' streams, and yields the object that collects its outcomes."""
        result = self.scorer.result
        events = result.events = Events()
        with self.use_streams():
            result.buffer = self.job.data["is_buffered"]
            result._original_stdout, result._original_stderr = sys.stdout, sys.stderr
            try:
                yield events
            except BaseException as error:  # such as sys.exit() in setUpClass(), which would end run_tests.py
                events.errors.append(error)
        sys.stdout.write(events.output[0] + "".join(events.subtests))
        sys.stderr.write(events.output[1])

    def set_up(self, item: Item) -> None:
        """Runs the module and class set-up, as TestSuite.run() does before a test. If it fails, all tests that depend
        on it share that error."""
        if self.fault or self.fixtures:
            return
        if not self.extra_frames:
            self.extra_frames = len(list(traceback.walk_stack(sys._getframe()))) - RUNNER_FRAMES
            sys.setrecursionlimit(min(sys.getrecursionlimit() + self.extra_frames, 2**31 - 1))
        result = self.scorer.result
        with self.capture_events() as self.fixtures:
            self.suite._handleModuleFixture(item.test, result)
            self.suite._handleClassSetUp(item.test, result)
        result._previousTestClass = type(item.test)

    def run(self, item: Item) -> None:
        if self.fault:
            self.job.withhold(item)
            raise Failure(self.fault)
        assert self.fixtures
        if self.fixtures.errors:
            self.job.note(FIXTURE_FAILED)
        raise_outcome(self.fixtures)
        with self.capture_events() as events:
            item.test(self.scorer.result)
        self._record_points(item, *self.scorer.take_points(item.test))
        raise_outcome(events)

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_teardown(self, item: Any, nextitem: Any) -> None:
        """Runs the class and module teardown after the last test of a class, as TestSuite.run() does."""
        following = getattr(nextitem, "test", None)
        if not self.fixtures or type(following) is type(item.test):
            return
        result = self.scorer.result
        with self.capture_events() as events:
            self.suite._tearDownPreviousClass(following, result)
            if type(following).__module__ != type(item.test).__module__:
                self.suite._handleModuleTearDown(result)
                result._previousTestClass, result._moduleSetUpFailed = None, False
        if not result._moduleSetUpFailed:
            self.fixtures = None
        if events.errors:
            self.job.note(FIXTURE_FAILED)
            raise events.errors[0]


def raise_outcome(events: Events) -> None:
    """Raises the outcome for pytest, unless it is a pass."""
    if events.errors:
        raise events.errors[0]
    if events.skip:
        skip = pytest.skip.Exception(str(events.skip))
        skip.__context__ = events.skip
        raise skip
    if events.is_expected_failure:
        pytest.xfail("expected failure")
