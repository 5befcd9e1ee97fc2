"""Runs on this machine the tests for which the mesh has no valid result, as the last step of mirror mode.

Single tests have the marker mesh_local, or a skip mark that holds on one side only. A module runs here whole and in
order if it needs something that only this machine has. The mesh passes its reasons as warnings of special categories
(runner/harness/handback.py).
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Callable, Optional

import pytest

from testmesh.plugin import released, verdict
from testmesh.plugin.declared import find_settings_folder, read_settings
from testmesh.plugin.ini import without_comment
from testmesh.plugin.mirror import trial
from testmesh.plugin.mirror.excuse import SKIP, excuse_of
from testmesh.plugin.mirror.totals import Totals
from testmesh.plugin.mode import join_names
from testmesh.plugin.remote import Remote
from testmesh.plugin.verdict import Record

Pair = tuple[pytest.Item, Optional[Record]]  # a test with its result from the mesh

MARKER = "mesh_local"
MARKED = f"it has the marker {MARKER}"
REASON, WARNING, NOTE = "testmesh.reason", "testmesh.warning", "testmesh.note"  # categories of the mesh's warnings
MODULE = "testmesh.module"
# The limits of a node other than time, with the option that raises each.
LIMITS = {"memory": "memory", "processes": "processes", "file": "file-size", "tmp": "disk", "inodes": "disk",
          "output": "output"}


def flags_of(item: pytest.Item) -> str | None:
    """Returns a test's skip or xfail flag ("" for neither) for the mesh, or None if the test must run here."""
    return None if item.get_closest_marker(MARKER) else excuse_of(item)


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


class LocalRunner:
    def __init__(self, remote: Remote, totals: Totals) -> None:
        self.remote, self.totals = remote, totals
        self.reasons: dict[str, str] = {}  # why the mesh handed back a test or collector, by its id
        self.modules: dict[str, str] = {}  # why a module runs here whole, by its id
        self.ids: dict[Path, str] = {}  # of modules
        self.refusal = ""  # if the current test must not run here, its error message

    def take_warnings(self) -> None:
        """Separates the harness's messages from the warnings of the tests, before those are reported."""
        warnings, summary = self.remote.results.warnings, self.remote.summary
        for record in warnings:
            if record["category"] == REASON:
                self.reasons[record.get("test", "")] = record["message"]
            elif record["category"] == MODULE:
                self.modules.setdefault(record["module"], record["message"])
            elif record["category"] == WARNING:
                summary.warn(record["message"])
            elif record["category"] == NOTE:
                summary.notes.append(record["message"])
        warnings[:] = [record for record in warnings if record["category"] not in (REASON, MODULE, WARNING, NOTE)]
        for project in self.remote.results.document.get("projects", {}).values():
            codes = project.pop("note_codes", None) or map(released.find_code, project["notes"])
            project["notes"] = [note for note, code in zip(project["notes"], codes) if code != "left-to-caller"]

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

    def withdraw(self, pairs: list[Pair]) -> list[Pair]:
        """Tries the tests here that have skipped themselves, and takes the results away from the modules that run
        here."""
        skipped = [item for item, record in pairs if record and record["outcome"] == "skipped" and
                   excuse_of(item) != SKIP and self._module_of(item) not in self.modules]
        if skipped and (why_not_local(self.remote.config) or self.remote.is_cut_short):
            self.remote.summary.notes.append("these tests skipped themselves on the mesh, and were not tried here: " +
                                             join_names(item.nodeid for item in skipped))
        elif skipped:
            self.modules.update((self._module_of(item), "it skips itself only on the mesh (see its reason with "
                                 "--mesh-no-local -rs)") for item in trial.find_unskipped(skipped))
        return [(item, None if self._module_of(item) in self.modules and not self.remote.is_cut_short else record)
                for item, record in pairs]

    def _module_of(self, item: pytest.Item) -> str:
        if item.path not in self.ids:
            self.ids[item.path] = self.remote.layout.local_id(self.remote.layout.name(item.path))
        return self.ids[item.path]

    def _find_reason(self, item: pytest.Item) -> str | None:
        if item.get_closest_marker(MARKER):
            return MARKED
        reasons = (self.reasons.get(node.nodeid) for node in reversed(item.listchain()))
        return self.modules.get(self._module_of(item)) or next(filter(None, reasons), None)

    def run(self, session: pytest.Session, items: list[pytest.Item], why_missing: Callable[[pytest.Item], str]) -> None:
        """Runs the items as pytest's loop does. After an error outside of the tests on the mesh, it runs only the items
        that are marked or were handed back."""
        items = [item for item in items if not self.remote.faults or self._find_reason(item)]
        prohibition = why_not_local(session.config)
        ran: dict[str, set[str]] = {}  # the ids of tests and modules, by reason
        session.config.pluginmanager.register(self)
        try:
            for item, following in zip(items, [*items[1:], None]):
                reason, self.refusal = self._find_reason(item) or why_missing(item), ""
                if prohibition and flags_of(item) not in (None, SKIP):
                    self.refusal = (f"The test cannot run on the mesh, because {reason}.\n"
                                    f"It runs here only with the marker {MARKER}, because {prohibition}.")
                    self.totals.refused += 1
                else:
                    is_whole = reason != MARKED and self._module_of(item) in self.modules
                    ran.setdefault(reason, set()).add(self._module_of(item) if is_whole else item.nodeid)
                    self.totals.here += 1
                item.config.hook.pytest_runtest_protocol(item=item, nextitem=following)
                if session.shouldfail:
                    raise session.Failed(session.shouldfail)
                if session.shouldstop:
                    raise session.Interrupted(session.shouldstop)
        finally:
            for reason, ids in ran.items():
                lines = self.remote.summary.details if reason == MARKED else self.remote.summary.notes
                lines.append(f"ran here, because {reason}: {join_names(ids)}")

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self) -> None:
        """Fails a refused test before any fixture runs, and before pytest reads an xfail mark that would excuse
        that."""
        if self.refusal:
            pytest.fail(self.refusal, pytrace=False)
