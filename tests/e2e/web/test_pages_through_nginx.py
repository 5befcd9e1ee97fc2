"""A class through nginx in a real browser, while each node of the mesh dies once: the one that leads the run, and the
one that the page hangs on."""
from __future__ import annotations

import pathlib

import journey
import pytest
from front import Front, find_nginx
from mesh import Mesh

pytestmark = pytest.mark.soak

if find_nginx() is None:
    pytest.skip("nginx is not installed", allow_module_level=True)


def test_a_class_through_the_front_while_nodes_die(tmp_path: pathlib.Path) -> None:
    with Mesh(tmp_path / "mesh", 3, ["--slots", "2"]) as mesh, \
            Front(tmp_path / "front", [node.home for node in mesh.nodes]) as front:

        def lose_each() -> None:
            for node in mesh.nodes:
                node.kill()
                mesh.wait_agree(timeout=60)
                node.restart()
                mesh.wait_agree(timeout=60)

        journey.go(front.address, tmp_path, lose_each)
