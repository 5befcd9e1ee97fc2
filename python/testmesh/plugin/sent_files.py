"""Remembers in pytest's cache which files the last run sent, so that evaluation.py can send only the changes.

Files are compared by their digests. To avoid reading them all, a digest is reused while the file's stamp (size, times,
inode and mode) is the same. A file that has just changed gets no stamp, and is read again in the next run.
"""

from __future__ import annotations

import json
import os
import time
from typing import Any, NamedTuple

import pytest

from testmesh.plugin import listing

CACHE_KEY = "testmesh/sent"
SETTLED_NS = 2_000_000_000  # a file that changed more recently may change again without getting a new time
JSON_MAX = 16000  # the most bytes of JSON that a node accepts in a request with changes

Row = list[Any]  # kind, size and digest, followed by the stamp() if the file has settled


class Change(NamedTuple):
    evaluation: str
    changed: list[str]
    removed: list[str]
    is_rerun: bool = True  # False: the new evaluation takes only files from the earlier one


def stamp(info: os.stat_result) -> list[int]:
    """Returns the fields that reveal a change. They include the ctime, which a program cannot restore."""
    return [info.st_size, info.st_mtime_ns, info.st_ctime_ns, info.st_ino, info.st_mode]


def is_settled(info: os.stat_result, now_ns: int) -> bool:
    """Whether any change after `now_ns` will change the stamp."""
    return now_ns - max(info.st_mtime_ns, info.st_ctime_ns) > SETTLED_NS


class SentFiles:
    """`before` describes the previous upload, and `files` the current one, after scan()."""

    def __init__(self, config: pytest.Config) -> None:
        self.cache = getattr(config, "cache", None)
        kept = (self.cache.get(CACHE_KEY, None) if self.cache else None) or {}
        self.before: dict[str, Any] = {**kept, "files": json.loads(kept["rows"])} if "rows" in kept else {}
        self.files: dict[str, Row] = {}

    def scan(self, files: dict[str, str]) -> None:
        """Describes `files`, which are local paths by name. Reads only those whose stamp has changed."""
        known = self.before.get("files", {})
        now = time.time_ns()
        self.files = {}
        for name, path in files.items():
            info = os.lstat(path)
            row = known.get(name)
            if not row or row[3:] != stamp(info):
                row = listing.read_file(path) + (stamp(info) if is_settled(info, now) else [])
            self.files[name] = row

    def change(self) -> Change | None:
        """The changes since the last run; None if that run is not known."""
        known = self.before.get("files")
        if not known or not self.before.get("evaluation"):
            return None
        changed = [path for path, row in self.files.items()
                   if known.get(path) is not row and known.get(path, [])[:3] != row[:3]]
        return Change(self.before["evaluation"], changed, [path for path in known if path not in self.files])

    def save(self, evaluation: str | None) -> None:
        """Stores the files as those of `evaluation`. None clears the cache, for a mesh that may not have all of
        them."""
        if self.cache:  # The rows are one text, because the cache indents lists, which is slow.
            self.cache.set(CACHE_KEY,
                           {"evaluation": evaluation, "rows": json.dumps(self.files)} if evaluation else None)
