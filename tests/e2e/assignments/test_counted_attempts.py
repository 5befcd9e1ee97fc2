"""One mark in every output of an assignment, hand-ins that have only documents, and clocks."""
from __future__ import annotations

import datetime
import subprocess
from pathlib import Path
from typing import Iterator

import gitserver
import pytest
import worksheets
import zips
from course import STAFF, Course, token_options
from described import check, described
from mesh import Mesh
from node import PROGRAM, Node, environment

pytestmark = pytest.mark.ci

TESTS = {"test_calc.py": "import calc\ndef test_a(): assert calc.a\ndef test_b(): assert calc.b\n"}
RIGHT, HALF = {"calc.py": "a = b = 1\n"}, {"calc.py": "a, b = 1, 0\n"}
REPORT = {"report.pdf": "%PDF-1.4\n"}
OFFICE = zips.of_files({"[Content_Types].xml": "<Types/>", "word/document.xml": "<document/>"})


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[gitserver.GitServer]:
    if gitserver.missing():
        pytest.skip(gitserver.missing())
    with gitserver.GitServer(tmp_path_factory.mktemp("server") / "git") as running:
        yield running


@pytest.fixture(scope="module")
def school(tmp_path_factory: pytest.TempPathFactory, server: gitserver.GitServer) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), *server.node_options(), env=server.node_env(), is_warm=True) as running:
        yield running


def command(course: Course, name: str, *words: str, **env: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, "assignment", name, course.id, *words, "--node", course.node.address], text=True,
                          capture_output=True, env={**environment(), "TESTMESH_TOKEN": STAFF, **env})


def feedback(course: Course, evaluation: str, student: str = "Ana") -> str:
    answer = course.ask("GET", f"/evaluation/{evaluation}/feedback.txt", student=student)
    assert answer.status == 200, answer
    return answer.body.decode()


def test_the_feedback_of_a_receipt_says_that_the_tests_have_changed(school: Node) -> None:
    course = Course.create(school, STAFF, TESTS, "Ana\n")
    receipt = course.hand_in("Ana", HALF)["evaluation"]
    assert course.wait_marked() == {"Ana": 10} and "have changed" not in feedback(course, receipt)
    easier = zips.of_files({"test_calc.py": "import calc\ndef test_a(): assert calc.a\n"})
    assert course.ask("POST", course.path + "/tests", [("tests", "tests.zip", easier)]).status == 200
    assert course.wait_marked() == {"Ana": 20}
    (attempt,) = course.get("/attempts", "Ana")["history"]
    old, current = feedback(course, receipt), feedback(course, attempt["evaluation"])
    assert "Mark: 10.00 of 20\nThe tests have changed" in old and "does not count" not in old
    assert "Mark: 20.00" in current and "have changed" not in current


def test_every_output_has_the_mark_of_the_row(school: Node) -> None:
    deadline = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(hours=1)
    course = Course.create(school, STAFF, TESTS, "Ana\n", late=10, deadline=deadline.isoformat(timespec="seconds"))
    first, second = (course.hand_in("Ana", files)["evaluation"] for files in (RIGHT, HALF))
    assert course.get(f"/evaluation/{second}?wait=180", "Ana")["projects"]["Ana"]["nota"] == 8
    assert course.wait_marked() == {"Ana": 8}
    shown = command(course, "show").stdout
    assert "Attempt 1 had a better mark: 18.00." in " ".join(shown.split())

    assert course.ask("PUT", f"/evaluation/{course.id}/marks/Ana", {"mark": 12.5, "comment": "Neat"}).status == 200
    assert "Mark: 8.00" in feedback(course, second) and "Mark: 12.50" in feedback(course, second, "")
    for path in ("/attempts", *(f"/evaluation/{second}{route}" for route in ("", "/events", "/feedback.zip"))):
        answer = course.ask("GET", path, student="Ana")
        assert answer.status == 200 and b"Neat" not in answer.body, path

    course.publish()
    page, document = course.get("/attempts", "Ana"), course.get(f"/evaluation/{second}", "Ana")
    check(described(), {"$ref": "#/StudentPage"}, page)
    reasons = ["Handed in 1 day late; nothing is deducted from an adjusted mark.",
               "The mark was adjusted from 8.00: Neat"]
    assert [page[key] for key in ("mark", "tests_mark", "adjusted", "mark_reasons")] == [12.5, 10, True, reasons]
    assert [document["projects"]["Ana"][key] for key in ("mark", "nota", "deducted")] == [12.5, 8, 2]
    assert f"Mark: 12.50 of 20\n{' '.join(reasons)}\n" in feedback(course, second)
    assert feedback(course, second) == feedback(course, course.id, "")
    assert "Mark: 18.00 of 20\nThis result does not count" in feedback(course, first)

    course.change(counts="best")
    assert "mark" not in course.get(f"/evaluation/{second}", "Ana")["projects"]["Ana"]
    assert "Mark: 12.50" in feedback(course, first)
    assert [item["code"] for item in course.students()["Ana"]["attention"]] == ["outdated-adjustment"]
    sheet = [("worksheet", "w.csv", worksheets.moodle(["Ana"]))]
    report = course.ask("POST", f"/evaluation/{course.id}/worksheet?report=1", sheet).json()
    assert "Ana: the automatic mark has changed from 8.00 to 18.00" in str(report["warnings"])


