"""A class with the tests of an instructor, against plain pytest with these tests in each folder, two at a time."""
from __future__ import annotations

import argparse

import made
import zips

ABOUT = "120 students, five files of instructor's tests, two thirds fail one / plain pytest, two at a time"
GOAL = 1.3

TASKS = range(5)
TESTS = {f"tests/test_task{task}.py": f"import tasks\n\n\ndef test_answer():\n    assert tasks.ANSWERS[{task}]\n\n\n"
                                      + zips.passing(7) for task in TASKS}


def project_of(student: int) -> made.Files:
    answers = [student % 3 == 0 or task != student % len(TASKS) for task in TASKS]
    return {"tasks.py": f"STUDENT = {student}\nANSWERS = {answers}\n"}


def run(arguments: list[str]) -> float:
    parser = argparse.ArgumentParser(prog="bench/run graded", description=__doc__)
    parser.add_argument("--students", type=int, default=120)
    parser.add_argument("--rounds", type=int, default=1)
    options = parser.parse_args(arguments)
    projects = {f"s{student:03}": project_of(student) for student in range(options.students)}
    return made.compare(projects, 2, options.rounds, ["--slots", "2"], TESTS)
