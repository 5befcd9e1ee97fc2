"""Three nodes with 20,000 stored evaluations: a restart, an empty fourth node, and uploads during a sweep.

The evaluations are copies of one hand-in (bench/copy_attempt.c). Each has a small source file of its own.
The uploads are those of `again`. They go in turn to two single nodes with that store, of which one runs a sweep;
the node that is not measured is paused.
"""
from __future__ import annotations

import argparse
import os
import re
import signal
import statistics
import sys
import time
from pathlib import Path

import again
import deadline
import exposition
import processes
import rivals
import warm_xdist
from course import STAFF, ask, mesh_with_tokens
from mesh import Mesh
from node import Node

ABOUT = "20,000 evaluations: copies confirmed / 30 s, memory / 200 MB, `again` during a sweep / without"
GOAL = 1.0
CONFIRMED_S, MEMORY_MB, GOAL_OF_SWEEP = 30, 200, 1.05
ATTEMPTS = 20  # of each student
PATIENCE_S = 900


def peak_mb(node: Node) -> float:
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{node.pid}/status").read_text())[0]) * 1024 / 1e6


def metric(node: Node, name: str) -> float:
    return float(exposition.read(ask(node, STAFF, "GET", "/metrics").body).total(name))


def wait_confirmed(mesh: Mesh) -> None:
    mesh.wait_agree()
    mesh.wait(lambda: not any(metric(node, "testmesh_evaluations_unconfirmed") for node in mesh.nodes),
              "all copies are confirmed", PATIENCE_S, 0.5)


def fill(mesh: Mesh, count: int) -> None:
    course = deadline.create(mesh[0], count // ATTEMPTS)
    (name, link), *_ = course.links.items()
    deadline.hand_in(mesh[0], link)
    deadline.copy_attempts(mesh, course.students()[name]["counted"]["evaluation"], ATTEMPTS)
    wait_confirmed(mesh)


def restart(mesh: Mesh) -> float:
    began = time.monotonic()
    mesh[0].stop()
    stopped = time.monotonic()
    mesh[0].restart()
    ready_s = time.monotonic() - stopped
    wait_confirmed(mesh)
    confirmed_s = time.monotonic() - stopped
    print(f"stop {stopped - began:.1f} s; from the start: ready {ready_s:.1f} s, confirmed {confirmed_s:.1f} s")
    return confirmed_s


def join(mesh: Mesh, count: int) -> None:
    began, new = time.monotonic(), mesh[-1]
    begin = new.launch()
    mesh.wait(lambda: new.is_ready(begin), "the empty node has caught up", PATIENCE_S, 0.2)
    print(f"an empty node caught up in {time.monotonic() - began:.1f} s", flush=True)
    assert metric(new, "testmesh_evaluations") > count


def alone(member: Node, cursor: str) -> Node:
    Path(member.data, "peers.txt").unlink()
    Path(member.data, "SWEEP").write_text(cursor)
    return Node(Path(member.data).parent, "--python", sys.executable, "--slots", "2")


def share_of_core(node: Node) -> float:
    before = processes.processor_seconds(node.pid)
    time.sleep(5)
    return float(processes.processor_seconds(node.pid) - before) / 5


def upload(node: Node, paused: Node, data: bytes) -> float:
    os.kill(paused.pid, signal.SIGSTOP)
    try:
        return float(warm_xdist.evaluate(node, data)[0])
    finally:
        os.kill(paused.pid, signal.SIGCONT)


def during_sweep(quiet: Node, sweeping: Node, data: bytes, uploads: int) -> float:
    for node in (quiet, sweeping) * 2:
        warm_xdist.evaluate(node, data)
    print(f"share of a core: {share_of_core(sweeping):.3f} in a sweep, {share_of_core(quiet):.3f} without")
    pairs = [(upload(sweeping, quiet, data), upload(quiet, sweeping, data)) for _ in range(uploads)]
    log = Path(sweeping.log).read_text()
    assert "sweep_started" in log and "sweep_ended" not in log, "the sweep did not last: store more evaluations"
    print("seconds in a sweep / without:", *(f"{one:.2f}/{other:.2f}" for one, other in pairs))
    return statistics.median(one / other for one, other in pairs)


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run stored", description=__doc__)
    parser.add_argument("--evaluations", type=int, default=20000)
    parser.add_argument("--uploads", type=int, default=10, help="to each of the two nodes; 0 skips this part")
    options = parser.parse_args(arguments)
    deadline.require_copy_attempt()
    with rivals.Scratch() as folder, mesh_with_tokens(Path(folder), 4) as mesh:
        new = mesh.start().nodes.pop()
        new.stop()
        Path(new.data).rename(Path(folder, "first-life"))
        fill(mesh.wait_agree(), options.evaluations)
        ratios = {"confirmed": (restart(mesh) / CONFIRMED_S, GOAL)}
        new.address = new.home
        mesh.nodes.append(new)
        join(mesh, options.evaluations)
        peaks = [peak_mb(node) for node in mesh.nodes]
        mesh.kill_all()
        if options.uploads:
            data = rivals.zip_of(again.fetch_projects(), folder)
            with alone(mesh[0], "") as quiet, alone(mesh[1], "log") as sweeping:
                ratios["sweep"] = (during_sweep(quiet, sweeping, data, options.uploads), GOAL_OF_SWEEP)
                peaks.append(peak_mb(sweeping))
        print("peak memory in MB:", *map(round, peaks))
        return {**ratios, "memory": (max(peaks) / MEMORY_MB, GOAL)}
