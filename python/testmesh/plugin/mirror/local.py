"""Runs on this machine the tests for which the mesh has no valid result, as the last step of mirror mode.

Single tests have the marker mesh_local, a skip mark that holds on one side only, or skip themselves on the mesh.
A module runs here whole and in order if it needs something that only this machine has. The mesh passes its reasons as
warnings of special categories (runner/harness/handback.py). Under `--dist loadgroup`, a test takes its unit with it
(units.py). Each test runs here at most once, and that run counts.
"""

from __future__ import annotations

import functools
import re
import time
from collections import Counter, defaultdict
from pathlib import Path
from typing import TYPE_CHECKING, Callable, Iterator, Optional

import pytest

from testmesh.plugin import verdict
from testmesh.plugin.declared import find_settings_folder, read_settings
from testmesh.plugin.early_failures import is_failure
from testmesh.plugin.ini import without_comment
from testmesh.plugin.mirror.excuse import SKIP, TIED, describe_missed, excuse_of, explain_sign
from testmesh.plugin.mirror.missed import Missed, read_field
from testmesh.plugin.mirror.serial import SERVED
from testmesh.plugin.mirror.totals import Totals
from testmesh.plugin.mirror.units import find_followers
from testmesh.plugin.mode import join_names
from testmesh.plugin.remote import Remote
from testmesh.plugin.verdict import Record

if TYPE_CHECKING:
    from testmesh.plugin.mirror.parallel import Parallel

Pair = tuple[pytest.Item, Optional[Record]]  # a test with its result from the mesh

MARKER = "mesh_local"
MARKED = f"it has the marker {MARKER}"
LONE = "it skipped itself on the mesh"
ABSOLUTE_PATH = re.compile(r"""(?<![^\s'"(=])(/|[A-Z]:\\|\.\.\.)\S*""")  # also as shorten_reason() abbreviates it
REASON_MAX, REASONS_MAX = 200, 10  # characters of the reason for a skip, and reasons in a note
NOTABLE_S, NOTABLE_SHARE = 1, 0.1  # of the time that tests take here
ADVICE_S, ADVICE_SHARE = 10, 0.5  # the length of a run, and its local part, above which workers are advised
REASON, WARNING, NOTE = "testmesh.reason", "testmesh.warning", "testmesh.note"  # categories of the mesh's warnings
MODULE = "testmesh.module"
# The limits of a node other than time, with the option that raises each.
LIMITS = {"memory": "memory", "processes": "processes", "file": "file-size", "tmp": "disk", "inodes": "disk",
          "output": "output"}


def why_not_local(config: pytest.Config) -> str | None:
    """Returns why tests without the marker must not run here, or None. A test that expects a server of the mesh, such
    as a database, could damage a real one."""
    if config.option.mesh_no_local:
        return "--mesh-no-local is given"
    services = read_settings(find_settings_folder(config), "testmesh").get("services", "")
    named = re.findall(r"\w+", without_comment(services).lower())
    if config.option.mesh_service or set(named) - {"none"}:
        return "the run names a service of the mesh"
    return None


def name_permission(config: pytest.Config) -> str:
    """Returns the key "local" of withheld.json."""
    return "forbidden" if config.option.mesh_no_local else "service" if why_not_local(config) else "allowed"


def shorten_reason(text: str) -> str:
    """Returns the part of a skip's reason that does not depend on the machine's temporary folders or addresses."""
    line = re.sub(r"\ASkipped(: |\Z)", "", text).strip().partition("\n")[0]
    return re.sub(r"\S*pytest-\d+\S*|0x[0-9a-f]{6,}", "...", line)[:REASON_MAX]


def is_same_reason(first: str, second: str) -> bool:
    """Absolute paths do not count, because the mesh has another home folder and interpreter."""
    return ABSOLUTE_PATH.sub("", first) == ABSOLUTE_PATH.sub("", second)


def describe_standing_skips(reasons: dict[str, str]) -> str:
    """`reasons` are by the id of the test."""
    counts = Counter(reasons.values()).most_common()
    lines = [f"these tests skipped themselves on the mesh, and were not tried here: {join_names(reasons)}"]
    lines += [f"{count:6} {reason or 'without a reason'}" for reason, count in counts[:REASONS_MAX]]
    if rest := sum(count for _, count in counts[REASONS_MAX:]):
        lines.append(f"{rest:6} for other reasons, which -rs lists")
    return "\n".join(lines)


