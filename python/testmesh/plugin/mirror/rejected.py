"""Remembers in pytest's cache the packages that a mesh could not provide.

plan.py uploads or omits them from the start, so that the next run needs only one submission.
"""

from __future__ import annotations

import time

import pytest

from testmesh.plugin.mirror.installed import Package

CACHE_KEY = "testmesh/rejected"
# The rows are also kept in the stash, because a fallback to detect mode needs them even if the cache is disabled.
STASH_KEY = pytest.StashKey[dict[str, tuple[str, float]]]()
EXPIRY_S = 24 * 3600  # MISSING and NATIVE expire: an index may get the wheel, and a mesh other nodes

# The reasons, as the evaluation's JSON names them: the index has another wheel of that version, it has none, or the
# compiled code of an uploaded package does not suit the mesh.
DIFFERENT, MISSING, NATIVE = "different", "missing", "native-code"


def identify(package: Package) -> str:
    return f"{package.name} {package.version} {package.digest}"


class Rejected:
    """Holds the reason and time of each rejection. A key is a result of identify(), or a requirement added for
    Linux."""

    def __init__(self, config: pytest.Config) -> None:
        self.cache = getattr(config, "cache", None)
        stored = self.cache.get(CACHE_KEY, {}) if self.cache else {}
        self.rows = config.stash.setdefault(STASH_KEY, {key: (reason, since) for key, (reason, since) in stored.items()
                                                        if reason == DIFFERENT or abs(time.time() - since) < EXPIRY_S})

    def reason(self, key: str) -> str | None:
        return self.rows[key][0] if key in self.rows else None

    def reason_of(self, package: Package) -> str | None:
        is_known = any(key.startswith(package.name + " ") for key in self.rows)  # this saves reading its RECORD
        return self.reason(identify(package)) if is_known else None

    def add(self, reasons: dict[str, str]) -> bool:
        """Stores the reasons, which are given by key. Returns whether any of them is new."""
        new = {key: (reason, time.time()) for key, reason in reasons.items() if self.reason(key) != reason}
        self.rows.update(new)
        if new and self.cache:
            self.cache.set(CACHE_KEY, self.rows)
        return bool(new)
