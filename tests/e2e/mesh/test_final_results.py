"""A result that a majority has committed stays, and every other result says what it is."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import zips
from course import STAFF, Course, mesh_with_tokens
from data_folders import WITH_ITS_PYTHON, unpack
from described import check, described
from gate import Gate
from mesh import AGREE_S, Mesh
from node import PROGRAM, Node, environment

pytestmark = pytest.mark.ci

COINS = ("import os, pytest\n@pytest.mark.parametrize('n', range(48))\n"
         "def test_coin(n):\n    if os.urandom(1)[0] % 2:\n        pytest.skip()\n")
REPLACED = "provisional and may be replaced"
KEY = {"Idempotency-Key": "once"}


def coins(script: str = "") -> bytes:
    """Returns a project of which no two runs have the same outcomes."""
    return zips.of_files(zips.project("coin", test_coin=f"{COINS}def test_wait():\n    exec({script!r})\n"))


def outcomes(node: Node, id: str) -> list[str]:
    found = [test["outcome"] for test in node.tests(id)]
    assert len(found) == 49
    return found


def kinds(node: Node, id: str) -> list[str]:
    document = node.evaluation(id)
    check(described(), {"$ref": "#/Evaluation"}, document)
    found = [warning["kind"] for warning in document["warnings"] if warning["kind"] != "stale"]
    assert ("provisional" in found) == ("degraded" in document)
    return found


def client(node: Node, *words: str) -> str:
    env = {**environment(), "TESTMESH_NODE": node.address, "TESTMESH_DATA": node.data}
    done = subprocess.run([PROGRAM, *words], env=env, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode in (0, 1), done
    return done.stdout + done.stderr


def result_files(node: Node, id: str) -> list[Path]:
    return list(Path(node.data).glob(f"evals/2*/{id}.*.json"))


def lose_result(node: Node, id: str) -> None:
    """The stopped node loses a result, and its operator acknowledges that."""
    node.start().stop()  # The start removes the result from the log.
    [file] = result_files(node, id)
    file.unlink()
    client(node.start(), "acknowledge", "all")
    node.stop()


class Committed:
    """Nodes 0 and 1 have committed a result that node 2 does not know. All are down."""

    def __init__(self, mesh: Mesh) -> None:
        self.mesh, self.gate = mesh, Gate()
        self.id = mesh[0].submit(coins(self.gate.script))
        self.earlier = Path(mesh.folder, "earlier")  # the folder of node 1 before the end
        mesh[2].kill()
        mesh[1].kill()
        subprocess.run(["cp", "-a", mesh[1].data, self.earlier], check=True)
        self.finish(0, 1)
        self.outcomes = outcomes(mesh[0], self.id)
        assert kinds(mesh[0], self.id) == []
        mesh.wait(lambda: result_files(mesh[1], self.id), "the file of the result", AGREE_S)
        mesh.kill_all()

    def finish(self, *numbers: int) -> None:
        self.mesh.start(*(self.mesh[number] for number in numbers))
        self.gate.open(*self.mesh.alive())
        assert all(node.wait_done(self.id)["status"] == "done" for node in self.mesh.alive())

    def check_that_it_stays(self, warnings: list[str]) -> None:
        assert outcomes(self.mesh[2], self.id) != self.outcomes
        self.mesh.start()
        for node in self.mesh.nodes:
            node.wait_until(lambda node=node: kinds(node, self.id) == warnings, "the results to meet", AGREE_S)
            assert outcomes(node, self.id) == self.outcomes


@pytest.mark.soak
def test_a_minority_says_so_and_gives_way(tmp_path: Path) -> None:
    with Mesh(tmp_path, 3) as mesh:
        committed = Committed(mesh)
        committed.finish(2)
        assert kinds(mesh[2], committed.id) == ["provisional"]
        assert REPLACED in client(mesh[2], "show", committed.id)
        exports = [f"/evaluation/{committed.id}/{name}"
                   for name in ("results.csv", "junit.xml", "moodle.csv?force=1", "gradescope.json?project=coin")]
        assert [path for path in exports if REPLACED.encode() in mesh[2].get(path).body] == exports
        committed.check_that_it_stays([])
        assert [path for path in exports if REPLACED.encode() in mesh[2].get(path).body] == []


@pytest.mark.soak
def test_after_a_rollback_the_first_result_stays_with_a_warning(tmp_path: Path) -> None:
    with Mesh(tmp_path, 3) as mesh:
        committed = Committed(mesh)
        shutil.rmtree(mesh[1].data)
        committed.earlier.rename(mesh[1].data)
        committed.finish(1, 2)
        committed.check_that_it_stays(["two-results"])


@pytest.mark.soak
def test_a_node_never_votes_on_a_result_that_it_has_lost(tmp_path: Path) -> None:
    with Mesh(tmp_path, 3) as mesh:
        mesh.wait_same(mesh[0].submit(coins()))  # An empty node would wait for the others.
        committed = Committed(mesh)
        lose_result(mesh[1], committed.id)
        committed.finish(1, 2)
        assert kinds(mesh[2], committed.id) == ["provisional"]
        committed.check_that_it_stays([])


def test_the_key_of_a_lost_result_gets_another_id(own_node: Node) -> None:
    upload = coins()
    first = own_node.submit(upload, headers=KEY)
    own_node.wait_until(lambda: result_files(own_node, first), "the file of the result")
    own_node.stop()
    lose_result(own_node, first)
    second = own_node.start().submit(upload, headers=KEY)
    assert second != first and own_node.wait_done(second)["warnings"] == []


def start_stored(mesh: Mesh, case: str) -> Any:
    """Starts the nodes on the data folders that a mesh of 0.3.0 had when it was killed. Returns its responses."""
    stored = unpack(f"cases/format-5-{case}", Path(mesh.folder))
    for node in mesh.nodes:
        node.env = WITH_ITS_PYTHON
    mesh.start()
    return stored


def provisional_rows(course: Course) -> list[str]:
    rows = course.ask("GET", f"/evaluation/{course.id}/results.csv").body.decode().splitlines()
    return [row.partition(",")[0] for row in rows if REPLACED in row]


def mark_cy_alone(mesh: Mesh, gate: Gate) -> Course:
    """Node 1 dies while the attempt of Cy runs."""
    course = Course.create(mesh.start()[0], STAFF, {"test_a.py": "def test_a():\n    import work\n"}, "Ana\nCy\n")
    course.hand_in("Ana", {"work.py": "pass\n"})
    course.wait_marked()
    assert course.send("Cy", {"work.py": gate.script}).status == 202
    mesh[1].kill()
    gate.open(mesh[0])
    assert course.wait_marked() == {"Ana": 20, "Cy": 20}
    return course


def wait_confirmed(mesh: Mesh, course: Course, gate: Gate, *other_warnings: str) -> None:
    gate.open(*mesh.nodes)

    def is_confirmed() -> bool:
        assert course.students()["Cy"]["mark"] == 20
        return not provisional_rows(course) and course.read()["warnings"] == list(other_warnings)

    mesh.wait(is_confirmed, "a result that is not provisional", AGREE_S)
    assert REPLACED not in str(course.get("/attempts", "Cy"))


@pytest.mark.soak
def test_an_assignment_names_the_provisional_marks_and_marks_them_again(tmp_path: Path) -> None:
    gate = Gate()
    with mesh_with_tokens(tmp_path, 2) as mesh:
        course = mark_cy_alone(mesh, gate)
        assert [why.rpartition(": ")[2] for why in course.read()["warnings"] if REPLACED in why] == ["Cy"]
        assert provisional_rows(course) == ["Cy"]
        assert REPLACED in str(course.get("/attempts", "Cy")) and REPLACED not in str(course.get("/attempts", "Ana"))
        wait_confirmed(mesh.start(), course, gate)


def test_a_retry_counts_the_replicas_that_have_returned(tmp_path: Path) -> None:
    gate = Gate()
    upload = zips.of_files(zips.project("held", test_a=gate.module))
    with Mesh(tmp_path, 2) as mesh:
        id = mesh[0].submit(upload, headers=KEY)
        mesh.wait(lambda: mesh[0].evaluation(id)["status"] == "running", "a plan of the first leader", AGREE_S)
        mesh[1].kill()
        gate.open(mesh[0])
        assert mesh[0].wait_done(id)["degraded"]
        mesh.start().totals()
        receipts = [node.post_zip(upload, headers=KEY).json() for node in mesh.nodes]
        assert [(each["id"], each["replicas"]) for each in receipts] == [(id, 2)] * 2


@pytest.mark.soak
def test_a_stored_provisional_mark_is_marked_again_on_request(tmp_path: Path) -> None:
    """The archive has the outcome of mark_cy_alone()."""
    with mesh_with_tokens(tmp_path, 2) as mesh:
        stored = start_stored(mesh, "provisional")
        course, gate = Course(mesh[0], STAFF, stored["id"]), Gate(stored["gate"])
        gate.open(*mesh.nodes)
        course.hand_in("Ana", {"work.py": "pass  # gives the other attempt the time to run again\n"})
        course.wait_marked()
        assert course.students()["Cy"] == stored["Cy"] and provisional_rows(course) == ["Cy"]
        old_tests, = (why for why in course.read()["warnings"] if REPLACED not in why)
        assert "Send the tests again" in old_tests
        assert course.ask("POST", course.path + "/retry").status == 200
        wait_confirmed(mesh, course, gate, old_tests)


def own_row(node: Node) -> Any:
    nodes = node.get_json("/nodes")
    check(described(), {"$ref": "#/Nodes"}, nodes)
    return next(row for row in nodes["nodes"] if "counters" in row)


def submit_in_both_halves(mesh: Mesh, upload: bytes) -> list[tuple[str, list[str]]]:
    """Returns for each node the id that the key got, and the outcomes."""
    sides = []
    mesh.wait_same(mesh[0].submit(upload))  # An empty node would wait for the others.
    for side in mesh.nodes[:2], mesh.nodes[2:]:
        mesh.kill_all()
        id = mesh.start(*side).alive()[0].submit(upload, headers=KEY)
        sides += [(id, outcomes(node, node.wait_done(id)["id"])) for node in side]
    return sides


@pytest.mark.soak
def test_a_key_in_both_halves_has_two_evaluations_and_then_one_answer(tmp_path: Path) -> None:
    upload = coins()
    with Mesh(tmp_path, 4) as mesh:
        results = dict(submit_in_both_halves(mesh, upload))
        assert len(results) == 2
        mesh.start().totals()
        for node in mesh.nodes:
            assert {id: outcomes(node, id) for id in results} == results
            assert [kinds(node, id) for id in results] == [[], []]
            assert node.submit(upload, headers=KEY) == min(results, key=int)


@pytest.mark.soak
def test_stored_twins_of_an_attempt_warn_in_the_exports_of_all_nodes(tmp_path: Path) -> None:
    """Node 2 took twelve hand-ins while the others were paused, and refused them with 503. The others then took the
    same keys without it. Node 2 has cancelled its requests, so it lists no attempt at all."""
    with mesh_with_tokens(tmp_path, 3) as mesh:
        stored = start_stored(mesh, "twin-attempts")
        course = Course(mesh[0], STAFF, stored["id"])
        for course.node in mesh.nodes:
            mesh.wait(lambda: "two requests" in str(course.read()["warnings"]), "the warning", AGREE_S)
            assert "two-requests" in [each["kind"] for each in course.get(f"/evaluation/{course.id}")["warnings"]]


@pytest.mark.soak
def test_two_stored_requests_under_one_id_both_stay_with_a_warning(tmp_path: Path) -> None:
    """The archive has the outcome of submit_in_both_halves(), and its upload."""
    with Mesh(tmp_path, 4, start=False) as mesh:
        stored = start_stored(mesh, "two-requests")
        id, sides = stored["id"], stored["outcomes"]
        assert sides[0] != sides[2]
        assert mesh[0].submit((tmp_path / "upload.zip").read_bytes(), headers=KEY) == id
        mesh.wait(lambda: all(kinds(node, id) == ["two-requests"] for node in mesh.nodes), "the warnings", AGREE_S)
        assert [outcomes(node, id) for node in mesh.nodes] == sides
        assert f"two requests under the id {id}" in client(mesh[0], "mesh")

        before = own_row(mesh[0])["counters"]["sync"]
        mesh.wait(lambda: own_row(mesh[0])["counters"]["sync"]["rounds"] >= before["rounds"] + 6, "rounds", AGREE_S)
        assert own_row(mesh[0])["counters"]["sync"]["reads"] <= before["reads"] + 2  # one may wait for each peer

        client(mesh[0], "rm", id)
        mesh.wait(lambda: all("conflicts" not in own_row(node) for node in mesh.nodes), "the deletion", AGREE_S)
