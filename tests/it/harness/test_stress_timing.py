"""Which time counts against a program of a stress test (runner/harness/rounds.py)."""
from __future__ import annotations

import itertools
import os
import signal
import subprocess
from types import SimpleNamespace
from typing import Any

import harness
import pytest
from node import wait_for

ROUNDS = vars(harness.load("rounds"))


def judge(monkeypatch: pytest.MonkeyPatch, is_runnable: bool, step_s: float, looks: int, cpu_s: float = 0) -> Any:
    """The end of a program with a limit of 1 s. The clock moves by `step_s` for each look at it, the CPU time of its
    children by `cpu_s`, and it exits after `looks`."""
    reader, writer = os.pipe()
    pid = os.posix_spawnp("cat", ["cat"], os.environ, file_actions=[(os.POSIX_SPAWN_DUP2, reader, 0)])
    ticks, seen = itertools.count(), itertools.count(1)
    with open(reader), open(writer, "w") as to_program:
        def look_at(unused: int) -> tuple[bool, float]:
            count = next(seen)
            if count == looks:
                to_program.close()
                os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)
            return is_runnable, count * cpu_s

        names = ROUNDS["Rounds"].wait.__globals__
        monkeypatch.setitem(names, "time", SimpleNamespace(monotonic=lambda: next(ticks) * step_s))
        monkeypatch.setitem(names, "sample_tree", look_at)
        monkeypatch.setitem(names, "POLL_S", 0)
        return ROUNDS["Rounds"].wait(SimpleNamespace(time_ms=1000), pid)


@pytest.mark.parametrize("is_runnable, step_s, looks, cpu_s, words", [
    pytest.param(True, 0.1, 1000, 0, "exit status 0", id="waits 100 s for a CPU"),
    pytest.param(False, 30, 3, 0, "exit status 0", id="the node is paused"),
    pytest.param(False, 0.1, 30, 0, "exit status 0", id="sleeps 3 s"),
    pytest.param(False, 0.1, 50, 0, "ran for more than 4 s", id="sleeps 5 s"),
    pytest.param(True, 0.1, 50, 0.1, "ran for more than 4 s", id="a child computes"),
    pytest.param(True, 0.1, 2000, 0, "ran for more than 4 s", id="never gets a CPU")])
def test_only_its_own_time_counts(monkeypatch: pytest.MonkeyPatch, is_runnable: bool, step_s: float, looks: int,
                                  cpu_s: float, words: str) -> None:
    assert judge(monkeypatch, is_runnable, step_s, looks, cpu_s).description == words


def test_a_flood_of_signals_does_not_suspend_the_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    flood = iter([True] * 1000)  # a wait that outlasts it raises StopIteration
    monkeypatch.setattr(signal, "sigtimedwait", lambda *unused: next(flood))
    assert judge(monkeypatch, False, 0.1, 50).description == "ran for more than 4 s"


def test_a_look_includes_the_children() -> None:
    with subprocess.Popen(["sh", "-c", "read go; (while :; do :; done); exit"], stdin=subprocess.PIPE,
                          start_new_session=True) as shell:
        try:
            wait_for(lambda: not ROUNDS["sample_tree"](shell.pid)[0], "the shell sleeps", 120, str)
            assert shell.stdin
            shell.stdin.close()
            wait_for(lambda: ROUNDS["sample_tree"](shell.pid)[1] >= 0.05, "its child computes", 120, str)
            assert ROUNDS["sample_tree"](shell.pid)[0]
        finally:
            os.killpg(shell.pid, signal.SIGKILL)
