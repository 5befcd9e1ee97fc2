"""Neither load nor a pause of the machine decides a mark. tests/unit/job_core/test_own_time.c has the rules."""

import contextlib
import json
import os
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import processes
import pytest
import shims
import zips
from gate import Gate
from mesh import Mesh
from node import SANITIZED, Node
from red_runs import apart

pytestmark = pytest.mark.ci

CORES = sorted(os.sched_getaffinity(0))[:2]
NOBODY = 65534
REPEATS = {"TESTMESH_NO_REPEAT": None}

TOOLS = """\
import multiprocessing
import time


def compute(seconds):
    start = time.thread_time()
    while time.thread_time() - start < seconds:
        pass


def within(seconds, function, *arguments):
    start = time.perf_counter()
    function(*arguments)
    assert time.perf_counter() - start < seconds


def doze(steps, name="dozes"):
    with open("/proc/self/comm", "w") as file:
        file.write(name)
    for _ in range(steps):
        time.sleep(0.05)


def solve():
"""
CALLS = "import work\n\n\ndef test_it():\n    work.solve()\n"
ENDLESS = {"loop": "compute(1e9)", "pool": "multiprocessing.Pool(8).map(compute, [1e9] * 8)"}


def start_node(folder: Path, cores: list[int], *options: str) -> Node:
    node = Node(folder, *options, start=False, is_warm=True, env=REPEATS)
    node.prefix = ["taskset", "-c", ",".join(map(str, cores))]
    node.start()
    return node


def submit(node: Node, students: dict[str, str], limit_s: int, tests: str = CALLS, **options: object) -> str:
    """`students` has the body of each one's solve()."""
    given = {"tests/test_it.py": tests, "tests/testmesh.ini": f"[testmesh]\ntest_timeout = {limit_s}s\n"}
    fields = [("options", None, "application/json", json.dumps({"layout": "class", **options}).encode()),
              ("tests", "tests.zip", "application/zip", zips.of_files(given))]
    files = {f"{name}/work.py": f"# {name}\n{TOOLS}    {body}\n" for name, body in students.items()}
    id: str = node.submit(zips.of_files(files), fields=fields)
    return id


def read_marks(node: Node, id: str) -> dict[str, float | None]:
    return {name: project["nota"] for name, project in node.wait_done(id)["projects"].items()}


def read_repeats(node: Node) -> str:
    """The reasons, one a line."""
    return "\n".join(re.findall(r'module_repeated.* module=\d+ ([^"\n]*)', Path(node.log).read_text()))


def find_dozers(node: Node, name: str = "dozes") -> set[int]:
    found = set()
    for pid in processes.descendants(node.pid):
        with contextlib.suppress(OSError):
            if Path(f"/proc/{pid}/comm").read_text() == name + "\n":
                found.add(pid)
    return found


def freeze(node: Node, seconds: float) -> None:
    """Stops the node and all its descendants for a while."""
    stopped = [node.pid, *processes.descendants(node.pid)]
    for number, wait_s in (signal.SIGSTOP, seconds), (signal.SIGCONT, 0):
        for pid in stopped:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        time.sleep(wait_s)


def pause(node: Node, dozers: int, seconds: float) -> None:
    """Freezes the node, once so many tests are in doze()."""
    node.wait_until(lambda: len(find_dozers(node)) == dozers, "the tests run", pause=0.02)
    freeze(node, seconds)


def pause_both_runs(node: Node, seconds: float) -> None:
    """Disturbs the only test, and then its repeat."""
    node.wait_until(lambda: find_dozers(node), "the test runs", pause=0.02)
    first = find_dozers(node)
    pause(node, 1, seconds)
    node.wait_until(lambda: not first & find_dozers(node), "the first run ends", pause=0.02)
    pause(node, 1, seconds)


@contextlib.contextmanager
def busy_processes(count: int) -> Iterator[None]:
    words = ["taskset", "-c", ",".join(map(str, CORES)), "timeout", "300", "sh", "-c", "while :; do :; done"]
    user = NOBODY if os.geteuid() == 0 else None
    started = [subprocess.Popen(words, user=user, start_new_session=True) for _ in range(count)]
    try:
        yield
    finally:
        for process in started:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def test_a_pause_is_forgiven_and_a_test_that_noticed_it_runs_again(tmp_path: Path) -> None:
    with start_node(tmp_path, CORES) as node:
        id = submit(node, {"timed": "within(9, doze, 80)"}, 8)
        pause(node, 1, 6)
        assert read_marks(node, id) == {"timed": 20}
        assert re.fullmatch(r"the node was paused for \d+% of the time of a failed test", read_repeats(node))


