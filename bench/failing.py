"""A class of small projects, two thirds of them with tests that fail, against plain pytest, two projects at a time."""
from __future__ import annotations

import argparse

import made
import zips

ABOUT = "120 small projects, two thirds with failures / plain pytest, two at a time"
GOAL = 1.3

CODE = "def double(value):\n    return value + value\n"
GOOD = "from code_of_mine import double\n\n\ndef test_double():\n    assert double(2) == 4\n\n\n" + zips.passing(4)
WRONG = "from code_of_mine import double\n\n\ndef test_wrong():\n    assert double(2) == 5\n\n\n" + zips.passing(4)
BROKEN = "from code_of_mine import triple\n\n\ndef test_triple():\n    assert triple(2) == 6\n"

# What a project's modules are like, in turn.
KINDS = (
    (GOOD,),
    (WRONG,),
    (GOOD, WRONG, GOOD),
    (GOOD, GOOD, GOOD),
    (BROKEN,),
    (GOOD, BROKEN, GOOD),
)


def class_of(count: int) -> dict[str, made.Files]:
    """No two projects are equal: what is known of one says nothing about the next."""
    projects: dict[str, made.Files] = {}
    for number in range(count):
        modules = {f"test_{at}.py": text for at, text in enumerate(KINDS[number % len(KINDS)])}
        projects[f"p{number:03}"] = {"code_of_mine.py": f"{CODE}\n\nNUMBER = {number}\n", **modules}
    return projects


def run(arguments: list[str]) -> float:
    parser = argparse.ArgumentParser(prog="bench/run failing", description=__doc__)
    parser.add_argument("--projects", type=int, default=120)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--slots", type=int, default=2)
    options = parser.parse_args(arguments)
    return made.compare([class_of(options.projects)] * (options.rounds + 1), 2, ["--slots", str(options.slots)])
