"""Runs the cells of a notebook in a Jupyter kernel and enforces their time limits, for the formats nbgrader and otter.

The kernel is a child process (_kernel_main.py) that inherits no descriptor of this one. _kernel_client.py talks to it.
"""
from __future__ import annotations

import gc
import os
import re
import signal
import warnings
from typing import TYPE_CHECKING, Any, Callable

from . import Failure, Job, Tree
from ._cells import CELL, INTERRUPTED, Outcome

if TYPE_CHECKING:
    from ._kernel_client import Client

PACKAGE_LISTS = re.compile(r"(?i)(^|/)(requirements[^/]*\.txt|pyproject\.toml|Pipfile|environment\.ya?ml)$")

unstarted: list[Kernel] = []


class Starter:
    """The pytest plugin that starts the kernels between collection and the first test. The start then counts against
    the time limit of neither an import nor a test, and a machine that is busy during it is no reason to repeat a failed
    test."""

    def pytest_runtestloop(self, session: Any) -> None:
        while unstarted and session.items:
            unstarted.pop().start(session.config)


class Kernel:
    """The kernel of the notebook at `path`. Create it during collection, so that Starter starts it. It is killed when
    pytest ends.

    With a `listener`, code in the kernel may call _kernel_main.Hooks.send_report(). That restarts the time limit, and
    the listener gets the report and the text that was printed since the previous one.
    """

    def __init__(self, job: Job, path: str, seed: int, listener: Callable[[Any, str], None] | None = None) -> None:
        self.job, self.path, self.seed, self.listener = job, path, seed, listener
        self.client: Client | None = None
        self.item: Any = None
        self.overruns = 0  # time limits that the running cell has used up
        self.fault = ""    # the error message if Jupyter itself has failed, and `client` is None
        self.death = ""    # where and why the kernel has ended; all later cells fail with this text
        unstarted.append(self)

    def run(self, item: Any, number: int, source: str, scope: str = "") -> Outcome:
        """Runs a cell within the time limit of the test `item`. `number` is the cell's number, or 0 for our own code.

        If `scope` is not empty, the cell's random numbers are derived from that text and the seed. If Jupyter itself
        fails, the project's mark is withheld and Failure is raised.
        """
        self.item = item
        if not self.client:
            self.job.withhold(item)
            raise Failure(self.fault)
        if self.death:
            return Outcome(self.death)
        place = self.path + (CELL + str(number) if number else "")
        self.overruns = 0
        before = signal.signal(signal.SIGURG, self._interrupt)
        self.job.restart_clock(item, may_interrupt=True)
        try:
            with warnings.catch_warnings(record=True):  # pytest would report Jupyter's warnings as the project's
                outcome = self.client.run(source, place, scope, is_internal=not number)
        except Exception as error:  # the original graders stop here, too
            self.client, self.fault = None, "%s: nbclient failed, so there is no mark: %r" % (place, error)
            self.job.withhold(item)
            raise Failure(self.fault) from None
        finally:
            signal.signal(signal.SIGURG, before)
        if outcome is None or self.overruns > 1:
            why = "ignored the interruption at the time limit" if self.overruns > 1 else self.client.describe_end()
            self.death = "%s: the kernel %s, so no later cell or test ran" % (place, why)
            self.job.note(self.death)
            return Outcome(self.death, stdout=self.client.printed)
        if self.overruns and INTERRUPTED not in outcome.error:  # the cell has caught the interruption
            return outcome._replace(error="%s: TimeLimit: %s" % (place, INTERRUPTED))
        return outcome

    def start(self, config: Any) -> None:
        """Starts the kernel, or sets `fault`. No project code runs here, so a failure costs no points, even if the
        project's requirements cause it: the original graders would not have installed them."""
        gc.disable()  # the imports make many objects and little garbage
        try:
            from ._kernel_client import Client

            client = Client(self._on_message)
            config.add_cleanup(client.close)
            client.start(self.job.root, os.path.dirname(os.path.join(self.job.root, self.path)), self.seed)
            self.client = client
        except Exception as error:
            own = [path for path in Tree(self.job.root).paths
                   if PACKAGE_LISTS.search(path) and path not in self.job.given]
            self.fault = "the Jupyter kernel could not be started%s, so there is no mark: %s" % (
                " with the packages of the project's own " + own[0] if own else "", error)
        gc.freeze()
        gc.enable()

    def _interrupt(self, *_: object) -> None:
        """Handles SIGURG, which the node sends at the time limit. The first signal interrupts the cell. If it runs for
        another whole limit, the second signal kills the kernel."""
        assert self.client
        self.overruns += 1
        self.job.restart_clock(self.item, may_interrupt=True)
        self.client.send_signal(signal.SIGINT if self.overruns == 1 else signal.SIGKILL)

    def _on_message(self, content: Any, printed: str) -> None:
        if self.listener:
            self.overruns = 0
            self.job.restart_clock(self.item, may_interrupt=True)
            self.listener(content, printed)
