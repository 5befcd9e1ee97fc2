"""A class of small notebooks with an nbgrader assignment, against `nbgrader autograde`.

Both sides have their packages installed and have graded one student before the clock starts. The node has two slots;
nbgrader grades one notebook at a time, as it always does. Every student must get the same points for every test cell.
"""
from __future__ import annotations

import argparse
import os
import pathlib
import sys
import time

import made
import plain_venv

import ipynb  # isort: skip  # made puts tests/lib on the path
from node import Node  # isort: skip

ABOUT = "100 small notebooks with visible and hidden tests, two thirds lose points / nbgrader autograde"
GOAL = 1.0

KINDS = ("right", "partly", "untouched")


def files_of(student: int) -> made.Files:
    """No two are the same, so that nothing can be reused."""
    files = ipynb.NBGRADER_CLASS[KINDS[student % len(KINDS)]][0]
    return {path: text.replace("Because.", f"Because of {student}.") for path, text in files.items()}


def on_node(node: Node, students: dict[str, made.Files]) -> tuple[float, ipynb.Points]:
    started = time.perf_counter()
    evaluation = ipynb.submit(node, students, ipynb.SOURCE)
    while node.get_json(f"/evaluation/{evaluation}?wait=30")["status"] != "done":
        assert time.perf_counter() - started < made.LIMIT_S, node.tail()
    return time.perf_counter() - started, ipynb.points_on(node, evaluation)


def with_nbgrader(python: str, folder: pathlib.Path, students: dict[str, made.Files]) -> tuple[float, ipynb.Points]:
    ipynb.make_course(python, folder, ipynb.SOURCE, students)
    started = time.perf_counter()
    points = ipynb.autograde(python, folder)
    return time.perf_counter() - started, points


def run(arguments: list[str]) -> float:
    parser = argparse.ArgumentParser(prog="bench/run notebooks", description=__doc__)
    parser.add_argument("--students", type=int, default=100)
    options = parser.parse_args(arguments)
    students = {f"s{student:03}": files_of(student) for student in range(options.students)}
    first = {"first": files_of(-3)}
    with plain_venv.made([ipynb.NBGRADER]) as (folder, python):
        os.chmod(folder, 0o755)
        with Node(f"{folder}/node", "--python", sys.executable, "--slots", "2") as node:
            on_node(node, first)
            ours, our_points = on_node(node, students)
        print(f"node {ours:.2f} s", flush=True)
        with_nbgrader(python, pathlib.Path(folder, "first"), first)
        theirs, their_points = with_nbgrader(python, pathlib.Path(folder, "course"), students)
        print(f"nbgrader {theirs:.2f} s", flush=True)
    wrong = [f"  {name}: node {our_points.get(name)}, nbgrader {their_points.get(name)}" for name in students
             if name not in our_points or our_points[name] != their_points.get(name)]
    if wrong:
        raise SystemExit("\n".join(["not the same points:", *wrong]))
    return ours / theirs
