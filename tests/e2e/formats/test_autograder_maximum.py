"""The sources of a whole Gradescope autograder's maximum, on a real node."""
from __future__ import annotations

import json
import os
import pathlib
import subprocess
from typing import Iterator

import formats
import pytest
from course import STAFF, token_options
from gradescope_course import CLASS, GOOD, HEAD, RUNNER, SCRIPT, ZIP, grade, marks
from node import PROGRAM, Node

pytestmark = pytest.mark.ci

TESTS = HEAD + """class T(unittest.TestCase):
    def tearDown(self):
        self.assertEqual(calc.mul(1, 1), 1)
    @weight(2 / 3)
    def test_add(self):
        with self.subTest():
            self.assertEqual(calc.add(2, 3), 5)
    @weight(2 / 3)
    def test_mul(self):
        self.assertEqual(calc.mul(2, 3), 6)
"""
SETTINGS = "[testmesh]\ngradescope = run_autograder\n"
WHOLE = {"run_autograder": SCRIPT, "run_tests.py": RUNNER, "setup.sh": ZIP["setup.sh"], "tests/test_a.py": TESTS,
         "testmesh.ini": SETTINGS}
PROCESSED = {**WHOLE, "run_tests.py": RUNNER.replace('visibility="visible"', "post_processor=len")}


def test_a_test_that_nobody_reports_is_part_of_the_maximum(node: Node) -> None:
    document = grade(node, {"eva/calc.py": GOOD.replace("a + b", "0"), "ivo/calc.py": "("}, WHOLE)
    assert marks(document) == {"eva": 10, "ivo": 0}
    assert "0.666667 points have no result" in json.dumps(list(node.tests(document["id"], project="eva")))


@pytest.mark.parametrize("tests", [WHOLE, PROCESSED], ids=["weights", "largest sum"])
def test_a_classmates_repeated_entry_lowers_no_mark(node: Node, tests: dict[str, str]) -> None:
    document = grade(node, {"ana/calc.py": GOOD, "rui/calc.py": CLASS["half"]}, tests)
    assert marks(document) == {"ana": 20, "rui": 0}
    assert "different-maximums" not in json.dumps(document)


def test_the_solution_overrides_the_weights(node: Node) -> None:
    skipped = "    @weight(5)\n    def test_later(self):\n        self.skipTest('next week')\n"
    tests = {**WHOLE, "tests/test_a.py": TESTS + skipped, "model/calc.py": GOOD,
             "testmesh.ini": SETTINGS + "solution = model\n"}
    assert marks(grade(node, {"ana/calc.py": GOOD}, tests)) == {"ana": 20}


@pytest.fixture(scope="module")
def closed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("closed")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


@pytest.mark.parametrize("tests, has_maximum", [
    (WHOLE, True), (PROCESSED, False), ({**PROCESSED, "testmesh.ini": SETTINGS + "maximum = 2\n"}, True),
    ({**WHOLE, "testmesh.ini": "", "tests/test_a.py": TESTS.replace("2 / 3", "1")}, True),
    ({**WHOLE, "testmesh.ini": "", "tests/test_a.py": TESTS.replace("2 / 3", "abs(2)")}, False),
    ({**WHOLE, "testmesh.ini": "", "tests/test_a.py": TESTS.replace("2 / 3", "1", 1).replace("2 / 3", "abs(2)")},
     False)])
def test_an_assignment_needs_a_maximum(closed: Node, tmp_path: pathlib.Path, tests: dict[str, str],
                                       has_maximum: bool) -> None:
    formats.write(tmp_path / "hw", tests)
    (tmp_path / "roster.csv").write_text("name\nana\n")
    done = subprocess.run([PROGRAM, "assignment", "new", "Week 1", "--tests", "hw", "--roster", "roster.csv", "--node",
                           closed.address], cwd=tmp_path, capture_output=True, text=True, check=False,
                          env={**os.environ, "TESTMESH_TOKEN": STAFF})
    said = done.stdout + done.stderr
    assert (done.returncode == 0, "The tests state no maximum" not in said) == (has_maximum, has_maximum), said


def test_a_script_without_results_is_reported_with_its_first_error(node: Node) -> None:
    script = "cp submission/calc.py source\nseq 50 >&2\n: > results/results.json\nexit 1\n"
    document = grade(node, {"ana/other.py": ""}, {"run_autograder": script})
    assert marks(document) == {"ana": None}
    assert "exits with 1: 50; its first error: cp: cannot stat" in json.dumps(document["warnings"])
