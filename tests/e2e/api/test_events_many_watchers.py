"""Many who watch one run: on all nodes while its leader dies, and five hundred on one node."""

import pathlib
import selectors
import socket
import subprocess
import threading
import time
from collections import Counter

import events
import pytest
import zips
from gate import Gate
from mesh import Mesh
from node import FULL, PROGRAM, SANITIZED, Node
from processes import loop_seconds

pytestmark = pytest.mark.ci

PROJECTS, MODULES, TESTS = 40 if FULL else 20, 5, 10
STREAMS = 500
STREAM_KIB = 64
STREAM_CPU_MS = 10  # of the event loop, for all events of one stream


def small_tests(gate: Gate) -> bytes:
    """The evaluation cannot end before the gate opens."""
    files: dict[str, str] = {}
    for number in range(PROJECTS):
        modules = {f"test_{name}": zips.sleeping(0.01, TESTS) for name in "abcde"[:MODULES]}
        files.update(zips.project(f"p{number:02}", **modules))
    files["p00/tests/test_e.py"] += gate.module
    return zips.of_files(files)


class Watcher(threading.Thread):
    """Watches an evaluation at one node and counts how often each module ends."""

    def __init__(self, node: Node, id: str):
        super().__init__(daemon=True)
        self.node, self.id = node, id
        self.ends: Counter[tuple[str, str]] = Counter()
        self.undone: set[tuple[str, str]] = set()
        self.stale_ms = 0
        self.document: events.Document = {"module_results": {}, "projects": {}}
        self.last = ""

    def run(self) -> None:
        connection = self.node.connection(120)
        connection.request("GET", f"/evaluation/{self.id}/events")
        for event in events.read(connection.getresponse()):
            self.last = event.name
            if event.name == "end":
                break
            before = events.ended(self.document)
            self.document = events.merged(self.document, event)
            self.stale_ms = max(self.stale_ms, self.document.get("stale_ms", 0))
            self.ends.update(events.ended(self.document) - before)
            self.undone |= before - events.ended(self.document)


@pytest.mark.soak
def test_all_who_watch_see_each_end_once_though_the_leader_dies(tmp_path: pathlib.Path) -> None:
    with Mesh(tmp_path, 4, ("--slots", "2")) as mesh:
        leader, others = mesh[0], mesh.nodes[1:]
        gate = Gate()
        id = leader.submit(small_tests(gate))
        watchers = [Watcher(node, id) for node in others]
        for watcher in watchers:
            watcher.start()
        client = subprocess.Popen([PROGRAM, "watch", id, "--node", f"{leader.home},{others[0].home}"],
                                  stdout=subprocess.PIPE, text=True)
        total = PROJECTS * MODULES
        mesh.wait(lambda: others[0].evaluation(id)["executed"] > total // 5, "a fifth is done", 120)
        leader.kill()
        gate.open(*others)
        said = client.communicate(timeout=240)[0]
        for watcher in watchers:
            watcher.join(60)
            assert not watcher.is_alive() and watcher.last == "end"
            assert len(watcher.ends) == total and set(watcher.ends.values()) == {1}
            assert not watcher.undone
        document = mesh.wait_same(id, among=others)
        assert document["_run_info"]["%passed"] == 100
        assert all(watcher.document == document for watcher in watchers)
        told = Counter(tuple(line.split()[1:3]) for line in said.splitlines()
                       if line.startswith("passed") and ".py" in line)
        assert client.returncode == 0 and len(told) == total and set(told.values()) == {1}


# ---- one node ----------------------------------------------------------------------------------


def memory_kib(node: Node) -> int:
    with open(f"/proc/{node.pid}/status", encoding="ascii") as file:
        return next(int(line.split()[1]) for line in file if line.startswith("VmRSS:"))


def drain(selector: selectors.BaseSelector, ended: set[int], until: float) -> None:
    """Reads whatever comes on all streams, and notes those that end."""
    while time.monotonic() < until and selector.get_map() and len(ended) < STREAMS:
        for key, _ in selector.select(0.1):
            piece = key.fileobj.recv(1 << 16)  # type: ignore[union-attr]
            if b"event: end" in key.data + piece:
                ended.add(key.fd)
            if piece:
                selector.modify(key.fileobj, selectors.EVENT_READ, piece[-16:])
            else:
                selector.unregister(key.fileobj)


def test_five_hundred_streams_on_one_node(own_node: Node) -> None:
    files: dict[str, str] = {}
    for number in range(20):
        files.update(zips.project(f"p{number:02}", test_a=zips.sleeping(0.3, 2), test_b=zips.sleeping(0.3, 2)))
    gate = Gate()
    files["p00/tests/test_b.py"] += gate.module
    id = own_node.submit(zips.of_files(files))
    own_node.wait_until(lambda: own_node.evaluation(id)["executed"] > 0, "it runs")
    before = memory_kib(own_node)
    host, port = own_node.address.rsplit(":", 1)
    selector, ended, crowd = selectors.DefaultSelector(), set[int](), []
    for _ in range(STREAMS):
        sock = socket.create_connection((host, int(port)), 30)
        sock.sendall(f"GET /evaluation/{id}/events HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())
        selector.register(sock, selectors.EVENT_READ, b"")
        crowd.append(sock)
    reader = threading.Thread(target=drain, args=(selector, ended, time.monotonic() + 240))
    reader.start()
    each_kib, begin = 0.0, loop_seconds(own_node.pid)
    assert own_node.get("/healthz").status == 200
    gate.open(own_node)
    while own_node.evaluation(id)["status"] not in ("done", "failed"):
        each_kib = max(each_kib, (memory_kib(own_node) - before) / STREAMS)
        time.sleep(0.05)
    reader.join(60)
    assert len(ended) == STREAMS, "some streams have no end"
    each_ms = (loop_seconds(own_node.pid) - begin) * 1e3 / STREAMS
    print(f"a stream costs {each_kib:.1f} KiB, and {each_ms:.1f} ms of the event loop")
    assert (each_kib < STREAM_KIB and each_ms < STREAM_CPU_MS) or SANITIZED
    for sock in crowd:
        sock.close()
