"""A class with the tests of an instructor, against plain pytest with these tests in each folder, two at a time.

Every round has new projects, so neither side has prepared or compiled them.
"""
from __future__ import annotations

import argparse

import made
import zips

ABOUT = "120 new students, five files of instructor's tests, two thirds fail one / plain pytest, two at a time"
GOAL = 0.5

TASKS = range(5)
TESTS = {f"tests/test_task{task}.py": f"import tasks\n\n\ndef test_answer():\n    assert tasks.ANSWERS[{task}]\n\n\n"
                                      + zips.passing(7) for task in TASKS}


def project_of(student: int) -> made.Files:
    answers = [student % 3 == 0 or task != student % len(TASKS) for task in TASKS]
    return {"tasks.py": f"STUDENT = {student}\nANSWERS = {answers}\n"}


def run(arguments: list[str]) -> float:
    parser = argparse.ArgumentParser(prog="bench/run graded", description=__doc__)
    parser.add_argument("--students", type=int, default=120)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args(arguments)
    return made.compare(made.make_classes(project_of, options.students, options.rounds), 2, ["--slots", "2"], TESTS)
