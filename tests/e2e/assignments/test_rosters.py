"""One student in a roster, a worksheet, a download and the client's commands."""
from __future__ import annotations

import re
import subprocess
from pathlib import Path
from typing import Iterator

import pytest
import zips
from course import STAFF, Course, token_options
from data_folders import unpack
from node import PROGRAM, Node, environment

pytestmark = pytest.mark.ci

TESTS = {"test_calc.py": "import calc\ndef test_one(): assert calc.ONE == 1\n"}


@pytest.fixture(name="node", scope="module")
def fixture_node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("rosters")
    with Node(folder, *token_options(folder), is_warm=True) as node:
        yield node


def client(node: Node, *words: str) -> subprocess.CompletedProcess[str]:
    env = {**environment(), "TESTMESH_TOKEN": STAFF, "TESTMESH_NODE": f"http://{node.address}"}
    return subprocess.run([PROGRAM, *words], env=env, capture_output=True, text=True, check=False)


def test_an_address_identifies_a_student_under_another_name(node: Node) -> None:
    sheet = "Identifier,Full name,Email address,Grade,Maximum Grade\nParticipant 5,Nora Vidal,nora@example.org,,20\n"
    course = Course.create(node, STAFF, TESTS, "Nome,Email\nEleonora Vidal,nora@example.org\n")
    path = f"/evaluation/{course.id}/worksheet"
    assert client(node, "adjust", course.id, "Nora@example.org", "9", "-m", "oral exam").returncode == 0
    assert b",9.00,20" in course.ask("POST", path, [("worksheet", "a.csv", sheet)]).body
    assert b"save it as CSV" in course.ask("POST", path, [("worksheet", "a.xlsx", zips.of_files(TESTS))]).body
    assert course.ask("POST", course.path + "/roster", [("roster", sheet)]).status == 200
    assert Course(node, STAFF, course.id).links == {"Nora Vidal": course.links["Eleonora Vidal"]}
    assert course.wait_marked() == {"Nora Vidal": 9}


def test_namesakes_are_never_guessed(node: Node) -> None:
    course = Course.create(node, STAFF, TESTS, "Name,Student number\nSam Reyes,7001\nSam Reyes,7002\n")
    ids = {row["label"]: row["id"] for row in course.read()["students"]}
    assert list(ids) == list(course.links) == ["Sam Reyes (7001)", "Sam Reyes (7002)"]
    download = zips.of_files({"Sam Reyes/calc.py": "ONE = 1\n", "Eva Dias/calc.py": "ONE = 2\n"})
    notes = course.ask("POST", course.path + "/download", [("file", "all.zip", download)]).json()["notes"]
    assert "Sam Reyes was not added: several students fit" in str(notes)
    for words in (["adjust", course.id, "Sam Reyes", "9", "-m", "oral exam"],
                  ["assignment", "extend", course.id, "reyes, sam", "none"],
                  ["tests", course.id, "--project", "Sam Reyes"],
                  ["export", course.id, "--as", "gradescope", "--project", "Sam Reyes", "-o", "-"],
                  ["logs", course.id, "Sam Reyes", "test_calc.py"]):
        done = client(node, *words)
        assert done.returncode != 0 and all(f"{id} for {label}" in done.stderr for label, id in ids.items()), done
    for mark, student in enumerate([ids["Sam Reyes (7002)"], "7002", "Sam Reyes (7002)", "Sam Reyes-2"]):
        assert client(node, "adjust", course.id, student, str(mark), "-m", "oral exam").returncode == 0
        assert [row["mark"] for row in course.read()["students"][1:]] == [None, mark]


def test_links_of_the_first_assignments_stay(tmp_path: Path) -> None:
    """The first release with assignments has stored these rosters. The archive has the key of the links."""
    rosters = ["ID,Name,Gruppe,Bewertung,Bestwertung\nTeilnehmer/in1,Ivo,Standard-Gruppe,,20\n"
               "Teilnehmer/in2,Tess,Standard-Gruppe,,20\n",
               "Name;Vorname\nOkoro;Uta\n", "Name,Tutor,Email\nAna,tutor@example.org,ana@example.org\n",
               "Nome,Número\nRui,7001\n", "Eva <eva@example.org>\n", "Eva\n"]
    stored = unpack("cases/format-3-rosters", tmp_path)
    with Node(tmp_path, *token_options(tmp_path)) as node:
        course = Course(node, STAFF, stored["id"])
        for roster in rosters:
            assert course.ask("POST", course.path + "/roster", [("roster", roster)]).status == 200
        links = course.ask("GET", course.path + "/links.csv").body.decode()
        assert set(re.findall(r"tml_\w+", links)) == set(stored["links"])
        assert {row["id"]: row["project"] for row in course.read()["students"]} == stored["projects"]
