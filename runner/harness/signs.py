"""Collects signs that a test has reached for something outside of the sandbox, which the caller's machine may have.

observer.py reports missing programs and missing paths below HOME. Failed connections show in the kernel's counters,
also those of compiled drivers and child processes. A refused connection is no sign if its port accepts a later one
before take(), because that server is in the sandbox. handback.py decides which module a sign counts for.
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
FAILURES = (b"AttemptFails", b"OutNoRoutes", b"NoPorts")  # of TCP, IP and UDP; a failed look-up of a name is among them


def count_connections() -> tuple[int, int, int]:
    """Returns the attempts of TCP, the failed ones among them, and the failures of all protocols. The counts carry over
    from the earlier jobs of this network. Raises OSError if /proc is empty."""
    fd = open_fd("/proc/net/snmp", os.O_RDONLY)
    try:
        rows = [line.split() for line in read(fd, 1 << 14).splitlines()]
    finally:
        close(fd)
    cells = [cell for names, values in zip(rows[::2], rows[1::2]) for cell in zip(names, values)]
    counts = dict(cells)
    failures = sum(int(value) for name, value in cells if name in FAILURES)  # Udp and UdpLite have the same names
    return int(counts[b"ActiveOpens"]), int(counts[b"AttemptFails"]), failures


class Signs:
    def __init__(self) -> None:
        self.found: Found = {}
        self.counts: tuple[int, int, int] | None = None
        self.port: int | None = None  # of the connection that Python began right after `counts` was read
        self.failed: set[int | None] = set()  # the ports of failed connections; None for an unknown port
        self.due_at = 0.0
        self._recount()

    def _recount(self, next_port: int | None = None) -> None:
        """Adds the failures since the last call to `failed`. Compiled code and child processes connect unseen, so the
        outcome for `port` is known only if all attempts since then have ended alike."""
        try:
            counts = count_connections()
        except (OSError, ValueError, KeyError):
            return
        before, port, self.counts, self.port = self.counts or counts, self.port, counts, next_port
        attempts, refusals, failures = (now - then for now, then in zip(counts, before))
        if port is not None and attempts > 0:
            if refusals == attempts:
                self.failed.add(port)
                failures -= 1
            elif not refusals:
                self.failed.discard(port)
        if failures:
            self.failed.add(None)

    def note_connection(self, address: object) -> None:
        """Called before Python connects a socket, or with None before it looks up a name."""
        self.due_at = 0.0
        if isinstance(address, tuple):
            self._recount(address[1])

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
        self._recount()
        found = {CONNECTION: "", **self.found} if self.failed else self.found
        self.found, self.failed, self.due_at = {}, set(), monotonic() + RECOUNT_S
        return found
