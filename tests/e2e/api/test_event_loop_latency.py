"""Nothing holds the event loop: an answer that takes long is made beside it. Measured in processor time, which other
programs on the machine do not change."""
from __future__ import annotations

import os
import socket

import pytest
import worksheets
import zips
from node import SANITIZED, Node

pytestmark = pytest.mark.ci

PROJECTS, MODULES, TESTS = 30, 5, 20
LOOP_MS = 3  # of the loop's thread, for a whole answer
ROUNDS = 3  # the node has other things to do, too: the least counts


def large_run() -> bytes:
    """150 modules with 3,000 tests, of which a tenth fail: all in the first module of each project, since one with
    failures runs twice."""
    text = f"import pytest\n\n@pytest.mark.parametrize('n', range({TESTS}))\ndef test_n(n):\n    assert n % 2 or "
    files: dict[str, str] = {}
    for number in range(PROJECTS):
        files.update(zips.project(f"p{number:02}", **{f"test_{name}": f"{text}{name != 'a'}\n"
                                                      for name in "abcde"[:MODULES]}))
    return zips.of_files(files)


def processor_ms(node: Node) -> tuple[float, float]:
    """Of the thread with the event loop, and of all others."""
    used = {}
    for thread in os.listdir(f"/proc/{node.pid}/task"):
        with open(f"/proc/{node.pid}/task/{thread}/schedstat", encoding="ascii") as file:
            used[int(thread)] = int(file.read().split()[0]) / 1e6
    return used.pop(node.pid), sum(used.values())


def cost(node: Node, method: str, path: str, body: bytes | None = None) -> tuple[float, float]:
    before = processor_ms(node)
    answer = node.request(method, path, body, {"Content-Type": "text/csv", "Accept-Encoding": "gzip"})
    after = processor_ms(node)
    assert answer.status == (422 if "/check" in path else 200), answer  # there are no instructor's tests
    return after[0] - before[0], after[1] - before[1]


@pytest.mark.soak
def test_no_answer_about_a_large_run_holds_the_loop(own_node: Node) -> None:
    id = own_node.submit(large_run())
    own_node.wait_done(id)
    start = f"/evaluation/{id}"
    criteria = b'{"criteria": [{"name": "tests", "max": 10}, {"name": "style", "max": 4}]}'  # points.csv needs them
    assert own_node.request("PUT", start + "/criteria", criteria, {"Content-Type": "application/json"}).status == 200
    described = own_node.get_json("/openapi.json")["paths"]
    paths = [path.format(id=id) + "?project=p07&failures=1" for path, methods in described.items()
             if path.startswith("/evaluation/{id}") and path.count("{") == 1 and "get" in methods]
    assert start + "/matrix?project=p07&failures=1" in paths
    paths += [start, start + "/tests?limit=1000", start + "/results.csv?tests=1", start + "/junit.xml",
              start + "/feedback.zip", start + "/code/p07", start + "/sources/p07",
              start + "/logs/p07/tests/test_a.py?from=0"]
    asked: list[tuple[str, str, bytes | None]] = [("GET", path, None) for path in paths]
    asked.append(("POST", start + "/worksheet", worksheets.moodle(f"p{number:02}" for number in range(5000)).encode()))
    held, beside = {}, 0.0
    for method, path, body in asked:
        costs = [cost(own_node, method, path, body) for _ in range(ROUNDS)]
        held[path] = min(loop for loop, _ in costs)
        beside += max(others for _, others in costs)
    print({path: round(ms, 1) for path, ms in held.items()}, f"beside the loop: {beside:.0f} ms")
    assert max(held.values()) < LOOP_MS or SANITIZED, held
    assert beside > 20 * LOOP_MS, "these answers are too little work to show anything"


def test_clients_that_leave_before_their_answer_harm_nobody(own_node: Node) -> None:
    id = own_node.submit(zips.of_files(zips.project("one", test_a="def test_a():\n    assert 0\n")))
    own_node.wait_done(id)
    host, port = own_node.address.rsplit(":", 1)
    paths = ("junit.xml", "feedback.zip", "tests", "matrix", "events", "logs/one", "logs/one/tests/test_a.py?from=0")
    for number in range(200):
        path = paths[number % len(paths)]
        with socket.create_connection((host, int(port)), 30) as leaving:
            leaving.sendall(f"GET /evaluation/{id}/{path} HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())
    assert own_node.get_json(f"/evaluation/{id}")["projects"]["one"]["failed"] == 1
