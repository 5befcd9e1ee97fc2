"""Uploads to a mesh whose links are slow or broken."""

from __future__ import annotations

import json
import os
import subprocess
import zipfile

import pytest
import zips
from mesh import Mesh
from netns import Network, NoNamespaces
from node import PROGRAM

pytestmark = pytest.mark.soak

PROJECT = zips.project("p", test_p=zips.passing(1))


@pytest.fixture
def network():
    try:
        made = Network(5)
    except NoNamespaces as error:
        pytest.skip(f"no network namespaces: {error}")
    with made:
        yield made


@pytest.mark.parametrize("headers", [{}, {"Idempotency-Key": "slow"}])
def test_an_upload_takes_as_long_as_it_moves(network, tmp_path, headers):
    """Two copies of 100 MB need 16 s at 100 Mbit/s."""
    large = {f"p/{name}.bin": os.urandom(50_000_000) for name in "ab"}
    data = zips.of_files({**PROJECT, **large}, zipfile.ZIP_STORED)
    for number in range(3):
        network.throttle(number, "100mbit")
    with Mesh(tmp_path, 3, network=network) as mesh:
        answer = mesh[0].post_zip(data, headers=headers)
        assert (answer.status, answer.json().get("replicas")) == (202, 3), answer


def test_many_small_projects_are_accepted_over_a_long_distance(network, tmp_path):
    """One round trip for each project would take 19 s."""
    files = {}
    for number in range(120):
        files.update(zips.project(f"p{number}", test_p=zips.passing(1) + f"# {number}\n"))
    with network.delayed(0.08), Mesh(tmp_path, 3, network=network) as mesh:
        answer = mesh[0].post_zip(zips.of_files(files))
        assert (answer.status, answer.json().get("replicas")) == (202, 3), answer
        document = mesh[0].wait_done(answer.json()["id"], timeout=600)
        passed = [row["passed"] for modules in document["module_results"].values() for row in modules.values()]
        assert (document["status"], passed) == ("done", [1] * 120)


def test_broken_links_are_named_and_avoided(network, tmp_path):
    def broken() -> list[str]:
        said = subprocess.run([*network.places[0].prefix, PROGRAM, "mesh", "--json", "--node", mesh[0].address],
                              capture_output=True, check=True).stdout
        return sorted(warning.split()[0] for warning in json.loads(said)["warnings"] if "is broken" in warning)

    with Mesh(tmp_path, 5, network=network) as mesh:
        assert broken() == []
        network.cut(0, 1)
        network.cut(0, 2)
        mesh.wait(lambda: broken() == ["node-1", "node-2"], "both links are named", 60)
        for _ in range(10):
            answer = mesh[0].post_zip(zips.of_files(PROJECT))
            assert (answer.status, answer.json().get("replicas")) == (202, 3), answer
        counters = next(node["counters"] for node in mesh[0].get_json("/nodes")["nodes"] if "counters" in node)
        assert counters["own"]["replaced"] == 0
        network.heal()
        mesh.wait(lambda: broken() == [], "the links are whole", 60)
