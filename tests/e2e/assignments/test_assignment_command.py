"""`testmesh assignment`, from the creation of an assignment to its filled worksheet."""
from __future__ import annotations

import csv
import json
import shutil
import subprocess
from pathlib import Path
from typing import Any, Iterator

import pytest
from course import STAFF, ask, token_options
from node import PROGRAM, ROOT, Answer, Node, environment

EXAMPLE = Path(ROOT, "examples", "class")
NEW = ("--tests", "tests", "--solution", "solution", "--roster", "grades.csv")


class Desk:
    """An instructor in a copy of examples/class."""

    def __init__(self, node: Node, folder: Path) -> None:
        self.node, self.folder = node, folder

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        env = {**environment(), "TESTMESH_TOKEN": STAFF, "TESTMESH_NODE": f"http://{self.node.address}",
               "TZ": "America/New_York"}
        return subprocess.run([PROGRAM, *words], env=env, cwd=self.folder, capture_output=True, text=True, check=False)

    def must(self, *words: str) -> str:
        done = self.run(*words)
        assert done.returncode == 0, done
        return done.stdout

    def shown(self, name: str) -> Any:
        return json.loads(self.must("assignment", "show", name, "--json"))

    def marks(self, name: str) -> dict[str, float | None]:
        self.node.wait_until(lambda: self.shown(name)["pending"] == 0, "the marks")
        return {student["name"]: student["mark"] for student in self.shown(name)["students"]}

    def hand_in(self, link: str, code: Path) -> Answer:
        return ask(self.node, link.partition("#")[2], "POST", "/attempts", [("file", "bank.py", code.read_bytes())])


@pytest.fixture(name="desk", scope="module")
def fixture_desk(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Desk]:
    folder = tmp_path_factory.mktemp("desk")
    with Node(folder, *token_options(folder), is_warm=True) as node:
        desk = Desk(node, shutil.copytree(EXAMPLE, folder / "class"))
        said = desk.must("assignment", "new", "Rules", *NEW)
        assert "test_limits.py" in said and "0 of 4 students" in said and "assignment links" in said
        yield desk


@pytest.mark.quick
def test_from_the_roster_to_the_worksheet(desk: Desk) -> None:
    solution = desk.folder / "solution" / "bank.py"
    desk.must("assignment", "new", "Week 3", *NEW, "--deadline", "2001-03-01 23:59", "--late", "1%", "--scale", "100")
    desk.must("assignment", "links", "week 3", "--base", "https://marks.example", "-o", "links.csv")
    assert (desk.folder / "links.csv").stat().st_mode & 0o077 == 0
    with open(desk.folder / "links.csv", encoding="utf-8-sig", newline="") as file:
        links = {row["name"]: row["link"] for row in csv.DictReader(file)}
    assert links["Eva Dias"].startswith("https://marks.example/hand-in#")

    fresh = desk.must("assignment", "revoke", "week", "eva.dias@example.edu").split()[-1]
    assert (desk.hand_in(links["Eva Dias"], solution).status, desk.hand_in(fresh, solution).status) == (401, 202)
    assert desk.marks("week")["Eva Dias"] == 0
    feedback = ask(desk.node, STAFF, "GET", f"/evaluation/{desk.shown('week')['id']}/feedback.txt")
    assert b"days late, which costs 100.00" in feedback.body
    assert "2090-01-01 12:00:00 EST" in desk.must("assignment", "extend", "week", "eva dias", "2090-01-01 12:00")
    assert desk.marks("week")["Eva Dias"] == 100

    desk.must("assignment", "set", "week", "--deadline", "none")
    desk.must("assignment", "add", "week", "submissions")
    before = desk.marks("week")
    assert before["Ana Silva"] == 100 > before["Rui Costa"]
    (desk.folder / "easier").mkdir()
    (desk.folder / "easier" / "testmesh.ini").write_text("[hidden]\n")
    (desk.folder / "easier" / "test_bank.py").write_text("def test_imports():\n    import bank\n")
    done = desk.run("assignment", "tests", "week", "easier", "--force")
    assert done.returncode == 0 and "the earlier solution" in " ".join((done.stdout + done.stderr).split()), done
    said = done.stdout
    changed = [name for name, mark in desk.marks("week").items() if mark != before[name]]
    assert f"{before['Rui Costa']:.2f} -> 100.00" in said and f"{len(changed)} of 4 marks changed" in said

    desk.must("adjust", "week 3", "Rui Costa", "90", "-m", "copied a little")
    assert "; published" in desk.must("assignment", "publish", "week", "--force")
    assert "90.00  adjusted from 100.00" in desk.must("assignment", "show", "week")
    desk.must("export", "week 3", "--into", "grades.csv", "--as", "feedback")
    with open(desk.folder / "grades.csv", encoding="utf-8", newline="") as file:
        filled = {row["Full name"]: float(row["Grade"]) for row in csv.DictReader(file)}
    assert filled == desk.marks("week") and filled["Rui Costa"] == 90
    desk.must("export", "week 3", "--as", "sources")
    assert (desk.folder / "sources" / "Eva Dias" / "bank.py").read_bytes() == solution.read_bytes()
    assert "Rui Costa" in desk.must("matrix", "week 3")
    (rui,) = [student["counted"] for student in desk.shown("week")["students"] if student["name"] == "Rui Costa"]
    assert "-> 100.00" in desk.run("diff", rui["previous_evaluation"], rui["evaluation"]).stdout
    desk.must("run", "solution", "--tests", "easier", "--name", "trial")
    assert "only in the first: " in desk.run("diff", "week 3", "trial").stdout

    assert desk.run("assignment", "rm", "Week 3").returncode == 4
    desk.must("assignment", "rm", desk.shown("week")["id"])
    assert [line.split()[-1] for line in desk.must("assignment", "ls").splitlines()] == ["name", "Rules"]


