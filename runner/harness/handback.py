"""Hands the tests that cannot run faithfully on the mesh back to the caller, `pytest --mesh`, which runs them itself.

In mirror mode the caller lists the files, packages and variables that it has withheld, and observer.py notices each use
of one. A test is aborted at its first use and gets no result. So it takes no path that it would not take on the
caller's machine, and leaves no wrong value in a cache or a module. The next test that needs the value repeats the use.
A test that fails after a sign from outside (signs.py) is handed back, too, and so is one that skips itself after a
failed connection. In all cases the caller runs the whole module, so its remaining tests are not run here.
Neither are the tests of other modules that an xdist_group ties to them.

If pytest's start-up uses a file or a variable, no test runs, and the caller ends with an error. Any other use that
belongs to no test causes only a warning.

A missing path or program is a sign only if the caller has it. The key "present" of withheld.json lists those that it
is known to have. Others go into the test's report, and the caller looks.

The key "local" of withheld.json says what the caller can do: "allowed", "forbidden" (--mesh-no-local; a test that is
handed back is an error) or "service" (likewise, but variables only warn).

Reasons, warnings and notes are sent as warnings of special categories, which plugin/mirror/local.py reads. The warning
of a use by the start-up has "KIND NAME" in place of a path.
"""
from __future__ import annotations

import contextlib
import errno
import json
import os
import shlex
import sys
import traceback
from _thread import get_ident
from os import getpid  # bound now: a suite may replace the name in `os`
from typing import Any, Generator, Iterator

import pytest

from testmesh.plugin.mirror import excuse, serial

from . import neighbours, observer, plugin, records, services, signs

Wrapper = Generator[None, Any, None]

REASON, WARNING, NOTE = "testmesh.reason", "testmesh.warning", "testmesh.note"
MODULE = "testmesh.module"  # a REASON that holds for the test's whole module
MISSED_MAX = 200  # names in a report; more count as a sign without a look
CUT_SHORT_MAX = 5  # modules that a failure names
USES = {"file": "uses {0}, which is not sent (--mesh-include sends it)",
        "package": "imports {0}, which is left out on the mesh",
        "git": "uses the project's git history, which is not sent",
        "variable": "reads the variable {0}, which is not sent (--mesh-env {0} sends it)"}
SENDERS = {"file": "--mesh-include", "variable": "--mesh-env"}
START_UP = ("pytest's start-up uses {0}, which is not sent ({1}={0} sends it, and --mesh-unneeded={0} declares that "
            "the tests do not need it)")


def to_callers_path(name: str) -> str:
    """Converts the uploaded name of a file outside of the project back to a relative path such as ../lib/a.py."""
    top, *parts = name.split("/")
    return "/".join(".." if part == "_" else part for part in parts) if top == plugin.OUTSIDE else name


def place_beside(root: str, names: list[str]) -> None:
    """Makes files that were sent from the folder above the project appear there. `names` are relative to that
    folder."""
    for name in names:
        target = os.path.join(os.path.dirname(root), name)
        with contextlib.suppress(OSError):  # an earlier interpreter of this job has done it
            os.makedirs(os.path.dirname(target), exist_ok=True)
            os.link(os.path.join(root, plugin.OUTSIDE, "_", name), target)


def make_empty_folders(root: str, listed: dict[str, Any]) -> None:
    """Creates the caller's folders that have no files. The caller lists them as withheld, too."""
    for name in listed.get("empty", ()):
        with contextlib.suppress(OSError):
            os.makedirs(os.path.join(root, name), exist_ok=True)
    made = {name for name in listed.get("empty", ()) if os.path.isdir(os.path.join(root, name))}
    listed["files"] = [name for name in listed.get("files", ()) if name not in made]


def complete_project(root: str) -> dict[str, Any]:
    """Adds the files and folders that an upload cannot hold, and returns the content of withheld.json."""
    with open(os.path.join(root, plugin.MIRROR, "withheld.json"), encoding="utf-8") as file:
        listed: dict[str, Any] = json.load(file)
    place_beside(root, listed.get("beside", []))
    make_empty_folders(root, listed)
    return listed


def lacks_module(skip: BaseException) -> bool:
    return any(frame.f_code.co_name == "importorskip" for frame, _ in traceback.walk_tb(skip.__traceback__))


def explain_failure(report: Any, text: str) -> None:
    if hasattr(report.longrepr, "addsection"):
        report.longrepr.addsection("mesh", text)
    else:
        report.sections.append(("mesh", text))


def list_fixtures(item: pytest.Item) -> Iterator[Any]:
    """Yields the fixtures that a test has got so far, and those that it declares, whose set-up may have failed."""
    request = getattr(item, "_request", None)
    yield from getattr(request, "_fixture_defs", {}).values()
    for declared in getattr(request, "_arg2fixturedefs", {}).values():
        yield from declared or ()  # pytest 7 has None for `request`


