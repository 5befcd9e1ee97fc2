"""A testmesh.ini means the same in a project and beside an instructor's tests."""

import json
import pathlib
import subprocess
from typing import Any

import pytest
import zips
from node import PROGRAM, Node, environment, form

# Nothing is downloaded, unless the first line is lost (then requirements.txt applies) or its marker is.
SETTINGS = """dependencies = six ; python_version < "3"
[env]
FLAGS: level=2
MODE = fast ; the other mode is slow
export NAME="Shop #1"
[points]
test_shop.py::test_env = 5
"""
TEST = """import importlib.util
import os
import shop


def test_env():
    assert [os.environ[name] for name in ("FLAGS", "MODE", "NAME")] == ["level=2", "fast", "Shop #1"]
    assert not importlib.util.find_spec("six")
    assert not os.path.exists(".testmesh-settings.json")
"""
PROJECT = {"shop.py": "", "requirements.txt": "--no-index\n"}
TESTS = {"test_shop.py": TEST, "testmesh.ini": SETTINGS}


def send(node: Node, **fields: dict[str, str]) -> Any:
    kind, body = form([(name, name + ".zip", "application/zip", zips.of_files(files))
                       for name, files in fields.items()])
    return json.loads(node.request("POST", "/evaluation?wait=60", body, {"Content-Type": kind}).body)


def test_in_a_project(node: Node) -> None:
    [project] = send(node, file={**PROJECT, **TESTS})["projects"].values()
    assert project["nota"] == 20, project
    assert [note.split(":")[0] for note in project["notes"]] == [
        "testmesh.ini line 4", "testmesh.ini line 5",
        "testmesh.ini has settings that apply only in an instructor's tests"]


def test_beside_the_tests(node: Node) -> None:
    settings = f"colour = red\n{SETTINGS}[env]\ndist = no\n"
    document = send(node, file=PROJECT, tests={**TESTS, "testmesh.ini": settings})
    [project] = document["projects"].values()
    assert project["nota"] == 20 and not project.get("notes"), project
    assert "line 1: unknown key" in json.dumps(document)
    assert "line 10: dist is in [env]" in json.dumps(document)


@pytest.mark.parametrize("line", ["python = newest", "install = wheel", "dist = each", "dependencies = six, toolz",
                                  "dependencies = -r more.txt", "requirements = six=1.17"])
def test_an_instructors_invalid_value_is_refused_with_its_line(node: Node, line: str) -> None:
    problem = send(node, file=PROJECT, tests={**TESTS, "testmesh.ini": "[testmesh]\n" + line})
    assert (problem["status"], problem["code"]) == (422, "bad-settings")
    assert "testmesh.ini, line 2: " + line.split()[0] in problem["detail"]


@pytest.mark.harmless
def test_inspect_reads_each_projects_own_file(tmp_path: pathlib.Path) -> None:
    upload = tmp_path / "class.zip"
    upload.write_bytes(zips.of_files({"a/test_a.py": TEST, "a/testmesh.ini": SETTINGS, "b/test_a.py": TEST}))
    out = subprocess.check_output([PROGRAM, "inspect", "--json", "--layout", "class", upload], env=environment())
    lists = [json.loads(line)["requirements"]["text"] for line in out.splitlines()]
    assert lists == ['six ; python_version < "3"\n', ""]
