"""A course's own worksheet comes back with marks and comments, and otherwise as it was."""
from __future__ import annotations

import csv
import io
import json
import os
import re
import subprocess
import time
import zipfile
from pathlib import Path

import calculators
import downloads
import pytest
import worksheets
import zips
from node import PROGRAM, Answer, Node, form

NAMES = [*calculators.PUPILS, "Eva Dias"]
COMMENT = "13.33 of 20; 4 of 6 tests passed<br>test_mul (2 of 2): assert 4 == (1 * 3)"


@pytest.fixture(name="id", scope="module")
def fixture_id(node: Node) -> str:
    id = node.submit(calculators.download(), fields=[calculators.tests()])
    node.wait_done(id)
    return id


def post(node: Node, id: str, table: bytes, query: str = "") -> Answer:
    kind, body = form([("worksheet", "grades.csv", "text/csv", table)])
    return node.request("POST", f"/evaluation/{id}/worksheet{query}", body, {"Content-Type": kind})


def cells(text: str, separator: str) -> list[list[str]]:
    return list(csv.reader(io.StringIO(text, newline=""), delimiter=separator))


@pytest.mark.parametrize("language, separator, encoding", [
    ("en", ",", "utf-8"), ("en", ",", "utf-8-sig"), ("pt", ";", "utf-8"), ("de", ";", "utf-16"),
    ("de", "\t", "utf-16-be"), ("pt", ",", "utf-8")])
def test_moodles_worksheet(node: Node, id: str, language: str, separator: str, encoding: str) -> None:
    before = worksheets.moodle(NAMES, language, separator)
    bom = "\ufeff" * (encoding == "utf-16-be")
    answer = post(node, id, (bom + before).encode(encoding))
    assert answer.status == 200 and answer.body.startswith(bom.encode(encoding)), answer
    rows, old = (cells(text, separator) for text in (answer.body.decode(encoding).removeprefix(bom), before))
    point = "." if language == "en" else ","
    for row, was in zip(rows, old, strict=True):
        mark = calculators.MARKS.get(was[1])
        assert row[:4] + row[5:8] == was[:4] + was[5:8]
        assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ", row[8]) if mark else row[8] == was[8]
        assert row[4] == (mark.replace(".", point) if mark else was[4])
    assert rows[2][9] == COMMENT and rows[6] == old[6]
    # Once more, nothing is left to change.
    assert post(node, id, answer.body).body == answer.body


@pytest.mark.parametrize("separator, encoding, end", [(",", "utf-8", "\n"), (";", "utf-8-sig", "\r\n"),
                                                      ("\t", "utf-16", "\r\n")])
def test_canvas_gets_only_our_marks(node: Node, id: str, separator: str, encoding: str, end: str) -> None:
    """The gradebook has changed since its download. Eva has no project, and Rui is excused."""
    before = worksheets.canvas(NAMES, {"Week 2 (11)": "12", "Week 3 (12)": "", "Essay (13)": ""}, separator)
    before = re.sub(r"(Rui.*12.)", r"\1EX", before).replace("\n", end)
    after = post(node, id, before.encode(encoding), "?column=Week%203").body.decode(encoding)
    grades = {("41234", "Essay (13)"): "9", ("41239", "Week 3 (12)"): "7", ("41235", "Week 3 (12)"): "EX"}
    marks = {(str(number), "Week 3 (12)"): calculators.MARKS[name].replace(".", "," if separator == ";" else ".")
             for number, name in enumerate(calculators.PUPILS, worksheets.FIRST_ID)}
    assert worksheets.import_canvas(cells(after, separator), grades) == marks | grades
    assert cells(after, separator)[0] == ["Student", "ID", "SIS Login ID", "Section", "Week 3 (12)"]
    assert cells(after, separator)[1][0] == "    Points Possible" and after.count(end) == after.count("\n") == 6


