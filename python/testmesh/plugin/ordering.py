"""Local decisions about the tests: the order of their reports, and the selection of --lf."""

from __future__ import annotations

from typing import Iterable

import pytest

from testmesh.plugin.paths import join, relative

PATHS_MAX = 32  # that the mesh takes; more are chosen here


def _to_nodeid(config: pytest.Config, arg: str) -> str:
    """The node id below the rootdir for a word of the command line."""
    path, separator, rest = arg.partition("::")
    return relative(join(config.invocation_params.dir, path), config.rootpath) + separator + rest


def contains(selector: str, nodeid: str) -> bool:
    """Whether a folder, a file, a class or a test stands for this test."""
    return selector == "." or nodeid == selector or (nodeid.startswith(selector) and nodeid[len(selector)] in "/:[")


class Ordering:
    def __init__(self, config: pytest.Config) -> None:
        cache = getattr(config, "cache", None)
        self.order = [_to_nodeid(config, arg) for arg in config.args]
        self.last_failed = {nodeid for nodeid in (cache.get("cache/lastfailed", {}) if cache else ()) if nodeid}
        self.is_failed_first = bool(config.getoption("failedfirst", False))
        is_last_failed = config.getoption("lf", False)
        self.selects_nothing = is_last_failed and not self.last_failed and \
            config.getoption("last_failed_no_failures") == "none"
        self.failed = {nodeid for nodeid in self.last_failed  # empty: all tests count
                       if is_last_failed and (config.rootpath / nodeid.partition("::")[0]).exists()}

    def sort_key(self, nodeid: str) -> tuple[bool, int]:
        """By --ff, then by the word of the command line, or of `testpaths`, that comes to this test first."""
        return (self.is_failed_first and nodeid not in self.last_failed,
                next((at for at, arg in enumerate(self.order) if contains(arg, nodeid)), len(self.order)))

    def is_left_out(self, nodeid: str) -> bool:
        """By --lf: it passed the last time."""
        return bool(self.failed) and nodeid not in self.failed and not any(
            nodeid[:at] in self.failed for at, letter in enumerate(nodeid) if letter in "/:")

    def is_stale(self, nodeids: Iterable[str]) -> bool:
        """Whether none of the last failures exists any more; then pytest runs all tests."""
        return bool(self.failed) and all(self.is_left_out(nodeid) and not any(contains(nodeid, failed)
                                                                              for failed in self.failed)
                                         for nodeid in nodeids)

    def is_deselected(self, nodeid: str) -> bool:
        """Whether pytest counts what --lf leaves out: functions of files that are not named it never collects."""
        path, _, name = nodeid.partition("::")
        return "::" in name.partition("[")[0] or any(arg.partition("::")[0] == path for arg in self.order)

    def paths(self) -> list[str]:
        """The files that are enough to run, relative to the rootdir; empty: all."""
        paths = sorted({nodeid.partition("::")[0] for nodeid in self.failed})
        return paths if len(paths) <= PATHS_MAX else []
