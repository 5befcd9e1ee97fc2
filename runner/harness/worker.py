"""Adapts the end of a pytest session on the mesh for `pytest --mesh`, whose main process is on the user's machine.

Plugins such as syrupy make a final check that is right only if they saw all tests, so it is skipped otherwise. In
mirror mode the process also poses as a worker of pytest-xdist, so that the project's hooks can return `workeroutput`.
Both results reach the user in the journal (journal.py).

The process is plain pytest until its last test has run. Real workers share a disk and sockets with their controller, so
set-up that is guarded by `workerinput` would be missing here.
"""
from __future__ import annotations

import io
import os
from typing import Any, Iterator

import pytest

from testmesh.plugin.mirror import roles, serial


class FinalChecks:
    """A pytest plugin that skips the final checks unless all tests ran here. `recorder` is the plugin that sends the
    results to the node."""

    def __init__(self, root: str, recorder: Any) -> None:
        os.environ.pop(roles.VARIABLE, None)
        self.root, self.recorder, self.journal = root, recorder, recorder.ending.journal
        self.is_resumed = bool(recorder.known)  # an earlier process has run some tests
        self.used: set[str] = set()  # the names of the fixtures that the tests use
        self.ran: set[int] = set()  # the id() of each item that ran to its end

    def pytest_fixture_post_finalizer(self, fixturedef: Any) -> None:
        self.used.add(fixturedef.argname)

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Iterator[None]:
        yield
        if item.nodeid != self.recorder.withdrawn:
            self.ran.add(id(item))

    def _has_run_all(self, session: pytest.Session) -> bool:
        selection, slicer = self.recorder.selection, self.recorder.slicer
        if selection:
            return bool(len(self.ran) >= selection.selected)
        is_part = self.recorder.ending.is_part or (slicer and any(map(slicer.is_part, slicer.ranges)))
        return not is_part and not self.is_resumed and len(self.ran) >= len(session.items)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Iterator[None]:
        checks = roles.find_final_checks(session.config, self.root)
        if checks:
            for item in session.items:
                self.used.update(getattr(item, "fixturenames", ()))
        if self.recorder.selection:
            self.used.update(self.recorder.selection.fixtures)
        yield
        for check in (check for check in checks if check.fixtures & self.used):
            has_run_all = self._has_run_all(session)
            if not has_run_all:
                roles.skip_final_check(session.config, check)
            if self.journal:
                self.journal.checks[check.name] = "" if has_run_all else None
                self._keep_summary(session.config, check)

    def _keep_summary(self, config: Any, check: roles.FinalCheck) -> None:
        """Redirects the plugin's summary into the journal, since its copy on the user's machine has seen no test."""
        def summarise(function: Any, *arguments: Any) -> None:
            writer, text = config.get_terminal_writer(), io.StringIO()
            file, writer._file = writer._file, text
            try:
                function(*arguments)
            finally:
                writer._file = file
                self.journal.checks[check.name] += self.journal.mask(text.getvalue())

        for hook in config.hook.pytest_terminal_summary.get_hookimpls():
            if hook.plugin is check.plugin and not (hook.hookwrapper or getattr(hook, "wrapper", False)):
                hook.function = lambda *arguments, function=hook.function: summarise(function, *arguments)


class Worker(FinalChecks):
    """The variant for mirror mode, which also poses as a worker. The recorder must have a journal and a selection."""

    @pytest.hookimpl(hookwrapper=True)
    def pytest_collection(self, session: pytest.Session) -> Iterator[None]:
        roles.declare_node_down(session.config)
        yield
        # It is registered after every conftest.py, so that its wrapper is the outermost.
        session.config.pluginmanager.register(SessionFinisher(self))


class SessionFinisher:
    """Provides `workerinput` and `workeroutput` during pytest_sessionfinish(), and stores them in the journal."""

    def __init__(self, worker: Worker) -> None:
        self.worker = worker

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_sessionfinish(self, session: Any, exitstatus: int) -> Iterator[None]:
        worker, config = self.worker, session.config
        selection = worker.recorder.selection
        # No other worker shares this disk, and nobody knows yet how many processes the run will have.
        identity = {"workerid": "gw%d" % selection.first_rank, "workercount": 1, "testrunuid": selection.digest * 2}
        defaults = {"exitstatus": int(exitstatus), "shouldfail": session.shouldfail, "shouldstop": session.shouldstop}
        config.workerinput, config.workeroutput = dict(identity), dict(defaults)
        yield
        if len(config.workeroutput) > len(defaults) or roles.project_node_down(config, worker.root).get_hookimpls():
            worker.journal.worker = [identity, serial.encode(config.workeroutput, worker.journal.mask), len(worker.ran)]
