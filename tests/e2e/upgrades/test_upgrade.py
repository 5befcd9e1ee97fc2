"""Earlier releases and this one: their nodes in one mesh, and a data folder that both have had."""

import json
from typing import NamedTuple

import pytest
import released
import zips
from data_folders import assert_kept
from gate import Gate
from mesh import Member, Mesh, differences
from node import PROGRAM, Node

pytestmark = pytest.mark.ci

SINCE_0_3 = released.ALL[released.ALL.index(released.LATEST):]
SINCE_0_7 = released.ALL[released.ALL.index(released.V0_7):]
MODULES, TESTS = 16, 2
GRADED = {"ana/calc.py": "def add(a, b):\n    return a + b\n"}
GIVEN = {"tests/test_calc.py": "import calc\n\n\ndef test_add():\n    assert calc.add(2, 3) == 5\n"}
MIXED = {
    **zips.project("good", test_a=zips.passing(3), test_b="def test_b():\n    print('from b')\n"),
    **zips.project("bad", test_a="import pytest\n\n\ndef test_fails():\n    assert 1 == 2\n\n\n"
                                 "def test_skipped():\n    pytest.skip('why not')\n",
                   test_broken="def test_broken(:\n"),
    "empty/readme.txt": "nothing to see\n",
}


@pytest.fixture(scope="module", params=released.cases(released.COMMIT, released.PREVIOUS, *SINCE_0_3[:-1]))
def release(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture(scope="module")
def old_program(release: str) -> str:
    try:
        made = released.program(release)
    except released.NoHistory as why:
        pytest.skip(str(why))
    return made


def steady(number: int) -> bytes:
    """Some seconds of work; a name of its own, so that each project is got ready anew."""
    return zips.of_files(zips.project(f"steady-{number}", **{f"test_{n}": zips.sleeping(0.3, TESTS)
                                                             for n in range(MODULES)}))


def read_all(node: Node, id: str) -> dict:
    """All that a finished evaluation's routes say."""
    document = node.evaluation(id)
    logs = {f"{project}/{module}": node.get(f"/evaluation/{id}/logs/{project}/{module}").body
            for project, modules in document["module_results"].items() for module in modules}
    return {"document": document, "tests": list(node.tests(id)), "logs": logs, "stats": node.get_json("/stats")}


class Past(NamedTuple):
    """What a node of an earlier release has left, killed in the middle of its work."""
    node: Node
    done: str
    said: dict  # about it
    periods: list  # of its timeline
    half: str
    body: bytes


@pytest.fixture(scope="module")
def past(release: str, old_program: str, tmp_path_factory: pytest.TempPathFactory) -> Past:
    with Node(tmp_path_factory.mktemp("old"), "--slots", "2", program=old_program) as node:
        done = node.submit(zips.of_files(MIXED))
        node.wait_done(done)
        said, body = read_all(node, done), steady(9)
        periods = node.get_json(f"/evaluation/{done}/timeline")["periods"] if release in SINCE_0_7 else []
        half = node.submit(body, headers={"Idempotency-Key": "half"})
        node.wait_until(lambda: node.evaluation(half)["executed"] > 0, "work has begun")
        node.kill()
    return Past(node, done, said, periods, half, body)


# ---- data folders ----

def test_a_data_folder_opens_whole(release: str, past: Past) -> None:
    """What was finished reads the same; what was not is finished."""
    with past.node as node:
        node.program = PROGRAM
        node.start()
        assert_kept({**past.said, "stats": {}}, read_all(node, past.done))
        assert [row["verdict"] for row in node.get_json("/evaluation")["items"] if row["id"] == past.done] == ["failed"]
        timeline = node.get_json(f"/evaluation/{past.done}/timeline")
        assert timeline["knows_redone"] == (release in SINCE_0_3)
        assert timeline["periods"] == past.periods and bool(past.periods) == (release in SINCE_0_7)
        assert sum(map(len, timeline["nodes"].values())) + timeline["untimed"] == 4
        assert node.submit(past.body, headers={"Idempotency-Key": "half"}) == past.half
        document = node.wait_done(past.half)
        assert (document["status"], document["executed"]) == ("done", MODULES)
        assert len(list(node.tests(past.half))) == MODULES * TESTS
        assert node.get_json("/stats")["all"]["evaluations"] == past.said["stats"]["all"]["evaluations"] + 1


# ---- a mesh ----

def graded(node: Node) -> str:
    """What only this release keeps whole: strict mode, here with tests that an instructor gave along."""
    fields = [("options", None, "application/json", json.dumps({"layout": "class", "strict": True}).encode()),
              ("tests", "tests.zip", "application/zip", zips.of_files(GIVEN))]
    return node.submit(zips.of_files(GRADED), fields=fields)


def results(document: dict | None) -> dict | None:
    """What both releases say of an evaluation that is over, in the same words."""
    if document is None or document["status"] != "done":
        return None
    info = document["_run_info"]
    return {"modules": document["module_results"], "executed": document["executed"], "nota": info["nota"]}


def check_steady(mesh: Mesh, id: str) -> None:
    """Over on all nodes, which say the same; each module counts once, and its tests can be read."""
    said = mesh.wait(lambda: (all(found := [results(node.try_json(f"/evaluation/{id}")) for node in mesh.nodes])
                              and found), f"evaluation {id} done everywhere", 120)
    by_release = {node.program: one for node, one in zip(mesh.nodes, said)}
    assert all(one == by_release[node.program] for node, one in zip(mesh.nodes, said)), differences(said)
    assert_kept(said[0], said[-1])  # The last node has this release, which may add fields.
    (rows,) = said[0]["modules"].values()
    assert len(rows) == said[0]["executed"] == MODULES and said[0]["nota"] == 20
    assert all((row["passed"], row["failed"], row["errors"]) == (TESTS, 0, 0) for row in rows.values()), rows
    for node in mesh.nodes:
        assert len(list(node.tests(id))) == MODULES * TESTS, node


def lead_and_die(mesh: Mesh, node: Member, number: int) -> str:
    """An evaluation whose leader is killed while it runs, and comes back."""
    id = node.submit(steady(number))
    mesh.wait(lambda: (node.try_json(f"/evaluation/{id}") or {}).get("executed", 0) > 0, "work has begun", 60)
    node.kill()
    node.restart()
    return id


@pytest.mark.parametrize("release", [pytest.param(released.COMMIT, id="first"),
                                     *released.cases(released.PREVIOUS, *SINCE_0_3[:-1])], indirect=True)
def test_an_old_leader_gives_work_to_a_new_node(old_program: str, past: Past, tmp_path: str) -> None:
    """The leader's only slot is held, so the other node has to run the other modules."""
    gate = Gate()
    files = zips.project("held", **{f"test_{number}": gate.module for number in range(4)})
    with Mesh(tmp_path, 2, ["--slots", "1"], start=False) as mesh:
        old, new = mesh.nodes
        old.program = old_program
        mesh.take_environments(past.node).start()
        gate.open(new)
        id = old.submit(zips.of_files(files))
        mesh.wait(lambda: old.evaluation(id)["executed"] > 0, "a result of the new node", 120)
        gate.open(old)
        rows = old.wait_done(id)["module_results"]["held"].values()
        assert [row["outcome"] for row in rows] == ["passed"] * 4 and new.address in [row["node"] for row in rows]


def check_newer_features(mesh: Mesh, old: list[Member], new: list[Member], steady_id: str) -> str:
    """Beside releases without strict mode and adjusted marks. Returns an evaluation that only the new nodes have."""
    assert b"runs an earlier release" in new[0].get(f"/evaluation/{steady_id}").body
    only_new = graded(new[0])
    document = mesh.wait_same(only_new, among=new)
    assert document["projects"]["ana"]["nota"] == 20
    assert [node.get(f"/evaluation/{only_new}").status for node in old] == [404, 404]
    refused = new[0].request("PUT", f"/evaluation/{only_new}/marks/ana", b'{"mark": 18, "comment": "why"}')
    assert refused.status == 503 and any(node.address in refused.json()["detail"] for node in old), refused
    return only_new


def test_a_mesh_is_upgraded_node_by_node(release: str, old_program: str, past: Past, tmp_path: str) -> None:
    """Two nodes of each release share their work while each of the four is killed once; then the old
    ones are replaced, and everything is everywhere."""
    with Mesh(tmp_path, 4, ["--slots", "2"], start=False) as mesh:
        old, new = mesh.nodes[:2], mesh.nodes[2:]
        for node in old:
            node.program = old_program
        mesh.take_environments(past.node).start()
        ids = [lead_and_die(mesh, node, number) for number, node in enumerate(mesh.nodes)]
        for id in ids:
            check_steady(mesh, id)
        mesh.wait_agree()
        if release in SINCE_0_3:
            of_class = graded(new[0])
            assert [node.wait_done(of_class)["projects"]["ana"]["nota"] for node in new] == [20, 20]
            mesh.wait(lambda: all(results(node.try_json(f"/evaluation/{of_class}")) for node in old), "the class", 60)
        else:
            of_class = check_newer_features(mesh, old, new, ids[2])
        for node in old:
            node.stop()
            node.program = new[0].program
            node.restart()
        for id in [*ids, of_class]:
            mesh.wait_same(id)
        for id in ids:
            check_steady(mesh, id)
