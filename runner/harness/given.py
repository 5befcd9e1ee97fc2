"""Runs an instructor's tests (the "given" tests) so that the tested project cannot change what runs and what counts.

The project's settings that select tests do not apply. A test that its code removes or skips, in a conftest.py or in the
code under test, is reported as failed. The instructor's own skips and the arguments of the request are honoured.

payload.py calls run(). The classes extend the recorder, the pytest plugin that sends the results to the node as
records. Alone runs one module, and Together several in one process.
"""
from __future__ import annotations

import os
import sys
from typing import Any, Generator, Iterable, Iterator, Sequence

import pytest

# Import no module here whose name a file of the project could have.
from . import copies
from . import late, missing, own_plugins, payload, plugin, seeds, source, standard_names, tampering, titles, together
from . import records as r

# pytest's options that select tests, end a run early or do not run the tests. The project cannot set them.
SELECTING_OPTIONS = """keyword markexpr deselect ignore ignore_glob maxfail collectonly lf failedfirst newfirst
    stepwise stepwise_skip setuponly setupplan runxfail doctestmodules strict_markers strict_config strict
    showfixtures show_fixtures_per_test markers version help cacheshow usepdb trace""".split()
# The settings that the project cannot change, with pytest's defaults. NEWER_SETTINGS exist from the given version on.
DEFAULT_SETTINGS = {"python_files": "test_*.py *_test.py", "python_classes": "Test", "python_functions": "test",
                    "testpaths": "", "required_plugins": "", "xfail_strict": "false"}
NEWER_SETTINGS = {(8, 4): {"collect_imported_tests": "true"}, (9, 0): {"strict": "false"}}
MARKER_MAX_MS = 2**32 - 1  # the longest timeout that a record can hold (runner/job/record.c)


def run(job: dict[str, Any], root: str, stream: Any) -> int:
    """Runs pytest on the job's modules in the project's folder `root`, and returns its exit status."""
    kind: type[Guard] = Together if job["together"] else Alone
    if job["together"] and job["together"]["known"]:
        from . import complete_run

        kind = complete_run.Recorder
    recorder = kind(stream, root, job)
    if payload.is_isolated(job):
        recorder.arguments[:0] = recorder.formats.isolate()
        payload.pose_as_main(recorder.arguments)
        # The user gets no note on the blocked plugins, since a pytest that a test's command starts does load them.
        recorder.helpers.append(own_plugins.Blocker(own_plugins.Origins(root), lambda note: None))
    else:
        payload.pose_as_pytest(root, recorder.arguments, job["given"]["folder"])
        trees = trees_of(root, job["sources"])
        imported = {name for tree in trees for name in source.list_imports(tree)}
        sys.path.extend(source.find_code(root, imported, recorder.owner.is_given))
        sys.path.extend(copies.choose(root, imported, recorder.owner.is_given, recorder.notes.append))
        recorder.helpers.append(standard_names.Finder(root, trees, imported, recorder))
        recorder.helpers += own_plugins.list_plugins(root, recorder.modules, recorder.has_settings,
                                                     job["given"]["loads_own_plugins"], recorder.notes.append)
    if not recorder.has_settings:
        recorder.arguments = default_overrides() + recorder.arguments
        keep_builtin_plugins()
    recorder.helpers += [Timeouts(recorder), seeds.Seeder(job, recorder.owner, recorder.formats)]
    return plugin.run(root, list(recorder.arguments), recorder)


def default_overrides() -> list[str]:
    version = tuple(int(part) for part in pytest.__version__.split(".")[:2])
    settings = dict(DEFAULT_SETTINGS)
    for since, more in NEWER_SETTINGS.items():
        if version >= since:
            settings.update(more)
    return [arg for item in settings.items() for arg in ("-o", "%s=%s" % item)]


def keep_builtin_plugins() -> None:
    """Makes pytest ignore --noconftest, and `-p no:NAME` for its built-in plugins, in the project's addopts."""
    import _pytest.config as config

    validate = getattr(config.Config, "_validate_args", None)
    if not validate:
        return

    def validate_ours(self: Any, args: list[str], via: str) -> list[str]:
        kept: list[str] = []
        for arg in args:
            name = arg[2:] if arg.startswith("-p") and len(arg) > 2 else arg
            if name.startswith("no:") and name[3:] in config.builtin_plugins:
                if arg == name and kept[-1:] == ["-p"]:
                    kept.pop()
            elif arg != "--noconftest":
                kept.append(arg)
        return validate(self, kept, via)

    config.Config._validate_args = validate_ours  # type: ignore[method-assign]


