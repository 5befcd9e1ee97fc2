"""A slow preparation stops nobody else, and its user is told what is slow."""
from __future__ import annotations

import contextlib
import itertools
import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any, Iterator, Mapping, Sequence

import gitserver
import plugin_runs
import pytest
import zips
from course import STAFF, Course, token_options
from front import Front
from gate import Gate
from installs.index import BUILD_SYSTEM, node_variables, start_index
from mesh import Mesh
from node import Node
from packages import Index, tar_of
from red_runs import Watcher, in_a_pipe, on_a_terminal, submit

pytestmark = pytest.mark.ci

NEEDS_UV = pytest.mark.skipif(not shutil.which("uv"), reason="uv is not installed")
QUICK = {"test_quick.py": zips.passing(1)}
HANGS = "import time\ntime.sleep(9999)\n"
TOKENS = {name: name * 12 for name in ("ana", "bob")}
INSTALLERS, PREPARATIONS_MAX = 4, 16  # of one node


class User(Node):
    """Sends each request with a token, if there is one."""

    def __init__(self, front: Node, token: str | None) -> None:
        self.address, self.log = front.address, front.log
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}

    def request(self, method: str, path: str, body: Any = None, headers: Any = None, timeout: float = 120) -> Any:
        return super().request(method, path, body, {**(headers or {}), **self.headers}, timeout)


@pytest.fixture
def index(tool_wheels: dict[str, bytes]) -> Iterator[Index]:
    with start_index(tool_wheels) as index:
        yield index


def needing(package: str) -> dict[str, str]:
    return {**QUICK, "requirements.txt": package + "\n"}


def wait_for_field(node: Node, id: str, field: str, key: str, pattern: str = "") -> dict[str, Any]:
    def find() -> Any:
        found = node.evaluation(id).get(field, {})
        return key in found and re.search(pattern, json.dumps(found[key])) and found

    found: dict[str, Any] = node.wait_until(find, f"{field}.{key} with {pattern!r}", 120, pause=0.3)
    return found


# ---- nobody is stopped ----

@contextlib.contextmanager
def two_users(folder: Path, index: Index, node_count: int, has_tokens: bool, more: Sequence[str] = (),
              env: Mapping[str, str | None] | None = None) -> Iterator[tuple[User, User]]:
    tokens = folder / "tokens"
    tokens.touch(0o600)
    tokens.write_text(STAFF + "\n" +
                      "".join(f"{token} scope=submit,run name={name}\n" for name, token in TOKENS.items()))
    options = ["--slots", "2", "--drain-timeout", "1s", *(["--token-file", str(tokens)] if has_tokens else [])]
    with Mesh(folder / "mesh", node_count, [*options, *more], start=False) as mesh:
        for node in mesh.nodes:
            node.env = {**node_variables(index), **(env or {})}
            if has_tokens:
                node.members = lambda node=node: set(User(node, STAFF).get_json("/network"))
        with Front(folder / "front", [node.home for node in mesh.start().nodes]) as front:
            ana, bob = (User(front, token if has_tokens else None) for token in TOKENS.values())
            yield ana, bob


def take_all_installers(user: User, index: Index, node_count: int) -> str:
    """Sends a class in which each project has another package whose build never ends."""
    names = [f"granite{number}" for number in range(10 * node_count)]
    for name in names:
        index.add(name, code=HANGS)
    id: str = user.submit(zips.of_files({f"{name}/{path}": text for name in names
                                         for path, text in needing(name).items()}))
    counts = {"installing": INSTALLERS * node_count, "waiting": len(names) - INSTALLERS * node_count}
    found = wait_for_field(user, id, "preparation", "projects", json.dumps(counts))
    assert found["message"] == "projects: {installing} installing, {waiting} waiting".format(**counts)
    return id


@NEEDS_UV
@pytest.mark.parametrize(("node_count", "has_tokens"), [
    (1, True), *(pytest.param(*row, marks=pytest.mark.soak) for row in [(1, False), (3, True), (3, False)])])
def test_others_run_beside_a_slow_installation(tmp_path: Path, index: Index, node_count: int, has_tokens: bool) -> None:
    index.add_wheel("tally")
    with two_users(tmp_path, index, node_count, has_tokens) as (ana, bob):
        many = zips.of_files({f"p{n}/test_quick.py": QUICK["test_quick.py"] + f"# {n}" for n in range(8 * node_count)})
        assert bob.wait_done(bob.submit(many))["verdict"] == "passed"  # each node gets the environment
        slow = take_all_installers(ana, index, node_count)
        for user in bob, ana:
            assert user.wait_done(submit(user, "pebble", QUICK), 120)["verdict"] == "passed"
        if has_tokens:
            assert bob.wait_done(submit(bob, "new", needing("tally")), 120)["verdict"] == "passed"
        assert ana.evaluation(slow)["executed"] == 0 and "wait" not in ana.evaluation(slow)
        if node_count > 1:
            return
        for _ in range(PREPARATIONS_MAX):
            last = submit(ana, "more", needing("granite9>=1"))
        assert wait_for_field(ana, last, "wait", "message", "installer") == {
            "code": "awaits-installer", "message": "waiting for an installer: all are busy with other projects"}
        assert ana.evaluation(last)["step"] == "installing"
        for user in bob, ana:
            assert user.wait_done(submit(user, "pebble", QUICK), 120)["verdict"] == "passed"


