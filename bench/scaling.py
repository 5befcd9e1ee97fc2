"""A short suite on 1, 2, 4 and 8 nodes of two slots, green and with two failures, beside pytest-xdist.

The 20 uneven modules sleep for 40 s in all, so that two cores can stand for 16. Each mesh has run the suite once.
Each run is timed from the command line. The red suite is sent by the client, and by the plugin.
The first upload is the green suite under a new name, with a set-up that sleeps for 10 s.
"""
from __future__ import annotations

import argparse
import os
import re
import subprocess
import time

import made
import plain_venv
from mesh import Mesh
from node import PROGRAM

ABOUT = "a red suite of 40 s on four nodes: by zip and by plugin / pytest -n 8"
GOAL = 1.0
NODES_OF_GOAL = 4
SLOTS = 2
SETUP_S = 10
FIRST_UPLOAD_GOAL = 1.3
FAILING = (7, 17)
MODULE = "import time\ndef test_work(): time.sleep({seconds})\ndef test_value(): assert {passes}\n"


def measure(folder: str, command: list[str], failing: tuple[int, ...] = (), name: str = "suite") -> float:
    made.write(folder, {name: {f"test_{n:02}.py": MODULE.format(seconds=1 + n % 5 / 2, passes=n not in failing)
                               for n in range(20)}})
    env = {**plain_venv.environment(), "PYTHONPATH": os.path.join(made.ROOT, "python")}
    started = time.perf_counter()
    process = subprocess.run(command, cwd=f"{folder}/{name}", env=env, text=True, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, check=False)
    seconds, output = time.perf_counter() - started, process.stdout
    failed = set(map(int, re.findall(r"(?im)^failed .*?test_(\d+)\.py", output)))
    assert (process.returncode, failed) == (bool(failing), set(failing)), output
    return seconds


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
                green_s = measure(folder, client)
                red_s = measure(folder, client, FAILING)
                plugin = [python, "-m", "pytest", "-q", "-p", "testmesh.plugin", "--mesh", mesh[0].address]
                measure(folder, plugin)
                plugin_s = measure(folder, plugin, FAILING)
                made.write(folder, {"new": {"testmesh.ini": f"[testmesh]\nsetup = sleep {SETUP_S}\n"}})
                first_s = measure(folder, client, name="new")
            xdist = [python, "-m", "pytest", "-q", "-n", str(SLOTS * count)]
            xdist_green_s, xdist_red_s = (measure(folder, xdist, failing) for failing in ((), FAILING))
            print(f"{count} nodes: green {green_s:.1f} s, red {red_s:.1f} s, red by plugin {plugin_s:.1f} s, "
                  f"first upload {first_s:.1f} s; "
                  f"pytest -n: green {xdist_green_s:.1f} s, red {xdist_red_s:.1f} s", flush=True)
            if count == NODES_OF_GOAL:
                ratios = {"by zip": (red_s / xdist_red_s, GOAL), "by plugin": (plugin_s / xdist_red_s, GOAL),
                          "first upload": (first_s / (green_s + SETUP_S), FIRST_UPLOAD_GOAL)}
    return ratios