def trees_of(root: str, sources: dict[str, Any]) -> list[Any]:
    """The syntax trees of the modules and of the conftests above them."""
    folders = {path[:at] for path in sources for at, letter in enumerate(path) if letter == "/"}
    trees = [each.tree for each in sources.values()]
    trees += [source.parse(os.path.join(root, folder, "conftest.py")) for folder in folders]
    return [tree for tree in trees if tree]


class Timeouts:
    """A plugin that provides @pytest.mark.timeout if pytest-timeout is absent. The node enforces the limit."""

    def __init__(self, recorder: Any) -> None:
        self.recorder = recorder
        self.is_needed = False
        self.ms = 0  # the limit of the running test; 0 for none
        self.is_call_only = False

    def pytest_configure(self, config: pytest.Config) -> None:
        # This option reveals pytest-timeout, under whichever name it is loaded.
        self.is_needed = not hasattr(config.option, "timeout_method")
        if self.is_needed:
            config.addinivalue_line("markers", "timeout(seconds, func_only=False): time limit of a test")

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        self.ms = 0
        mark = item.get_closest_marker("timeout") if self.is_needed else None
        if mark is None:
            return
        seconds = mark.args[0] if mark.args else mark.kwargs.get("timeout", "")
        try:
            self.ms = min(max(round(float(seconds if seconds is not None else 0) * 1000), 0), MARKER_MAX_MS)
        except (TypeError, ValueError, OverflowError):
            item.warn(pytest.PytestWarning("@pytest.mark.timeout is ignored: it needs a number of seconds"))
        self.is_call_only = bool(mark.kwargs.get("func_only"))
        if not self.is_call_only:
            self._send_limit(self.ms)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_call(self, item: pytest.Item) -> None:
        if self.ms and self.is_call_only:
            self.recorder.stream.send_turn(self.recorder._index(item.nodeid, r.CALL), 1)  # restarts the test's clock
            self._send_limit(self.ms)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_makereport(self, call: Any) -> None:
        """Lifts the limit at the test's end, or at a failure: formatting a traceback must not count as the test's
        time."""
        if call.excinfo or call.when == ("call" if self.is_call_only else "teardown"):
            self._send_limit(0)
            self.ms = 0

    def _send_limit(self, ms: int) -> None:
        if self.ms:
            self.recorder.stream.send(r.TIMEOUT, ms)
            self.recorder.stream.flush()


