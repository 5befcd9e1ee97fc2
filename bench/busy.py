"""Projects that only compute: on a node that chooses its number of slots itself, against one that has as
many as there are cores. More at a time would gain nothing.

Two rounds on one node can differ by far more than the goal allows, so there are many, and the nodes take turns
to go first."""

import argparse
import os
import statistics
import sys

import plain_venv
import rivals
import zips
from node import Node
from warm_xdist import evaluate

ABOUT = "processor-bound projects, default slots / --slots with the number of cores"
GOAL = 1.03

MODULE = """\
def sieve(top):
    left = set(range(2, top))
    for number in range(2, top):
        if number in left:
            left -= set(range(number * number, top, number))
    return left


def test_primes():
    for _ in range({rounds}):
        assert len(sieve(20_000)) == 2262


def test_none():
    assert not sieve(3)
"""


def projects(count: int, rounds: int) -> dict[str, str]:
    """{file: text}; some take up to twice as long as others."""
    return {f"pupil-{number:02}/tests/test_primes.py": MODULE.format(rounds=rounds + number * rounds // count)
            for number in range(count)}


def run(arguments: list[str]) -> float:
    parser = argparse.ArgumentParser(prog="bench/run busy", description=__doc__)
    parser.add_argument("--projects", type=int, default=24)
    parser.add_argument("--work", type=int, default=25, help="rounds of computing in the shortest")
    parser.add_argument("--rounds", type=int, default=40, help="measured rounds after the warm-up")
    options = parser.parse_args(arguments)
    data = zips.of_files(projects(options.projects, options.work))
    cores = str(len(os.sched_getaffinity(0)))
    python = ["--python", sys.executable]
    ratios: list[float] = []
    with rivals.Scratch() as folder, \
            Node(f"{folder}/default", *python, env=plain_venv.UNSET) as default, \
            Node(f"{folder}/cores", *python, "--slots", cores, env=plain_venv.UNSET) as fixed:
        for number in range(options.rounds + 1):
            done = {node: evaluate(node, data) for node in ((default, fixed) if number % 2 else (fixed, default))}
            (ours, found), (theirs, expected) = done[default], done[fixed]
            rivals.check_equal(found, expected, f"--slots {cores}")
            print(f"{f'round {number}' if number else 'warm-up'}: default {ours:.2f} s, "
                  f"--slots {cores} {theirs:.2f} s", flush=True)
            if number:
                ratios.append(ours / theirs)
    return statistics.median(ratios)
