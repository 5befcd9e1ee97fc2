"""The README's curl commands, on the nodes and nginx of ./boot.sh, with a local git server in GitHub's place."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any, Iterator

import gitserver
import pytest
from booted import Boot
from node import ROOT
from readme import Reader, section, serve_calculator

pytestmark = [pytest.mark.quick, pytest.mark.harmless,
              pytest.mark.skipif(bool(gitserver.missing()), reason=str(gitserver.missing()))]


@pytest.fixture
def reader(tmp_path: Path) -> Iterator[Reader]:
    (tmp_path / "examples").symlink_to(Path(ROOT, "examples"))
    boot = Boot(tmp_path / ".testmesh")
    with gitserver.GitServer(tmp_path / "git") as server:
        try:
            boot.must("start", **serve_calculator(server))
            yield Reader(tmp_path, boot, server.url("OWNER/NAME"))
        finally:
            boot.close()


def fields(value: Any, path: str = "") -> set[tuple[str, str]]:
    """The path and type of each value in a response, as the manual writes them: ("nodes[].address", "string")."""
    if isinstance(value, dict):
        return {field for key, item in value.items()
                for field in fields(item, f"{path}.{'HOST:PORT' if ':' in key else key}")}
    if isinstance(value, list):
        return {field for item in value for field in fields(item, path + "[]")}
    return {(path[1:], {str: "string", int: "number"}[type(value)])}


def check_the_documented_fields(reader: Reader) -> None:
    routes = ("/stats", "/network", "/peers")
    stats, network, peers = responses = [reader.get(reader.addresses[0] + route) for route in routes]
    for route, response in zip(routes, responses):
        example = section("docs/operators/monitoring.md", f"GET {route}").split("```json")[1].split("```")[0]
        assert fields(response) == fields(json.loads(example))
    everyone = set(reader.addresses)
    assert {node["address"] for node in stats["nodes"]} == everyone
    assert all(sum(node[count] for node in stats["nodes"]) == stats["all"][count] for count in ("passed", "failed"))
    assert {node: set(others) for node, others in network.items()} == {node: everyone - {node} for node in everyone}
    assert peers["peers"] == network[reader.addresses[0]]


def test_the_four_uses_and_a_killed_node(reader: Reader) -> None:
    reader.follow("Use the mesh")
    check_the_documented_fields(reader)
    reader.follow("How it works")
    assert not reader.run(f"curl {reader.addresses[0]}/healthz || true"), "node 1 is still alive"