class Guard(plugin.Recorder):
    """The protections that Alone and Together share. `has_settings` means that the instructor has settings for pytest,
    `owner` tells the instructor's files from the project's, and `formats` adapts the tests of other graders."""

    def __init__(self, stream: Any, root: str, job: dict[str, Any]) -> None:
        super().__init__(stream, root, job)
        self.modules = list(job["sources"])
        self.sources = {os.path.join(root, path): each for path, each in job["sources"].items()}
        self.formats: Any = None
        if "formats" in job:
            from . import formats

            self.formats = formats.Bridge(self, root, job["formats"])
        # A format collects these modules itself, and such a path may be that of a student's file.
        own = job["formats"]["own"] if self.formats else ()
        self.owner = tampering.Owner(root, [path for path in self.modules if path not in own], job["given"]["files"])
        self.notes: list[str] = job["formats"]["notes"] if self.formats else []  # not sent yet
        self.codes: list[str] = []  # of those notes, see proto/base/message.h
        self.has_settings = job["given"]["has_settings"]
        self.named = [os.path.relpath(path, job["given"]["folder"] or ".") for path in self.modules]  # from the cwd
        self.arguments = list(job["args"]) + plugin.as_arguments(self.named)
        self.has_project_options = False  # the project's addopts has added arguments
        self.monitor = tampering.HookMonitor(self.owner, self.has_settings)
        # By (nodeid, phase): how the project tried to skip or xfail the test, or None.
        self.excuses: dict[tuple[str, str], str | None] = {}
        # The items that _is_foreign() has removed, kept so that their id() is not reused.
        self.foreign: list[pytest.Item] = []
        self.error: BaseException | None = None  # the exception of the phase that is reported next
        self.alarm = late.Alarm(root, job["given"]["import_ms"])
        self.titles = titles.Titles()
        self.helpers.append(self.titles)

    def _send_notes(self) -> None:
        """Sends the pending notes. Call it only while a module is current, since the node attributes them to one."""
        while self.notes:
            self.stream.send(r.WARNED, "", "Note", r.cut(self.notes.pop(0), r.MESSAGE_MAX), "", 0)
        while self.codes:
            self.stream.send(r.CODED, r.cut(self.codes.pop(0), r.BROKEN_MAX))

    def _report_missing(self, error: BaseException | None, nodeid: str | None = None) -> None:
        """`nodeid` is that of the failed test, or None for the import of a module or a conftest.py."""
        if error is None:
            return
        missing.report_imports(self.stream, self.owner, self.module, error)
        sought = missing.find_sought(self.owner.root[:-1], error)
        if sought:
            self.stream.send(r.SOUGHT, self._index(nodeid, r.CALL) + 1 if nodeid else 0, sought)

    def _tell_problem(self, report: Any) -> None:
        if report.failed:
            self._report_missing(self.collecting)
        super()._tell_problem(report)

    # Settings

    def _use_patterns(self, functions: Sequence[str], classes: Sequence[str]) -> None:
        for each in self.sources.values():
            each.find(functions, classes)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_load_initial_conftests(self, early_config: Any, parser: Any,
                                      args: list[str]) -> Generator[None, Any, None]:
        if self.has_settings:
            self._use_patterns(early_config.getini("python_functions"), early_config.getini("python_classes"))
        result = yield
        self._report_missing(result.excinfo and result.excinfo[1])
        self.has_project_options = not self.has_settings and list(args) != self.arguments
        if self.has_project_options:
            own_plugins.drop_unknown_options(early_config, parser, args)

    @pytest.hookimpl(tryfirst=True)
    def pytest_cmdline_main(self, config: Any) -> None:
        option = config.option
        if self.has_project_options:
            requested = config._parser.parse_known_args(self.arguments)
            for name in SELECTING_OPTIONS:
                if hasattr(option, name):
                    setattr(option, name, getattr(requested, name, None))
        super().pytest_cmdline_main(config)
        plugin.run_all_in_order(option, keeps_seeds=False)
        config.args = list(self.named)

    @pytest.hookimpl(tryfirst=True)
    def pytest_configure(self, config: pytest.Config) -> None:
        for mark in {mark for each in self.sources.values() for marks in each.listed.values() for mark in marks}:
            if not self.has_settings:
                config.addinivalue_line("markers", mark + ": of the instructor's tests")

    # Collection

    def _unignore(self, path: str) -> Generator[None, Any, None]:
        result = yield
        if path in self.sources or any(module.startswith(path + os.sep) for module in self.sources):
            result.force_result(False)
        elif self._ignores(path):
            result.force_result(True)

    if plugin.MAJOR < 7:
        @pytest.hookimpl(hookwrapper=True, tryfirst=True)
        def pytest_ignore_collect(self, path: Any) -> Iterator[None]:
            yield from self._unignore(str(path))
    else:
        @pytest.hookimpl(hookwrapper=True, tryfirst=True)
        def pytest_ignore_collect(self, collection_path: Any) -> Iterator[None]:  # type: ignore[misc]
            yield from self._unignore(str(collection_path))

    @pytest.hookimpl(tryfirst=True)
    def pytest_collectreport(self, report: Any) -> None:
        """Turns a module's skip into a failure if the project's code raised it. The instructor's code may skip."""
        where = self.owner.find_project(self.collecting) if report.outcome == "skipped" else None
        if where:
            report.outcome = "failed"
            report.longrepr = "the code of the project skips it at %s: %s" % (where, self.collecting)
        super().pytest_collectreport(report)
        if report.failed and getattr(self, "collector", 0) != together.NO_MODULE:
            self._send_notes()

    @pytest.hookimpl(tryfirst=True)
    def pytest_itemcollected(self, item: pytest.Item) -> None:
        super().pytest_itemcollected(item)
        self.monitor.accept(item)

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection(self, session: pytest.Session) -> None:
        self.monitor.begin(session.config)

    def pytest_deselected(self, items: Iterable[pytest.Item]) -> None:
        if self.monitor.trusted:
            super().pytest_deselected(items)

    def _is_foreign(self, item: pytest.Item) -> bool:
        """Whether an item must not be reported here: a test of the project, or of the file's other part, if it has a
        visible and a hidden one."""
        return bool(self.formats and not self.formats.frame.is_in_part(item)) or self._is_projects(item)

    def _is_projects(self, item: pytest.Item) -> bool:
        """Whether a star import or a plugin of the project has added the test."""
        if self.formats and self.formats.is_case(item):
            return False
        name = item.nodeid.split("::", 1)[-1].split("[", 1)[0]
        home = self.sources.get(plugin.path_of(item))
        if home and name in home.listed:
            return False
        function = getattr(item, "function", None)
        code = getattr(getattr(function, "__wrapped__", function), "__code__", None)
        if code:
            return self.owner.is_projects(code.co_filename)
        path = getattr(sys.modules.get(type(item).__module__), "__file__", None) or ""
        return not self.has_settings and not self.owner.is_given(path)

    def _end_collection(self, session: pytest.Session) -> None:
        self.alarm.stop()
        self.monitor.disable_outcome_hooks(session.config)
        if self.formats:
            self.formats.frame.order = [item for item in self.formats.frame.order if not self._is_projects(item)]
        for items in (session.items, self.seen):
            self.foreign += [item for item in items if self._is_foreign(item)]
            items[:] = tampering.list_removed(items, self.foreign)

    # Running

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, item: pytest.Item, call: Any) -> Iterator[None]:
        errors = [call.excinfo and call.excinfo.value]
        yield from super().pytest_runtest_makereport(item, call)
        errors.append(call.excinfo and call.excinfo.value)  # a unittest's exception is set only by now
        self.error = errors[-1]
        self.excuses[item.nodeid, call.when] = self.monitor.explain(item, errors)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: Any) -> None:
        self.titles.restore(report)
        if report.nodeid not in self.indexes:
            return
        self._send_notes()
        excuse = self.excuses.get((report.nodeid, report.when))
        if excuse and (report.outcome == "skipped" or hasattr(report, "wasxfail")):
            report.outcome, report.longrepr = "failed", excuse
            if hasattr(report, "wasxfail"):
                del report.wasxfail
        if report.failed:
            self._report_missing(self.error, report.nodeid)
        self.error = None
        super().pytest_runtest_logreport(report)


