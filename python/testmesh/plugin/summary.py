"""Collects the notes, warnings and errors of a run, which run.py prints below pytest's totals."""

from __future__ import annotations

from typing import Iterator

from testmesh.plugin.verdict import Fault


class Summary:
    def __init__(self, fails_on_warnings: bool) -> None:
        self.fails_on_warnings = fails_on_warnings  # --mesh-mode=mirror is given, so warnings are errors
        self.mode = ""
        self.has_failed = False  # pytest ends with another exit code than 0
        self.facts: list[str] = []  # notes that ask for no action; only with -v
        self.details: list[str] = []  # notes that -q omits if the run has no failure or warning
        self.notes: list[str] = []
        self.warnings: list[str] = []
        self.faults: list[Fault] = []
        self.totals = ""

    def warn(self, text: str) -> None:
        """Reports that the result may differ from a local one. With `fails_on_warnings` this fails the run."""
        if not self.fails_on_warnings:
            self.warnings.append("warning: " + text)
        elif Fault(text) not in self.faults:
            self.faults.append(Fault(text))

    def lines(self, verbosity: int) -> Iterator[tuple[str, dict[str, bool]]]:
        """Yields each line with its colours."""
        is_brief = verbosity < 0 and not (self.has_failed or self.warnings or self.faults)
        if self.mode and (verbosity > 0 or not self.totals):  # only mirror mode has totals
            yield "mesh: " + self.mode, {}
        optional = (self.facts if verbosity > 0 else []) + ([] if is_brief else self.details)
        for note in dict.fromkeys(optional + self.notes + self.warnings):
            yield "mesh: " + note, {"yellow": True}
        for fault in dict.fromkeys(self.faults):
            if fault.detail.strip():
                yield fault.detail.strip("\n"), {}
            yield "mesh: ERROR: " + fault.message, {"red": True, "bold": True}
        if self.totals:
            yield "mesh: " + self.totals, {}
