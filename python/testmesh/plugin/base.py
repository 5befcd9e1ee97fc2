"""Finds an earlier evaluation of the same name, so that a run without a memory need not send all files."""

from __future__ import annotations

import os
import urllib.parse
from typing import NamedTuple

from testmesh.plugin import tree
from testmesh.plugin.client import Node, NoNode, Refused
from testmesh.plugin.sent_files import Change, Row

BYTES_MIN = 1 << 20  # sending less takes no longer than the search
CANDIDATES_MAX = 3


class Base(NamedTuple):
    evaluation: str
    files: dict[str, tuple[str, str]]  # the kind and the digest of each path

    def change(self, rows: dict[str, Row]) -> Change:
        """`rows` describe the local files."""
        changed = [name for name, row in rows.items() if self.files.get(name) != (row[0], row[2])]
        return Change(self.evaluation, changed, [name for name in self.files if name not in rows], is_rerun=False)


def fetch_listing(node: Node, evaluation: str) -> Base | None:
    """None if the files are gone or have no listing. Earlier releases refuse the query."""
    project = tree.ZIP_NAME.removesuffix(".zip")
    try:
        files = node.request("GET", f"/evaluation/{evaluation}/sources/{project}?part=listing")["files"]
    except Refused:
        return None
    return Base(evaluation, {file["path"]: (file["kind"], file["hash"]) for file in files})


def find(node: Node, name: str, paths: dict[str, str]) -> Base | None:
    """The node lists only evaluations that the caller may read. The upload reports a failure that lasts."""
    try:
        if sum(os.lstat(path).st_size for path in paths.values()) < BYTES_MIN:
            return None
        found = node.request("GET", "/evaluation?" + urllib.parse.urlencode({"name": name, "limit": CANDIDATES_MAX}))
        return next(filter(None, (fetch_listing(node, item["id"]) for item in found["items"])), None)
    except (OSError, NoNode, Refused):
        return None
