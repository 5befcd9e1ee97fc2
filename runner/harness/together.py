"""Runs several test modules in one pytest process, as `python -m pytest` would, but reports each one separately.

The node knows a module by its position in the job's list. A stage record (COLLECTS, RUNS, OVER) tells the node which
module's turn it is, and the records and time that follow belong to that module. A marker in the standard output does
the same for printed text. A module's tests are announced, which gives each an index, in its own turn.

The node may revoke modules that have not begun, to run them elsewhere or to end this process early. The recorder checks
for that after each module.
"""
from __future__ import annotations

import _socket
import os
import struct
import sys
import time
from typing import Any, Generator, Iterable, Iterator

import pytest
from _pytest import runner

from . import cause, plugin, sharing
from . import records as r

NO_MODULE = -1
REVOKE_ALL = 0xFFFFFFFF  # sent in place of a position: revokes all modules that have not begun
# Bound now: a suite may replace these names while it runs.
_clock, _write, _getpid = time.perf_counter, os.write, os.getpid


def _receive_revoked(stream: Any) -> set[int]:
    """Returns the positions that the node has revoked since the last call (job_together.c). Does not block."""
    positions: set[int] = set()
    while _getpid() == stream.pid:
        node = _socket.socket(_socket.AF_UNIX, _socket.SOCK_SEQPACKET, 0, stream.fd)
        try:
            packet = node.recv(r.PACKET_MAX, _socket.MSG_DONTWAIT)
        except OSError:
            break
        finally:
            node.detach()
        positions.update(position for position, in struct.iter_unpack(">I", packet))
        if not packet:
            break
    return positions


