"""A short suite on 1, 2, 4 and 8 nodes of two slots, green and with two failures, beside pytest-xdist.

The 20 uneven modules sleep for 40 s in all, so that two cores can stand for 16. Each mesh has run the suite once.
Each run is timed from the command line. The answer is the line "2 failed so far", or else the end of the run.
The first upload is the green suite under a new name, with a set-up that sleeps for 10 s.
"""
from __future__ import annotations

import argparse
import os
import re
import subprocess
import time
from typing import NamedTuple

import made
import plain_venv
from mesh import Mesh
from node import PROGRAM

ABOUT = "a red suite of 40 s on four nodes: the time to its answer, less a second / the green suite"
GOAL = 1.25
NODES_OF_GOAL = 4
ALLOWANCE_S = 1
SLOTS = 2
SETUP_S = 10
FIRST_UPLOAD_GOAL = 1.3
FAILING = (7, 17)
MODULE = "import time\ndef test_work(): time.sleep({seconds})\ndef test_value(): assert {passes}\n"


class Run(NamedTuple):
    answer_s: float
    end_s: float


def measure(folder: str, command: list[str], failing: tuple[int, ...] = (), name: str = "suite") -> Run:
    made.write(folder, {name: {f"test_{n:02}.py": MODULE.format(seconds=1 + n % 5 / 2, passes=n not in failing)
                               for n in range(20)}})
    started = time.perf_counter()
    with subprocess.Popen(command, cwd=f"{folder}/{name}", env=plain_venv.environment(), text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        assert process.stdout
        lines = {line: time.perf_counter() - started for line in process.stdout}
    end_s, output = time.perf_counter() - started, "".join(lines)
    failed = set(map(int, re.findall(r"(?im)^failed .*?test_(\d+)\.py", output)))
    assert (process.returncode, failed) == (bool(failing), set(failing)), output
    return Run(next((at for line, at in lines.items() if f"{len(failing)} failed so far" in line), end_s), end_s)


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run scaling", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, nargs="+", default=[1, 2, 4, 8])
    counts = parser.parse_args(arguments).nodes
    ratios = {}
    with plain_venv.made([plain_venv.XDIST]) as (folder, python):
        os.chmod(folder, 0o755)
        for count in counts:
            with Mesh(f"{folder}/mesh-{count}", count, ["--slots", str(SLOTS)]) as mesh:
                client = [PROGRAM, "run", ".", "--node", mesh[0].address]
                measure(folder, client)
                green_s = measure(folder, client).end_s
                red = measure(folder, client, FAILING)
                independent_s = measure(folder, [*client, "--independent"], FAILING).end_s
                made.write(folder, {"new": {"testmesh.ini": f"[testmesh]\nsetup = sleep {SETUP_S}\n"}})
                first_s = measure(folder, client, name="new").end_s
            xdist = [python, "-m", "pytest", "-q", "-n", str(SLOTS * count)]
            xdist_green_s, xdist_red_s = (measure(folder, xdist, failing).end_s for failing in ((), FAILING))
            print(f"{count} nodes: green {green_s:.1f} s, answer {red.answer_s:.1f} s, red {red.end_s:.1f} s, "
                  f"independent {independent_s:.1f} s, first upload {first_s:.1f} s; "
                  f"pytest -n: green {xdist_green_s:.1f} s, red {xdist_red_s:.1f} s", flush=True)
            if count == NODES_OF_GOAL:
                ratios = {"answer": ((red.answer_s - ALLOWANCE_S) / green_s, GOAL),
                          "independent": ((independent_s - ALLOWANCE_S) / green_s, GOAL),
                          "first upload": (first_s / (green_s + SETUP_S), FIRST_UPLOAD_GOAL)}
    return ratios
