"""The times that the manual promises, and other waits that tests bound only against a hang. Each row is the longest
of its rounds over its limit. The partition needs network namespaces, and so root."""
from __future__ import annotations

import argparse
import collections
import contextlib
import json
import os
import pathlib
import sys
import tempfile
import time
from typing import Callable, Iterator, Tuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests" / "lib"))

import processes  # noqa: E402
import zips  # noqa: E402
from gate import Gate  # noqa: E402
from mesh import OVER, Mesh  # noqa: E402
from netns import Network, NoNamespaces  # noqa: E402
from node import HANG_S, Node, wait_for  # noqa: E402

ABOUT = "clean-up, responses under load, recovery of a mesh / their limits in seconds"
GOAL = 1.0
Rows = Iterator[Tuple[str, float, float]]  # name, limit in seconds, seconds
DAEMON = """import subprocess

def test_daemon():
    subprocess.Popen(["sh", "-c", "trap '' HUP INT TERM; exec sleep 3600"], start_new_session=True)

"""
LIMIT_S = 2  # of the module that runs into its limit
STUDENTS, STREAMS = 50, 500


def seconds_until(condition: Callable[[], object]) -> float:
    begin = time.monotonic()
    wait_for(condition, "the end of a measured wait", HANG_S, str, pause=0.005)
    return time.monotonic() - begin


def start_daemon(node: Node, gate: Gate, timeout_s: int = 300) -> tuple[str, Callable[[], bool]]:
    """Runs a module that starts a daemon and waits. Returns its evaluation, and a test for the daemon's end."""
    def find() -> set[tuple[int, int]]:
        return {one for one in processes.Processes().below(node.pid) if "sleep 3600" in processes.describe({one})}

    options = ("options", None, None, json.dumps({"timeout_s": timeout_s}).encode())
    id = node.submit(zips.of_files(zips.project("p", test_a=DAEMON + gate.module)), fields=[options])
    daemons = node.wait_until(find, "the daemon", pause=0.005)
    return id, lambda: not processes.Processes().alive(daemons)


def clean_up(folder: str) -> Rows:
    with Node(folder, is_warm=True) as node:
        gate = Gate()
        _, is_gone = start_daemon(node, gate)
        gate.open(node)
        yield "daemon gone after its session", 1, seconds_until(is_gone)
        id, is_gone = start_daemon(node, Gate(), LIMIT_S)
        yield f"daemon gone under a time limit of {LIMIT_S} s", LIMIT_S + 1, seconds_until(is_gone)
        node.wait_done(id)
        id, is_gone = start_daemon(node, Gate())
        node.request("DELETE", f"/evaluation/{id}")
        yield "daemon gone after a cancellation", 1, seconds_until(is_gone)
        start_daemon(node, Gate())
        known = processes.Processes().below(node.pid)
        node.kill()
        yield "processes gone after a node is killed", 2, seconds_until(lambda: not processes.left(known, node.data))


def under_load(folder: str) -> Rows:
    gate = Gate()
    files = {f"s{number}/test_a.py": f"{gate.module}# {number}\n" for number in range(STUDENTS)}
    with Node(folder, is_warm=True) as node, contextlib.ExitStack() as streams:
        id = node.submit(zips.of_files(files))
        for _ in range(STREAMS):
            stream = streams.enter_context(contextlib.closing(node.connection(HANG_S)))
            stream.request("GET", f"/evaluation/{id}/events")
        gate.open(node)
        while node.evaluation(id)["status"] not in OVER:
            yield "/healthz during a class with 500 streams", 0.25, seconds_until(lambda: node.get("/healthz"))
            yield "the document meanwhile", 0.25, seconds_until(lambda: node.evaluation(id))
            time.sleep(0.02)


def in_a_mesh(folder: str) -> Rows:
    with Mesh(folder, 4) as mesh:
        yield "404 for an unknown evaluation", 2, seconds_until(lambda: mesh[1].get("/evaluation/7777777"))
        gate = Gate()
        id = mesh[0].submit(zips.of_files(zips.project("p", test_a=gate.module)))
        mesh[1].wait_until(lambda: mesh[1].evaluation(id)["executing"], "it runs")
        mesh[0].pause()
        yield "response while the leader is silent", 2, seconds_until(lambda: "stale_ms" in mesh[1].evaluation(id))
        mesh[0].resume()
        gate.open(*mesh.nodes)
        yield "?wait returns on all nodes", 2, seconds_until(lambda: all(node.wait_done(id) for node in mesh.nodes))


def revocation(folder: str) -> Rows:
    with Mesh(folder, 4) as mesh:
        user = {"email": "ana@example.org", "username": "ana", "password": "long-enough"}
        mesh[0].request("POST", "/users/create", json.dumps(user))
        token = mesh[0].request("POST", "/token", "username=ana&password=long-enough",
                                {"Content-Type": "application/x-www-form-urlencoded"}).json()["access_token"]
        headers = {"Authorization": f"Bearer {token}"}

        def statuses() -> set[int]:
            return {node.get("/rooms/get", headers).status for node in mesh.nodes}

        seconds_until(lambda: statuses() == {200})
        mesh[0].request("POST", "/users/me/revoke", headers=headers)
        yield "revoked token refused on all nodes", 1, seconds_until(lambda: statuses() == {401})


def partition(folder: str) -> Rows:
    with Network(4) as network, Mesh(folder, 4, network=network) as mesh:
        network.split([0, 1], [2, 3])
        seconds_until(lambda: mesh.agree(mesh.nodes[:2]) and mesh.agree(mesh.nodes[2:]))
        network.heal()
        yield "agreement after a partition", 10, seconds_until(mesh.agree)


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run promises", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    rounds = parser.parse_args(arguments).rounds
    longest: dict[tuple[str, float], float] = collections.defaultdict(float)
    for measure in [clean_up, under_load, in_a_mesh, revocation, partition] * rounds:
        with tempfile.TemporaryDirectory() as folder:
            os.chmod(folder, 0o755)
            try:
                for name, limit_s, seconds in measure(folder):
                    longest[name, limit_s] = max(longest[name, limit_s], seconds)
            except NoNamespaces as error:
                print(f"{measure.__name__}: not measured: {error}")
    return {f"{name}, {seconds:.3f} s of {limit_s} s": (seconds / limit_s, GOAL)
            for (name, limit_s), seconds in longest.items()}
