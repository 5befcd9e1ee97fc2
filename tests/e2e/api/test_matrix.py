"""Who fails which test: over HTTP and in the client."""
from __future__ import annotations

import subprocess

import calculators
import mesh
import pytest
import zips
from described import check, described
from node import PROGRAM, Node

pytestmark = pytest.mark.ci


@pytest.fixture(name="id", scope="module")
def fixture_id(node: Node) -> str:
    id = node.submit(calculators.download(), fields=[calculators.tests()])
    node.wait_done(id)
    return id


def client(node: Node, *words: str) -> str:
    done = subprocess.run([PROGRAM, *words, "--node", f"http://{node.address}"], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, check=False)
    assert done.returncode in (0, 1), done
    return done.stdout


def test_each_test_of_each_project_has_a_letter(node: Node, id: str) -> None:
    answer = node.get_json(f"/evaluation/{id}/matrix")
    names = ["test_add[1]", "test_add[2]", "test_add[3]", "test_mul[1]", "test_mul[2]", "test_div"]
    assert answer == {"tests": [f"{calculators.MODULE}::{name}" for name in names],
                      "projects": calculators.LETTERS, "waiting": 0}


def test_equal_failures_are_one(node: Node, id: str) -> None:
    answer = node.get_json(f"/evaluation/{id}/matrix?failures=1")
    check(described(), {"$ref": "#/Matrix"}, answer)
    assert [(len(row["tests"]), row["outcome"], row["projects"]) for row in answer["failures"]] == [
        (2, "failed", ["Inês Reis", "Rui Costa"]), (6, "error", ["Max Lopes"]), (1, "failed", ["Zoé Müller"])]
    assert answer["failures"][0]["message"].startswith("assert 4 == (1 * 3)\n +  where 4 = <function mul>(1, 3)")


def test_what_has_not_changed_is_not_sent_again(node: Node, id: str) -> None:
    first = node.get(f"/evaluation/{id}/matrix")
    again = node.get(f"/evaluation/{id}/matrix", headers={"If-None-Match": first.headers["etag"]})
    assert first.status == 200 and again.status == 304


def test_one_test_in_all_projects(node: Node, id: str) -> None:
    """Who lacks the function has it under its name alone."""
    items = list(node.tests(id, test=f"{calculators.MODULE}::test_mul[2]"))
    assert {item["project"]: item["outcome"] for item in items} == {
        "Ana Silva": "passed", "Rui Costa": "failed", "Inês Reis": "failed", "Zoé Müller": "passed",
        "Max Lopes": "error"}
    assert list(node.tests(id, test="tests/test_other.py::test_mul[2]")) == []


def test_hidden_tests_are_not_found_by_name(node: Node) -> None:
    id = node.submit(calculators.download(), fields=[calculators.tests("conceal = yes\n[hidden]\ntest_mul = count\n")])
    node.wait_done(id)
    asked = {"test": f"{calculators.MODULE}::test_mul[2]"}
    assert list(node.tests(id, **asked, **{"for": "students"})) == []
    assert len(list(node.tests(id, **asked))) == 5


def test_the_client_shows_letters_and_failures(node: Node, id: str) -> None:
    shown = client(node, "matrix", id)
    assert "     4      3  tests/test_calc.py::test_mul[1]\n" in shown
    assert "\n            123456\nAna Silva   ......\n" in shown
    assert "  test_mul[1-2]: 2 projects, assert 4 == (1 * 3)\n      Inês Reis, Rui Costa\n" in shown
    assert "  all 6 tests: Max Lopes, tests/test_calc.py cannot be imported: No module named 'calc'" in shown


def test_the_end_of_a_run_says_each_failure_once(node: Node, tmp_path) -> None:
    (tmp_path / "class.zip").write_bytes(calculators.download())
    (tmp_path / "tests.zip").write_bytes(calculators.tests()[3])
    shown = client(node, "run", str(tmp_path / "class.zip"), "--tests", str(tmp_path / "tests.zip"))
    assert shown.count("assert 4 == (1 * 3)") == 1
    assert "test_mul[1-2]: 2 projects" in shown


@pytest.mark.soak
def test_any_node_brings_the_lists(tmp_path) -> None:
    """Lists lie where the modules ran; a node that ran none has the same matrix."""
    with mesh.Mesh(tmp_path, 3) as nodes:
        id = nodes[0].submit(zips.of_files({f"p{i}/test_a.py": f"def test_a(): assert {i} != 3\n" for i in range(6)}))
        nodes.wait_same(id)
        wanted = {f"p{i}": "F" if i == 3 else "." for i in range(6)}
        for node in nodes:
            answer = node.get_json(f"/evaluation/{id}/matrix")
            assert answer["projects"] == wanted and answer["waiting"] == 0
