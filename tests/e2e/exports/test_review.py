"""Reviewing a class: its files, what each test cost, adjusted marks, names, and the export of sources."""
from __future__ import annotations

import csv
import io
import json
import subprocess
import zipfile
from pathlib import Path
from typing import Any
from urllib.parse import quote

import calculators
import pytest
import worksheets
import zips
from described import check, described
from mesh import Mesh
from node import PROGRAM, Answer, Node, environment, form

RUI = "Rui Costa"
COMMENT = "Right idea <3\nbut + is not *"
ODD = {"Eva/assignment3 (1).py": "# Olá\r\nx = 1\r\n".encode("cp1252"), "Eva/wide.txt": "Łukasz\n".encode("utf-16"),
       "Eva/notes/é.txt": b"a" + "é".encode() * (1 << 19), "Eva/plot.png": b"\x89PNG\0\0",
       "Eva/mixed.txt": b"six\n" + "toolz\n".encode("utf-16-le"),
       "Ivo/calc.py": b"import os\n\ndef add(a, b)\n    return a + b\n"}


def send(node: Node, method: str, path: str, body: Any = None) -> Answer:
    return node.request(method, quote(path), None if body is None else json.dumps(body),
                        {"Content-Type": "application/json"})


def post(node: Node, path: str, *parts: tuple[str, str | None, bytes], **headers: str) -> Answer:
    kind, body = form([(name, filename, None, data) for name, filename, data in parts])
    return node.request("POST", path, body, {"Content-Type": kind, **headers}, timeout=200)


def client(node: Node, *words: str, folder: Path | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, *words, "--node", f"http://{node.address}"], env=environment(), cwd=folder,
                          capture_output=True, text=True, check=False)


def rerun(node: Node, id: str, files: dict[str, str]) -> str:
    answer = post(node, f"/evaluation/{id}/rerun?wait=180", ("file", "late.zip", zips.of_files(files)))
    assert answer.status == 200, answer
    return str(answer.json()["id"])


def row_of(table: bytes, name: str) -> list[str]:
    (row,) = [row for row in csv.reader(io.StringIO(table.decode(), newline="")) if name in row]
    return row


@pytest.fixture(name="id", scope="module")
def fixture_id(node: Node) -> str:
    id = node.submit(calculators.download(), fields=[calculators.tests("conceal = yes\n[hidden]\ntest_mul = name\n")])
    node.wait_done(id)
    return id


@pytest.fixture(name="odd", scope="module")
def fixture_odd(node: Node) -> str:
    id = node.submit(zips.of_files(ODD), fields=[calculators.tests(), ("layout", None, None, b"class")])
    node.wait_done(id)
    return id


# ---- files and failures ----

def test_a_students_own_files(node: Node, odd: str) -> None:
    def read(path: str) -> Any:
        found = send(node, "GET", f"/evaluation/{odd}/code/Eva/{path}").json()
        check(described(), {"$ref": "#/File"}, found)
        return found["text"], found["truncated"]

    listed = node.get_json(f"/evaluation/{odd}/code/eva?for=students")
    check(described(), {"$ref": "#/Files"}, listed)
    assert {f"Eva/{file['path']}": file["bytes"] for file in listed["files"]} == {
        path: len(data) for path, data in ODD.items() if path.startswith("Eva/")}
    assert read("assignment3 (1).py") == ("# Ol\ufffd\r\nx = 1\r\n", False)
    assert read("mixed.txt") == ("six\ntoolz\n", False)
    assert read("wide.txt") == ("Łukasz\n", False)
    assert read("notes/é.txt") == ("a" + "é" * ((1 << 19) - 1), True)
    assert read("plot.png") == (None, False)
    for path in (calculators.MODULE, "notes"):
        assert send(node, "GET", f"/evaluation/{odd}/code/Eva/{path}").json()["code"] == "file-not-found"


def test_what_a_test_cost_and_where_it_failed(node: Node, id: str, odd: str) -> None:
    check(described(), {"$ref": "#/Tests"}, node.get_json(f"/evaluation/{id}/tests"))
    for name, project in node.evaluation(id)["projects"].items():
        costs = [test.get("cost", 0) for test in node.tests(id, project=name)]
        assert sum(costs) == pytest.approx(20 - project["nota"], abs=0.001), name
    (failed,) = node.tests(id, project="Zoé Müller", outcome="failed")
    assert failed["place"] == {"path": "calc.py", "line": 11} and "hidden" not in failed
    assert [test["hidden"] for test in node.tests(id, project=RUI, outcome="failed")] == [True, True]
    assert next(node.tests(odd, project="Ivo"))["place"] == {"path": "calc.py", "line": 3}


