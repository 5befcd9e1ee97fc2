"""Packages as of a date: on request, for a class, and automatically for an old commit."""
import datetime
import glob
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any, Dict, Iterator, Optional

import gitserver
import pytest
import zips
from gate import Gate
from mesh import Mesh
from node import PROGRAM, Node
from packages import Index
from statusapi import StatusApi

pytestmark = pytest.mark.ci

if gitserver.missing() or not (os.environ.get("TESTMESH_UV") or shutil.which("uv")):
    pytest.skip(gitserver.missing() or "uv is not installed", allow_module_level=True)

DAY = "2020-06-01"
TEST = "from oldlib import escape\n\n\ndef test_it():\n    assert escape\n"
OLD = {"requirements.txt": "oldlib\n", "test_it.py": TEST}
LOCKED = {"Pipfile": '[packages]\noldlib = "*"\n', "Pipfile.lock": '{"default": {"oldlib": {"version": "==2.0"}}}'}
CHOSEN = f"packages as of {DAY}; with today's: ImportError: cannot import name 'escape' from "
KIOSK = {"requirements.txt": "Flask==1.1.2\n",
         "kiosk.py": "from flask import Flask\napp = Flask(__name__)\napp.add_url_rule('/', 'home', lambda: 'open')\n",
         "test_kiosk.py": "from kiosk import app\ndef test_home(): assert app.test_client().get('/').data == b'open'\n"}
REPOSITORIES = {
    "old": OLD,
    "kiosk": KIOSK,
    "conftest": {**OLD, "conftest.py": "from oldlib import escape\n"},
    "stops": {**OLD, "test_a.py": zips.passing(1), "test_z.py": TEST, "pytest.ini": "[pytest]\naddopts = -x\n"},
    "half": {**OLD, "test_other.py": zips.passing(1)},
    "failing": {**OLD, "test_it.py": "def test_it():\n    from oldlib import escape\n"},
    "locked": {**LOCKED, "test_it.py": TEST},
    "unused-lock": {**LOCKED, **OLD},
    "refusing": {**OLD, "testmesh.ini": "as_of = none\n"},
    "broken": {**OLD, "test_it.py": "from oldlib import never\n"},
    "mistaken": {"test_it.py": "from packaging.version import Version\n"
                               "def test_a(): Version('x')\ndef test_b(baskte): pass\n"},
    "undated": {**OLD, "requirements.txt": "oldlib\nundatedlib\n"},
}


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[gitserver.GitServer]:
    with gitserver.GitServer(tmp_path_factory.mktemp("git")) as server:
        server.date = f"{datetime.date.today() - datetime.timedelta(300)}T12:00:00Z"
        server.repository("o/recent", OLD)
        server.date = DAY + "T12:00:00Z"
        for name, files in REPOSITORIES.items():
            server.repository("o/" + name, files)
        yield server


@pytest.fixture(scope="module")
def env(server: gitserver.GitServer) -> Iterator[Dict[str, Optional[str]]]:
    with Index() as index:
        index.add_wheel("oldlib", "1.0", more={"oldlib.py": "escape = True\n"}, day="2019-01-01")
        index.add_wheel("oldlib", "2.0", day="2023-01-01")
        index.add_wheel("undatedlib")
        yield {**server.node_env(installs=True), "PIP_EXTRA_INDEX_URL": index.url}


@pytest.fixture(scope="module")
def api(server: gitserver.GitServer) -> Iterator[StatusApi]:
    with StatusApi(server) as api:
        yield api


@pytest.fixture(scope="module")
def node(server: gitserver.GitServer, api: StatusApi, env: Dict[str, Optional[str]],
         tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), *server.node_options(), *api.node_options(), env=env,
              is_warm=True) as node:
        yield node


def post(node: Node, path: str, **request: Any) -> str:
    response = node.request("POST", path, json.dumps(request), {"Content-Type": "application/json"})
    assert response.status == 202, response
    return str(response.json()["id"])


def clone(node: Node, server: gitserver.GitServer, name: str, **request: Any) -> Any:
    return node.wait_done(post(node, "/evaluation", projects=[server.url("o/" + name)], **request))["projects"][name]


def upload(node: Node, files: Dict[str, str], tests: Optional[Dict[str, str]] = None, **options: Any) -> Any:
    fields: Any = [("options", None, None, json.dumps(options).encode())]
    fields += [("tests", "tests.zip", None, zips.of_files(tests))] if tests else []
    data = zips.of_files({"a/" + path: text for path, text in files.items()})
    return node.wait_done(node.submit(data, fields=fields))["projects"]["a"]