@pytest.mark.parametrize("language", ["en", "de", "moodle.csv"])
def test_moodle_takes_a_second_upload(node: Node, language: str) -> None:
    id = node.submit(calculators.download(), fields=[calculators.tests()])
    node.wait_done(id)
    time.sleep(1)  # the end of the evaluation is not the time of the export

    def export() -> list[list[str]]:
        if language == "moodle.csv":
            return [row[:3] for row in cells(node.get(f"/evaluation/{id}/moodle.csv").body.decode(), ",")[1:]]
        table = post(node, id, worksheets.moodle(NAMES, language).encode()).body.decode()
        return [[row[0], row[4].replace(",", "."), row[8]] for row in cells(table, ",")[1:]]

    # Moodle allows a row to be 60 s older than the grade, so this grade is just not too new.
    grades = {"41235": ("5.00", int(time.time()) + 60)}
    assert worksheets.import_moodle(export(), grades)["41235"][0] == "13.33"


def test_rows_with_other_ids_stay_empty(node: Node, id: str) -> None:
    table = worksheets.moodle(["Rui Costa", "Ana Silva", *NAMES[2:]]).encode()
    assert [row[4] for row in cells(post(node, id, table).body.decode(), ",")[1:4]] == [
        "", "", calculators.MARKS[NAMES[2]]]
    assert "Ana Silva (Rui Costa); Rui Costa (Ana Silva)" in post(node, id, table, "?report=1").json()["warnings"][0]


@pytest.mark.parametrize("titles, comment", [
    ("Modifié (travail),Modifié (note),Feedback,Oral", "23:59 ok"), ("修改（提交）,修改（成绩）,评语,口试", "23:59 ok"),
    ("Abgabe,Bewertet,Kommentar", "2026-11-03 10:15 ok")])
def test_a_comment_with_a_time_is_not_the_date_of_the_grade(node: Node, id: str, titles: str, comment: str) -> None:
    oral = ",2026-11-05 10:30" * (titles.count(",") - 2)
    table = (f"ID,Nom,Note,Max,{titles}\nParticipant 41234,Ana Silva,,20,-,-,{comment}{oral}\n"
             f"Participant 41235,Rui Costa,,20,-,-,{oral}\n")
    _, ana, rui = cells(post(node, id, table.encode()).body.decode(), ",")
    assert ana[5].endswith("Z") and rui[5].endswith("Z") and (ana[6], rui[6]) == (comment, COMMENT)
    assert ana[7:] == rui[7:] == oral.split(",")[1:]


def test_li_yang_and_yang_li_get_their_marks(node: Node) -> None:
    """Canvas's files have the family name first, and its gradebook may have it in another column."""
    pupils = {"Li Yang": calculators.PUPILS["Ana Silva"], "Yang Li": calculators.PUPILS["Rui Costa"]}
    id = node.submit(zips.of_files(downloads.canvas(pupils)), fields=[calculators.tests()])
    node.wait_done(id)
    table = b"LastName,FirstName,ID,Section,Lab (7)\nYang,Li,41234,A,\nLi,Yang,41235,A,\n"
    assert [row[4] for row in cells(post(node, id, table).body.decode(), ",")[1:]] == ["20.00", "13.33"]


def test_an_own_table_with_canvas_titles_stays_whole(node: Node, id: str, tmp_path: Path) -> None:
    table = "Student,ID,Section,Essay,Lab\nAna Silva,1,A,12,{}\nEva Dias,2,B,15,\n"
    (tmp_path / "grades.csv").write_text(table.format(""))
    done = export(node, id, tmp_path, "--column", "Lab")
    assert (tmp_path / "grades.csv").read_text() == table.format("20.00"), done.stderr