@pytest.mark.skipif(SANITIZED, reason="ASan must be the first library, but another one is preloaded")
@pytest.mark.parametrize("test_s, module_s", [(5, 60), (60, 6)], ids=["test", "module"])
def test_a_pause_that_begins_in_a_sample_is_no_timeout(tmp_path: Path, test_s: int, module_s: int) -> None:
    request = tmp_path / "stop"
    env = {"LD_PRELOAD": shims.build("stop_in_sample"), "STOP_IN_SAMPLE_FILE": str(request)}
    with Node(tmp_path, "--module-timeout", f"{module_s}s", is_warm=True, env=env) as node:
        id = submit(node, {"steady": "doze(10); doze(40, 'late')"}, test_s)
        node.wait_until(lambda: find_dozers(node, "late"), "the test runs", pause=0.02)
        request.touch()
        node.wait_until(lambda: not request.exists(), "the node stops", pause=0.02)
        freeze(node, 8)
        assert read_marks(node, id) == {"steady": 20}


@pytest.mark.parametrize("options, repeats", [([], ["load"]), (["--no-repeat"], [])], ids=["default", "no-repeat"])
def test_a_disturbed_failure_in_a_long_suite(tmp_path: Path, options: list[str], repeats: list[str]) -> None:
    """When test_1.py fails, the suite still seems short. Modules of this size get a slot each. The long ones sleep
    in steps, because the pause would be subtracted from a single sleep, and could make the suite short."""
    bodies = ["pass", "work.doze(40); assert False", *["work.doze(220, 'long')"] * 6]
    files = {f"long/test_{number}.py": f"import work\ndef test_it(): {body}\n" + "#" * 600_000
             for number, body in enumerate(bodies)}
    with start_node(tmp_path, CORES, "--slots", "8", *options) as node:
        id = node.submit(zips.of_files({**files, "long/work.py": TOOLS + "    pass\n"}))
        pause(node, 1, 2)
        result = node.wait_done(id)["module_results"]["long"]["test_1.py"]
        assert (result["outcome"], list(result.get("repeats", ()))) == ("failed", repeats)
        assert repeats or result["attempts"] == 1


@pytest.mark.parametrize("check, outcome, runs", [
    pytest.param("assert False, (object(), tmp_path)", "failed", 2, id="alike"),
    pytest.param("assert False, hasattr(work, 'leak')", "failed", 3, id="changed"),
    pytest.param("assert is_calm; assert hasattr(work, 'leak')", "passed", 3, id="hidden-by-load")])
def test_load_repeats_the_order_only_if_it_matters(tmp_path: Path, check: str, outcome: str, runs: int) -> None:
    gate = Gate()
    bodies = {"a": "work.leak = 1; work.doze(30, 'first')",
              "b": f"work.doze(20); is_calm = {gate.is_open}; {check}"}
    files = {f"short/test_{name}.py": apart(f"import os, work\ndef test_it(tmp_path): {body}\n")
             for name, body in bodies.items()}
    sleepers: set[int] = set()
    paused: set[int] = set()
    with start_node(tmp_path, CORES, "--slots", "2") as node:
        id = node.submit(zips.of_files({**files, "short/work.py": TOOLS + "    pass\n"}))

        def disturb() -> bool:
            sleepers.update(find_dozers(node, "first"))
            if read_repeats(node):
                gate.open(node)
            elif new := find_dozers(node) - paused:
                paused.update(new)
                pause(node, 1, 2)
            return bool(node.evaluation(id)["status"] == "done")

        node.wait_until(disturb, "the end", pause=0.02)
        result = node.wait_done(id)["module_results"]["short"]["test_b.py"]
        assert (result["outcome"], set(result["repeats"])) == (outcome, {"in-order", "alone", "load"})
        assert len(sleepers) == runs


@pytest.mark.soak
@pytest.mark.alone
def test_tests_that_crowd_one_core_pass_and_endless_loops_fail(tmp_path: Path) -> None:
    students = {f"good{number}": "compute(0.4)" for number in range(5)}
    with start_node(tmp_path, CORES[:1], "--slots", "8") as node:
        assert read_marks(node, submit(node, students | ENDLESS, 1)) == (
            dict.fromkeys(students, 20) | dict.fromkeys(ENDLESS, 0))
        assert not read_repeats(node)


@pytest.mark.soak
def test_a_timeout_after_a_pause_is_repeated_once_and_strict_mode_repeats_nothing_else(tmp_path: Path) -> None:
    with start_node(tmp_path, CORES, "--slots", "4") as node:
        students = {"steady": "doze(40)", "asleep": "doze(10 ** 6)", "timed": "within(3.5, doze, 40)"}
        id = submit(node, students, 3, strict=True)
        pause(node, 3, 3)
        assert read_marks(node, id) == {"steady": 20, "asleep": 0, "timed": 0}
        assert re.fullmatch(r"the node was paused for \d+% of the time before a timeout", read_repeats(node))


@pytest.mark.soak
@pytest.mark.parametrize("body", ["compute(0.5)", "within(1, compute, 0.2)"])
@pytest.mark.alone
def test_slots_that_grow_while_tests_wait_lower_no_mark(tmp_path: Path, body: str) -> None:
    tests = "import time\nimport work\n\n\ndef test_waits():\n    time.sleep(2)\n\n\ndef test_it():\n    work.solve()\n"
    students = {f"good{number}": body for number in range(8 * len(CORES))}
    with start_node(tmp_path, CORES) as node:
        assert read_marks(node, submit(node, students, 3, tests)) == dict.fromkeys(students, 20)