@pytest.mark.soak
@pytest.mark.skipif(sys.version_info >= (3, 14), reason="the Flask of 2020 does not run on this Python")
def test_the_row_the_json_and_the_status_name_the_date(node: Node, server: gitserver.GitServer, api: StatusApi) -> None:
    id = post(node, "/evaluation", projects=[server.url("o/kiosk")], statuses=True, auth_token=server.token)
    row = node.wait_done(id)["projects"]["kiosk"]
    assert (row["passed"], row.get("as_of")) == (1, DAY) and row["notes"][0].startswith(CHOSEN), row
    node.wait_until(lambda: "failure" in api.states("o/kiosk"), "the status")
    assert "20/20, 1 of 1 passed, but not set up as declared: the tests need" in str(api.told("o/kiosk")[-1])
    shown = subprocess.run([PROGRAM, "show", id, "--node", str(node.address)], capture_output=True, text=True,
                           check=False)
    assert any(line.split()[:2] == ["kiosk", "1"] and CHOSEN in line for line in shown.stdout.splitlines()), shown
    again = node.wait_done(post(node, f"/evaluation/{id}/rerun"))["projects"]["kiosk"]
    assert (again["passed"], again["notes"][0]) == (1, row["notes"][0]), again
    assert row["verdict"] == again["verdict"] == "failed" and f"--as-of {DAY}" in again["repair"]
    assert clone(node, server, "kiosk", options={"as_of": DAY})["verdict"] == "passed"


@pytest.mark.parametrize("name", ["conftest", "stops"])
def test_errors_that_end_the_collection_count(node: Node, server: gitserver.GitServer, name: str) -> None:
    row = clone(node, server, name)
    assert row["outcome"] == "passed" and row["notes"][0].startswith(CHOSEN), row


def test_an_unused_lock_file_does_not_prevent_the_date(node: Node, server: gitserver.GitServer) -> None:
    row = clone(node, server, "unused-lock")
    assert (row["passed"], row.get("as_of")) == (1, DAY), row


@pytest.mark.soak
@pytest.mark.parametrize("name, options, note", [
    ("recent", {}, "try --as-of"), ("half", {}, "try --as-of"), ("failing", {}, "try --as-of"), ("refusing", {}, None),
    ("old", {"as_of": "none"}, None),
    ("old", {"strict": True}, f"try --as-of {DAY}"),
    ("locked", {}, None),
    ("broken", {}, f"--as-of {DAY} did not help: ImportError: cannot import name 'never'"),
    ("undated", {}, "the package index does not say when the files of undatedlib were uploaded")])
def test_todays_packages_stay(node: Node, server: gitserver.GitServer, name: str, options: Dict[str, Any],
                              note: Optional[str]) -> None:
    row = clone(node, server, name, options=options)
    assert "as_of" not in row and row["failed"] + row["errors"] == 1 and row["nota"] is not None, row
    assert [bool(note) and note in text for text in row["notes"] if "as-of" in text] == [True] * bool(note), row


def test_an_archive_gets_the_suggestion(node: Node) -> None:
    row = upload(node, OLD)
    assert row["errors"] == 1 and "try --as-of DATE" in row["notes"][0], row
    assert upload(node, {**OLD, "test_it.py": "from own import x\n", "own.py": ""})["notes"] == []
    for row in (upload(node, OLD, as_of=DAY, strict=True), upload(node, {**OLD, "testmesh.ini": f"as_of = {DAY}\n"})):
        assert (row["passed"], row["as_of"], len(row["notes"])) == (1, DAY, 1), row
        assert row["notes"][0].startswith(f"the pytest of {DAY} is too old")


def test_the_date_holds_when_a_package_is_left_out(node: Node) -> None:
    row = upload(node, {**OLD, "requirements.txt": "oldlib==7\n"}, as_of=DAY)
    assert row["passed"] == 1 and "taken in another version" in "\n".join(row["notes"]), row


def test_only_the_instructors_date_counts(node: Node) -> None:
    student = {"requirements.txt": "oldlib\n", "own.py": "x = 1\n", "testmesh.ini": f"as_of = {DAY}\n"}
    row = upload(node, student, {"test_it.py": TEST})
    assert row["passed"] == 0 and "as_of" not in row and "as_of" in row["notes"][0], row
    student["testmesh.ini"] = "as_of = none\n"
    row = upload(node, student, {"test_it.py": TEST, "testmesh.ini": f"as_of = {DAY}\n"})
    assert (row["passed"], row["as_of"]) == (1, DAY), row


@pytest.mark.parametrize("day, version", [("2019-07-01", "6.2.5"), *(
    pytest.param(*pair, marks=pytest.mark.soak)
    for pair in (("2022-03-01", "7.0.1"), ("2023-01-01", "7.2.0"), ("2024-02-01", "8.0.0")))])
