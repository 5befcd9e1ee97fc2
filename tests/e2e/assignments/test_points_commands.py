"""The commands that set criteria and give points, and how the client shows marks that have criteria."""
from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Iterator

import pytest
from course import STAFF, Course, token_options
from node import PROGRAM, Node, environment

pytestmark = pytest.mark.ci

EASY = "import calc\ndef test_a(): assert calc.a\n"
TESTS = {"test_calc.py": EASY + "def test_b(): assert calc.b\n"}
HALF = "a, b = 1, 0\n"
USAGE = 4  # the exit code


class Client:
    def __init__(self, node: Node, folder: Path) -> None:
        self.node, self.folder = node, folder

    def __call__(self, *words: str, code: int = 0) -> str:
        """Returns both outputs, with single spaces."""
        env = {**environment(), "TESTMESH_TOKEN": STAFF, "TESTMESH_NODE": f"http://{self.node.address}"}
        done = subprocess.run([PROGRAM, *words], env=env, cwd=self.folder, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)
        assert done.returncode == code, done
        return "".join(" ".join(line.split()) + "\n" for line in (done.stdout + done.stderr).splitlines())

    def write(self, path: str, text: str) -> None:
        (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / path).write_text(text)


@pytest.fixture(name="school", scope="module")
def fixture_school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


@pytest.fixture(name="client")
def fixture_client(school: Node, tmp_path: Path) -> Client:
    client = Client(school, tmp_path)
    client.write("tests/test_calc.py", TESTS["test_calc.py"])
    client.write("easy/test_calc.py", EASY)
    return client


def line_of(text: str, start: str) -> str:
    (line,) = [line for line in text.splitlines() if line.startswith(start)]
    return line


def start_class(client: Client, name: str, *words: str) -> None:
    for student in "Ana", "Rui":
        client.write(f"class/{student}/calc.py", HALF)
    client("run", "class", "--tests", "tests", "--name", name, *words, code=1)


def start_course(client: Client, **settings: object) -> Course:
    course = Course.create(client.node, STAFF, TESTS, "Ana\nRui\nZoe\n", **settings)
    for student in "Ana", "Rui":
        course.hand_in(student, {"calc.py": HALF})
    course.wait_marked()
    return course


def test_a_class_shows_the_total_or_incomplete(client: Client) -> None:
    start_class(client, "essay")
    assert client("criteria", "essay").startswith("no criteria")
    assert json.loads(client("criteria", "essay", "--json")) == {"criteria": []}
    assert "or an evaluation with criteria" in client("show", "essay", "-p", "Ana", code=USAGE)
    assert client("criteria", "essay", "tests=10", "style=4", "report=6,0") == "tests=10 style=4 report=6\n"
    assert client("criteria", "essay") == "tests=10 style=4 report=6\n"
    assert json.loads(client("criteria", "essay", "--json"))["criteria"][1] == {"name": "style", "max": 4}
    assert client("adjust", "essay", "Ana", "--points", "style=3,5", "-m", "Name them.") == (
        "Ana: incomplete\ntests 5/10\nstyle 3.5/4 Name them.\nreport -/6\n")
    assert client("adjust", "essay", "Ana", "--points", "report=6").startswith("Ana: 14.50 of 20\n")
    client("adjust", "essay", "Ana", "--points", "style", "-m", "Better.")
    assert client("show", "essay", "-p", "ana").startswith(
        "Ana: 14.50 of 20\ntests 5/10\nstyle 3.5/4 Better.\nreport 6/6\nwarning: ")

    shown = client("show", "essay", code=1)
    assert " 14.50 " in line_of(shown, "Ana") and " incomplete " in line_of(shown, "Rui")
    assert "adjusted" not in shown and "10.00" not in line_of(shown, "Rui")
    assert "tests' mean mark 10.00" in shown and "1 student's mark is incomplete" in shown
    assert "tests:10.00 essay" in client("ls")

    assert client("adjust", "essay", "Ana", "9", "-m", "Copied.").startswith("Ana: 9.00 of 20\n")
    assert "adjusted from tests 5/10" in line_of(client("show", "essay", code=1), "Ana")
    assert client("adjust", "essay", "Ana", "--undo").startswith("Ana: 14.50 of 20\n")

    first = json.loads(client("show", "essay", "--json", code=1).splitlines()[0])["id"]
    changed = client("rerun", "essay", "--tests", "easy")
    latest = json.loads(client("show", "essay", "--json").splitlines()[0])["id"]
    assert f"has been run again since, as evaluation {latest}" in client("export", first)
    assert "run again" not in client("export", "essay")
    assert "Ana: 14.50 -> 19.50\nRui: tests' mark 10.00 -> 20.00; the total is incomplete\n" in changed
    assert client("diff", first).startswith("the tests' marks, without points by hand:\nAna 10.00 -> 20.00")
    assert json.loads(client("diff", first, "--json"))["tests_only"]
    assert client("adjust", "essay", "Ana", "--points", "style=").startswith("Ana: incomplete\n")
    assert client("criteria", "essay", "--clear").startswith("no criteria")
    assert " 20.00 " in line_of(client("show", "essay"), "Ana")


