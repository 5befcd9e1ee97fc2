"""The client and the plugin of 0.9.0 work with today's node, and today's refuse a node of 0.9.0."""
from __future__ import annotations

import subprocess
from pathlib import Path

import plugin_runs
import pytest
import released
from course import STAFF, Course, ask, token_options
from data_folders import WITH_ITS_PYTHON, unpack
from node import HANG_S, PROGRAM, Node, environment

pytestmark = pytest.mark.ci

CODE = {"calc.py": "def add(a, b):\n    return a + b\n"}
TESTS = {"test_calc.py": "from calc import add\n\ndef test_add():\n    assert add(1, 2) == 3\n\n"
                         "def test_wrong():\n    assert add(1, 1) == 3\n"}
REFUSAL = "runs testmesh 0.9.0, which is older than this"


@pytest.fixture(scope="module")
def last_program() -> str:
    try:
        return released.program()
    except released.NoHistory as why:
        pytest.skip(str(why))


def run_client(program: str, node: Node, *words: object, token: str = STAFF) -> subprocess.CompletedProcess[str]:
    env = {**environment(), "TESTMESH_NODE": str(node.address), "TESTMESH_TOKEN": token}
    return subprocess.run([program, *map(str, words)], env=env, stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=HANG_S, check=False)


def run_plugin(node: Node, folder: Path, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    return plugin_runs.run(folder, f"--mesh={node.address}", *words, TESTMESH_TOKEN=STAFF, **variables)


def check_failure(done: subprocess.CompletedProcess[str]) -> None:
    assert done.returncode == 1 and "test_wrong" in done.stdout, done


@pytest.mark.soak
def test_the_last_client_and_plugin_work_with_this_node(last_program: str, tmp_path: Path) -> None:
    project = plugin_runs.write(tmp_path / "calc", {**CODE, **TESTS})
    tests = plugin_runs.write(tmp_path / "tests", TESTS)
    roster = plugin_runs.write(tmp_path, {"roster.txt": "Ana\n"}) / "roster.txt"
    with Node(tmp_path / "node", *token_options(tmp_path), is_warm=True) as node:
        check_failure(run_client(last_program, node, "run", project))
        check_failure(run_client(last_program, node, "rerun", "calc"))
        shown = run_client(last_program, node, "show", "calc")
        assert shown.returncode == 1 and "10.00" in shown.stdout, shown

        made = run_client(last_program, node, "assignment", "new", "week-1", "--tests", tests, "--roster", roster)
        assert made.returncode == 0, made
        course = Course(node, STAFF, made.stdout.split()[1].rstrip(":"))
        course.hand_in("Ana", CODE)
        course.wait_marked()
        shown = run_client(last_program, node, "assignment", "show", "week-1")
        assert "Ana 1 10.00" in " ".join(shown.stdout.split()) and "earlier" not in shown.stdout, shown

        for _ in "all files", "only the changes":
            done = run_plugin(node, project, PYTHONPATH=str(Path(last_program).parents[1] / "python"))
            check_failure(done)
            assert "1 failed, 1 passed" in done.stdout and "older" not in done.stdout, done


@pytest.mark.soak
def test_the_last_node_is_refused_until_it_is_upgraded(last_program: str, tmp_path: Path) -> None:
    project = plugin_runs.write(tmp_path / "calc", {**CODE, **TESTS})
    with Node(tmp_path / "node", *token_options(tmp_path), program=last_program) as node:
        check_failure(run_plugin(node, project, PYTHONPATH=str(Path(last_program).parents[1] / "python")))
        (first,) = ask(node, STAFF, "GET", "/evaluation").json()["items"]

        refused = [run_client(PROGRAM, node, *words) for words in (
            ["run", project], ["run", project, "--no-wait"], ["rerun", first["id"]], ["rm", first["id"]], ["show"],
            ["watch", first["id"]], ["assignment", "ls"], ["eval", "1"])]
        refused += [run_client(PROGRAM, node, "ls", token=token) for token in ("", "tml_of-a-student")]
        refused += [run_plugin(node, project), run_plugin(node, project, f"--mesh-replay={first['id']}")]
        for done in refused:
            assert done.returncode == 4 and REFUSAL in done.stderr and "upgrade the nodes" in done.stderr, done
        done = run_plugin(node, project, "--mesh-or-local")
        check_failure(done)
        assert REFUSAL in done.stdout and "the tests run here" in done.stdout, done
        assert [item["id"] for item in ask(node, STAFF, "GET", "/evaluation").json()["items"]] == [first["id"]]

        for words in ["mesh"], ["stats"], ["drain", "--data", node.data]:
            done = run_client(PROGRAM, node, *words)
            assert done.returncode == 0, done

        node.stop()
        node.program = PROGRAM
        check_failure(run_plugin(node.start(), project))
        assert ask(node, STAFF, "GET", "/evaluation").json()["items"][0]["rerun_of"] == first["id"]


def test_settings_that_0_8_stored_or_wrote_stay_usable(tmp_path: Path) -> None:
    """The archive has a class and an assignment with TESTS, whose testmesh.ini has an unknown key and section. The
    recipe is that of a run with `--dist load`."""
    stored = unpack("cases/format-10-unknown-settings", tmp_path)
    recipe = stored["recipe"]
    project = plugin_runs.write(tmp_path / "calc", {**CODE, "test_a.py": "def test(): pass\n"})
    tests = plugin_runs.write(tmp_path / "tests", TESTS)
    with Node(tmp_path, *token_options(tmp_path), is_warm=True, env=WITH_ITS_PYTHON) as node:
        course = Course(node, STAFF, stored["id"])
        course.hand_in("Ana", CODE)
        assert course.wait_marked() == {"Ana": 10}
        check_failure(run_client(PROGRAM, node, "rerun", "class"))
        heir = run_client(PROGRAM, node, "rerun", "class", "--tests", tests)
        assert heir.returncode == 4 and 'previous testmesh.ini: unknown key "colour"' in heir.stderr, heir
        (project / "testmesh.ini").write_text(recipe)
        again = run_client(PROGRAM, node, "run", project)
        assert "[testmesh]" in recipe and again.returncode == 0, again