def test_documents_alone_use_no_attempt(school: Node, server: gitserver.GitServer) -> None:
    course = Course.create(school, STAFF, TESTS, "Ana\n", attempts=1)
    packed = zips.of_files({"w/Report.PDF": "x", "w/.DS_Store": "x", "__MACOSX/w/._a": "x", "w/img/1.jpeg": "x"})
    for files in (REPORT, {"Report.DOCX": OFFICE}, {**REPORT, "a.xlsx": OFFICE}, {"w.zip": packed},
                  {**REPORT, "w.zip": packed}, {"w.zip": zips.of_files({"a.docx": OFFICE})}):
        answer = course.send("Ana", files)
        assert (answer.status, answer.json().get("code")) == (422, "only-documents"), list(files)

    download = zips.of_files({f"{name}_assignsubmission_file/report.pdf": "x" for name in ("Ana_11", "Rui_12")})
    added = course.ask("POST", course.path + "/download", [("file", "all.zip", download)]).json()
    assert sum("was not added: it has only PDF" in note for note in added["notes"]) == 2

    server.repository("o/report", {**REPORT, ".gitignore": "*.aux\n"})
    cloned = course.ask("POST", "/attempts", [("url", server.url("o/report"))], "Ana").json()["evaluation"]
    assert course.wait_marked() == {"Ana": None} and "the tests need your code" in feedback(course, cloned)

    course.hand_in("Ana", {**REPORT, "code.zip": zips.of_files({"calc.py": "a = b = 0\n"})})
    assert course.wait_marked() == {"Ana": 0}
    assert [attempt["status"] for attempt in course.get("/attempts", "Ana")["history"]] == ["no-files", "marked"]
    assert [item["code"] for item in course.students()["Ana"]["attention"]] == ["zero"]


def test_attempt_rules_1_refuse_documents_and_add_a_download_again(school: Node) -> None:
    course = Course.create(school, STAFF, TESTS, "Ana\n", attempt_rules=1)

    def add(files: dict[str, str]) -> str:
        download = zips.of_files({f"Ana/{name}": text for name, text in files.items()})
        return str(course.ask("POST", course.path + "/download", [("file", "all.zip", download)]).json()["notes"])

    for files in RIGHT, HALF, RIGHT:
        add(files)
    assert course.wait_marked() == {"Ana": 20} and course.read()["attempt_rules"] == 1
    for files in REPORT, {"w.zip": zips.of_files(REPORT)}:
        response = course.send("Ana", files)
        assert (response.status, response.json().get("code")) == (422, "only-documents"), list(files)
    assert "was not added: it has only PDF" in add(REPORT)
    assert course.students()["Ana"]["attempts"] == 3


@pytest.mark.parametrize("is_among_tests", [False, True])
def test_a_solution_of_documents_admits_them(school: Node, is_among_tests: bool) -> None:
    tests = {"test_sheet.py": "import zipfile\ndef test_sheet(): assert zipfile.is_zipfile('a.xlsx')\n"}
    if is_among_tests:
        tests.update({"model/a.xlsx": OFFICE, "testmesh.ini": "solution = model\n"})
    course = Course.create(school, STAFF, tests, "Ana\n", *([] if is_among_tests else [("solution", "a.xlsx", OFFICE)]))
    course.hand_in("Ana", {"a.xlsx": OFFICE})
    assert course.wait_marked() == {"Ana": 20}


def test_an_unknown_stored_time_zone_gets_advice(school: Node, tmp_path: Path) -> None:
    course = Course.create(school, STAFF, TESTS, "Ana\n", time_zone="Asia/Calcutta", deadline="2031-03-01T23:59+05:30")
    refused = command(course, "extend", "Ana", "2031-03-04 23:59", TZDIR=str(tmp_path))
    assert refused.returncode == 4 and '"2031-03-04 23:59+HH:MM"' in refused.stderr
    assert command(course, "extend", "Ana", "2031-03-04 23:59+05:30", TZDIR=str(tmp_path)).returncode == 0


def test_nodes_compare_their_clocks(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2) as mesh:
        def measured() -> list[float]:
            rows = mesh.nodes[0].request("GET", "/nodes").json()["nodes"]
            return [row["clock_ahead_s"] for row in rows if "clock_ahead_s" in row]

        mesh.nodes[0].wait_until(measured, "the other node's clock")
        assert abs(measured()[0]) < 1
