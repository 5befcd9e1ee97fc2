"""A frozen node behind nginx holds up no hand-in with a key, and repeats nothing when it wakes."""
from __future__ import annotations

import json
import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import calculators
import pytest
from course import STAFF, Course, mesh_with_tokens
from front import Front, find_nginx

pytestmark = [pytest.mark.ci, pytest.mark.skipif(find_nginx() is None, reason="nginx is not installed")]

TESTS = {calculators.MODULE: calculators.TESTS}
CODE = {"calc.py": calculators.GOOD}


def passed_on(front: Front, method: str) -> bool:
    """Whether a request has timed out at a node."""
    rows = map(json.loads, Path(front.folder, "access.log").read_text().splitlines())
    return any(row["method"] == method and "504" in row["answers"] for row in rows)


def test_requests_pass_a_frozen_node(tmp_path: Path) -> None:
    """The frozen node gets a third of the requests, and decides about a third of the keys."""
    names = [f"Student {letter}" for letter in "ABCDEFGHIJKL"]
    with ThreadPoolExecutor(len(names)) as pool, mesh_with_tokens(tmp_path, 4, "--slots", "1") as mesh, \
            Front(tmp_path / "front", [node.home for node in mesh.nodes]) as front:
        course = Course.create(mesh.start()[0], STAFF, TESTS, "\n".join(names))
        mesh[3].kill()
        mesh[2].pause()
        course.node = front
        receipts = list(pool.map(lambda name: course.hand_in(name, CODE, Idempotency_Key="k"), names))
        # nginx cannot repeat a body that it has streamed.
        assert set(pool.map(lambda name: course.ask("PUT", course.path, {"name": name}).status, names)) <= {200, 504}
        mesh.wait(lambda: passed_on(front, "POST") and passed_on(front, "PUT"), "timeouts in the log", 60)
        course.node = mesh[0]
        course.change(name="the last edit")

        mesh[2].resume()
        mesh.wait_agree()
        for course.node in reversed(mesh.alive()):
            mesh.wait(lambda: course.wait_marked() == dict.fromkeys(names, 20), "all marks", 180)
            for name, receipt in zip(names, receipts, strict=True):
                (attempt,) = course.get("/attempts", name)["history"]
                assert attempt["received_at"] == receipt["received_at"]
            mesh.wait(lambda: course.read()["name"] == "the last edit", "the last edit", 60)


def test_hand_ins_wait_if_no_node_is_quick_and_still_pass_a_frozen_one(tmp_path: Path) -> None:
    names = ["Ana", "Ben", "Cem", "Dan"]
    with ThreadPoolExecutor(len(names)) as pool, mesh_with_tokens(tmp_path, 1, "--slots", "1") as mesh, \
            socket.create_server(("127.0.0.1", 0)) as frozen, \
            Front(tmp_path / "front", [mesh[0].home, f"127.0.0.1:{frozen.getsockname()[1]}"], "1M") as front:
        course = Course.create(mesh.start()[0], STAFF, TESTS, "\n".join(names))
        course.node = front
        mesh[0].pause()
        large = {**CODE, "data.txt": "x" * 500_000}  # nginx keeps it in a file
        sent = [pool.submit(course.hand_in, name, large, Idempotency_Key="k") for name in names]
        mesh.wait(lambda: Path(front.log).read_text().count("timed out") >= 2 * len(names), "the first round", 120)
        mesh[0].resume()
        assert [receipt.result()["number"] for receipt in sent] == [1] * len(names)
        frozen.close()
        assert course.wait_marked() == dict.fromkeys(names, 20)
        assert all(len(course.get("/attempts", name)["history"]) == 1 for name in names)
        mesh[0].kill()
        assert course.send("Ana", CODE, Idempotency_Key="next").json()["code"] == "no-node-answers"
