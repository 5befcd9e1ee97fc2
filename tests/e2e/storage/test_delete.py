"""What is deleted is gone on every node, also on one that was down; what is old goes by itself."""

import contextlib
import os
import signal
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import zips
from gate import Gate
from mesh import Mesh
from node import Answer, Node

pytestmark = pytest.mark.ci

SECRET = b"a-text-that-only-ada-has-4711"


def a_class(text: bytes = SECRET, seconds: float = 0) -> bytes:
    module = zips.sleeping(seconds) if seconds else f"def test_a():\n    print({text!r})\n"
    return zips.of_files({**zips.project("ada", test_a=module), "ada/notes.txt": text * 3000})


def delete(node: Node, id: str) -> Answer:
    answer: Answer = node.request("DELETE", f"/evaluation/{id}?purge=1")
    return answer


def has_text(node: Node, text: bytes) -> list[str]:
    """The files of a node in which it stands as it is. (Bundles are compressed; their number tells.)"""
    found = []
    for folder in ("evals", "blobs", "log", "snap"):
        for parent, _, names in os.walk(os.path.join(node.data, folder)):
            for name in names:
                with contextlib.suppress(FileNotFoundError), open(os.path.join(parent, name), "rb") as file:
                    if text in file.read():
                        found.append(os.path.join(parent, name))
    return found


def bundles(node: Node) -> int:
    return sum(name.endswith(".zst") for _, _, names in os.walk(os.path.join(node.data, "blobs")) for name in names)


@pytest.fixture
def mesh(tmp_path: Path) -> Iterator[Mesh]:
    with Mesh(tmp_path, 3, ["--slots", "2"]) as running:
        yield running


def test_deleted_on_every_node(mesh: Mesh) -> None:
    first, second, third = mesh.nodes
    kept = first.submit(a_class(b"this one stays"))
    gone = second.submit(a_class())
    for id in (kept, gone):
        mesh.wait_same(id, 120)
    first.wait_until(lambda: all(node.get(f"/evaluation/{gone}").status == 200 for node in mesh.nodes),
                     "all to have it")
    third.stop()
    assert delete(first, gone).json() == {"id": gone, "status": "deleted"}
    for node in (first, second):
        node.wait_until(lambda node=node: node.get(f"/evaluation/{gone}").status == 404, "it to be gone")
    third.start()
    third.wait_until(lambda: third.get(f"/evaluation/{gone}").status == 404, "it to be gone where it still was")
    first.wait_until(lambda: all(not has_text(node, SECRET) for node in mesh.nodes), "its outputs to be gone")
    first.wait_until(lambda: all(bundles(node) <= 1 for node in mesh.nodes), "its sources to be gone")
    for node in mesh.nodes:
        assert gone not in node.get_json("/evaluation")["evaluations"]
        assert node.evaluation(kept)["_run_info"]["nota"] == 20
        assert node.get_json("/stats")["all"]["evaluations"] == 1
    assert delete(first, gone).status == 404
    for node in mesh.nodes:
        node.stop()
    mesh.start()
    assert {node.get(f"/evaluation/{gone}").status for node in mesh.nodes} == {404}
    assert all(not has_text(node, SECRET) for node in mesh.nodes)


def test_one_that_runs_is_stopped(tmp_path: Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        id = node.submit(a_class(seconds=600))
        node.wait_until(lambda: node.evaluation(id)["executing"] > 0, "a module to run")
        assert delete(node, id).status == 200
        assert node.get(f"/evaluation/{id}").status == 404
        node.wait_until(lambda: node.get_json("/load")["running"] == 0, "its module to be stopped", timeout=60)
        assert node.request("DELETE", f"/evaluation/{id}?purge=yes").status == 400
        again = node.submit(a_class(seconds=600))
        answer = node.request("DELETE", f"/evaluation/{again}")  # without it, results stay
        assert answer.json()["status"] == "cancelling"
        assert node.wait_done(again)["status"] == "cancelled"


def test_what_is_old_goes_by_itself(tmp_path: Path) -> None:
    """First the files, then the results; the totals still count it, and a rerun says what is lacking."""
    with Node(tmp_path, "--keep", "12s", is_warm=True) as node:
        # Results age from the upload on, and the first evaluation of a node is slow.
        delete(node, node.wait_done(node.submit(a_class(b"first")))["id"])
        id = node.submit(a_class())
        assert node.wait_done(id)["_run_info"]["nota"] == 20
        totals = node.shares()
        node.wait_until(lambda: bundles(node) == 0, "its sources to go", timeout=60)
        assert node.evaluation(id)["_run_info"]["nota"] == 20
        assert node.request("POST", f"/evaluation/{id}/rerun").json()["code"] == "sources-gone"
        node.wait_until(lambda: node.get(f"/evaluation/{id}").status == 404, "its results to go", timeout=60)
        assert node.get_json("/evaluation")["evaluations"] == []
        assert node.shares() == totals
        node.stop()
        node.start()
        assert node.get(f"/evaluation/{id}").status == 404
        assert node.shares() == totals


@pytest.mark.soak
def test_deleted_on_a_node_that_only_ran_it(tmp_path: Path) -> None:
    """That node missed the upload, so it had the document before it fetched the sources."""
    with Mesh(tmp_path, 3, ["--slots", "1"]) as mesh:
        first, _, late = mesh.nodes
        late.stop()
        mesh.wait_agree()
        id = first.submit(zips.of_files({f"p{n}/test_a.py": zips.sleeping(200 + n) for n in range(40)}))
        mesh.start()
        late.wait_until(lambda: late.get_json("/load")["running"] == 1, "it to run a module", timeout=60)
        assert bundles(late) > 0
        assert delete(first, id).status == 200
        first.wait_until(lambda: not any(map(bundles, mesh.nodes)), "its sources to be gone")


def test_a_node_that_wakes_obeys_a_cancellation_but_no_deletion(tmp_path: Path) -> None:
    """Both clients have given up. A deletion could erase marks that were edited since."""
    with Node(tmp_path) as node:
        kept = node.submit(a_class())
        node.wait_done(kept)
        running = node.submit(zips.of_files(zips.project("held", test_a=Gate().module)))
        node.process.send_signal(signal.SIGSTOP)
        try:
            for path in (f"{kept}?purge=1", running):
                with pytest.raises(TimeoutError):
                    node.request("DELETE", "/evaluation/" + path, timeout=0.1)
            time.sleep(5.5)  # a request is outdated after 5 s
        finally:
            node.process.send_signal(signal.SIGCONT)
        assert node.wait_done(running, 30)["status"] == "cancelled"
        assert node.evaluation(kept)["_run_info"]["nota"] == 20
