"""Marks and feedback in the forms of other programs, each read back as its own readers do."""
from __future__ import annotations

import csv
import io
import json
import re
import shlex
import subprocess
import zipfile
from pathlib import Path
from xml.etree import ElementTree

import calculators
import pytest
import zips
from node import PROGRAM, Node

pytestmark = pytest.mark.harmless


@pytest.fixture(name="id", scope="module")
def fixture_id(node: Node) -> str:
    id = node.submit(calculators.download(), fields=[calculators.tests()])
    node.wait_done(id)
    return id


def text(node: Node, id: str, path: str) -> str:
    answer = node.get(f"/evaluation/{id}/{path}")
    assert answer.status == 200, answer
    return answer.body.decode("utf-8")


def table(node: Node, id: str, path: str) -> list[dict[str, str]]:
    return list(csv.DictReader(io.StringIO(text(node, id, path), newline=""), strict=True))


def test_a_table_for_spreadsheets(node: Node, id: str) -> None:
    rows = table(node, id, "results.csv")
    assert list(rows[0]) == ["project", "mark", "passed", "failed", "errors", "skipped", "outcome", "message"]
    assert {row["project"]: row["mark"] for row in rows} == calculators.MARKS
    assert [row["passed"] for row in rows] == ["6", "4", "0", "4", "5"]


def test_another_best_mark(node: Node, id: str) -> None:
    marks = {row["project"]: row["mark"] for row in table(node, id, "results.csv?out_of=100")}
    assert marks == {"Ana Silva": "100.00", "Rui Costa": "66.67", "Inês Reis": "66.67", "Zoé Müller": "83.33",
                     "Max Lopes": "0.00"}
    assert node.get(f"/evaluation/{id}/results.csv?out_of=all").status == 400


def test_a_column_for_each_test(node: Node, id: str) -> None:
    rui = next(row for row in table(node, id, "results.csv?tests=1") if row["project"] == "Rui Costa")
    assert rui[f"{calculators.MODULE}::test_mul[2]"] == "failed"
    assert rui[f"{calculators.MODULE}::test_div"] == "passed"


def test_text_stays_text_in_a_spreadsheet(node: Node) -> None:
    """Names of folders and messages are strangers' words."""
    code = "def test_a():\n    raise ValueError('=1+1, \"x\"\\n@SUM(A1)')\n"
    id = node.submit(zips.of_files({"=cmd()/test_a.py": code, "@ana/test_a.py": "import calc\n", "b/test_a.py": code}),
                     fields=[("options", None, None, b'{"layout": "class"}')])
    node.wait_done(id)
    cells = [cell for row in table(node, id, "results.csv?tests=1") for cell in row.values()]
    assert len(cells) > 20 and not [cell for cell in cells if cell[:1] in tuple("=+-@")]


def test_who_has_no_mark_has_an_empty_cell(own_node: Node) -> None:
    id = own_node.submit(zips.of_files({"a/test_a.py": "import time\n\n\ndef test_a():\n    time.sleep(600)\n",
                                        "b/test_a.py": "def test_a():\n    pass\n"}))
    own_node.wait_until(lambda: own_node.evaluation(id)["projects"]["b"]["status"] == "done", "b is done")
    assert own_node.request("DELETE", f"/evaluation/{id}").status in (200, 202)
    own_node.wait_done(id)
    marks = {row["project"]: row["mark"] for row in table(own_node, id, "results.csv")}
    assert marks == {"a": "", "b": "20.00"}


