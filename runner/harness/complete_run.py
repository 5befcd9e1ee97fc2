"""Records a complete run, in which an instructor's visible and hidden tests share one process (node/doc/doc_runs.h).

It also records the second run, which repeats the visible tests alone for students to read. given.py loads it for both.

A file is collected once, but its visible and its hidden part are two modules for the node, each with its position in
the job's list. If a test ends the process, the next process collects all files again, and runs the remaining tests in
the same order. `known` then lists the tests that earlier processes have announced, and whether each has finished.
"""
from __future__ import annotations

import os
from typing import Any

import pytest

from . import formats, given, late, plugin, together
from . import records as r


class Recorder(given.Together):
    def __init__(self, stream: Any, root: str, job: dict[str, Any]) -> None:
        super().__init__(stream, root, job)
        self.root, self.import_ms = root, job["given"]["import_ms"]
        self.names: list[str] = job["formats"]["modules"]  # the node's name of each module
        self.unfinished: dict[str, int] = {}  # name -> position, for the modules that no earlier process has finished
        for position, known in enumerate(job["together"]["known"]):
            if known is not None:
                self.unfinished[self.names[position]] = position
                self.counts[position] = self._read_known(known)
        self.positions = {self.files[position]: position for position in self.unfinished.values()}
        self.unsent_sources = {position: self.sources[self.files[position]].part(name)
                               for name, position in self.unfinished.items()}
        self.done: dict[int, pytest.Item] = {}  # by id(): the items that ran in an earlier process
        self.resumed: set[str] = set()  # the node ids that an earlier process has announced
        self.plain_ids = self.ids
        self.ids: Any = formats.PartIds(self.plain_ids, lambda: self.names[self.active])

    def _list_parts(self, position: int) -> list[int]:
        """Returns the positions of the unfinished modules of the same file, with `position` last."""
        return [other for other in self.unfinished.values()
                if self.files[other] == self.files[position] and other != position] + [position]

    def _position_of_item(self, item: Any) -> int:
        name = "" if id(item) in self.done else self.formats.frame.name_module(item)
        return self.unfinished.get(name, together.NO_MODULE)

    def _collect(self, position: int) -> None:
        """Begins the collection of all parts of a file. Each file gets the whole time limit of an import."""
        self.alarm.stop()
        for part in self._list_parts(position):
            super()._collect(part)
        self.alarm = late.Alarm(self.root, self.import_ms)

    def _tell_problem(self, report: Any) -> None:
        if report.passed:
            return
        for part in self._list_parts(self.active):
            self._enter_stage(part, r.COLLECTS)
            super()._tell_problem(report)

    def _end_collection(self, session: pytest.Session) -> None:
        super()._end_collection(session)
        if not self.known:
            return
        for item in {id(item): item for item in session.items + self.seen}.values():
            path = os.path.relpath(plugin.path_of(item), self.root)
            prefix = self.formats.frame.name_module(item)[:-len(path)]
            known = self._take_known(r.cut(prefix + self.plain_ids.of(item.nodeid, path), r.ID_MAX))
            if known and known[1]:
                self.done[id(item)] = item
            elif known:
                self.indexes.setdefault(item.nodeid, []).append(known[0])
                self.resumed.add(item.nodeid)

    def _announce_tests(self, position: int, nodeids: list[str]) -> None:
        super()._announce_tests(position, [nodeid for nodeid in nodeids if nodeid not in self.resumed])
