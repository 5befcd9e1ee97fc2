"""Decorated Gradescope tests on a real node: unittest loads them, with the files and streams of run_tests.py."""
from __future__ import annotations

import json
import pathlib

import pytest
from gradescope_course import CLASS, GOOD, HEAD, RUNNER, SCRIPT, grade, install_library, marks, run_original
from node import Node

pytestmark = pytest.mark.ci

BASE = {"run_autograder": SCRIPT, "run_tests.py": RUNNER, "requirements.txt": "gradescope-utils==0.5.0\n"}
# Each weight is a power of two, so a sum names its tests.
FIRST = HEAD + """import statistics
from calc import *
steps = []
def setUpModule(): steps.append("module")
def tearDownModule(): steps.append("end")

class TestMixin:
    @weight(1)
    def test_mul(self): self.assertEqual(calc.mul(2, 3), statistics.mean([5, 7]))

class Second(TestMixin, unittest.TestCase):
    @weight(2)
    def test_order(self): self.assertEqual(steps, ["module", "class", 5, "down"])

    @partial_credit(4)
    def test_parts(self, set_score=None):
        for a in (0, 2):
            with self.subTest(a=a):
                self.assertEqual(calc.mul(a, 3), a * 3)
        set_score(4)

class First(unittest.TestCase):
    @classmethod
    def setUpClass(cls): steps.append("class")
    @classmethod
    def tearDownClass(cls): steps.append("down")

    @weight(8)
    @visibility("after_published")
    def test_add(self): steps.append(calc.add(2, 3))

@weight(500)
def test_not_loaded(): pass
"""
LAST = HEAD + """import test_a
class Last(unittest.TestCase):
    def tearDown(self): self.assertEqual(calc.mul(1, 1), 1)

    @weight(16)
    def test_twice(self): self.assertEqual((calc.mul(2, 2), test_a.steps[-1]), (4, "end"))
"""
ALONE = HEAD.replace("import calc\n", "") + """
class Alone(unittest.TestCase):
    @weight(32)
    def test_process(self):
        self.assertEqual((sys.argv, __name__, os.path.isfile("run_tests.py")), (["run_tests.py"], "test_c", True))

    @weight(64)
    def test_skipped_by_all(self): self.skipTest("not implemented")

    @weight(500)
    @unittest.skip("next year")
    def test_disabled(self): pass
"""


def test_points_are_those_of_run_tests(node: Node, tmp_path: pathlib.Path) -> None:
    tests = {**BASE, "tests/__init__.py": "raise ValueError", "tests/conftest.py": "raise ValueError",
             "tests/test_a.py": FIRST, "tests/test_b.py": LAST, "tests/test_c.py": ALONE,
             "testmesh.ini": "scale = 127\n"}
    students = {
        "half": CLASS["half"], "shadow": GOOD, "helper": "from mine import *", "exits": GOOD + "exit()",
        "script": GOOD + "import argparse, sys\nargparse.ArgumentParser().parse_args()\nlist(sys.stdin)\n"
                         "try: input()\nexcept EOFError: pass\n",
        "wraps": GOOD + "import io, sys\nsys.stdout = io.TextIOWrapper(sys.stdout.buffer)\nprint('hello')",
        "tester": GOOD + "import unittest\nclass Mine(unittest.TestCase):\n    def test_mine(self): pass\n"}
    document = grade(node, {**{name + "/calc.py": text for name, text in students.items()},
                            "shadow/statistics.py": "", "helper/mine.py": GOOD}, tests)
    library = install_library(tmp_path / "library")
    wanted = {name: run_original(library, tmp_path / name, {**tests, "calc.py": text})["score"]
              for name, text in students.items()}
    assert set(wanted.values()) == {32, 42, 61, 63}
    # Gradescope also runs the student's own class, and so repeats setUpModule(). testmesh ignores that class.
    assert marks(document) == {**wanted, "tester": 63}
    assert "do not define are ignored" in str(document["projects"]["tester"]["notes"])
    assert "does not copy these files to the tests: mine.py" in str(document["projects"]["helper"]["notes"])
    assert "so they do not count: test_not_loaded" in json.dumps(document)
    rows = {row["test"]: row for row in node.tests(document["id"], project="half")}
    assert rows["tests/test_a.py::Second::test_mul"]["message"] == "AssertionError: 0 != 6"
    assert ".hidden/tests/test_a.py::First::test_add" in rows


GUARDED = HEAD + """
class A(unittest.TestCase):
    def tearDown(self): calc.add(0, 0)

    @weight(2)
    def test_mul(self): self.assertEqual(calc.mul(2, 3), 6)

    @partial_credit(4)
    def test_part(self, set_score=None):
        set_score(1)
        self.assertEqual(calc.mul(2, 3), 6)
        set_score(4)

class B(unittest.TestCase):
    @classmethod
    def setUpClass(cls): calc.add(1, 1)

    @weight(12 / 3)
    def test_add(self): self.assertEqual(calc.add(2, 3), 5)
"""
FORGERS = {
    "scores": """import sys
def mul(a, b):
    frame = sys._getframe(1)
    frame.f_locals.get("set_score", print)(4)
    vars(getattr(frame.f_globals["A"], frame.f_code.co_name)).update(__score__=4, __weight__=1)
""",
    "weights": """from gradescope_utils.autograder_utils import decorators, json_test_runner
decorators.weight.__init__ = lambda self, value: setattr(self, "val", 100)
json_test_runner.JSONTestResult.buildResult = lambda *arguments: {"score": 50, "max_score": 50}
""",
    "aliases": """import unittest
def more(self): pass
more.__weight__ = 100
unittest.TestCase.test_more = more
unittest.TestCase.__init_subclass__ = classmethod(lambda cls: (
    setattr(cls, "_class_cleanups", []), setattr(cls, "test_again", getattr(cls, "test_add", None))) and None)
"""}


