"""The CPU time and the memory of a run in mirror mode grow linearly with the number of tests."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest
from callers import Caller
from node import Node
from plugin_runs import write
from processes import processor_seconds

pytestmark = pytest.mark.soak

SMALL, LARGE = 15_000, 60_000
GROWTH_MAX = 1.5 * LARGE / SMALL  # quadratic growth would be 16
MODULE = """import pytest

@pytest.mark.parametrize("number", range({}))
def test_a_case_of_a_large_table(number):
    assert number != 0 or __name__ != "test_0"
"""
# Each process, here and on the mesh, writes down its CPU seconds and its peak memory in KiB.
CONFTEST = """import os, pathlib, resource, time, uuid

def pytest_unconfigure():
    side = "mesh" if os.path.isdir(".testmesh-mirror") else "caller"
    used = f"{time.process_time()} {resource.getrusage(resource.RUSAGE_SELF).ru_maxrss}"
    pathlib.Path(f"{uuid.uuid4()}.{side}").write_text(used)
"""


def measure(place: Path, tests: int, modules: int) -> dict[str, float]:
    folder = write(place / "suite", {"conftest.py": CONFTEST, **{f"test_{number}.py": MODULE.format(tests // modules)
                                                                 for number in range(modules)}})
    with Node(place / "node", "--slots", "1", is_warm=True) as node:
        argv, env = Caller(place / "venv").command("-q", f"--mesh={node.address}", "--mesh-mode=mirror",
                                                   "--mesh-fetch=*.mesh")
        done = subprocess.run(argv, cwd=folder, env=env, capture_output=True, text=True, timeout=900, check=False)
        peak = re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{node.pid}/status").read_text())[0]
        costs = {"node s": processor_seconds(node.pid), "node KiB": float(peak)}
    assert f"1 failed, {tests - 1} passed" in done.stdout, done.stdout[-3000:] + done.stderr
    assert f"{tests} collected, {tests} ran on" in done.stdout
    assert ">       assert number != 0" in done.stdout
    for side in ("caller", "mesh"):
        seconds, sizes = zip(*(map(float, file.read_text().split()) for file in folder.glob("*." + side)))
        costs.update({side + " s": sum(seconds), side + " KiB": max(sizes)})
    return costs


@pytest.mark.parametrize("modules", [1, 100])
def test_costs_grow_linearly(tmp_path: Path, modules: int) -> None:
    small, large = (measure(tmp_path / str(tests), tests, modules) for tests in (SMALL, LARGE))
    print(small, large, sep="\n")
    assert [name for name in small if large[name] > GROWTH_MAX * small[name]] == []
