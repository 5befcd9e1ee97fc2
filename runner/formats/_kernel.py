"""Runs the cells of a notebook in a Jupyter kernel, and keeps its time limits.

The kernel is a child process (_kernel_main.py) that inherits no descriptor of this one. _kernel_client.py talks to it.
"""
from __future__ import annotations

import contextlib
import os
import signal
import warnings
from typing import TYPE_CHECKING, Any, Callable, Iterator

from . import Failure, Job
from ._cells import CELL, INTERRUPTED, Outcome

if TYPE_CHECKING:
    from ._kernel_client import Client


class Kernel:
    """The kernel of the notebook at `path`. It starts with the first cell, and is killed when pytest ends.

    With `listen`, code in the kernel may call _kernel_main.Hooks.tell(). That restarts the clock, and `listen` gets the
    content and the text that was printed since the previous call.
    """

    def __init__(self, job: Job, path: str, seed: int, listen: Callable[[Any, str], None] | None = None) -> None:
        self.job, self.path, self.seed, self.listen = job, path, seed, listen
        self.client: Client | None = None
        self.item: Any = None
        self.overruns = 0  # time limits that the running cell has used up
        self.fault = ""    # why the kernel could not start
        self.death = ""    # where and why it ended; the error of all later cells

    def run(self, item: Any, number: int, source: str, scope: str = "") -> Outcome:
        """Runs a cell on the clock of the test `item`; number 0 is for our own code. A cell with a `scope` gets its
        random numbers from that text and the seed. If no kernel starts, withholds the mark and raises Failure."""
        self.item = item
        if not self.client and not self.fault:
            self._start()
        if not self.client:
            self.job.withhold(item)
            raise Failure(self.fault)
        if self.death:
            return Outcome(self.death)
        place = self.path + (CELL + str(number) if number else "")
        self.overruns = 0
        with self._timed(self._interrupt):
            outcome = self.client.run(source, place, scope, is_ours=not number)
        if outcome is None or self.overruns > 1:
            why = "ignored the interruption at the time limit" if self.overruns > 1 else self.client.describe_end()
            self.death = "%s: the kernel %s, so no later cell or test ran" % (place, why)
            self.job.note(self.death)
            return Outcome(self.death, stdout=self.client.printed)
        if self.overruns and INTERRUPTED not in outcome.error:  # the cell has caught the interruption
            return outcome._replace(error="%s: TimeLimit: %s" % (place, INTERRUPTED))
        return outcome

    def _start(self) -> None:
        """The start counts against no test's limit, and no code of the project runs in it."""
        try:
            with self._timed(lambda: None):
                from ._kernel_client import Client

                client = Client(self._hear)
                self.item.config.add_cleanup(client.close)
                client.start(self.job.root, os.path.dirname(os.path.join(self.job.root, self.path)), self.seed)
            self.client = client
        except Exception as error:
            self.fault = "the Jupyter kernel could not be started, so there is no mark: %s" % error

    @contextlib.contextmanager
    def _timed(self, at_limit: Callable[[], None]) -> Iterator[None]:
        """The node keeps the time, and sends SIGURG at the limit (runner/job/job_time.c)."""
        def ring(*_: object) -> None:
            self.job.restart_clock(self.item, may_interrupt=True)
            at_limit()

        before = signal.signal(signal.SIGURG, ring)
        self.job.restart_clock(self.item, may_interrupt=True)
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")  # pytest would report Jupyter's warnings as the project's
                yield
        finally:
            signal.signal(signal.SIGURG, before)

    def _interrupt(self) -> None:
        """A cell that goes on for a second time limit ends the kernel."""
        assert self.client
        self.overruns += 1
        self.client.send_signal(signal.SIGINT if self.overruns == 1 else signal.SIGKILL)

    def _hear(self, content: Any, printed: str) -> None:
        if self.listen:
            self.overruns = 0
            self.job.restart_clock(self.item, may_interrupt=True)
            self.listen(content, printed)
