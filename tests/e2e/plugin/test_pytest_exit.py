"""pytest.exit() in a test stops `pytest --mesh` as it stops pytest. The stored evaluation never passes."""

from __future__ import annotations

import json
import re
import socket
from pathlib import Path

import pytest
from callers import Caller
from node import Node
from plugin_runs import said, write
from red_runs import in_a_pipe

HEAD = "import pytest\ndef test_before(): pass\n"
AFTER = "def test_after(): assert 0\n"
OTHERS = {"test_a.py": "def test_a(): pass\n", "test_c.py": AFTER}
PLACES = {
    "call": "def test_exit(): EXIT\n",
    "setup": "@pytest.fixture(scope='session')\ndef guard(): EXIT\ndef test_exit(guard): pass\n",
    "teardown": "@pytest.fixture\ndef guard():\n    yield\n    EXIT\ndef test_exit(guard): pass\n",
    "after a failure": "@pytest.fixture\ndef guard():\n    yield\n    EXIT\ndef test_exit(guard): assert 0\n"}
MIRROR, DETECT = "--mesh-mode=mirror", "--mesh-mode=detect"


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"))


def make_suite(folder: Path, place: str, code: int | None) -> Path:
    test = PLACES[place].replace("EXIT", f"pytest.exit('enough', {code})")
    return write(folder, {**OTHERS, "test_b.py": HEAD + test + AFTER})


@pytest.mark.parametrize("place, code, words", [
    pytest.param("call", 7, [MIRROR], marks=pytest.mark.ci), pytest.param("setup", 0, [DETECT], marks=pytest.mark.ci),
    *(pytest.param(place, code, [mode, *more], marks=pytest.mark.soak) for mode in (MIRROR, DETECT)
      for place, code, more in [
          ("call", None, []), ("call", 0, ["--mesh-dist=no"]), ("call", 3, ["-x"]), ("setup", None, ["--mesh-dist=no"]),
          ("teardown", 0, []), ("after a failure", 7, []), ("call", 4, ["test_b.py"])])], ids=str)
def test_it_stops_the_suite_and_sets_the_exit_code(node: Node, caller: Caller, tmp_path: Path, place: str,
                                                   code: int | None, words: list[str]) -> None:
    folder = make_suite(tmp_path, place, code)
    plain = caller.run(folder, *(word for word in words if not word.startswith("--mesh")))
    done = caller.run(folder, f"--mesh={node.address}", *words)
    assert done.returncode == plain.returncode == (2 if code is None else code), done.stdout + done.stderr
    assert said(done).splitlines()[-2:] == said(plain).splitlines()[-2:], done
    assert not re.search("mesh: ERROR(?! test_b.py::test_exit)", done.stdout), done  # that line may come early
    stored = node.tests(re.findall(r"mesh: evaluation (\S+)", done.stdout)[0])
    assert [test["outcome"] for test in stored if test["test"].startswith("test_b.py")] == ["passed", "error"]


@pytest.mark.soak
def test_it_cancels_the_other_processes_and_starts_no_local_test(caller: Caller, tmp_path: Path) -> None:
    folder = write(make_suite(tmp_path / "suite", "call", 7), {
        "test_c.py": "import time\ndef test_endless(): time.sleep(1000)\n",
        "test_d.py": "import pytest\n@pytest.mark.mesh_local\ndef test_here(): open('ran', 'w')\n"})
    with Node(tmp_path / "node", "--slots", "3", is_warm=True) as node:
        done = caller.run(folder, f"--mesh={node.address}", "--mesh-dist=loadfile")
    assert done.returncode == 7 and "Exit: enough" in done.stdout and not (folder / "ran").exists(), done


@pytest.mark.soak
@pytest.mark.parametrize("words, code", [([], 0), (["-x"], 1)], ids=str)
def test_the_local_tests_before_it_run(node: Node, caller: Caller, tmp_path: Path, words: list[str], code: int) -> None:
    local = "import pytest\n@pytest.mark.mesh_local\n" + AFTER
    folder = write(make_suite(tmp_path, "call", 0), {"test_a.py": local, "test_c.py": local})
    done = caller.run(folder, f"--mesh={node.address}", *words)
    assert done.returncode == code and "1 failed, 1 passed" in done.stdout, done


@pytest.mark.soak
def test_it_hides_no_slow_test_before_it(caller: Caller, tmp_path: Path) -> None:
    folder = write(make_suite(tmp_path / "suite", "call", 0),
                   {"test_a.py": "import time\ndef test_a(): time.sleep(5); assert 0\n", "test_c.py": HEAD})
    with Node(tmp_path / "node", "--slots", "3", is_warm=True) as node:
        stopped, done = (caller.run(folder, f"--mesh={node.address}", "--mesh-dist=loadfile", *words)
                         for words in (["-x"], []))
    assert (stopped.returncode != 0, "1 failed, 1 passed" in done.stdout) == (True, True), (stopped, done)


@pytest.mark.ci
def test_an_exit_for_lack_of_a_server_moves_its_modules_here(node: Node, caller: Caller, tmp_path: Path) -> None:
    test = "def test_1(database): pass\ndef test_2(database): pass\n"
    with socket.create_server(("127.0.0.1", 0)) as server:
        write(tmp_path, {"test_a.py": test, "test_b.py": test, "test_c.py": HEAD, "conftest.py": f"""
import socket, pytest
@pytest.fixture(scope="session")
def database():
    if socket.socket().connect_ex({server.getsockname()}):
        pytest.exit("start the database")
"""})
        done = caller.run(tmp_path, f"--mesh={node.address}")
    assert done.returncode == 0 and "5 passed" in done.stdout and "1 ran on 1 node, 4 here" in done.stdout, done


@pytest.mark.soak
@pytest.mark.parametrize("words", [[], ["--strict"]], ids=str)
def test_in_an_upload_it_is_an_error_and_hides_no_test(node: Node, tmp_path: Path, words: list[str]) -> None:
    sent = in_a_pipe(node, "run", str(make_suite(tmp_path, "call", 0)), "--json", *words)
    found = [test["outcome"] for test in node.tests(json.loads(sent.stdout)["id"])]
    assert sent.returncode == 1 and sorted(found) == ["error", "failed", "failed", "passed", "passed"], sent