@pytest.mark.soak
@NEEDS_UV
def test_an_assignment_is_one_user_of_the_installers(tmp_path: Path, index: Index) -> None:
    students = [f"s{number}" for number in range(INSTALLERS + 2)]
    index.add_wheel("tally")
    with Node(tmp_path, *token_options(tmp_path), "--drain-timeout", "1s", env=node_variables(index)) as node:
        staff = User(node, STAFF)
        roster = "name\n" + "\n".join(students)
        course = Course.create(node, STAFF, {"test_given.py": zips.passing(1)}, roster)
        for student in students:
            index.faults[f"/simple/silent-{student}/"] = itertools.repeat(0)
            course.hand_in(student, {"ferry.py": "", "requirements.txt": f"silent-{student}\n"})

        def count_builds() -> list[int]:
            metrics = course.ask("GET", "/metrics").body.decode()
            return [int(re.findall(rf'^testmesh_environments{{state="{state}"}} (\d+)', metrics, re.M)[0])
                    for state in ("building", "waiting")]

        node.wait_until(lambda: sum(count_builds()) == len(students), "all students to need an installer", 120)
        assert count_builds() == [INSTALLERS, len(students) - INSTALLERS]
        assert staff.wait_done(submit(staff, "new", needing("tally")), 120)["verdict"] == "passed"


def depot(backend: str) -> dict[str, str]:
    """Only its own build backend knows its dependencies."""
    project = '\n[project]\nname = "depot"\nversion = "1.0"\ndynamic = ["dependencies"]\n'
    return {**QUICK, "pyproject.toml": BUILD_SYSTEM + project, "backend.py": backend}


def clone(user: User, url: str) -> str:
    answer = user.request("POST", "/evaluation", json.dumps({"projects": [url]}), {"Content-Type": "application/json"})
    assert answer.status == 202, answer
    return str(answer.json()["id"])


@NEEDS_UV
@pytest.mark.skipif(bool(gitserver.missing()), reason="the git server cannot run")
@pytest.mark.parametrize("node_count", [1, pytest.param(3, marks=pytest.mark.soak)])
def test_one_user_fills_every_shared_limit(tmp_path: Path, index: Index, node_count: int) -> None:
    """Ana has more endless downloads, descriptions and clones than the nodes have places. Bob needs one of each."""
    index.add_wheel("tally")
    index.add_wheel("setuptools", "80.0")  # installed beside any backend, and not used by ours
    count = (PREPARATIONS_MAX + 1) * node_count
    with gitserver.GitServer(tmp_path / "git") as server, gitserver.OddServer(server) as odd, two_users(
            tmp_path, index, node_count, True, [*server.node_options(), *odd.node_options()],
            server.node_env(installs=True)) as (ana, bob):
        server.repository("bob/new", needing("tally"))
        assert bob.wait_done(submit(bob, "first", QUICK))["verdict"] == "passed"
        warm_ups = [submit(ana, "depot", depot(f"# {number}")) for number in range(8 * node_count - 7)]
        for id in warm_ups:  # each node gets the environment of the backend
            ana.wait_done(id)
        downloads = []
        for number in range(count):
            index.faults[f"/simple/silent{number}/"] = itertools.repeat(0)
            downloads.append(submit(ana, "download", needing(f"silent{number}")))
        for id in downloads:
            ana.wait_until(lambda id=id: ana.evaluation(id).get("step") == "installing", "the installation", 100)
        descriptions = [submit(ana, "depot", depot(f"{HANGS}# {number}")) for number in range(count)]
        clones = [clone(ana, odd.url(f"silent/{number}")) for number in range(count)]
        wait_for_field(ana, descriptions[0], "preparation", "line", "asking a tool")
        wait_for_field(ana, descriptions[-2], "wait", "code", "awaits-preparation")

        assert bob.wait_done(clone(bob, server.url("bob/new")), 100)["verdict"] == "passed"
        states = {ana.evaluation(id)["status"] for id in [*downloads, *descriptions, *clones]}
        assert states <= {"submitted", "preparing"}


# ---- the slow step is named ----

