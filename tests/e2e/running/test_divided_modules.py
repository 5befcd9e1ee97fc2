"""Long files in parts, through whole nodes.

A file that was never measured is dealt over the slots, so each test names its files anew and needs no long ones.
"""
from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys
import xml.etree.ElementTree as ElementTree
from typing import Any, Iterator

import pytest
import zips
from mesh import Mesh
from node import PROGRAM, ROOT, Node, environment
from plugin_runs import run, write
from workers import new_worker

pytestmark = pytest.mark.ci


MIXED = """\
import os, time, uuid
import pytest

PROCESS = uuid.uuid4().hex
seen = []

@pytest.fixture(autouse=True)
def tell():
    print(PROCESS)

@pytest.mark.xdist_group("db")
def test_first():
    seen.append("first")

@pytest.mark.parametrize("word", set("abcdefgh"))
def test_word(word):
    time.sleep({seconds})
    assert word != "g"

def test_crash():
    os.abort()

class TestSteps:
    @pytest.mark.parametrize("step", range(6))
    def test_step(self, step):
        assert seen.count("step") == step
        seen.append("step")

class TestBroken:
    @pytest.mark.parametrize("absent", [1])
    def test_never(self):
        pass

def test_left_out():
    pass

@pytest.mark.xdist_group(name="db")
def test_last():
    pass
"""
OUTCOMES = {"test_first": "passed", "test_last": "passed", "test_crash": "error", "TestBroken": "error",
            **{f"test_word[{word}]": "failed" if word == "g" else "passed" for word in "abcdefgh"},
            **{f"TestSteps::test_step[{step}]": "passed" for step in range(6)}}


@pytest.fixture(scope="module")
def wide(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("wide"), "--slots", "4", is_warm=True) as running:
        yield running


def submit(node: Node, files: dict[str, str], *fields: Any, **options: Any) -> str:
    field = ("options", None, None, json.dumps(options).encode())
    return str(node.submit(zips.of_files(files), fields=[field, *fields]))


def submit_mixed(node: Node, name: str, seconds: float = 0) -> str:
    files = zips.project(name, test_a=MIXED.format(seconds=seconds))
    return submit(node, files, dist="load", pytest_args=["-knot left_out"])


def only_file(document: dict[str, Any]) -> dict[str, Any]:
    (files,) = document["module_results"].values()
    (file,) = files.values()
    return dict(file)


def check_mixed(node: Node, id: str) -> list[dict[str, Any]]:
    document = node.wait_done(id)
    file = only_file(document)
    tests = list(node.tests(id, limit=3))
    assert sorted((test["test"].partition("::")[2], test["outcome"]) for test in tests) == sorted(OUTCOMES.items())
    assert [file[key] for key in ("passed", "failed", "errors", "deselected")] == [15, 1, 2, 1]
    assert (document["executed"], file["parts"] > 1) == (1, True)
    return tests


def test_each_test_counts_once_in_one_entry(wide: Node) -> None:
    id = submit_mixed(wide, "mixed")
    process = {test["test"].partition("::")[2]: test.get("stdout") for test in check_mixed(wide, id)}
    assert process["test_first"] == process["test_last"]
    (suite,) = ElementTree.fromstring(wide.get(f"/evaluation/{id}/junit.xml").body)
    assert (suite.get("tests"), len(suite)) == ("18", 18)
    assert len(wide.get_json(f"/evaluation/{id}/matrix")["tests"]) == 18
    log = wide.get(f"/evaluation/{id}/logs/mixed/tests/test_a.py").body.decode()
    assert "test_word[g]" in log and "Aborted" in log
    assert wide.get_json(f"/evaluation/{id}/logs/mixed/tests/test_a.py?from=0")["text"] == log


def test_parts_share_a_process_after_their_node_was_killed(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, is_warm=True, start=False) as node:
        node.start("--slots", "4")
        id = submit_mixed(node, "mixed", 0.2)
        node.wait_until(lambda: node.evaluation(id)["module_results"].get("mixed"), "the plan")
        node.kill()
        node.start("--slots", "1")
        check_mixed(node, id)


