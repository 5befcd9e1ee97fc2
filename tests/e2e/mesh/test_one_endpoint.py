"""Behind nginx, a mesh at work acts as one server, also while a node drains, stops and starts."""

from __future__ import annotations

import itertools
import re
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Iterator

import pytest
import zips
from course import STAFF, Course, ask, mesh_with_tokens
from front import Front, find_nginx
from gate import Gate
from mesh import AGREE_S, Mesh
from node import HANG_S, Answer, Node, form

pytestmark = [pytest.mark.ci, pytest.mark.skipif(find_nginx() is None, reason="nginx is not installed")]

TESTS = {"test_fare.py": "import fare\ndef test_1(): assert fare.of(1) == 2\ndef test_2(): assert fare.of(2) == 4\n"}
RIGHT, WRONG = "def of(zones): return 2 * zones\n", "def of(zones): return 2\n"
PASSING = "def test_a(): pass\n"


@pytest.fixture
def mesh(tmp_path: Path) -> Iterator[Mesh]:
    with mesh_with_tokens(tmp_path, 4, "--slots", "1", "--drain-timeout", "6s") as made:
        yield made.start()
        made.kill_all()


@pytest.fixture
def front(mesh: Mesh, tmp_path: Path) -> Iterator[Front]:
    with Front(tmp_path / "front", [node.home for node in mesh.nodes]) as made:
        yield made


def upload(node: Node, *modules: str, query: str = "", **headers: str) -> Answer:
    files = {f"p/test_{number}.py": text for number, text in enumerate(modules)}
    return ask(node, STAFF, "POST", "/evaluation" + query, [("file", "p.zip", zips.of_files(files))], **headers)


def read(node: Node, path: str) -> Any:
    answer = ask(node, STAFF, "GET", path)
    assert answer.status == 200 and "may-be-stale" not in answer.headers, answer
    return answer.json()


def drain(node: Node) -> None:
    assert ask(node, Path(node.data, "operator.token").read_text().strip(), "POST", "/drain").status == 202


def fill_slots(mesh: Mesh) -> None:
    gate = Gate()
    ids = [upload(node, gate.module).json()["id"] for node in mesh.nodes]
    mesh.wait(lambda: all(read(mesh[0], f"/evaluation/{id}")["executing"] for id in ids), "full slots", AGREE_S)


def begin_upload(node: Node, module: str, query: str = "") -> tuple[Any, bytes]:
    """Returns the connection, and the unsent end of the body."""
    kind, body = form([("file", "test_a.py", None, module.encode())])
    connection = node.connection(HANG_S)
    headers = {"Authorization": f"Bearer {STAFF}", "Content-Type": kind, "Content-Length": str(len(body))}
    connection.request("POST", "/evaluation" + query, body[:-9], headers)
    return connection, body[-9:]


@pytest.mark.soak
def test_a_draining_node_serves_every_kind_of_request(mesh: Mesh) -> None:
    node = mesh[2]
    drain(node)
    assert node.get("/readyz").json()["code"] == "draining"
    done = upload(node, PASSING, query="?wait=120").json()
    assert done["status"] == "done" and done["module_results"]["p"]["test_0.py"]["node"] != node.home
    assert ask(node, STAFF, "POST", f"/evaluation/{done['id']}/rerun?wait=120", {}).json()["status"] == "done"
    assert ask(node, STAFF, "POST", "/eval", {"code": "print(6 * 7)"}).status == 200
    assert ask(node, STAFF, "POST", "/execute", [("file", "a.py", "print(1)")]).status == 200

    course = Course.create(node, STAFF, TESTS, "Ana")
    for text, mark in (WRONG, 10), (RIGHT, 20):
        course.hand_in("Ana", {"fare.py": text})
        assert course.wait_marked() == {"Ana": mark}
    assert course.ask("POST", course.path + "/roster", [("roster", "r.txt", "Ana\nRui\nEva")]).status == 200
    download = zips.of_files({"Rui/fare.py": WRONG, "Eva/fare.py": RIGHT})
    assert course.ask("POST", course.path + "/download", [("file", "class.zip", download)]).status in (200, 202)
    assert course.wait_marked() == {"Ana": 20, "Rui": 10, "Eva": 20}
    path = f"/evaluation/{done['id']}"
    for mark in range(1, 9):
        assert ask(mesh[0], STAFF, "PUT", path + "/marks/p", {"mark": mark, "comment": "x"}).status == 200
        assert read(node, path)["projects"]["p"]["mark"] == mark
    assert len(read(node, "/evaluation?all=1")["evaluations"]) == 2


