"""The counts in the last line of a run in mirror mode, which accounts for every collected test."""

from __future__ import annotations

from dataclasses import dataclass


def pluralise(number: int, noun: str) -> str:
    return f"{number} {noun}" + ("" if number == 1 else "s")


@dataclass
class Totals:
    collected: int = 0
    on_mesh: int = 0  # tests that were reported with a result of the mesh
    nodes: int = 0  # 0 if unknown, like `equal`
    here: int = 0
    refused: int = 0  # tests that could run only here, where that is forbidden
    equal: int = 0  # packages that the mesh found equal to the local ones, or that were sent whole

    def __str__(self) -> str:
        left = self.collected - self.on_mesh - self.here - self.refused
        place = pluralise(self.nodes, "node") if self.nodes and self.on_mesh else "the mesh"
        return (f"{self.collected} collected, {self.on_mesh} ran on {place}, {self.here} here"
                + (f", {self.refused} refused" if self.refused else "")
                + (f", {left} not reported" if left else "")
                + (f"; {pluralise(self.equal, 'package')} equal" if self.equal else ""))