def test_an_empty_comment_clears_the_comment(client: Client) -> None:
    start_class(client, "poem")
    client("criteria", "poem", "tests=10", "style=10")
    for points in "style", "style=3":
        client("adjust", "poem", "Ana", "--points", "style=3", "-m", "Meant for Rui.")
        assert client("adjust", "poem", "Ana", "--points", points, "-m", "").endswith("style 3/10\n")


def test_show_finds_every_student_who_can_get_points(client: Client) -> None:
    course = start_course(client)
    client.write("class/Zoé Müller/calc.py", HALF)
    start_class(client, "story")
    for id, student in (course.id, "Zoe"), ("story", "zoe muller"):
        client("criteria", id, "tests=10", "style=10")
        client("adjust", id, student, "--points", "style=8")
        assert "style 8/10\n" in client("show", id, "-p", student)
        assert "no such project" in client("show", id, "-p", "Eva", code=USAGE)


def test_the_table_goes_out_and_comes_back(client: Client) -> None:
    start_class(client, "proof")
    client("criteria", "proof", "tests=10", "style=10")
    assert "2 students' marks are incomplete" in client("export", "proof", "--as", "points", "-o", "points.csv")
    table = client.folder / "points.csv"
    assert table.read_bytes().startswith(b"\xef\xbb\xbfproject,")
    assert "changed: 0" in client("adjust", "proof", "--from", "points.csv")
    table.write_text("project;style;style comment\nAna;7,5;Très bien\nRui;11;\n", "utf-16")
    assert "from 0 to 10" in client("adjust", "proof", "--from", "points.csv", code=USAGE)
    table.write_text("project;style;style comment\nAna;7,5;Très bien\nRui;;\n", "utf-16")
    assert client("adjust", "proof", "--from", "points.csv") == (
        "filled rows: 1; points or comments changed: 2\nstudent column old new\n"
        "Ana style - 7.5\nAna style comment - Très bien\n")
    assert "style 7.5/10 Très bien\n" in client("show", "proof", "-p", "Ana")

    client.write("grades.csv", "Name,Grade\nAna,\nRui,\n")
    filled = client("export", "proof", "--into", "grades.csv")
    assert filled.count("1 student's mark is incomplete") == 1 and "without a mark: Rui" in filled
    assert (client.folder / "grades.csv").read_text() == "Name,Grade\nAna,12.50\nRui,\n"
    client.write("grades.csv", "Name,Grade\nAna,3\nRui,\n")
    client("adjust", "proof", "Rui", "--points", "style=0")
    assert "kept: Ana: 3; the total is 12.50" in client("export", "proof", "--into", "grades.csv", "--keep-marks")

    start_class(client, "proof", "--force")
    assert "has the same name, and has criteria that this one lacks" in client("export", "proof")


def test_namesakes_are_told_apart(client: Client) -> None:
    for student in "Ana_1", "Ana_2", "O'Neil_3":
        client.write(f"twins/{student}_assignsubmission_file/calc.py", HALF)
    client("run", "twins", "--tests", "tests", code=1)
    client("criteria", "twins", "tests=10", "style=10")
    client("export", "twins", "--as", "points", "-o", "points.csv")
    client.write("points.csv", (client.folder / "points.csv").read_text().replace(",5,,", ",5,8,"))
    assert "\nAna_1 style - 8\nAna_2 style - 8\nO'Neil style - 8\n" in client(
        "adjust", "twins", "--from", "points.csv", "--dry-run")
    client("adjust", "twins", "Ana_2", "--points", "style=9")
    assert "Ana_2: somebody has changed" in client("adjust", "twins", "--from", "points.csv", code=USAGE)
    client("criteria", "twins", "tests=10", "style=5")
    assert "warning: Ana_2: The points for style exceed" in client("export", "twins")


