"""The latest evaluation of a name is the one that was sent last, also after a node's clock was ahead."""

import csv
import glob
import subprocess
from pathlib import Path

import pytest
import zips
from mesh import Mesh
from node import PROGRAM, SANITIZED, Node, environment

pytestmark = [pytest.mark.ci, pytest.mark.skipif(SANITIZED, reason="libfaketime cannot be loaded before ASan")]

FARE = "def test_adult(): pass\ndef test_child(): assert {}\n"


def client(node: Node, *words: str) -> str:
    done = subprocess.run([PROGRAM, *words], capture_output=True, text=True, check=False,
                          env={**environment(), "TESTMESH_NODE": f"http://{node.address}"})
    assert done.returncode == 0, done
    return done.stdout


def upload(node: Node, name: str) -> str:
    files = {**zips.project("eva", test_fare=FARE.format(True)), **zips.project("rui", test_fare=FARE.format(False))}
    return str(node.submit(zips.of_files(files), fields=[("name", None, None, name.encode())]))


def listed(node: Node, name: str) -> list[str]:
    """Reads one evaluation a page, so that the cursor has to follow the order, too."""
    path = f"/evaluation?name={name}&limit=1"
    pages = [node.get_json(path)]
    while pages[-1]["next"]:
        pages.append(node.get_json(f"{path}&cursor={pages[-1]['next']}"))
    return [id for page in pages for id in page["evaluations"]]


def test_later_evaluations_follow_one_from_the_future(tmp_path: Path) -> None:
    [library] = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1") or pytest.skip("faketime is not installed")
    late = tmp_path / "late.zip"
    late.write_bytes(zips.of_files(zips.project("rui", test_fare=FARE.format(True))))
    with Mesh(tmp_path, 2, start=False) as mesh:
        right, ahead = mesh.nodes
        ahead.env = {"LD_PRELOAD": library, "FAKETIME": "+1h", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        mesh.start()
        first = upload(ahead, "week")
        mesh.wait_same(first)
        ahead.stop()
        ahead.env = {}
        mesh.start()

        client(right, "rerun", "week", "--changed", str(late))
        assert [float(row["mark"]) for row in csv.DictReader(client(right, "export", "week").splitlines())] == [20, 20]
        rerun = listed(right, "week")[0]
        assert mesh.wait_same(rerun)["submitted_at"] < right.evaluation(first)["submitted_at"]

        assert right.request("PUT", f"/evaluation/{first}/name", b'{"name": "exam"}').status == 200
        third = upload(right, "exam")
        fourth = right.request("POST", f"/evaluation/{first}/rerun?force=1").json()["id"]
        for id in (third, fourth):
            mesh.wait_same(id)
        ahead.stop()
        mesh.start()  # This node now has the order from its index.
        for node in mesh.nodes:
            assert listed(node, "exam") == [fourth, third, rerun, first]
