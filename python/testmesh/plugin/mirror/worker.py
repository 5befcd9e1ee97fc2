"""The plugin in a pytest-xdist worker that runs local tests for --mesh-local-parallel. pool.py is the other side.

The worker has the caller's command line, and collects the whole suite. It then keeps the tests that the caller names in
`workerinput`, in the caller's order, so that an index means the same test in both processes.
"""

from __future__ import annotations

import importlib
from pathlib import Path
from typing import Any, Iterator

import pytest

from testmesh.plugin import environ
from testmesh.plugin.mirror.identity import CaseCounter, Identity
from testmesh.plugin.replay import find_again

KEY = "testmesh"  # in `workerinput` and `workeroutput`
SECOND_FOLDER = "later"  # in the caller's temporary folder, for the workers that start after the mesh


class Uncollected(pytest.Item):
    """Takes the place of a test that the worker has not collected, and is an error."""

    message = ""

    def setup(self) -> None:
        pytest.fail(self.message, pytrace=False)

    def runtest(self) -> None:
        raise AssertionError("the setup has failed")


class Worker:
    """Create it before pytest loads a conftest.py or starts pytest-cov."""

    def __init__(self, config: Any) -> None:
        self.config = config
        self.orders: dict[str, Any] = {}  # Pool.pytest_configure_node() describes the keys
        self.output: dict[str, Any] = {}
        self.errors: list[str] = []  # of the collection
        self.coverage: Any = None
        self.census = CaseCounter()
        config.pluginmanager.register(self.census)
        environ.apply(config)
        config.known_args_namespace.cov_append = True  # or pytest-cov would erase the data of the mesh

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_cmdline_main(self) -> Iterator[None]:
        self.orders = self.config.workerinput.pop(KEY)
        self.config.workeroutput[KEY] = self.output
        self.config.option.loadgroup = False  # it would append the group to the ids
        if self.orders["is_second"] and self.config.option.basetemp:
            # Fixtures share data through the parent folder, and the first pool's data is no longer valid.
            usual = Path(self.config.option.basetemp)
            (usual.parent / SECOND_FOLDER).mkdir(exist_ok=True)
            self.config.option.basetemp = str(usual.parent / SECOND_FOLDER / usual.name)
        if self.orders["coverage"]:
            measure = importlib.import_module("coverage").Coverage
            if not measure.current():  # coverage.py may be set up to measure subprocesses itself
                self.coverage = measure(data_file=None, **self.orders["coverage"])
                self.coverage._warn_unimported_source = self.coverage._warn_no_data = False
                self.coverage.start()
        yield

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.failed:
            self.errors.append(report.longreprtext)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Iterator[None]:
        """Chooses the tests only now, because a project may still change them in pytest_collection_finish()."""
        wanted = [(Path(path), Identity(*fields)) for path, fields in self.orders["tests"]]
        found = find_again(wanted, session, self.census, self.orders["top"])
        for rank in set(range(len(wanted))) - set(found):
            found[rank] = item = Uncollected.from_parent(session, name=f"uncollected-{rank}")
            item.message = "\n".join([f"The worker {self.config.workerinput['workerid']} has not collected this test.",
                                      *self.errors])
        session.items[:] = [found[rank] for rank in sorted(found)]
        yield

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> bool | None:
        """A worker gets each test one turn ahead. After a stop, this drops that test."""
        return bool(self.orders["running"].isclosed() or item.session.shouldfail or item.session.shouldstop) or None

    def pytest_keyboard_interrupt(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        code = getattr(excinfo.value, "returncode", None)
        self.output["exit"] = (str(excinfo.value) or excinfo.typename, None if code is None else int(code))

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        self.output.update(shouldfail=session.shouldfail, shouldstop=session.shouldstop)
        if self.coverage:
            self.coverage.stop()
            self.output["coverage"] = self.coverage.get_data().dumps()
