"""`pytest --mesh` after an edit of one line, against the faster of plain pytest and `pytest -n 2`.

Real projects of the corpus, and one node with two slots on this machine. All sides run in the same folder and the same
environment, from the command line to their last line. Before each run a line is added to the project's largest test
file. Detect mode has the goal against pytest, and mirror mode may take one `pytest --collect-only` longer.
"""
from __future__ import annotations

import argparse
import functools
import os
import pathlib
import re
import subprocess
import sys
import time
from typing import Any

import made
import plain_venv
import rivals
from node import Node
from rivals import corpus

ABOUT = "pytest --mesh after a one-line edit, two slots / the faster of plain pytest and pytest -n 2"
GOAL = 1.05
PROJECTS = ["jinja2", "sqlparse", "boltons"]
SUMMARY = re.compile(r"(\d+) (passed|failed|skipped|xfailed|xpassed|error)")
COLOUR = re.compile(r"\x1b\[[0-9;]*m")


def run_side(python: str, tree: pathlib.Path, edited: pathlib.Path | None,
             words: list[str]) -> tuple[float, made.Counts]:
    if edited:
        with edited.open("a") as file:
            file.write(f"EDITED = {time.time_ns()}\n")
    env = {**plain_venv.environment(), "PYTHONPATH": f"{tree}/src{os.pathsep}{made.ROOT}/python"}
    started = time.perf_counter()
    done = subprocess.run([python, "-m", "pytest", "-q", *words], cwd=tree, env=env, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    seconds = time.perf_counter() - started
    totals = [line for line in COLOUR.sub("", done.stdout).splitlines() if re.match(r"\d+ \w+.* in [0-9.]+s", line)]
    assert done.returncode in (0, 1) and totals, done.stdout
    return seconds, {tree.name: {outcome: int(count) for count, outcome in SUMMARY.findall(totals[-1])}}


def compare(project: Any, python: str, folder: str, node: Node, rounds: int) -> dict[str, tuple[float, float]]:
    tree = pathlib.Path(folder, project.folder)
    corpus.copy_tree(project.tree, tree)
    edited = max(tree.rglob("test_*.py"), key=lambda path: path.stat().st_size)
    side = functools.partial(run_side, corpus.environment(project, python, [rivals.XDIST]) + "/bin/python", tree)
    mesh = ["-p", "testmesh.plugin", f"--mesh={node.address}"]
    # With its own cache, each mode sends only the edit.
    detect = [*mesh, "--mesh-mode=detect", "-o", "cache_dir=.pytest_cache/detect"]
    best = made.measure({"plain": lambda: side(edited, []), "xdist": lambda: side(edited, ["-n", "2"]),
                         "detect": lambda: side(edited, detect), "mirror": lambda: side(edited, mesh),
                         "unchanged": lambda: side(None, mesh)}, rounds)
    best.update(made.measure({"collection": lambda: side(edited, ["--collect-only"])}, rounds))
    print(f"{project.name}: " + ", ".join(f"{name} {seconds:.2f} s" for name, seconds in best.items()), flush=True)
    return {f"{project.name}, detect": (best["detect"] / min(best["plain"], best["xdist"]), GOAL),
            f"{project.name}, mirror": (best["mirror"] / (best["detect"] + best["collection"]), 1.0)}


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run after-edit", description=__doc__)
    parser.add_argument("--python", default=sys.executable)
    parser.add_argument("--rounds", type=int, default=3, help="measured rounds after the warm-up")
    parser.add_argument("names", nargs="*", default=PROJECTS, help="projects of the corpus")
    options = parser.parse_args(arguments)
    python = corpus.python_identity(options.python)[0]
    with rivals.Scratch() as folder, Node(f"{folder}/node", "--python", python, "--slots", "2") as node:
        return {name: figures for project in rivals.corpus_projects(options.names)
                for name, figures in compare(project, python, folder, node, options.rounds).items()}
