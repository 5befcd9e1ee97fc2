"""Collects signs that a test has reached for something outside of the sandbox, which the caller's machine may have.

observer.py reports missing programs and missing paths below HOME. Failed connections show in the kernel's counters,
also those of compiled drivers and child processes. handback.py decides which module a sign counts for.
"""
from __future__ import annotations

import os
from os import close, read  # bound now, like `open_fd`: a suite may replace these names in `os`
from os import open as open_fd
from time import monotonic
from typing import Dict

from testmesh.plugin.mirror import excuse

from . import cause

# The clause for each sign, with the path or program for which the caller must look; "" if the sign always counts.
Found = Dict[str, str]

CONNECTION = "a connection failed"
RECOUNT_S = 0.005
COUNTERS = (b"AttemptFails", b"OutNoRoutes", b"NoPorts")  # of TCP, IP and UDP; a failed look-up of a name is among them


def count_failed_connections() -> int | None:
    """None if /proc is empty. The sum carries over from the earlier jobs of this network."""
    try:
        fd = open_fd("/proc/net/snmp", os.O_RDONLY)
        try:
            rows = [line.split() for line in read(fd, 1 << 14).splitlines()]
        finally:
            close(fd)
        return sum(int(value) for names, values in zip(rows[::2], rows[1::2]) for name, value in zip(names, values)
                   if name in COUNTERS)
    except (OSError, ValueError):
        return None


class Signs:
    def __init__(self) -> None:
        self.found: Found = {}
        self.failures = count_failed_connections()
        self.due_at = 0.0

    def note_connection(self) -> None:
        self.due_at = 0.0

    def may_have_news(self) -> bool:
        """Whether take() is worth its time. Reading the counters before each of many tiny tests would slow them, so
        only a compiled driver's failure in the last moment can count for the wrong test."""
        return bool(self.found) or monotonic() >= self.due_at

    def add(self, sign: str) -> None:
        if sign:
            self.found[sign] = ""

    def miss(self, name: str) -> None:
        self.found[excuse.describe_missed(name)] = name

    def add_error(self, error: BaseException) -> None:
        """Reads the exception of a failed test. It shows limits, and stands in for missing counters."""
        if any(isinstance(each, ConnectionRefusedError) or type(each).__name__ == "gaierror" or
               getattr(each, "strerror", None) == "Network is unreachable" for each in cause.chain(error)):
            self.add(CONNECTION)
        self.add(cause.hint_for_limit(error)[2:])

    def take(self) -> Found:
        """Returns the signs since the last call."""
        before, self.failures = self.failures, count_failed_connections()
        found, self.found, self.due_at = self.found, {}, monotonic() + RECOUNT_S
        return {CONNECTION: "", **found} if None not in (before, self.failures) and before != self.failures else found
