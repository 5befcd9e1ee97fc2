"""Tells the node how long the fixtures take that all modules of a process share."""
from __future__ import annotations

import time
from typing import Any, Callable, Iterator

import pytest

from . import records as r

_clock = time.perf_counter  # Bound now: a suite may replace this name while it runs.


class Timer:
    """A plugin. It also passes each measured time to `discount`, in seconds."""

    def __init__(self, stream: Any, discount: Callable[[float], None] = lambda seconds: None) -> None:
        self.stream, self.discount = stream, discount
        self.shared_depth = 0  # set-ups and teardowns of session or package fixtures that are in progress
        self.shared_since = 0.0

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_fixture_setup(self, fixturedef: Any, request: Any) -> Iterator[None]:
        """Counts the set-up and teardown of a session or package fixture as overhead of the process, not of the
        module."""
        if fixturedef.scope not in ("session", "package"):
            yield
            return
        request.addfinalizer(self._end_sharing)  # finalizers run in reverse order
        self._begin_sharing()
        yield
        self._end_sharing()
        request.addfinalizer(self._begin_sharing)

    def _begin_sharing(self) -> None:
        self.shared_depth += 1
        if self.shared_depth == 1:
            self.shared_since = _clock()
            self.stream.send_stage(0, r.SHARING, 0, 0)
            self.stream.flush()

    def _end_sharing(self) -> None:
        self.shared_depth -= 1
        if self.shared_depth == 0:
            seconds = _clock() - self.shared_since
            self.discount(seconds)
            self.stream.send_stage(0, r.SHARED, int(seconds * 1e6), 0)
            self.stream.flush()