class Alone(Guard):
    def __init__(self, stream: Any, root: str, job: dict[str, Any]) -> None:
        super().__init__(stream, root, job)
        self.source = self.sources[self.path]

    def _use_patterns(self, functions: Sequence[str], classes: Sequence[str]) -> None:
        super()._use_patterns(functions, classes)
        if not self.known:
            self.source.tell(self.stream)

    def _find_gone(self, kept: list[pytest.Item]) -> list[pytest.Item]:
        return tampering.list_removed(self.seen, kept)

    def _tell_gone(self, item: pytest.Item, index: int, done: bool) -> None:
        """Reports a collected test that will not run: as removed if it was properly deselected, or else as failed."""
        if id(item) in self.deselected:
            self.stream.send(r.REMOVED, index)
        elif not done:
            self._fail(index, self.monitor.name_culprit(item) + " removes it")

    def _fail(self, index: int, message: str) -> None:
        for when, outcome, text in ((r.SETUP, r.FAILED, message), (r.TEARDOWN, r.PASSED, "")):
            self.stream.send(r.PHASE, index, when, outcome, 0, r.cut(text, r.MESSAGE_MAX), "", "", "", 0)


class Together(Guard, together.Recorder):
    """Runs several modules. A test that the project removes gets no result here, so the node runs its module again
    alone, where the cause is reported."""

    def __init__(self, stream: Any, root: str, job: dict[str, Any]) -> None:
        super().__init__(stream, root, job)
        self.unsent_sources = dict(enumerate(self.sources.values()))
        self.excused: dict[int, list[str]] = {}  # by module: the ids that trusted code has deselected

    def _enter_stage(self, position: int, stage: int) -> None:
        super()._enter_stage(position, stage)
        if position in self.unsent_sources:
            self.unsent_sources.pop(position).tell(self.stream)

    @pytest.hookimpl(trylast=True)
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        if self.counted:
            return
        self._end_collection(session)
        for item in tampering.list_removed(self.seen, session.items):
            if id(item) in self.deselected:
                self.excused.setdefault(self._position_of_item(item), []).append(item.nodeid)
        super().pytest_collection_finish(session)

    def _find_gone(self, kept: list[pytest.Item]) -> list[pytest.Item]:
        return [item for item in tampering.list_removed(self.seen, kept) if id(item) not in self.deselected]

    def _announce_found(self, position: int) -> None:
        """Also announces the properly deselected tests, as removed. The node would fail a function that is in the
        source but has no test."""
        super()._announce_found(position)
        first = self.counts[position]
        self._announce_tests(position, self.excused.pop(position, []))
        for index in range(first, self.counts[position]):
            self.stream.send(r.REMOVED, index)
