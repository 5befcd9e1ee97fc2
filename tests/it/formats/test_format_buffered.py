"""Tests that read sys.stdout.getvalue() have the outcomes of `python -m unittest -b`."""
from __future__ import annotations

import pathlib
import re
import subprocess
import sys

import formats
import pytest

TESTS = """import os, sys, unittest
import hello

class Hello(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        print("of the class")
        cls.early, cls.stream = sys.stdout.getvalue(), sys.stdout
    def setUp(self):
        print("first")
    def test_class(self):
        self.assertEqual((self.early, self.stream), ("of the class\\n", sys.stdout))
    def test_greet(self):
        hello.greet()
        self.assertEqual(sys.stdout.getvalue(), "first\\nhello\\n")
    def test_clear(self):
        sys.stdout.truncate(0)
        sys.stdout.seek(0)
        os.system("echo of a child")
        hello.greet()
        self.assertEqual(sys.stdout.getvalue().strip(), "hello")
    def test_errors(self):
        hello.greet()
        self.assertEqual(sys.stderr.getvalue(), "")
"""


@pytest.mark.parametrize("body, failed", [("print('hello')", 0), ("print('hello', file=sys.stderr)", 3)])
def test_outcomes_are_those_of_unittest(tmp_path: pathlib.Path, body: str, failed: int) -> None:
    project = {"hello.py": f"import sys\ndef greet(): {body}\n"}
    folder = formats.write(tmp_path / "original", {"test_hello.py": TESTS, **project})
    said = subprocess.run([sys.executable, "-m", "unittest", "-bv"], cwd=folder, capture_output=True, text=True).stderr
    theirs = {name: word == "ok" for name, word in re.findall(r"^(test_\w+) .* \.\.\. (\w+)$", said, re.MULTILINE)}
    results = formats.survey(tmp_path, {"test_hello.py": TESTS}).run(project)
    assert {name.split("::")[-1]: result.outcome == "passed" for name, result in results.items()} == theirs
    assert (len(theirs), list(theirs.values()).count(False)) == (4, failed)
    assert not failed or "first\nhello\n" in results["test_hello.py::Hello::test_errors"].text


@pytest.mark.parametrize("line, is_buffered", [
    ("sys.stderr.getvalue()", True), ("out = sys.stdout\nout.getvalue()", True), ("unittest.main(buffer=True)", True),
    ("from tmc.utils import get_stdout", True), ("mock_stdout.getvalue()", False),
    ("old = sys.stdout\nsys.stdout = out\nout.getvalue()", False)])
def test_which_suites_are_buffered(tmp_path: pathlib.Path, line: str, is_buffered: bool) -> None:
    assert ("formats" in formats.survey(tmp_path, {"test_a.py": f"TestCase\n{line}\n"}).report) == is_buffered
