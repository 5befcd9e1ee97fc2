"""Finds an earlier evaluation with the project's name, so that only the differences from its files need be sent.

evaluation.py uses this if pytest's cache has no usable list of the last upload, as in a fresh checkout.
"""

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
    """An evaluation on the mesh, with the listing of its files."""

    evaluation: str
    files: dict[str, tuple[str, str]]  # the kind and the digest of each path

    def change(self, rows: dict[str, Row]) -> Change:
        """Returns the differences of the local files from this base. Each row begins with kind, size and digest."""
        changed = [name for name, row in rows.items() if self.files.get(name) != (row[0], row[2])]
        return Change(self.evaluation, changed, [name for name in self.files if name not in rows], is_rerun=False)


def fetch_listing(node: Node, evaluation: str) -> Base | None:
    """Returns None if the evaluation's files are deleted or have no listing."""
    project = tree.ZIP_NAME.removesuffix(".zip")
    try:
        files = node.request("GET", f"/evaluation/{evaluation}/sources/{project}?part=listing")["files"]
    except Refused:
        return None
    return Base(evaluation, {file["path"]: (file["kind"], file["hash"]) for file in files})


def find(node: Node, name: str, paths: dict[str, str]) -> Base | None:
    """Returns a base among the evaluations called `name` that the user may read, unless the files in `paths` are small.

    Errors yield None, since the upload that follows reports them if they persist."""
    try:
        if sum(os.lstat(path).st_size for path in paths.values()) < BYTES_MIN:
            return None
        found = node.request("GET", "/evaluation?" + urllib.parse.urlencode({"name": name, "limit": CANDIDATES_MAX}))
        return next(filter(None, (fetch_listing(node, item["id"]) for item in found["items"])), None)
    except (OSError, NoNode, Refused):
        return None
