"""Nodes without a compiler or Python's headers. Each lacks them in a mount namespace of its own."""
from __future__ import annotations

import glob
import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any, Iterator

import extensions
import pytest
import zips
from mesh import Mesh
from node import PROGRAM, Node, environment

PYTHON = "/usr/bin/python3"
LACK = "(package python3-dev)"
GIVEN = "import pytest\ndef test_optional(): pytest.importorskip('netifaces')\ndef test_plain(): pass\n"

pytestmark = [pytest.mark.ci, pytest.mark.skipif(os.geteuid() != 0, reason="only root can hide the headers")]


def after(mount: str) -> list[str]:
    return ["unshare", "--mount", "sh", "-ec", mount + '; exec "$@"', "sh"]


WITHOUT_HEADERS = after('for folder in /usr/include/python3*; do mount -t tmpfs none "$folder"; done')
WITHOUT_GXX = after("mount --bind /dev/null /usr/bin/g++")


def run(node: Node, files: dict[str, str], *fields: Any, **options: Any) -> Any:
    sent = ("options", None, None, json.dumps({"layout": "class", **options}).encode())
    return node.wait_done(node.submit(zips.of_files(files), fields=[sent, *fields]))


@pytest.fixture(scope="module")
def lacking(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("lacking"), "--python", PYTHON, start=False) as node:
        node.prefix = WITHOUT_HEADERS
        yield node.start()


@pytest.mark.parametrize("prefix, lack", [([], ""), (WITHOUT_HEADERS, LACK), (WITHOUT_GXX, "(package g++)")])
def test_doctor_names_the_package(prefix: list[str], lack: str) -> None:
    said = subprocess.run([*prefix, PROGRAM, "doctor", "--python", PYTHON, "--node", "127.0.0.1:1"],
                          env=environment(), capture_output=True, text=True, check=True).stdout
    line = " ".join(said.split())
    assert f"{'note' if lack else 'ok'} compilers " in line and lack in line, said


@pytest.mark.soak
@pytest.mark.parametrize("options", [{}, {"strict": True}], ids=["lenient", "strict"])
def test_a_failure_after_a_failed_build_gives_no_mark(lacking: Node, options: dict[str, bool]) -> None:
    document = run(lacking, extensions.BOTH, **options)
    assert document["verdict"] == "incomplete"
    for project in document["projects"].values():
        assert project["nota"] is None and LACK in project["message"], project


def test_other_projects_keep_their_marks(lacking: Node) -> None:
    """The output of a build or a test decides nothing, and neither does a package that the index lacks."""
    forged = "def test_it(): raise OSError('x.c:1:10: fatal error: Python.h: No such file or directory')\n"
    projects = run(lacking, {**extensions.own_extension("optional", test="def test_it(): pass\n"),
                             "forged/test_it.py": forged, "forged/requirements.txt": "six==0.0.1\n"})["projects"]
    assert {name: project["nota"] for name, project in projects.items()} == {"optional": 20, "forged": 0}
    assert any(LACK in note for note in projects["optional"]["notes"])


def test_a_skipped_test_of_the_instructor_gives_no_mark(lacking: Node) -> None:
    tests = ("tests", "tests.zip", "application/zip", zips.of_files({"test_given.py": GIVEN}))
    project = run(lacking, {**extensions.without_wheel("ana"), "ana/code.py": ""}, tests)["projects"]["ana"]
    assert project["nota"] is None and LACK in project["message"], project


@pytest.mark.soak
def test_a_rerun_uses_the_tools_as_soon_as_they_are_installed(tmp_path: Path) -> None:
    with Node(tmp_path, "--python", PYTHON, start=False) as node:
        node.prefix = WITHOUT_HEADERS
        first = run(node.start(), {**extensions.BOTH, "source/test_other.py": "def test_it(): pass\n"})
        for folder in glob.glob("/usr/include/python3*"):
            shutil.copytree(folder, f"/proc/{node.pid}/root{folder}", dirs_exist_ok=True)
        again = node.request("POST", f"/evaluation/{first['id']}/rerun", json.dumps({"only": "failed"}),
                             {"Content-Type": "application/json"}).json()
        marks = [[row["nota"] for row in document["projects"].values()]
                 for document in (first, node.wait_done(again["id"]))]
        assert marks == [[None, None], [20, 20]]


@pytest.mark.soak
def test_the_only_node_with_the_tools_gets_the_projects(tmp_path: Path) -> None:
    """More nodes lack them than the leader would try one by one. A fault of the code is the project's again."""
    with Mesh(tmp_path, 5, ["--slots", "1", "--python", PYTHON], start=False) as mesh:
        for node in mesh.nodes[:4]:
            node.prefix = WITHOUT_HEADERS
        broken = extensions.own_extension("broken", extensions.ANSWER.replace("&module", "&misspelt"))
        document = run(mesh.start()[0], {**extensions.BOTH, **broken})
    projects = document["projects"]
    assert {name: project["nota"] for name, project in projects.items()} == {"extension": 20, "source": 20, "broken": 0}
    assert any("answer.c:3:" in note and "misspelt" in note for note in projects["broken"]["notes"]), projects
