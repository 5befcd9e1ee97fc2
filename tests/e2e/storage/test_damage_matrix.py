"""A node starts with one kind of file damaged: its peers repair it, and alone it admits every gap."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import damage
import pytest
from mesh import Mesh
from node import HANG_S, Answer, Node

pytestmark = pytest.mark.harmless

KINDS = {
    "result": "evals/2*/*.json",
    "index": "evals/in*",  # index.jsonl and inventories.bin
    "snapshot": "snap/*.jsonl",
    "log": "log/*.jsonl",
    "blobs": "blobs/??/*",  # test_damaged_blobs.py has each kind of blob with each of its readers
}
ROUTES = ["results.csv", "results.csv?tests=1", "sources/ida", "logs/ida"]
WAYS = {**damage.WAYS, "unreadable": damage.make_unreadable}


def cases(rest: pytest.MarkDecorator) -> list[object]:
    """CI has each kind and each way at least once; the other cases get the size `rest`."""
    return [
        pytest.param(kind, way, marks=pytest.mark.ci if row == (column + 1) % len(WAYS) else rest)
        for row, kind in enumerate(KINDS)
        for column, way in enumerate(WAYS)
    ]


class Victim:
    """A stopped node with a result, one adjusted mark in its snapshot, and another one in its log."""

    def __init__(self, node: Node, *peers: Node) -> None:
        self.node = node
        self.data = Path(node.data)
        self.saved = self.data.with_name("saved")
        self.id = damage.grade(node)
        self.adjust("tom", 13)
        self.ask(node)  # fetches the blobs that peers have made
        node.stop()
        node.start()
        self.adjust("ida", 19)
        responses = self.ask(node)
        assert not any(map(is_refusal, responses)), responses
        self.sound = [response.body for response in responses]
        self.warnings = node.evaluation(self.id).get("warnings")
        node.wait_until(lambda: all(map(self.is_sound, peers)), "the peers to have everything", HANG_S)
        node.kill()
        shutil.copytree(self.data, self.saved, ignore=shutil.ignore_patterns("envs", "cache", "runtime", "node.*"))

    def adjust(self, name: str, mark: int) -> None:
        path, body = f"/evaluation/{self.id}/marks/{name}", json.dumps({"mark": mark, "comment": "by hand"})
        response = self.node.request("PUT", path, body, {"Content-Type": "application/json"})
        assert response.status == 200, response

    def ask(self, node: Node) -> list[Answer]:
        return [node.get(f"/evaluation/{self.id}/{route}") for route in ROUTES]

    def is_sound(self, node: Node) -> bool:
        return [response.body for response in self.ask(node)] == self.sound

    def start_damaged(self, kind: str, way: str) -> Node:
        for folder in ("evals", "snap", "log", "blobs", "quarantine"):
            shutil.rmtree(self.data / folder)
        (self.data / "losses.jsonl").unlink(missing_ok=True)
        shutil.copytree(self.saved, self.data, dirs_exist_ok=True)
        files = [file for file in self.data.glob(KINDS[kind]) if file.stat().st_size > 0]
        assert files
        for file in files:
            WAYS[way](file)
        return self.node.start_waiting()

    def warns(self) -> bool:
        response = self.node.get(f"/evaluation/{self.id}")
        return response.status == 200 and bool(response.json().get("warnings") != self.warnings)

    def wrong_responses(self) -> list[Answer]:
        """Returns the responses that differ from the sound ones without an error or a warning."""
        if self.warns():
            return []
        pairs = zip(self.ask(self.node), self.sound)
        return [response for response, sound in pairs if response.body != sound and not is_refusal(response)]


def is_refusal(response: Answer) -> bool:
    """A node may lack a file or be unavailable. It may not deny that the evaluation exists."""
    if response.status in (404, 410):
        return response.json()["code"] in ("sources-gone", "log-not-found")
    return response.status == 503 or "missing-details" in response.headers


@pytest.fixture(scope="module")
def single(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Victim]:
    with Node(tmp_path_factory.mktemp("single"), is_warm=True) as node:
        yield Victim(node)


@pytest.fixture(scope="module")
def member(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Victim]:
    with Mesh(tmp_path_factory.mktemp("mesh"), 3, ["--slots", "1"]) as mesh:
        yield Victim(*mesh.nodes)


@pytest.mark.parametrize(("kind", "way"), cases(pytest.mark.ci))
def test_alone(single: Victim, kind: str, way: str) -> None:
    with single.start_damaged(kind, way) as node:
        assert single.wrong_responses() == []
        assert single.is_sound(node) == (kind == "index")
        node.wait_until(lambda: node.get("/evaluation").status == 200, "the node to serve the rest", HANG_S)


@pytest.mark.parametrize(("kind", "way"), cases(pytest.mark.soak))
def test_with_two_peers(member: Victim, kind: str, way: str) -> None:
    def is_repaired() -> bool:
        assert member.wrong_responses() == []
        return member.is_sound(node) and not member.warns() and node.get("/readyz").status == 200

    with member.start_damaged(kind, way) as node:
        node.wait_until(is_repaired, "the repair", HANG_S)
        node.wait_until(lambda: list(member.data.glob(KINDS["result"])), "the file of the result", HANG_S)
