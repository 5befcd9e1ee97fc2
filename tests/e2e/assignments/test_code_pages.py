"""An instructor's file in a code page is refused with its line, because its letters are ambiguous."""
from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import worksheets
import zips
from course import STAFF, Course, ask, token_options
from node import PROGRAM, Answer, Node

pytestmark = pytest.mark.ci

TESTS = {"test_calc.py": "import calc\ndef test_add(): assert calc.add(1, 2) == 3\n"}
CALC = {"calc.py": "def add(a, b): return a + b\n"}
NAMES = ["Иван Тестов", "Ольга Примерова"]
COMMENT = "Błędne wcięcia, zmień nazwę"
NBGRADER = """{"cells": [{"cell_type": "code", "metadata": {"nbgrader": {"grade": true, "grade_id": "a", "points": 1}},
    "source": "assert word == 'olá'"}]}"""
OTTER = """{"cells": [], "metadata": {"otter": {"OK_FORMAT": true, "tests": {"q1": {"name": "q1", "suites": [
    {"cases": [{"code": ">>> word == 'olá'\\nTrue"}]}]}}}}}"""


@pytest.fixture(name="school", scope="module")
def fixture_school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


@pytest.fixture(name="path", scope="module")
def fixture_path(school: Node) -> str:
    """The path of a marked class with the criterion `style`."""
    answer = ask(school, STAFF, "POST", "/evaluation", [
        ("file", "class.zip", zips.of_files({f"{name}/calc.py": CALC["calc.py"] for name in ("Ana", "Rui")})),
        ("tests", "tests.zip", zips.of_files(TESTS))])
    path = f"/evaluation/{answer.json()['id']}"
    assert ask(school, STAFF, "GET", path + "?wait=180").json()["status"] == "done"
    criteria = {"criteria": [{"name": "tests", "max": 10}, {"name": "style", "max": 4}]}
    assert ask(school, STAFF, "PUT", path + "/criteria", criteria).status == 200
    return path


def refusal(answer: Answer) -> str:
    assert answer.status == 422, answer
    return str(answer.json()["detail"])


def advice(line: int) -> str:
    return f"line {line} of the file is not UTF-8; save it as CSV UTF-8"


def create(school: Node, files: dict[str, bytes], roster: bytes = b"Ana\n") -> Answer:
    return ask(school, STAFF, "POST", "/assignments", [
        ("settings", '{"name": "Week 1"}'), ("tests", "tests.zip", zips.of_files({**TESTS, **files})),
        ("roster", "roster.csv", roster)])


def test_a_table_of_points(school: Node, path: str) -> None:
    def send(encoding: str) -> Answer:
        table = f"student;style;style comment\r\nAna;3;{COMMENT}\r\n".encode(encoding)
        return school.request("POST", path + "/points", table, {"Authorization": f"Bearer {STAFF}"})

    assert advice(2) in refusal(send("cp1250"))
    assert send("utf-16").json()["changed"] == 1
    assert COMMENT in ask(school, STAFF, "GET", path + "/points.csv").body.decode()


def test_a_worksheet_and_its_groups(school: Node, path: str) -> None:
    def send(*fields: tuple[str, str, bytes]) -> str:
        return refusal(ask(school, STAFF, "POST", path + "/worksheet", list(fields)))

    assert send(("worksheet", "w.csv", worksheets.moodle(["Ana", "Inês"], "en", ",").encode("cp1252"))) == advice(3)
    groups = "canvas_user_id,group_name\n41234,Équipe\n".encode("cp1252")
    assert advice(2) in send(("worksheet", "w.csv", worksheets.canvas(["Ana"], {"Week 3 (12)": ""}, ",").encode()),
                             ("groups", "g.csv", groups))


@pytest.mark.parametrize("roster, line", [("{}\r\n{}\r\n", 1),
                                          ("Name;Email\r\n{};a@example.edu\r\n{};b@example.edu\r\n", 2)])
def test_a_roster(school: Node, roster: str, line: int) -> None:
    assert refusal(create(school, {}, roster.format(*NAMES).encode("cp1251"))) == advice(line)
    assert sorted(Course.create(school, STAFF, TESTS, roster.format(*NAMES).encode("utf-16")).links) == NAMES


@pytest.mark.parametrize("added", ["Eva\n", "Inês\n", "Eva Dias\r\n", "Ines\nJoao\n", "Ines\n"])
def test_lines_that_were_appended_to_utf_16(school: Node, added: str) -> None:
    assert refusal(create(school, {}, "Ana\r\nRui\r\n".encode("utf-16") + added.encode())) == advice(3)


def test_a_token_that_was_appended_to_utf_16(tmp_path: Path) -> None:
    tokens = tmp_path / "tokens"
    tokens.touch(0o600)
    tokens.write_bytes(f"{STAFF}\r\n".encode("utf-16") + b"x" * 33 + b"\n")
    command = [PROGRAM, "node", "--token-file", tokens, "--data", tmp_path / "data", "--listen", "127.0.0.1:0"]
    assert "line 2 is not UTF-8" in subprocess.run(command, capture_output=True, text=True, check=False,
                                                   timeout=60).stderr


@pytest.mark.parametrize("text, encoding", [("[env]\nA = błąd", "cp1250"), ("[env]\nA = błąd", "utf-16-le"),
                                            ("[hidden]\ntest_błąd = name", "cp1250")])
def test_a_setting(school: Node, text: str, encoding: str) -> None:
    assert refusal(create(school, {"testmesh.ini": text.encode(encoding)})) == (
        "testmesh.ini, line 2: the setting is not UTF-8; save the file as UTF-8")


@pytest.mark.parametrize("settings", [
    "# błąd\n[env] # błąd\nA = ".encode("cp1250") + "błąd".encode(),
    *("\ufeff[env]\nA = błąd".encode(encoding) for encoding in ("utf-16-le", "utf-16-be"))],
    ids=["comments in a code page", "little-endian", "big-endian"])
def test_settings_that_are_not_ambiguous(school: Node, settings: bytes) -> None:
    """Helpers read the file after Landlock has hidden the system's converters."""
    test = "import os, calc\ndef test_a(): assert os.environ['A'] == 'błąd'\n".encode()
    course = Course(school, STAFF, create(school, {"testmesh.ini": settings, "test_a.py": test}).json()["id"])
    course.hand_in("Ana", CALC)
    assert course.wait_marked() == {"Ana": 20}


@pytest.mark.parametrize("name, files", [
    ("1.out", {"testmesh.ini": "pairs = yes", "1.in": "1\n", "1.out": "1\nOlá\n"}),
    ("test_a.txt", {"testmesh.ini": "doctests = test_a.txt", "test_a.txt": ">>> print('Ol\\xe1')\nOlá\n"}),
    ("run_autograder", {"run_autograder": "# comentário\npython3 calc.py | grep olá\n"}),
    ("a.ipynb", {"a.ipynb": NBGRADER}), ("a.ipynb", {"a.ipynb": OTTER})],
    ids=["pairs", "doctests", "run_autograder", "nbgrader", "otter"])
def test_an_expected_output(school: Node, name: str, files: dict[str, str]) -> None:
    answer = create(school, {path: text.encode("cp1252") for path, text in files.items()})
    assert f"{name}: line 2 is not UTF-8; save the file as UTF-8" in refusal(answer)
