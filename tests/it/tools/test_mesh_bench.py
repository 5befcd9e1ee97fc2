"""bench/mesh_bench.c has its own executor, which must keep up with the real one."""
import os
import pathlib
import subprocess

import pytest

pytestmark = pytest.mark.ci

BUILD = os.environ.get("TESTMESH_BUILD_DEBUG", pathlib.Path(__file__).resolve().parents[3] / "build" / "debug")


def test_all_modules_are_dispatched(tmp_path: pathlib.Path) -> None:
    done = subprocess.run([pathlib.Path(BUILD, "mesh-bench"), "dispatch", "--nodes", "1", "--modules", "20", "--dir",
                           tmp_path], capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0 and done.stdout.startswith("modules 20 "), done
