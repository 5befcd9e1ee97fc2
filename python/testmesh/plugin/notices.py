"""Adds notes to the final summary on the untracked files that were uploaded, and on the files that were held back."""

from __future__ import annotations

from typing import Collection

from testmesh.plugin.layout import Layout, local_name
from testmesh.plugin.mode import join_names
from testmesh.plugin.paths import printable
from testmesh.plugin.summary import Summary
from testmesh.plugin.tree import Status

UNTRACKED_MAX = 100  # names in the note


def display_name(name: str) -> str:
    return printable(local_name(name))


def note_names(layout: Layout, summary: Summary) -> None:
    if layout.misnamed:
        summary.notes.append("these files are not sent, because their names are not UTF-8 or have a control character, "
                             f"a backslash or a drive letter: {join_names(map(display_name, layout.misnamed))}")


def report_untracked(layout: Layout, earlier: Collection[str], summary: Summary) -> None:
    """Lists the newly sent untracked files and the withheld ones, at the end of a run. `earlier` has the names that the
    previous run sent, and is empty after a full upload."""
    new = {name: status for name, status in layout.untracked.items() if name not in earlier and name in layout.files}
    if names := [display_name(name) for name, status in new.items() if status is Status.UNTRACKED]:
        lines = summary.details if earlier else summary.notes
        lines.append(f"these untracked files are sent: {join_names(names, UNTRACKED_MAX)}")
    if names := [display_name(name) for name, status in new.items() if status is Status.LOOSE]:
        summary.facts.append(f"these files are in no git checkout, and are sent: {join_names(names)}")
    names = [display_name(name) for name in layout.withheld if name not in layout.files]
    if names and (summary.has_failed or not earlier):
        summary.notes.append(
            f"these untracked files may hold secrets, and are not sent: {join_names(names, UNTRACKED_MAX)}"
            "; --mesh-include NAME sends one")
