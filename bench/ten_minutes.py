"""A sleeping suite of 10 minutes on 16 nodes of two slots, divided, against the least that any schedule can take.

The suite has 15 uneven files of 2,400 tests, a part of them in classes. Each test sleeps for a fixed time, so that two
cores can stand for 32, and no class is longer than a slot's share. The first run is `pytest --mesh`, from its start to
its end, on nodes that have its packages but no durations. The second run is timed from the upload to the result.
No schedule is shorter than the total over the slots, nor than the longest class or single test.
"""
from __future__ import annotations

import argparse
import time

import made
import plain_venv
import pytest_mesh
import rivals
import zips
from mesh import Mesh
from node import Node

ABOUT = "a sleeping suite of 10 minutes, 16 nodes of two slots, divided / max(total / 32, longest class)"
GOAL = 1.25
GOAL_OF_FIRST = 2
SLOTS = 2

Suite = dict[str, dict[str, list[float]]]  # file -> class, or a test outside of classes -> the seconds of its tests


def make_suite(seconds: float) -> Suite:
    """The nth file has n classes of ten tests, and as many tests outside of classes. A test has one of ten lengths."""
    times = [length * seconds / (240 * 55) for length in range(1, 11)]
    return {f"file {size}": {**{f"class {number}": times for number in range(size)},
                             **{f"test {number}": [times[number // size]] for number in range(10 * size)}}
            for size in range(1, 16)}


def write_file(units: dict[str, list[float]]) -> str:
    text = "import time\n"
    for number, times in enumerate(units.values()):
        if len(times) == 1:
            text += f"def test_{number}(): time.sleep({times[0]:.6f})\n"
            continue
        text += f"class Test{number}:\n"
        text += "".join(f"    def test_{at}(self): time.sleep({each:.6f})\n" for at, each in enumerate(times))
    return text


def evaluate(node: Node, data: bytes, expected: dict[str, int]) -> float:
    started = time.perf_counter()
    id = node.submit(data)
    while node.get_json(f"/evaluation/{id}?wait=60")["status"] != "done":
        pass
    seconds = time.perf_counter() - started
    files = node.evaluation(id)["module_results"]["project"]
    assert {path: file["passed"] for path, file in files.items() if file["outcome"] == "passed"} == expected, files
    print(f"{seconds:.2f} s, {len(files)} files in {sum(file['parts'] for file in files.values())} parts", flush=True)
    return seconds


def run_pytest(node: Node, python: str, folder: str, files: dict[str, str], count: int) -> float:
    parent, _, name = folder.rpartition("/")
    made.write(parent, {name: files})
    seconds, counts = pytest_mesh.run_side(python, folder, [f"--mesh={node.address}", "--mesh-dist=load"], status=0)
    assert counts == {"project": {"passed": count}}, counts
    print(f"{seconds:.2f} s, pytest --mesh in {name}", flush=True)
    return seconds


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run ten-minutes", description=__doc__)
    parser.add_argument("--seconds", type=float, default=600)
    parser.add_argument("--nodes", type=int, default=16)
    options = parser.parse_args(arguments)
    with rivals.Scratch() as folder, plain_venv.made([]) as (_, python):
        suite = make_suite(options.seconds)
        files = {f"test_{number:03}.py": units for number, units in enumerate(suite.values())}
        expected = {path: sum(map(len, units.values())) for path, units in files.items()}
        longest = max(sum(times) for units in suite.values() for times in units.values())
        bound = max(options.seconds / (options.nodes * SLOTS), longest)
        print(f"{sum(expected.values())} tests; longest file "
              f"{max(sum(map(sum, units.values())) for units in suite.values()):.1f} s, longest class {longest:.1f} s, "
              f"bound {bound:.2f} s", flush=True)
        texts = {path: write_file(units) for path, units in files.items()}
        # Durations are remembered by the name of the project, which pytest --mesh takes from its folder.
        data = zips.of_files({"project/testmesh.ini": "dist = load\n",
                              **{f"project/{path}": text for path, text in texts.items()}})
        slots = options.nodes * SLOTS
        with Mesh(f"{folder}/mesh", options.nodes, ["--slots", str(SLOTS)]) as mesh:
            run_pytest(mesh[0], python, f"{folder}/warm-up", {"test_warm.py": zips.sleeping(10, slots)}, slots)
            first = run_pytest(mesh[0], python, f"{folder}/project", texts, sum(expected.values()))
            return {"first run": (first / bound, GOAL_OF_FIRST),
                    "second run": (evaluate(mesh[0], data, expected) / bound, GOAL)}
