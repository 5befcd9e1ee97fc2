"""A node that has started gives the complete response or 503, and every way of starting a mesh ends."""
from __future__ import annotations

import json
import re
import shutil
import subprocess
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path
from typing import Any

import calculators
import pytest
import zips
from course import STAFF, Course, ask, mesh_with_tokens
from front import Front, find_nginx
from mesh import Mesh, new_key
from node import Node, environment, form
from ports import free_ports

pytestmark = pytest.mark.harmless

WAIT_S = 180
NAMES = ("Ana", "Rui", "Eva")
ACCOUNT = {"username": "ana", "email": "ana@example.org", "password": "a long enough password 7"}


def teach(node: Node) -> Course:
    """Each student hands in twice, so that half of the documents give another mark."""
    course = Course.create(node, STAFF, {calculators.MODULE: calculators.TESTS}, "\n".join(NAMES))
    for code in (calculators.SUM, calculators.GOOD):
        for name in NAMES:
            course.hand_in(name, {"calc.py": code})
    assert course.wait_marked() == dict.fromkeys(NAMES, 20)
    return course


def read(node: Node, course: Course) -> tuple[Any, bytes]:
    stats, table = (ask(node, STAFF, "GET", path) for path in ("/stats", f"/evaluation/{course.id}/results.csv"))
    assert (stats.status, table.status) == (200, 200), (stats, table)
    return stats.json()["all"], table.body


def is_waiting(node: Node) -> bool:
    answer = node.get("/readyz")
    return answer.status == 503 and answer.json()["code"] == "catching-up"


def is_stale(node: Node) -> bool:
    return "may-be-stale" in node.get("/readyz").headers


def client(node: Node, *words: str) -> subprocess.Popen[str]:
    return subprocess.Popen([node.program, *words, "--node", f"http://{node.address}"], text=True,
                            env={**environment(), "TESTMESH_TOKEN": STAFF}, stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE)


@pytest.fixture
def pair(tmp_path: Path) -> Iterator[Mesh]:
    """Not started yet."""
    with mesh_with_tokens(tmp_path, 2, "--slots", "1", "--register") as mesh:
        yield mesh


def test_an_empty_node_waits_for_a_paused_peer(pair: Mesh) -> None:
    first, new = pair.nodes
    pair.start(first)
    course = teach(first)
    assert first.request("POST", "/users/create", json.dumps(ACCOUNT)).status == 200
    ticket = ask(first, "", "POST", "/token", list(ACCOUNT.items())).json()["access_token"]
    before = read(first, course)
    first.pause()
    new.start_waiting()

    upload = [("file", "p.zip", zips.of_files({"p/test_a.py": zips.passing(1)}))]
    link = course.links["Ana"]
    gated: list[tuple[Any, ...]] = [
        *((STAFF, "GET", path) for path in ("/stats", "/evaluation", "/evaluation/5", "/assignments",
                                            f"/evaluation/{course.id}/results.csv")),
        (STAFF, "PUT", course.path, {"attempts": 1}), (link, "GET", "/attempts"),
        ("", "POST", "/users/create", ACCOUNT), ("", "POST", "/token", list(ACCOUNT.items())),
        (ticket, "POST", "/evaluation", upload)]
    with client(new, "export", course.id) as export, ThreadPoolExecutor(len(gated)) as pool:
        for request, answer in zip(gated, pool.map(lambda one: ask(new, *one), gated), strict=True):
            assert (answer.status, answer.json()["code"]) == (503, "catching-up"), request
            assert int(answer.headers["retry-after"]) > 0
        assert ask(new, STAFF, "POST", "/preview", upload).status == 200
        assert ask(new, STAFF, "GET", "/nodes").json()["nodes"][0]["state"] == "catching-up"
        assert is_waiting(new) and new.get("/healthz").status == 200
        assert export.stderr and "catching up" in export.stderr.readline()
        first.resume()
        assert export.communicate(timeout=WAIT_S)[0].splitlines() == before[1].decode().splitlines()
    assert read(new, course) == before
    assert not is_stale(new) and not Path(new.data, "JOINING").exists()


@pytest.mark.parametrize("host", ["127.0.0.1", "127.0.0.2"])
def test_a_node_that_names_only_itself_is_ready(tmp_path: Path, host: str) -> None:
    """If it advertises another address, it recognizes itself by its own ping."""
    port, = free_ports(1)
    with Node(tmp_path, "--advertise", f"{host}:{port}", "--join", f"localhost:{port}", "--key-file",
              new_key(str(tmp_path / "key")), start=False) as node:
        node.address = f"127.0.0.1:{port}"
        node.start_waiting().address = f"127.0.0.1:{port}"
        row, = node.wait_ready(0).get_json("/nodes")["nodes"]
        assert (row["mesh"], row["state"]) == (f"{host}:{port}", "alive")


