"""Ends the tests of a process at pytest.exit(), for `pytest --mesh`, which repeats the call (plugin/journals.py).

The node sees an ordinary process whose last test is an error, whatever the return code, so that a suite that was cut
short is never stored as passed. Other evaluations lack this plugin: there the test is an error, and the others go on.
"""
from __future__ import annotations

from typing import Any, Generator

import pytest
from _pytest import runner

from . import records


class Stopped:
    """A pytest plugin that leaves every test without a run and a result."""

    def __init__(self, recorder: Any) -> None:
        self.recorder = recorder

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> bool:
        self.recorder.withdraw(item.nodeid)
        return True


class Exits:
    """A pytest plugin. `recorder` is the plugin that sends the results to the node, and must have a journal."""

    def __init__(self, recorder: Any) -> None:
        self.recorder, self.journal = recorder, recorder.ending.journal

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_protocol(self, item: Any, nextitem: pytest.Item | None) -> Generator[None, Any, None]:
        request = getattr(item, "_request", None)
        outcome = yield
        error = outcome.excinfo and outcome.excinfo[1]
        if not isinstance(error, pytest.exit.Exception):
            return
        outcome.force_result(True)
        item._request = request  # pytest has dropped it, but it lists the test's fixtures
        recorder, reason = self.recorder, self.journal.mask(str(error))
        report = runner.TestReport(item.nodeid, item.location, {}, "failed", "Exit: " + reason, "teardown")
        if recorder.selection and recorder.handback.takes_exit(item, report, error):
            runner.CallInfo.from_call(lambda: runner.pytest_runtest_teardown(item, nextitem), "teardown")
            return
        name, has_outcome = recorder.ids.of(item.nodeid, recorder.module), item.nodeid in recorder.reported
        code = int(error.returncode) if isinstance(error.returncode, int) else None
        self.journal.exit = [self.journal.mask(name), reason, code, has_outcome]
        item.config.pluginmanager.register(Stopped(recorder))
        recorder.ending.is_part = True  # so no threshold of coverage applies
        if has_outcome:
            recorder.record(report)
        else:  # The node makes it an error. A failure would arrive early, and -x would cancel the journal's process.
            recorder.stream.send(records.WARNED, records.cut(name, records.ID_MAX), "Exit",
                                 records.cut(reason, records.MESSAGE_MAX), "", 0)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> Generator[None, Any, None]:
        """Other hooks find the code of the call in `session.exitstatus`, as in plain pytest."""
        ordinary = shown = session.exitstatus
        if self.journal.exit:
            code = self.journal.exit[2]
            session.exitstatus = shown = pytest.ExitCode.INTERRUPTED if code is None else code
        yield
        if session.exitstatus == shown:
            session.exitstatus = ordinary
