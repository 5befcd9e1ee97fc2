"""Detect mode: the mesh finds the packages and collects the tests.

The tests run while pytest would collect, and each failure is announced in a line. Then their reports go through
pytest's own hooks in the order of the files, so that a file which cannot be collected ends the run as it does without a
mesh, and other plugins see nothing new.
"""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from testmesh.plugin import request, returned, verdict
from testmesh.plugin.early_failures import is_failure
from testmesh.plugin.ordering import Ordering
from testmesh.plugin.remote import Remote
from testmesh.plugin.reports import is_collector
from testmesh.plugin.verdict import Record


class Detect:
    """run.py calls collect() in place of pytest's collection, and run() in place of its test loop."""

    def __init__(self, remote: Remote) -> None:
        self.remote, self.config = remote, remote.config
        self.tests: list[Record] = []
        self.collects_more = False  # a file or folder follows the last file that could not be collected

    def collect(self, session: pytest.Session) -> None:
        remote, ordering = self.remote, self.remote.ordering
        session.items = []
        if ordering.selects_nothing:
            return
        if request.coverage_form(self.config, remote.command) == "data" and self.config.pluginmanager.hasplugin("_cov"):
            returned.stop_measuring(self.config)
        if self.config.getoption("newfirst", False):
            remote.summary.notes.append("warning: --nf has no effect on a mesh")
        try:
            if ordering.is_stale(record["test"] for record in remote.evaluate().tests):
                ordering.failed.clear()
                remote.evaluate()
        except KeyboardInterrupt:
            self._report_collection(session, ordering)
            remote.replay_all(session, self.tests)
            raise
        remote.finish()
        self._report_collection(session, ordering)

    def run(self, session: pytest.Session) -> None:
        self.remote.replay_all(session, self.tests)

    def _report_collection(self, session: pytest.Session, ordering: Ordering) -> None:
        """Reports the errors, deselections and warnings of the collection, and keeps the results of tests for run()."""
        document, tests, warned = self.remote.results
        left_out = sum(module.get("deselected") or 0 for module in verdict.modules(document).values())
        tests.sort(key=lambda record: (ordering.sort_key(record["test"]), record["module"].split("/")))
        left_out += self._sort_records(tests, ordering)
        broken = [record["module"].split("/") for record in tests
                  if is_collector(record) and record["outcome"] == "error"]
        self.collects_more = bool(broken) and any(path.split("/") > max(broken) for path in verdict.modules(document))
        if self.remote.stops_itself:  # that pytest has also seen the folders without tests
            self.collects_more |= any(module.get("exit_code") == pytest.ExitCode.TESTS_FAILED
                                      for module in verdict.modules(document).values())
        if left_out:
            self.config.hook.pytest_deselected(items=[SimpleNamespace(nodeid="") for _ in range(left_out)])
        self._report_warnings(warned)
        session.testscollected = len(self.tests)

    def _sort_records(self, records: list[Record], ordering: Ordering) -> int:
        """Reports the records of collectors, and adds those of selected tests to `tests`. Returns the number of tests
        that pytest would count as deselected."""
        left_out = 0
        collectors = set()  # a folder's error comes once for each file below it, but is reported only once
        for record in records:
            if is_collector(record):
                if record["test"] not in collectors:
                    self.config.hook.pytest_collectreport(report=self.remote.translator.collector(record))
                collectors.add(record["test"])
                if is_failure(record):
                    self.remote.reported.add(record["test"])
            elif ordering.is_left_out(record["test"]) and record["test"] not in self.remote.journals.exits:
                if ordering.is_deselected(record["test"]):
                    left_out += 1
            else:
                self.tests.append(record)
        self._forget_collect_errors({record["module"] for record in self.tests} - collectors)
        return left_out

    def _forget_collect_errors(self, modules: set[str]) -> None:
        """Reports a successful collection for the modules that --lf remembers as broken, so that it forgets them."""
        cache = getattr(self.config, "cache", None)
        for path in sorted(modules & set(cache.get("cache/lastfailed", {}) if cache else ())):
            self.config.hook.pytest_collectreport(report=pytest.CollectReport(path, "passed", None, []))

    def _report_warnings(self, warned: list[Record]) -> None:
        """Reports each warning of the collection once, although every process that imports a file gets it."""
        seen = set()
        for record in warned:
            place = (record["category"], record["message"], record["path"], record["line"])
            if "test" not in record and place not in seen:
                seen.add(place)
                self.remote.report_warning(record, "collect")
