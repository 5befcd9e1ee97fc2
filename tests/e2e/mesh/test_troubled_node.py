"""A class works with the mesh while one node is frozen, alone, stopped, or has a disk that hangs."""

from __future__ import annotations

import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
import zips
from course import STAFF, Course, ask, mesh_with_tokens
from described import check, described
from gate import Gate
from mesh import AGREE_S, Mesh
from node import HANG_S, SANITIZED, Node, environment
from slow_disk import HANGS, SlowDisk

pytestmark = pytest.mark.ci
needs_preload = pytest.mark.skipif(SANITIZED, reason="ASan must be the first library, but another one is preloaded")

TESTS = {"test_fare.py": "import fare\ndef test_1(): assert fare.of(1) == 2\ndef test_2(): assert fare.of(2) == 4\n"}
RIGHT, WRONG = "def of(zones): return 2 * zones\n", "def of(zones): return 2\n"
STALE, ONE_COPY = "could not compare its data", "only one copy"
FROZEN_S = 13  # longer than a node waits for its replicas


def client(node: Node, *words: str) -> str:
    env = {**environment(), "TESTMESH_NODE": node.address, "TESTMESH_TOKEN": STAFF}
    done = subprocess.run([node.program, *words], env=env, capture_output=True, text=True, timeout=HANG_S, check=False)
    assert done.returncode == 0, done
    return done.stdout + done.stderr


def slow_down(node: Node) -> SlowDisk:
    """Call before the node starts."""
    disk = SlowDisk(Path(node.data).parent)
    node.env.update(disk.variables)
    return disk


def wait_for_marks(mesh: Mesh, course: Course, marks: dict[str, Any]) -> None:
    for course.node in mesh.talking():
        mesh.wait(lambda: course.wait_marked() == marks, f"the marks {marks}", AGREE_S)


@pytest.mark.soak
@needs_preload
def test_a_node_that_freezes_in_a_rush_cancels_no_receipt(tmp_path: Path) -> None:
    names, gate = [f"s{number}" for number in range(20)], Gate()
    with mesh_with_tokens(tmp_path, 3, "--slots", "1") as mesh, ThreadPoolExecutor(len(names)) as pool:
        disk = slow_down(mesh[2])
        course = Course.create(mesh.start()[0], STAFF, TESTS, "\n".join(names), attempts=1)
        disk.delay(100)
        sent = []
        for name in names:
            sent.append(pool.submit(course.hand_in, name, {"fare.py": gate.script + RIGHT}, Idempotency_Key="k"))
            time.sleep(0.05)
        mesh[2].pause()
        time.sleep(FROZEN_S)
        mesh[2].resume()
        disk.delay(0)
        assert {receipt.result()["number"] for receipt in sent} == {1}
        mesh.wait_agree()
        gate.open(*mesh.nodes)
        wait_for_marks(mesh, course, dict.fromkeys(names, 20))
        assert {len(course.get("/attempts", name)["history"]) for name in names} == {1}


@pytest.mark.soak
def test_a_hand_in_that_both_halves_accept_is_one_attempt(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 4) as mesh:
        course = Course.create(mesh.start()[0], STAFF, TESTS, "Ana", attempts=2)
        wait_for_marks(mesh, course, {"Ana": None})
        receipts = []
        for side in mesh.nodes[:2], mesh.nodes[2:]:
            mesh.kill_all()
            course.node = mesh.start(*side).alive()[0]
            receipts.append(course.hand_in("Ana", {"fare.py": RIGHT}, Idempotency_Key="k"))
            wait_for_marks(mesh, course, {"Ana": 20})
        first, second = receipts
        assert first["evaluation"] != second["evaluation"]
        mesh.start()
        for course.node in mesh.nodes:
            mesh.wait(lambda: all(course.ask("GET", f"/evaluation/{each['evaluation']}").status == 200
                                  for each in receipts) and not course.read()["warnings"], "both copies", AGREE_S)
            page = course.get("/attempts", "Ana")
            assert [each["received_at"] for each in page["history"]] == [first["received_at"]]
            assert page["attempts_left"] == 1
            assert course.hand_in("Ana", {"fare.py": RIGHT}, Idempotency_Key="k")["evaluation"] == first["evaluation"]
            assert course.send("Ana", {"fare.py": WRONG}, Idempotency_Key="k").status == 422
        ana = course.students()["Ana"]["id"]
        assert course.ask("PUT", f"{course.path}/students/{ana}", {"discard": 1}).status == 200
        wait_for_marks(mesh, course, {"Ana": None})


def test_a_node_warns_while_it_may_have_missed_work(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 3) as mesh:
        course = Course.create(mesh.start()[2], STAFF, TESTS, "Ana")
        course.hand_in("Ana", {"fare.py": WRONG})
        wait_for_marks(mesh, course, {"Ana": 10})

        def warnings() -> set[bool]:
            export = course.ask("GET", f"/evaluation/{course.id}/results.csv")
            texts = [client(mesh[2], "export", course.id), str(course.read()), str(course.get("/attempts", "Ana"))]
            return {"may-be-stale" in export.headers, *(STALE in text for text in texts)}

        mesh[0].pause()
        mesh.wait_agree()
        assert warnings() == {False}  # whatever two nodes store, one of them is in reach
        mesh[1].pause()
        mesh.wait(lambda: warnings() == {True}, "the warnings", AGREE_S)
        assert STALE in client(mesh[2], "mesh") and mesh[2].get("/readyz").status == 200
        mesh[1].resume()
        mesh.wait(lambda: warnings() == {False}, "the end of the warnings", AGREE_S)


