"""A project of many modules with one trivial test each, against one `python -m pytest` in its folder: what a module
costs beside its tests."""
from __future__ import annotations

import argparse

import made
import zips

ABOUT = "one project of 200 trivial modules / one pytest in its folder"
GOAL = 1.0
MANY = 1000  # modules; from here on there is another goal
GOAL_OF_MANY = 1.2


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run small-modules", description=__doc__)
    parser.add_argument("--modules", type=int, default=200)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--slots", type=int, default=2)
    options = parser.parse_args(arguments)
    modules = {f"test_{number:05}": zips.passing(1) for number in range(options.modules)}
    files = {f"tests/{name}.py": text for name, text in modules.items()}
    ratio = made.compare([{"small": files}] * (options.rounds + 1), 1, ["--slots", str(options.slots)])
    return {f"{options.modules} modules": (ratio, GOAL if options.modules < MANY else GOAL_OF_MANY)}
