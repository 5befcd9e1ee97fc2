"""The survey of tests that make a complete run."""
from __future__ import annotations

from pathlib import Path

import formats

TEST = """import unittest
from gradescope_utils.autograder_utils.decorators import weight
class T(unittest.TestCase):
    @weight(1)
    def test(self): pass
"""


def test_the_folder_of_second_runs_is_reserved(tmp_path: Path) -> None:
    report = formats.survey(tmp_path, {"test_a.py": TEST, ".second/test_a.py": TEST}).report
    assert ".second/ is reserved" in report["refusal"]


def test_the_earlier_rules_store_no_run(tmp_path: Path) -> None:
    for is_new in (False, True):
        surveyed = formats.survey(tmp_path, {"test_a.py": TEST}, has_real_runners=is_new)
        assert (b'"run"' in surveyed.tests[".testmesh-formats/0.json"]) == bool(surveyed.report["runs"]) == is_new