def test_sources_are_one_folder_for_each_student(node: Node, odd: str, tmp_path: Path) -> None:
    done = client(node, "export", odd, "--as", "sources", folder=tmp_path)
    assert (done.returncode, done.stderr) == (0, "wrote 2 folders into sources\n")
    top = tmp_path / "sources"
    assert {str(path.relative_to(top)): path.read_bytes() for path in top.rglob("*") if path.is_file()} == ODD
    again = client(node, "export", odd, "--as", "sources", folder=tmp_path)
    assert again.returncode == 4 and "sources exists" in again.stderr


def unzipped(node: Node, id: str) -> dict[str, bytes]:
    with zipfile.ZipFile(io.BytesIO(node.get(f"/evaluation/{id}/sources.zip").body)) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def test_sources_as_one_zip(node: Node, odd: str) -> None:
    assert unzipped(node, odd) == {f"sources/{path}": data for path, data in ODD.items()}
    files = {"Eva/__init__.py": b"", "Eva/a.py": b"x = 1", "Ivo/work.zip": b"PK\3\4 no zip"}
    id = node.submit(zips.of_files(files), fields=[("layout", None, None, b"class")])
    node.wait_done(id)
    assert unzipped(node, id) == {"sources/Eva/__init__.py": b"", "sources/Eva/a.py": b"x = 1",
                                  "left-out.txt": b"Ivo: the project has no files\n"}
    node.wait_until(lambda: not list(Path(node.data).glob("blobs/tmp/sources-*")), "the temporary files to be deleted")


@pytest.mark.soak
def test_the_zip_from_a_node_without_the_files(tmp_path: Path) -> None:
    files = {f"s{number}/a.py": b"x = %d" % number for number in range(30)}
    with Mesh(tmp_path, 4, ["--no-tests"]) as mesh:
        id = mesh[0].submit(zips.of_files(files), fields=[("layout", None, None, b"class")])
        for node in mesh.nodes:
            assert unzipped(node, id) == {f"sources/{path}": data for path, data in files.items()}


# ---- adjusted marks ----

def test_every_output_has_the_adjusted_mark(node: Node, id: str) -> None:
    def get(path: str) -> bytes:
        return node.get(f"/evaluation/{id}/{path}").body

    before = node.get(f"/evaluation/{id}")
    done = client(node, "adjust", id, "rui costa", "15,5", "-m", COMMENT)
    assert (done.returncode, done.stdout) == (0, f"{RUI}: 15.50 of 20; automatic mark: 13.33\n"), done
    after = node.get(f"/evaluation/{id}", {"If-None-Match": before.headers["etag"]}).json()
    check(described(), {"$ref": "#/Evaluation"}, after)
    adjustment = after["projects"][RUI].pop("adjustment")
    assert after["projects"][RUI].pop("mark") == 15.5 and after == before.json()
    assert adjustment == {"comment": COMMENT, "by": None, "at": adjustment["at"], "outdated": False,
                          "nota": after["projects"][RUI]["nota"]}
    assert set(node.get_json(f"/evaluation/{id}?for=students")["projects"][RUI]["adjustment"]) == {"comment", "at"}

    words = f"The mark was adjusted from 13.33: {COMMENT}"
    assert row_of(get("results.csv"), RUI)[1::6] == ["15.50", f"{words}; assert 4 == (1 * 3)"]
    assert row_of(get("canvas.csv?out_of=100"), RUI)[-1] == "77.50"
    assert b",15.50," in get("moodle.csv")
    assert f"Mark: 15.50 of 20\n{words}\n" in get(f"feedback.txt?project={quote(RUI)}").decode()
    gradescope = json.loads(get(f"gradescope.json?project={quote(RUI)}"))
    assert (gradescope["score"], gradescope["output"]) == (15.5, words)
    sheet = worksheets.moodle(calculators.PUPILS).encode()
    filled = row_of(post(node, f"/evaluation/{id}/worksheet", ("worksheet", "grades.csv", sheet)).body, RUI)
    assert filled[4] == "15.50" and "adjusted from 13.33: Right idea &lt;3<br>but + is not *" in filled[9]
    (line,) = [line for line in client(node, "show", id).stdout.splitlines() if line.startswith(RUI)]
    assert "15.50" in line and "adjusted from 13.33" in line

    assert client(node, "adjust", id, RUI, "--undo").stdout == f"{RUI}: not adjusted; automatic mark: 13.33\n"
    assert node.evaluation(id) == before.json()


