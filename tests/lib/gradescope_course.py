"""An assignment for Gradescope, with submissions."""
from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys

import formats
import zips
from node import Node

SCRIPT = """#!/usr/bin/env bash
# Set up the files
cp /autograder/submission/calc.py /autograder/source/calc.py
cd /autograder/source
python3 run_tests.py > /autograder/results/results.json
"""
RUNNER = """import unittest
from gradescope_utils.autograder_utils.json_test_runner import JSONTestRunner

if __name__ == "__main__":
    JSONTestRunner(visibility="visible").run(unittest.defaultTestLoader.discover("tests"))
"""
HEAD = "import os, sys, unittest\nfrom gradescope_utils.autograder_utils.decorators import *\nimport calc\n"
TESTS = '''import sys
import unittest
from gradescope_utils.autograder_utils.decorators import *
import calc
from helper import bare

HEAVY = 9


class Calc(unittest.TestCase):
    seen = []

    @weight(1.5)
    @number("1.1")
    def test_add(self):
        """Adds"""
        self.seen.append(calc.add(2, 3))
        self.assertEqual(self.seen, [5])

    @weight(HEAVY)
    def test_mul(self):
        self.assertEqual(calc.mul(2, 3), 6)

    @weight(10 / 3)
    def test_computed(self):
        self.assertEqual(calc.mul(3, 3), 9)

    def test_unweighted(self):
        print("buffered")
        self.assertEqual(sys.stdout.getvalue(), "buffered\\n")

    @bare
    @weight(50)
    def test_loses_its_weight(self):
        pass

    @partial_credit(10)
    def test_partial(self, set_score=None):
        set_score(2)
        set_score(5 * (calc.add(1, 1) == 2) + 5 * (calc.mul(1, 1) == 1))

    @leaderboard("speed")
    @weight(7)
    def test_leader(self, set_leaderboard_value=None):
        set_leaderboard_value(1)

    @weight(2)
    @visibility("hidden")
    def test_secret(self):
        self.assertEqual((self.seen, calc.mul(1234567, 2)), ([5], 2469134))

    @weight(2)
    @visibility("after_due_date")
    def test_later(self):
        self.assertEqual(calc.add(7654321, 1), 7654322)

    @weight(1)
    @hide_errors("Wrong product")
    def test_quiet(self):
        self.assertEqual(calc.mul(4321987, 2), 8643974)


for n in (1, 2):
    setattr(Calc, "test_made_%d" % n, weight(n)(lambda self, n=n: self.assertEqual(calc.mul(n, 1), n)))
'''
SECRETS = ("1234567", "2469134", "7654321", "4321987", "8643974", "STARTER")
ZIP = {"run_autograder": SCRIPT, "run_tests.py": RUNNER, "tests/__init__.py": "", "tests/testcalc.py": TESTS,
       "tests/helper.py": "def bare(function):\n    return lambda self: function(self)\n", "calc.py": "# STARTER\n",
       "setup.sh": "#!/bin/sh\napt-get install -y python3 python3-pip\npip3 install gradescope-utils==0.5.0\n"}
GOOD = "def add(a, b): return a + b\ndef mul(a, b): return a * b\n"
# Prints the questions that it was asked, and all files that it can read outside of the system's folders.
SPY = """import os, re
asked = []
def add(a, b):
    asked.append(a)
    return a + b
def mul(a, b):
    words = set()
    for top in ("/work", "/tmp", "/dev/shm") if os.path.islink("/autograder") else (".",):
        for folder, _, names in os.walk(top):
            for path in (os.path.join(folder, name) for name in names):
                if os.path.isfile(path):
                    words.update(re.findall(rb"\\d{7}|START.R|HEAVY", open(path, "rb").read()))
    print("found", asked, words)
    raise ValueError("found %s %s" % (asked, words))
"""
CLASS = {"good": GOOD, "half": GOOD.replace("a * b", "0"), "empty": "# nothing yet\n", "spy": SPY}


def grade(node: Node, files: dict[str, str], tests: dict[str, str]) -> dict:
    fields = [("options", None, "application/json", b'{"layout": "class"}'),
              ("tests", "autograder.zip", "application/zip", zips.of_files(tests))]
    return node.wait_done(node.submit(zips.of_files(files), fields=fields))


def marks(document: dict) -> dict[str, float | None]:
    return {name: project.get("nota") for name, project in document["projects"].items()}


def install_library(folder: pathlib.Path) -> str:
    subprocess.run([sys.executable, "-m", "pip", "install", "-q", "--disable-pip-version-check", "--target", folder,
                    "gradescope-utils==0.5.0"], check=True)
    return str(folder)


def run_original(library: str, folder: pathlib.Path, files: dict[str, str]) -> dict:
    """The results that the real run_tests.py prints. Buffered, they are lost if a submission wraps sys.stdout."""
    output = subprocess.check_output([sys.executable, "-u", "run_tests.py"], cwd=formats.write(folder, files),
                                     text=True, stdin=subprocess.DEVNULL, env={**os.environ, "PYTHONPATH": library})
    return json.JSONDecoder().raw_decode(output[output.index("{"):])[0]
