"""Divides a long test file between processes, and measures the time of its tests.

The node does not know the tests, so it gives each part of a file a range of its 64 slices (proto/base/slices.h). Every
process collects the whole file, puts the tests into slices in the same way, and keeps those of its range. A digest of
that assignment goes to the node, which compares it between the parts.

Slices normally follow the order of the source. A file without known times is dealt like cards instead, because slow
tests are often neighbours. Tests that must share a process with tests of other files take the first slices, one for
each such unit (node/doc/doc_options.h).
"""
from __future__ import annotations

import time
from _blake2 import blake2b
from typing import Any, Callable, Iterator, Sequence

import pytest

SLICES = 64
TEST_US = 300  # pytest's own time for a test
# Every part sets up the fixtures of these scopes, so their time does not count for a test.
SHARED_SCOPES = ("session", "package", "module")

_clock = time.perf_counter  # a suite may replace the name


def labels_of(item: Any, name: str) -> list[str]:
    """Returns a test's class and xdist groups, or else its name. Tests with a common label stay in one slice."""
    classes = [node.nodeid for node in item.listchain() if isinstance(node, pytest.Class)]
    groups = ["@%s" % (mark.args[0] if mark.args else mark.kwargs.get("name", "default"))
              for mark in item.iter_markers("xdist_group")]
    return classes[:1] + sorted(groups) or [name]


def assign(tests: Sequence[tuple[str, str, list[str]]], dealt: int = 0) -> list[int]:
    """The slice of each (function, id, labels), given in the order of the collection. The cases of a function are
    ordered by their ids: parameters from a set have another order in each process.

    With `dealt`, the tests go in turn to the first slices of so many parts. Files begin at different parts, or else
    one slot would get the first class of every file."""
    firsts: dict[str, int] = {}
    for function, _, _ in tests:
        firsts.setdefault(function, len(firsts))
    parents: dict[str, str] = {}

    def find_root(label: str) -> str:
        while label in parents:
            label = parents[label]
        return label

    for _, _, labels in tests:
        for label in labels[1:]:
            if find_root(label) != find_root(labels[0]):
                parents[find_root(label)] = find_root(labels[0])
    groups: dict[str, int] = {}  # the number of tests in each group of connected labels, in the order of the tests
    for _, _, labels in sorted(tests, key=lambda test: (firsts[test[0]], len(test[1]), test[1])):
        group = find_root(labels[0])
        groups[group] = groups.get(group, 0) + 1
    slices, before = {}, 0
    first_turn = digest({labels[0] for _, _, labels in tests}) // 2 if dealt else 0
    for turn, (group, count) in enumerate(groups.items(), first_turn):
        slices[group] = turn % dealt * SLICES // dealt if dealt else before * SLICES // len(tests)
        before += count
    return [slices[find_root(labels[0])] for _, _, labels in tests]


def digest(lines: set[str]) -> int:
    """Returns a 64-bit hash of the lines that is never 0."""
    text = "\n".join(sorted(lines)).encode("utf-8", "backslashreplace")
    return int.from_bytes(blake2b(text, digest_size=8).digest(), "big") | 1


