"""The class of heavy-imports, but no two students begin with the same imports, against the same with `preload = no`.

Each student then needs a server of their own, which serves a second process only if a module fails.
"""
from __future__ import annotations

import argparse
import itertools
import sys

import heavy_imports
import made
import rivals
from node import Node

ABOUT = "20 students with pandas and scikit-learn, each with other imports, half fail / the same with preload = no"
GOAL = 1.0

EXTRAS = ("import numpy.linalg", "from sklearn import preprocessing", "import scipy.sparse", "import numpy.random",
          "from sklearn import pipeline", "from scipy import optimize", "import pandas.api.types")
HEADS = ["\n".join([first, usual, last]) for usual in heavy_imports.IMPORTS
         for first, last in itertools.permutations(EXTRAS, 2)]
STRIDE = 47  # has no factor in common with the number of HEADS, so it visits each once


def run(arguments: list[str]) -> float:
    parser = argparse.ArgumentParser(prog="bench/run varied-imports", description=__doc__)
    parser.add_argument("--students", type=int, default=20, choices=range(1, len(HEADS)), metavar="COUNT")
    parser.add_argument("--all-pass", action="store_true", help="the worst case: no server is used twice")
    options = parser.parse_args(arguments)

    def pack_class(students: range) -> bytes:
        return made.pack(made.pin({f"s{student:03}": {"houses.py": heavy_imports.CODE.format(
            imports=HEADS[student * STRIDE % len(HEADS)], student=student,
            mean="sum" if student % 2 and not options.all_pass else "mean")} for student in students},
            heavy_imports.PACKAGES))

    def make_side(node: Node, preload: str) -> made.Side:
        uploads = map(pack_class, (range(1), range(1, options.students + 1)))
        tests = {**heavy_imports.TESTS, "testmesh.ini": f"[testmesh]\npreload = {preload}\n"}
        return lambda: made.evaluate(node, next(uploads), tests)

    with rivals.Scratch() as folder, Node(f"{folder}/node", "--python", sys.executable, "--slots", "2") as node:
        best = made.measure({f"preload = {value}": make_side(node, value) for value in ("yes", "no")}, 1)
    return best["preload = yes"] / best["preload = no"]
