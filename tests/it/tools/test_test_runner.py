"""tests/run.py, the program that runs all tests."""
from __future__ import annotations

import pathlib
import re
import signal
import subprocess
import sys

import cpu_time
import pytest

pytestmark = pytest.mark.harmless

TESTS = pathlib.Path(__file__).resolve().parents[2]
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


MARKED = """
import pytest
pytestmark = pytest.mark.ci
quick = pytest.mark.quick
def test_of_the_file(): pass
@quick
@pytest.mark.harmless
def test_harmless(): pass
@pytest.mark.parametrize("size", [pytest.param(size, marks=getattr(pytest.mark, size)) for size in ("quick", "soak")])
def test_row(size): pass
@pytest.mark.alone
def test_alone(): pass
"""


@pytest.mark.parametrize("kinds, no_sandbox, passed", [
    ("quick", "", ["harmless", "row[quick]"]),
    ("ci", "", ["of_the_file"]),
    ("ci-alone soak", "", ["row[soak]", "alone"]),
    ("", "", ["of_the_file", "harmless", "row[quick]", "alone"]),
    ("quick ci ci-alone soak", "no namespaces", ["harmless"]),
])
def test_markers_choose_the_tests(tmp_path: pathlib.Path, kinds: str, no_sandbox: str, passed: list[str]) -> None:
    (tmp_path / "test_marked.py").write_text(MARKED)
    env = {"PYTHONPATH": str(TESTS / "lib"), "TESTMESH_TEST_KINDS": kinds, "TESTMESH_TEST_NO_SANDBOX": no_sandbox}
    said = subprocess.check_output([sys.executable, "-m", "pytest", "-p", "sizes", "-rps"], cwd=tmp_path, env=env,
                                   text=True)
    assert re.findall(r"^PASSED .*::test_(.*)", said, re.M) == passed and no_sandbox in said


def test_no_attack_is_marked_as_harmless() -> None:
    users = [text for text in map(pathlib.Path.read_text, TESTS.glob("**/test_*.py"))
             if re.search(r"^(from|import) attacks\b", text, re.M)]
    assert users and not [text for text in users if "mark.harmless" in text]


def test_ci_fails_without_a_sandbox() -> None:
    done = subprocess.run([sys.executable, "run.py", "--ci"], cwd=TESTS, env={"TESTMESH_TEST_NO_SANDBOX": "the cause"},
                          check=False, capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (1, "--ci cannot run: the cause\n0 passed, 1 failed, 0 skipped\n")


def test_the_cpu_time_of_orphans_counts() -> None:
    orphan = "import os, time\nif not os.fork():\n    while time.process_time() < 0.3: pass"
    with cpu_time.Counter() as counter:
        if counter.fd < 0:
            pytest.skip("the kernel allows no counters")
        subprocess.check_output([sys.executable, "-c", orphan])  # returns when the orphan closes the pipe
        assert counter.seconds() > 0.25


# Prints the builds of a run, which collects and runs nothing.
BUILDS = """
import sys
import run

run.programs = lambda kind, options: [(f"{kind}_base_{name}", "") for name in ("buf", "str")]
run.list_tests = lambda *unused: []
run.build_preset = lambda preset, targets, options: print("build", preset, *targets)
run.run_step = lambda *unused: None
run.run_parts = lambda *unused: sys.exit()
run.main(["--build", *sys.argv[1:]])
"""


@pytest.mark.parametrize("words, builds", [
    ("", {"release all", "release mesh-sim", "release testmesh", "release unit_base_buf", "release unit_base_str"}),
    ("--only unit_base_buf", {"debug unit_base_buf"}), ("--only test_rosters", {"release testmesh"}),
    ("--only it/test_job.py", {"release testmesh", "debug job-run"}), ("--only sim/test_workers", {"sim mesh-sim"})])
def test_a_run_builds_only_its_programs(words: str, builds: set[str]) -> None:
    said = subprocess.check_output([sys.executable, "-c", BUILDS, *words.split()], cwd=TESTS, text=True)
    assert {f"{preset} {target}" for preset, targets in re.findall(r"^build (\w+) (.*)", said, re.M)
            for target in targets.split()} == builds


def test_a_name_that_selects_nothing_is_refused() -> None:
    done = subprocess.run([sys.executable, "-c", BUILDS, "--only", "test_rosters", "test_rostres"], cwd=TESTS,
                          capture_output=True, text=True, check=False)
    assert done.returncode == 1 and "--only test_rostres matches no" in done.stderr
