"""One run of all tests makes the mark, and a second run without the hidden tests is for students."""
from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
import zips
from gate import Gate
from node import PROGRAM, Node

pytestmark = pytest.mark.ci

HEAD = """import random, unittest
from gradescope_utils.autograder_utils.decorators import visibility, weight
import calc
class T(unittest.TestCase):
"""


def step(number: int, needs: int = 0, is_hidden: bool = False) -> str:
    """A test of 2 ** (number - 1) points. It passes only directly after the test `needs`, if that is not 0."""
    return f"""    @weight({2 ** (number - 1)})
    @visibility("{"hidden" if is_hidden else "visible"}")
    def test_{number}(self):  # {"SECRET" * is_hidden}
        last, calc.last = calc.last, {number}
        calc.step({number}, random.random())
        assert {needs} in (0, last), "needs test {needs}"
"""


def student(action: str = "pass") -> str:
    return f"import glob, os, time\nlast = 0\ndef step(number, drawn):\n    {action}\n"


TESTS = {"tests/test_a.py": HEAD + step(1, 0, True) + step(2, 1) + step(3, 0, True) + step(4, 3),
         "tests/test_b.py": HEAD + step(5, 4, True), "tests/test_c.py": HEAD + step(6) + step(7, 6, True),
         "testmesh.ini": "[testmesh]\nscale = 127\ntest_timeout = 2s\n"}
IDS = [f"{module}.py::T::test_{number}" for number, module in enumerate(
    [".hidden/tests/test_a", "tests/test_a"] * 2 + ["tests/test_b", "tests/test_c", ".hidden/tests/test_c"], 1)]
READS = "[open(path, 'rb').read() for path in glob.glob('tests/**/*.py*', recursive=True) + glob.glob('.test*/*.json')]"
# The code, and the points that it loses.
CLASS = {"good": (student(), 0),
         "wrong": (student("assert number != 3"), 4),
         "exits": (student("number == 2 and os._exit(0)"), 2),
         "exits_twice": (student("number in (5, 7) and os.abort()"), 16 + 64),
         "hangs": (student("number == 2 and time.sleep(1000)"), 2),
         "interrupts": (student("if number == 2: raise KeyboardInterrupt"), 2),
         "draws": (student("assert False, drawn"), 127),
         "spy": (student(f"assert number != 6, 'saw %s' % (b'SECRET' in b''.join({READS}))"), 32),
         "broken": ("def", 127),
         "exits_at_import": ("import os\nos._exit(0)", 127)}


def submit(node: Node, students: dict[str, str], tests: dict[str, str] = TESTS, **options: object) -> Any:
    return node.submit(zips.of_files({name + "/calc.py": text for name, text in students.items()}), fields=[
        ("options", None, "application/json", json.dumps({"layout": "class", **options}).encode()),
        ("tests", "tests.zip", "application/zip", zips.of_files(tests))])


def marks(document: Any) -> dict[str, float]:
    return {name: project["nota"] for name, project in document["projects"].items()}


def warnings(document: Any, kind: str) -> list[Any]:
    return [warning for warning in document.get("warnings", ()) if warning["kind"] == kind]


def messages(node: Node, document: Any, project: str, **view: str) -> dict[str, str]:
    return {test["test"]: test.get("message") for test in node.tests(document["id"], project=project, **view)}


@pytest.fixture(scope="module")
def graded(node: Node) -> Any:
    return node.wait_done(submit(node, {name: text for name, (text, _) in CLASS.items()}))


def test_all_tests_run_once_and_in_order(node: Node, graded: Any) -> None:
    assert marks(graded) == {name: 127 - lost for name, (_, lost) in CLASS.items()}
    for name in CLASS:
        assert sorted(test["test"] for test in node.tests(graded["id"], project=name)) == sorted(IDS), name
    assert graded["projects"]["good"]["passed"] == len(IDS) and ".second" not in json.dumps(graded)
    assert "did not finish within 2 s" in messages(node, graded, "hangs")[IDS[1]]
    assert all("SyntaxError" in text for text in messages(node, graded, "broken").values())


def test_staff_are_told_where_the_runs_disagree(graded: Any) -> None:
    warning, = warnings(graded, "runs-disagree")
    assert warning["path"] == "tests/test_a.py"
    assert all(word in warning["why"] for word in ("T::test_2", "T::test_4", "good")), warning
    assert not warnings(graded, "partial-run")


def test_the_second_run_has_the_same_inputs_and_no_hidden_test(node: Node, graded: Any) -> None:
    students = {"for": "students"}
    assert "saw True" in messages(node, graded, "spy")[IDS[5]]
    assert "saw False" in messages(node, graded, "spy", **students)[IDS[5]]
    complete, second = messages(node, graded, "draws"), messages(node, graded, "draws", **students)
    assert len(set(complete.values())) == len(IDS) and all(complete[each] == second[each] for each in IDS[1::2])


def test_a_rerun_of_failures_takes_the_whole_run(node: Node, graded: Any) -> None:
    body = json.dumps({"only": "failed", "projects": ["good", "wrong"]}).encode()
    response = node.request("POST", f"/evaluation/{graded['id']}/rerun", body, {"Content-Type": "application/json"})
    assert response.status == 202, response
    again = node.wait_done(response.json()["id"])
    assert marks(again) == marks(graded) and warnings(again, "runs-disagree") == warnings(graded, "runs-disagree")
    for name, is_kept in (("good", True), ("wrong", False)):
        assert {bool(module.get("cached")) for module in again["module_results"][name].values()} == {is_kept}


