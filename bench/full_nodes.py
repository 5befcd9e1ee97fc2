"""One project of sleeping modules on 32 slots: many full nodes of one slot against four of eight, all on this machine.
The figure is the CPU time of the daemons, without their sandboxes, from the upload until every node has the final
result. A first evaluation, which is not measured, lets the nodes prepare the project."""

import argparse
import os
import statistics
import sys
import tempfile
import time

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(ROOT, "tests", "lib"))

import zips  # noqa: E402
from mesh import Mesh  # noqa: E402
from processes import processor_seconds  # noqa: E402

ABOUT = "the daemons' CPU time for one of 1,000 sleeping modules: 32 full nodes of one slot / 4 nodes of eight"
GOAL = 1.8
SLOTS = 32
FEW_NODES = 4
LIMIT_S = 900


def archive(modules: int, seconds: float) -> bytes:
    return zips.of_files({f"suite/tests/test_{number}.py": f"# {number}\n" + zips.sleeping(seconds)
                          for number in range(modules)})


def daemon_seconds(mesh: Mesh) -> float:
    return sum(processor_seconds(node.process.pid) for node in mesh.nodes if node.process)


def is_done_everywhere(mesh: Mesh, evaluation: str) -> bool:
    """Reads the lists, because a request for the evaluation itself would make a node fetch it."""
    return all(evaluation in node.get_json("/evaluation?status=done")["evaluations"] for node in mesh.nodes)


def evaluate(mesh: Mesh, name: str, modules: int, seconds: float) -> float:
    """Returns the daemons' CPU time for each module, in ms. Every node must count each test as passed."""
    data = archive(modules, seconds)
    passed = mesh.totals()["passed"]
    before, started = daemon_seconds(mesh), time.perf_counter()
    evaluation = mesh[0].submit(data)
    while mesh[0].get_json(f"/evaluation/{evaluation}?wait=30")["status"] != "done":
        assert time.perf_counter() - started < LIMIT_S, mesh.tails()
    mesh.wait(lambda: is_done_everywhere(mesh, evaluation), "the final result on every node", LIMIT_S, pause=0.5)
    cost_ms = (daemon_seconds(mesh) - before) * 1000 / modules
    print(f"{len(mesh.nodes)} nodes, {name}: {cost_ms:.2f} ms for each module, {time.perf_counter() - started:.1f} s",
          flush=True)
    totals = mesh.totals()
    assert (totals["passed"], totals["failed"]) == (passed + modules, 0), totals
    projects = mesh[0].evaluation(evaluation)["module_results"].values()
    assert not any(row["cached"] for project in projects for row in project.values())
    return cost_ms


def measure(nodes: int, options: argparse.Namespace) -> float:
    """Returns the median of the rounds on a new mesh."""
    with tempfile.TemporaryDirectory(prefix="testmesh-bench-") as folder:
        os.chmod(folder, 0o755)
        with Mesh(folder, nodes, ["--slots", str(SLOTS // nodes)], start=False) as mesh:
            for node in mesh.nodes:
                node.prefix = ["setsid"]  # Otherwise all daemons together get the CPU share of one session.
            mesh.start()
            evaluate(mesh, "warm-up", options.modules, options.seconds)
            return statistics.median(evaluate(mesh, f"round {number + 1}", options.modules, options.seconds)
                                     for number in range(options.rounds))


def run(arguments: list[str]) -> float:
    parser = argparse.ArgumentParser(prog="bench/run full-nodes", description=__doc__)
    parser.add_argument("--nodes", type=int, choices=[8, 16, 32], default=32, help="of the larger mesh")
    parser.add_argument("--modules", type=int, default=1000)
    parser.add_argument("--seconds", type=float, default=0.2, help="that each module sleeps")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args(arguments)
    return measure(options.nodes, options) / measure(FEW_NODES, options)
