"""The list of files that the last run sent, so that the next run sends only the changes. Kept in pytest's cache."""

from __future__ import annotations

import json
import os
import time
from typing import Any, NamedTuple

import pytest

from testmesh.plugin import listing

KEY = "testmesh/sent"
SETTLED_NS = 2_000_000_000  # a file that changed just now may change again without a new time
JSON_MAX = 16000            # that the node takes about a change

Row = list[Any]  # the three items of a listing.Entry, and the stamp() of a settled file


class Change(NamedTuple):
    evaluation: str
    changed: list[str]
    removed: list[str]
    is_rerun: bool = True  # False: the new evaluation takes only files from the earlier one


def stamp(found: os.stat_result) -> list[int]:
    """A program can restore the size and the mtime of a file, but not its ctime."""
    return [found.st_size, found.st_mtime_ns, found.st_ctime_ns, found.st_ino, found.st_mode]


def is_settled(found: os.stat_result, now_ns: int) -> bool:
    """Whether any change after `now_ns` will change the stamp."""
    return now_ns - max(found.st_mtime_ns, found.st_ctime_ns) > SETTLED_NS


class Memory:
    def __init__(self, config: pytest.Config) -> None:
        self.cache = getattr(config, "cache", None)
        kept = (self.cache.get(KEY, None) if self.cache else None) or {}
        self.before: dict[str, Any] = {**kept, "files": json.loads(kept["rows"])} if "rows" in kept else {}
        self.files: dict[str, Row] = {}

    def look(self, files: dict[str, str]) -> None:
        """Reads only the files whose stamp is new."""
        known = self.before.get("files", {})
        now = time.time_ns()
        self.files = {}
        for name, path in files.items():
            found = os.lstat(path)
            row = known.get(name)
            if not row or row[3:] != stamp(found):
                row = listing.read_file(path) + (stamp(found) if is_settled(found, now) else [])
            self.files[name] = row

    def change(self) -> Change | None:
        """The changes since the last run; None if that run is not known."""
        known = self.before.get("files")
        if not known or not self.before.get("evaluation"):
            return None
        changed = [path for path, row in self.files.items()
                   if known.get(path) is not row and known.get(path, [])[:3] != row[:3]]
        return Change(self.before["evaluation"], changed, [path for path in known if path not in self.files])

    def keep(self, evaluation: str | None) -> None:
        """`None`: the mesh has not all of the files, and the next run sends them again."""
        if self.cache:  # The rows are one text, because the cache indents lists, which is slow.
            self.cache.set(KEY, {"evaluation": evaluation, "rows": json.dumps(self.files)} if evaluation else None)
