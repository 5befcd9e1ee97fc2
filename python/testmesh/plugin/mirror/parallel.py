"""--mesh-local-parallel: decides whether local tests run on workers of pytest-xdist, which stay together, and when.

Marked tests start beside the mesh, in a first pool of workers (pool.py). The other local tests follow in a second one.
"""

from __future__ import annotations

import contextlib
import os
import re
import sys
from collections import deque
from typing import Callable, Hashable, Iterator

import pytest

from testmesh.plugin import groups, signals, uncaptured, xdist
from testmesh.plugin.command import Command
from testmesh.plugin.mirror.identity import CaseCounter
from testmesh.plugin.mirror.local import MARKER
from testmesh.plugin.mirror.pool import Pool
from testmesh.plugin.mirror.units import Unit
from testmesh.plugin.remote import Remote

OPTION = "--mesh-local-parallel"
OLDEST_XDIST = (2, 5)
XDIST_SESSION = ("dsession", "terminaldistreporter")  # the plugins with which xdist runs a session itself


def divide(items: list[pytest.Item], dist: str, has_groups: bool,
           is_whole: Callable[[pytest.Item], bool]) -> list[Unit]:
    """Divides the items as xdist's --dist would, except that the modules of `is_whole` stay together. The units with
    the most tests come first."""

    def list_ties(item: pytest.Item) -> Iterator[Hashable]:
        if is_whole(item) or dist not in (*xdist.DIVIDING, "loadscope"):
            yield item.path
        if dist == "loadscope":
            yield item.nodeid.partition("[")[0].rpartition("::")[0]
        if has_groups:
            yield from groups.list_names(item)

    return sorted(groups.divide(items, list_ties), key=len, reverse=True)


def find_early(items: list[pytest.Item], dist: str, has_groups: bool) -> list[Unit]:
    """Returns the units that no test can join which the mesh hands back. Any module with an unmarked test may have to
    run here whole."""
    unmarked = {item.path for item in items if not item.get_closest_marker(MARKER)}
    return [unit for unit in divide(items, dist, has_groups, lambda item: item.path in unmarked)
            if not any(item.path in unmarked for item in unit)]


