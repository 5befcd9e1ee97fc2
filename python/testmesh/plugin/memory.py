"""The list of files that the last run sent, so that the next run sends only the changes. Kept in pytest's cache."""

from __future__ import annotations

import hashlib
import json
import os
import stat
import time
from typing import Any, NamedTuple

import pytest

KEY = "testmesh/sent"
SETTLED_NS = 2_000_000_000  # a file that changed just now may change again without a new time
JSON_MAX = 16000            # that the node takes about a change

Row = list[Any]  # size, time, inode, mode, digest


class Change(NamedTuple):
    evaluation: str
    changed: list[str]
    removed: list[str]
    is_rerun: bool = True  # False: the new evaluation takes only files from the earlier one


def digest(path: str, mode: int) -> str:
    state = hashlib.blake2b(digest_size=32)
    if stat.S_ISLNK(mode):
        state.update(os.fsencode(os.readlink(path)))
        return state.hexdigest()
    with open(path, "rb") as file:
        for piece in iter(lambda: file.read(1 << 18), b""):
            state.update(piece)
    return state.hexdigest()


class Memory:
    def __init__(self, config: pytest.Config) -> None:
        self.cache = getattr(config, "cache", None)
        kept = (self.cache.get(KEY, None) if self.cache else None) or {}
        self.before: dict[str, Any] = {**kept, "files": json.loads(kept["rows"])} if "rows" in kept else {}
        self.files: dict[str, Row] = {}

    def look(self, files: dict[str, str]) -> None:
        """Reads the files that are not as they were by size, time and inode."""
        known = self.before.get("files", {})
        now = time.time_ns()
        for path, whole in files.items():
            found = os.lstat(whole)
            facts = [found.st_size, found.st_mtime_ns, found.st_ino, found.st_mode]
            row = known.get(path)
            same = row and row[:4] == facts
            facts[1] = facts[1] if now - found.st_mtime_ns > SETTLED_NS else 0
            self.files[path] = [*facts, row[4] if same else digest(whole, found.st_mode)]

    def change(self) -> Change | None:
        """The changes since the last run; None if that run is not known."""
        known = self.before.get("files")
        if not known or not self.before.get("evaluation"):
            return None
        changed = [path for path, row in self.files.items() if path not in known or known[path][3:] != row[3:]]
        return Change(self.before["evaluation"], changed, [path for path in known if path not in self.files])

    def keep(self, evaluation: str | None) -> None:
        """`None`: the mesh has not all of the files, and the next run sends them again."""
        if self.cache:  # The rows are one text, because the cache indents lists, which is slow.
            self.cache.set(KEY, {"evaluation": evaluation, "rows": json.dumps(self.files)} if evaluation else None)
