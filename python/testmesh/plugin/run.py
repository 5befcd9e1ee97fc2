"""Takes the place of pytest's collection and of its loop over the tests, as pytest-xdist does.

The tests run while pytest would collect, and each failure is announced in a line. Then their reports go through
pytest's own hooks in the order of the files, so that a file which cannot be collected ends the run as it does without a
mesh, and other plugins see nothing new.
"""

from __future__ import annotations

import time
from types import SimpleNamespace
from typing import Any, Generator

import pytest

from testmesh.plugin import request, returned, verdict, write_line
from testmesh.plugin.choice import Choice
from testmesh.plugin.client import Node, NoNode, Refused
from testmesh.plugin.command import Command
from testmesh.plugin.early import Early, is_failure
from testmesh.plugin.evaluation import SERVER_ERROR, Evaluation, MeshFault, Results
from testmesh.plugin.layout import PROJECT, Layout
from testmesh.plugin.reports import Translator, add_faults_to_junit, is_collector
from testmesh.plugin.verdict import Fault, Record

INTERNAL_ERROR = 3


class MeshRun:
    def __init__(self, config: pytest.Config, node: Node, command: Command) -> None:
        self.config, self.node, self.command = config, node, command
        self.translator = Translator(PROJECT, str(config.rootpath))
        self.tests: list[Record] = []
        self.warned: dict[str, list[Record]] = {}  # by test
        self.notes: list[str] = []
        self.faults: list[Fault] = []
        self.coverage_report = ""
        self.stops_itself = False  # the pytest on the mesh applies --maxfail
        self.is_cut_short = False  # files were cancelled
        self.collects_more = False  # behind the last file that cannot be collected
        self.early: Early | None = None
        self.results: list[Record] = []  # also those that the report does not come to
        self.reported: set[str] = set()  # the failures among them that it has

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_cmdline_main(self) -> Generator[None, Any, None]:
        option = self.config.option
        if hasattr(option, "numprocesses"):  # of pytest-xdist
            option.numprocesses, option.dist, option.tx = None, "no", []
        self.command.refuse_options()
        yield

    def pytest_report_header(self) -> str:
        return f"mesh: {self.node.name}"

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection(self, session: pytest.Session) -> bool:
        session.items = []
        try:
            self._run(session)
        except (MeshFault, NoNode) as error:
            pytest.exit(f"the mesh failed: {error}", returncode=INTERNAL_ERROR)
        except Refused as error:
            if error.status >= SERVER_ERROR:
                pytest.exit(f"the mesh failed: {error}", returncode=INTERNAL_ERROR)
            raise pytest.UsageError(f"--mesh: {error}") from None
        return True

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        if session.shouldfail and self.collects_more:
            raise session.Failed(session.shouldfail)
        if session.testsfailed and not self.config.option.continue_on_collection_errors:
            many = "s" if session.testsfailed != 1 else ""
            raise session.Interrupted(f"{session.testsfailed} error{many} during collection")
        self._replay(session)
        if self.is_cut_short:
            raise session.Interrupted("the evaluation was cancelled on the mesh")
        return True

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> Generator[None, Any, None]:
        """Hooks had their say on the mesh. Here, where no test ran, they may only excuse a run without tests."""
        add_faults_to_junit(self.config, [(fault.message, self.translator.localise(fault.detail))
                                          for fault in self.faults])
        yield
        if self.faults:
            session.exitstatus = max(fault.code for fault in self.faults)
        elif exitstatus != pytest.ExitCode.NO_TESTS_COLLECTED:
            session.exitstatus = exitstatus

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_terminal_summary(self, terminalreporter: Any) -> Generator[None, Any, None]:
        yield
        if self.coverage_report:
            terminalreporter.write_sep("-", "coverage")
            terminalreporter.write_line(self.coverage_report.strip("\n"))

    @pytest.hookimpl(tryfirst=True)
    def pytest_unconfigure(self) -> None:
        """Last of all, and also without a summary: the line of totals does not show a fault."""
        self.notes += self.early.retractions(self.results, self.reported) if self.early else []
        lines = [("mesh: " + note, {"yellow": True}) for note in dict.fromkeys(self.notes)]
        for fault in self.faults:
            lines += [(fault.detail.strip("\n"), {})] if fault.detail.strip() else []
            lines.append(("mesh: ERROR: " + fault.message, {"red": True, "bold": True}))
        for text, marks in lines:
            write_line(self.config, self.translator.localise(text), **marks)

    def _run(self, session: pytest.Session) -> None:
        config, choice, begin = self.config, Choice(self.config), time.monotonic()
        if choice.is_nothing:
            return
        is_measured = request.coverage_form(config, self.command) == "data"
        data_file = returned.stop_measuring(config).config.data_file if is_measured else None
        layout = Layout(config)
        # The mesh also runs tests that --lf leaves out, and their failures must stop nothing.
        self.stops_itself = request.is_as_pytest(config) and not choice.failed
        options = request.make_options(config, self.command, layout, self.stops_itself)
        secrets = request.read_secrets(config.option.mesh_env)
        self.translator = Translator(PROJECT, str(layout.top))
        self.notes += layout.notes
        if config.getoption("newfirst", False):
            self.notes.append("warning: --nf has no effect on a mesh")
        if secrets and not self.node.is_private:
            self.notes.append(f"warning: the values of --mesh-env went to {self.node.name} without TLS")
        evaluation = Evaluation(config, self.node, layout.files, secrets)
        self.early = Early(config, layout, choice, self.translator, evaluation.progress.alert)
        # Only a process that ends by itself returns files.
        waits = "fetch" in options or "coverage" in options
        results = self._evaluate(session, evaluation, layout, choice, options, waits)
        if choice.is_stale(record["test"] for record in results.tests):
            choice.failed.clear()
            results = self._evaluate(session, evaluation, layout, choice, options, waits)
        self._report(session, results, choice)
        self.notes += [] if "dist" in options else verdict.suggestions(results.document, layout.local_id)
        self._take_returned(returned.Returned(layout, evaluation.zips(results.document)), options, data_file)
        if config.getoption("capture", None) in ("no", "tee-sys") or config.getoption("log_cli_level", None):
            self.notes.append(f"the tests printed on the mesh; see: testmesh logs {evaluation.id} project MODULE")
        kilobytes = (self.node.sent + self.node.heard) / 1000
        evaluation.progress.end(
            f"evaluation {evaluation.id} took {time.monotonic() - begin:.1f} s and {kilobytes:.1f} kB")

    def _evaluate(self, session: pytest.Session, evaluation: Evaluation, layout: Layout, choice: Choice,
                  options: dict[str, Any], waits: bool) -> Results:
        assert self.early
        self.early.forget()
        paths = [layout.name(layout.root / path) for path in choice.paths()]
        is_narrowed = paths and all(path in layout.files for path in paths)
        failed = sorted({layout.name(layout.root / nodeid.partition("::")[0]) for nodeid in choice.before})
        keeps_order = options.get("dist") == "no" or self.early.is_independent is False
        evaluation.submit({**options, "paths": paths} if is_narrowed else options, None if keeps_order else failed)
        enough = 0 if choice.failed or request.is_as_pytest(self.config) else self.config.getoption("maxfail", 0)
        try:
            is_stopped = evaluation.follow(enough, self.early, waits)
        except KeyboardInterrupt:
            evaluation.cancel()
            self._report(session, self._fetch(evaluation, layout, self.early), choice)
            self._replay(session)
            raise
        results = self._fetch(evaluation, layout, self.early if is_stopped else None)
        is_selection = choice.failed or self.config.option.file_or_dir or self.config.option.keyword
        self.early.remember(results.tests, verdict.modules(results.document),
                            not (self.is_cut_short or is_selection or options.get("dist") == "no"))
        if is_stopped and self.is_cut_short and sum(map(is_failure, results.tests)) < enough:
            return self._evaluate(session, evaluation, layout, choice, options, True)  # a failure was taken back
        return results

    def _fetch(self, evaluation: Evaluation, layout: Layout, early: Early | None) -> Results:
        """With the node ids of here. A fault that the mesh counts as a test is none. `early` stands in for the files
        that were cancelled."""
        document, tests, warned = evaluation.fetch()
        verdict.check(document)
        evaluation.memory.keep(None if document.get("ignored") else evaluation.id)
        modules = verdict.modules(document)
        ran = {path for path, module in modules.items() if module.get("outcome") != "cancelled"}
        tests = [record for record in tests if record["module"] in ran and record.get("phase") != "session"]
        self.is_cut_short = len(ran) < len(modules) or document.get("status") == "cancelled"
        self.faults = verdict.faults(document, tests)
        tests = [record for record in tests if not verdict.is_echo(record, self.faults)]
        if early:
            begun = early.records_outside(ran)
            self.notes += early.doubts(begun)
            tests += begun
        for record in tests + warned:
            record.update({key: layout.local_id(record[key]) for key in ("module", "test") if key in record})
        return Results(document, tests, warned)

    def _report(self, session: pytest.Session, results: Results, choice: Choice) -> None:
        """Reports the collection, and keeps the tests for the loop."""
        document, tests, warned = results
        self.results = tests
        self.notes += verdict.notes(document, tests, bool(self.config.option.mesh_python))
        left_out = sum(module.get("deselected") or 0 for module in verdict.modules(document).values())
        tests.sort(key=lambda record: (choice.place(record["test"]), record["module"].split("/")))
        left_out += self._take(tests, choice)
        broken = [record["module"].split("/") for record in tests
                  if is_collector(record) and record["outcome"] == "error"]
        self.collects_more = bool(broken) and any(path.split("/") > max(broken) for path in verdict.modules(document))
        if left_out:
            self.config.hook.pytest_deselected(items=[SimpleNamespace(nodeid="") for _ in range(left_out)])
        self._warn(warned)
        session.testscollected = len(self.tests)

    def _take_returned(self, files: returned.Returned, options: dict[str, Any], data_file: str | None) -> None:
        files.write_files(options.get("fetch", []), options.get("coverage") == "report")
        if data_file:
            files.leave_coverage(data_file)
        self.coverage_report = files.coverage_report()
        self.notes += files.notes + request.unmeasured(options)
        self.faults += map(Fault, files.faults)

    def _take(self, records: list[Record], choice: Choice) -> int:
        """Returns how many of them pytest would call deselected."""
        left_out = 0
        collectors = set()  # each file below a broken folder tells of it
        for record in records:
            if is_collector(record):
                if record["test"] not in collectors:
                    self.config.hook.pytest_collectreport(report=self.translator.collector(record))
                collectors.add(record["test"])
                if is_failure(record):
                    self.reported.add(record["test"])
            elif choice.is_left_out(record["test"]):
                left_out += choice.is_deselected(record["test"])
            else:
                self.tests.append(record)
        self._forget_collect_errors({record["module"] for record in self.tests} - collectors)
        return left_out

    def _forget_collect_errors(self, modules: set[str]) -> None:
        """--lf remembers files that could not be collected, until they can."""
        cache = getattr(self.config, "cache", None)
        for path in sorted(modules & set(cache.get("cache/lastfailed", {}) if cache else ())):
            self.config.hook.pytest_collectreport(report=pytest.CollectReport(path, "passed", None, []))

    def _warn(self, warned: list[Record]) -> None:
        """Reports each warning of the collection once, although every process that imports a file gets it."""
        seen = set()
        for record in warned:
            place = (record["category"], record["message"], record["path"], record["line"])
            if "test" in record:
                self.warned.setdefault(record["test"], []).append(record)
            elif place not in seen:
                seen.add(place)
                self._tell_warning(record, "collect")

    def _tell_warning(self, record: Record, when: str) -> None:
        self.config.hook.pytest_warning_recorded.call_historic(kwargs={
            "warning_message": self.translator.warning(record), "when": when, "nodeid": record.get("test", ""),
            "location": None})

    def _replay(self, session: pytest.Session) -> None:
        hook = self.config.hook
        for record in self.tests:
            reports = list(self.translator.tests(record))
            location = reports[0].location
            hook.pytest_runtest_logstart(nodeid=record["test"], location=location)
            for report in reports:
                hook.pytest_runtest_logreport(report=report)
            if is_failure(record):
                self.reported.add(record["test"])
            for warning in self.warned.get(record["test"], ()):
                self._tell_warning(warning, "runtest")
            hook.pytest_runtest_logfinish(nodeid=record["test"], location=location)
            if session.shouldfail and (record is self.tests[-1] or not self.stops_itself):
                raise session.Failed(session.shouldfail)
            if session.shouldstop:
                raise session.Interrupted(session.shouldstop)
