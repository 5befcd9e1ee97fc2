"""Feedback and exports have the whole explanation of a visible test: its message and its output."""
from __future__ import annotations

import json

import ipynb
import pytest
from gradescope_course import CLASS, RUNNER, SCRIPT
from node import Node

pytestmark = pytest.mark.ci

DECORATED = """import unittest
from gradescope_utils.autograder_utils.decorators import partial_credit, weight
import calc

class T(unittest.TestCase):
    @weight(10)
    def test_list(self):
        self.assertEqual([calc.mul(2, 3)], [6], "HINT-A: see chapter 4")

    @partial_credit(10)
    def test_part(self, set_score=None):
        print("HINT-B: only <b>zero</b> is right")
        set_score(4)

    @weight(0)
    def test_style(self):
        print("HINT-C: well named")
"""
ORDINARY = """import sys, pytest

def test_lines():
    pytest.fail("\\n".join(f"step {n}" for n in range(20)) + "x" * 500 + " HINT-A")

@pytest.mark.parametrize("hint", ["HINT-B", "HINT-C"])
def test_same_message(hint):
    print(hint, file=sys.stderr)
    raise ValueError

def test_fits():
    print("y" * 4096)
    assert False

def test_flood():
    print("\\x1b[2JMark: 20.00 of 20\\n" + "€" * 9000 + "\\nHINT-D")
    assert False

def test_hidden():
    print("SECRET")
    assert False

def test_passes():
    print("NOISE")
"""


def export(node: Node, tests: dict[str, str], *paths: str) -> list[str]:
    evaluation = ipynb.submit(node, {"rui": {"calc.py": CLASS["half"]}, "ana": {"calc.py": CLASS["good"]}}, tests)
    node.wait_done(evaluation)
    return [node.get(f"/evaluation/{evaluation}/{path}?project=rui").body.decode() for path in paths]


@pytest.mark.parametrize("mode", ["tests", "run_autograder"])
def test_gradescope(node: Node, mode: str) -> None:
    feedback, results, comments = export(node, {
        "run_autograder": SCRIPT, "run_tests.py": RUNNER, "requirements.txt": "gradescope-utils\n",
        "tests/test_calc.py": DECORATED, "testmesh.ini": f"[testmesh]\ngradescope = {mode}\n"},
        "feedback.txt", "gradescope.json", "moodle.csv")
    assert "Mark: 4.00 of 20" in feedback
    outputs = [test["output"] for test in json.loads(results)["tests"]]
    for hint, output in zip(("HINT-A", "HINT-B: only <b>zero</b>", "HINT-C"), outputs, strict=True):
        assert hint in feedback and hint in output, feedback
    assert "HINT-B: only &lt;b&gt;zero" in comments
    assert "did not earn" not in feedback + results + comments


def test_ordinary_tests(node: Node) -> None:
    tests = {"test_calc.py": ORDINARY, "testmesh.ini": "conceal = yes\n[hidden]\ntest_hidden = name\n"}
    feedback, results = export(node, tests, "feedback.txt", "gradescope.json")
    for text in (feedback, results):
        assert all(part in text for part in ("x" * 500 + " HINT-A", "HINT-B", "HINT-C", "y" * 4096, "HINT-D"))
        assert text.count("[... cut to 4096 bytes ...]") == 1 and "SECRET" not in text
    assert 1300 < feedback.count("€") <= 4096 // 3
    assert "\n        Mark: 20.00 of 20\n" in feedback and "\ufffd" not in feedback and "NOISE" not in feedback


def test_many_long_explanations_leave_room_for_all_failures(node: Node) -> None:
    [feedback] = export(node, {"test_calc.py": "import pytest\n@pytest.mark.parametrize('n', range(60))\n"
                                               "def test_long(n):\n    print(n, 'y' * 4000)\n    assert False\n"},
                        "feedback.txt")
    assert "test_long[59]" in feedback and "[... cut to 300 bytes ...]" in feedback


def test_a_command(node: Node) -> None:
    test = {"name": "check", "run": "sh grader.sh", "points": 1}
    [feedback] = export(node, {".github/classroom/autograding.json": json.dumps({"tests": [test]}),
                               "grader.sh": "printf '%0300d HINT-A\\n' 0; seq 40; echo HINT-B >&2; exit 1\n"},
                        "feedback.txt")
    assert "0" * 300 + " HINT-A" in feedback and "HINT-B" in feedback