def test_students_without_a_mark_keep_what_the_platform_has(node: Node, tmp_path: Path) -> None:
    id = node.submit(calculators.download(), fields=[calculators.tests(), ("name", None, None, b"half marked")])
    node.wait_done(id)

    def client(verb: str, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([PROGRAM, verb, id, *words, "--node", f"http://{node.address}"], cwd=tmp_path,
                              capture_output=True, text=True, check=True)

    assert "without a mark" not in client("export", "--as", "canvas").stderr
    client("criteria", "tests=15", "report=5")
    client("adjust", "Ana Silva", "--points", "report=5")
    client("adjust", "Max Lopes", "0", "--comment", "no code")
    canvas = client("export", "--as", "canvas")
    assert [row[0] for row in cells(canvas.stdout, ",")[2:]] == ["Ana Silva", "Max Lopes"]
    assert "not in the table: Inês Reis; Rui Costa; Zoé Müller\n" in canvas.stderr
    rows = cells(client("export", "--as", "moodle").stdout, ",")[1:]
    assert sorted((row[1], row[2] == "-") for row in rows) == [("", True)] * 3 + [("0.00", False), ("20.00", False)]


def test_which_assignment_is_asked_where_it_is_not_clear(node: Node, id: str) -> None:
    table = worksheets.canvas(NAMES, {"Week 2 (11)": "0.00", "Week 3 (12)": ""}).encode()
    refused = post(node, id, table)
    assert refused.status == 422 and refused.json()["code"] == "worksheet-column"
    assert "Week 2 (11), Week 3 (12)" in refused.json()["detail"]
    assert post(node, id, table, "?column=week%203&report=1").json()["column"] == "Week 3 (12)"


def test_who_is_left_out_is_named(node: Node, id: str) -> None:
    lines = worksheets.moodle(NAMES).splitlines(keepends=True)
    report = post(node, id, "".join(lines[:3] + lines[-1:]).encode(), "?report=1").json()
    assert report == {"filled": 2, "column": "Grade", "comments": "Feedback comments", "kept_comments": 0,
                      "without_row": ["Inês Reis", "Max Lopes", "Zoé Müller"], "without_mark": [],
                      "without_project": ["Eva Dias"], "out_of": 20, "warnings": [], "changed": [], "kept": [],
                      "excused": [], "locked": [], "capped": [], "dated": 2, "partial": False}


def test_students_are_known_by_name_address_or_login(node: Node) -> None:
    """Blackboard has logins alone; two of one name are nobody."""
    id = node.submit(calculators.download("blackboard"), fields=[calculators.tests()])
    node.wait_done(id)
    table = "Nome;Email;Nota\n;ana.silva@uni.example;\nCosta, Rui;x1@uni.example;\nINES REIS;;\nInes Reis;;\n"
    answer = post(node, id, table.encode(), "?column=Nota")
    assert answer.body.decode() == table.replace("example;\nCosta", "example;20,00\nCosta").replace(
        "x1@uni.example;", "x1@uni.example;13,33")
    assert post(node, id, table.replace("Nota", "TP1").encode()).status == 422


def test_an_instructors_own_comment_stays(node: Node, id: str) -> None:
    table = worksheets.moodle(["Ana Silva", "Rui Costa"]).replace("-,\n", "-,See me\n").encode()
    assert post(node, id, table).body.decode().count(",See me\n") == 2
    assert post(node, id, table, "?report=1").json()["kept_comments"] == 2


def test_marks_have_the_worksheets_scale(node: Node, id: str) -> None:
    table = worksheets.moodle(["Ana Silva", "Rui Costa"]).replace("20.00", "50.00").encode()
    assert [row[4] for row in cells(post(node, id, table).body.decode(), ",")[1:]] == ["50.00", "33.33"]
    assert [row[4] for row in cells(post(node, id, table, "?out_of=10").body.decode(), ",")[1:]] == ["10.00", "6.67"]


def export(node: Node, id: str, folder: Path, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, "export", id, "--node", f"http://{node.address}", "--into", "grades.csv", *words],
                          cwd=folder, capture_output=True, text=True, check=False)


def test_the_client_lists_changes_and_keeps_a_copy(node: Node, id: str, tmp_path: Path) -> None:
    file = tmp_path / "grades.csv"
    before = worksheets.moodle(NAMES).replace(",,20.00", ",12.00,20.00", 1)
    file.write_text(before, encoding="utf-8")
    file.chmod(0o640)
    (tmp_path / "grades.csv.bak").write_text("earlier")
    done = export(node, id, tmp_path, "--as", "feedback", "-o", "texts.zip")
    assert done.returncode == 0, done.stderr
    assert ',Rui Costa,rui.costa@uni.example,Submitted for grading - ,13.33,20.00,Yes,' in file.read_text("utf-8")
    assert file.stat().st_mode & 0o777 == 0o640 and zipfile.is_zipfile(tmp_path / "texts.zip")
    assert 'filled in for 5: "Grade" and "Feedback comments"' in done.stderr
    assert "override grades that were typed in Moodle" in done.stderr
    assert "changed: Ana Silva: 12.00 -> 20.00\n" in done.stderr and "without a project: Eva Dias" in done.stderr
    assert [path.read_text("utf-8") for path in sorted(tmp_path.glob("*.bak*"))] == ["earlier", before]
    again = export(node, id, tmp_path, "--keep-marks", "-o", "new.csv")
    assert again.returncode == 4 and "no mark was filled in" in again.stderr and not (tmp_path / "new.csv").exists()


