"""Runs some of the collected tests on workers of pytest-xdist, and reports them under the caller's ids.

xdist's NodeManager starts the workers and delivers their events. Its DSession and schedulers are not used: they take
over the session, need equal ids in all workers, and cannot keep single modules whole. A thread hands out the tests, so
that they go on while the main thread waits for the mesh. It also calls xdist's hooks for a worker's start and crash.
Only the main thread reports. worker.py is the other side.
"""

from __future__ import annotations

import contextlib
import importlib
import os
import queue
import threading
from collections import deque
from dataclasses import dataclass, field
from typing import Any, Iterator

import pytest

from testmesh.plugin import WORKER_VARIABLE, request, signals
from testmesh.plugin.mirror.worker import KEY

SHARES = 4  # A worker takes this fraction of its part of the remaining tests. Neighbours often share a fixture.
AHEAD = 2  # A worker begins a test only when it knows the next one, or that there is none.
RESTARTS = 4  # for each worker of -n, as in xdist, unless --max-worker-restart is given


@dataclass
class Turn:
    """The state of one worker. Tests are indexes of Pool.items."""

    taken: deque[int]  # the tests that only this worker may run; the first is the current one
    sent: int = 0  # how many of them it knows
    has_collected: bool = False
    reports: list[Any] = field(default_factory=list)  # of the current test


def describe_coverage(config: pytest.Config) -> dict[str, Any] | None:
    """Returns the arguments for a Coverage object that measures as `coverage run` does in this process, if it does."""
    measuring = request.find_coverage_run(config)
    if not measuring:
        return None
    settings = measuring.config
    return {"config_file": settings.config_file or False, "branch": settings.branch, "source": settings.source,
            "include": settings.run_include, "omit": settings.run_omit, "concurrency": settings.concurrency,
            "context": settings.context}