def test_repro_takes_the_whole_run(node: Node, graded: Any, tmp_path: Path) -> None:
    subprocess.run([PROGRAM, "repro", str(graded["id"]), "wrong", "tests/test_b.py", "--to", tmp_path / "repro",
                    "--node", node.address], check=True)
    ran = subprocess.run(tmp_path / "repro" / "run.sh", capture_output=True, text=True, timeout=300, check=False)
    assert "1 failed, 6 passed" in ran.stdout, ran


@pytest.mark.parametrize("options, passed", [({"pytest_args": ["-knot test_3"]}, 5),
                                             ({"paths": ["tests/test_c.py"]}, 2)])
def test_a_selection_is_reported(node: Node, options: dict[str, Any], passed: int) -> None:
    document = node.wait_done(submit(node, {"good": student()}, **options))
    assert document["projects"]["good"]["passed"] == passed and len(warnings(document, "partial-run")) == 1


def test_lines_of_the_settings_apply(node: Node) -> None:
    settings = "[testmesh]\nscale = 100\n[points]\ntest_a.py = 30\ntest_3 = 70\n[hidden]\ntest_1 = count\n"
    tests = {"tests/test_a.py": HEAD + step(1) + step(2, 1), "tests/test_b.py": HEAD + step(3, 2),
             "testmesh.ini": settings}
    document = node.wait_done(submit(node, {"good": student(), "wrong": student("assert number != 1")}, tests))
    assert marks(document) == {"good": 100, "wrong": 90}
    assert IDS[0] in messages(node, document, "good") and warnings(document, "runs-disagree")


def test_a_seed_of_the_instructor_carries_through_all_modules(node: Node) -> None:
    test = HEAD + "    @weight(1)\n    def test(self):\n        "
    tests = {"tests/test_a.py": test + "random.seed(1)\n",
             "tests/test_b.py": test + "assert random.random() == random.Random(1).random()\n"}
    assert marks(node.wait_done(submit(node, {"good": student()}, tests))) == {"good": 20}


@pytest.mark.soak
def test_the_other_modules_continue_after_the_time_limit_of_one(node: Node) -> None:
    tests = {**TESTS, "testmesh.ini": "[testmesh]\nscale = 127\n"}
    document = node.wait_done(submit(node, {"hangs": CLASS["hangs"][0]}, tests, timeout_s=3))
    said = messages(node, document, "hangs")
    assert marks(document) == {"hangs": 1 + 4 + 32 + 64} and sorted(said) == sorted(IDS)
    assert "of 3000 ms" in said[IDS[1]], said


def chain_behind(imports: list[str]) -> dict[str, str]:
    """A file of 3 points for each statement, and then tests of 28 points that depend on each other."""
    return {**{f"tests/test_a{at}.py": f"{statement}\n{HEAD}{step(1)}{step(2, 0, True)}"
               for at, statement in enumerate(imports)},
            "tests/test_b.py": "import time\ntime.sleep(0.2)\n" + HEAD + step(3, 0, True) + step(4, 3),
            "tests/test_c.py": HEAD + step(5, 4), "testmesh.ini": f"[testmesh]\nscale = {28 + 3 * len(imports)}\n"}


@pytest.mark.parametrize("action, files", [("os._exit(0)", 3),
                                           pytest.param("time.sleep(1000)", 1, marks=pytest.mark.soak)])
def test_an_import_costs_only_its_file(node: Node, action: str, files: int) -> None:
    tests = chain_behind(["import calc; calc.step(0, 0)"] * files)
    document = node.wait_done(submit(node, {"ana": student("number or " + action)}, tests))
    assert marks(document) == {"ana": 28} and len(list(node.tests(document["id"]))) == 3 + 2 * files


@pytest.mark.soak
def test_more_crashes_than_a_run_has_processes(node: Node) -> None:
    crashes = "".join(f"    @weight(0)\n    def test_0_{at}(self): calc.step(0, 0)\n" for at in range(102))
    tests = {"tests/test_a.py": HEAD + crashes + step(1), "tests/test_b.py": HEAD + step(2)}
    document = node.wait_done(submit(node, {"ana": student("number or os._exit(0)")}, tests))
    assert marks(document) == {"ana": 20} and len(list(node.tests(document["id"]))) == 104


@pytest.mark.soak
def test_a_node_dies_between_the_records_of_a_run(own_node: Node) -> None:
    """The second run is held, and the log is cut behind the first record, which has the tests 1 and 3."""
    def list_lines() -> list[bytes]:
        lines = log.read_bytes().splitlines(keepends=True)
        return next((lines[:at + 1] for at, line in enumerate(lines[:-1]) if b'"res":[{"p":0,' in line), [])

    gate = Gate()
    held = student(f"while not os.path.exists('tests/test_b.py') and not {gate.is_open}: time.sleep(0.1)")
    id = submit(own_node, {"good": held}, {**TESTS, "testmesh.ini": "[testmesh]\nscale = 127\ntest_timeout = none\n"})
    log, = Path(own_node.data, "log").glob("*.jsonl")
    own_node.wait_until(list_lines, "the first record")
    own_node.kill()
    lines = list_lines()
    assert lines[-1].count(b'"plan":') == 1
    log.write_bytes(b"".join(lines))
    Path(own_node.data, "log.end").unlink()
    own_node.start()
    gate.open(own_node)
    document = own_node.wait_done(id)
    assert marks(document) == {"good": 127} and document["projects"]["good"]["passed"] == len(IDS)