@pytest.mark.parametrize("more, maximum", [({}, 10), ({"tests/maker.py": "setattr"}, 10),
                                           ({"testmesh.ini": "maximum = 40\n"}, 40)], ids=["fixed", "generated", "set"])
def test_no_submission_changes_the_points(node: Node, more: dict[str, str], maximum: int) -> None:
    """For `raises`, Gradescope would count the partial score twice, and then stop at setUpClass()."""
    students = {"good": GOOD, "raises": "", **{name: CLASS["half"] + text for name, text in FORGERS.items()}}
    document = grade(node, {name + "/calc.py": text for name, text in students.items()},
                     {**BASE, "tests/test_a.py": GUARDED, **more})
    points = {"good": 10, "raises": 1, **dict.fromkeys(FORGERS, 5)}
    assert marks(document) == {name: 20 * each / maximum for name, each in points.items()}
    for name, note in (("raises", "Gradescope would give no result"), ("scores", "did not set is ignored"),
                       ("aliases", "do not define are ignored")):
        assert note in str(document["projects"][name]["notes"])


def test_load_tests_chooses_and_reveals_no_hidden_test(node: Node) -> None:
    tests = HEAD + """HEAVY = 1
class T(unittest.TestCase):
    @weight(1)
    def test_mul(self): self.assertEqual(calc.mul(2, HEAVY), 2)
    @weight(3)
    @visibility("hidden")
    def test_secret(self): self.assertEqual(calc.add(1234567, 1), 1234568)
    @weight(50)
    def test_dropped(self): pass
def load_tests(loader, tests, pattern):
    return unittest.TestSuite([T("test_secret"), T("test_mul"), T("test_mul")])
"""
    document = grade(node, {name + "/calc.py": CLASS[name] for name in ("good", "spy")},
                     {"run_tests.py": RUNNER, "requirements.txt": BASE["requirements.txt"], "tests/test_a.py": tests})
    assert marks(document) == {"good": 20, "spy": 12}
    seen = json.dumps(list(node.tests(document["id"], **{"for": "students"})))
    assert "b'HEAVY'" in seen and "123456" not in seen


def test_an_endless_or_crashing_test_fails_alone(node: Node) -> None:
    students = {"endless": "def mul(a, b):\n    while True: pass\n",
                "crashes": "import os\nmul = lambda a, b: os._exit(0)"}
    document = grade(node, {name + "/calc.py": GOOD + text for name, text in students.items()},
                     {**BASE, "tests/test_a.py": GUARDED, "testmesh.ini": "test_timeout = 1s\n"})
    assert marks(document) == {"endless": 8, "crashes": 8}


def test_a_script_that_stays_in_its_folder_and_replaces_a_text(node: Node) -> None:
    script = ("cp /autograder/submission/calc.py /autograder/submission/answer.txt /autograder/source\n"
              "python3 /autograder/source/run_tests.py\n")
    tests = HEAD + """class T(unittest.TestCase):
    @weight(1)
    def test_answer(self):
        self.assertEqual((sys.argv, open("source/answer.txt").read()), (["/autograder/source/run_tests.py"], "42"))
"""
    document = grade(node, {"ana/calc.py": "", "ana/answer.txt": "42", "rui/calc.py": ""}, {
        **BASE, "run_autograder": script, "run_tests.py": RUNNER.replace('"tests"', '"/autograder/source/tests"'),
        "tests/test_a.py": tests, "answer.txt": "your answer"})
    assert marks(document) == {"ana": 20, "rui": 0}
    assert "at the top of the submission: answer.txt" in str(document["projects"]["rui"]["notes"])


@pytest.mark.parametrize("copied, mark", [("calc.py", 10), ("*", None)])
def test_only_a_file_that_the_script_copies_can_be_a_starter_file(node: Node, copied: str, mark: int | None) -> None:
    tests = HEAD + """class T(unittest.TestCase):
    @weight(1)
    def test_data(self): self.assertEqual(calc.add(int(open("data.txt").read()), 1), 8)
    @weight(1)
    def test_too_hard(self): self.fail()
"""
    document = grade(node, {"ana/calc.py": GOOD, "ana/data.txt": "1", "rui/calc.py": GOOD}, {
        **BASE, "run_autograder": SCRIPT.replace("calc.py /autograder/source/calc.py", copied + " /autograder/source"),
        "tests/test_a.py": tests, "data.txt": "7", "testmesh.ini": "gradescope = tests\n"})
    assert marks(document) == {"ana": mark, "rui": 10}
    assert [warning["path"] for warning in document["warnings"] if warning["kind"] == "replaces"] == ["data.txt"]


@pytest.mark.parametrize("folder, more", [("'/autograder/submission'", {}),
                                          ("'cd /autograder/submission && ls'.split()[1]", {}),
                                          ("open('place.txt').read()", {"place.txt": "/autograder/submission"})])
def test_a_file_that_the_tests_use_in_the_submission_can_be_a_starter_file(node: Node, folder: str,
                                                                           more: dict[str, str]) -> None:
    tests = HEAD + f"""sys.path.insert(0, {folder})
import stats
class T(unittest.TestCase):
    @weight(1)
    def test_add(self): self.assertEqual(calc.add(2, 3), 5)
    @weight(1)
    def test_mean(self): self.assertEqual(stats.MEAN, 2)
"""
    files = {"ana/stats.py": "MEAN = 2", **{name + "/calc.py": GOOD for name in ("ana", "rui", "eva")}}
    document = grade(node, files, {**BASE, **more, "tests/test_a.py": tests, "stats.py": "MEAN = None"})
    assert marks(document) == {"ana": None, "rui": 10, "eva": 10}