@contextlib.contextmanager
def distant_runner(folder: Path, index: Index, installer: str) -> Iterator[tuple[Node, Node]]:
    """Yields nginx and the only node with slots, node-1. nginx leads to another node."""
    with Mesh(folder / "mesh", 2, ["--drain-timeout", "1s"], start=False) as mesh:
        mesh[0].options += ["--no-tests"]
        mesh[1].options += ["--slots", "8"]
        mesh[1].env = node_variables(index, installer)
        with Front(folder / "front", [mesh.start()[0].home]) as front:
            assert front.wait_done(submit(front, "first", QUICK))["verdict"] == "passed"
            yield front, mesh[1]


@pytest.mark.parametrize("installer", [pytest.param("uv", marks=NEEDS_UV), pytest.param("pip", marks=pytest.mark.soak)])
def test_a_slow_installation_is_named(tmp_path: Path, index: Index, installer: str) -> None:
    index.add("granite", code=HANGS)
    index.add("marble")  # even its metadata needs a build
    index.files["/files/marble-1.0.tar.gz"] = tar_of("marble-1.0", {"pyproject.toml": BUILD_SYSTEM.encode(),
                                                                    "backend.py": HANGS.encode()})
    index.faults["/simple/silent/"] = itertools.repeat(0)
    lines = {"granite": "building granite(==1.0)? from source", "silent": "waiting for the package index",
             "marble": "building marble==1.0 from source" if installer == "uv" else "Getting requirements to build"}
    with distant_runner(tmp_path, index, installer) as (front, runner):
        ids = {name: submit(front, name, needing(name)) for name in lines}
        for name, id in ids.items():
            for node in front, runner:
                found = wait_for_field(node, id, "preparation", "line", f'^"{lines[name]}')
                assert found["node"] == "node-1" and found["seconds"] >= 5
                assert found["message"] == "installing on {node} for {seconds} s: {line}".format(**found)
                assert node.evaluation(id)["step"] == "installing"
        assert "building granite" in in_a_pipe(front, "show", ids["granite"]).stdout


@pytest.mark.soak
def test_a_slow_command_and_a_hanging_import_are_named(tmp_path: Path, index: Index) -> None:
    gate = Gate()
    prints = "print('\\x1b[1mget http://me:' + 'hunter2' * 40 + '@example.test/\\x1b[0m', 'é' * 200)\n"
    command = {**QUICK, "testmesh.ini": "[testmesh]\nsetup = python slow.py\n", "slow.py": prints + gate.script}
    secret = [("env", None, None, b'{"KEY": "a secret value"}')]
    with distant_runner(tmp_path, index, "uv") as (front, runner):
        words, env = plugin_runs.command("--mesh", "--mesh-mode=detect", TESTMESH_NODE=str(front.address))
        folder = plugin_runs.write(tmp_path / "p", {**command, "pytest.ini": ""})
        plugin = subprocess.Popen(words, env=env, cwd=folder, stdout=subprocess.PIPE, text=True)
        slow = submit(front, "slow", command)
        hidden = front.submit(zips.of_files({f"hidden/{path}": text for path, text in command.items()}), fields=secret)
        imports = {path: submit(front, "server", {**QUICK, **files}) for path, files in {
            "tests/test_app.py": {"app.py": gate.script, "tests/test_app.py": "import app\ndef test_it(): pass\n"},
            "conftest.py": {"conftest.py": gate.script}}.items()}
        watchers = {path: Watcher(front, id) for path, id in imports.items()}
        in_a_class = front.submit(zips.of_files({"nora/test_a.py": zips.passing(1), "piet/test_b.py": gate.script}))

        line = wait_for_field(front, slow, "preparation", "line", "get")["line"]
        assert line.startswith("get http://***@example.test/ éé")
        assert len(line.encode()) in (199, 200)
        assert "line" not in wait_for_field(front, hidden, "preparation", "node")
        for path, watcher in watchers.items():
            watcher.wait_for(f"importing {path} on node-1 for ")
            found = wait_for_field(front, imports[path], "preparation", "importing", path)
            assert found["seconds"] >= 10
        assert wait_for_field(front, in_a_class, "preparation", "importing", "test_b.py")["project"] == "piet"
        screen = on_a_terminal(front, "watch", in_a_class, "--timeout", "3s", kind="xterm")
        assert re.search(r"piet: importing test_b.py on node-1 for \d+ s\r\n", screen) and "1/2 modules" in screen
        with plugin:
            assert plugin.stdout and any(" s: get http" in each for each in plugin.stdout)
            gate.open(runner)
            plugin.stdout.read()
        assert [plugin.returncode, *(watcher.finish() for watcher in watchers.values())] == [0, 0, 0]
        assert "preparation" not in front.wait_done(slow)
