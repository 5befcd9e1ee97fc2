"""Runs on this machine the tests for which the mesh has no result, as the last step of mirror mode.

These tests have the marker mesh_local, or the mesh has handed them back, for example because they need a file that was
not sent. The mesh passes its reasons as warnings of special categories (runner/harness/handback.py).
"""

from __future__ import annotations

import re
from typing import Callable

import pytest

from testmesh.plugin import released
from testmesh.plugin.declared import find_settings_folder, read_settings
from testmesh.plugin.ini import without_comment
from testmesh.plugin.mirror.excuse import SKIP, excuse_of
from testmesh.plugin.mirror.totals import Totals
from testmesh.plugin.mode import join_names
from testmesh.plugin.remote import Remote
from testmesh.plugin.verdict import Record

MARKER = "mesh_local"
MARKED = f"it has the marker {MARKER}"
REASON, WARNING, NOTE = "testmesh.reason", "testmesh.warning", "testmesh.note"  # categories of the mesh's warnings
# The beginning of a note of the node. It is dropped, because the plugin's last line has the same count.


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


def note_skips(pairs: list[tuple[pytest.Item, Record | None]]) -> list[str]:
    """Returns a note on the tests that skipped themselves, perhaps for lack of something that this machine has."""
    ids = [item.nodeid for item, record in pairs
           if record and record["outcome"] == "skipped" and excuse_of(item) != SKIP]
    return [f"these tests skipped themselves on the mesh, and were not tried here: {join_names(ids)}"] if ids else []


class LocalRunner:
    def __init__(self, remote: Remote, totals: Totals) -> None:
        self.remote, self.totals = remote, totals
        self.reasons: dict[str, str] = {}  # why the mesh handed back a test or collector, by its id
        self.refusal = ""  # if the current test must not run here, its error message

    def take_warnings(self) -> None:
        """Separates the harness's messages from the warnings of the tests, before those are reported."""
        warnings, summary = self.remote.results.warnings, self.remote.summary
        for record in warnings:
            if record["category"] == REASON:
                self.reasons[record.get("test", "")] = record["message"]
            elif record["category"] == WARNING:
                summary.warn(record["message"])
            elif record["category"] == NOTE:
                summary.notes.append(record["message"])
        warnings[:] = [record for record in warnings if record["category"] not in (REASON, WARNING, NOTE)]
        for project in self.remote.results.document.get("projects", {}).values():
            codes = project.pop("note_codes", None) or map(released.find_code, project["notes"])
            project["notes"] = [note for note, code in zip(project["notes"], codes) if code != "left-to-caller"]

    def _find_reason(self, item: pytest.Item) -> str | None:
        if item.get_closest_marker(MARKER):
            return MARKED
        return next(filter(None, (self.reasons.get(node.nodeid) for node in reversed(item.listchain()))), None)

    def run(self, session: pytest.Session, items: list[pytest.Item], why_missing: Callable[[pytest.Item], str]) -> None:
        """Runs the items as pytest's loop does. After an error outside of the tests on the mesh, it runs only the items
        that are marked or were handed back."""
        items = [item for item in items if not self.remote.faults or self._find_reason(item)]
        prohibition = why_not_local(session.config)
        ran: dict[str, list[str]] = {}  # ids, by reason
        session.config.pluginmanager.register(self)
        try:
            for item, following in zip(items, [*items[1:], None]):
                reason, self.refusal = self._find_reason(item) or why_missing(item), ""
                if prohibition and flags_of(item) not in (None, SKIP):
                    self.refusal = (f"The test cannot run on the mesh, because {reason}.\n"
                                    f"It runs here only with the marker {MARKER}, because {prohibition}.")
                    self.totals.refused += 1
                else:
                    ran.setdefault(reason, []).append(item.nodeid)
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