class LocalRunner:
    def __init__(self, remote: Remote, totals: Totals, parallel: Parallel) -> None:
        self.remote, self.totals, self.parallel = remote, totals, parallel
        self.reasons: dict[str, str] = {}  # why the mesh handed back a test or collector, by its id
        self.modules: dict[str, str] = {}  # why a module runs here whole, by its id
        self.ids: dict[Path, str] = {}  # of modules
        self.missed = Missed(remote.config, remote.translator.localise)
        self.skipped: dict[str, str] = {}  # the reasons of the tests that skipped themselves on the mesh, and run here
        self.skipped_twice: set[str] = set()  # those that skip here for the same reason
        self.skipped_here: set[str] = set()
        self.has_only_skipped = True  # every test that has ended here is in `skipped_twice`
        self.refusals: dict[int, str] = {}  # the error messages of the tests that must not run here, by their id()
        self.kept: set[int] = set()  # the id() of the tests that are not sent, because their unit runs here

    def keep_groups_here(self, items: list[pytest.Item]) -> None:
        """Called before the tests are sent. A unit stays here if one of its tests is marked, or its file not sent."""
        layout, notes = self.remote.layout, self.remote.summary.notes
        is_sent = functools.cache(lambda path: layout.name(path) in layout.files)
        followers = find_followers(self.remote, items,
                                   lambda item: item.get_closest_marker(MARKER) or not is_sent(item.path))
        prohibition = why_not_local(self.remote.config)
        self.kept = set() if prohibition else set(map(id, followers))
        if followers and prohibition:
            notes += {f"these tests ran without the local tests of their xdist_group, because {prohibition}: "
                      + join_names(item.nodeid for item in followers)}.difference(notes)

    def flags_of(self, item: pytest.Item) -> str | None:
        """Returns a test's skip or xfail flag ("" for neither) for the mesh, or None if the test must run here."""
        return None if item.get_closest_marker(MARKER) or id(item) in self.kept else excuse_of(item)

    def take_warnings(self) -> list[tuple[str, str]]:
        """Separates the harness's messages from the warnings of the tests, before those are reported. Returns the kind
        ("variable" or "file") and the name of each withheld thing that pytest's start-up has used."""
        warnings, summary = self.remote.results.warnings, self.remote.summary
        uses = []
        for record in warnings:
            if record["category"] == REASON:
                self.reasons[record.get("test", "")] = record["message"]
            elif record["category"] == MODULE:
                self.modules.setdefault(record["module"], record["message"])
            elif record["category"] == WARNING and record["path"]:
                uses.append(record["path"].partition(" ")[::2])
            elif record["category"] in (WARNING, NOTE):
                summary.notes.append(record["message"])
        warnings[:] = [record for record in warnings if record["category"] not in (REASON, MODULE, WARNING, NOTE)]
        for project in self.remote.results.document.get("projects", {}).values():
            codes = project.get("note_codes") or [None] * len(project["notes"])
            project["note_codes"] = [code for code in codes if code != "left-to-caller"]
            project["notes"] = [note for note, code in zip(project["notes"], codes) if code != "left-to-caller"]
        return uses

    def take_limits(self) -> None:
        """Moves the modules here that have failed at a limit of the node, and drops the errors that say so."""
        remote = self.remote
        modules = dict(verdict.modules(remote.results.document))
        for path, module in list(modules.items()):
            name = (module.get("limit") or {}).get("name")
            if name in LIMITS and module.get("outcome") != "passed" and not (why_not_local(remote.config) or
                                                                             remote.is_cut_short):
                self.modules[remote.layout.local_id(path)] = (
                    f"it reached the node's limit on {name} (the operator raises it with --module-{LIMITS[name]})")
                remote.faults = [fault for fault in remote.faults if not fault.message.startswith(path + ": ")]

    def has_too_few_failures(self) -> bool:
        """Whether the failures on the mesh that count here leave --maxfail unreached."""
        failures = list(filter(is_failure, self.remote.results.tests))
        moved = {record["module"] for record in failures if self.missed.find(record)}
        maxfail = self.remote.config.getoption("maxfail", 0)
        return not maxfail or sum(record["module"] not in moved for record in failures) < maxfail

    def _follow_sign(self, item: pytest.Item, record: Record) -> None:
        if name := self.missed.find(record):
            reason = explain_sign(is_failure(record), describe_missed(name))
            self.modules.setdefault(self._module_of(item), "it " + reason)

    def withdraw(self, pairs: list[Pair]) -> list[Pair]:
        """Takes the results away from the tests that run here."""
        remote, results = self.remote, [(item, record) for item, record in pairs if record]
        skips = [(item, record) for item, record in results
                 if record["outcome"] == "skipped" and excuse_of(item) != SKIP]
        goes_on = not remote.is_cut_short and not remote.journals.exits
        may_try = skips and not why_not_local(remote.config) and goes_on and self.has_too_few_failures()
        for item, record in skips if may_try else ():
            self._follow_sign(item, record)
        for item, record in results:
            if is_failure(record) and not remote.is_cut_short:
                self._follow_sign(item, record)
        if remote.is_cut_short:
            moved = {id(item) for item, record in results if is_failure(record) and self.missed.find(record)}
            tied = self._find_tied(pairs, moved)
        else:
            is_complete = not remote.faults and not remote.was_stopped()  # otherwise some tests run nowhere
            moved = {id(item) for item, record in pairs
                     if self._is_whole(item) or (not record and (is_complete or self._find_reason(item)))}
            tied = self._find_tied(pairs, moved)
            self.reasons.update((item.nodeid, "it " + TIED) for item, _ in pairs if id(item) in tied)
        moved |= tied
        standing = {}
        for item, record in skips:
            if id(item) in tied and not remote.is_cut_short:
                continue
            reason = shorten_reason(remote.translator.localise(record.get("message", "")))
            # The fixtures of a served test would look for its server here, and could damage a real one.
            if may_try and (self._module_of(item) in self.modules or not any(read_field(record, SERVED))):
                self.skipped[item.nodeid] = reason
            else:
                standing[item.nodeid] = reason
        if standing:
            remote.summary.notes.append(describe_standing_skips(standing))
        if remote.is_cut_short:
            return [(item, None if record and is_failure(record) and id(item) in moved else record)
                    for item, record in pairs]
        self.reasons.update(dict.fromkeys(self.skipped, LONE))
        return [(item, None if item.nodeid in self.skipped or id(item) in moved else record) for item, record in pairs]

    def _find_tied(self, pairs: list[Pair], moved: set[int]) -> set[int]:
        """Returns the tests that follow the `moved` ones here. Both are given by their id()."""
        items = [] if why_not_local(self.remote.config) else [item for item, _ in pairs]
        return set(map(id, find_followers(self.remote, items, lambda item: id(item) in moved)))

    def _module_of(self, item: pytest.Item) -> str:
        if item.path not in self.ids:
            self.ids[item.path] = self.remote.layout.local_id(self.remote.layout.name(item.path))
        return self.ids[item.path]

    def _find_reason(self, item: pytest.Item) -> str | None:
        if item.get_closest_marker(MARKER):
            return MARKED
        if id(item) in self.kept:
            return "it " + TIED
        reasons = (self.reasons.get(node.nodeid) for node in reversed(item.listchain()))
        return self.modules.get(self._module_of(item)) or next(filter(None, reasons), None)

    def run(self, session: pytest.Session, items: list[pytest.Item], why_missing: Callable[[pytest.Item], str]) -> None:
        """Runs the items as pytest's loop does. After an error outside of the tests on the mesh, it runs only the items
        that are marked or were handed back."""
        items = [item for item in items if not self.remote.faults or self._find_reason(item)]
        prohibition = why_not_local(session.config)
        reasons = {id(item): self._find_reason(item) or why_missing(item) for item in items}
        self.refusals = {id(item): (f"The test cannot run on the mesh, because {reasons[id(item)]}.\n"
                                    f"It runs here only with the marker {MARKER}, because {prohibition}.")
                         for item in items if prohibition and self.flags_of(item) not in (None, SKIP)}
        ran: dict[str, set[str]] = {}  # the ids of tests and modules, by reason
        seconds: dict[str, float] = defaultdict(float)  # by reason
        unmarked: list[pytest.Item] = []  # the tests that run here without the marker, and that no mark skips

        def count(item: pytest.Item) -> None:
            reason = reasons[id(item)]
            if id(item) in self.refusals:
                self.totals.refused += 1
                return
            is_whole = reason != MARKED and self._is_whole(item)
            ran.setdefault(reason, set()).add(self._module_of(item) if is_whole else item.nodeid)
            self.totals.here += 1
            if self.flags_of(item) not in (None, SKIP):
                unmarked.append(item)

        def run_each() -> Iterator[pytest.Item]:
            own = [item for item in items if id(item) in self.refusals or not self.parallel.count]
            for item, following in zip(own, [*own[1:], None]):
                count(item)
                item.config.hook.pytest_runtest_protocol(item=item, nextitem=following)
                yield item
            if self.parallel.count:
                for item in self.parallel.run([item for item in items if id(item) not in self.refusals],
                                              self._is_whole):
                    count(item)
                    yield item

        session.config.pluginmanager.register(self)
        try:
            begin = time.monotonic()
            for item in run_each():
                seconds[reasons[id(item)]] += time.monotonic() - begin
                begin = time.monotonic()
                if session.shouldfail:
                    raise session.Failed(session.shouldfail)
                if session.shouldstop:
                    raise session.Interrupted(session.shouldstop)
        finally:
            self._sum_up(ran, seconds)
            self._check_moves(unmarked)

    def _is_whole(self, item: pytest.Item) -> bool:
        return self._module_of(item) in self.modules

    def _check_moves(self, items: list[pytest.Item]) -> None:
        """Fails the run if a suite that needs one process ran in two. `items` have run here without the marker."""
        on_mesh = {nodeid.partition("::")[0] for nodeid in self.remote.replayed}
        moved = {item.nodeid.partition("::")[0] for item in items if item.nodeid not in self.skipped_here} - on_mesh
        if self.remote.wants_one_process and on_mesh and moved:
            self.remote.summary.faults.append(verdict.Fault(
                "the suite did not run in one process, because these modules ran here after the others; send what "
                "they need with --mesh-include or --mesh-env, or, if their order does not matter, mark them "
                f"{MARKER}: {join_names(moved)}"))

    def _sum_up(self, ran: dict[str, set[str]], seconds: dict[str, float]) -> None:
        summary = self.remote.summary
        if unskipped := ran.pop(LONE, set()) - self.skipped_twice:
            summary.notes.append("these tests skipped themselves only on the mesh, or here for another reason, and ran "
                                 "here without their modules; if they need the other tests, mark the modules "
                                 f"{MARKER}: {join_names(unskipped)}")
        for reason, ids in ran.items():
            lines = summary.facts if reason == MARKED else summary.notes
            lines.append(f"ran here, because {reason}: {join_names(ids)}")
        here_s, all_s = sum(seconds.values()), time.monotonic() - self.remote.begin
        if here_s > max(NOTABLE_S, all_s * NOTABLE_SHARE):
            cause = max(seconds, key=seconds.__getitem__).partition("; ")[0]
            summary.notes.append(f"the suite ran here for {here_s:.0f} of {all_s:.0f} s, mainly because {cause}")
        could_divide = self.totals.here > 1 and not self.remote.wants_one_process
        if all_s > ADVICE_S and here_s > all_s * ADVICE_SHARE and could_divide and not self.parallel.is_wanted:
            summary.notes.append("if the local tests can run at the same time, --mesh-local-parallel with "
                                 "pytest-xdist's -n shortens the run")

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """While the tests here have only repeated their skips, the teardowns on the mesh count instead of theirs: here
        a shared fixture ends without its other tests."""
        is_skip = report.skipped and not hasattr(report, "wasxfail") and not hasattr(report, "context")  # no subtest
        reason = report.longrepr[2] if isinstance(report.longrepr, tuple) else ""
        if is_skip:
            self.skipped_here.add(report.nodeid)
        if is_skip and report.nodeid in self.skipped and \
                is_same_reason(self.skipped[report.nodeid], shorten_reason(reason)):
            self.skipped_twice.add(report.nodeid)
        if report.when == "teardown":
            self.has_only_skipped &= report.nodeid in self.skipped_twice
            if report.failed and self.has_only_skipped:
                report.outcome, report.longrepr = "passed", None

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        """Fails a refused test before any fixture runs, and before pytest reads an xfail mark that would excuse
        that."""
        if id(item) in self.refusals:
            pytest.fail(self.refusals[id(item)], pytrace=False)
