"""Interrupts an import that does not end, such as a student's loop outside of any function.

given.py sets an Alarm for the collection. The node keeps the time, and sends SIGURG at the limit
(runner/job/job_time.c). The handler raises an exception in the project's code, so the traceback shows the busy line. If
that does not help, the node stops the process at the module's time limit.
"""
from __future__ import annotations

import os
from types import FrameType

import _signal as signal  # type: ignore[import-not-found]  # the built-in part: a project may have a signal.py

REPEAT_S = 0.05  # the exception is raised repeatedly, since a bare `except` in a loop may swallow it


class ImportTimeout(BaseException):
    pass


class Alarm:
    """Until stop(), turns the node's signal into an ImportTimeout. A `limit_ms` of 0 means no limit."""

    def __init__(self, root: str, limit_ms: int) -> None:
        self.root = root + os.sep
        # One object for all alarms. Its traceback keeps the place of the first, also if a later one
        # interrupts the importers through which the first is passing.
        self.error = ImportTimeout("still busy after %g s" % (limit_ms / 1000))
        if limit_ms:
            signal.signal(signal.SIGURG, self._start_interrupting)

    def _start_interrupting(self, number: int, frame: FrameType | None) -> None:
        signal.signal(signal.SIGALRM, self._interrupt_project)
        signal.setitimer(signal.ITIMER_REAL, REPEAT_S, REPEAT_S)
        self._interrupt_project(number, frame)

    def stop(self) -> None:
        if signal.getsignal(signal.SIGURG) == self._start_interrupting:
            signal.signal(signal.SIGURG, signal.SIG_DFL)
        if signal.getsignal(signal.SIGALRM) == self._interrupt_project:
            signal.setitimer(signal.ITIMER_REAL, 0)
            signal.signal(signal.SIGALRM, signal.SIG_DFL)

    def _interrupt_project(self, number: int, frame: FrameType | None) -> None:
        while frame:  # raise only if the project's code is on the stack, so that pytest itself is not disturbed
            if frame.f_code.co_filename.startswith(self.root):
                raise self.error
            frame = frame.f_back
