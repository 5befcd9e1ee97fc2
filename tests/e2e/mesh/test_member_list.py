"""Nodes are added, stopped, replaced and retired; the warnings and refusals follow, also after a restart."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from http.client import HTTPConnection
from pathlib import Path

import pytest
from course import STAFF, ask, mesh_with_tokens
from described import check, described
from mesh import AGREE_S, Mesh
from netns import Network, NoNamespaces
from node import HANG_S, START_S, Answer, Node, environment

pytestmark = pytest.mark.ci


def client(node: Node, *words: str, code: int = 0) -> str:
    env = {**environment(), "TESTMESH_NODE": node.address, "TESTMESH_TOKEN": STAFF, "TESTMESH_DATA": node.data}
    done = subprocess.run([node.program, *words], env=env, capture_output=True, text=True, timeout=HANG_S, check=False)
    assert bool(done.returncode) == bool(code), done
    return done.stdout + done.stderr


def upload(node: Node, token: str = STAFF, query: str = "") -> Answer:
    return ask(node, token, "POST", "/evaluation" + query, [("file", "test_a.py", "def test_a(): pass")])


def operator_token(node: Node) -> str:
    return Path(node.data, "operator.token").read_text().strip()


def is_stale(node: Node) -> bool:
    answer = ask(node, STAFF, "GET", "/evaluation")
    assert answer.status == 200, answer
    return "may-be-stale" in answer.headers


def wait_without_warnings(mesh: Mesh) -> None:
    for node in mesh.alive():
        mesh.wait(lambda node=node: not is_stale(node) and "Missing" not in client(node, "mesh"), "no warning", AGREE_S)


def follow_advice(node: Node) -> None:
    [command] = re.findall(r"`testmesh (retire [^`]+)`", client(node, "mesh"))
    client(node, *command.split())


@pytest.mark.soak
def test_the_node_that_stops_last_remembers_its_mesh(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 3) as mesh:
        mesh[0].forget(mesh.nodes)
        id = upload(mesh.start()[0], query="?wait=120").json()["id"]
        for node in reversed(mesh.nodes):
            node.stop()
        mesh.start(mesh[1], mesh[2])
        assert ask(mesh[1], STAFF, "PUT", f"/evaluation/{id}/name", {"name": "new"}).status == 200
        mesh[0].start_waiting()
        assert ask(mesh[0], STAFF, "GET", f"/evaluation/{id}").json()["name"] == "new"

        for node in reversed(mesh.nodes):
            node.stop()
        alone = mesh[0].restart()
        [note] = upload(alone).json()["notes"]
        assert "only one copy" in note and "node-1" not in note and is_stale(alone)
        assert "node-1 at " in upload(alone, operator_token(alone)).json()["notes"][0]
        assert "only one copy" in client(alone, "mesh")
        mesh.start(mesh[1])
        wait_without_warnings(mesh)


def begin_upload(node: Node) -> HTTPConnection:
    """Returns the connection of an unfinished upload, which keeps a stopping node in its mesh until it is closed."""
    connection = node.connection(HANG_S)
    connection.request("POST", "/evaluation", headers={"Authorization": f"Bearer {STAFF}", "Expect": "100-continue",
                                                       "Content-Type": "application/zip", "Content-Length": "1000"})
    assert connection.sock.recv(100).startswith(b"HTTP/1.1 100 ")
    return connection


def test_a_mesh_that_stops_at_once_can_start_smaller(tmp_path: Path) -> None:
    """Nodes 0 and 1 leave while nodes 2 and 3 are still draining, and must remember both as stopped, not dead."""
    with mesh_with_tokens(tmp_path, 4) as mesh:
        uploads = [begin_upload(node) for node in mesh.start().nodes]
        for node in mesh.nodes:
            node.process.terminate()
        mesh.wait(lambda: all("node_drained" in node.tail() for node in mesh.nodes), "all nodes are stopping", HANG_S)
        for node, connection in zip(mesh.nodes, uploads, strict=True):
            connection.close()
            node.process.wait(HANG_S)
        wait_without_warnings(mesh.start(mesh[0], mesh[1]))


def test_a_move_to_a_new_machine(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 2) as mesh:
        assert upload(mesh.start()[0], query="?wait=120").status == 200
        mesh[0].process.may_end = True
        assert "verified their copies" in client(mesh[0], "leave")
        mesh[0].process.wait(HANG_S)
        for _ in "before", "after":
            receipt = upload(mesh[1])
            assert receipt.status == 202 and "notes" not in receipt.json() and not is_stale(mesh[1])
            mesh[1].stop()
            mesh[1].restart()


def test_successors_retire_dead_nodes(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 3) as mesh:
        upload(mesh.start()[0])
        for node in mesh[1], mesh[2]:
            node.kill()
            shutil.move(node.data, node.data + ".old")
            mesh.start()
        wait_without_warnings(mesh)


def test_the_operator_retires_dead_nodes(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 4) as mesh:
        upload(mesh.start()[0], query="?wait=120")
        for node in mesh.nodes[1:]:
            node.kill()
        mesh.wait_agree().start(mesh[1])
        assert is_stale(mesh[1]) and re.search(r"Missing: .*node-3 at [\d.:]+ \(dead\)", client(mesh[1], "mesh"))
        assert "is running" in client(mesh[1], "retire", "node-0", code=1)
        assert "no other full node" in client(mesh[1], "retire", "node-9", code=1)
        client(mesh[1], "retire", "node-2", mesh[3].home)
        wait_without_warnings(mesh)
        mesh.wait(lambda: not re.search("dead|too few copies", client(mesh[0], "mesh")), "a sound mesh", AGREE_S)

        mesh.start(mesh[2]).kill_all()
        alone = mesh[0].start_waiting()
        refusal = upload(alone).json()
        assert refusal["code"] == "too-few-replicas" and "node-2" not in str(refusal)
        assert "node-2 at " in upload(alone, operator_token(alone)).json()["detail"]
        check(described(), {"$ref": "#/Nodes"}, ask(alone, STAFF, "GET", "/nodes").json())
        follow_advice(alone)
        assert upload(alone).status == 202 and not is_stale(alone)


# ---- adding a node ----


def test_a_node_that_reaches_no_member_says_why(tmp_path: Path) -> None:
    with Mesh(tmp_path, 1) as mesh, Node(tmp_path / "new", "--join", mesh[0].home, start=False) as keyless:
        advice = f"No node responds at --join {mesh[0].home}"
        said = client(keyless.start_waiting(), "mesh")
        assert advice in said and "--key-file (this one has none)" in said
        keyless.wait_until(lambda: advice in keyless.tail(), "the warning")
        assert upload(keyless, operator_token(keyless)).json()["detail"].count(advice) == 1


def test_other_hosts_and_tokens_are_named(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 3) as mesh:
        old, new, other = "6" * 64 + "\n", "7" * 64 + "\n", "a-second-token-for-a-tutor\n"  # the key is being changed
        files = [(old + new, f"{STAFF}\n{other}"), (new + old, f"# staff\r\n{other}{STAFF}"), (old + new, STAFF)]
        for node, texts, hosts in zip(mesh.nodes, files, (["a", "b"], ["B", "a", "a"], ["a"]), strict=True):
            node.options += [f"--host={host}.example" for host in hosts]
            for option, text in zip(("--key-file", "--token-file"), texts, strict=True):
                path = tmp_path / f"{node.number}{option}"
                path.touch(0o600)
                path.write_text(text)
                node.options[node.options.index(option) + 1] = str(path)
        said = client(mesh.start()[0], "mesh")
        assert re.findall(r"(node-\d) has other (\w+)", said) == [("node-2", "host"), ("node-2", "tokens")]


def test_paths_may_have_dots(tmp_path: Path) -> None:
    (tmp_path / "deep" / "er").mkdir(parents=True)
    (tmp_path / "link").symlink_to("deep/er")
    python = Path(sys.executable).resolve()
    options = ["--python", f".{python.parent}/../{python.parent.name}/{python.name}"]
    with Node(tmp_path, *options, "--shared-envs", f".{tmp_path}/deep/../envs", start=False) as node:
        node.data = f"..{tmp_path}/./link/../data/"  # nodes start in /
        assert upload(node.start(), query="?wait=120").json()["verdict"] == "passed"
        assert (tmp_path / "deep" / "data" / "operator.token").exists()


@pytest.mark.parametrize("comes", [True, pytest.param(False, marks=pytest.mark.soak)])
def test_a_node_waits_for_its_address(tmp_path: Path, comes: bool) -> None:
    try:
        network = Network(1)
    except NoNamespaces as error:
        pytest.skip(f"no network namespaces: {error}")
    with network, Mesh(tmp_path, 1, network=network, start=False) as mesh:
        node = mesh[0]
        node.address = "192.0.2.7:5001"
        begin = node.launch()
        mesh.wait(lambda: "address_missing" in node.tail(), "the warning", START_S)
        if comes:
            subprocess.run([*node.prefix, "ip", "address", "add", "192.0.2.7/32", "dev", "lo"], check=True)
            node.wait_ready(begin)
        else:
            assert node.process.expect_end(HANG_S) == 75
