"""A disk that is too small: the node evicts unneeded files, keeps classes, and says when it is full."""

import json
import os
import re
import subprocess
import zipfile
from collections.abc import Iterator
from pathlib import Path

import pytest
import zips
from disks import SmallDisk
from node import PROGRAM, Node, environment

DISK_MB = 200
CLASSES = 18
CLASS_MB = 10  # of files that do not get smaller; the tree, the bundle and the body have that much each

pytestmark = [pytest.mark.ci, pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount a small disk")]


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[SmallDisk]:
    small = SmallDisk(tmp_path / "data", DISK_MB << 20)
    yield small
    small.unmount()


@pytest.fixture
def node(disk: SmallDisk, tmp_path: Path) -> Iterator[Node]:
    with Node(tmp_path, is_warm=True) as running:
        yield running


def a_class(megabytes: int) -> bytes:
    """Two projects, with data that is another each time."""
    files: dict[str, str | bytes] = {}
    for name in ("ada", "alan"):
        files |= zips.project(name, test_a=zips.passing(3))
        files[f"{name}/data.bin"] = os.urandom((megabytes << 20) // 2)
    return zips.of_files(files, zipfile.ZIP_STORED)


def free_mb(disk: SmallDisk) -> float:
    state = os.statvfs(disk.folder)
    return state.f_bavail * state.f_frsize / 2**20


def rerun(node: Node, id: str) -> int:
    return int(node.request("POST", f"/evaluation/{id}/rerun").status)


def finish(node: Node, data: bytes, has_tests: bool = False) -> str:
    tests = zips.of_files({"test_given.py": "def test_it(): assert 1 == 2, 'the cause'\n"})
    id = str(node.submit(data, fields=[("tests", "tests.zip", "application/zip", tests)] if has_tests else []))
    node.wait_done(id)
    return id


def put(node: Node, path: str, body: object) -> None:
    answer = node.request("PUT", path, json.dumps(body).encode(), {"Content-Type": "application/json"})
    assert answer.status == 200, answer


def has_sources(node: Node, id: str) -> bool:
    return bool({200: True, 410: False}[node.get(f"/evaluation/{id}/code/ada").status])


def squeeze(disk: SmallDisk, node: Node, left_mb: int) -> None:
    """Another program fills the disk while the node is down. Returns after the node's first eviction."""
    node.stop()
    before = node.tail(1 << 20).count("disk_given_back")
    with open(disk.filler, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, int(free_mb(disk) - left_mb) << 20)
    node.start()
    node.wait_until(lambda: node.tail(1 << 20).count("disk_given_back") > before, "an eviction", timeout=60)


def test_a_small_gain_deletes_no_sources(disk: SmallDisk, node: Node) -> None:
    id = finish(node, a_class(1))
    squeeze(disk, node, DISK_MB // 10)
    assert has_sources(node, id)


def test_lack_of_space_deletes_no_class(disk: SmallDisk, node: Node) -> None:
    shared = a_class(1)
    graded, weighed, adjusted = finish(node, shared, has_tests=True), finish(node, a_class(1)), finish(node, a_class(1))
    finish(node, shared)
    plain = finish(node, a_class(7))
    criteria = [{"name": "tests", "max": 5}, {"name": "style", "max": 5}]
    put(node, f"/evaluation/{weighed}/criteria", {"criteria": criteria})
    put(node, f"/evaluation/{adjusted}/marks/ada", {"mark": 15, "comment": "late"})
    details = list(node.tests(graded))
    assert "the cause" in json.dumps(details)
    squeeze(disk, node, 8)
    disk.make_room()
    assert [has_sources(node, id) for id in (graded, weighed, adjusted, plain)] == [True, True, True, False]
    assert list(node.tests(graded)) == details
    assert rerun(node, graded) == 202


@pytest.mark.soak
@pytest.mark.parametrize("limit", [("--keep", "180d"), ("--keep-bytes", "50G")])
def test_with_a_limit_classes_are_evicted(disk: SmallDisk, tmp_path: Path, limit: tuple[str, str]) -> None:
    with Node(tmp_path, *limit, is_warm=True) as node:
        id = finish(node, a_class(7), has_tests=True)
        squeeze(disk, node, 8)
        assert not has_sources(node, id)


def test_a_node_that_is_full_of_classes_says_what_to_delete(disk: SmallDisk, node: Node) -> None:
    small, large = finish(node, a_class(1), has_tests=True), finish(node, a_class(14), has_tests=True)
    again = node.request("POST", f"/evaluation/{large}/rerun").json()["id"]
    node.wait_done(again)
    squeeze(disk, node, DISK_MB // 10)  # evicts the unpacked projects
    with open(disk.filler, "ab") as file:
        file.write(bytes(int(free_mb(disk) - 3) << 20))
    node.wait_until(lambda: node.get("/readyz").status == 503, "the node to say that its disk is full", timeout=60)
    refusal = node.post_zip(a_class(0)).json()
    assert refusal["code"] == "disk-full" and "testmesh rm" in refusal["hint"] and large not in str(refusal)
    (ids,) = re.findall(r"disk_advice.*testmesh rm ([\d ]+)", node.tail())
    assert sorted(ids.split()) == sorted([large, again])
    subprocess.run([PROGRAM, "rm", "--node", f"http://{node.address}", *ids.split()], check=True, env=environment())
    node.wait_until(lambda: node.get("/readyz").status == 200, "the node to be ready again", timeout=60)
    assert has_sources(node, small)


@pytest.mark.soak
def test_class_after_class_on_a_small_disk(disk: SmallDisk, node: Node) -> None:
    """More than twice what the disk holds goes through it. Results stay, and the sources of the latest run of a
    name are there when those of later classes with a name of their own have gone."""
    ids = []
    for number in range(CLASSES):
        name = "kept" if number == 0 else "weekly"
        id = node.submit(a_class(CLASS_MB), fields=[("name", None, None, name.encode())])
        assert node.wait_done(id)["_run_info"]["nota"] == 20
        assert node.get("/readyz").status == 200
        ids.append(id)
    assert CLASSES * CLASS_MB * 2 > 1.5 * DISK_MB
    assert free_mb(disk) > DISK_MB / 32
    assert "disk_short" not in node.tail(1 << 20)
    for id in ids:
        assert node.evaluation(id)["_run_info"]["nota"] == 20
    assert rerun(node, ids[1]) == 410  # its files went, and it says so
    assert rerun(node, ids[0]) == 202
    assert rerun(node, ids[-1]) == 202


@pytest.mark.soak
def test_a_large_upload_waits_for_room(disk: SmallDisk, node: Node) -> None:
    for _ in range(4):
        node.wait_done(node.submit(a_class(20)))
    assert free_mb(disk) < 110
    assert node.wait_done(node.submit(a_class(45)))["status"] == "done"
    answer = node.post_zip(a_class(110))  # this one never fits, and is told before it has come
    assert answer.status == 503 and answer.json()["code"] == "disk-full", answer
    assert "deleting evaluations would not free enough" in node.tail()


def test_a_full_disk_says_so_until_it_has_room(disk: SmallDisk, node: Node) -> None:
    id = node.submit(a_class(1))
    node.wait_done(id)
    with open(disk.filler, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, int(free_mb(disk) - 1) << 20)
    node.wait_until(lambda: node.get("/readyz").status == 503, "the node to say that its disk is full", timeout=60)
    assert node.get("/readyz").json()["code"] == "disk-full"
    assert node.get_json("/nodes")["nodes"][0]["state"] == "full"
    assert node.get_json("/nodes")["nodes"][0]["load"]["slots"] == 0
    assert node.post_zip(a_class(1)).json()["code"] == "disk-full"
    assert node.evaluation(id)["status"] == "done"
    assert node.tail().count("disk_short") == 1
    disk.make_room()
    node.wait_until(lambda: node.get("/readyz").status == 200, "the node to be ready again", timeout=60)
    assert "disk_has_room" in node.tail()
    assert node.wait_done(node.submit(a_class(1)))["status"] == "done"