@pytest.mark.parametrize("body, words", [
    ({"mark": 150, "comment": "x"}, "from 0 to 20"), ({"mark": -1, "comment": "x"}, "from 0 to 20"),
    ({"mark": "15", "comment": "x"}, "a number"), ({"mark": 15, "comment": " "}, "comment"),
    ({"mark": 15, "comment": "x" * 2001}, "2000 bytes"), ({"mark": 15, "comment": "x", "by": "me"}, "only fields")])
def test_an_adjustment_is_checked(node: Node, id: str, body: dict[str, Any], words: str) -> None:
    answer = send(node, "PUT", f"/evaluation/{id}/marks/{RUI}", body)
    assert answer.status == 422 and words in answer.json()["detail"]


def test_adjustments_and_the_name_outlive_reruns_and_the_first_runs(node: Node) -> None:
    files = {"rui/calc.py": calculators.SUM, "ana/calc.py": calculators.GOOD}
    first = node.submit(zips.of_files(files), fields=[calculators.tests()])
    node.wait_done(first)
    assert send(node, "PUT", f"/evaluation/{first}/marks/rui", {"mark": 15, "comment": "close"}).status == 200
    assert send(node, "PUT", f"/evaluation/{first}/name", {"name": "Semana três"}).status == 200
    assert send(node, "PUT", f"/evaluation/{first}/name", {"name": " "}).status == 422
    second = rerun(node, first, {"ana/calc.py": calculators.GOOD})
    assert node.evaluation(second)["projects"]["rui"]["adjustment"]["outdated"] is False
    third = rerun(node, second, {"rui/calc.py": calculators.GOOD})
    assert node.get_json(f"/evaluation?name={quote('Semana três')}")["evaluations"] == [third, second, first]
    for id in (second, first):
        assert node.request("DELETE", f"/evaluation/{id}?purge=1").status == 200

    document = node.evaluation(third)
    check(described(), {"$ref": "#/Evaluation"}, document)
    rui = document["projects"]["rui"]
    assert (document["name"], rui["nota"], rui["mark"], rui["adjustment"]["outdated"]) == ("Semana três", 20, 15, True)
    exported = client(node, "export", "semana tr")
    assert "warning: rui: the automatic mark has changed from 13.33 to 20.00" in exported.stderr
    assert "has changed from 13.33 to 20.00" in row_of(exported.stdout.encode(), "rui")[7]
    assert client(node, "adjust", third, "rui", "15", "-m", "still").returncode == 0
    assert "adjustment-outdated" not in [warning["kind"] for warning in node.evaluation(third)["warnings"]]


# ---- plain files in a form ----

def test_plain_files_are_projects_and_tests(node: Node) -> None:
    single = post(node, "/evaluation?wait=180", ("file", "calc.py", calculators.SUM.encode()),
                  ("tests", "test_calc.py", calculators.TESTS.encode())).json()
    assert [round(project["nota"], 2) for project in single["projects"].values()] == [13.33]

    files = {"data.zip": zips.of_files({"a.txt": "a"}), "calc.py": calculators.GOOD.encode(), "empty.txt": b"",
             f"{'long/' * 30}é.txt": b"x" * 513}
    parts = [("file", path, data) for path, data in files.items()]
    parts[2:2] = [("tests", calculators.MODULE, calculators.TESTS.encode()), ("tests", "testmesh.ini", b"")]
    many = post(node, "/evaluation?wait=180", *parts, **{"Idempotency-Key": "plain files"}).json()
    assert many["projects"]["project"]["nota"] == 20
    assert {file["path"]: file["bytes"] for file in node.get_json(f"/evaluation/{many['id']}/code/project")["files"]} \
        == {path: len(data) for path, data in files.items()}
    parts[1] = ("file", "other.py", parts[1][2])
    assert post(node, "/evaluation", *parts, **{"Idempotency-Key": "plain files"}).status == 422


@pytest.mark.parametrize("names, code", [
    (["a.zip", "b.zip"], "field-twice"), (["a.py", None], "field-twice"),
    (["a.py", "b" * 1025], "field-too-large"), (["report.pdf"], "archive-not-zip")])
def test_plain_files_are_checked(node: Node, names: list[str | None], code: str) -> None:
    assert post(node, "/preview", *[("file", name, b"x = 1\n") for name in names]).json()["code"] == code


def test_the_path_of_a_plain_file_stays_in_the_project(node: Node) -> None:
    found = post(node, "/preview", ("file", "a.py", b""), ("file", "../b.py", b"")).json()
    assert found["ignored"] == [{"path": "b.py", "why": "leads out of the archive"}]
