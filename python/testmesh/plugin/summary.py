"""Collects the notes and errors of a run, which run.py prints below pytest's totals."""

from __future__ import annotations

from typing import Iterator

from testmesh.plugin.verdict import Fault


class Summary:
    def __init__(self) -> None:
        self.mode = ""
        self.has_failed = False  # pytest ends with another exit code than 0
        self.facts: list[str] = []  # notes that ask for no action; only with -v
        self.details: list[str] = []  # notes that -q omits if the run has no failure
        self.notes: list[str] = []
        self.faults: list[Fault] = []
        self.totals = ""

    def lines(self, verbosity: int) -> Iterator[tuple[str, dict[str, bool]]]:
        """Yields each line with its colours."""
        is_brief = verbosity < 0 and not (self.has_failed or self.faults)
        if self.mode and (verbosity > 0 or not self.totals):  # only mirror mode has totals
            yield "mesh: " + self.mode, {}
        optional = (self.facts if verbosity > 0 else []) + ([] if is_brief else self.details)
        for note in dict.fromkeys(optional + self.notes):
            yield "mesh: " + note, {"yellow": True}
        for fault in dict.fromkeys(self.faults):
            if fault.detail.strip():
                yield fault.detail.strip("\n"), {}
            yield "mesh: ERROR: " + fault.message, {"red": True, "bold": True}
        if self.totals:
            yield "mesh: " + self.totals, {}
