"""The lines that the plugin prints below pytest's totals."""

from __future__ import annotations

from typing import Iterator

from testmesh.plugin.verdict import Fault


class Summary:
    def __init__(self, is_strict: bool) -> None:
        self.is_strict = is_strict  # mirror mode is forced
        self.mode = ""
        self.notes: list[str] = []
        self.warnings: list[str] = []
        self.faults: list[Fault] = []
        self.proof = ""

    def warn(self, text: str) -> None:
        """Reports that the result may differ from a local one. In a forced mirror this fails the run."""
        if self.is_strict:
            self.faults.append(Fault(text))
        else:
            self.warnings.append("warning: " + text)

    def lines(self) -> Iterator[tuple[str, dict[str, bool]]]:
        """Yields each line with its colours."""
        if self.mode:
            yield "mesh: " + self.mode, {}
        for note in dict.fromkeys(self.notes + self.warnings):
            yield "mesh: " + note, {"yellow": True}
        for fault in dict.fromkeys(self.faults):
            if fault.detail.strip():
                yield fault.detail.strip("\n"), {}
            yield "mesh: ERROR: " + fault.message, {"red": True, "bold": True}
        if self.proof:
            yield "mesh: " + self.proof, {}
