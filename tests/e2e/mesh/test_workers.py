"""Workers: nodes that only run tests. The rules of the mesh are tested in tests/unit/mesh_core and tests/sim."""
from __future__ import annotations

import fcntl
import os
import re
import subprocess
from pathlib import Path

import pytest
import zips
from mesh import Member, Mesh
from node import PROGRAM, Node, environment
from ports import free_ports
from workers import new_worker

pytestmark = pytest.mark.ci

PROJECT = zips.project("calc", test_a="def test_a():\n    print('from a')\n    assert 1 == 2\n", test_b=zips.passing(2))


def metric(node: Node, name: str) -> float:
    found = re.search(rf"^{name} (\S+)$", node.get("/metrics").body.decode(), re.M)
    assert found, name
    return float(found[1])


def command(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, *words], env=environment(), capture_output=True, text=True, timeout=120,
                          check=False)


def documents_of(worker: Member) -> str:
    """All that the worker's log of documents contains."""
    try:
        return "".join(path.read_text() for path in Path(worker.data).glob("*/*/*.jsonl"))
    except FileNotFoundError:  # compacted meanwhile
        return documents_of(worker)


@pytest.mark.parametrize(("words", "cause"), [
    (["--worker"], "--worker needs --join"),
    (["--worker", "--join", "127.0.0.1:1", "--no-tests"], "exclude each other"),
    (["--exit-when-idle", "5m"], "--exit-when-idle needs --worker"),
])
def test_options_that_make_no_sense_are_refused(words: list[str], cause: str, tmp_path: Path) -> None:
    done = command("node", "--data", str(tmp_path), *words)
    assert done.returncode == 4 and cause in done.stderr, done


def test_work_waits_for_a_worker_and_outlives_it(tmp_path: Path) -> None:
    with Mesh(tmp_path, 1, ["--no-tests"]) as mesh:
        full = mesh[0]
        id = full.submit(zips.of_files(PROJECT))
        full.wait_until(lambda: metric(full, "testmesh_queue_unfinished") == 1, "the project is queued")
        assert metric(full, "testmesh_queue_modules") == 1
        assert "no node has a slot" in command("mesh", "--node", full.home).stdout

        worker = new_worker(mesh, "--slots", "1").start()
        results = full.wait_done(id)["module_results"]["calc"]
        assert len(results) == 2 and metric(full, "testmesh_queue_unfinished") == 0
        assert {node["address"]: node["role"] for node in full.get_json("/nodes")["nodes"]} == {
            full.home: "full", worker.home: "worker"}
        assert re.search(rf"^{worker.home} .* worker, ", command("mesh", "--node", full.home).stdout, re.M)
        for refused in (worker.get(f"/evaluation/{id}"), worker.post_zip(zips.of_files(PROJECT)), worker.get("/")):
            assert refused.status == 403 and b"full node" in refused.body, refused

        worker.kill()
        assert [test["outcome"] for test in full.tests(id)] == ["failed", "passed", "passed"]
        assert b"from a" in full.get(f"/evaluation/{id}/logs/calc/tests/test_a.py").body
        # A dead full node would make it demand a second copy.
        assert full.post_zip(zips.of_files(PROJECT)).json()["replicas"] == 1
        assert not Path(full.data, "peers.txt").exists()


def test_a_worker_that_reaches_nobody_says_so_and_leaves_no_files(tmp_path: Path) -> None:
    abandoned, other = tmp_path / "testmesh-worker-killed", tmp_path / "testmesh-worker-not-ours"
    for folder, name in ((abandoned, "SCRATCH"), (other, "notes.txt")):
        folder.mkdir()
        (folder / name).write_text("")
    done = command("node", "--worker", "--data", str(tmp_path), "--listen", "127.0.0.1:0", "--python", "python3",
                   "--join", f"127.0.0.1:{free_ports(1)[0]}", "--exit-when-idle", "1s")
    assert done.returncode == 75 and "no full node has answered" in done.stderr, done
    assert list(tmp_path.iterdir()) == [other]
    assert "scratch_abandoned" in done.stderr and str(abandoned) in done.stderr


def test_a_worker_locks_its_folder_against_cleaners(tmp_path: Path) -> None:
    """systemd-tmpfiles makes this very attempt, and skips a folder for which it fails."""
    with Mesh(tmp_path, 1, ["--no-tests"]) as mesh:
        [folder] = Path(new_worker(mesh).start().data).iterdir()
        descriptor = os.open(folder, os.O_RDONLY)
        with pytest.raises(BlockingIOError):
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        os.close(descriptor)


@pytest.mark.soak
def test_an_idle_worker_leaves_but_not_while_a_module_runs(tmp_path: Path) -> None:
    with Mesh(tmp_path, 1, ["--no-tests"]) as mesh:
        id = mesh[0].submit(zips.of_files(zips.project("slow", test_a=zips.sleeping(25))))
        worker = new_worker(mesh, "--exit-when-idle", "15s").start()
        assert mesh[0].wait_done(id)["_run_info"]["nota"] == 20
        assert worker.process.expect_end(120) == 0
        assert os.listdir(worker.data) == []
        mesh.wait(lambda: [node["state"] for node in mesh[0].get_json("/nodes")["nodes"]
                           if node["role"] == "worker"] == ["left"], "it has left", 60)


def test_workers_are_killed_in_a_class_and_keep_nothing(tmp_path: Path) -> None:
    files = {path: text for number in range(4) for path, text in zips.project(
        f"pupil-{number}", **{f"test_{n}": f"# {number}\n" + zips.sleeping(1) for n in range(4)}).items()}
    with Mesh(tmp_path, 3, ["--no-tests"]) as mesh:
        full = mesh.nodes[:3]
        killed, kept = (new_worker(mesh, "--slots", "1").start() for _ in range(2))
        response = full[0].post_zip(zips.of_files(files)).json()
        assert response["replicas"] == 3
        mesh.wait(lambda: killed.get_json("/load")["running"] > 0, "a module runs", 300)
        killed.kill()
        new_worker(mesh, "--slots", "1").start()
        assert len(os.listdir(kept.data)) == 2
        mesh.wait(lambda: full[0].evaluation(response["id"])["executed"] > 4, "some results", 300)
        full[0].kill()  # the leader
        assert mesh.wait_same(response["id"], 300, among=full[1:])["_run_info"]["nota"] == 20
        mesh.wait(lambda: "pupil-" not in documents_of(kept), "the workers have deleted the evaluation", 120)
        for worker in mesh.alive()[2:]:
            worker.kill()
        assert len(list(full[1].tests(response["id"]))) == 16


def test_a_worker_without_a_token_file_shows_other_machines_only_its_health(tmp_path: Path) -> None:
    with Mesh(tmp_path, 1) as mesh:
        worker = new_worker(mesh, "--listen", "0.0.0.0:0").start()
        assert worker.get("/healthz").status == 200
        assert {worker.get(path).status for path in ("/metrics", "/nodes", "/stats")} == {403}
        assert worker.request("POST", "/kill").status == 401
