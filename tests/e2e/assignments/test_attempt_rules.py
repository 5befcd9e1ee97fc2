"""Closing hand-ins, discarding attempts and repeating downloads, with the client."""
from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Iterator

import gitserver
import pytest
from course import STAFF, Course, token_options
from gate import Gate
from node import PROGRAM, Node, environment

TESTS = {"test_calc.py": "import calc\ndef test_a(): assert calc.a() > 0\ndef test_b(): assert calc.a() > 1\n"}
HALF, FULL = ({"calc.py": f"def a(): return {value}\n"} for value in (1, 2))


@pytest.fixture(name="school", scope="module")
def fixture_school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as node:
        yield node


def client(course: Course, command: str, *words: str, fails: bool = False) -> str:
    env = {**environment(), "TESTMESH_TOKEN": STAFF, "TESTMESH_NODE": f"http://{course.node.address}"}
    done = subprocess.run([PROGRAM, "assignment", command, course.id, *words], env=env, capture_output=True, text=True,
                          check=False)
    assert (done.returncode != 0) == fails, done
    return " ".join((done.stdout + done.stderr).split())


@pytest.mark.ci
def test_closing_spares_accepted_work_downloads_and_extensions(school: Node, tmp_path: Path) -> None:
    course = Course.create(school, STAFF, TESTS, "Ana Silva\n")
    receipt = course.hand_in("Ana Silva", FULL, Idempotency_Key="once")
    said = client(course, "publish")
    assert "still open" in said and "--closes now" in said and course.read()["is_open"]
    said = client(course, "publish", "--close")
    assert "hand-ins closed" in said and "still open" not in said
    assert course.send("Ana Silva", HALF).json()["code"] == "hand-ins-closed"
    assert course.hand_in("Ana Silva", FULL, Idempotency_Key="once")["evaluation"] == receipt["evaluation"]
    assert course.wait_marked() == {"Ana Silva": 20}

    folder = tmp_path / "Ana Silva_502_assignsubmission_file"
    folder.mkdir()
    for files, mark in ((HALF, 10), (FULL, 20), (FULL, 20)):
        (folder / "calc.py").write_text(files["calc.py"])
        client(course, "add", str(tmp_path))
        assert course.wait_marked() == {"Ana Silva": mark}

    client(course, "extend", "Ana Silva", "2090-01-01 12:00")
    page = course.get("/attempts", "Ana Silva")
    assert (page["is_open"], page["deadline"], page["closes"][:4], len(page["history"])) == (True, None, "2090", 3)
    assert "hand-ins open" in client(course, "set", "--closes", "none")


@pytest.mark.ci
def test_a_discard_stops_the_run_and_a_restored_attempt_runs_again(school: Node) -> None:
    gate = Gate()
    held = {"calc.py": gate.script + HALF["calc.py"]}
    course = Course.create(school, STAFF, TESTS, "Ana\n", attempts=2)
    course.hand_in("Ana", FULL)
    receipt = course.hand_in("Ana", held)
    assert "Ana has 2" in client(course, "discard", "Ana", "3", fails=True)
    assert "attempt 2 is discarded" in client(course, "discard", "Ana", "2")
    assert course.get(f"/evaluation/{receipt['evaluation']}?wait=180")["status"] == "cancelled"
    assert course.wait_marked() == {"Ana": 20} and course.get("/attempts", "Ana")["attempts_left"] == 1
    school.stop()
    school.start()
    assert client(course, "attempts", "Ana").endswith(f"{receipt['evaluation']} unmarked discarded")
    gate.open(school)
    client(course, "restore", "Ana", "2")
    assert course.wait_marked() == {"Ana": 10}
    assert course.students()["Ana"]["counted"]["received_at"] == receipt["received_at"]


@pytest.mark.soak
def test_a_discarded_repository_is_restored_without_another_clone(tmp_path: Path) -> None:
    if gitserver.missing():
        pytest.skip(gitserver.missing())
    gate = Gate()
    with gitserver.GitServer(tmp_path / "git") as server, Node(
            tmp_path, *token_options(tmp_path), *server.node_options(), env=server.node_env(), is_warm=True) as node:
        server.repository("ana/calc", {"calc.py": gate.script + FULL["calc.py"]})
        course = Course.create(node, STAFF, TESTS, "Ana\n")
        receipt = course.ask("POST", "/attempts", [("url", server.url("ana/calc"))], "Ana").json()
        client(course, "discard", "Ana", "1")
        assert course.get(f"/evaluation/{receipt['evaluation']}?wait=60")["status"] == "cancelled"
        server.stop()
        gate.open(node)
        client(course, "restore", "Ana", "1")
        assert course.wait_marked() == {"Ana": 20}


def test_the_client_leads_with_marks_that_need_attention(school: Node) -> None:
    course = Course.create(school, STAFF, {**TESTS, **HALF}, "Ana\n")  # a starter file, which replaces her work
    assert "attention" not in course.read()
    course.hand_in("Ana", FULL)
    assert course.wait_marked() == {"Ana": None}
    assert "attention 1 without a mark deadline" in client(course, "show")
    assert [reason["code"] for reason in course.read()["students"][0]["attention"]] == ["no-mark"]
    route = f"/evaluation/{course.id}/marks/Ana"
    assert course.ask("PUT", route, {"mark": 12, "comment": "by hand"}).status == 200
    assert "attention" not in course.read()
    assert course.read()["students"][0]["attention"] == []
