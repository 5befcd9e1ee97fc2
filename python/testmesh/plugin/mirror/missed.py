"""Looks on this machine for the paths and programs that a failed or skipped test has missed on the mesh.

The harness names them in the test's reports (runner/harness/handback.py). pytest's cache remembers the names that
exist here, so that in later runs the mesh hands such a failure back itself, and neither stores nor repeats it.
"""

from __future__ import annotations

import json
import os
import shutil
from typing import Any, Callable

import pytest

from testmesh.plugin.mirror import serial
from testmesh.plugin.verdict import Record

CACHE_KEY = "testmesh/present"


def read_field(record: Record, key: str) -> list[Any]:
    """Returns a field of the test's reports. They come from the process of the tests, and may have any form."""
    try:
        return [json.loads(line)[-1].get(key) for line in record.get("reports", "").split("\n") if key in line]
    except (ValueError, TypeError, LookupError, AttributeError, RecursionError):
        return []


def read_missed(record: Record) -> list[str]:
    return [str(name) for names in read_field(record, serial.MISSED) if isinstance(names, list) for name in names]


class Missed:
    """`localise` turns a path of the mesh into a local one."""

    def __init__(self, config: pytest.Config, localise: Callable[[str], str]) -> None:
        self.localise = localise
        self.cache = getattr(config, "cache", None)
        self.present = set(filter(self._exists, self.cache.get(CACHE_KEY, []) if self.cache else []))

    def _exists(self, name: str) -> bool:
        return os.path.exists(os.path.expanduser(self.localise(name))) if "/" in name else bool(shutil.which(name))

    def find(self, record: Record) -> str | None:
        """Returns a path or program that the test has missed and that this machine has."""
        found = [name for name in read_missed(record) if name in self.present or self._exists(name)]
        if not self.present.issuperset(found):
            self.present.update(found)
            if self.cache:
                self.cache.set(CACHE_KEY, sorted(self.present))
        return next(iter(found), None)
