"""In mirror mode, passes the results of the mesh to the local plugins, as if the tests had run here.

They get the reports of each test. The project's own plugins also get the `workeroutput` of each process, as they would
from pytest-xdist.
"""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, Iterator

import pytest

from testmesh.plugin.early_failures import is_failure
from testmesh.plugin.journals import WorkerOutput
from testmesh.plugin.mirror import roles, serial
from testmesh.plugin.mirror.restore import restore
from testmesh.plugin.mode import join_names
from testmesh.plugin.remote import Remote
from testmesh.plugin.verdict import Record


def note_missing_features(item: pytest.Item, record: Record) -> Iterator[str]:
    """Notes on the help that plain pytest gives for this failure, and that no report carries."""
    if item.get_closest_marker("hypothesis"):
        yield "Hypothesis has saved no failing example here; a run without --mesh does"
    if item.config.getoption("instafail", False):
        yield "with --instafail, too, the tracebacks arrive only when the mesh has finished"
    if item.config.pluginmanager.hasplugin("inline_snapshot") and "snapshot" in record.get("longrepr", ""):
        yield "inline-snapshot proposes its changes only with --inline-snapshot=report, which runs the tests here"


class WorkerNode:
    """The argument of pytest_testnodedown(), with the fields of pytest-xdist's that describe a finished worker."""

    def __init__(self, remote: Remote, output: WorkerOutput) -> None:
        self.config, self.workerinput = remote.config, output.workerinput
        self.workeroutput = serial.decode(output.workeroutput, remote.translator.localise)
        self.gateway = SimpleNamespace(id=self.workerinput.get("workerid"))


class Playback:
    """Registers itself as a plugin during report_tests(), to report each test in place of running it."""

    def __init__(self, remote: Remote) -> None:
        self.remote, self.config = remote, remote.config
        self.record: Record = {}  # the mesh's result of the current test
        self.rebuilt: list[str] = []  # ids of the tests whose original reports were missing or unusable

    def report_tests(self, session: pytest.Session, pairs: list[tuple[pytest.Item, Record]]) -> None:
        """Reports each item with its result, and raises as pytest's loop does if the session must stop.

        Plugins that were on the mesh have had pytest_runtest_protocol() there. It is not called for them here, since
        some would run the test again."""
        plugins = self.config.pluginmanager
        others = [hook.plugin for hook in self.config.hook.pytest_runtest_protocol.get_hookimpls()
                  if not self.remote.command.local_plugins.has(hook.plugin)]
        plugins.register(self)
        protocol = plugins.subset_hook_caller("pytest_runtest_protocol", others)
        try:
            for (item, self.record), (following, _) in zip(pairs, [*pairs[1:], (None, {})]):
                protocol(item=item, nextitem=following)
                if session.shouldfail:
                    raise session.Failed(session.shouldfail)
                if session.shouldstop:
                    raise session.Interrupted(session.shouldstop)
        finally:
            plugins.unregister(self)
            if self.rebuilt:
                self.remote.summary.notes.append(
                    "the reports of these tests lack subtests and the fields of plugins, because of a limit: "
                    + join_names(self.rebuilt))

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_protocol(self, item: Any) -> bool:
        reports = restore(item, self.record, self.remote.translator.localise)
        if not reports and self.record["outcome"] != "error":  # a crash leaves no reports, and needs no note
            self.rebuilt.append(item.nodeid)
        if is_failure(self.record):
            self.remote.summary.notes += note_missing_features(item, self.record)
        self.remote.replay(self.record, item, reports)
        return True

    def report_workers(self) -> None:
        """Calls the project's pytest_testnodedown() for each process. As in pytest-xdist, this follows the reports."""
        remote, outputs = self.remote, self.remote.journals.outputs
        node_down = roles.project_node_down(self.config, str(remote.layout.top))
        if not node_down.get_hookimpls():
            if outputs:
                remote.summary.notes.append("no plugin of the project has pytest_testnodedown(), so workeroutput is "
                                            "ignored")
            return
        covered, reported = sum(output.tests for output in outputs), sum(remote.replayed.values())
        skips = sum(each["outcome"] == "skipped" and each["test"] not in remote.replayed
                    for each in remote.results.tests)
        if not reported <= covered <= reported + skips:  # such skips are reported from their run here
            remote.summary.notes.append(f"warning: workeroutput covers {covered} runs of tests, not {reported}: "
                                        "a process was stopped or repeated")
        for output in outputs:
            node_down(node=WorkerNode(remote, output), error=None)
