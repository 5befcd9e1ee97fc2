"""The commands of the README and the tutorials print what those pages show.

test_boot.py has the README's ./boot.sh, and test_readme.py its curl commands.
"""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
from pathlib import Path

import netns
import pytest
import transcript
import warm
from callers import Caller
from node import PROGRAM, ROOT, UID_BASE, Node, build_environment, environment
from readme import section

pytestmark = pytest.mark.ci


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    """The examples inside a checkout that is itself a Python project, as in ours."""
    folder = tmp_path / "clone"
    shutil.copytree(Path(ROOT, "examples"), folder / "examples", ignore=shutil.ignore_patterns(
        "__pycache__", ".pytest_cache", "grades.csv.bak*"))
    shutil.copy(Path(ROOT, "pyproject.toml"), folder)
    subprocess.run(["git", "init", "-q", str(folder)], check=True)
    return folder


@pytest.fixture
def env(tmp_path: Path) -> dict[str, str]:
    """Of a shell in which the program and the plugin are installed."""
    folder = tmp_path / "bin"
    folder.mkdir()
    python = Caller(tmp_path / "venv").python
    (folder / "testmesh").symlink_to(os.path.abspath(PROGRAM))
    (folder / "pytest").write_text(f"#!/bin/sh\nPYTHONPATH={shlex.quote(os.path.join(ROOT, 'python'))} "
                                   f'exec {shlex.quote(python)} -m pytest -p testmesh.plugin "$@"\n')
    (folder / "pytest").chmod(0o755)
    return {**environment(), "PATH": f"{folder}:{os.environ['PATH']}", "COLUMNS": "80", "NO_COLOR": "1"}


@pytest.mark.soak
def test_the_readme_installs_what_it_uses(node: Node, clone: Path) -> None:
    shutil.copytree(Path(ROOT, "python"), clone / "python")
    for name in "README.md", "LICENSE", "CMakeLists.txt", ".gitignore":
        shutil.copy(Path(ROOT, name), clone)
    (clone / "build/release").mkdir(parents=True)
    (clone / "build/release/testmesh").symlink_to(os.path.abspath(PROGRAM))
    text = "\n".join(section("README.md", heading) for heading in ("Start", "Grade a class", "Speed up a test suite"))
    assert "TESTMESH_NODE=http://127.0.0.1:8080" in text, "the commands would not reach this test's node"
    transcript.check(text.replace("127.0.0.1:8080", node.address), clone, environment())


def test_the_tutorial_for_teams(node: Node, clone: Path, env: dict[str, str]) -> None:
    text = Path(ROOT, "docs/teams/tutorial.md").read_text("utf-8")
    transcript.check(text, clone, {**env, "TESTMESH_NODE": f"http://{node.address}"})


def test_instructors_need_no_node(tmp_path: Path, clone: Path, env: dict[str, str]) -> None:
    """With a network and a /var/lib of its own, so that the default port and data folder are free."""
    data = tmp_path / "var"
    data.mkdir(0o755)
    warm.plant(str(data / "testmesh-run"), PROGRAM, build_environment)
    options = {"TESTMESH_UID_BASE": str(UID_BASE + 50000), "TESTMESH_PYTHON": "python3", "TESTMESH_NO_REPEAT": "1"}
    try:
        with netns.Network(1) as network:
            prefix = [*network.places[0].prefix, "unshare", "-m", "sh", "-c", 'mount --bind "$0" /var/lib && exec "$@"',
                      str(data)]
            page = Path(ROOT, "docs/instructors/tutorial.md").read_text("utf-8")
            transcript.check(page, clone, {**env, **options}, prefix)
    except netns.NoNamespaces as error:
        pytest.skip(str(error))


@pytest.mark.parametrize("shown, printed, expected", [
    ("a  0.10 s\nb …", "b c\na 1 min 3 s", []),
    ("Ana 20.00\n…", "Ana 18.00\nRui 16.00", ["- Ana 20.00"]),
    ("a", "a\nwarning", ["+ warning"]),
    ("a\na", "a", ["- a"]),
])
def test_the_comparison(shown: str, printed: str, expected: list[str]) -> None:
    assert transcript.differences(shown, printed) == expected
