"""/stats and `testmesh stats` on a mesh at work."""
from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
import zips
from described import check, described
from gate import Gate
from mesh import Mesh
from node import PROGRAM, Node
from workers import new_worker

pytestmark = pytest.mark.ci


def wait_for_load(node: Node, **load: int) -> Any:
    def matching() -> Any:
        stats = node.get_json("/stats")
        return stats["load"] == {"running": 0, "waiting": 0, "preparing": 0, **load} and stats

    stats = node.wait_until(matching, f"the load {load}", 60)
    check(described(), {"$ref": "Stats"}, stats)
    return stats


@pytest.mark.soak
def test_each_node_shows_the_work_and_a_dead_node(tmp_path: Path) -> None:
    gate = Gate()
    with Mesh(tmp_path, 4, ["--slots", "1"]) as mesh:
        *survivors, victim = mesh.nodes
        wait_for_load(mesh[0], slots=4)
        id = mesh[0].submit(zips.of_files({f"shop/test_{number}.py": gate.module for number in range(10)}))
        for node in mesh.nodes:
            rows = wait_for_load(node, running=4, waiting=6, slots=4)["nodes"]
            assert [(row["address"], row["state"], row["slots"], row["running"]) for row in rows] == [
                (member.home, "alive", 1, 1) for member in mesh.nodes]
            assert list(node.get_json("/network")) == [row["address"] for row in node.get_json("/nodes")["nodes"]] == [
                member.home for member in mesh.nodes]
        gate.open(*mesh.nodes)
        mesh.wait_same(id)
        victim.kill()
        wait_for_load(mesh[1], slots=3)
        mesh[1].stop()
        mesh[1].restart()
        for node in survivors:
            stats = wait_for_load(node, slots=3)
            (dead,) = stats["down"]
            assert dead == {**dead, "name": rows[3]["name"], "state": "dead", "slots": None, "running": None}
            assert dead["passed"] > 0 and sum(row["passed"] for row in [*stats["nodes"], dead]) == 10
        lines = subprocess.check_output([PROGRAM, "stats", "--node", mesh[0].home], text=True).splitlines()
        assert lines[4].split()[:4] == [dead["name"], "dead", "-", "-"]
        assert lines[5:] == ["all: failed 0, passed 10, projects 1, evaluations 1",
                             "load: running 0, waiting 0, preparing 0, slots 3"]
        victim.restart()
        assert wait_for_load(mesh[0], slots=4)["down"] == []


def test_work_without_a_slot_is_visible_and_a_dead_worker_is_not_down(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2, ["--no-tests"]) as mesh:
        id = mesh[0].submit(zips.of_files({f"{name}/test_a.py": zips.passing(1) for name in "abc"}))
        wait_for_load(mesh[1], preparing=3, slots=0)
        worker = new_worker(mesh, "--slots", "2")
        worker.start()
        mesh[0].wait_done(id)
        wait_for_load(mesh[1], slots=2)
        worker.kill()
        assert wait_for_load(mesh[1], slots=0)["down"] == []


def test_watching_outlasts_a_restart(tmp_path: Path) -> None:
    with Mesh(tmp_path, 1) as mesh, subprocess.Popen([PROGRAM, "stats", "--watch", "--node", mesh[0].home], text=True,
                                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as watcher:
        try:
            assert watcher.stdout and any(line.startswith("load: running 0") for line in watcher.stdout)
            mesh[0].kill()
            assert watcher.stdout.readline().startswith("testmesh: ")
            mesh[0].restart().submit(zips.of_files({"shop/test_a.py": zips.passing(3)}))
            assert any("passed 3," in line for line in watcher.stdout)
        finally:
            watcher.terminate()
        printed = subprocess.check_output([PROGRAM, "stats", "--json", "--node", mesh[0].home])
        assert json.loads(printed)["all"]["passed"] == 3
