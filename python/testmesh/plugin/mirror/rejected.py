"""Remembers in pytest's cache which packages a mesh could not provide, so that the next run needs one submission."""

from __future__ import annotations

import time

import pytest

from testmesh.plugin.mirror.installed import Package

CACHE_KEY = "testmesh/rejected"
STASH_KEY = pytest.StashKey[dict[str, tuple[str, float]]]()  # a fallback needs them even if the cache is disabled
EXPIRY_S = 24 * 3600  # an index may get a missing wheel, and a mesh other nodes

# The first two are fields of a project's "mirror" in the evaluation, and the third is its reason.
DIFFERENT, MISSING, NATIVE = "different", "missing", "native-code"


def identify(package: Package) -> str:
    return f"{package.name} {package.version} {package.digest}"


class Rejected:
    """The keys are results of identify(), or requirements that were added for Linux."""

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
        """Returns whether any of them is new."""
        new = {key: (reason, time.time()) for key, reason in reasons.items() if self.reason(key) != reason}
        self.rows.update(new)
        if new and self.cache:
            self.cache.set(CACHE_KEY, self.rows)
        return bool(new)