@pytest.mark.soak
@pytest.mark.alone
def test_busy_processes_of_another_user_lower_no_mark(tmp_path: Path) -> None:
    with start_node(tmp_path, CORES) as node, busy_processes(6):
        assert read_marks(node, submit(node, {"good": "compute(0.6)", **ENDLESS}, 1)) == {
            "good": 20, "loop": 0, "pool": 0}


@pytest.mark.soak
@pytest.mark.alone
def test_a_project_that_waits_for_itself_gets_its_zero(tmp_path: Path) -> None:
    """Its threads crowd one core in bursts, beside a neighbour that keeps the machine busy."""
    bursts = ("import os; os.sched_setaffinity(0, [min(os.sched_getaffinity(0))]); pool = multiprocessing.Pool(8)\n"
              "    for _ in range(20): pool.map(compute, [0.002] * 8, 1); time.sleep(0.08)\n"
              "    time.sleep(1000)")
    with start_node(tmp_path, CORES, "--slots", "2") as node:
        submit(node, {"neighbour": "compute(12)"}, 30)
        assert read_marks(node, submit(node, {"bursts": bursts}, 2)) == {"bursts": 0}


@pytest.mark.soak
@pytest.mark.skipif(len(CORES) < 2, reason="needs two cores")
@pytest.mark.alone
def test_other_modules_leave_a_core_to_a_repeat(tmp_path: Path) -> None:
    with start_node(tmp_path, CORES, "--slots", "2") as node:
        submit(node, {"neighbour": "doze(10 ** 6)"}, 100)
        node.wait_until(lambda: find_dozers(node), "the neighbour runs")
        (neighbour,) = find_dozers(node)
        id = submit(node, {"timed": "within(2.5, doze, 20)"}, 2)
        pause(node, 2, 2)
        node.wait_until(lambda: len(os.sched_getaffinity(neighbour)) == 1, "it is moved", 30, pause=0.02)
        assert read_marks(node, id) == {"timed": 20}
        assert sorted(os.sched_getaffinity(neighbour)) == CORES


@pytest.mark.soak
def test_after_a_disturbed_repeat_a_failure_warns_and_a_timeout_gives_no_mark(tmp_path: Path) -> None:
    with start_node(tmp_path, CORES) as node:
        id = submit(node, {"timed": "within(2.5, doze, 20)"}, 2)
        pause_both_runs(node, 2)
        document = node.wait_done(id)
        assert document["projects"]["timed"]["nota"] == 0
        assert [(row["kind"], row["path"]) for row in document["warnings"]] == [("disturbed", "tests/test_it.py")]
        assert "paused" in document["module_results"]["timed"]["tests/test_it.py"]["repeated"]
        id = submit(node, {"asleep": "doze(10 ** 6)"}, 2)
        pause_both_runs(node, 2)
        project = node.wait_done(id)["projects"]["asleep"]
        assert (project["nota"], project["blame"]) == (None, "cluster")


@pytest.mark.soak
def test_a_plain_failure_is_repeated_without_a_word_about_load(tmp_path: Path) -> None:
    with start_node(tmp_path, CORES) as node:
        id = submit(node, {"wrong": "doze(40); assert 2 + 3 == 6"}, 30)
        pause_both_runs(node, 2)
        document = node.wait_done(id)
        assert document["projects"]["wrong"]["nota"] == 0
        assert "paused" in read_repeats(node) and "paused" not in str(document)


def test_the_kernel_ends_a_test_at_the_cpu_limit_if_the_node_is_late(tmp_path: Path) -> None:
    with Node(tmp_path, "--module-cpu", "4s", is_warm=True) as node:
        id = submit(node, {"loop": "doze(1); compute(1e9)"}, 200)
        [pid] = node.wait_until(lambda: find_dozers(node), "the test runs", pause=0.02)
        os.kill(node.pid, signal.SIGSTOP)
        try:
            node.wait_until(lambda: not os.path.exists(f"/proc/{pid}"), "the kernel ends the test")
        finally:
            os.kill(node.pid, signal.SIGCONT)
        module = node.wait_done(id)["module_results"]["loop"]["tests/test_it.py"]
        assert (module["outcome"], module["limit"]["name"]) == ("timeout", "cpu")


@pytest.mark.soak
def test_a_module_that_was_disturbed_twice_runs_on_another_node(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2, start=False) as mesh:
        for node in mesh.nodes:
            node.env = REPEATS
        mesh.start()
        id = submit(mesh[0], {"timed": "within(1.6, doze, 20)"}, 5)
        mesh.wait(lambda: any(map(find_dozers, mesh.nodes)), "the test runs", 60)
        first, other = mesh.nodes if find_dozers(mesh[0]) else reversed(mesh.nodes)
        pause_both_runs(first, 0.8)
        document = mesh[0].wait_done(id)
        module = document["module_results"]["timed"]["tests/test_it.py"]
        assert (document["projects"]["timed"]["nota"], module["node"]) == (20, other.address)
        assert "first node was overloaded" in module["repeated"] and document["warnings"] == []
