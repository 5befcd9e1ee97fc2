"""Whose turn it is, and who is refused: many people send projects to one node, some of them a lot."""
from __future__ import annotations

import concurrent.futures
import pathlib
import socket
import threading
from typing import Iterator

import pytest
import zips
from front import Front
from gate import Gate
from node import HANG_S, Node

pytestmark = pytest.mark.ci

SMALL = zips.of_files(zips.project("small", test_a="def test_a():\n    pass\n"))


@pytest.fixture
def node(tmp_path: pathlib.Path) -> Iterator[Node]:
    """A node with one slot, which takes clients' addresses from its own machine's proxy."""
    with Node(tmp_path, "--slots", "1", "--trusted-proxy", "127.0.0.1", is_warm=True) as running:
        yield running


def slow(seconds: float, modules: int) -> bytes:
    return zips.of_files(zips.project("slow", **{f"test_{number}": zips.sleeping(seconds)
                                                 for number in range(modules)}))


def send(node: Node, data: bytes, address: str) -> str:
    answer = node.post_zip(data, headers={"X-Forwarded-For": address})
    assert answer.status == 202, answer
    return answer.json()["id"]


def test_a_large_backlog_of_one_refuses_and_delays_nobody_else(node: Node) -> None:
    large = send(node, slow(4, 400), "192.0.2.1")
    node.wait_until(lambda: node.evaluation(large)["executing"] > 0, "it to run")
    small = [send(node, SMALL, f"192.0.2.{number}") for number in range(2, 7)]
    for id in small:
        assert node.wait_done(id)["_run_info"]["%passed"] == 100
    assert node.evaluation(large)["pending"] > 0  # tests/unit/loadbalance/test_turns.c counts its turns
    node.request("DELETE", f"/evaluation/{large}")


def test_who_sends_many_evaluations_has_one_turn(tmp_path: pathlib.Path) -> None:
    """Each submitter has one slot. The modules of the first never end, so one more turn would block the second."""
    gate = Gate()
    held = zips.project("held", **{f"test_{number}": gate.module + zips.sleeping(1) for number in range(8)})
    with Node(tmp_path, "--slots", "2", "--trusted-proxy", "127.0.0.1", is_warm=True) as node:
        many = [send(node, slow(600, 1), "192.0.2.1")]
        node.wait_until(lambda: node.evaluation(many[0])["executing"] > 0, "the first to run")
        one = send(node, zips.of_files(held), "192.0.2.2")
        node.wait_until(lambda: node.evaluation(one)["executing"] > 0, "the second to run")
        many += [send(node, slow(600, 1), "192.0.2.1") for _ in range(19)]
        gate.open(node)
        assert node.wait_done(one, HANG_S)["_run_info"]["%passed"] == 100
        for id in many:
            node.request("DELETE", f"/evaluation/{id}")


def test_the_load_counts_what_is_not_prepared(node: Node) -> None:
    ids = [send(node, slow(600, 1), "192.0.2.1") for _ in range(6)]
    load = node.get_json("/load")
    assert load["waiting"] + load["preparing"] + load["running"] >= 6, load
    for id in ids:
        node.request("DELETE", f"/evaluation/{id}")


def trickle(address: str, data: bytes, may_end: threading.Event) -> str:
    """Sends a zip over a line that is slow until `may_end`; returns the status line."""
    host, _, port = address.rpartition(":")
    with socket.create_connection((host, int(port)), timeout=120) as line:
        line.sendall(f"POST /evaluation HTTP/1.1\r\nHost: {address}\r\nContent-Type: application/zip\r\n"
                     f"Content-Length: {len(data)}\r\n\r\n".encode())
        at = 0
        while at < len(data) - 1 and not may_end.wait(1):
            at += line.send(data[at:at + 1])
        line.sendall(data[at:])
        return line.recv(4096).split(b"\r\n")[0].decode()


def test_slow_and_fast_clients_through_the_front(node: Node, tmp_path: pathlib.Path) -> None:
    with Front(tmp_path / "front", [node.address]) as front, concurrent.futures.ThreadPoolExecutor(80) as pool:
        may_end = threading.Event()
        slow_ones = [pool.submit(trickle, front.address, SMALL, may_end) for _ in range(30)]
        fast = [pool.submit(front.post_zip, SMALL) for _ in range(50)]
        assert {one.result().status for one in fast} == {202}
        assert not any(one.done() for one in slow_ones)  # they held no place that the others needed
        may_end.set()
        assert all(" 202 " in one.result() for one in slow_ones)