@pytest.mark.soak
def test_a_minority_without_the_index_costs_nobody_a_mark(tmp_path: Path) -> None:
    gate = Gate()
    with Mesh(tmp_path, 3, ["--slots", "1"], start=False) as mesh:
        mesh[2].is_warm = False
        mesh[2].env = {"PIP_INDEX_URL": "http://127.0.0.1:9/simple", "PIP_RETRIES": "0"}
        id = mesh.start()[0].submit(zips.of_files(zips.project("held", test_a=gate.module)))
        mesh[0].pause()
        mesh[1].pause()
        mesh.wait(lambda: mesh[2].evaluation(id).get("step") == "waiting for replicas", "the held fault", 2 * HANG_S)
        check(described(), {"$ref": "#/Evaluation"}, mesh[2].evaluation(id))
        gate.open(*mesh.nodes)
        mesh[0].resume()
        mesh[1].resume()
        mesh.wait(lambda: not any("may-be-stale" in node.get("/readyz").headers for node in mesh.nodes), "", AGREE_S)
        document = mesh.wait_same(id)
        assert document["projects"]["held"]["nota"] == 20 and "degraded" not in document


@pytest.mark.soak
def test_a_node_whose_peer_was_stopped_says_that_it_has_the_only_copy(tmp_path: Path) -> None:
    (tmp_path / "project").mkdir()
    (tmp_path / "project" / "test_a.py").write_text("def test_a(): pass\n")
    with mesh_with_tokens(tmp_path, 2) as mesh:
        course = Course.create(mesh.start()[0], STAFF, TESTS, "Ana")
        assert "notes" not in course.hand_in("Ana", {"fare.py": WRONG}) and ONE_COPY not in client(mesh[0], "mesh")
        mesh[1].stop()
        mesh.wait_agree()
        receipt = course.hand_in("Ana", {"fare.py": RIGHT})
        check(described(), {"$ref": "#/Attempt"}, receipt)
        check(described(), {"$ref": "#/Nodes"}, ask(mesh[0], STAFF, "GET", "/nodes").json())
        assert ONE_COPY in receipt["notes"][0]
        assert ONE_COPY in course.ask("PUT", course.path, {"name": "Renamed"}).json()["notes"][0]
        assert ONE_COPY in client(mesh[0], "run", str(tmp_path / "project")) and ONE_COPY in client(mesh[0], "mesh")
        upload = zips.of_files(zips.project("waited", test_a="def test_a(): pass\n"))
        staff = {"Authorization": f"Bearer {STAFF}"}
        assert "one-copy" in mesh[0].post_zip(upload, query="?wait=60", headers=staff).headers
        wait_for_marks(mesh.start(), course, {"Ana": 20})
        assert course.read()["name"] == "Renamed"


@needs_preload
def test_the_peers_take_over_from_a_hung_disk(tmp_path: Path) -> None:
    gate = Gate()
    with Mesh(tmp_path, 3, ["--slots", "1"], start=False) as mesh:
        disk = slow_down(mesh[0])
        id = mesh.start()[0].submit(zips.of_files(zips.project("held", test_a=gate.module)))
        disk.delay(HANGS)
        try:
            gate.open(*mesh.nodes)
            assert mesh.wait_same(id, among=mesh.nodes[1:])["projects"]["held"]["nota"] == 20
            mesh.wait(lambda: mesh[0].tail().count("what=dead") == 2, "it has lost its peers", AGREE_S)
            refusal = mesh[0].get("/readyz")
            assert refusal.status == 503 and "a sync of this node's disk" in refusal.json()["detail"]
            assert "disk_hung" in mesh[0].tail()
        finally:
            disk.delay(0)
        mesh.wait(lambda: mesh.agree() and "may-be-stale" not in mesh[0].get("/readyz").headers, "its return", AGREE_S)
        assert mesh.wait_same(id)["projects"]["held"]["nota"] == 20 and mesh[0].get("/readyz").status == 200


@needs_preload
def test_retire_and_a_stop_wait_for_the_member_list_but_the_node_does_not(tmp_path: Path) -> None:
    with Mesh(tmp_path, 3, start=False) as mesh, ThreadPoolExecutor(1) as pool:
        node, disk = mesh[0], slow_down(mesh[0])
        peers = Path(mesh.start()[0].data, "peers.txt")
        operator = Path(node.data, "operator.token").read_text().strip()
        try:
            disk.delay(HANGS)
            mesh[1].kill()
            mesh[2].kill()
            mesh.wait_agree()
            retiring = pool.submit(ask, node, operator, "POST", "/retire", {"node": "node-1"})
            mesh.wait(lambda: "member_retired" in node.tail(), "the request arrives", AGREE_S)
            assert node.get("/healthz").status == 200 and not retiring.done()
            disk.delay(0)
            assert retiring.result().status == 200 and peers.read_text().count("retired") == 1

            disk.delay(HANGS)
            with pytest.raises(TimeoutError):
                node.request("POST", "/retire", '{"node": "node-2"}', {"Authorization": f"Bearer {operator}"}, 1)
            mesh.wait(lambda: node.tail().count("member_retired") == 2, "the request arrives", AGREE_S)
            node.process.terminate()
            with pytest.raises(subprocess.TimeoutExpired):
                node.process.wait(3)
        finally:
            disk.delay(0)
        assert node.process.wait(HANG_S) == 0 and peers.read_text().count("retired") == 2
