"""A node and a mesh are saved while they work, and made anew from that."""

import json
import os
import subprocess
from pathlib import Path

import pytest
import zips
from mesh import Mesh
from node import PROGRAM, Node, environment

pytestmark = pytest.mark.ci


def command(*words: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([PROGRAM, *words], capture_output=True, text=True, check=False, env=environment())


def save(node: Node, folder: Path) -> str:
    done = command("backup", "--data", node.data, str(folder))
    assert done.returncode == 0, done
    return done.stdout


def new_files(said: str) -> int:
    return int(said.split(" new files")[0].split()[-1])


def a_class(seconds: float = 0) -> bytes:
    return zips.of_files({**zips.project("ada", test_a=zips.sleeping(seconds, 2)),
                          **zips.project("alan", test_b=zips.passing(3))})


def test_a_mesh_from_its_backup(tmp_path: Path) -> None:
    """All nodes are saved to one folder while modules run; a new node goes on with that, and tells a newer one."""
    folder = tmp_path / "backup"
    with Mesh(tmp_path / "old", 2, ["--slots", "2"]) as mesh:
        first, second = mesh.nodes
        done = first.submit(a_class())
        mesh.wait_same(done, 120)
        assert second.request("PUT", f"/evaluation/{done}/marks/ada", b'{"mark": 18, "comment": "why"}').status == 200
        criteria = b'{"criteria": [{"name": "tests", "max": 3}, {"name": "style", "max": 1}]}'
        assert second.request("PUT", f"/evaluation/{done}/criteria", criteria).status == 200
        assert second.request("PUT", f"/evaluation/{done}/points/alan", b'{"points": {"style": 0}}').status == 200
        first.wait_until(lambda: [project.get("mark") for project in first.evaluation(done)["projects"].values()]
                         == [18, 15], "the adjustment and the points to come")
        before = first.evaluation(done)
        mesh.wait(lambda: ": 0 new files" in save(first, folder), "once more costs nothing", 30)
        running = second.submit(a_class(4), name="next.zip")
        second.wait_until(lambda: second.evaluation(running)["executing"] > 0, "a module to run")
        for node in mesh.nodes:
            assert save(node, folder).startswith("saved ")
        assert not list(folder.rglob("*.sealed")) and not list(folder.rglob("node.*.json"))
    new = tmp_path / "new"
    restored = command("restore", "--data", str(new / "data"), str(folder))
    assert restored.returncode == 0 and restored.stdout.startswith("restored "), restored
    with Node(new, "--allow-single") as node:
        after = node.evaluation(done)
        for key in ("status", "projects", "_run_info"):
            assert after[key] == before[key]
        assert list(node.tests(done)), "details of tests are there"
        assert node.get_json("/stats")["all"]["passed"] >= 5
        assert node.wait_done(running)["_run_info"]["nota"] == 20
        again = node.request("POST", f"/evaluation/{done}/rerun")
        assert again.status == 202 and node.wait_done(again.json()["id"])["_run_info"]["nota"] == 20
        with Node(tmp_path / "newer", "--join", node.address) as newer:
            newer.wait_until(lambda: newer.get(f"/evaluation/{done}").status == 200, "the result to come")


def test_a_saved_result_outlasts_its_expiry(tmp_path: Path) -> None:
    folder = tmp_path / "backup"
    with Node(tmp_path / "old", is_warm=True) as node:
        before = node.wait_done(node.submit(a_class()))
    save(node, folder)
    with Node(tmp_path / "old", "--keep", "1s") as node:
        node.wait_until(lambda: "eval_let_go" in node.tail(), "the result to expire")
    save(node, folder)
    assert command("restore", "--data", str(tmp_path / "new/data"), str(folder)).returncode == 0
    with Node(tmp_path / "new", is_warm=True) as node:
        assert node.evaluation(before["id"])["projects"] == before["projects"]


def test_what_is_refused(tmp_path: Path) -> None:
    with Node(tmp_path / "a", is_warm=True) as node:
        nothing = command("backup", "--data", str(tmp_path), str(tmp_path / "b"))
        assert nothing.returncode == 4 and "not the data folder" in nothing.stderr
        save(node, tmp_path / "b")
        there = command("restore", "--data", node.data, str(tmp_path / "b"))
        assert there.returncode == 4 and "has the data of a node" in there.stderr
        none = command("restore", "--data", str(tmp_path / "c"), str(tmp_path / "a"))
        assert none.returncode == 4 and "no backup" in none.stderr
        stated = json.loads((tmp_path / "b" / "backup.json").read_text())["format"]
        assert f"data format {stated}\n" in command("--version").stdout  # or an earlier release restores a part
        (tmp_path / "b" / "backup.json").write_text(json.dumps({"format": stated + 1}))
        later = command("restore", "--data", str(tmp_path / "c"), str(tmp_path / "b"))
        assert later.returncode == 4 and "later release" in later.stderr
        assert not os.path.exists(tmp_path / "c")


@pytest.mark.soak
def test_restored_runs_without_their_secret_end(tmp_path):
    """Takes ten minutes."""
    data = zips.of_files({"vault/test_a.py": "import time\ndef test_a(): time.sleep(200)"})
    secret = b'{"PW": "sesame12"}'
    with Node(tmp_path / "old", "--slots", "2", is_warm=True) as node:
        cancelled, left = (node.submit(data, fields=[("env", None, None, secret)]) for _ in range(2))
        node.wait_until(lambda: node.evaluation(left)["executing"], "the test runs")
        save(node, tmp_path / "saved")
        node.kill()
    assert command("restore", "--data", str(tmp_path / "new/data"), str(tmp_path / "saved")).returncode == 0
    with Node(tmp_path / "new", "--allow-single") as node:
        node.wait_until(lambda: node.evaluation(left).get("step") == "waiting for replicas", "the reason")
        node.request("DELETE", f"/evaluation/{cancelled}")
        assert node.wait_done(cancelled)["status"] == "cancelled"
        assert node.evaluation(left)["wait"]["code"] == "awaits-replicas"
        document = node.wait_done(left, 700)
        assert document["projects"]["vault"]["nota"] is None and "not saved in a backup" in str(document)
