"""Nodes are replaced by new ones with empty data folders, and sources, outputs and details remain."""

import csv
import io
import json
import os
import shutil
import subprocess
from pathlib import Path

import damage
import pytest
import zips
from course import mesh_with_tokens
from data_folders import read
from mesh import Mesh
from node import ROOT, Node, environment

pytestmark = pytest.mark.ci

WAIT_S = 180


def a_class(size: int = 2) -> bytes:
    return zips.of_files({f"s{n}/test_a.py": f"def test_a():\n    print('said by {n}')\n    assert {n} == 0\n"
                          for n in range(size)})


def files(node: Node) -> set[str]:
    """Its sources and details. Reading them over HTTP would copy them."""
    return {name for _, _, names in os.walk(os.path.join(node.data, "blobs")) for name in names
            if name.endswith((".zst", ".jsonl", ".log"))}


def gauge(node: Node, name: str) -> float:
    lines = node.get("/metrics").body.decode().splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith(f"testmesh_evaluations_{name} "))


def cli(node: Node, *words: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([node.program, *words, "--node", f"http://{node.address}"], env=environment(),
                          capture_output=True, text=True, timeout=WAIT_S, check=False)


def wait_repaired(mesh: Mesh) -> None:
    mesh.wait_agree()
    mesh.wait(lambda: not any(gauge(node, "unconfirmed") + gauge(node, "underreplicated") for node in mesh.alive()),
              "the copies to be restored", WAIT_S)


def views(node: Node, id: str) -> dict[str, bytes]:
    paths = ("results.csv?tests=1", "tests", "logs/s1/test_a.py", "sources/s1", "feedback.txt?project=s1")
    answers = {path: node.get(f"/evaluation/{id}/{path}") for path in paths}
    assert {path: answer.status for path, answer in answers.items()} == dict.fromkeys(paths, 200)
    return {path: answer.body for path, answer in answers.items()}


def test_a_leaving_node_hands_its_files_over(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2, ["--slots", "1", "--allow-single"], start=False) as mesh:
        old, new = mesh.nodes
        mesh.start(old)
        id = old.submit(a_class())
        old.wait_done(id)
        before = views(old, id)
        mesh.start(new)
        assert old.stop() == 0
        assert views(new, id) == before

        new.stop()
        for folder in ("blobs", "log"):  # small files are in the log, too
            shutil.rmtree(os.path.join(old.data, folder))
        old.restart()
        check_missing_details(old, id)


def check_missing_details(node: Node, id: str) -> None:
    note = "the details of some tests are not available"
    for path, words in (("results.csv?tests=1", note), ("moodle.csv?force=1", note),
                        ("gradescope.json?project=s1", note), ("junit.xml", "on no reachable node"),
                        ("feedback.txt?project=s1", "not available"), ("tests", '"missing":[{'),
                        ("matrix", '"waiting":2')):
        answer = node.get(f"/evaluation/{id}/{path}")
        assert answer.status == 200 and words in answer.body.decode(), (path, answer)
        assert int(answer.headers["missing-details"]) > 0, path
    rows = list(csv.DictReader(io.StringIO(node.get(f"/evaluation/{id}/results.csv").body.decode())))
    assert [note in row["message"] for row in rows] == [False, False]
    for command in (("tests", id), ("export", id, "--tests")):
        assert "details of some tests are missing" in cli(node, *command).stderr, command


@pytest.mark.parametrize("how", [pytest.param("leave", marks=pytest.mark.soak), "kill"])
@pytest.mark.parametrize("size", [pytest.param(3, marks=pytest.mark.soak), 4])
def test_every_node_is_replaced(tmp_path: Path, how: str, size: int) -> None:
    with Mesh(tmp_path, 2 * size, ["--slots", "1"], start=False) as mesh:
        old, new = mesh.nodes[:size], mesh.nodes[size:]
        mesh.start(*old)
        id = old[0].submit(a_class(12))
        mesh.wait_same(id)
        before = views(old[0], id)
        for going, coming in zip(old, new, strict=True):
            if how == "leave":
                mesh.start(coming)
                assert cli(going, "leave", "--data", going.data).returncode == 0
                going.process.expect_end(WAIT_S)
            else:
                wait_repaired(mesh)
                going.kill()
                mesh.start(coming)
        wait_repaired(mesh)
        stored = [files(node) for node in new]
        assert all(sum(name in one for one in stored) >= 3 for name in set().union(*stored))
        assert views(new[0], id) == before
        again = new[1].request("POST", f"/evaluation/{id}/rerun")
        assert mesh.wait_same(again.json()["id"])["status"] == "done"


def sources(node: Node) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in Path(node.data).glob("blobs/??/*.zst")}


