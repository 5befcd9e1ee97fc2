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


def test_the_run_is_stored(tmp_path: Path) -> None:
    surveyed = formats.survey(tmp_path, {"test_a.py": TEST})
    assert b'"run"' in surveyed.tests[".testmesh-formats/0.json"] and surveyed.report["runs"] == {"test_a.py": 1}