def test_the_harness_works_with_the_pytest_of_the_date(node: Node, day: str, version: str) -> None:
    files = {"requirements.txt": "pytest-mock\n", "test_it.py": "import pytest, sys\ndef test_fails(mocker): assert 0\n"
             "least = '7.3.2' if sys.version_info >= (3, 12) else ''\n"
             f"def test_version(): assert pytest.__version__ == max('{version}', least)\n"}
    row = upload(node, files, as_of=day, coverage="report")
    assert (row["passed"], row["failed"], row["coverage"] > 50) == (1, 1, True), row
    broken = zips.of_files({"a/" + path: text for path, text in {**files, "conftest.py": "1 / 0\n"}.items()})
    options = ("options", None, None, json.dumps({"as_of": day, "coverage": "report"}).encode())
    module = node.wait_done(node.submit(broken, fields=[options]))["module_results"]["a"]["test_it.py"]
    assert module["message"].startswith("ZeroDivisionError"), module


@pytest.mark.soak
def test_pip_says_that_it_cannot(tmp_path: Path) -> None:
    with Node(tmp_path, env={"TESTMESH_UV": "/nonexistent/uv"}) as node:
        row = upload(node, OLD, as_of=DAY)
    assert row["nota"] is None and "that needs uv" in row["message"], row


@pytest.mark.soak
def test_the_plan_binds_the_date_and_its_python(tmp_path: Path, server: gitserver.GitServer,
                                                env: Dict[str, Optional[str]]) -> None:
    oldest = glob.glob(os.path.expanduser("~/.pyenv/versions/3.8.*/bin/python3"))
    if not oldest:
        pytest.skip("pyenv has no Python 3.8 here")
    gate = Gate()
    server.repository("o/held", {**OLD, "test_it.py": TEST + gate.module})
    options = [*server.node_options(), "--python", "/usr/bin/python3", "--python", oldest[0]]
    with Mesh(tmp_path, 3, options=options, start=False) as mesh:
        for node in mesh.nodes:
            node.env, node.is_warm = env, False
        mesh.start()
        id = post(mesh[0], "/evaluation", projects=[server.url("o/held")])

        def find_executor() -> Any:
            return mesh[0].evaluation(id)["module_results"].get("held", {}).get("test_it.py", {}).get("node")

        address = mesh[0].wait_until(find_executor, "the module runs")
        first, *others = sorted(mesh.nodes, key=lambda node: node.home != address)
        first.kill()
        gate.open(*others)
        row = others[0].wait_done(id)["projects"]["held"]
    assert (row["passed"], row["as_of"], row["python"]) == (2, DAY, "3.8"), row


@pytest.mark.soak
def test_an_older_python_alone_is_no_repair(tmp_path: Path, server: gitserver.GitServer,
                                            env: Dict[str, Optional[str]]) -> None:
    oldest = glob.glob(os.path.expanduser("~/.pyenv/versions/3.8.*/bin/python3"))
    if not oldest:
        pytest.skip("pyenv has no Python 3.8 here")
    server.repository("o/dated", {**OLD, "test_it.py": "import oldlib\nfrom collections import Mapping\n"
                                                       "def test_it(): assert not hasattr(oldlib, 'escape')\n"})
    with Node(tmp_path, *server.node_options(), "--python", "/usr/bin/python3", "--python", oldest[0], env=env) as node:
        first = node.wait_done(post(node, "/evaluation", projects=[server.url("o/dated")]))
        again = node.wait_done(post(node, f"/evaluation/{first['id']}/rerun"))
    for row in first["projects"]["dated"], again["projects"]["dated"]:
        assert (row["verdict"], row["python"], row.get("as_of")) == ("passed", "3.8", None), row


@pytest.mark.parametrize("name, is_suggested",
                         [("recent", True), ("failing", True), ("locked", False), ("refusing", False)])
def test_a_removed_name_in_a_package_suggests_a_commits_day(node: Node, server: gitserver.GitServer, name: str,
                                                            is_suggested: bool) -> None:
    day = datetime.date.today() - datetime.timedelta(300) if name == "recent" else DAY
    note = f"they may have changed since the commit; to get those of its day, try --as-of {day}"
    assert (note in str(clone(node, server, name)["notes"])) == is_suggested


def test_mistakes_in_a_test_get_only_the_note_on_age(node: Node, server: gitserver.GitServer) -> None:
    row = clone(node, server, "mistaken")
    assert (row["failed"], row["errors"], row.get("as_of"), len(row["notes"])) == (1, 1, None, 1)
    assert row["suggested_as_of"] == DAY
