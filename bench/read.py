"""The cost of asking all peers before a response: GET /stats against GET /network, which asks none."""

from __future__ import annotations

import argparse
import os
import statistics
import sys
import tempfile
import time

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(ROOT, "tests", "lib"))

from mesh import Mesh  # noqa: E402
from node import Node  # noqa: E402

ABOUT = "the added time of a read that asks all peers, on 4 and 16 nodes / 10 ms"
GOAL = 1.0
WANTED_MS = 10
PAUSE_S = 0.06  # longer than the least time between two rounds


def measure_ms(node: Node, path: str, rounds: int, pause_s: float) -> float:
    times = []
    for _ in range(rounds):
        time.sleep(pause_s)
        began = time.perf_counter()
        node.get_json(path)
        times.append(time.perf_counter() - began)
    return 1000 * statistics.median(times)


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run read", description=__doc__)
    parser.add_argument("--rounds", type=int, default=30)
    rounds, ratios = parser.parse_args(arguments).rounds, {}
    for count in 4, 16:
        with tempfile.TemporaryDirectory() as folder, Mesh(folder, count, ["--no-tests"]) as mesh:
            cases = ("/stats", 0.0), ("/network", PAUSE_S), ("/stats", PAUSE_S)
            paced, local, asking = (measure_ms(mesh[0], path, rounds, pause_s) for path, pause_s in cases)
        print(f"{count} nodes: /network {local:.1f} ms, /stats {asking:.1f} ms, without a pause {paced:.1f} ms")
        ratios[f"{count} nodes"] = ((asking - local) / WANTED_MS, GOAL)
    return ratios


if __name__ == "__main__":
    sys.exit("bench/run read")