class Recorder(plugin.Recorder):
    """Extends the pytest plugin that sends the results of a single module to the node."""

    counted: bool  # collection is over
    picks: bool
    paths: set[str]
    seen: list[Any]
    deselected: set[int]

    def __init__(self, stream: Any, root: str, job: dict[str, Any], has_others: bool = False) -> None:
        """`has_others`: some modules of the job run from another folder, so they need another process."""
        super().__init__(stream, root, job)
        self.has_others = has_others
        self.must_end = False
        self.limits = cause.Limits() if self.is_own else None
        self.helpers.append(sharing.Timer(stream, self._discount))
        self.mark = job["together"]["mark"]
        # The path of each module. A file that is divided into parts may appear more than once.
        self.files = [os.path.join(root, path) for path in job["together"]["modules"]]
        self.positions: dict[str, int] = {}  # path -> the position of its first part
        for position, path in enumerate(self.files):
            self.positions.setdefault(path, position)
        if self.is_part and not self.selection and set() < self.fatal & set(self.positions) < set(self.positions):
            self.has_others = True  # The other modules do not wait for an import that has hung before.
            self.positions = {path: position for path, position in self.positions.items() if path not in self.fatal}
        self.paths = set(self.positions)
        self.picks = True
        self.is_as_pytest = self.is_own and job["asked"]["is_as_pytest"]
        self.active = NO_MODULE
        self.turn_start = _clock()
        self.seconds = [0.0] * len(self.files)  # for each module: its time so far
        self.counts = [0] * len(self.files)  # its announced tests
        self.deselections = [0] * len(self.files)  # its deselected tests
        self.remaining = [0] * len(self.files)  # its tests that have yet to run
        self.found: list[list[str]] = [[] for _ in self.files]  # its node ids that are not announced yet
        self.begun: set[int] = set()
        self.sliced: set[int] = set()  # modules for which the digest of their division into parts has been sent
        self.warned: dict[int, list[Any]] = {}  # each module's warnings from the collection, kept until its turn
        self.collected: set[int] = set()
        self.collector = NO_MODULE  # the module whose file or class is being collected
        self.test_positions: dict[str, int] = {}  # node id -> the position of its module

    # Attributing records, time and output to modules

    def _enter_stage(self, position: int, stage: int) -> None:
        now = _clock()
        if self.active != NO_MODULE:
            self.seconds[self.active] += now - self.turn_start
        self.turn_start = now
        self.active = position if stage != r.OVER else NO_MODULE
        taken = int(self.seconds[position] * 1e6) if stage == r.OVER else 0
        self.stream.send_stage(position, stage, taken, self.deselections[position])

    def _end_turn(self) -> None:
        """Tells the node that no module is active, so that none is blamed for what happens next."""
        if self.active != NO_MODULE:
            self.seconds[self.active] += _clock() - self.turn_start
            self.active = NO_MODULE
            self.stream.send_stage(0, r.NOBODY, 0, 0)

    def _mark_output(self, position: int) -> None:
        """Prints the marker that attributes the following output to the module at `position`."""
        reporter = self.config.pluginmanager.getplugin("terminalreporter")
        try:
            reporter.ensure_newline()
            reporter.flush()
        except Exception:
            pass  # with another reporter, buffered text may be attributed to the next module
        _write(1, b"\x1e%s%08x\n" % (self.mark, position + 1))

    def _position_of(self, path: Any) -> int:
        return self.positions.get(str(path), NO_MODULE)

    def _position_of_item(self, item: Any) -> int:
        """Returns the position of a test's module. A plugin's test without a file belongs to the first module; such a
        suite is not divided."""
        path = plugin.path_of(item)
        if self.slicer and path in self.positions:
            position = self.slicer.position_of(item)
            return NO_MODULE if position is None else position  # type: ignore[no-any-return]
        has_no_file = path not in self.positions and not self.is_part and not os.path.isfile(path)
        return 0 if has_no_file else self._position_of(path)

    # Settings

    @pytest.hookimpl(tryfirst=True)
    def pytest_cmdline_main(self, config: Any) -> None:
        """Keeps all tests in this process. Unless the run must be exactly like plain pytest, it also makes each test
        run once, in an order that does not depend on chance."""
        self.config = config
        plugin.run_in_this_process(config.option)
        if not self.is_as_pytest:
            plugin.run_all_in_order(config.option)
            config.option.maxfail = 0
        if self.is_own:
            self._pick(config)

    # Collection

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_make_collect_report(self, collector: Any) -> Iterator[None]:
        self.collector = self._position_of(plugin.path_of(collector))
        if isinstance(collector, (pytest.Session, pytest.Package)):
            self.collector = NO_MODULE
        if self.collector == NO_MODULE:
            self._end_turn()
        elif self.collector != self.active:
            self._collect(self.collector)
        yield from super().pytest_make_collect_report(collector)

    def _collect(self, position: int) -> None:
        self._enter_stage(position, r.COLLECTS)
        self.collected.add(position)
        if self.slicer:
            self.collected.update(other for _, _, other in self.slicer.ranges[self.files[position]])

    @pytest.hookimpl(tryfirst=True)
    def pytest_collectreport(self, report: Any) -> None:
        """A folder that fails, or skips itself, does so for each module below it."""
        collector = self.troubled.get(report.nodeid)
        if collector is None or not plugin.is_folder(collector):
            if self.collector != NO_MODULE:
                self._tell_problem(report)
            return
        for path, position in self.positions.items():
            if self._is_below(path, collector):
                self._collect(position)
                self._tell_problem(report)
        self._end_turn()

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_collection_modifyitems(self) -> Iterator[None]:
        self._end_turn()
        yield

    def pytest_deselected(self, items: Iterable[Any]) -> None:
        fresh = [item for item in items if id(item) not in self.deselected]
        for item in fresh:
            position = self._position_of_item(item)
            if position != NO_MODULE:
                self.deselections[position] += 1
        self.deselected.update(id(item) for item in fresh)

    @pytest.hookimpl(trylast=True)
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        if self.counted or sys.exc_info()[0]:  # pytest calls it, too, when something ends the collection
            return
        self.counted = True
        self._restore_selection(session)
        kept = [item for item in session.items if self._position_of_item(item) != NO_MODULE]
        if len(kept) < len(session.items):
            self._admit_part()
        session.items[:] = kept
        for item in kept:
            self.remaining[self._position_of_item(item)] += 1
        for item in kept + self._find_gone(kept):
            position = self._position_of_item(item)
            if position != NO_MODULE:
                self.test_positions[item.nodeid] = position
                self.found[position].append(item.nodeid)
        self.seen = self.seen if self.deselected else []
        for position in sorted(self.collected):
            if not self.remaining[position]:
                self._enter_stage(position, r.COLLECTS)
                self._announce_found(position)
                self._enter_stage(position, r.OVER)
        self.active = NO_MODULE
        self.stream.hold()

    def _announce_found(self, position: int) -> None:
        if self.slicer and position not in self.sliced:
            self.sliced.add(position)
            self._tell_sliced(self.files[position])
        if self.found[position]:
            self._announce_tests(position, self.found[position])
            self.found[position] = []
        for warning in self.warned.pop(position, ()):
            self._warn(warning, "")

    def pytest_warning_recorded(self, warning_message: Any, when: str, nodeid: str) -> None:
        """Keeps a warning of the collection, which pytest reports at its end, for a module that has tests to run."""
        if when != "collect":
            super().pytest_warning_recorded(warning_message, when, nodeid)
            return
        position = self._position_of(warning_message.filename)
        if position == NO_MODULE or not self.remaining[position]:
            position = next((at for at, remaining in enumerate(self.remaining) if remaining), NO_MODULE)
        if position != NO_MODULE:
            self.warned.setdefault(position, []).append(warning_message)

    def _announce_tests(self, position: int, nodeids: list[str]) -> None:
        self.index_count = self.counts[position]
        self._announce(nodeids)
        self.counts[position] = self.index_count

    # Running

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Generator[None, Any, None]:
        position = self.test_positions.get(item.nodeid, NO_MODULE)
        if position != self.active and position != NO_MODULE:
            self._mark_output(position)
            self._enter_stage(position, r.RUNS)
            self._announce_found(position)
            self.begun.add(position)
        result = yield from self._run_test(item)
        if result.excinfo or position == NO_MODULE:
            return
        self.remaining[position] -= 1
        if self.remaining[position] == 0:
            self._leave_out(item, self._find_revoked())
            self._mark_output(NO_MODULE)
            self._enter_stage(position, r.OVER)

    def _flags_of(self, error: BaseException) -> int:
        return super()._flags_of(error) | (self.limits.find_flag(error) if self.limits else 0)

    def _discount(self, seconds: float) -> None:
        self.turn_start += seconds

    def _find_revoked(self) -> set[int]:
        """Returns the modules to drop: those that the node has revoked, or all waiting ones if this process must
        end."""
        revoked = _receive_revoked(self.stream)
        self.must_end = self.must_end or REVOKE_ALL in revoked
        if not self.must_end or any(self.remaining[position] for position in self.begun):
            return revoked - self.begun - {REVOKE_ALL}
        waiting = {position for position, remaining in enumerate(self.remaining) if remaining}
        if waiting:
            self.stream.send_stage(0, r.LEAVES, 0, 0)
        return waiting

    def _leave_out(self, item: pytest.Item, positions: set[int]) -> None:
        """Drops the tests of these modules, after `item` has run. pytest has kept the fixtures that `item` shares with
        the next test, so they are torn down now if that test is dropped."""
        if not positions:
            return
        items = item.session.items
        behind = next(at for at, other in enumerate(items) if other is item) + 1
        expected = items[behind] if behind < len(items) else None
        items[behind:] = [other for other in items[behind:]
                          if self.test_positions.get(other.nodeid, NO_MODULE) not in positions]
        for position in positions:
            self.remaining[position] = 0
        self.paths &= {path for position, path in enumerate(self.files) if position not in positions}
        self._admit_part()
        following = items[behind] if behind < len(items) else None
        if following is not expected:
            self._tear_down(item, following)

    def _tear_down(self, item: pytest.Item, following: pytest.Item | None) -> None:
        """Tears down the fixtures that `following` does not need. A failure is an error of `item`, as in plain
        pytest."""
        index = self._index(item.nodeid, r.TEARDOWN)
        self.stream.send_turn(index, 1)
        self.stream.flush()
        call = runner.CallInfo.from_call(lambda: runner.pytest_runtest_teardown(item, following), "teardown")
        if call.excinfo:
            item.ihook.pytest_runtest_logreport(report=runner.pytest_runtest_makereport(item, call))
        self.stream.send_turn(index, 0)

    def _index(self, nodeid: str, when: int) -> int:
        if nodeid not in self.indexes and self.active != NO_MODULE:  # a plugin made this test during the run
            self.test_positions[nodeid] = self.active
            self._announce_tests(self.active, [nodeid])
        return super()._index(nodeid, when)  # type: ignore[no-any-return]

    def _drop_unrun(self) -> None:
        """pytest has stopped with a failure (-x, a collection error, pytest.exit()): like pytest, list no test that did
        not run."""
        nodeids: dict[int, list[str]] = {}
        for nodeid, position in self.test_positions.items():
            nodeids.setdefault(position, []).append(nodeid)
        for position in [position for position, remaining in enumerate(self.remaining) if remaining]:
            self._enter_stage(position, r.RUNS)
            self._announce_found(position)
            for nodeid in nodeids[position]:
                if nodeid not in self.reported:
                    for index in self.indexes[nodeid]:
                        self.stream.send(r.REMOVED, index)
            self._enter_stage(position, r.OVER)

    def finish(self, status: int, watcher: Any) -> None:
        if self.is_as_pytest and status not in (0, 5):
            self._drop_unrun()
        if self.has_others and self.counted and self.collected and not any(self.remaining):
            self.stream.send_stage(0, r.LEAVES, 0, 0)
        self.ending.finish(status, watcher)
        self.stream.send(r.END, int(status), 0, 0, 0)