def test_an_output_leaves_the_input_and_feedback_has_its_maximum(node: Node, id: str, tmp_path: Path) -> None:
    before = worksheets.moodle(NAMES).replace("20.00", "100.00")
    (tmp_path / "grades.csv").write_text(before, encoding="utf-8")
    assert export(node, id, tmp_path, "-o", "./grades.csv").returncode == 4
    assert export(node, id, tmp_path, "--as", "feedback", "-o", "filled.csv").returncode == 0
    assert (tmp_path / "grades.csv").read_text("utf-8") == before
    assert ",66.67,100.00," in (tmp_path / "filled.csv").read_text("utf-8")
    with zipfile.ZipFile(tmp_path / "feedback.zip") as archive:
        assert b"Mark: 66.67 of 100\n" in archive.read("Rui Costa_41235_assignfeedback_file_/feedback.txt")


def test_the_client_sends_canvas_groups(node: Node, id: str, tmp_path: Path) -> None:
    (tmp_path / "grades.csv").write_text(worksheets.canvas(NAMES, {"Week 3 (12)": ""}), encoding="utf-8")
    (tmp_path / "groups.csv").write_text("name,canvas_user_id,group_name\nRui,41235,Owls\nEva,41239,Owls\n")
    refused = export(node, id, tmp_path, "--groups", "groups.csv")
    assert refused.returncode == 4 and "-o" in refused.stderr and len(list(tmp_path.iterdir())) == 2
    done = export(node, id, tmp_path, "--groups", "groups.csv", "-o", "-")
    assert '"Dias, Eva",41239,eva.dias,TP1,13.33\n' in done.stdout, done.stderr
    assert done.stderr.startswith("warning: no id matched")


def test_withheld_marks_leave_the_worksheet_alone(node: Node, tmp_path: Path) -> None:
    broken = zips.of_files({calculators.MODULE: "def test_a(:\n"})
    id = node.submit(zips.of_files({"Ana Silva/calc.py": "", "Rui Costa/calc.py": ""}),
                     fields=[("tests", "tests.zip", "application/zip", broken)])
    node.wait_done(id)
    (tmp_path / "grades.csv").write_text(worksheets.moodle(NAMES), encoding="utf-8")
    done = export(node, id, tmp_path, "--as", "feedback")
    assert done.returncode == 4 and done.stderr.startswith("error: Nobody gets a mark"), done.stderr
    assert {path.name: path.read_text("utf-8") for path in tmp_path.iterdir()} == {
        "grades.csv": worksheets.moodle(NAMES)}


def test_what_is_no_table_is_refused(node: Node, id: str) -> None:
    assert post(node, id, b"PK\x03\x04").json()["code"] == "worksheet-table"
    kind, body = form([("file", "grades.csv", "text/csv", b"a,b\n")])
    answer = node.request("POST", f"/evaluation/{id}/worksheet", body, {"Content-Type": kind})
    assert (answer.status, json.loads(answer.body)["code"]) == (400, "worksheet-missing")


def test_an_output_that_is_no_regular_file_is_not_replaced(node: Node, id: str, tmp_path: Path) -> None:
    pipe, link, target = (tmp_path / name for name in ("pipe", "link", "target"))
    os.mkfifo(pipe)
    link.symlink_to(target)
    with open(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        for output in pipe, link:
            subprocess.run([PROGRAM, "export", id, "--as", "csv", "-o", output, "--node", node.address], check=True)
        assert pipe.is_fifo() and link.is_symlink() and reader.read() == target.read_bytes() != b""
