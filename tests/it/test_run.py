"""tests/run.py, the program that runs all tests."""
import pathlib
import signal
import subprocess
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]
# One lane with two jobs. The first one ends the run, whose folder is removed when the second has had time to begin.
STOPPED = """
import os, signal, sys, time
import run

run.LOGS, run.LANES = sys.argv[1], 1
run.surroundings.remove_temporary_folder = lambda: time.sleep(0.5)
signal.signal(signal.SIGTERM, run.stop)
first = run.Job(2, lambda lane: [run.run_command(["sh", "-c", "kill $PPID; exec sleep 60"], "first", 60)])
second = run.Job(1, lambda lane: [run.run_command(["touch", "begun"], "second", 60, cwd=run.LOGS)])
list(run.run_all({"suite": [first, second]}))
"""


def test_a_stopped_run_begins_no_further_job(tmp_path: pathlib.Path) -> None:
    done = subprocess.run([sys.executable, "-c", STOPPED, tmp_path], cwd=TESTS, timeout=30, check=False)
    assert done.returncode == 128 + signal.SIGTERM
    assert not (tmp_path / "begun").exists()
