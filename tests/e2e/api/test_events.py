"""Runs watched live: what the events say is what the document says, for any number of clients."""

import socket
import time

import events
import pytest
import zips
from gate import Gate
from node import Node

PROJECTS = 4


def open_stream(node: Node, path: str, headers: dict[str, str] | None = None, timeout: float = 120):
    connection = node.connection(timeout)
    connection.request("GET", path, headers=headers or {})
    return connection.getresponse()


def work(module: str) -> bytes:
    files = {}
    for number in range(PROJECTS):
        files.update(zips.project(f"p{number}", test_a=module, test_b=module))
    return zips.of_files(files)


def test_changes_add_up_to_the_document(node):
    gate = Gate()
    id = node.submit(work(gate.module + zips.sleeping(0.3, 2)))
    response = open_stream(node, f"/evaluation/{id}/events")
    assert (response.status, response.getheader("content-type")) == (200, "text/event-stream")
    stream = events.read(response)
    seen = [next(stream)]
    gate.open(node)
    seen += stream
    assert [event.name for event in seen[:1] + seen[-1:]] == ["state", "end"]
    assert {event.name for event in seen[1:-1]} == {"change"}, "a client that reads needs one state"
    document, done = seen[0].data, 0
    for event in seen[1:-1]:
        before = events.ended(document)
        for project, modules in event.data["module_results"].items():
            for path, module in modules.items():
                assert module != document["module_results"][project].get(path), "it has not changed"
        document = events.merged(document, event)
        assert before <= events.ended(document)
        assert len(events.ended(document)) == document["executed"] >= done
        done = document["executed"]
    assert seen[-1].data == {"status": "done"} and done == 2 * PROJECTS
    assert document == node.evaluation(id)


def test_who_knows_the_document_gets_no_state(node, examples):
    path = f"/evaluation/{examples['id']}/events"
    answer = node.get(path[:-len("/events")])
    etag = answer.headers["etag"]
    first, last = events.read(open_stream(node, path))
    assert (first.name, first.id, last.name) == ("state", etag, "end")
    assert node.get(path).body.split(b"data: ")[1].split(b"\n")[0] == answer.body.rstrip(b"\n")
    for known in (open_stream(node, path, {"Last-Event-ID": etag}),
                  open_stream(node, path + "?after=" + etag.strip('"')),
                  open_stream(node, path + "?after=" + etag.replace('"', "%22"))):
        assert [event.name for event in events.read(known)] == ["end"]
    stale = open_stream(node, path, {"Last-Event-ID": '"0123456789abcdef"'})
    assert [event.name for event in events.read(stale)] == ["state", "end"]


@pytest.mark.soak
def test_a_slow_client_gets_a_new_state_and_the_end(node):
    """It reads nothing until all is over; nothing was kept for it but what it had begun."""
    names = [f"test_{number:03}" + "x" * 150 for number in range(700)]  # more than sockets hold
    files = zips.project("wide", **{name: "def test():\n    pass\n" for name in names})
    gate = Gate()  # the client connects late: the node waits only 30 s for it to read
    files.update(zips.project("last", test_a=gate.module))
    id = node.submit(zips.of_files(files))
    node.wait_until(lambda: node.evaluation(id)["projects"]["wide"]["status"] == "done", "all but one module", 300)
    slow = node.connection(120)
    slow.connect()
    slow.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    slow.request("GET", f"/evaluation/{id}/events")
    slow.sock.recv(1, socket.MSG_PEEK)
    gate.open(node)
    document = node.wait_done(id)
    time.sleep(1)
    seen = list(events.read(slow.getresponse()))
    assert [event.name for event in seen] == ["state", "state", "end"]
    assert seen[1].data == document


def test_searches_are_watched_as_well(node, search):
    first, last = events.read(open_stream(node, f"/stress/{search['id']}/events"))
    assert first.name == "state" and first.data == node.get_json(f"/stress/{search['id']}")
    assert last.data == {"status": "done"}


def test_what_does_not_exist_has_no_events(node, examples, search):
    for path, code in ((f"/evaluation/{search['id']}/events", "evaluation-not-found"),
                       (f"/stress/{examples['id']}/events", "search-not-found"),
                       ("/evaluation/x/events", "evaluation-not-found")):
        answer = node.get(path)
        assert (answer.status, answer.json()["code"]) == (404, code)


def test_a_node_that_stops_ends_its_streams(own_node):
    id = own_node.submit(work(zips.sleeping(3, 2)))
    stream = events.read(open_stream(own_node, f"/evaluation/{id}/events"))
    seen = [next(stream)]
    assert own_node.stop() == 0
    seen += stream
    assert seen[-1].name != "end", "a client would take the evaluation for over"
