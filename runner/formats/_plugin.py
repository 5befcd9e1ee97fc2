"""The pytest plugin that connects all formats with pytest. The harness registers Frame in each job that has a format.

It collects modules that are not ordinary Python files through their format's cases(), and applies the time limits that
were found at the upload. For the hidden part of a module, it can also replay the visible tests: they run for their side
effects, and are not reported.
"""
from __future__ import annotations

import os
from typing import Any, Callable, Generator, Iterator

import pytest
from _pytest import runner

from . import Failure, _job


def path_of(node: Any) -> str:
    return str(getattr(node, "path", None) or node.fspath)


def name_of(item: pytest.Item) -> str:
    return item.nodeid.partition("::")[2]


class Case(pytest.Item):
    """A test that a format supplies. `run` gets this item, and raises if the test fails."""
    run: Callable[[Any], None]

    def runtest(self) -> None:
        self.run(self)

    def repr_failure(self, excinfo: Any, style: Any = None) -> Any:
        if isinstance(excinfo.value, Failure):
            return str(excinfo.value)
        runtest_frames = [at for at, entry in enumerate(excinfo.traceback) if entry.name == "runtest"]
        if runtest_frames and runtest_frames[0] + 1 < len(excinfo.traceback):
            excinfo.traceback = excinfo.traceback[runtest_frames[0] + 1:]
        return super().repr_failure(excinfo, "short")

    def reportinfo(self) -> tuple[str, int, str]:
        return path_of(self), 0, self.name


class File(pytest.File):
    """A module whose tests come from a format. `cases` returns pairs of a name and a function."""
    cases: Callable[[], Any]

    def collect(self) -> Iterator[Case]:
        try:
            for name, run in self.cases():
                case = Case.from_parent(self, name=name)
                case.run = run
                yield case
        except Failure as failure:
            raise self.CollectError(str(failure)) from None


class Frame:
    """The plugin of one job. `state` is the job's stored data, from _job.read_vault().

    pytest needs its path arguments to exist, so a module without a file gets an empty placeholder until it is
    collected.
    """

    def __init__(self, root: str, state: _job.State, grades: Any, restart_clock: _job.Callback) -> None:
        self.root, self.state = root, state
        self.jobs = list(_job.list_jobs(root, state, grades, restart_clock))
        self.restart_clock = restart_clock
        self.custom_modules = {os.path.join(root, module.path): (code, job, module)
                               for _, code, job in self.jobs for module in job.modules if not module.is_ordinary}
        self.placeholders = {path for path in self.custom_modules if not os.path.exists(path)}
        for path in self.placeholders:
            _job.write_file(path, b"")
        self.replayed: set[int] = set()
        self.order: list[pytest.Item] = []  # the selected tests of both parts

    def list_plugins(self) -> list[object]:
        plugins = [code.plugin(job) for _, code, job in self.jobs if hasattr(code, "plugin")]
        return [self] + [plugin for plugin in plugins if plugin is not None]

    def is_in_part(self, item: pytest.Item) -> bool:
        return _job.is_in_part(self.state, os.path.relpath(path_of(item), self.root), name_of(item))

    def name_module(self, item: pytest.Item) -> str:
        return _job.name_module(self.state, os.path.relpath(path_of(item), self.root), name_of(item))

    def _collect(self, parent: Any, **place: Any) -> Generator[None, Any, None]:
        """Wraps pytest_collect_file, and replaces its result for a format's module. pytest would treat a .py or .txt
        argument as a Python module or as doctests."""
        result = yield
        path, = map(str, place.values())
        if path in self.custom_modules:
            code, job, module = self.custom_modules[path]
            file = File.from_parent(parent, **place)
            file.cases = lambda: self._list_cases(code, job, module)
            result.force_result([file])

    def _list_cases(self, code: Any, job: Any, module: Any) -> Any:
        while self.placeholders:
            os.unlink(self.placeholders.pop())
        return code.cases(job, module)

    if int(pytest.__version__.split(".")[0]) < 7:
        @pytest.hookimpl(hookwrapper=True, tryfirst=True)
        def pytest_collect_file(self, path: Any, parent: Any) -> Iterator[None]:
            yield from self._collect(parent, fspath=path)
    else:
        @pytest.hookimpl(hookwrapper=True, tryfirst=True)
        def pytest_collect_file(self, file_path: Any, parent: Any) -> Iterator[None]:  # type: ignore[misc]
            yield from self._collect(parent, path=file_path)

    def pytest_itemcollected(self, item: pytest.Item) -> None:
        path, name = os.path.relpath(path_of(item), self.root), name_of(item).partition("[")[0]
        for _, _, job in self.jobs:
            for test in (test for module in job.modules if module.path == path for test in module.tests):
                if test.seconds and test.name == name:
                    item.add_marker(pytest.mark.timeout(test.seconds))

    @pytest.hookimpl(hookwrapper=True)
    def pytest_collection_finish(self, session: pytest.Session) -> Iterator[None]:
        self.order = list(session.items)
        yield

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> None:
        """Reinserts the visible tests that precede each selected hidden test, for replay. After a test has ended a
        process, the next process starts behind it, as in a module with one part. If that was a replayed test,
        `state["replayed"]` counts the replays up to it."""
        if not (self.state["is_twin"] and any(part["replays"] for _, part in self.state["parts"])):
            return
        wanted, waiting, items = set(map(id, session.items)), [], []
        for item in self.order:
            if not self.is_in_part(item):
                waiting.append(item)
                continue
            if id(item) in wanted:
                self.replayed.update(map(id, waiting))
                items += waiting + [item]
            waiting = []
        session.items[:] = items[self.state.get("replayed", 0):]

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item: pytest.Item, nextitem: pytest.Item | None) -> bool | None:
        """Runs a replayed test without a report. The node times it, but does not blame the next reported test."""
        if id(item) not in self.replayed:
            return None
        items = item.session.items
        self.restart_clock(next(other for other in items[items.index(item):] if id(other) not in self.replayed),
                           is_replay=True)
        runner.runtestprotocol(item, log=False, nextitem=nextitem)
        return True
