"""Suites that cannot be divided freely, on four nodes of one slot, against `pytest -n 4` in the same folder.

Each has 20 modules that sleep for 60 s in all. In "group", two further short modules share an xdist_group. In
"backends", each module has one test of each of four groups. In "half" and "all", that part of the modules has the
marker mesh_local. "half after" has the marker on every other test instead, so that the local tests wait for the mesh.
"""
from __future__ import annotations

import argparse

import pytest_mesh

ABOUT = "pytest --mesh with groups or with local tests, four nodes of one slot / pytest -n 4"
GOAL = 1.1
GOALS = {"group": GOAL, "backends": 1.15, "half after": 1.2, "half": 0.7, "all": 1.15}
MODULES, TESTS = 20, 4
LOCAL, GROUP = "@pytest.mark.mesh_local\n", "@pytest.mark.xdist_group('{}')\n"


def make_module(marks: list[str], seconds: float) -> str:
    return "import time\n\nimport pytest\n" + "".join(
        f"\n\n{mark}def test_{at}():\n    time.sleep({seconds})\n" for at, mark in enumerate(marks))


def make_suite(name: str, seconds: float) -> dict[str, str]:
    files = {}
    for number in range(MODULES):
        marks = [LOCAL if {"half": number % 2, "half after": at % 2, "all": True}.get(name) else ""
                 for at in range(TESTS)]
        if name == "backends":
            marks = [GROUP.format(f"backend{at}") for at in range(TESTS)]
        files[f"test_{number:02}.py"] = make_module(marks, seconds / MODULES / TESTS)
    if name == "group":
        files.update({f"test_store_{number}.py": make_module([GROUP.format("store")], 0.5) for number in range(2)})
    more = "--dist=loadgroup" if name in ("group", "backends") else "--mesh-local-parallel"
    return {**files, "pytest.ini": f"[pytest]\naddopts = -n 4 {more}\n"}


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run mixed", description=__doc__)
    parser.add_argument("--suite", action="append", choices=GOALS, help="the default is all of them")
    parser.add_argument("--seconds", type=float, default=60, help="that a suite sleeps")
    parser.add_argument("--rounds", type=int, default=1, help="measured rounds after the warm-up")
    options = parser.parse_args(arguments)
    ratios = {}
    for name in options.suite or GOALS:
        best = pytest_mesh.compare(make_suite(name, options.seconds), {"xdist": []}, options.rounds, status=0)
        ratios[name] = (best["mesh"] / best["xdist"], GOALS[name])
    return ratios