def test_the_run_of_a_room_ends_with_its_client_at_a_draining_node(mesh: Mesh) -> None:
    node, account = mesh[2], {"username": "ana", "password": "a long password"}
    drain(node)
    assert ask(node, STAFF, "POST", "/users/create", {**account, "email": "ana@example.org"}).status == 200
    ticket = ask(node, "", "POST", "/token", list(account.items())).json()["access_token"]
    room = dict.fromkeys(("test_gen_src", "bruteforce_src", "tested_src"), "import time\ntime.sleep(0.5)\nprint(1)")
    assert ask(node, ticket, "PUT", "/rooms/update", room).status == 200
    connection = node.connection(HANG_S)
    connection.request("POST", "/test/run_room", headers={"Authorization": f"Bearer {ticket}"})
    [id] = mesh.wait(lambda: re.findall(r"eval_accepted\D+(\d+)", node.tail()), "the acceptance", AGREE_S, 0.001)
    connection.close()  # usually before the node has its own copy
    assert ask(mesh[0], ticket, "GET", f"/stress/{id}?wait=20").json()["status"] == "cancelled"


@pytest.mark.soak
def test_restarts_of_busy_nodes_fail_no_request(mesh: Mesh, front: Front) -> None:
    fill_slots(mesh)
    stop = threading.Event()

    def keep_sending(query: str) -> list[Answer]:
        return [upload(front, PASSING, query=query) for _ in iter(lambda: stop.wait(0.05), True)]

    with ThreadPoolExecutor() as pool:
        senders = [pool.submit(keep_sending, query) for query in ("", "?wait=1", "?wait=2")]
        try:
            for node in mesh[2], mesh[0]:
                assert node.stop() == 0
                assert "advice" not in str(read(mesh[1], "/nodes"))  # it has stopped in order, although not in time
                mesh.start()
        finally:
            stop.set()
    answers = [answer for sender in senders for answer in sender.result()]
    assert not [answer for answer in answers if answer.status not in (200, 202)]
    assert read(front, "/stats")["all"]["evaluations"] == len(answers) + len(mesh.nodes)


def test_a_stopping_node_ends_waits_and_finishes_uploads(mesh: Mesh) -> None:
    node = mesh[1]
    drain(node)
    waiting, rest = begin_upload(node, Gate().module, "?wait=600")
    waiting.send(rest)
    slow, rest = begin_upload(node, PASSING)
    [held] = mesh.wait(lambda: read(node, "/evaluation?status=running")["evaluations"], "it to run", AGREE_S)
    events = node.connection(HANG_S)
    events.request("GET", f"/evaluation/{held}/events", headers={"Authorization": f"Bearer {STAFF}"})
    stream = events.getresponse()
    assert stream.readline() == b"event: state\n"  # it follows the headers, and a stop does not wait for it
    node.process.send_signal(signal.SIGTERM)
    assert b'"status":"running"' in waiting.getresponse().read() and b"data: " in stream.read()

    def is_closed() -> bool:
        try:
            return not node.get("/ping")
        except ConnectionRefusedError:
            return True

    mesh.wait(is_closed, "it to stop listening", AGREE_S)
    slow.send(rest)
    assert b'"replicas":3' in slow.getresponse().read()
    assert node.process.wait(HANG_S) == 0 and read(mesh[0], f"/evaluation/{held}")["status"] == "running"


@pytest.mark.soak
def test_lists_have_what_was_accepted(mesh: Mesh, front: Front) -> None:
    course = Course.create(front, STAFF, TESTS, "\n".join(f"s{turn}" for turn in range(20)))
    fill_slots(mesh)
    for turn in range(20):
        id = upload(front, PASSING, **({"Idempotency_Key": str(turn)} if turn % 2 else {})).json()["id"]
        assert id in read(front, "/evaluation")["evaluations"]
        course.hand_in(f"s{turn}", {"fare.py": RIGHT}, Idempotency_Key="k")
        assert len(course.get("/attempts", f"s{turn}")["history"]) == 1
        front.get("/ping")  # the next turn begins at another node


@pytest.mark.soak
def test_totals_never_fall(front: Front) -> None:
    upload(front, *["import time\ndef test_a(): time.sleep(0.1)\n"] * 80)
    totals: list[int] = []
    front.wait_until(lambda: totals.append(read(front, "/stats")["all"]["passed"]) or 80 in totals, "all", pause=0.01)
    assert all(before <= after for before, after in itertools.pairwise(totals)), totals


def test_only_reads_of_many_documents_ask_the_peers(mesh: Mesh) -> None:
    def count_flushes() -> int:
        return sum(row["counters"]["sync"]["flushes"] for row in read(mesh[0], "/nodes")["nodes"] if "counters" in row)

    course = Course.create(mesh[0], STAFF, TESTS, "Ana")
    course.hand_in("Ana", {"fare.py": WRONG})
    course.wait_marked()
    before = count_flushes()
    course.change(attempts=5)
    assert course.ask("PUT", f"/evaluation/{course.id}/marks/Ana", {"mark": 3, "comment": "x"}).status == 200
    course.hand_in("Ana", {"fare.py": RIGHT})
    assert {course.ask("GET", path).status for path in ("/metrics", "/readyz", "/healthz")} == {200}
    assert mesh[0].get("/stats").status == 401 and count_flushes() == before
    assert course.ask("GET", f"/evaluation/{course.id}/results.csv").status == 200 and count_flushes() == before + 1
