"""A suite with failures against the same suite without, and against pytest-xdist, on two nodes of four slots.

The tests and their session fixture sleep, so that two cores can stand for eight. The mesh has run the suite once.
Each run is timed from the command line. There are three parts:

    long    200 modules of 1.5 s and a fixture of 5 s, with 0, 1 and 30 % of the modules failing
    busy    the same beside a CPU hog on each core; it compares the numbers of processes
    short   24 modules of 1.5 s without a fixture, the last one failing
"""
from __future__ import annotations

import argparse
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
from typing import Iterator, NamedTuple

import made
import plain_venv
from mesh import Mesh
from node import PROGRAM

ABOUT = "200 modules of 1.5 s on eight slots, with failures / without, and / pytest -n 8"
GOAL = 1.15
GOAL_OF_PROCESSES = 1.5
MESH_SIDES = ("default", "strict", "plugin")

# The fixture waits in a child process, whose name can be counted from outside of the sandbox.
FIXTURE = f"red-fixture-{os.getpid()}"
CONFTEST = """\
import subprocess
import pytest

@pytest.fixture(scope="session", autouse=True)
def database():
    subprocess.run([{name!r}, "{seconds}"], executable="sleep", check=True)
"""
MODULE = "import time\ndef test_work(): time.sleep(1.5)\ndef test_value(): assert {passes}\n"

Ratios = dict[str, tuple[float, float]]


class Suite(NamedTuple):
    name: str
    modules: int
    fixture_s: int


class Run(NamedTuple):
    seconds: float
    processes: int


LONG, SHORT = Suite("long", 200, 5), Suite("short", 24, 0)


def find_fixtures() -> Iterator[str]:
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if path.read_bytes().startswith(FIXTURE.encode()):
                yield path.parent.name


class Sides:
    def __init__(self, folder: str, python: str, address: str) -> None:
        pytest = [python, "-m", "pytest", "-q", "-p", "testmesh.plugin"]
        client = [PROGRAM, "run", ".", "--node", address]
        self.folder = folder
        self.commands = {"strict": [*client, "--strict"], "plugin": [*pytest, "--mesh", address],
                         "default": client, "xdist": [*pytest, "-n", "8"]}

    def run(self, side: str, suite: Suite, failures: int) -> Run:
        failing = {(number + 1) * suite.modules // failures - 1 for number in range(failures)}
        files = {f"test_{number:03}.py": MODULE.format(passes=number not in failing) for number in range(suite.modules)}
        files["conftest.py"] = CONFTEST.format(name=FIXTURE, seconds=suite.fixture_s)
        made.write(self.folder, {suite.name: files})
        if not failures:  # The failures of the row before would start first.
            shutil.rmtree(f"{self.folder}/{suite.name}/.pytest_cache", ignore_errors=True)
        env = {**plain_venv.environment(), "PYTHONPATH": os.path.join(made.ROOT, "python")}
        fixtures: set[str] = set()
        started = time.perf_counter()
        with subprocess.Popen(self.commands[side], cwd=f"{self.folder}/{suite.name}", env=env, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            while process.returncode is None:
                fixtures.update(find_fixtures())
                with contextlib.suppress(subprocess.TimeoutExpired):
                    output = process.communicate(timeout=1)[0]
        seconds = time.perf_counter() - started
        failed = set(map(int, re.findall(r"(?im)^failed .*?test_(\d+)\.py", output)))
        assert (process.returncode, failed) == (int(failures > 0), failing), output
        print(f"{suite.name}, {side}, {failures} failing: {seconds:.1f} s" +
              (f", {len(fixtures)} processes" if suite.fixture_s else ""), flush=True)
        return Run(seconds, len(fixtures))


def measure_long(sides: Sides) -> Ratios:
    xdist = {failures: sides.run("xdist", LONG, failures).seconds for failures in (2, 60)}
    ratios = {}
    for side in MESH_SIDES:
        green = sides.run(side, LONG, 0).seconds
        for failures, rival in xdist.items():
            red = sides.run(side, LONG, failures).seconds
            ratios[f"{side}, {failures} failing / green"] = (red / green, GOAL)
            ratios[f"{side}, {failures} failing / xdist"] = (red / rival, GOAL)
    return ratios


def measure_busy(sides: Sides) -> Ratios:
    with contextlib.ExitStack() as stack:
        for _ in os.sched_getaffinity(0):
            stack.callback(stack.enter_context(subprocess.Popen([sys.executable, "-c", "while True: pass"])).kill)
        return {f"{side}, processes beside a hog":
                (sides.run(side, LONG, 60).processes / sides.run(side, LONG, 0).processes, GOAL_OF_PROCESSES)
                for side in MESH_SIDES}


def measure_short(sides: Sides) -> Ratios:
    sides.run("default", SHORT, 0)  # The mesh learns that it is long enough to divide.
    red = {side: sides.run(side, SHORT, 1).seconds for side in sides.commands}
    return {f"{side}, short suite, red / xdist": (red[side] / red["xdist"], GOAL) for side in MESH_SIDES}


def run(arguments: list[str]) -> Ratios:
    parts = {"long": measure_long, "busy": measure_busy, "short": measure_short}
    parser = argparse.ArgumentParser(prog="bench/run red", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--part", action="append", choices=parts, help="the default is all, in 20 minutes")
    names = parser.parse_args(arguments).part or parts
    with plain_venv.made([plain_venv.XDIST]) as (folder, python):
        os.chmod(folder, 0o755)
        with Mesh(f"{folder}/mesh", 2, ["--slots", "4"]) as mesh:
            sides = Sides(folder, python, mesh[0].address)
            print("warm-up:", flush=True)
            sides.run("plugin", SHORT, 0)
            sides.run("default", LONG, 0)
            print("measured:", flush=True)
            return {what: ratio for name in names for what, ratio in parts[name](sides).items()}
