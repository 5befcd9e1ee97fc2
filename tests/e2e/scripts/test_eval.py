"""POST /eval: what a snippet printed, in the words of the older service: a case for each of its answers."""
from __future__ import annotations

import concurrent.futures
import contextlib
import os
from pathlib import Path

import exposition
import pytest
from node import FULL, Node
from scripts import evaluate, printed

MANY = 1000 if FULL else 100


def test_what_was_printed(node: Node) -> None:
    assert printed(node, "print(1)") == "1"
    assert printed(node, "print(' a ')\nprint('b  \\n')") == " a \nb"
    assert printed(node, "pass") == ""


def test_both_streams_are_in_their_order(node: Node) -> None:
    assert printed(node, "import sys\nprint(1)\nprint(2, file=sys.stderr)\nprint(3)") == "1\n2\n3"


def test_a_traceback_is_a_success(node: Node) -> None:
    assert printed(node, "print(1)\n1 / 0").endswith("ZeroDivisionError: division by zero")


def test_so_is_a_time_limit(node: Node) -> None:
    assert printed(node, "import time\nprint('before')\ntime.sleep(60)") == "before"


@pytest.mark.parametrize("body", [
    b"", b"{", b"[]", b'{"source": "print(1)"}', b'{"code": 1}', b'{"code": null}', b'{"code": ""}',
    b"\xff"])
def test_a_payload_that_is_none(node: Node, body: bytes) -> None:
    answer = node.request("POST", "/eval", body, {"Content-Type": "application/json"})
    assert (answer.status, answer.json()) == (400, {"status": "error", "message": "Invalid payload."})


def test_tokens(tmp_path: Path) -> None:
    token = "b7c1e0a4d2f84b6c9e35a1f07d48c2be"
    path = tmp_path / "tokens"
    path.write_text(token + "\n")
    path.chmod(0o600)
    with Node(tmp_path / "node", "--token-file", str(path), is_warm=True) as node:
        refused = [(evaluate(node, "print(1)", headers=headers), headers)
                   for headers in ({}, {"Authorization": "Bearer wrong"})]
        assert [(answer.status, answer.json()) for answer, _ in refused] == [
            (403, {"status": "error", "message": "Provide a valid auth token."}),
            (401, {"status": "error", "message": "Invalid token."})]
        answer = evaluate(node, "print(1)", headers={"Authorization": f"Bearer {token}"})
        assert answer.json() == {"status": "success", "output": "1"}


def test_a_fault_of_ours(tmp_path: Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        assert printed(node, "print(1)") == "1"
        runtime = os.path.join(node.data, "runtime")
        os.rename(runtime, runtime + ".gone")  # a server that is started now cannot come up
        for pid in bare_servers(node):
            with contextlib.suppress(ProcessLookupError):  # it went with its parent
                os.kill(pid, 9)
        answer = evaluate(node, "print(1)")
        assert (answer.status, answer.json()) == (
            500, {"status": "error", "message": "Something bad happened. Please try again."})
        os.rename(runtime + ".gone", runtime)
        assert printed(node, "print(2)") == "2"


def bare_servers(node: Node) -> list[int]:
    import processes

    return [pid for pid in processes.descendants(node.pid) if "--bare" in processes.describe({(pid, 0)})]


@pytest.mark.soak
def test_many_at_once_are_all_answered(own_node: Node) -> None:
    """And no more run than there are slots."""
    seen = []
    with concurrent.futures.ThreadPoolExecutor(MANY) as pool:
        futures = [pool.submit(printed, own_node, f"print({number})", 280) for number in range(MANY)]
        while not all(future.done() for future in futures):
            metrics = exposition.read(own_node.get("/metrics").body)
            seen.append(metrics.total("testmesh_calls_running"))
            concurrent.futures.wait(futures, 0.05)
        assert [future.result() for future in futures] == [str(number) for number in range(MANY)]
    metrics = exposition.read(own_node.get("/metrics").body)
    assert 1 <= max(seen) <= metrics.total("testmesh_calls_slots")
    assert metrics.total("testmesh_calls_total") == MANY
