"""An operator upgrades one node at a time, although the manual says to stop all of them."""

from __future__ import annotations

import contextlib
import copy
import itertools
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException
from pathlib import Path

import pytest
import released
import zips
from mesh import Member, Mesh
from node import PROGRAM, environment

pytestmark = pytest.mark.soak

ADVICE = "stop all nodes, install, start all"
MODULES, TESTS = 2, 2
UPLOAD = zips.of_files(zips.project("steady", **{f"test_{n}": zips.sleeping(0.3, TESTS) for n in range(MODULES)}))
WAIT_S = 120


@contextlib.contextmanager
def load(mesh: Mesh) -> Iterator[list[str]]:
    """Uploads to each node in turn. Yields the growing list of the acknowledged ids."""
    ids: list[str] = []
    is_over = threading.Event()
    targets = [copy.copy(node) for node in mesh.nodes]  # A restart clears the original's address.

    def upload() -> None:
        for node in itertools.cycle(targets):
            with contextlib.suppress(OSError, HTTPException):  # the node is down
                response = node.post_zip(UPLOAD)
                assert response.status in (202, 503), response
                if response.status == 202:
                    ids.append(response.json()["id"])
            if is_over.wait(1):
                return

    with ThreadPoolExecutor(1) as pool:
        uploading = pool.submit(upload)
        try:
            yield ids
        finally:
            is_over.set()
            uploading.result()


def upgrade(mesh: Mesh, node: Member) -> None:
    """Starts the stopped node with this release. Like a rollout, it waits until the node is ready."""
    node.program = PROGRAM
    node.restart()
    assert node.get("/readyz").status == 200
    mesh.wait_agree()


def doctor(node: Member) -> str:
    done = subprocess.run([PROGRAM, "doctor", "--node", node.address], env=environment(), capture_output=True,
                          text=True, timeout=WAIT_S, check=False)
    return done.stdout


def check_that_the_upgrade_is_named(new: Member, old: list[Member]) -> None:
    refusal = new.post_zip(UPLOAD).json()
    assert (refusal["status"], refusal["code"]) == (503, "too-few-replicas") and ADVICE in refusal["detail"]
    stats = new.get_json("/stats")
    assert ADVICE in stats["advice"] and [row["state"] for row in stats["nodes"]][1:] == ["incompatible"] * 2
    assert ADVICE in doctor(new) and ADVICE in doctor(old[0])
    warnings = [line for line in Path(new.log).read_text().splitlines() if "member_incompatible" in line]
    assert sorted(node.home for node in old for line in warnings if node.home in line and ADVICE in line) == sorted(
        node.home for node in old)
    assert all("member_incompatible" in Path(node.log).read_text() for node in old)


def test_an_upgrade_of_one_node_at_a_time_loses_nothing(tmp_path: Path) -> None:
    try:
        program = released.program()
    except released.NoHistory as why:
        pytest.skip(str(why))
    with Mesh(tmp_path, 3, ["--slots", "1"], start=False) as mesh:
        first, second, third = mesh.nodes
        for node in mesh.nodes:
            node.program = program
        with load(mesh.start()) as ids:
            ids.append(first.submit(UPLOAD))
            assert first.stop() == 0
            upgrade(mesh, first)
            check_that_the_upgrade_is_named(first, [second, third])

            ids.append(second.submit(UPLOAD))  # Its leader dies, and each release gets one of its two replicas.
            second.kill()
            upgrade(mesh, second)

            ids.append(first.submit(UPLOAD))
            assert third.stop() == 0
            upgrade(mesh, third)
            ids.append(third.submit(UPLOAD))

        for id in ids:
            document = mesh.wait_same(id, WAIT_S)
            assert (document["status"], document["executed"], document["_run_info"]["nota"]) == ("done", MODULES, 20)
            for node in mesh.nodes:
                assert [test["outcome"] for test in node.tests(id)] == ["passed"] * MODULES * TESTS, node
        assert not any("advice" in node.get_json("/stats") for node in mesh.nodes)
