"""Runs the project on the mesh, and passes the results to pytest's hooks. Mirror mode and detect mode both use it.

Remote joins the parts of a run: the files to send (`layout`), the requests (`evaluation`), the provisional failures
that arrive during the run (`early`), the further data that each process returns (`journals`), and the lines below
pytest's totals (`summary`). A record is the mesh's JSON for one test or warning, and a fault is an error that belongs
to no test.
"""

from __future__ import annotations

import contextlib
import time
from collections import Counter
from typing import Any, Callable

import pytest

from testmesh.plugin import addopts, notices, request, returned, signals, uncaptured, verdict
from testmesh.plugin.client import Node
from testmesh.plugin.command import Command
from testmesh.plugin.early_failures import EarlyFailures, is_failure
from testmesh.plugin.evaluation import Evaluation, Results
from testmesh.plugin.journals import Journals, has_exit
from testmesh.plugin.layout import PROJECT, Layout
from testmesh.plugin.ordering import Ordering
from testmesh.plugin.reports import Translator, add_repeats_to_junit
from testmesh.plugin.summary import Summary
from testmesh.plugin.verdict import Fault, Record

INTERRUPT_S = 1.5  # for a response to the cancellation after Ctrl-C


class Remote:
    """A mode may change `options` and `layout.files` before each evaluate(), and calls finish() after the last."""

    def __init__(self, config: pytest.Config, node: Node, command: Command, ordering: Ordering,
                 summary: Summary) -> None:
        self.config, self.node, self.command, self.ordering, self.summary = config, node, command, ordering, summary
        self.begin = time.monotonic()
        self.layout = Layout(config)
        # `stops_itself` means that the pytest on the mesh applies --maxfail. It must not under --lf, because the mesh
        # also runs tests that --lf leaves out, and their failures must stop nothing.
        self.stops_itself = request.is_plain_run(config) and not ordering.failed
        self.options: dict[str, Any] = {}  # override those of request.make_options()
        self.secrets = request.read_secrets(config.option.mesh_env)
        added = command.list_typed(node.environ.get(addopts.VARIABLE, ""))
        command.hidden, carriers = addopts.split(command.list_typed(), added, self.secrets, node.environ)
        self.secrets.update(carriers)
        self.translator = Translator(PROJECT, str(self.layout.top), self.layout.files)
        self.evaluation = Evaluation(config, node, self.layout.files, self.secrets)
        self.early = EarlyFailures(self.layout, ordering, self.translator, self.evaluation.progress.alert)
        self.check: Callable[[Record], None] = verdict.check  # raises if the evaluation has produced no results
        self.results = Results({}, [], [])  # all results of the last evaluation, even if the report stops early
        self.reported: set[str] = set()  # ids of the failures that were passed to pytest
        self.replayed: Counter[str] = Counter()  # how often each test was passed to pytest
        self.warned: dict[str, list[Record]] = {}  # the warnings of each test
        self.journals = Journals(self.layout)
        self.faults: list[Fault] = []
        self.is_cut_short = False  # the evaluation was cancelled, so modules may lack results
        self.wants_one_process = config.option.mesh_dist == "no"  # for all modules, not only for an xdist_group
        self.coverage_report = ""
        self.uncaptured: dict[str, str] = {}  # uncaptured output, by module

    def use_one_process(self, reason: str) -> None:
        """For groups whose modules cannot be kept together in another way."""
        self.summary.notes.append(f"the suite ran in one process, because {reason}; "
                                  "--dist=loadfile ignores the groups")
        self.config.option.mesh_dist = "no"
        self.stops_itself = request.is_plain_run(self.config) and not self.ordering.failed

    def make_options(self) -> dict[str, Any]:
        options = {**request.make_options(self.config, self.command, self.layout, self.stops_itself), **self.options}
        options["variables"] = {name: value for name, value in options.get("variables", {}).items()
                                if name not in self.secrets} | request.describe_coverage_run(self.config, self.layout)
        return {key: value for key, value in options.items() if value}

    @signals.interrupting()
    def evaluate(self, waits: bool = False) -> Results:
        """Submits the project, waits for the end and returns the results. With `waits`, no provisional failure stops
        the run. After a KeyboardInterrupt, `results` has the tests that had ended."""
        layout, ordering, evaluation, options = self.layout, self.ordering, self.evaluation, self.make_options()
        self.summary.notes += layout.notes
        self.summary.details += layout.details
        notices.note_names(layout, self.summary)
        if self.secrets and not self.node.is_private:
            source = "--mesh-env" if self.config.option.mesh_env else "secret options"
            self.summary.notes.append(f"warning: the values of {source} went to {self.node.name} without TLS")
        self.early.reset()
        paths = [layout.name(layout.root / path) for path in ordering.paths()]
        is_narrowed = paths and all(path in layout.files for path in paths)
        failed = sorted({layout.name(layout.root / nodeid.partition("::")[0]) for nodeid in ordering.last_failed})
        if uncaptured.is_requested(self.config) and not self.node.sent:
            evaluation.progress.alert("the output of the tests arrives with the report", is_failure=False)
        evaluation.submit({**options, "paths": paths} if is_narrowed else options,
                          None if options.get("dist") == "no" else failed)
        maxfail = 0 if ordering.failed or request.is_plain_run(self.config) else self.config.getoption("maxfail", 0)
        try:
            # Only a process that ends by itself returns files.
            is_stopped = evaluation.follow(maxfail, self.early, waits or "fetch" in options or "coverage" in options,
                                           has_exit)
        except KeyboardInterrupt:
            self.summary.notes += self.early.name_running()
            self._end_interrupted()
            raise
        self.results = results = self._fetch(self.early if is_stopped else None)
        if is_stopped and self.is_cut_short and sum(map(is_failure, results.tests)) < maxfail:
            return self.evaluate(waits=True)  # a provisional failure was retracted, so the run stopped too soon
        return results

    def _end_interrupted(self) -> None:
        """Cancels the evaluation, and takes its results so far. No error may replace the interruption."""
        self.results = Results({}, [], [])
        if not any(signals.take_in_thread(signals.once(self.evaluation.cancel), INTERRUPT_S)):
            self.summary.notes.append(
                f"warning: the mesh has not confirmed that evaluation {self.evaluation.id} is cancelled")
            return
        with contextlib.suppress(Exception):
            self.results = self._fetch(self.early)
            self._note_results()

    def was_stopped(self) -> bool:
        """Whether --maxfail may have kept tests of the last evaluation from running."""
        maxfail = self.config.getoption("maxfail", 0) or 0
        return (self.stops_itself or self.is_cut_short) and 0 < maxfail <= sum(map(is_failure, self.results.tests))

    def _fetch(self, early: EarlyFailures | None) -> Results:
        """Downloads the results, and converts their node ids to local ones. Records that only stand for a fault are
        dropped. `early`, if given, supplies provisional records for the cancelled files."""
        evaluation, layout = self.evaluation, self.layout
        document, tests, warned = evaluation.fetch()
        evaluation.remember(document)
        self.check(document)
        modules = verdict.modules(document)
        ran = {path for path, module in modules.items() if module.get("outcome") != "cancelled"}
        tests = [record for record in tests if record["module"] in ran and record.get("phase") != "session"]
        self.is_cut_short = len(ran) < len(modules) or document.get("status") == "cancelled"
        self.faults = verdict.faults(document, tests)
        tests = [record for record in tests if not verdict.repeats_fault(record, self.faults)]
        if early:
            tests += early.records_outside(ran)
        for record in tests + warned:
            record.update({key: layout.local_id(record[key]) for key in ("module", "test") if key in record})
        return Results(document, tests, warned)

    def _note_results(self) -> None:
        document, tests, warned = self.results
        self.summary.notes += verdict.notes(document, tests, bool(self.config.option.mesh_python))
        self.summary.details += verdict.details(document)
        repeated = [path for path, module in verdict.modules(document).items() if "passed_in_repeat" in module]
        add_repeats_to_junit(self.config, list(map(self.layout.local_id, repeated)))
        if verdict.has_breakpoint(tests, self.faults, [exit.reason for exit in self.journals.exits.values()]):
            self.summary.notes.append("a breakpoint() has no terminal on the mesh; to run the tests here, add --pdb "
                                      "or leave out --mesh")
        self.summary.faults += self.faults
        for record in warned:
            if "test" in record:
                self.warned.setdefault(record["test"], []).append(record)

    def finish(self) -> None:
        """Takes the notes, faults, files and coverage data of the last evaluation."""
        config, evaluation = self.config, self.evaluation
        document, options = self.results.document, self.make_options()
        files = returned.Returned(self.layout, evaluation.fetch_zips(document))
        damaged = self.journals.read(set(files.versions.get(returned.JOURNAL, ())))
        self._note_results()
        self.summary.faults += damaged
        if "dist" not in options:
            self.summary.details += evaluation.suggestions(document, self.layout.local_id)
        self._take_returned(files, options)
        if uncaptured.is_requested(config):
            self.uncaptured = uncaptured.fetch(self.node, evaluation.id, document)
        kilobytes = (self.node.sent + self.node.bytes_received) / 1000
        evaluation.progress.end(
            f"evaluation {evaluation.id} took {time.monotonic() - self.begin:.1f} s and {kilobytes:.1f} kB")

    def _take_returned(self, files: returned.Returned, options: dict[str, Any]) -> None:
        if returned.ALLURE in options.get("fetch", ()):
            files.move_allure(self.layout.here / self.config.option.allure_report_dir)
        if returned.LOG in options.get("fetch", ()):
            files.append_log(self.config.pluginmanager.getplugin("logging-plugin"))
        files.write_files(options.get("fetch", []), options.get("coverage") == "report")
        if measuring := request.find_coverage_run(self.config):
            files.merge_coverage(measuring)
        elif options.get("coverage") == "data":
            plugin: Any = self.config.pluginmanager.getplugin("_cov")
            cov = plugin.cov_controller.cov
            cov._warn_unimported_source = cov._warn_no_data = False  # this process runs few tests, or none
            files.write_coverage(cov.config)
        self.coverage_report = files.coverage_report()
        self.summary.notes += files.notes
        self.summary.faults += map(Fault, files.faults)

    def last_notes(self, outcomes: dict[str, str]) -> list[str]:
        """The notes that depend on the finished report, whose `outcomes` are given by test."""
        outcomes = outcomes | dict.fromkeys(self.journals.exits, "failed")
        notes = self.early.list_retractions(self.results.tests, outcomes) + self.journals.note_written_files()
        notes += self.journals.note_advice(self.reported)
        if self.reported and (self.early.was_divided or verdict.was_divided(self.results.document)):
            notes.append("the suite was divided among processes; if a test needs the tests before it, "
                         "use --mesh-dist=no")
        if self.reported and self.journals.can_replay:
            condition = "" if self.command.is_mirror else " once this command works without --mesh"
            notes.append(f"to run the process of a failed test here, add --mesh-replay {self.evaluation.id}{condition}")
        return notes

    def report_warning(self, record: Record, when: str) -> None:
        self.config.hook.pytest_warning_recorded.call_historic(kwargs={
            "warning_message": self.translator.warning(record), "when": when, "nodeid": record.get("test", ""),
            "location": None})

    def _rebuild_reports(self, record: Record, item: pytest.Item | None) -> list[Any]:
        reports = list(self.translator.tests(record))
        for report in reports:
            report.user_properties = self.journals.properties_of(record["test"])
            if item:
                report.location, report.keywords = item.location, dict.fromkeys(item.keywords, 1)
        return reports

    def replay(self, record: Record, item: pytest.Item | None = None, reports: list[Any] | None = None) -> None:
        """Reports one test as if it had just run here, and repeats its pytest.exit(). Without `reports`, they are
        rebuilt from the record."""
        hook = item.ihook if item else self.config.hook
        self.replayed[record["test"]] += 1
        reports = reports or self._rebuild_reports(record, item)
        location = reports[0].location
        hook.pytest_runtest_logstart(nodeid=record["test"], location=location)
        exit = self.journals.exits.get(record["test"])
        for report in reports:
            if not exit or (exit.has_outcome and report.when != "teardown"):
                hook.pytest_runtest_logreport(report=report)
        if exit:
            is_unsure = exit.code == 0 and self._may_lack_failures_before(record["module"])
            raise pytest.exit.Exception(exit.reason, None if is_unsure else exit.code)
        if is_failure(record):
            self.reported.add(record["test"])
        for warning in self.journals.fill_warnings(record["test"], self.warned.get(record["test"], [])):
            self.report_warning(warning, "runtest")
        hook.pytest_runtest_logfinish(nodeid=record["test"], location=location)

    def _may_lack_failures_before(self, module: str) -> bool:
        """Whether pytest might have stopped at --maxfail in an earlier module, which was cancelled."""
        return bool(self.config.getoption("maxfail", 0)) and any(
            each.get("outcome") == "cancelled" and self.layout.local_id(path).split("/") < module.split("/")
            for path, each in verdict.modules(self.results.document).items())

    def replay_all(self, session: pytest.Session, records: list[Record]) -> None:
        # If the mesh has applied --maxfail, detect mode reports all records, since it does not know their real order.
        shows_all = self.stops_itself and not self.options.get("mirror")
        for record in records:
            self.replay(record)
            if session.shouldfail and (record is records[-1] or not shows_all):
                raise session.Failed(session.shouldfail)
            if session.shouldstop:
                raise session.Interrupted(session.shouldstop)
