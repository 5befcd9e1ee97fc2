"""Scripts over the mesh: who is busy passes them on, and no lost node loses one."""
from __future__ import annotations

import concurrent.futures
from pathlib import Path

import exposition
import pytest
from gate import Gate
from mesh import Mesh
from scripts import ran

pytestmark = pytest.mark.ci


def calls(node: object, name: str) -> float:
    return exposition.read(node.get("/metrics").body).total("testmesh_calls_" + name)  # type: ignore[attr-defined]


def test_a_busy_node_passes_scripts_on(tmp_path: Path) -> None:
    gate = Gate()
    with Mesh(tmp_path, 3, ("--calls", "1")) as mesh, concurrent.futures.ThreadPoolExecutor(9) as pool:
        futures = [pool.submit(ran, mesh[0], f"{gate.script}print({n}); open('a', 'w').write('é{n}')", stdin="x",
                               timeout_s="60") for n in range(9)]
        mesh.wait(lambda: all(calls(node, "running") for node in mesh), "each node runs one", 60)
        gate.open(*mesh)
        results = [future.result() for future in futures]
        assert [result["output"] for result in results] == [f"{n}\n" for n in range(9)]
        assert [result["files"] for result in results] == [[{"filename": "a", "content": f"é{n}"}] for n in range(9)]
        shares = [calls(node, "total") for node in mesh]
        assert sum(shares) == 9 and min(shares) > 0, shares


def test_a_node_that_dies_loses_no_script(tmp_path: Path) -> None:
    gate = Gate()
    with Mesh(tmp_path, 2, ("--calls", "1")) as mesh, concurrent.futures.ThreadPoolExecutor(2) as pool:
        first = pool.submit(ran, mesh[0], gate.script + "print(1)", timeout_s="60")
        mesh[0].wait_until(lambda: calls(mesh[0], "running"), "one runs here")
        second = pool.submit(ran, mesh[0], gate.script + "print(2)", timeout_s="60")
        mesh[0].wait_until(lambda: calls(mesh[1], "running"), "the other one at the peer")
        mesh[1].kill()
        gate.open(mesh[0])
        assert (first.result()["output"], second.result()["output"]) == ("1\n", "2\n")
        assert calls(mesh[0], "total") == 2


def test_what_a_node_ran_for_a_dead_one_is_stopped(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2, ("--calls", "1")) as mesh, concurrent.futures.ThreadPoolExecutor(2) as pool:
        futures = [pool.submit(ran, mesh[0], Gate().script, timeout_s="60") for _ in range(2)]
        mesh[0].wait_until(lambda: calls(mesh[1], "running"), "one runs at the peer")
        mesh[0].kill()
        mesh[1].wait_until(lambda: not calls(mesh[1], "running"), "nobody waits for it", timeout=45)
        assert all(future.exception() for future in futures)
