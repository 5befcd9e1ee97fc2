"""Adds the journals of the mesh's processes (runner/harness/journal.py) to the results of their tests."""

from __future__ import annotations

import contextlib
import json
import time
from typing import Iterable

from testmesh.plugin.layout import Layout
from testmesh.plugin.mode import listed
from testmesh.plugin.verdict import Record

DROPPED = {"category": "Warning", "message": "the mesh keeps only the first warnings of a module",
           "path": "", "line": 0}


class Journals:
    def __init__(self, layout: Layout) -> None:
        self.layout = layout
        self.begin = time.time()
        self.properties: dict[str, list[list[str]]] = {}  # by local id, as are the numbers of warnings
        self.warnings: dict[str, int] = {}
        self.written: set[str] = set()
        self.can_replay = False

    def read(self, texts: Iterable[bytes]) -> None:
        local_id = self.layout.local_id
        for journal in map(json.loads, sorted(texts)):
            self.properties.update((local_id(name), pairs) for name, pairs in journal.get("properties", {}).items())
            self.warnings.update((local_id(name), count) for name, count in journal.get("warnings", {}).items())
            self.written.update(journal.get("written", ()))
            self.can_replay = self.can_replay or "replay" in journal

    def properties_of(self, test: str) -> list[tuple[str, object]]:
        return [(name, value) for name, value in self.properties.get(test, ())]

    def fill_warnings(self, test: str, kept: list[Record]) -> list[Record]:
        """Adds a substitute for each warning that the node dropped, so that --max-warnings counts it."""
        return kept + [{**DROPPED, "test": test}] * (self.warnings.get(test, 0) - len(kept))

    def name_written(self) -> list[str]:
        """Called last of all, to leave out the files that this pytest has written too, such as its reports."""
        names = [name for name in sorted(self.written) if not self._is_written_here(name)]
        return [f"the tests wrote {listed(names)} on the mesh; --mesh-fetch downloads such files"] if names else []

    def _is_written_here(self, name: str) -> bool:
        with contextlib.suppress(OSError):
            return (self.layout.top / name).stat().st_mtime > self.begin
        return False
