"""Three nodes with 20,000 stored evaluations: a restart, an empty fourth node, and uploads during a sweep.

The evaluations are copies of one hand-in (bench/copy_attempt.c). Each has a small source file of its own.
The uploads are those of `again`. They go in turn to two single nodes with that store, of which one runs a sweep;
the node that is not measured is paused.

Then three new nodes grow from 20,000 to 200,000 evaluations. The first page of the list, which shows ten uploads among
these hand-ins, is timed at both sizes. At the larger one a node is stopped by a signal and started again. Its CPU time
counts until all three nodes have confirmed all copies.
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
import zips
from course import STAFF, ask, mesh_with_tokens
from mesh import Mesh
from node import Node

ABOUT = ("20,000 evaluations: copies confirmed / 30 s, memory / 200 MB, `again` during a sweep / without; "
         "200,000: first page / that with 20,000, stop / 10 s, CPU time of a start / 20 s, memory / 500 MB")
GOAL = 1.0
CONFIRMED_S, MEMORY_MB, GOAL_OF_SWEEP = 30, 200, 1.05
ATTEMPTS = 20  # of each student
PATIENCE_S = 900
GOAL_OF_PAGE, HISTORY_STOP_S, HISTORY_START_CPU_S, HISTORY_MEMORY_MB = 2, 10, 20, 500
GROWTH, LISTED, PAGE_REQUESTS = 10, 10, 200


def peak_mb(node: Node) -> float:
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{node.pid}/status").read_text())[0]) * 1024 / 1e6


def metric(node: Node, name: str) -> float:
    return float(exposition.read(ask(node, STAFF, "GET", "/metrics").body).total(name))


def wait_confirmed(mesh: Mesh) -> None:
    mesh.wait_agree()
    mesh.wait(lambda: not any(metric(node, "testmesh_evaluations_unconfirmed") for node in mesh.nodes),
              "all copies are confirmed", PATIENCE_S, 1)


def fill(mesh: Mesh, count: int) -> str:
    """Returns the id of the evaluation that was copied."""
    course = deadline.create(mesh[0], count // ATTEMPTS)
    (name, link), *_ = course.links.items()
    deadline.hand_in(mesh[0], link)
    original = str(course.students()[name]["counted"]["evaluation"])
    deadline.copy_attempts(mesh, original, ATTEMPTS)
    wait_confirmed(mesh)
    return original


def restart(mesh: Mesh) -> tuple[float, float, float]:
    """Returns the seconds of the stop, and the seconds and CPU seconds from the start to confirmed copies."""
    began = time.monotonic()
    assert mesh[0].stop() == 0
    stopped = time.monotonic()
    mesh[0].restart()
    ready_s = time.monotonic() - stopped
    wait_confirmed(mesh)
    confirmed_s = time.monotonic() - stopped
    cpu_s = processes.processor_seconds(mesh[0].pid)
    print(f"stop {stopped - began:.1f} s; from the start: ready {ready_s:.1f} s, confirmed {confirmed_s:.1f} s, "
          f"CPU time {cpu_s:.1f} s", flush=True)
    return stopped - began, confirmed_s, cpu_s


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


def large_store(options: argparse.Namespace) -> dict[str, tuple[float, float]]:
    with rivals.Scratch() as folder, mesh_with_tokens(Path(folder), 4) as mesh:
        new = mesh.start().nodes.pop()
        new.stop()
        Path(new.data).rename(Path(folder, "first-life"))
        fill(mesh.wait_agree(), options.evaluations)
        ratios = {"confirmed": (restart(mesh)[1] / CONFIRMED_S, GOAL)}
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


def time_request(node: Node, path: str) -> float:
    began = time.monotonic()
    assert ask(node, STAFF, "GET", path).status == 200
    return time.monotonic() - began


def time_first_page(node: Node, expected: set[str]) -> float:
    """Returns a multiple of the time of /ping, because the machine's speed may change between the two sizes."""
    assert set(deadline.read(node, STAFF, "/evaluation")["evaluations"]) == expected
    pairs = [(time_request(node, "/evaluation"), time_request(node, "/ping")) for _ in range(PAGE_REQUESTS)]
    page_s, ping_s = (statistics.median(column) for column in zip(*pairs, strict=True))
    print(f"with {metric(node, 'testmesh_evaluations'):.0f} evaluations: the first page {page_s * 1000:.2f} ms, "
          f"/ping {ping_s * 1000:.2f} ms", flush=True)
    return float(page_s / ping_s)


def add_listed(node: Node) -> str:
    form = [("file", "listed.zip", zips.of_files({"p/test_a.py": "def test_a():\n    pass\n"}))]
    id = str(deadline.read(node, STAFF, "/evaluation", form)["id"])
    deadline.read(node, STAFF, f"/evaluation/{id}?wait=180")
    return id


def long_history(count: int) -> dict[str, tuple[float, float]]:
    with rivals.Scratch() as folder, mesh_with_tokens(Path(folder), 3) as mesh:
        node = mesh.start()[0]
        listed = {add_listed(node) for _ in range(LISTED)}
        original = fill(mesh, count // GROWTH)
        short_page = time_first_page(node, listed)
        deadline.copy_attempts(mesh, original, ATTEMPTS * (GROWTH - 1))
        wait_confirmed(mesh)
        long_page = time_first_page(node, listed)
        totals, peak = deadline.read(node, STAFF, "/stats")["all"], peak_mb(node)
        stop_s, _, cpu_s = restart(mesh)
        assert deadline.read(node, STAFF, "/stats")["all"] == totals and totals["evaluations"] > count
        peak = max(peak, *map(peak_mb, mesh.nodes))
        print(f"peak memory: {peak:.0f} MB")
        mesh.kill_all()
        return {"history, first page": (long_page / short_page, GOAL_OF_PAGE),
                "history, stop": (stop_s / HISTORY_STOP_S, GOAL),
                "history, start": (cpu_s / HISTORY_START_CPU_S, GOAL),
                "history, memory": (peak / HISTORY_MEMORY_MB, GOAL)}


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run stored", description=__doc__)
    parser.add_argument("--evaluations", type=int, default=20000, help="0 skips this part and the uploads")
    parser.add_argument("--history", type=int, default=200000, help="a multiple of 200; 0 skips this part")
    parser.add_argument("--uploads", type=int, default=10, help="to each of the two nodes; 0 skips this part")
    options = parser.parse_args(arguments)
    deadline.require_copy_attempt()
    return {**(large_store(options) if options.evaluations else {}),
            **(long_history(options.history) if options.history else {})}