class Pool:
    """Call start(), then report(), and close() in any case.

    Each of the `units` runs on one worker, in order. `orders` is for the workers, and has the keys "top",
    "is_second" and "tests", with a row for each test of the units. `variables` is the workers' environment."""

    def __init__(self, session: pytest.Session, units: list[list[pytest.Item]], orders: dict[str, Any],
                 variables: dict[str, str]) -> None:
        self.session, self.config, self.orders, self.variables = session, session.config, orders, variables
        self.items = [item for unit in units for item in unit]
        indexes = iter(range(len(self.items)))
        self.units = deque([next(indexes) for _ in unit] for unit in units)  # that no worker has taken
        self.manager: Any = None
        self.turns: dict[Any, Turn] = {}  # by xdist's WorkerController, which it calls a node
        self.channels: list[Any] = []  # a worker begins no test once its channel is closed
        # The input and the output of the thread. None ends each.
        self.events: queue.SimpleQueue[tuple[str, dict[str, Any]] | None] = queue.SimpleQueue()
        self.finished: queue.SimpleQueue[tuple[Any, ...] | None] = queue.SimpleQueue()
        self.has_ended = True  # nothing more will come from `finished`
        self.downs: list[tuple[Any, Any]] = []  # the ended workers with their errors, until plugins are told
        self.warnings: list[dict[str, Any]] = []  # arguments of pytest_warning_recorded()
        self.failures = self.crashes = self.crashes_max = 0
        self.repeats_crashed = False  # a plugin wants the test of the latest crash to run again
        self.is_stopped = self.is_aborted = False
        self.error: BaseException | None = None  # ends the session after the last report

    def start(self, count: int) -> None:
        """Starts at most `count` workers."""
        limit = self.config.option.maxworkerrestart
        self.crashes_max = count * RESTARTS if limit is None else int(limit)
        specs = ["popen"] * min(count, len(self.units))
        self.manager = importlib.import_module("xdist.workermanage").NodeManager(self.config, specs)
        self.config.pluginmanager.register(self)
        try:
            with self._as_at_start():
                nodes = self.manager.setup_nodes(self.events.put)
        except OSError as error:  # which the caller would take for a broken connection to the mesh
            pytest.exit(f"a local worker cannot start: {error}", returncode=pytest.ExitCode.INTERNAL_ERROR)
        self.turns = {node: Turn(deque(self._take())) for node in nodes}
        threading.Thread(target=self._serve, daemon=True).start()
        self.has_ended = False

    @contextlib.contextmanager
    def _as_at_start(self) -> Iterator[None]:
        """Hides from new workers what the collection has changed, such as a variable with the name of a database."""
        with pytest.MonkeyPatch.context() as patch:
            patch.chdir(self.config.invocation_params.dir)
            for name in set(os.environ) - set(self.variables):
                patch.delenv(name)
            for name, value in {**self.variables, WORKER_VARIABLE: "1"}.items() - os.environ.items():
                patch.setenv(name, value)
            yield

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node: Any) -> None:
        self.channels.append(node.gateway.newchannel())
        node.workerinput[KEY] = {**self.orders, "running": self.channels[-1],
                                 "coverage": describe_coverage(self.config)}

    def _take(self) -> list[int]:
        taken: list[int] = []
        if self.units:
            share = (len(self.items) - self.units[0][0]) // (len(self.manager.specs) * SHARES)
            taken += self.units.popleft()
            while self.units and len(taken) + len(self.units[0]) <= share:
                taken += self.units.popleft()
        return taken

    def _feed(self, node: Any) -> None:
        turn = self.turns[node]
        if not turn.has_collected or node.shutting_down:
            return
        while not self.is_stopped and turn.sent < AHEAD and (turn.sent < len(turn.taken) or self.units):
            if turn.sent == len(turn.taken):
                turn.taken += self._take()
            with contextlib.suppress(OSError):  # the event of its crash follows
                node.send_runtest_some([turn.taken[turn.sent]])
            turn.sent += 1
        if turn.sent < AHEAD:
            node.shutdown()

    def stop(self, error: BaseException | None = None) -> None:
        """Lets the running tests end, and begins no other. Both threads call it."""
        self.is_stopped, self.error = True, self.error or error
        for channel in self.channels:
            with contextlib.suppress(OSError):
                channel.close()

    def _serve(self) -> None:
        try:
            while self.turns and (taken := self.events.get()):
                name, event = taken
                if event.get("node") in self.turns:
                    self._handle(name, event)
                elif name == "warning_recorded" and event["when"] == "runtest":  # the caller has had the others
                    self.warnings.append(event)
        except BaseException as error:
            self.stop(error)
        finally:
            self.finished.put(None)

    def _handle(self, name: str, event: dict[str, Any]) -> None:
        node = event["node"]
        turn = self.turns[node]
        if name == "workerready":
            node.workerinfo = {**event["workerinfo"], "id": node.gateway.id, "spec": node.gateway.spec}
            self.config.hook.pytest_testnodeready(node=node)
        elif name == "collectionfinish":
            self.config.hook.pytest_xdist_node_collection_finished(node=node, ids=event["ids"])
            turn.has_collected = True
            self._feed(node)
        elif name == "testreport":
            turn.reports.append(event["rep"])
        elif name == "runtest_protocol_complete":
            self._finish_test(node, turn)
            self._feed(node)
        elif name == "internal_error":
            self._fail(node, event["formatted_error"])
        elif name == "errordown":
            self._replace(node, self.turns.pop(node), event["error"])
        elif name == "workerfinished":
            self._retire(node, self.turns.pop(node))

    def _finish_test(self, node: Any, turn: Turn) -> None:
        item = self.items[turn.taken.popleft()]
        turn.sent -= 1
        if turn.reports:
            self.finished.put((item, node, turn.reports))
        self.failures += sum(report.failed and not hasattr(report, "wasxfail") for report in turn.reports)
        turn.reports = []
        if 0 < (self.config.getoption("maxfail", 0) or 0) <= self.failures:
            self.stop()

    def _fail(self, node: Any, text: object) -> None:
        self.stop(pytest.exit.Exception(f"the local worker {node.gateway.id} has failed: {text}",
                                        pytest.ExitCode.INTERNAL_ERROR))

    def _retire(self, node: Any, turn: Turn) -> None:
        self.downs.append((node, None))
        output = node.workeroutput[KEY]
        if turn.reports:  # of an interrupted test
            self._finish_test(node, turn)
        if "exit" in output:
            self.stop(pytest.exit.Exception(*output["exit"]))
        elif output.get("shouldfail"):
            self.stop(self.session.Failed(output["shouldfail"]))
        elif output.get("shouldstop"):
            self.stop(self.session.Interrupted(output["shouldstop"]))
        elif turn.taken and not self.is_stopped:
            self._fail(node, f"it ended with status {node.workeroutput['exitstatus']} before its last test")

    def mark_test_pending(self, nodeid: str) -> None:
        """The method of xdist's schedulers with which pytest_handlecrashitem() repeats the crashed test."""
        self.repeats_crashed = True

    def _replace(self, node: Any, turn: Turn, error: object) -> None:
        """As in xdist, a crash fails the current test unless a plugin repeats it, and a new worker runs the rest."""
        self.downs.append((node, error))
        if not turn.sent:
            self._fail(node, error)
            return
        item = self.items[turn.taken[0]]
        text = f"worker {node.gateway.id!r} crashed while running {item.nodeid!r}"
        turn.reports.append(pytest.TestReport(item.nodeid, item.location, {}, "failed", text, "call"))
        self.repeats_crashed = False
        self.config.hook.pytest_handlecrashitem(crashitem=item.nodeid, report=turn.reports[-1], sched=self)
        self.crashes += 1
        if self.crashes > self.crashes_max:
            self.stop(self.session.Failed(
                f"more workers have crashed than --max-worker-restart={self.crashes_max} allows"))
        if self.is_stopped or not self.repeats_crashed:
            self._finish_test(node, turn)
        if not self.is_stopped and (turn.taken or self.units):
            node.gateway.spec.id = None
            self.manager.group.allocate_id(node.gateway.spec)
            with self._as_at_start():
                new = self.manager.setup_node(node.gateway.spec, self.events.put)
            self.turns[new] = Turn(turn.taken or deque(self._take()), reports=turn.reports)

    def _wait(self) -> Iterator[tuple[Any, ...]]:
        while not self.has_ended:
            with contextlib.suppress(queue.Empty):  # Windows cannot interrupt a wait without a timeout
                result = self.finished.get(timeout=signals.POLL_S)
                self.has_ended = result is None
                yield from [result] if result else []

    def report(self) -> Iterator[pytest.Item]:
        """Waits for the tests, and yields each after it has passed its reports to pytest. Then it raises if a worker
        has ended the session."""
        reporter: Any = self.config.pluginmanager.getplugin("terminalreporter")
        if reporter:  # the tests of several files arrive in turns
            reporter.ensure_newline()
            reporter.showfspath = False
        for item, node, reports in self._wait():
            item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
            for report in reports:
                report.nodeid, report.location, report.node = item.nodeid, item.location, node
                item.ihook.pytest_runtest_logreport(report=report)
            item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
            yield item
        if self.error and not self.is_aborted:
            raise self.error

    def abort(self) -> None:
        """Waits for no running test. report() then has only the finished ones."""
        self.is_aborted = True
        self.stop()
        self.events.put(None)

    def close(self) -> None:
        """Ends all workers, and drops the unreported results. After abort(), or if the wait is interrupted, execnet
        interrupts a running test after 5 s, and kills its worker after 10 s."""
        try:
            self.stop()
            deque(self._wait(), maxlen=0)
            self._pass_on_output()
        finally:
            self.abort()
            if self.manager:
                self.config.pluginmanager.unregister(self)
                self.manager.teardown_nodes()

    def _pass_on_output(self) -> None:
        """Call it while the workers are connected: pytest-cov asks them for their platform."""
        for warning in self.warnings:
            self.config.hook.pytest_warning_recorded.call_historic(kwargs=warning)
        measuring = request.find_coverage_run(self.config)
        for node, error in self.downs:
            output = getattr(node, "workeroutput", {}).pop(KEY, {})
            if measuring and "coverage" in output:
                data = type(measuring.get_data())(no_disk=True)
                data.loads(output["coverage"])
                measuring.get_data().update(data)
            self.config.hook.pytest_testnodedown(node=node, error=error)
