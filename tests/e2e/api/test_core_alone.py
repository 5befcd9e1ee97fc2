"""The core works without its applications. testmesh-core is the program linked with an empty list of them."""
from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path

import gitserver
import pytest
import zips
from mesh import Mesh
from node import PROGRAM, ROOT

pytestmark = pytest.mark.harmless

CORE = Path(PROGRAM).with_name("testmesh-core")


def defined_symbols(*files: Path) -> set[str]:
    """The global symbols of programs or libraries, except those that the compiler adds."""
    text = subprocess.check_output(["nm", "-g", "--defined-only", "--just-symbols", *files], text=True)
    return {name for name in text.split() if name.isidentifier() and not name.startswith("_")}


def test_no_object_of_an_application_is_linked() -> None:
    of_apps = defined_symbols(*CORE.parent.glob("node/apps/*/lib*.a"))
    assert "assignments_app" in of_apps & defined_symbols(Path(PROGRAM))
    assert not of_apps & defined_symbols(CORE)


@pytest.fixture
def server(tmp_path: Path) -> Iterator[gitserver.GitServer]:
    if gitserver.missing():
        pytest.skip(gitserver.missing())
    with gitserver.GitServer(tmp_path / "git") as running:
        running.repository("OWNER/NAME", zips.files_of(str(Path(ROOT, "examples", "calculator"))))
        yield running


@pytest.fixture
def mesh(server: gitserver.GitServer, tmp_path: Path) -> Iterator[Mesh]:
    with Mesh(tmp_path / "mesh", 2, server.node_options(), start=False) as running:
        for node in running.nodes:
            node.program = str(CORE)
            node.env.update(server.node_env(installs=True))
        running.start()
        yield running


def test_the_four_uses_of_the_readme(mesh: Mesh, server: gitserver.GitServer) -> None:
    node, peer = mesh.nodes
    network = {node.address: [peer.address], peer.address: [node.address]}
    node.wait_until(lambda: node.get_json("/network") == network, "each node lists its peer")

    upload = node.submit(zips.of_examples("calculator", "bank-failing"))
    projects = peer.wait_done(upload)["projects"]
    assert {name: project["nota"] for name, project in projects.items()} == {"calculator": 20, "bank-failing": 12}

    response = node.request("POST", "/evaluation", json.dumps({"projects": [server.url("OWNER/NAME")]}),
                            {"Content-Type": "application/json"})
    assert node.wait_done(response.json()["id"])["projects"]["NAME"]["nota"] == 20

    totals = {"failed": 4, "passed": 32, "projects": 3, "evaluations": 2}
    node.wait_until(lambda: node.get_json("/stats")["all"] == totals, "/stats counts both evaluations")

    for route_of_an_app in ("/execute", "/users/me", f"/evaluation/{upload}/junit.xml", "/assignments"):
        assert node.get(route_of_an_app).status == 404
    assert node.get("/metrics").status == 200