class Parallel:
    """A plugin. Call read_options(), then take_over(), before xdist reads its options. run() and cut_short() need
    running()."""

    session: pytest.Session
    census: CaseCounter
    top: str

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.is_wanted = False
        self.count = 0  # the most workers at a time; 0 if local tests run in this process
        self.dist = ""
        self.has_groups = False
        self.obstacle = ""  # why the option has no effect
        self.variables: dict[str, str] = {}  # the environment that xdist would give its workers
        self.early: list[Unit] | None = None  # None until the mesh has the evaluation
        self.pool: Pool | None = None
        self.has_started = False

    def read_options(self, command: Command) -> None:
        config, option = self.config, self.config.option
        self.is_wanted = option.mesh_local_parallel
        if not self.is_wanted:
            return
        self.dist = option.mesh_dist or xdist.read_setting(config) or xdist.read_mode(command)
        self.has_groups = xdist.has_groups(command)
        version = getattr(sys.modules.get("xdist"), "__version__", "")
        if not hasattr(option, "numprocesses"):
            self.obstacle = "pytest-xdist is not installed here, or is disabled"
        elif tuple(map(int, re.findall(r"\d+", version))) < OLDEST_XDIST:
            self.obstacle = "it needs pytest-xdist %d.%d or later" % OLDEST_XDIST
        elif not option.numprocesses:
            self.obstacle = "-n asks for no workers"
        elif self.dist == "no":
            self.obstacle = "dist is no, which means one process"
        else:
            is_auto = option.numprocesses in ("auto", "logical")
            count = config.hook.pytest_xdist_auto_num_workers(config=config) if is_auto else option.numprocesses
            self.count = min(count, option.maxprocesses or count)
            self.obstacle = "" if self.count else "-n asks for no workers"
            config.pluginmanager.register(self)

    def take_over(self, has_local_tests: bool) -> None:
        """Keeps xdist's own session from starting. If workers may run, -n and --dist stay, by which plugins know that
        this process is their controller. `has_local_tests`: the mesh may leave tests to this machine."""
        self.count *= has_local_tests
        if self.count and xdist.has_set_up_without_controller(self.config):  # this process must collect the tests
            self.count, self.obstacle = 0, "pytest_sessionstart() has set-up that a controller skips"
        self._check_scheduler()
        for name in XDIST_SESSION:
            self.config.pluginmanager.set_blocked(name)

    def _check_scheduler(self) -> None:
        """Turns xdist off unless workers may run. The collection may load a further conftest.py with a scheduler."""
        option = self.config.option
        if self.count and self.config.hook.pytest_xdist_make_scheduler.get_hookimpls():
            self.count, self.obstacle = 0, "it cannot follow the scheduler of pytest_xdist_make_scheduler()"
        if not self.count and hasattr(option, "numprocesses"):
            option.numprocesses, option.dist, option.tx = None, "no", []

    @pytest.hookimpl(hookwrapper=True)
    def pytest_sessionstart(self) -> Iterator[None]:
        yield
        self.variables = dict(os.environ)

    @contextlib.contextmanager
    def running(self, session: pytest.Session, remote: Remote, census: CaseCounter) -> Iterator[None]:
        """Encloses the run of all tests. No worker is left at its end."""
        self._check_scheduler()
        if not self.count:
            yield
            return
        self.session, self.census, self.top = session, census, str(remote.layout.top)
        remote.evaluation.meanwhile = self._run_early
        with self._closing():
            yield

    @contextlib.contextmanager
    def _closing(self) -> Iterator[None]:
        with signals.interrupting():
            try:
                yield
            except KeyboardInterrupt as error:
                if self.pool and not isinstance(error, self.session.Interrupted):
                    self.pool.abort()
                raise
            finally:
                self._close()

    def _start(self, units: list[Unit]) -> Pool:
        items = [item for unit in units for item in unit]
        tests = [(str(item.path), tuple(identity))
                 for item, identity in zip(items, self.census.identify(items, self.top))]
        orders = {"tests": tests, "top": self.top, "is_second": self.has_started}
        self.has_started = True
        self.pool = Pool(self.session, units, orders, self.variables)
        self.pool.start(self.count)
        return self.pool

    def _close(self) -> None:
        pool, self.pool = self.pool, None
        if pool:
            pool.close()

    def _run_early(self) -> bool:
        """Starts the marked tests after the upload, so that they cannot change it. Returns False once they have ended
        the session, as with -x."""
        if self.early is None:
            self.early = find_early(self.session.items, self.dist, self.has_groups)
            if self.early:
                self._start(self.early)
        return not (self.pool and self.pool.is_stopped)

    def cut_short(self, waits: bool) -> list[pytest.Item]:
        """Begins no further test, and returns the items for which run() may still have a result. `waits` says whether
        that includes the running tests."""
        if not self.pool:
            return []
        (self.pool.stop if waits else self.pool.abort)()
        return self.pool.items

    def run(self, items: list[pytest.Item], is_whole: Callable[[pytest.Item], bool]) -> Iterator[pytest.Item]:
        """Runs the items, which include those that have started early. Yields each after its reports."""
        if self.pool:
            begun = set(map(id, self.pool.items))
            items = [item for item in items if id(item) not in begun]
            yield from self.pool.report()
            self._close()
        if items:
            yield from self._start(divide(items, self.dist, self.has_groups, is_whole)).report()

    def run_all(self) -> bool:
        """Runs the whole suite after running() has found no node for it, since a controller may lack the set-up for
        tests. Returns False if there are no workers."""
        if self.count:
            with self._closing():
                deque(self.run(self.session.items, lambda item: False), maxlen=0)
        return bool(self.count)

    def list_notes(self, is_mirror: bool, is_all_local: bool) -> Iterator[str]:
        """`is_all_local` means that an option such as --pdb has kept the whole run in this process."""
        obstacle = ("detect mode runs no test here" if not is_mirror else
                    "the whole run is local" if is_all_local and not self.count else self.obstacle)
        if self.has_started and not is_mirror:
            yield "warning: marked tests had started here before the switch to detect mode; their results do not count"
        elif self.is_wanted and obstacle:
            yield f"{OPTION} has no effect, because {obstacle}"
        elif self.has_started and uncaptured.is_requested(self.config):
            yield "the workers of pytest-xdist do not show the uncaptured output of the local tests"
