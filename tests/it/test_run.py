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

run.LOGS = sys.argv[1]
run.surroundings.remove_temporary_folder = lambda: time.sleep(0.5)
signal.signal(signal.SIGTERM, run.stop)
first = run.Job("first", lambda lane: [run.run_command(["sh", "-c", "kill $PPID; exec sleep 60"], "first", 60)])
second = run.Job("second", lambda lane: [run.run_command(["touch", "begun"], "second", 60, cwd=run.LOGS)])
run.run_all([first, second], 1)
"""


def test_a_stopped_run_begins_no_further_job(tmp_path: pathlib.Path) -> None:
    done = subprocess.run([sys.executable, "-c", STOPPED, tmp_path], cwd=TESTS, timeout=30, check=False)
    assert done.returncode == 128 + signal.SIGTERM
    assert not (tmp_path / "begun").exists()


# Two programs, of which one fails at first and passes on its second try.
SECOND_TRY = """
import sys
import run

def passing(*unused):
    result = run.Result("passing")
    result.passed = 1
    return result

def flaky(lane):
    result = run.Result("flaky")
    result.fail("test_flaky", "Segmentation fault")
    result.again = passing
    return [result, passing()]

run.surroundings.put_python_first = lambda: None
run.SUITES = {"suite": lambda options: [run.Job("flaky", flaky)]}
sys.exit(run.main([]))
"""


def test_a_pass_on_the_second_try_is_a_failure() -> None:
    done = subprocess.run([sys.executable, "-c", SECOND_TRY], cwd=TESTS, timeout=30, check=False, capture_output=True,
                          text=True)
    assert done.returncode == 1, done
    assert done.stdout.endswith("(look for a race): test_flaky\n1 passed, 1 failed, 0 skipped\n")
