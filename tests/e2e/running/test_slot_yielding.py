"""A module gives up the node's only slot after a timeout. tests/unit/loadbalance/test_yield.c has the waiting times."""
from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import gradescope_course
import ipynb
import pytest
import zips
from course import STAFF, Course, token_options
from gate import Gate
from node import Node

LIMIT = {"testmesh.ini": "[testmesh]\ntest_timeout = 1s\n"}
MODULE_S = 5
CODE = {"calc.py": "import time\nseen = []\n\n\ndef hang():\n    time.sleep(999)\n"}
BODIES = ["calc.seen.append(1)", *["calc.hang()"] * 3, "assert calc.seen", "calc.seen.append(2)",
          "assert calc.seen == [2]"]
PLAIN = "import calc\n" + "".join(f"def test_{number}():\n    {body}\n" for number, body in enumerate(BODIES))
DECORATED = gradescope_course.HEAD + "class T(unittest.TestCase):\n" + "".join(
    f"    @weight(1)\n    def test_{number}(self):\n        {body}\n" for number, body in enumerate(BODIES))
ENDLESS = "import calc\n" + "".join(f"def test_{number}():\n    calc.hang()\n" for number in range(90))


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("yield"), "--slots", "1", "--trusted-proxy", "127.0.0.1", is_warm=True) as one:
        yield one


def submit(node: Node, tests: dict[str, str]) -> str:
    options = json.dumps({"layout": "class", "timeout_s": MODULE_S}).encode()
    return str(node.submit(zips.of_files({"ivo/calc.py": CODE["calc.py"]}), fields=[
        ("options", None, "application/json", options),
        ("tests", "tests.zip", "application/zip", zips.of_files({**tests, **LIMIT}))]))


def has_yielded(node: Node, evaluation: str) -> bool:
    return any("module_yielded" in line and evaluation in line for line in Path(node.log).read_text().splitlines())


def send_other(node: Node, module: str, after: str) -> str:
    """Another submitter arrives while the project ivo runs."""
    node.wait_until(lambda: node.evaluation(after)["projects"]["ivo"]["executing"], "ivo to run", pause=0.05)
    return str(node.submit(zips.of_files(zips.project("other", test_a=module)),
                           headers={"X-Forwarded-For": "192.0.2.2"}))


@contextmanager
def waiting(node: Node, evaluation: str) -> Iterator[None]:
    gate = Gate()
    other = send_other(node, gate.module, evaluation)
    try:
        node.wait_until(lambda: node.evaluation(other)["executing"], "the other project to run")
        assert has_yielded(node, evaluation) and node.evaluation(evaluation)["projects"]["ivo"]["pending"]
        yield
    finally:
        gate.open(node)
    assert node.wait_done(other)["_run_info"]["%passed"] == 100


def results(node: Node, evaluation: str) -> tuple[float, Any]:
    mark = node.wait_done(evaluation)["projects"]["ivo"]["nota"]
    return mark, [(test["test"], test["outcome"]) for test in node.tests(evaluation, project="ivo")]


@pytest.mark.parametrize("tests", [
    pytest.param({"test_a.py": PLAIN}, id="one module", marks=pytest.mark.ci),
    pytest.param({"test_a.py": PLAIN, "test_b.py": PLAIN}, id="session", marks=pytest.mark.soak),
    pytest.param({"test_a.py": DECORATED}, id="complete run", marks=pytest.mark.soak)])
def test_waiting_changes_no_outcome(node: Node, tests: dict[str, str]) -> None:
    alone = results(node, submit(node, tests))
    assert alone[0] == pytest.approx(20 * 3 / 7, abs=0.01)
    evaluation = submit(node, tests)
    with waiting(node, evaluation):
        time.sleep(MODULE_S + 1)
    assert results(node, evaluation) == alone


@pytest.mark.ci
@pytest.mark.parametrize("modules", [1, 2], ids=["within a job", "between jobs"])
def test_a_waiting_module_is_cancelled_without_a_slot(node: Node, modules: int) -> None:
    evaluation = submit(node, {f"test_{number}.py": ENDLESS for number in range(modules)})
    with waiting(node, evaluation):
        assert node.request("DELETE", f"/evaluation/{evaluation}").status < 300
        node.wait_until(lambda: node.get_json("/load")["waiting"] == 0, "the waiting modules to end")


@pytest.mark.soak
@pytest.mark.parametrize("how", ["kill", "stop"])
def test_a_waiting_module_survives_a_restart(tmp_path: Path, how: str) -> None:
    with Node(tmp_path, "--slots", "1", "--trusted-proxy", "127.0.0.1", "--drain-timeout", "1s", is_warm=True) as node:
        evaluation = submit(node, {"test_a.py": PLAIN})
        with waiting(node, evaluation):
            assert not getattr(node, how)()
            node.start()
        assert results(node, evaluation)[0] == pytest.approx(20 * 3 / 7, abs=0.01)


@pytest.mark.soak
def test_a_notebook_keeps_its_slot(node: Node) -> None:
    cells = [*(ipynb.graded(f"hangs{number}", "f()", 1) for number in range(3)), ipynb.graded("last", "f", 1)]
    ivo, source = ({"hw.ipynb": ipynb.notebook(ipynb.code(f"import time\nf = lambda: time.sleep({seconds})"), *cells)}
                   for seconds in (999, 0))
    evaluation = ipynb.submit(node, {"ivo": ivo}, {**source, **LIMIT})
    node.wait_done(send_other(node, "def test(): pass\n", evaluation))
    assert results(node, evaluation)[0] == 5 and not has_yielded(node, evaluation)


@pytest.mark.ci
def test_a_classmate_passes_endless_loops_which_staff_then_discard(tmp_path: Path) -> None:
    with Node(tmp_path, "--slots", "2", *token_options(tmp_path), is_warm=True) as node:
        course = Course.create(node, STAFF, {"test_a.py": ENDLESS, **LIMIT}, "Ivo\nNora\n")
        loops = [course.hand_in("Ivo", CODE)["evaluation"] for _ in range(3)]
        node.wait_until(lambda: sum(course.get(f"/evaluation/{id}")["executing"] > 0 for id in loops) == 2, "two loops")
        course.hand_in("Nora", {"calc.py": "def hang():\n    pass\n"})
        node.wait_until(lambda: course.students()["Nora"]["mark"] == 20, "Nora's mark")
        assert all(course.get(f"/evaluation/{id}")["status"] != "done" for id in loops)
        for number in (1, 2, 3):
            path = f"{course.path}/students/{course.students()['Ivo']['id']}"
            assert course.ask("PUT", path, {"discard": number}).status == 200
        node.wait_until(lambda: not any(map(course.get("/load").get, ("running", "waiting"))), "the loops to end")
        assert all(course.get(f"/evaluation/{id}")["status"] == "cancelled" for id in loops)
