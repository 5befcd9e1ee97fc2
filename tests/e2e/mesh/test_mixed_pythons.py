"""Nodes with different Pythons: a project, and a whole class, runs on one minor version."""

from __future__ import annotations

import glob
import os
import shutil
import subprocess
from typing import Any, Iterator

import pytest
import zips
from mesh import Mesh

pytestmark = pytest.mark.ci

SYSTEM = "/usr/bin/python3"


def minor_of(python: str) -> str:
    said = subprocess.run([python, "-c", "import sys; print('%d.%d' % sys.version_info[:2])"], capture_output=True,
                          text=True, check=False)
    return said.stdout.strip()


def find_other() -> str:
    """An interpreter of another minor version than the system's."""
    found = sorted(glob.glob(os.path.expanduser("~/.pyenv/versions/3.*/bin/python3")))
    found += filter(None, (shutil.which(f"python3.{minor}") for minor in range(9, 20)))
    for python in found:
        if minor_of(python) not in ("", "3.8", minor_of(SYSTEM)):
            return python
    pytest.skip("there is no second minor version of Python here")


@pytest.fixture(scope="module")
def mixed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Mesh, str, str]]:
    """Two nodes with the usual version, and the last one with the rare one."""
    other = find_other()
    with Mesh(tmp_path_factory.mktemp("mixed"), 3, options=["--slots", "1"], start=False) as mesh:
        for node, python in zip(mesh.nodes, (SYSTEM, SYSTEM, other)):
            node.options += ["--python", python]
        mesh.start()
        yield mesh, minor_of(SYSTEM), minor_of(other)


def expecting(version: str) -> str:
    return f"import sys\n\n\ndef test_version():\n    assert sys.version.startswith('{version}.')\n"


def requiring(version: str) -> str:
    return f'[project]\nname = "x"\nversion = "1"\nrequires-python = "=={version}.*"\n'


def grade(mesh: Mesh, students: dict[str, str], tests: dict[str, str]) -> dict[str, Any]:
    fields = [("tests", "tests.zip", None, zips.of_files(tests)), ("layout", None, None, b"class")]
    document: dict[str, Any] = mesh[2].wait_done(mesh[2].submit(zips.of_files(students), fields=fields))
    return document


def results(document: dict[str, Any]) -> set[tuple[float, str]]:
    return {(project["nota"], project["python"]) for project in document["projects"].values()}


def test_nodes_announce_their_tools(mixed: tuple[Mesh, str, str]) -> None:
    mesh, usual, rare = mixed
    tools = {node["name"]: node["tools"] for node in mesh[0].get_json("/nodes")["nodes"]}
    assert [tools[f"node-{number}"]["pythons"] for number in range(3)] == [[usual], [usual], [rare]]
    assert tools["node-2"]["architecture"] == os.uname().machine and "c" in tools["node-2"]["compilers"]


@pytest.mark.soak
def test_only_the_instructor_chooses_the_version_of_a_class(mixed: tuple[Mesh, str, str]) -> None:
    mesh, usual, rare = mixed
    students = {f"s{number}/calc.py": f"X = {number}\n" for number in range(5)}
    students["s0/pyproject.toml"] = requiring(rare)
    document = grade(mesh, students, {"tests/test_a.py": "import calc\n" + expecting(usual)})
    assert results(document) == {(20, usual)}
    assert any(f"the whole class runs on {usual}." in note for note in document["projects"]["s0"]["notes"])
    document = grade(mesh, students, {"tests/test_a.py": "import calc\n" + expecting(rare),
                                      "tests/testmesh.ini": f"python = {rare}\n"})
    assert results(document) == {(20, rare)}
    assert results(mesh[0].wait_done(mesh[0].request("POST", f"/evaluation/{document['id']}/rerun").json()["id"])) == {
        (20, rare)}


def test_each_project_runs_on_the_version_that_it_needs(mixed: tuple[Mesh, str, str]) -> None:
    mesh, usual, rare = mixed
    newest = max(usual, rare, key=lambda version: int(version[2:]))
    files = {"plain/tests/test_a.py": expecting(usual), "rare/pyproject.toml": requiring(rare),
             "rare/tests/test_a.py": expecting(rare), "future/pyproject.toml": requiring("3.60"),
             "future/tests/test_a.py": expecting(newest)}
    projects = mesh[0].wait_done(mesh[0].submit(zips.of_files(files)))["projects"]
    assert {name: (row["nota"], row["python"]) for name, row in projects.items()} == {
        "plain": (20, usual), "rare": (20, rare), "future": (20, newest)}
    assert any("which no node has" in note for note in projects["future"]["notes"])
    strict = [("options", None, None, b'{"strict": true}')]
    future = mesh[0].wait_done(mesh[0].submit(zips.of_files(files), fields=strict))["projects"]["future"]
    assert future["nota"] is None and "requires Python ==3.60.*" in future["message"]


def test_a_second_node_confirms_a_missing_package(mixed: tuple[Mesh, str, str]) -> None:
    mesh, usual, _ = mixed
    files = {"p/requirements.txt": "testmesh-there-is-no-such-package\n", "p/tests/test_a.py": expecting(usual)}
    project = mesh[0].wait_done(mesh[0].submit(zips.of_files(files)))["projects"]["p"]
    assert project["nota"] == 20 and any("is left out" in note for note in project["notes"])
    passed_on = sum(node.tail(1 << 20).count("chore_passed_on") for node in mesh.nodes)
    assert passed_on in (1, 2), "both nodes with this Python may have begun to prepare it"