def check_dealt(node: Node, name: str) -> tuple[dict[str, Any], list[str]]:
    """Runs eight tests beside some small files. Returns the modules, and the process of each of these tests."""
    text = "import time, uuid\nPROCESS = uuid.uuid4().hex\n"
    text += "".join(f"def test_{n}(): print(PROCESS); time.sleep({0.9 * (n < 4)}); assert 0\n" for n in range(8))
    files = zips.project(name, test_a=text, test_b=zips.passing(1), test_c="",
                         test_d="import pytest\ndef test(): pytest.skip()\n")
    id = submit(node, files, dist="load")
    modules = node.wait_done(id)["module_results"][name]
    assert [(file["outcome"], file["passed"], file["failed"], file["skipped"]) for file in modules.values()] == [
        ("failed", 0, 8, 0), ("passed", 1, 0, 0), ("no_tests", 0, 0, 0), ("skipped", 0, 0, 1)]
    tests = sorted(node.tests(id), key=lambda test: test["test"])[:8]
    assert [test["test"] for test in tests] == [f"tests/test_a.py::test_{n}" for n in range(8)]
    return modules, [test["stdout"] for test in tests]


def test_a_first_run_deals_the_tests_and_learns_their_times(wide: Node) -> None:
    modules, processes = check_dealt(wide, "dealt")
    assert [file["parts"] for file in modules.values()] == [4] * 4
    assert processes[:4] == processes[4:] and len(set(processes)) > 1
    modules, processes = check_dealt(wide, "dealt")
    assert [file["parts"] > 1 for file in modules.values()] == [True, False, False, False]
    assert len(set(processes[4:])) == 1


def test_a_node_that_missed_the_results_learns_from_the_final_one(tmp_path: pathlib.Path) -> None:
    files = zips.project("late", test_a=zips.passing(2))
    with Mesh(tmp_path, 2, ["--slots", "2"], start=False) as mesh:
        first, late = mesh.nodes
        mesh.start(first)
        id = submit(first, files, dist="load")
        assert only_file(first.wait_done(id))["parts"] == 2
        mesh.start()
        mesh.wait_same(id)
        first.stop()
        assert only_file(late.wait_done(submit(late, files, dist="load")))["parts"] == 1


def test_the_result_of_a_part_is_final(wide: Node) -> None:
    """The last test fails unless the first one ran before it."""
    text = "seen = []\ndef test_0(): seen.append(1)\ndef test_1(): pass\ndef test_2(): pass\n"
    text += "def test_3(): assert seen\n"
    id = submit(wide, {**zips.project("final", test_a=text), "final/testmesh.ini": "dist = load\n"})
    file = only_file(wide.wait_done(id))
    assert (file["parts"], file["passed"], file["failed"], file.get("repeated")) == (4, 3, 1, None)


@pytest.mark.parametrize("name, text, message", [
    ("random", "import pytest, uuid\n@pytest.mark.parametrize('key', [uuid.uuid4().hex for _ in range(8)])\n"
               "def test(key): pass\n", "collected different tests"),
    ("broken", "import not_there\n", "not_there")])
def test_an_error_of_the_file_counts_once(wide: Node, name: str, text: str, message: str) -> None:
    id = submit(wide, zips.project(name, test_a=text), dist="load")
    file = only_file(wide.wait_done(id))
    (error,) = wide.tests(id, outcome="error")
    assert (file["parts"], file["outcome"], file["errors"]) == (4, "error", 1)
    assert message in error["message"] and error["test"] == "tests/test_a.py"


def test_the_request_wins_over_the_project(wide: Node) -> None:
    files = {**zips.project("whole", test_a=zips.passing(4)), "whole/testmesh.ini": "dist = load\n"}
    assert "parts" not in only_file(wide.wait_done(submit(wide, files, dist="loadfile")))


def test_an_instructors_tests_stay_whole(wide: Node) -> None:
    given = ("tests", "tests.zip", "application/zip", zips.of_files({"tests/test_given.py": zips.passing(4)}))
    document = wide.wait_done(submit(wide, {"ana/calc.py": "x = 1\n"}, given, dist="load"))
    assert "parts" not in only_file(document)
    assert any("not divided when an instructor's tests run" in note for note in document["projects"]["ana"]["notes"])