@pytest.mark.ci
def test_a_hand_in_that_waits_keeps_its_time(pair: Mesh) -> None:
    first, new = pair.nodes
    pair.start(first)
    course = Course.create(first, STAFF, {calculators.MODULE: calculators.TESTS}, "Ana")
    first.pause()
    connection = new.start_waiting().connection(WAIT_S)
    kind, body = form([("file", "calc.py", None, calculators.GOOD.encode())])
    connection.request("POST", "/attempts", body,
                       {"Authorization": f"Bearer {course.links['Ana']}", "Content-Type": kind})
    assert ask(new, STAFF, "GET", "/stats").status == 503  # The hand-in outlasts other requests.
    resumed = time.time()
    first.resume()
    answer = connection.getresponse()
    assert answer.status == 202
    assert datetime.fromisoformat(json.load(answer)["received_at"]).timestamp() < resumed


@pytest.mark.soak
def test_a_restart_without_peers(pair: Mesh) -> None:
    """A node with data serves with a warning. A node with an unfinished first copy does not."""
    whole, half = pair.start().nodes
    course = teach(whole)
    before = read(whole, course)
    pair.kill_all()
    Path(half.data, "JOINING").touch()
    half.options += ["--key-file", new_key(str(Path(pair.folder, "other.key")))]
    half.start_waiting()
    whole.restart()
    assert is_stale(whole) and read(whole, course) == before
    assert "could not compare its data" in course.read()["warnings"][0]
    assert course.get(f"/evaluation/{course.id}")["warnings"][0]["kind"] == "stale"
    sheet = [("worksheet", "grades.csv", "Name,Mark\nAna,\n")]
    for method, table, body in ("GET", "moodle.csv", None), ("GET", "canvas.csv", None), ("POST", "worksheet", sheet):
        refused, forced = (course.ask(method, f"/evaluation/{course.id}/{table}{query}", body)
                           for query in ("", "?force=1"))
        assert (refused.status, forced.status) == (409, 200) and b"testmesh retire" in refused.body
    grades = Path(pair.folder, "grades.csv")
    grades.write_text("Name,Mark\nAna,\n")
    for words in ("--as", "moodle"), ("--as", "canvas"), ("--into", str(grades), "-o", "-"):
        table, message = client(whole, "export", course.id, *words).communicate(timeout=WAIT_S)
        assert not table and "testmesh retire" in message and "--force" in message
        table, message = client(whole, "export", course.id, *words, "--force").communicate(timeout=WAIT_S)
        assert "Ana" in table and "20.00" in table, message
    assert "out of date" in client(whole, "ls").communicate(timeout=WAIT_S)[1]
    assert "could not compare its data" in client(whole, "mesh").communicate(timeout=WAIT_S)[0]
    assert ask(half, STAFF, "GET", "/stats").status == 503
    half.kill()
    del half.options[-2:]
    assert read(half.restart(), course) == before
    pair.wait(lambda: not is_stale(whole), "the warning to end", WAIT_S)
    assert "stale" not in [warning["kind"] for warning in course.get(f"/evaluation/{course.id}")["warnings"]]


@pytest.mark.ci
def test_empty_nodes_that_miss_an_address_serve_with_a_warning(tmp_path: Path) -> None:
    with Mesh(tmp_path, 3, ["--slots", "1"], start=False) as mesh:
        assert Path(mesh[0].start_waiting().data, "JOINING").exists()
        mesh[1].start_waiting()
        mesh.wait_agree()
        id = mesh[0].submit(zips.of_files({"p/test_a.py": zips.passing(1)}))
        assert all(is_stale(node.wait_ready(0)) for node in mesh.alive())
        mesh.start()
        mesh.wait(lambda: not any(map(is_stale, mesh.nodes)), "the warnings to end", WAIT_S)
        assert mesh.wait_same(id)["status"] == "done"


@pytest.mark.soak
@pytest.mark.skipif(find_nginx() is None, reason="nginx is not installed")
def test_a_node_is_replaced_behind_nginx(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 4, "--slots", "1") as mesh, \
            Front(tmp_path / "front", [node.home for node in mesh.nodes]) as front, ThreadPoolExecutor(1) as pool:
        course = teach(mesh.start()[0])
        mesh.wait(lambda: all(read(node, course) == read(mesh[0], course) for node in mesh.nodes), "agreement", WAIT_S)
        before = read(front, course)
        is_over = threading.Event()

        def poll() -> None:
            while not is_over.wait(0.05):
                assert read(front, course) == before

        def wait_for_response(node: Node, status: str) -> None:
            counter = re.compile(rf'^testmesh_http_requests_total\{{.*route="/(stats|evaluation).*"{status}"', re.M)
            mesh.wait(lambda: polling.done() or counter.search(ask(node, STAFF, "GET", "/metrics").body.decode()),
                      f"the new node to send nginx a {status}", WAIT_S, 0.3)

        polling, node = pool.submit(poll), mesh[3]
        try:
            node.stop()
            shutil.rmtree(node.data)
            node.options += ["--key-file", new_key(str(tmp_path / "other.key"))]  # With it, the node stays empty.
            wait_for_response(node.start_waiting(), "5xx")
            node.stop()
            del node.options[-2:]
            wait_for_response(node.start_waiting(), "2xx")
        finally:
            is_over.set()
        polling.result()
