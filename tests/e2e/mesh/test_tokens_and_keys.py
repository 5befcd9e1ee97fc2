"""A node with tokens has peers only with a mesh key, and a node with a host name is open only on request."""

from __future__ import annotations

import re
import socket
import subprocess
from pathlib import Path
from typing import Any

import pytest
from course import STAFF, Course, ask, token_options
from mesh import AGREE_S, new_key
from node import HANG_S, PROGRAM, Node, NodeFailed, environment
from small_class import GOOD, TESTS

pytestmark = [pytest.mark.ci, pytest.mark.harmless]

MAKE_KEY = "(umask 077 && openssl rand -hex 32 >mesh.key)"


def members(node: Node) -> list[Any]:
    return list(ask(node, STAFF, "GET", "/nodes").json()["nodes"])


def count(node: Node, counter: str) -> int:
    return sum(row["counters"]["net"][counter] for row in members(node) if "counters" in row)


def refusal(node: Node, *options: str) -> str:
    """Returns the message of a node that must not start."""
    with pytest.raises(NodeFailed, match="ended with 4"), node:
        node.start(*options)
    return node.tail().rpartition("testmesh node: ")[2]


def operate(node: Node, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, *words, "--node", str(node.address), "--data", node.data], env=environment(),
                          capture_output=True, text=True, timeout=HANG_S, check=False)


def test_a_stranger_is_not_admitted(tmp_path: Path) -> None:
    with Node(tmp_path, *token_options(tmp_path), is_warm=True) as node:
        course = Course.create(node, STAFF, {"test_calc.py": TESTS}, "Ana\n")
        with Node(tmp_path / "stranger", "--join", node.address, start=False).start_waiting() as stranger:
            node.wait_until(lambda: count(node, "datagrams_in") > 1, "the stranger's packets", AGREE_S)
            assert len(members(node)) == 1 and count(node, "datagrams_out") == 0
            assert stranger.get(f"/evaluation/{course.id}").status == 503
        with socket.create_connection(("127.0.0.1", int(node.address.rpartition(":")[2])), HANG_S) as link:
            link.sendall(b"MSH1")
            assert link.recv(100) == b"" and count(node, "links_foreign") == 1
        assert re.search(r"peers +none: .*--key-file", node.tail(100_000))
        node.wait_until(lambda: "what=no_key" in node.tail(), "the warning", AGREE_S)


def test_joining_needs_a_key(tmp_path: Path) -> None:
    with Node(tmp_path / "open") as peer, Node(tmp_path, *token_options(tmp_path)) as node:
        done = operate(node, "join", peer.address)
        assert done.returncode != 0 and MAKE_KEY in done.stderr, done
        node.stop()
        assert MAKE_KEY in refusal(node, "--join", peer.address)
        assert MAKE_KEY in refusal(node, "--join", peer.address, "--worker")


@pytest.mark.parametrize("way_out", ["key", "alone", "retired"])
def test_a_member_of_a_keyless_mesh_does_not_go_on_alone(tmp_path: Path, way_out: str) -> None:
    tokens = token_options(tmp_path)
    with Node(tmp_path / "a") as first, Node(tmp_path / "b", "--join", first.address, "--name", "b") as second:
        peers = Path(first.data, "peers.txt")
        first.wait_until(peers.exists, "the list of peers", AGREE_S)
        second.stop()
        first.stop()
        said = refusal(first, *tokens, "--allow-single")
        assert MAKE_KEY in said and f"delete {peers}" in said
        more = []
        if way_out == "key":
            more = ["--key-file", new_key(str(tmp_path / "mesh.key"))]
            second.options += [*tokens, *more]
            second.start_waiting()
        elif way_out == "alone":
            peers.unlink()
        else:
            first.start("--allow-single")
            assert operate(first, "retire", "b").returncode == 0
            first.stop()
        first.address = second.options[second.options.index("--join") + 1]
        first.start(*tokens, *more)
        assert len(members(first)) == (2 if more else 1)
        assert "may-be-stale" not in ask(first, STAFF, "GET", "/evaluation").headers


def test_links_outlast_the_first_key(tmp_path: Path) -> None:
    with Node(tmp_path, *token_options(tmp_path), is_warm=True) as node:
        course = Course.create(node, STAFF, {"test_calc.py": TESTS}, "Ana\n")
        node.stop()
        node.start("--key-file", new_key(str(tmp_path / "mesh.key")))
        assert "  peers " not in node.tail(100_000).rpartition("  address ")[2]
        course.hand_in("Ana", {"calc.py": GOOD})
        assert course.wait_marked() == {"Ana": 20}
        assert Course(node, STAFF, course.id).links != course.links  # new ones are valid at every node


def test_a_host_name_needs_tokens_or_open(tmp_path: Path) -> None:
    node = Node(tmp_path, "--host", "localhost", "--host", "grader.example", start=False)
    said = refusal(node)
    assert "--host grader.example" in said and "--token-file" in said and "--open" in said
    for options, status in (["--open"], 200), (token_options(tmp_path), 401):
        with node.start(*options):
            assert node.get("/evaluation", {"Host": "grader.example"}).status == status


def test_loopback_names_need_no_tokens(tmp_path: Path) -> None:
    names = ("localhost", "127.0.0.1", "::1", "[::1]", "localhost:8080", "mesh.localhost")
    with Node(tmp_path, *(f"--host={name}" for name in names)) as node:
        assert node.get("/evaluation").status == 200


def test_dev_starts_a_mesh_with_tokens(tmp_path: Path) -> None:
    words = [PROGRAM, "dev", "--nodes", "2", "--no-samples", "--once", "--", *token_options(tmp_path)]
    subprocess.run(words, env={**environment(), "TESTMESH_TOKEN": STAFF}, timeout=HANG_S, check=True)