def test_pytest_gets_the_files_of_all_parts(wide: Node, tmp_path: pathlib.Path) -> None:
    write(tmp_path, {"test_writes.py": "import pytest\n@pytest.mark.parametrize('n', range(4))\n"
                                       "def test(n): open(f'made{n}.txt', 'w').close()\n"})
    done = run(tmp_path, f"--mesh={wide.address}", "--mesh-dist=load", "--mesh-fetch", "*.txt")
    assert done.returncode == 0 and "4 passed" in done.stdout, done.stdout + done.stderr
    assert sorted(path.name for path in tmp_path.glob("*.txt")) == [f"made{number}.txt" for number in range(4)]


@pytest.mark.soak
def test_a_changed_file_is_divided_by_its_old_times_and_runs_again_as_a_whole(wide: Node) -> None:
    wide.wait_done(submit(wide, zips.project("changed", test_a=zips.sleeping(0.5, 12)), dist="load"))
    text = zips.passing(31).replace("test_", "test_new_") + "def test_bad(): assert False\n"
    id = submit(wide, zips.project("changed", test_a=text), dist="load")
    wide.wait_done(id)
    again = wide.request("POST", f"/evaluation/{id}/rerun", b'{"only": "failed"}',
                         {"Content-Type": "application/json"}).json()["id"]
    files = [only_file(wide.wait_done(each)) for each in (id, again)]
    assert files[0]["parts"] > 1
    assert [(file["passed"], file["failed"], file["cached"]) for file in files] == [(31, 1, False)] * 2


@pytest.mark.soak
def test_a_dominating_file_brings_a_suggestion(wide: Node, tmp_path: pathlib.Path) -> None:
    write(tmp_path, {"test_long.py": zips.sleeping(8, 4)})
    assert "--mesh-dist=load divides it" in run(tmp_path, f"--mesh={wide.address}").stdout
    write(tmp_path, {"testmesh.ini": "dist = load\n"})
    done = run(tmp_path, f"--mesh={wide.address}")
    assert "4 passed" in done.stdout and "--mesh-dist" not in done.stdout


@pytest.mark.parametrize("victim", [0, 1], ids=["leader", "other"])
def test_each_test_counts_once_when_a_node_dies(tmp_path: pathlib.Path, victim: int) -> None:
    with Mesh(tmp_path, 3, ["--slots", "2"]) as mesh:
        id = submit_mixed(mesh[0], "mixed", 2)
        mesh[2].wait_until(lambda: mesh[2].evaluation(id)["executing"], "a part")
        mesh[victim].kill()
        check_mixed(mesh[2], id)


@pytest.mark.soak
def test_workers_run_the_parts_that_the_client_asks_for(tmp_path: pathlib.Path) -> None:
    project = write(tmp_path / "mixed", {"test_a.py": MIXED.format(seconds=0.5)})
    with Mesh(tmp_path, 1, ["--no-tests"]) as mesh:
        for _ in range(2):
            new_worker(mesh, "--slots", "2").start()
        mesh.wait(lambda: len(mesh[0].members()) == 3, "the workers have joined", 60)
        done = subprocess.run([PROGRAM, "run", "--node", mesh[0].home, "--dist", "load", "--json", project, "-k",
                               "not left_out"], env=environment(), capture_output=True, timeout=300, check=False)
        assert done.returncode == 1, done
        check_mixed(mesh[0], json.loads(done.stdout)["id"])


@pytest.mark.soak
def test_the_coverage_of_all_parts_is_combined(wide: Node, tmp_path: pathlib.Path) -> None:
    packages = tmp_path / "packages"
    subprocess.run([sys.executable, "-m", "pip", "install", "-q", "--no-deps", "--target", packages, "pytest-cov",
                    "coverage"], check=True)
    folder = write(tmp_path / "project", {
        "test_covered.py": "import calc\n" + "".join(f"def test_{n}(): calc.f{n}()\n" for n in range(4)),
        "calc.py": "".join(f"def f{n}():\n    return {n}\n" for n in range(5))})
    done = run(folder, f"--mesh={wide.address}", "--mesh-dist=load", "--cov=calc", "--cov-report=json",
               PYTHONPATH=os.pathsep.join((str(packages), os.path.join(ROOT, "python"))))
    assert done.returncode == 0, done.stdout + done.stderr
    assert json.loads((folder / "coverage.json").read_text())["files"]["calc.py"]["missing_lines"] == [10]
    assert only_file(wide.evaluation(wide.get_json("/evaluation")["evaluations"][0]))["parts"] > 1
