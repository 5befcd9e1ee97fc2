"""Neither load nor a pause of the machine decides a mark. tests/unit/job_core/test_own_time.c has the rules."""

import contextlib
import json
import os
import re
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import shims
import zips
from mesh import Mesh
from node import SANITIZED, Node
from red_runs import REPEATS, Disturbed, find_dozers, freeze

pytestmark = pytest.mark.ci

CORES = sorted(os.sched_getaffinity(0))[:2]
NOBODY = 65534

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


@pytest.mark.soak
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


@pytest.mark.soak
@pytest.mark.parametrize("message, flags, options, outcome", [
    pytest.param("too slow", [], {}, "passed", id="about-time"),
    pytest.param("wrong", [], {}, "failed", id="plain"),
    pytest.param("too slow", [], {"strict": True}, "failed", id="strict"),
    pytest.param("too slow", [], {"independent": True}, "failed", id="independent"),
    pytest.param("too slow", ["--no-repeat"], {}, "failed", id="no-repeat")])
def test_load_repeats_only_an_own_failure_about_time(tmp_path: Path, message: str, flags: list[str],
                                                     options: dict[str, bool], outcome: str) -> None:
    disturbed = Disturbed(message)
    with start_node(tmp_path, CORES, *flags) as node:
        id = node.submit(zips.of_files({"own/test_b.py": disturbed.module}),
                         fields=[("options", None, None, json.dumps(options).encode())])
        disturbed.pause(node)
        result = node.wait_done(id)["module_results"]["own"]["test_b.py"]
        assert (result["outcome"], list(result.get("repeats", ()))) == (outcome, ["load"] * (outcome == "passed"))


@pytest.mark.soak
@pytest.mark.parametrize("is_given", [False, True], ids=["own", "given"])
def test_a_repeat_in_an_undivided_suite_follows_the_earlier_modules(tmp_path: Path, is_given: bool) -> None:
    """An instructor's module must also fail alone."""
    tests = {"tests/test_a.py": "import os, work\ndef test_a(): os.environ['LEAK'] = '1'\n",
             "tests/test_b.py": f"import os\n{CALLS}def test_needs_a(): assert os.getenv('LEAK')\n"}
    files = {"work.py": TOOLS + "    within(2.9, doze, 20)\n", **({} if is_given else tests)}
    fields = [("tests", "tests.zip", "application/zip", zips.of_files(tests))] * is_given
    with start_node(tmp_path, CORES, "--slots", "2") as node:
        id = node.submit(zips.of_files({"ana/" + path: text for path, text in files.items()}), fields=fields)
        if is_given:
            pause_both_runs(node, 3)
        else:
            pause(node, 1, 3)
        assert read_marks(node, id) == {"ana": 20} and "paused" in read_repeats(node)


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


@pytest.mark.soak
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
