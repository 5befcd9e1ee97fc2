"""Decorated Gradescope tests without a node: the forms of a suite, against the real run_tests.py."""
from __future__ import annotations

import json
import pathlib

import formats
import pytest
from gradescope_course import CLASS, HEAD, RUNNER, SCRIPT, install_library, run_original

ONE = HEAD + "class T(unittest.TestCase):\n    @weight(3)\n    def test_a(self): self.assertEqual(%s)\n"
FORMS = HEAD + """import logging, warnings
from unittest import mock

class Base(unittest.TestCase):
    @weight(1)
    def test_a(self): pass
class Left(Base): pass
class Right(Base):
    @weight(2)
    def test_a(self): pass
class Diamond(Left, Right): pass
Alias = Right
del Base

class Single(unittest.TestCase):
    @weight(5)
    def runTest(self):
        logging.basicConfig(stream=sys.stdout, format="%(message)s")
        logging.error("logged")
        self.assertEqual(sys.stdout.getvalue(), "logged\\n")
        warnings.warn("shown")
        warnings.warn("ignored", DeprecationWarning)
        self.assertEqual(sys.stderr.getvalue().count("Warning: "), 1)

class Odd(unittest.IsolatedAsyncioTestCase):
    __test__ = False
    @weight(7)
    async def test_async(self): self.assertEqual(calc.mul(2, 3), 6)
    @mock.patch("calc.add")
    @partial_credit(11)
    def test_score_is_lost(self, add, set_score=None): set_score(1)
    @partial_credit(13)
    def test_exits(self, set_score=None):
        set_score(6)
        sys.exit(0)
    @weight(19)
    def test_recursion(self, depth=970):
        if depth: self.test_recursion(depth - 1)
    @weight(17)
    @unittest.expectedFailure
    def test_expected(self): self.fail()
"""
SUITES = {
    "classes": {"tests/test_a.py": FORMS},
    "packages": {"run_tests.py": RUNNER.replace('"tests"', '"tests", "check*.py", "."'), "tests/__init__.py": "",
                 "tests/check.py": ONE % "(__name__, calc.order), ('tests.check', [1, 2])",
                 "tests/a/__init__.py": ONE % "calc.order.append(1), None" + "calc.order = []\n",
                 "tests/a/check.py": ONE % "calc.order.append(2), None", "tests/test_other.py": ONE % "1, 1"},
    "attributes": {"tests/test_a.py": ONE % "vars(T.test_a).update({'__score__': 4, '__weight__': 9}), None"}}


@pytest.fixture(scope="module")
def library(tmp_path_factory: pytest.TempPathFactory) -> str:
    return install_library(tmp_path_factory.mktemp("library"))


@pytest.fixture(autouse=True)
def use_library(library: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHONPATH", library)


@pytest.mark.parametrize("name", SUITES)
def test_order_and_points(tmp_path: pathlib.Path, library: str, name: str) -> None:
    tests, project = {"run_tests.py": RUNNER, **SUITES[name]}, {"calc.py": CLASS["half"]}
    original = run_original(library, tmp_path / "original", {**tests, **project})
    results = formats.survey(tmp_path, tests).run(project)
    assert [(result.earned, result.points) for result in results.values() if result.points] == [
        (test["score"], test["max_score"]) for test in original["tests"]]
    assert name != "classes" or "tests/test_a.py::Alias::test_a" in results


def test_functions_that_unittest_does_not_load_run_under_pytest(tmp_path: pathlib.Path) -> None:
    surveyed = formats.survey(tmp_path, {"run_tests.py": RUNNER,
                                         "tests/test_a.py": HEAD + "@weight(3)\ndef test_a(tmp_path): pass\n"})
    assert "because unittest does not load test_a" in surveyed.report["warnings"][0]
    assert surveyed.run({"calc.py": ""})["tests/test_a.py::test_a"].earned == 3


def test_errors_outside_of_tests_spare_the_other_modules(tmp_path: pathlib.Path) -> None:
    good = ONE % "1, 1"
    results = formats.survey(tmp_path, {
        "test_a.py": good + "class U(T): pass\ndef setUpModule(): calc.absent\n",
        "test_b.py": good + "    @classmethod\n    def setUpClass(cls): sys.exit()\n",
        "test_c.py": good + "def tearDownModule(): calc.absent\n", "test_d.py": good,
        "test_e.py": good + "    @partial_credit(1)\n    def test_b(self, set_score): set_score('1')\n",
    }).run({"calc.py": ""})
    assert [result.earned for result in results.values()] == [0, 0, 0, 3, 3, 3, 0]
    assert "absent" in results["test_a.py::U::test_a"].text and results["test_e.py::T::test_b"].is_withheld


@pytest.mark.parametrize("line, copied", [
    ("cp /autograder/submission/*.py", "a.py"), ("cp /autograder/submission/*", "a.py b.txt"),
    ("cp -r /autograder/submission/*", "a.py b.txt lib/c.py"), ("cp -R /autograder/submission/lib", "lib/c.py"),
    ("cp -a /autograder/submission/.", ".env a.py b.txt lib/c.py")])
def test_the_files_that_cp_copies(tmp_path: pathlib.Path, line: str, copied: str) -> None:
    script = line + " /autograder/source\n" + SCRIPT[SCRIPT.index("cd "):]
    surveyed = formats.survey(tmp_path, {"run_autograder": script, "run_tests.py": RUNNER,
                                         "tests/test_a.py": ONE % "1, 1"})
    copies = json.loads(surveyed.tests[".testmesh-formats/formats.json"])["formats"]["gradescope"]["data"]["copies"]
    assert [path for path in (".env", "a.py", "b.txt", "lib/c.py")
            if any(formats.load("_gradescope").is_copied(path, *copy) for copy in copies)] == copied.split()
