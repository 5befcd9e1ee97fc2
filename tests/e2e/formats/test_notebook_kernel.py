"""The kernel of notebooks on a real node: its behaviour, seeds, time limits and end."""
from __future__ import annotations

from typing import Any

import ipynb
import pytest
from ipynb import code, graded, notebook
from node import Node

pytestmark = pytest.mark.ci

LIMIT = {"testmesh.ini": "[testmesh]\ntest_timeout = 1s\n"}


def messages(node: Node, evaluation: str, project: str, **query: str) -> dict[str, str]:
    """The first lines, by the name of the failed test."""
    return {test["test"].partition("::")[2]: test["message"].partition("\n")[0]
            for test in node.tests(evaluation, project=project, **query) if test.get("message")}


def evaluate(node: Node, students: dict[str, dict[str, str]], tests: dict[str, str]) -> Any:
    return node.wait_done(ipynb.submit(node, students, tests))


def test_cells_behave_as_under_nbgrader(node: Node) -> None:
    document = evaluate(node, {"ana": ipynb.KERNEL_STUDENT}, ipynb.KERNEL_SOURCE)
    assert ipynb.points_on(node, document["id"]) == {"ana": ipynb.KERNEL_POINTS}, messages(node, document["id"], "ana")


@pytest.mark.soak
def test_no_reply_is_lost_while_a_widget_gets_its_output(node: Node) -> None:
    """The pauses differ, so that some cell ends while nbclient sends its long output back to the kernel."""
    start = "import sys, time\n" + ipynb.KERNEL_CELLS["widget"][0].replace("'x'", "'x' * 10**6")
    files = {"hw.ipynb": notebook(*(graded(f"w{ms}", f"{start}\ntime.sleep({ms} / 1000)", 1) for ms in range(20)))}
    document = evaluate(node, {"ana": files}, files)
    assert document["projects"]["ana"]["nota"] == 20, messages(node, document["id"], "ana")


@pytest.mark.soak
def test_seeds(node: Node) -> None:
    """Each test cell fails with its numbers. Neither a student's cell nor a hidden line shifts those of a later one."""
    draw = "raise ValueError(random.random(), random.Random().random(), hash('a'))"
    cells = [graded("mixed", f"import random\nx = random.random()\n### BEGIN HIDDEN TESTS\n{draw}\n"
                             "### END HIDDEN TESTS\n", 1), graded("later", draw, 1), graded("x", "assert 0, x", 1)]
    students = {"ana": {"hw.ipynb": notebook(*cells)},
                "rui": {"hw.ipynb": notebook(code("import random\nrandom.random(), random.Random()"), *cells)}}
    evaluation = evaluate(node, students, students["ana"])["id"]
    ana, rui, second = ({name: text.partition("Error: ")[2] for name, text in found.items()} for found in (
        messages(node, evaluation, "ana"), messages(node, evaluation, "rui"),
        messages(node, evaluation, "ana", **{"for": "students"})))
    assert ana == rui and len(set(ana.values())) == 3 and "mixed (visible part)" not in ana
    assert second["later"] == ana["later"]
    assert float(second["x"]) != float(ana["x"])  # the second run does not reveal the inputs of hidden tests


@pytest.mark.soak
def test_time_limits_and_dead_kernels(node: Node) -> None:
    cells = [graded("first", "x = 1", 1), graded("call", "f()", 2), graded("last", "assert x == 1", 4)]
    bodies = {"loops": "while True: pass", "dies": "os.abort()", "stuck": "sum(range(10**15))",
              "catches": "for _ in range(3):\n        try: time.sleep(99)\n        except: pass",
              "child": "os.system('sleep 99')", "floods": "while True: print('x', flush=True)", "exits": "exit()"}
    names = list(bodies) if ipynb.FULL else ["loops", "dies", "stuck"]

    def files(body: str) -> dict[str, str]:
        return {"hw.ipynb": notebook(code("import os, time\ndef f():\n    " + body), *cells)}

    document = evaluate(node, {name: files(bodies[name]) for name in names}, {**files("pass"), **LIMIT})
    assert {name: sum(own.values()) for name, own in ipynb.points_on(node, document["id"]).items()} == {
        name: {"dies": 1, "stuck": 1, "exits": 7}.get(name, 5) for name in names}
    assert all(project["nota"] for project in document["projects"].values())
    assert messages(node, document["id"], "dies")["last"] == \
        "hw.ipynb, cell 3: the kernel died (Aborted), so no later cell or test ran"
    assert "ignored the interruption" in messages(node, document["id"], "stuck")["last"]


def test_a_cell_with_await_is_interrupted(node: Node) -> None:
    cells = [graded("waits", "await wait()", 1), graded("loops", "await asyncio.sleep(0)\nwhile forever: pass", 1),
             graded("later", "pass", 2)]
    start = "import asyncio\nforever = %d\nwait = lambda: asyncio.sleep(99 * forever)"
    document = evaluate(node, {"ana": {"hw.ipynb": notebook(code(start % 1), *cells)}},
                        {"hw.ipynb": notebook(code(start % 0), *cells), **LIMIT})
    assert document["projects"]["ana"]["nota"] == 10


@pytest.mark.parametrize("run", ["asyncio.run", "asyncio.get_event_loop().run_until_complete"])
def test_a_refused_coroutine_costs_no_later_cell_its_points(node: Node, run: str) -> None:
    """The failed assertion releases the traceback with the coroutine. gc.collect() stands for the automatic one."""
    files = {"hw.ipynb": notebook(code(f"import asyncio, gc\n{run}(asyncio.sleep(0))"), graded("wrong", "assert 0", 1),
                                  graded("right", "freed = gc.collect()", 1))}
    failed = messages(node, evaluate(node, {"ana": files}, files)["id"], "ana")
    assert list(failed) == ["wrong"], failed


def test_each_case_of_otter_has_the_time_limit(node: Node) -> None:
    test = ipynb.ok_test("q1", {"code": ">>> time.sleep(99)"}, *[{"code": ">>> time.sleep(0.4)"}] * 3, points=4)
    student = notebook(code("import otter, time\notter.Notebook().check('q1')"))
    document = evaluate(node, {"ana": {"hw.ipynb": student}}, {"q1.py": f"OK_FORMAT = True\ntest = {test!r}", **LIMIT})
    assert document["projects"]["ana"]["nota"] == 15
    assert messages(node, document["id"], "ana") == {"q1[1]": "q1: TimeLimit: interrupted at the time limit"}


def test_the_kernel_cannot_reach_the_recorder(node: Node) -> None:
    """Each socket of the kernel has an address, or leads to the kernel itself. The harness uses numbers from 1000."""
    files = {"hw.ipynb": notebook(graded("own", """import os, socket
for fd in map(int, os.listdir('/proc/self/fd')):
    if os.path.realpath(f'/proc/self/fd/{fd}').count('socket:'):
        with socket.socket(fileno=os.dup(fd)) as own:
            peer = own.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED)
            assert own.getsockname() or peer == os.getpid(), fd
    assert fd < 1000""", 1), graded("parent", "os.readlink(f'/proc/{os.getppid()}/fd/1')", 1))}
    failed = messages(node, evaluate(node, {"ana": files}, files)["id"], "ana")
    assert list(failed) == ["parent"] and "PermissionError" in failed["parent"]
