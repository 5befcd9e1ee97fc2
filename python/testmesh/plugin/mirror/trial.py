"""Tries tests on this machine that have skipped themselves on the mesh. The trials are not reported.

They run in a child process where the system can fork, so that they leave no state behind for the tests that run here
later.
"""

from __future__ import annotations

import os
import sys
import warnings
from typing import Any, Iterator

import pytest
from _pytest.runner import runtestprotocol


def try_each(items: list[pytest.Item]) -> Iterator[int]:
    """Yields the index of each item that skips itself. A module's trials end with the first item that does not."""
    left = list(enumerate(items))[::-1]
    while left:
        index, item = left.pop()
        if any(report.skipped and not hasattr(report, "wasxfail")
               for report in runtestprotocol(item, log=False, nextitem=left[-1][1] if left else None)):
            yield index
        else:
            left = [pair for pair in left if pair[1].path != item.path]
            item.session._setupstate.teardown_exact(None)


def try_in_child(items: list[pytest.Item]) -> Iterator[int]:
    """Like try_each(). If the child dies, the remaining items count as not skipped."""
    reader, writer = os.pipe()
    sys.stdout.flush()
    pid = os.fork()
    if pid == 0:
        try:
            reporter: Any = items[0].config.pluginmanager.getplugin("terminalreporter")
            if reporter:  # subtests report themselves
                reporter._tw._file = open(os.devnull, "w", encoding="utf-8")
            for index in try_each(items):
                os.write(writer, b"%d\n" % index)
            os.write(writer, b"\n")  # a process that a test has left behind may keep the pipe open
        finally:
            os._exit(0)
    os.close(writer)
    with open(reader, "rb") as lines:
        yield from map(int, iter(lambda: lines.readline().strip(), b""))
    os.waitpid(pid, 0)


def find_unskipped(items: list[pytest.Item]) -> list[pytest.Item]:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        skipped = set((try_in_child if hasattr(os, "fork") else try_each)(items))
    return [item for index, item in enumerate(items) if index not in skipped]