@pytest.mark.soak
def test_the_copies_of_a_leaving_node_are_hashed(tmp_path: Path) -> None:
    with Mesh(tmp_path, 3, ["--slots", "1"]) as mesh:
        *leaving, last = mesh.nodes
        mesh.wait_same(damage.grade(last))
        wait_repaired(mesh)
        sound = sources(last)
        for path, way in zip(sound, damage.WAYS.values(), strict=True):
            way(path)
        for node in leaving:
            done = cli(node, "leave", "--data", node.data)
            assert done.returncode == 0 and "have verified their copies" in done.stdout, done
            assert " of 1 evaluations" in done.stderr
        for node in leaving:
            node.process.expect_end(WAIT_S)
        assert sources(last) == sound
        left = cli(last, "leave", "--data", last.data)
        assert left.returncode != 0 and "keep its data folder" in left.stderr
        last.process.expect_end(WAIT_S)


def test_the_files_of_an_old_release_are_found_and_copied(tmp_path: Path) -> None:
    """0.3.0 chose the nodes for an evaluation by another hash, which matters in a mesh of more than four."""
    with mesh_with_tokens(tmp_path, 5, "--slots", "1") as mesh:
        old = mesh[0]
        folder = Path(old.data).parent
        folder.mkdir(exist_ok=True)
        archive = Path(ROOT, "tests", "e2e", "upgrades", "data", "format-5.tar.xz")
        subprocess.run(["tar", "--no-same-owner", "-xf", archive], cwd=folder, check=True)
        paths = list(json.loads((folder / "responses.json").read_text()))
        paths = [path for path in paths if "/logs/" in path or "/code/" in path or path.endswith("/tests")]
        stored = files(old)
        assert len(paths) >= 3 and stored
        mesh.start(old)
        before = [read(old, path) for path in paths]
        mesh.start()
        assert old.stop() == 0
        assert all(sum(name in files(node) for node in mesh.alive()) >= 3 for name in stored)
        for node in mesh.alive():
            assert [read(node, path) for path in paths] == before


@pytest.mark.soak
def test_too_few_copies_are_shown(tmp_path: Path) -> None:
    with Mesh(tmp_path, 4, ["--slots", "1"], start=False) as mesh:
        first, second, third, spare = mesh.nodes
        mesh.start(first, second, third)
        id = first.submit(a_class())
        mesh.wait_same(id)

        def warnings(node: Node) -> list[str]:
            return [line for line in json.loads(cli(node, "mesh", "--json").stdout)["warnings"] if "copies" in line]

        third.kill()
        wanted = {f"node-{n} has files of 1 upload with too few copies: {id}" for n in (0, 1)}
        mesh.wait(lambda: set(warnings(first)) == wanted, "the warnings", WAIT_S)
        assert gauge(first, "underreplicated") == 1
        mesh.start(spare)
        wait_repaired(mesh)
        assert files(spare) == files(first)
        mesh.wait(lambda: not warnings(spare) + warnings(first), "the warnings to end", WAIT_S)


@pytest.mark.soak
@pytest.mark.parametrize("spares", [0, 2])
def test_two_of_three_replicas_leave(tmp_path: Path, spares: int) -> None:
    with Mesh(tmp_path, 3 + spares, ["--slots", "1"], start=False) as mesh:
        mesh.start(*mesh.nodes[:3])
        id = mesh[0].submit(zips.of_files({f"p{n}/test_a.py": zips.sleeping(1) for n in range(20)}))
        mesh.start(*mesh.nodes[3:])
        for node in mesh.nodes[:2]:
            assert cli(node, "leave", "--data", node.data).returncode == 0
        for node in mesh.nodes[:2]:
            node.process.expect_end(WAIT_S)
        document = mesh.wait_same(id)
        assert (document["status"], document["executed"]) == ("done", 20)
        assert "degraded" not in document


def test_a_node_that_has_evicted_newer_files_takes_copies_of_classes(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2, ["--slots", "1"], start=False) as mesh:
        first, late = mesh.nodes
        mesh.start(first)
        tests = zips.of_files({"test_given.py": zips.passing(1)})
        first.wait_done(first.submit(a_class(), fields=[("tests", "tests.zip", "application/zip", tests)]))
        Path(late.data).mkdir(mode=0o700, parents=True, exist_ok=True)
        Path(late.data, "EVICTED").touch()
        mesh.start(late)
        mesh.wait(lambda: files(late) == files(first) != set(), "the files to be copied", 60)


def test_what_has_expired_on_one_node(tmp_path: Path) -> None:
    """Its files are not restored there, and a new node without --keep gets all of the evaluation."""
    with Mesh(tmp_path, 3, ["--slots", "1"], start=False) as mesh:
        keeping, forgetting, new = mesh.nodes
        forgetting.options = [*forgetting.options, "--keep", "15s"]
        mesh.start(keeping, forgetting)
        id = keeping.submit(a_class())
        mesh.wait_same(id)
        before = views(keeping, id)
        mesh.wait(lambda: not files(forgetting), "the files to expire", WAIT_S)
        keeping.kill()
        keeping.restart()  # so that it offers its files again
        wait_repaired(mesh)
        assert not files(forgetting)
        mesh.wait(lambda: forgetting.get(f"/evaluation/{id}").status == 404, "the result to expire", WAIT_S)
        mesh.start(new)
        assert keeping.stop() == 0
        assert views(new, id) == before
        assert not files(forgetting)
