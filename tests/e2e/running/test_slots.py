"""How many modules a node runs at a time: more than it has cores while they sleep, and all tell the same."""

import os
from pathlib import Path

import exposition
import pytest
import zips
from gate import Gate
from mesh import Mesh
from node import Node

pytestmark = pytest.mark.ci

CORES = len(os.sched_getaffinity(0))


def sleepers(count: int, module: str) -> bytes:
    return zips.of_files(zips.project("asleep", **{f"test_{n}": module for n in range(count)}))


def test_sleeping_modules_run_side_by_side(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2) as mesh:
        least = mesh[0].get_json("/load")["slots"]
        assert 1 <= least <= CORES
        gate = Gate()
        id = mesh[0].submit(sleepers(8 * CORES, gate.module))

        def at_work() -> Node | None:
            return next((node for node in mesh if node.get_json("/load")["running"] > least), None)

        node = mesh[0].wait_until(at_work, "more modules run than there are cores")
        (other,) = set(mesh) - {node}
        node.wait_until(lambda: least < node.get_json("/load")["slots"] <= 8 * CORES, "it has more slots")
        other.wait_until(lambda: slots_seen(other, node) > least, "the other node hears of it")
        gate.open(*mesh)
        assert node.wait_done(id)["_run_info"]["%passed"] == 100
        node.wait_until(lambda: node.get_json("/load")["slots"] == least, "it is as before")
        assert exposition.read(node.get("/metrics").body).total("testmesh_slots") == least
        other.wait_until(lambda: slots_seen(other, node) == least, "the other node hears of that, too")


def slots_seen(viewer: Node, node: Node) -> int:
    """The slots of `node`, as `viewer` knows them."""
    (load,) = [item["load"] for item in viewer.get_json("/nodes")["nodes"] if item["address"] == node.address]
    return load["slots"]


def test_a_given_number_is_kept(tmp_path: Path) -> None:
    with Node(tmp_path, "--slots", "1", is_warm=True) as node:
        id = node.submit(sleepers(3, zips.sleeping(0.5)))
        seen = set()

        def done() -> bool:
            load = node.get_json("/load")
            seen.add((load["slots"], load["running"]))
            return node.evaluation(id)["status"] == "done"

        node.wait_until(done, "done")
        assert {slots for slots, _ in seen} == {1}
        assert max(running for _, running in seen) == 1