def test_an_older_table_and_dry_runs_in_a_class(client: Client) -> None:
    start_class(client, "lab")
    client("criteria", "lab", "tests=10", "style=4", "report=6")
    client("adjust", "lab", "Ana", "--points", "style=2")
    client("export", "lab", "--as", "points", "-o", "points.csv")
    client("adjust", "lab", "Ana", "--points", "style=4")
    exported, before = (client.folder / "points.csv").read_text(), client("show", "lab", "-p", "Ana")
    client.write("points.csv", exported.replace("Ana,5,2,,,", "Ana,5,3,,6,"))
    assert "Ana: somebody has changed the points for style to 4" in client(
        "adjust", "lab", "--from", "points.csv", code=USAGE)
    client.write("points.csv", exported.replace("Ana,5,2,,,", "Ana,5,2,,6,"))
    listed = ("student column old new\nAna report - 6\nthese cells were not edited, so the newer values stay:\n"
              "student column stored in the table\nAna style 4 2\n")
    for words, text in ((["--from", "points.csv"], listed), (["Ana", "--points", "report=1"], "Ana: 10.00 of 20"),
                        (["Ana", "7", "-m", "Copied."], "Ana: 7.00 of 20"), (["Ana", "--undo"], "not adjusted")):
        shown = client("adjust", "lab", *words, "--dry-run")
        assert text in shown and "dry run: nothing was changed\n" in shown
    assert client("show", "lab", "-p", "Ana") == before
    assert listed in client("adjust", "lab", "--from", "points.csv")
    assert client("show", "lab", "-p", "Ana").startswith("Ana: 15.00 of 20\n")


def test_an_assignment_and_its_dry_runs(client: Client) -> None:
    course = start_course(client)
    assert "Ana 10.00 - " in client("criteria", course.id, "tests=10", "style=10", "--dry-run")
    assert "criteria" not in course.read()
    client("criteria", course.id, "tests=10", "style=10")
    client.write("points.csv", "student,style\nAna,8\n")
    for words in ["Ana", "--points", "style=8"], ["--from", "points.csv"]:
        assert "Ana - 13.00 " in client("adjust", course.id, *words, "--dry-run")
    assert "Ana - 10.00 " in client("criteria", course.id, "--clear", "--dry-run")
    assert course.wait_marked() == {"Ana": None, "Rui": None, "Zoe": None}
    client("adjust", course.id, "ana", "--points", "style=8", "-m", "Tidy.")

    shown = client("assignment", "show", course.id)
    assert "criteria tests=10 style=10\n" in shown and "1 student's mark is incomplete" in shown
    assert "Ana 1 13.00 tests 5/10, style 8/10\nRui 1 incomplete tests 5/10, style -/10\nZoe 0 - " in shown
    attempts = client("assignment", "attempts", course.id, "Ana")
    assert "evaluation tests' mark\n" in attempts and attempts.endswith("13.00 of 20\ntests 5/10\nstyle 8/10 Tidy.\n")

    counted = course.students()["Ana"]["counted"]["evaluation"]
    assert "style 8/10 Tidy.\n" in client("show", counted, code=1)
    changed = client("assignment", "tests", course.id, "easy")
    assert "Ana 13.00 -> 18.00\nRui tests' mark 10.00 -> 20.00 the total is incomplete\n" in changed
    assert "only the tests' mark" in line_of(client("show", counted, code=1), "Ana")


def test_adjusting_late_work_names_the_deduction(client: Client) -> None:
    course = start_course(client, deadline="2001-03-01T12:00Z", late=10)
    for words in ["--dry-run"], []:
        assert "nothing is deducted" in client("adjust", course.id, "Ana", "20", "-m", "Unclear task.", *words)


@pytest.mark.parametrize("words, advice", [
    ("criteria x style", "such as style=4"),
    ("criteria x tests=1 --clear", "list the others"),
    ("criteria x tests=1 --json", "takes no change"),
    ("criteria x --dry-run", "needs new criteria"),
    ("adjust x", "name a PROJECT"),
    ("adjust x Ana -m Good", "--points style --comment"),
    ("adjust x Ana --points style", "such as style=3"),
    ("adjust x Ana --points style=1 --points style=2", "style twice"),
    ("adjust x Ana --points style=1 --points report=2 -m Good", "belongs to one criterion"),
    ("adjust x Ana --points style=1 report=2", "--points before each criterion"),
    ("adjust x Ana --points style=1 --undo", "style= clears"),
    ("adjust x Ana --from points.csv", "takes no project"),
    ("adjust x --from missing.csv", "missing.csv"),
])
def test_a_mistake_gets_advice(client: Client, words: str, advice: str) -> None:
    assert advice in client(*words.split(), code=USAGE)
