"""Idle nodes join the slow preparation of an unknown project. These tests need an otherwise idle machine."""
from __future__ import annotations

import os
from pathlib import Path

import pytest
import zips
from mesh import Mesh

pytestmark = [pytest.mark.soak, pytest.mark.alone]

SLEEPS = "sleep 8"
COMPUTES = f"for n in $(seq {os.cpu_count()}); do timeout 8 sha256sum /dev/zero & done; wait"


@pytest.mark.parametrize("setup, nodes", [(SLEEPS, 2), (COMPUTES, 1)], ids=["sleeps", "computes"])
def test_a_second_node_helps_only_on_an_idle_machine(tmp_path: Path, setup: str, nodes: int) -> None:
    files = {f"new/test_{n}.py": "import time\ndef test_it(): time.sleep(1)\n" for n in range(6)}
    files["new/testmesh.ini"] = f"setup = {setup}\n"
    with Mesh(tmp_path, 2, ["--slots", "1"]) as mesh:
        mesh[0].wait_done(mesh[0].submit(zips.of_files({"other/test_it.py": "def test_it(): pass\n"})))
        document = mesh[0].wait_done(mesh[0].submit(zips.of_files(files)))
        assert document["verdict"] == "passed"
        assert len({module["node"] for module in document["module_results"]["new"].values()}) == nodes
