"""A zip of small projects with their own tests, against plain pytest in each folder, two at a time.

Every round has new projects, so neither side has prepared or compiled them.
"""
from __future__ import annotations

import argparse

import made

ABOUT = "100 new projects of three modules, a third with a failure / plain pytest, two at a time"
GOAL = 0.38

MODULES = 3
TESTS = 5  # in each module


def project_of(number: int) -> made.Files:
    """No Python file equals one of another project."""
    files = {"shift.py": f"def shift(value):\n    return value + {number}\n"}
    for module in range(MODULES):
        expected = [value + number for value in range(TESTS)]
        if number % 3 == 0 and module == number // 3 % MODULES:
            expected[-1] += 1
        files[f"tests/test_part{module}.py"] = "from shift import shift\n" + "".join(
            f"\n\ndef test_{value}():\n    assert shift({value}) == {result}\n"
            for value, result in enumerate(expected))
    return files


def run(arguments: list[str]) -> float:
    parser = argparse.ArgumentParser(prog="bench/run small-projects", description=__doc__)
    parser.add_argument("--projects", type=int, default=100)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args(arguments)
    return made.compare(made.make_classes(project_of, options.projects, options.rounds), 2, ["--slots", "2"])