def test_moodle_reads_its_worksheet(node: Node, id: str) -> None:
    """importgradeslib.php: these columns by their names, the number behind "Participant ", and a date."""
    rows = table(node, id, "moodle.csv")
    assert list(rows[0]) == ["Identifier", "Grade", "Last modified (grade)", "Feedback comments"]
    numbers = {name: str(41234 + at) for at, name in enumerate(calculators.PUPILS)}
    assert {row["Identifier"][len("Participant "):]: row["Grade"] for row in rows} == {
        numbers[name]: mark for name, mark in calculators.MARKS.items()}
    assert all(re.match(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d", row["Last modified (grade)"]) for row in rows)
    comment = next(row["Feedback comments"] for row in rows if row["Identifier"].endswith("41235"))
    assert comment == "13.33 of 20; 4 of 6 tests passed<br>test_mul (2 of 2): assert 4 == (1 * 3)"


def test_canvas_reads_its_table(node: Node) -> None:
    """gradebook_importer.rb: the student's columns by their names, Section the last of them, then assignments."""
    id = node.submit(calculators.download("canvas"), fields=[calculators.tests()])
    node.wait_done(id)
    rows = list(csv.reader(io.StringIO(text(node, id, "canvas.csv?column=Week%203%20(12)"), newline="")))
    assert rows[0] == ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", "Week 3 (12)"]
    assert "Points Possible" in rows[1][0] and rows[1][5] == "20"
    assert {row[1]: row[5] for row in rows[2:]} == {
        str(41234 + at): calculators.MARKS[name] for at, name in enumerate(calculators.PUPILS)}
    with zipfile.ZipFile(io.BytesIO(node.get(f"/evaluation/{id}/feedback.zip").body)) as archive:
        # Re-uploaded submissions are known by their first two numbers: the student's and the file's.
        numbers = sorted(tuple(word for word in name.split("_") if word.isdigit()) for name in archive.namelist())
    assert numbers == [(str(41234 + at), str(880000 + (41234 + at) * 10)) for at in range(5)]


def test_build_servers_read_the_tests(node: Node, id: str) -> None:
    suites = ElementTree.fromstring(text(node, id, "junit.xml"))
    assert [suite.get("package") for suite in suites] == sorted(calculators.PUPILS)
    for suite in suites:
        cases = suite.findall("testcase")
        for count, found in (("tests", cases), ("failures", suite.findall("testcase/failure")),
                             ("errors", suite.findall("testcase/error"))):
            assert int(suite.get(count, "")) == len(found), (suite.get("package"), count)
    case = next(case for case in suites.iter("testcase") if case.find("failure") is not None)
    assert (case.get("classname"), case.get("name")) == ("Inês Reis.tests.test_calc", "test_mul[1]")
    assert len(ElementTree.fromstring(text(node, id, "junit.xml?project=Rui%20Costa"))) == 1


def test_any_words_stay_text(node: Node) -> None:
    code = ("import pytest\n\n\n@pytest.mark.parametrize('a', [\"$(id) `id` it's\"])\ndef test_a(a):\n"
            "    print('\\x00\\x1b[31m <b> & ]]> \\ufffe')\n"
            "    raise ValueError('\\x1b[31mred\\x1b[0m \\x1b]0;title\\x07\\x9b<&\"')\n")
    id = node.submit(zips.of_files({"test_a.py": code}))
    node.wait_done(id)
    case = next(ElementTree.fromstring(text(node, id, "junit.xml")).iter("testcase"))
    assert case.get("classname") == "test_a" and "0 <b> & ]]> " in (case.findtext("system-out") or "")
    for path in ("feedback.txt", "moodle.csv", "gradescope.json", "junit.xml"):
        export = text(node, id, path)
        assert "ValueError: red " in export and not re.search(r"[\x1b\x07\x9b]|\\u00(1b|07|9b)", export, re.I), path
    command = text(node, id, "feedback.txt").split("To run one again: ")[1]
    assert shlex.split(command)[3:] == ["test_a.py::test_a[$(id) `id` it's]"] and '"' not in command


def test_gradescope_reads_its_results(node: Node, id: str) -> None:
    results = json.loads(text(node, id, "gradescope.json?project=Rui%20Costa"))
    assert round(results["score"], 2) == 13.33
    assert round(sum(test["score"] for test in results["tests"]), 2) == 13.33
    assert round(sum(test["max_score"] for test in results["tests"]), 2) == 20
    assert node.get(f"/evaluation/{id}/gradescope.json").status == 400
    assert node.get(f"/evaluation/{id}/gradescope.json?project=Eva").status == 404


def test_points_are_the_instructors(node: Node) -> None:
    settings = ("[testmesh]\nscale = 100\n[points]\ntest_mul = 6\ntest_div = 1\ntest_add = 3\n"
                "[hidden]\ntest_div = count\n")
    id = node.submit(calculators.download(), fields=[calculators.tests(settings)])
    node.wait_done(id)
    results = json.loads(text(node, id, "gradescope.json?project=Zo%C3%A9%20M%C3%BCller"))
    assert [test["max_score"] for test in results["tests"]] == [10, 10, 10, 10, 30, 30]
    assert results["score"] == 90 and results["tests"][0]["visibility"] == "hidden"
    assert text(node, id, "feedback.txt?project=Zo%C3%A9%20M%C3%BCller") == (
        "Zoé Müller\nMark: 90.00 of 100\n5 of 6 tests passed.\n\n1 hidden test failed   (-10.00)\n")


def test_a_skip_that_costs_points_is_told(node: Node) -> None:
    cases = ("import pytest\nimport calc\n\n\n@pytest.mark.parametrize('a', [1, 2])\ndef test_{}(a):\n"
             "    if a > calc.LEVEL:\n        pytest.skip('{}')\n")
    tests = {"tests/test_a.py": cases.format("open", "level too low"),
             "tests/test_b.py": cases.format("named", "secret"), "tests/test_c.py": cases.format("counted", "secret"),
             "tests/test_d.py": "import pytest\n\npytest.importorskip('more')\n\n\ndef test_more():\n    pass\n",
             "tests/testmesh.ini": "[hidden]\ntest_named = name\ntest_counted = count\n"}
    id = node.submit(zips.of_files({"ana/calc.py": "LEVEL = 2\n", "ana/more.py": "", "rui/calc.py": "LEVEL = 1\n"}),
                     fields=[("tests", "tests.zip", "application/zip", zips.of_files(tests))])
    node.wait_done(id)
    feedback = text(node, id, "feedback.txt?project=rui")
    comment = table(node, id, "moodle.csv")[1]["Feedback comments"]
    for told in (feedback, comment):
        assert "skipped, counts as failed: level too low" in told and "test_named" in told, told
        assert "skipped, counts as failed: could not import 'more'" in told and "1 hidden test failed" in told, told
        assert "secret" not in told and "test_counted" not in told, told
    results = json.loads(text(node, id, "gradescope.json?project=rui"))
    assert [test["output"][:25] for test in results["tests"] if test["status"] == "failed"] == [
        "skipped, counts as failed"] * 4
    assert "secret" not in json.dumps(results)


def test_feedback_says_where_and_what(node: Node, id: str) -> None:
    assert text(node, id, "feedback.txt?project=Zo%C3%A9%20M%C3%BCller") == """Zoé Müller
Mark: 16.67 of 20
5 of 6 tests passed.

tests/test_calc.py::test_div   (-3.33)
    assert calc.div(6, 3) == 2
    KeyError: 3
    calc.py:11: return parts[b]
"""
    rui = text(node, id, "feedback.txt?project=Rui%20Costa")
    assert "test_mul[1]   (-3.33)\n    assert calc.mul(a, 3) == a * 3\n    expected: 1 * 3\n    got:      4\n" in rui
    assert "::test_add   (-10.00)" in text(node, id, "feedback.txt?project=Max%20Lopes")  # 3 cases, none collected


def test_moodle_takes_the_feedback_back(node: Node, id: str) -> None:
    """importziplib.php: NAME_NUMBER_assignfeedback_file_/FILE."""
    with zipfile.ZipFile(io.BytesIO(node.get(f"/evaluation/{id}/feedback.zip").body)) as archive:
        assert archive.testzip() is None
        for at, name in enumerate(calculators.PUPILS):
            path = f"{name}_{41234 + at}_assignfeedback_file_/feedback.txt"
            assert path.split("_", 4)[1].isdigit()
            assert archive.read(path).decode().startswith(f"{name}\nMark: {calculators.MARKS[name]} of 20\n")


def test_the_client_writes_them(node: Node, id: str, tmp_path: Path) -> None:
    def export(*words: str) -> str:
        return subprocess.run([PROGRAM, "export", id, "--node", f"http://{node.address}", *words], cwd=tmp_path,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True).stdout

    assert export().startswith("project,mark,")
    assert export("-o", "marks.csv") == ""
    assert (tmp_path / "marks.csv").read_bytes().startswith(b"\xef\xbb\xbfproject,mark,")  # for Excel
    assert export("--as", "moodle", "--out-of", "10").count("Participant ") == 5
    assert export("--as", "feedback") == "" and zipfile.is_zipfile(tmp_path / "feedback.zip")
    assert export("--as", "junit", "-o", "r.xml") == "" and ElementTree.parse(tmp_path / "r.xml")


def test_the_client_says_what_it_has_assumed(node: Node, id: str, tmp_path: Path) -> None:
    def said(*words: str) -> str:
        return subprocess.run([PROGRAM, "export", "--node", f"http://{node.address}", *words], cwd=tmp_path,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False).stderr

    latest = node.get_json("/evaluation")["items"][0]["name"]
    assert f'using the latest evaluation "{latest}"' in said() and "using" not in said(id)
    assert "is CSV text" in said(id, "-o", "marks.XLSX") and "CSV" not in said(id, "-o", "marks.csv")
    assert "-o writes a new file" in said(id, "--into", "new.csv")


def test_an_export_warns_of_adjustments_in_another_run_of_the_class(node: Node) -> None:
    def said(*words: str) -> list[str]:
        done = subprocess.run([PROGRAM, *words, "--node", f"http://{node.address}"], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=True)
        return [line for line in done.stderr.splitlines() if "no sandbox" not in line]

    def run(tests: int) -> str:
        files = zips.of_files({"ana/test_a.py": zips.passing(tests)})
        return str(node.wait_done(node.submit(files, fields=[("name", None, None, b"lab 1 & 2")]))["id"])

    first = run(1)
    said("adjust", first, "ana", "12", "-m", "late")
    assert said("export", "lab 1") == []
    second = run(2)
    choice, warning = said("export", "lab 1")
    assert f"using the latest, evaluation {second} " in choice
    assert first in warning and "1 adjusted mark," in warning
    assert (said("export", first), said("export", second)) == ([], [warning])
    assert node.request("DELETE", f"/evaluation/{first}/marks/ana").status < 300
    assert said("export", second) == []
