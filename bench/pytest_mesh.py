"""`pytest --mesh` on four nodes with one slot each, against plain pytest and `pytest -n 4`, in the same folder.

The tests wait more than they compute, so that two cores can stand for four machines. Every run starts from the command
line and ends with its last line; the mesh has seen the project once.
"""
from __future__ import annotations

import argparse
import functools
import os
import re
import subprocess
import time

import made
import plain_venv
from mesh import Mesh

ABOUT = "pytest --mesh on four nodes of one slot / pytest -n 4 in the same folder"
GOAL = 1.0
GOAL_OF_PLAIN = 0.5
SUMMARY = re.compile(r"(\d+) (passed|failed|skipped|error)")

MODULE = """\
import time

import pytest


@pytest.mark.parametrize("number", range(5))
def test_waits(number):
    time.sleep({seconds})
    assert number != {wrong}
"""


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="bench/run pytest-mesh", description=__doc__)
    parser.add_argument("--modules", type=int, default=24)
    parser.add_argument("--seconds", type=float, default=0.2, help="that one of the five tests of a module waits")
    parser.add_argument("--rounds", type=int, default=3, help="measured rounds after the warm-up")
    return parser.parse_args(arguments)


def run_side(python: str, folder: str, words: list[str], status: int = 1) -> tuple[float, made.Counts]:
    env = {**plain_venv.environment(), "PYTHONPATH": os.path.join(made.ROOT, "python")}
    argv = [python, "-m", "pytest", "-q", "-p", "testmesh.plugin", *words]
    started = time.perf_counter()
    done = subprocess.run(argv, cwd=folder, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False)
    seconds = time.perf_counter() - started
    last = [line for line in done.stdout.splitlines() if not line.startswith("mesh: ")][-1]
    assert done.returncode == status, done.stdout
    return seconds, {"project": {outcome: int(count) for count, outcome in SUMMARY.findall(last)}}


def compare(files: dict[str, str], rivals: dict[str, list[str]], rounds: int, status: int) -> dict[str, float]:
    """The seconds of pytest with each rival's arguments, and of "mesh". Every run must exit with `status`."""
    with plain_venv.made([plain_venv.XDIST]) as (folder, python):
        os.chmod(folder, 0o755)
        made.write(folder, {"project": {"requirements.txt": plain_venv.PYTEST + "\n", **files}})
        project = f"{folder}/project"
        with Mesh(f"{folder}/mesh", 4, ["--slots", "1"]) as mesh:
            sides = {**rivals, "mesh": ["--mesh", mesh[0].address]}
            return made.measure({name: functools.partial(run_side, python, project, words, status=status)
                                 for name, words in sides.items()}, rounds)


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    options = parse(arguments)
    files = {f"tests/test_{number:02}.py": MODULE.format(seconds=options.seconds, wrong=-1 if number else 3)
             for number in range(options.modules)}
    best = compare(files, {"plain": [], "xdist": ["-n", "4"]}, options.rounds, status=1)
    return {"pytest -n 4": (best["mesh"] / best["xdist"], GOAL),
            "plain pytest": (best["mesh"] / best["plain"], GOAL_OF_PLAIN)}