class Slicer:
    """A pytest plugin. `paths` are the job's modules. `ranges` has three bytes for each: its first slice, the end of
    its range, and the number of parts if the file is dealt."""

    def __init__(self, paths: list[str], ranges: bytes, path_of: Callable[[Any], str]) -> None:
        self.path_of = path_of
        self.ranges: dict[str, list[tuple[int, int, int]]] = {}  # path -> (from, to, position in `paths`)
        for position, path in enumerate(paths):
            self.ranges.setdefault(path, []).append((ranges[3 * position], ranges[3 * position + 1], position))
        self.dealt = dict(zip(paths, ranges[2::3]))
        self.order: dict[int, int] = {}  # id() of an item -> its place in the collection
        self.slices: dict[str, int] = {}  # by nodeid; a test that a hook adds later is in slice 0
        self.timed: dict[str, int] = {}  # like `slices`, but as if no file were dealt; times are reported by these
        self.lines: dict[str, set[str]] = {}  # path -> the lines of which its digest is made
        self.problems: dict[str, set[str]] = {}  # path -> its classes that could not be collected
        self.shared_seconds = 0.0
        self.is_divided_by_selection = False  # selection.py calls divide()

    def is_part(self, path: str) -> bool:
        return self.ranges[path][0][:2] != (0, SLICES)

    def position_of(self, item: Any) -> int | None:
        """Returns the position in `paths` of the part that has this test, or None if it runs in another process."""
        own_slice = self.slices.get(item.nodeid, 0)
        return next((position for start, end, position in self.ranges.get(self.path_of(item), ())
                     if start <= own_slice < end), None)

    def keep(self, items: list[Any]) -> None:
        """Removes the tests of other parts. They are not deselected: they run elsewhere. A test that a plugin adds for
        another file stays only beside a first part."""
        has_first = any(ranges[0][0] == 0 for ranges in self.ranges.values())
        items[:] = [item for item in items
                    if (self.position_of(item) is not None if self.path_of(item) in self.ranges else has_first)]

    def is_reported_elsewhere(self, collector: Any) -> bool:
        """Notes a class that cannot be collected. Returns True unless this process has the file's first part, which
        reports it."""
        path = self.path_of(collector)
        if path not in self.ranges or isinstance(collector, pytest.File):
            return False
        self.problems.setdefault(path, set()).add(collector.nodeid)
        return self.ranges[path][0][0] > 0

    def digest_of(self, path: str) -> int:
        """Returns the digest of a file's assignment to slices, or 0 for a file without tests."""
        return digest(self.lines[path] | self.problems.get(path, set())) if path in self.lines else 0

    def spent(self, report: Any) -> tuple[int, int]:
        """The slice of a test, and the microseconds of its set-up or call."""
        seconds, self.shared_seconds = report.duration - self.shared_seconds, 0.0
        return self.timed.get(report.nodeid, 0), max(0, int(seconds * 1e6)) + TEST_US // 2

    def pytest_itemcollected(self, item: Any) -> None:
        self.order[id(item)] = len(self.order)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_collection_modifyitems(self, items: list[Any]) -> Iterator[None]:
        """Other plugins see all tests and then a selection, as with -k. Their shuffling changes no slice."""
        yield
        if not self.is_divided_by_selection:
            self.divide(items, {item.nodeid: item.nodeid for item in items}, {})

    def divide(self, items: list[Any], names: dict[str, str], fixed: dict[str, int]) -> None:
        """Assigns the items to slices, and removes those of other parts. `names` gives each node id a name that is the
        same in all processes. `fixed` gives some their slice; the other tests of that file share the later slices."""
        files: dict[str, list[Any]] = {}
        for item in sorted(items, key=lambda item: self.order.get(id(item), len(self.order))):
            files.setdefault(self.path_of(item), []).append(item)
        for path, everything in files.items():
            bound = {item.nodeid: fixed[item.nodeid] for item in everything if item.nodeid in fixed}
            found = [item for item in everything if item.nodeid not in bound]
            first = min(max(bound.values(), default=-1) + 1, SLICES - 1)
            tests = [(item.parent.nodeid + "::" + (getattr(item, "originalname", None) or item.name),
                      names[item.nodeid], labels_of(item, names[item.nodeid])) for item in found]
            slices = [first + number * (SLICES - first) // SLICES for number in assign(tests)]
            self.timed.update(zip((item.nodeid for item in found), slices), **bound)
            if self.dealt.get(path):
                slices = assign(tests, self.dealt[path])
            self.slices.update(zip((item.nodeid for item in found), slices), **bound)
            self.lines[path] = {"%d %s" % (number, labels[0]) for number, (_, _, labels) in zip(slices, tests)}
            self.lines[path].update("%d %s" % (number, names[nodeid]) for nodeid, number in bound.items())
        self.keep(items)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_fixture_setup(self, fixturedef: Any) -> Iterator[None]:
        start = _clock()
        yield
        if fixturedef.scope in SHARED_SCOPES:
            self.shared_seconds += _clock() - start
