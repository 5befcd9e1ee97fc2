"""The tests of grading pass on a node that has only the oldest Python and the oldest pytest."""
from __future__ import annotations

import glob
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from node import SANITIZED

pytestmark = [pytest.mark.soak, pytest.mark.skipif(SANITIZED, reason="it tests the harness, not the program")]

# The other files of this folder need packages that have dropped these versions.
FILES = ["test_grading.py", "test_controls.py", "test_renamed_test_ids.py", "test_hidden_content.py", "test_rerun.py",
         "test_solution_decides.py"]
PYTHONS = ["~/.pyenv/versions/3.8.*/bin/python3", "~/.local/share/uv/python/cpython-3.8.*/bin/python3"]


@pytest.mark.parametrize("name", FILES)
def test_grading_with_python_3_8_and_pytest_6(tmp_path: Path, name: str) -> None:
    found = [path for pattern in PYTHONS for path in glob.glob(os.path.expanduser(pattern))]
    python = found[0] if found else shutil.which("python3.8")
    if not python:
        pytest.skip("there is no Python 3.8 here")
    wheels = tmp_path / "wheels"
    subprocess.run([sys.executable, "-m", "pip", "download", "--quiet", "--only-binary=:all:", "--python-version=3.8",
                    "--dest", wheels, "pytest==6.2.5", "gradescope-utils"], check=True)
    env = {"TESTMESH_PYTHON": python, "PIP_FIND_LINKS": str(wheels), "PIP_NO_INDEX": "1"}
    path = os.environ["PATH"] + os.pathsep + os.path.dirname(python)  # a reproduction looks for it there
    done = subprocess.run([sys.executable, "-m", "pytest", "-q", "--import-mode=importlib", "-p", "no:cacheprovider",
                           "-m", "not soak", "--basetemp", tmp_path / "t", Path(__file__).with_name(name)],
                          env={**os.environ, "PATH": path, "TESTMESH_TEST_NODE_ENV": json.dumps(env),
                               "TESTMESH_TEST_KINDS": ""},
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-20000:]
