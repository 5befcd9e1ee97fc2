"""Applies --lf, --ff and the order of the command line to the results of the mesh.

These options depend on pytest's cache, which only this machine has. remote.py uses this module to limit the files that
run, and detect.py to sort and filter the results.
"""

from __future__ import annotations

from typing import Iterable

import pytest

from testmesh.plugin.paths import join, relative

PATHS_MAX = 32  # The most paths that a request may select. With more, all files run and the results are filtered here.


def _to_nodeid(config: pytest.Config, arg: str) -> str:
    """Converts a path or test on the command line to a node id, which is relative to the rootdir."""
    path, separator, rest = arg.partition("::")
    return relative(join(config.invocation_params.dir, path), config.rootpath) + separator + rest


def contains(selector: str, nodeid: str) -> bool:
    """Whether `selector`, the id of a folder, a file, a class or a test, includes the test `nodeid`."""
    return selector == "." or nodeid == selector or (nodeid.startswith(selector) and nodeid[len(selector)] in "/:[")


class Ordering:
    """`last_failed` has all failures of the previous run, and `failed` those that --lf selects now."""

    def __init__(self, config: pytest.Config) -> None:
        cache = getattr(config, "cache", None)
        self.order = [_to_nodeid(config, arg) for arg in config.args]
        self.last_failed = {nodeid for nodeid in (cache.get("cache/lastfailed", {}) if cache else ()) if nodeid}
        self.is_failed_first = bool(config.getoption("failedfirst", False))
        is_last_failed = config.getoption("lf", False)
        self.selects_nothing = is_last_failed and not self.last_failed and \
            config.getoption("last_failed_no_failures") == "none"
        self.failed = {nodeid for nodeid in self.last_failed  # if it is empty, no test is filtered out
                       if is_last_failed and (config.rootpath / nodeid.partition("::")[0]).exists()}

    def sort_key(self, nodeid: str) -> tuple[bool, int]:
        """Sorts earlier failures first under --ff, and then by the first argument or `testpaths` entry with this
        test."""
        return (self.is_failed_first and nodeid not in self.last_failed,
                next((at for at, arg in enumerate(self.order) if contains(arg, nodeid)), len(self.order)))

    def is_left_out(self, nodeid: str) -> bool:
        """Whether --lf excludes the test, because neither it nor one of its parents failed in the previous run."""
        return bool(self.failed) and nodeid not in self.failed and not any(
            nodeid[:at] in self.failed for at, letter in enumerate(nodeid) if letter in "/:")

    def is_stale(self, nodeids: Iterable[str]) -> bool:
        """Whether none of the last failures exists any more; then pytest runs all tests."""
        return bool(self.failed) and all(self.is_left_out(nodeid) and not any(contains(nodeid, failed)
                                                                              for failed in self.failed)
                                         for nodeid in nodeids)

    def is_deselected(self, nodeid: str) -> bool:
        """Whether pytest would count a test that --lf excludes as deselected. It never collects the top-level functions
        of a file that the command line does not name, and so does not count them."""
        path, _, name = nodeid.partition("::")
        return "::" in name.partition("[")[0] or any(arg.partition("::")[0] == path for arg in self.order)

    def paths(self) -> list[str]:
        """Returns the files that --lf needs, relative to the rootdir. An empty list means all files."""
        paths = sorted({nodeid.partition("::")[0] for nodeid in self.failed})
        return paths if len(paths) <= PATHS_MAX else []