class Handback:
    """A pytest plugin that works with `recorder`, the plugin that sends the results to the node. It also delivers the
    sentences in job["warnings"] and job["notes"]."""

    def __init__(self, root: str, job: dict[str, Any], recorder: Any) -> None:
        self.recorder = recorder
        self.texts = {WARNING: job.setdefault("warnings", []), NOTE: job.setdefault("notes", [])}
        self.warned: set[str] = set()
        self.is_starting = True  # the loop over the tests has not begun
        self.start_up_uses: dict[str, str] = {}  # "KIND NAME", by the text of the warning
        self.delivered: dict[tuple[str, str], int] = {}  # how many texts were sent, by module and category
        self.main = getpid(), get_ident()
        self.uses: list[str] = []  # the reasons to hand back the current test or collector
        self.is_attributed = False  # that test or collector is running, so a use is attributed to it
        self.may_abort = False
        self.ends_shared = False  # the current test tears down a shared fixture
        self.tainted: dict[Any, str] = {}  # shared fixtures whose set-up used something withheld, with that use
        # Items that are handed back without their modules, as for a skip mark that holds on one side, with the reason.
        self.differing: dict[Any, str] = {}
        listed = complete_project(root)
        self.root = root
        self.is_served = bool(job["services"]) or os.path.isdir(os.path.join(root, services.KEPT))
        self.cut_short: dict[str, str] = {}  # the modules whose import has not finished here, with the reason
        self.local: str = listed.get("local", "service")
        self.signs = signs.Signs()
        self.module = ""  # the path of the current test or collector
        self.present: list[str] = listed.get("present", [])
        self.signs_of: dict[Any, signs.Found] = {}  # by test module and shared fixture
        self.test_signs: signs.Found = {}  # of the current test or collector
        self.import_signs: dict[str, signs.Found] = {}  # of the collector that first imported each module, by name
        self.graph = neighbours.ImportGraph(root)
        self.moved: dict[str, str] = {}  # the modules that the caller runs, with the reason
        self.moved_units: set[int] = set()  # as in tests.json
        # These describe the caller's terminal. FORCE_COLOR is not sent, since it would colour the stored results.
        self.harmless = {"FORCE_COLOR", *job.get("unusable", ())}
        listed["variables"] = [*listed.get("variables", ()), *job.get("unusable", ())]
        self.observer = observer.Observer(root, listed, self._on_use, self.signs)

    def _on_use(self, kind: str, name: str) -> None:
        """Records a use, and aborts the test if possible. The observer calls this from any thread."""
        name = to_callers_path(name)
        if self.is_starting and not self.is_attributed and kind in SENDERS and name not in self.harmless:
            text = START_UP.format(shlex.quote(name), SENDERS[kind])
            self.start_up_uses[text] = f"{kind} {name}"
            self._warn(text)
            return
        use = USES[kind].format(name)
        if not self.is_attributed or (kind == "variable" and self.local == "service"):
            self._warn("the suite " + use)
            return
        self.uses.append(use)
        if self.may_abort and (getpid(), get_ident()) == self.main:
            raise pytest.skip.Exception("it " + use, allow_module_level=True)

    def _take_signs(self) -> signs.Found:
        """Counts the signs since the last call for the current test and module, and returns them."""
        found = self.signs.take()
        self.signs_of.setdefault(self.module, {}).update(found)
        self.test_signs.update(found)
        return found

    def _enter(self, module: str) -> None:
        """Called before each test and collector."""
        if module != self.module or self.signs.may_have_news():
            self._take_signs()
        self.module, self.test_signs = module, {}

    def _warn(self, text: str) -> None:
        if text not in self.warned:
            self.warned.add(text)
            self.texts[WARNING].append(text)

    def _send(self, category: str, text: str, nodeid: str = "") -> None:
        name = records.cut(self.recorder.ids.of(nodeid, ""), records.ID_MAX)
        self.recorder.stream.send(records.WARNED, name, category, records.cut(text, records.MESSAGE_MAX),
                                  records.cut(self.start_up_uses.get(text, ""), records.ID_MAX), 0)

    def _deliver_texts(self, nodeid: str) -> None:
        """Sends the warnings and notes that the module of `nodeid` lacks; the node accepts them only for a module. Each
        module gets all of them, because one that is moved to another process loses its records from this one."""
        for category, texts in self.texts.items():
            key = nodeid.partition("::")[0], category
            for text in texts[self.delivered.get(key, 0):]:
                self._send(category, text)
                self.delivered[key] = self.delivered.get(key, 0) + 1

    def _attribute_uses(self, may_abort: bool) -> Generator[None, Any, Any]:
        """Wraps a hook in which the code of one test or collector runs."""
        self.is_attributed, self.may_abort = True, may_abort
        outcome = yield
        self.is_attributed = self.may_abort = False
        return outcome

    def pytest_addhooks(self) -> None:
        """Starts the observer. pytest calls this hook before it loads the project's plugins."""
        self.observer.install()

    # Collection

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_make_collect_report(self, collector: pytest.Collector) -> Wrapper:
        if plugin.is_folder(collector):  # its conftest.py counts for the whole suite
            self._enter("")
            yield
            return
        self.uses = []
        self._enter(plugin.path_of(collector))
        loaded = len(sys.modules)
        outcome = yield from self._attribute_uses(may_abort=True)
        if self._take_signs():
            names = filter(self.graph.is_in_project, list(sys.modules)[loaded:])
            self.import_signs.update(dict.fromkeys(names, self.test_signs.copy()))
        if not outcome.excinfo and not outcome.get_result().passed and isinstance(collector, pytest.Module) and \
                (self.uses or self.module in self.recorder.selection.with_tests):
            self.cut_short[self.module] = self.uses[0] if self.uses else "fails or skips itself only on the mesh"
            self.moved_units.update(self.recorder.selection.list_units(self.module))
        if self.uses and not outcome.excinfo:
            report = outcome.get_result()
            if report.passed:  # the abort was caught, so a module that other tests import may be affected
                self._warn("the suite " + self.uses[0])
            report.outcome, report.result = "skipped", []
            if self.local == "allowed":
                self.moved.setdefault(self.module, self.uses[0])
            report.longrepr = (plugin.path_of(collector), 1, "it " + self.uses[0])

    def report_uncollected(self, nodeid: str, message: str) -> None:
        """Replaces the result of a collector that was skipped, or that failed, only on the mesh."""
        if not self.uses or message != "it " + self.uses[0]:
            message = "the mesh cannot collect it (%s)" % message.partition("\n")[0]
        elif self.local == "allowed":
            self._send(MODULE, message, nodeid)
        self._send(REASON, message, nodeid)
        self._deliver_texts(nodeid)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Iterator[None]:
        """Compares the skip and xfail marks with those of the caller, which has evaluated them at the same point."""
        self.is_starting = False
        for item in session.items:
            on_caller, on_mesh = self.recorder.selection.flags_of(item), excuse.excuse_of(item)
            if on_caller != on_mesh:
                self.differing[item] = excuse.explain(on_caller, on_mesh)
        yield

    # Running

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Iterator[None]:
        self.uses, self.ends_shared = [], False
        self._enter(plugin.path_of(item))
        if self.local == "allowed" and self.recorder.selection.unit_of.get(item.nodeid) in self.moved_units:
            self.differing.setdefault(item, excuse.TIED)
        reason = ("follows a start-up that uses something that is not sent" if self.start_up_uses else
                  self.moved.get(self.module) or self.differing.get(item))
        if reason:
            self.uses.append(reason)
            item.add_marker(pytest.mark.skip(reason="it " + self.uses[0]))
        unset = set(self.observer.unset)
        yield
        self.observer.unset = unset
        self._deliver_texts(item.nodeid)

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_setup(self) -> Wrapper:
        yield from self._attribute_uses(may_abort=True)

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_call(self) -> Wrapper:
        yield from self._attribute_uses(may_abort=True)

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_teardown(self) -> Wrapper:
        """A teardown is never aborted, because later tests need the cleanup."""
        yield from self._attribute_uses(may_abort=False)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_fixture_setup(self, fixturedef: Any, request: Any) -> Wrapper:
        if fixturedef.scope == "function":
            yield
            return
        before = len(self.uses)
        self._take_signs()
        outcome = yield
        self.signs_of[fixturedef] = self._take_signs()
        for each in getattr(request, "_fixture_defs", {}).values():
            if each.argname in fixturedef.argnames:
                self.signs_of[fixturedef].update(self.signs_of.get(each, {}))
        self.tainted.pop(fixturedef, None)
        if self.uses[before:]:
            self.tainted[fixturedef] = self.uses[before]
        elif not outcome.excinfo:
            request.addfinalizer(self._end_shared)  # it runs before the fixture's own teardown

    def _end_shared(self) -> None:
        """The other tests of the fixture have their results, so a use in its teardown can only be reported."""
        self.ends_shared = True
        if not self.may_abort:  # otherwise a test's set-up is replacing the fixture for another parameter
            self.is_attributed = False

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, item: pytest.Item, call: pytest.CallInfo[None]) -> Wrapper:
        outcome = yield
        self._inherit_uses(item)
        if call.excinfo and isinstance(call.excinfo.value, OSError) and call.excinfo.value.errno == errno.EXDEV:
            self.uses.append("moves or links a file between two file systems of the sandbox")
        if call.excinfo and not self.uses and not outcome.excinfo:
            self._judge_by_signs(item, outcome.get_result(), call.excinfo.value)
        if self.uses and not outcome.excinfo:
            self._hand_back(item, outcome.get_result())
        elif self.cut_short and not outcome.excinfo and outcome.get_result().failed:
            explain_failure(outcome.get_result(), "\n".join(
                "In this process, the import of %s was cut short, because it %s." % (path[len(self.root) + 1:], why)
                for path, why in list(self.cut_short.items())[:CUT_SHORT_MAX]))

    def takes_exit(self, item: pytest.Item, report: Any, error: BaseException) -> bool:
        """Hands back a test whose pytest.exit() may be due to the mesh, and returns whether it has. Any sign counts:
        once the suite has stopped, it is too late for the caller to look for a missing path."""
        self._inherit_uses(item)
        if self.local == "allowed":
            self.signs.add_error(error)
            self._take_signs()
            self.uses += [excuse.explain_sign(True, sign) for sign in self._gather_signs(item, with_module=True)]
        if self.uses:
            self._hand_back(item, report)
        return bool(self.recorder.withdrawn == item.nodeid)

    def _inherit_uses(self, item: pytest.Item) -> None:
        if self.tainted and not self.uses:
            self.uses += [self.tainted[fixture] for fixture in list_fixtures(item) if fixture in self.tainted]

    def _gather_signs(self, item: pytest.Item, with_module: bool) -> signs.Found:
        fixtures = list(list_fixtures(item))
        groups = [self.signs_of[self.module] if with_module else self.test_signs, *map(self.signs_of.get, fixtures)]
        if with_module and self.import_signs:
            names = [getattr(getattr(item, "module", None), "__name__", ""),
                     *(getattr(fixture.func, "__module__", None) or "" for fixture in fixtures)]
            groups += map(self.import_signs.get, sorted(self.graph.reach(names)))
        return {sign: name for group in groups if group for sign, name in group.items()}

    def _judge_by_signs(self, item: pytest.Item, report: Any, error: BaseException) -> None:
        """The caller decides on a test that skips itself without a failed connection, unless it may run none."""
        is_skip = report.skipped and not hasattr(report, "wasxfail") and \
            self.recorder.selection.flags_of(item) != excuse.SKIP
        counts = report.failed or (is_skip and self.local == "forbidden")
        if not counts and not is_skip:
            return
        self.signs.add_error(error)
        self._take_signs()
        found = self._gather_signs(item, with_module=counts)
        missed = list(filter(None, found.values()))
        if self.local == "allowed" and 0 < len(missed) <= MISSED_MAX:
            setattr(report, serial.MISSED, missed)
            found = {sign: name for sign, name in found.items() if not name or name in self.present}
        lacks_server = signs.CONNECTION in found and not (is_skip and lacks_module(error))
        if is_skip and self.is_served and not lacks_server:
            setattr(report, serial.SERVED, True)
        # The other tests of a served module need the mesh's database, so the caller tries this one alone.
        moves = lacks_server and self.local == "allowed" and not self.is_served
        sign = next(iter(found), "") if counts else signs.CONNECTION if moves else ""
        if sign and (self.local == "allowed" or is_skip):
            self.uses.append(excuse.explain_sign(report.failed, sign))
        elif sign:
            explain_failure(report, "Before this failure, %s; %s." % (sign, excuse.CURES))

    def _hand_back(self, item: pytest.Item, report: Any) -> None:
        reason = "it " + self.uses[0]
        if self.recorder.withdrawn != item.nodeid:
            if not self.recorder.withdraw(item.nodeid):
                self._warn("the suite " + self.uses[0])
                return
            self._send(REASON, reason, item.nodeid)
            selection = self.recorder.selection
            if self.local == "allowed" and item not in self.differing and self.module not in self.moved:
                self.moved[self.module] = self.uses[0]
                self.moved_units.update(selection.list_units(self.module))
                self._send(MODULE, reason, item.nodeid)
            if item.nodeid in selection.unit_of and item.get_closest_marker("xdist_group") and \
                    selection.flags_of(item) != excuse.SKIP:
                self.moved_units.add(selection.unit_of[item.nodeid])
        if report.failed:
            if self.ends_shared:  # the caller may not repeat this error
                self._warn("a shared fixture's teardown may have failed on the mesh: " + plugin._explain(report)[0])
            # The failure must not count for --maxfail.
            report.outcome, report.longrepr = "skipped", (plugin.path_of(item), 1, reason)