@pytest.mark.parametrize("text, zone, moment", [
    ("2027-03-01 23:59", "Europe/Lisbon", "2027-03-01T23:59:00+00:00"),
    ("2027-07-01T23:59:30", "Europe/Lisbon", "2027-07-01T23:59:30+01:00"),
    ("2027-03-28 02:00", "Europe/Lisbon", "2027-03-28T02:00:00+01:00"),
    ("2027-1-5 9:00", "America/St_Johns", "2027-01-05T09:00:00-03:30"),
    ("2027-10-31 01:30+01:00", "Europe/Lisbon", "2027-10-31T01:30:00+01:00")])
def test_a_deadline_is_in_its_time_zone(desk: Desk, text: str, zone: str, moment: str) -> None:
    desk.must("assignment", "set", "rules", "--time-zone", zone)
    desk.must("assignment", "set", "rules", "--deadline", text)
    assert desk.shown("rules")["deadline"] == moment


def test_an_extension_into_summer_time_and_a_mark_without_an_attempt(desk: Desk) -> None:
    desk.must("assignment", "set", "rules", "--time-zone", "Europe/Lisbon", "--deadline", "2027-03-27 23:59")
    desk.must("assignment", "extend", "rules", "Ana Silva", "2027-03-28 23:59")
    assert "2027-03-28T23:59:00+01:00" in [student["deadline"] for student in desk.shown("rules")["students"]]
    assert "12.00 of 20; automatic mark: none" in desk.must("adjust", "rules", "Ana Silva", "12", "-m", "oral exam")
    said = desk.must("assignment", "show", "rules")
    assert "2027-03-27 23:59:00 WET" in said and "12.00  set by hand; extended to 2027-03-28 23:59:00 WEST" in said
    assert "Ana Silva" in desk.must("export", "rules")
    assert "nothing runs again" in desk.must("assignment", "retry", "rules")


@pytest.mark.parametrize("words, message", [
    (["set", "rules", "--time-zone", "Europe/Lisbon", "--deadline", "2027-03-28 01:30"], "does not occur"),
    (["set", "rules", "--time-zone", "Europe/Lisbon", "--deadline", "2027-10-31 01:30"], "occurs twice"),
    (["set", "rules", "--time-zone", "Lisbon"], "no time zone"),
    (["set", "rules", "--deadline", "2027-02-30 12:00"], "not a date and a time"),
    (["set", "rules", "--deadline", "2027-03-01"], "not a date and a time"),
    (["set", "rules", "--deadline", "2027-03-01 11:59 pm"], "not a date and a time"),
    (["set", "rules", "--late", "much"], "late must be"),
    (["set", "rules", "--scale", "10"], "takes no --scale"),
    (["set", "rules"], "needs an option"),
    (["extend", "rules", "Nobody", "none"], "not on the roster"),
    (["extend", "rules", "Ana Silva"], "usage:"),
    (["show", "exam"], "no assignment has"),
    (["new", "exam", "--tests", "tests"], "--roster"),
    (["open"], "no such subcommand")])
def test_mistakes_are_named(desk: Desk, words: list[str], message: str) -> None:
    done = desk.run("assignment", *words)
    assert done.returncode == 4 and message in done.stderr, done
