"""Criteria and points by hand: the total in every output, what students see, the table, and two markers at once."""
from __future__ import annotations

import csv
import datetime
import io
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Iterator
from urllib.parse import quote

import pytest
import zips
from course import STAFF, Course, ask, mesh_with_tokens, token_options
from described import check, described
from node import Answer, Node

pytestmark = pytest.mark.ci

TESTS = {"test_calc.py": "import calc\ndef test_a(): assert calc.a\ndef test_b(): assert calc.b\n"}
RIGHT, HALF, WRONG = {"calc.py": "a = b = 1\n"}, {"calc.py": "a, b = 1, 0\n"}, {"calc.py": "a = b = 0\n"}


@pytest.fixture(scope="module")
def school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


def hours_ago(hours: float) -> str:
    return (datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(hours=hours)).isoformat("T", "seconds")


def accepted(answer: Answer, schema: str) -> Any:
    assert answer.status == 200, answer
    check(described(), {"$ref": f"#/{schema}"}, answer.json())
    return answer.json()


def set_criteria(node: Node, id: str, **maximums: object) -> Answer:
    body = {"criteria": [{"name": name, "max": points} for name, points in maximums.items()]}
    return ask(node, STAFF, "PUT", f"/evaluation/{id}/criteria", body)


def give(node: Node, id: str, student: str, comments: dict[str, str] | None = None, **points: object) -> Answer:
    return ask(node, STAFF, "PUT", quote(f"/evaluation/{id}/points/{student}"),
               {"points": points, "comments": comments or {}})


def text_of(course: Course, path: str, student: str = "") -> str:
    answer = course.ask("GET", path, student=student)
    assert answer.status == 200, answer
    return answer.body.decode()


def table_of(course: Course, name: str) -> list[dict[str, str]]:
    return list(csv.DictReader(io.StringIO(text_of(course, f"/evaluation/{course.id}/{name}.csv"), newline="")))


def marks_everywhere(course: Course, student: str) -> set[float | None]:
    document = accepted(course.ask("GET", f"/evaluation/{course.id}"), "Evaluation")
    listed = accepted(course.ask("GET", course.path), "Assignment")
    cells = [row[column] for name, column in (("results", "mark"), ("points", "mark"), ("moodle", "Grade"),
                                              ("canvas", "Week 1"))
             for row in table_of(course, name) if student in row.values()]
    assert len(cells) == (4 if cells[0] else 3)  # Canvas gets no row without a mark.
    head = text_of(course, f"/evaluation/{course.id}/feedback.txt?project={student}").splitlines()[1]
    return {document["projects"][student]["mark"],
            *(row["mark"] for row in listed["students"] if row["name"] == student),
            *(float(cell) if cell else None for cell in cells),
            None if head == "No mark yet." else float(head.split()[1]),
            course.get(f"/evaluation/{course.id}/gradescope.json?project={student}").get("score")}


def test_the_total_in_every_output(school: Node) -> None:
    course = Course.create(school, STAFF, TESTS, "Ana\nRui\nZoe\n", late=60, deadline=hours_ago(1))
    course.hand_in("Ana", HALF)
    course.hand_in("Rui", WRONG)
    assert course.wait_marked() == {"Ana": 0, "Rui": 0, "Zoe": None}
    assert give(school, course.id, "Ana", style=1).json()["code"] == "no-criteria"
    changes = accepted(set_criteria(school, course.id, tests=10, style=4, report="6"), "CriteriaSet")["changes"]
    assert [(change["new_mark"], "is incomplete" in change["reason"]) for change in changes] == [(None, True)] * 2
    first = accepted(give(school, course.id, "Ana", {"style": "Name your variables."}, Style="3,5"), "PointsGiven")
    assert first["mark"] is None and marks_everywhere(course, "Ana") == {None}
    (warning,) = [text for text in course.read()["warnings"] if "incomplete" in text]
    assert warning.startswith("2 students' marks")
    assert warning in [warning["why"] for warning in course.get(f"/evaluation/{course.id}")["warnings"]]
    scores = course.get(f"/evaluation/{course.id}/gradescope.json?project=Ana")
    assert not any("score" in test for test in scores["tests"]) and "no points yet for report" in scores["output"]

    (change,) = give(school, course.id, "Ana", report=6).json()["changes"]
    assert (change["old_mark"], change["new_mark"]) == (None, 2.5)  # 5 + 3.5 + 6, less 12 for lateness
    assert marks_everywhere(course, "Ana") == {2.5}
    feedback = text_of(course, f"/evaluation/{course.id}/feedback.txt?project=Ana")
    assert ("tests: 5 of 10.\nstyle: 3.5 of 4. Name your variables.\nreport: 6 of 6.\n"
            "Handed in 1 day late, which costs 12.00.\n") in feedback and "(-5.00)" in feedback
    assert give(school, course.id, "Rui", style=1, report=0).json()["mark"] == 0
    assert "which costs 1.00." in text_of(course, f"/evaluation/{course.id}/feedback.txt?project=Rui")
    absent = give(school, course.id, "Zoe", style=4, report=6).json()
    assert absent["mark"] is None and "no mark until" in absent["notes"][0]

    easier = zips.of_files({"test_calc.py": "import calc\ndef test_a(): assert calc.a\n"})
    assert course.ask("POST", course.path + "/tests", [("tests", "tests.zip", easier)]).status == 200
    assert course.wait_marked() == {"Ana": 7.5, "Rui": 0, "Zoe": None}
    ana = course.students()["Ana"]
    assert (ana["previous_mark"], ana["counted"]["mark"], ana["attention"]) == (2.5, 8, [])

    give(school, course.id, "Ana", report=None)
    adjusted = course.ask("PUT", f"/evaluation/{course.id}/marks/Ana", {"mark": 11, "comment": "Oral exam"}).json()
    assert "nothing is deducted" in adjusted["notes"][0] and marks_everywhere(course, "Ana") == {11}
    assert "costs" not in text_of(course, f"/evaluation/{course.id}/feedback.txt?project=Ana")
    course.ask("DELETE", f"/evaluation/{course.id}/marks/Ana")
    assert course.students()["Ana"]["mark"] is None

    course.change(late=0)
    set_criteria(school, course.id, tests=8, style=2)
    assert marks_everywhere(course, "Ana") == {23, 20}  # Moodle takes no mark above the maximum
    assert [entry["code"] for entry in course.students()["Ana"]["attention"]] == ["above-maximum"]
    accepted(course.ask("DELETE", f"/evaluation/{course.id}/criteria"), "CriteriaSet")
    assert course.wait_marked()["Ana"] == 20 and "criteria" not in text_of(course, course.path)
    set_criteria(school, course.id, tests=6, STYLE=4)
    assert course.students()["Ana"]["mark"] == 19


def test_students_read_no_points_until_they_are_published(school: Node) -> None:
    """By the tests alone, the late attempt is the best. Lateness costs more once the tests are half of the mark."""
    course = Course.create(school, STAFF, TESTS, "Ana\n", late=30, counts="best", deadline=hours_ago(-1))
    runs = [course.hand_in("Ana", HALF)["evaluation"]]
    deadline = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(seconds=1)
    course.change(deadline=deadline.isoformat())
    late = deadline + datetime.timedelta(milliseconds=10)  # a node's times have whole milliseconds
    school.wait_until(lambda: datetime.datetime.now(datetime.timezone.utc) > late, "the deadline")
    runs.append(course.hand_in("Ana", RIGHT)["evaluation"])
    assert course.wait_marked() == {"Ana": 14}
    assert "Attempt 1 counts" in set_criteria(school, course.id, tests=1, style=1).json()["changes"][0]["reason"]

    def read_all() -> list[Any]:
        return [{**course.get("/attempts", "Ana"), "now": None},
                course.ask("GET", f"/evaluation/{course.id}", None, "Ana").status,
                *(text_of(course, f"/evaluation/{run}{route}", "Ana")
                  for run in runs for route in ("", "/tests", "/feedback.txt"))]

    before = read_all()
    assert (before[0]["mark"], before[0]["tests_only"], before[1]) == (14, True, 404)
    assert [attempt["counts"] for attempt in before[0]["history"]] == [False, True]
    assert "Mark of the tests: 14.00" in before[-1] and '"tests_only":true' in before[-3]
    body = {"points": {"style": 1}, "comments": {"style": "Neat"}, "attempt": 2}
    given = course.ask("PUT", f"/evaluation/{course.id}/points/Ana", body).json()
    assert given["mark"] == 15 and "Attempt 1 counts, but" in given["notes"][0] and read_all() == before
    assert [entry["code"] for entry in course.students()["Ana"]["attention"]] == ["other-attempt"]
    assert [row["kind"] for row in course.get(f"/evaluation/{course.id}")["warnings"]] == ["points-other-attempt"]
    give(school, course.id, "Ana", style=1)
    assert course.students()["Ana"]["attention"] == []

    course.publish()
    page = accepted(course.ask("GET", "/attempts", student="Ana"), "StudentPage")
    assert (page["mark"], page["criteria"][1]) == (15, {"name": "style", "max": 1, "points": 1, "comment": "Neat"})
    assert [(attempt["counts"], attempt["mark"]) for attempt in page["history"]] == [(True, 10), (False, 14)]
    assert course.get(f"/evaluation/{runs[0]}", "Ana")["projects"]["Ana"]["mark"] == 15
    assert "Mark of the tests: 14.00" in text_of(course, f"/evaluation/{runs[1]}/feedback.txt", "Ana")
    assert set_criteria(school, runs[0], tests=1).json()["code"] == "part-of-assignment"
    assert course.ask("PUT", f"/evaluation/{runs[0]}/points/Ana", body, "Ana").status == 403


@pytest.fixture(name="id")
def fixture_id(school: Node) -> str:
    files = {f"{name}/calc.py": HALF["calc.py"] for name in ("Zoé Müller", "=Rui", "007")}
    id = school.submit(zips.of_files(files), fields=[("tests", "tests.zip", None, zips.of_files(TESTS))],
                       headers={"Authorization": f"Bearer {STAFF}"})
    assert ask(school, STAFF, "GET", f"/evaluation/{id}?wait=180").json()["status"] == "done"
    set_criteria(school, id, tests=10, style=4, relatório=6)
    assert ask(school, STAFF, "PUT", f"/evaluation/{id}/name", {"name": id}).status == 200  # the next test repeats it
    return id


def send_table(node: Node, id: str, table: bytes) -> Answer:
    return node.request("POST", f"/evaluation/{id}/points", table, {"Authorization": f"Bearer {STAFF}"})


def read_points(node: Node, id: str) -> dict[str, list[Any]]:
    projects = ask(node, STAFF, "GET", f"/evaluation/{id}").json()["projects"]
    return {name: [project["mark"], *((row["points"], row["comment"]) for row in project["criteria"][1:])]
            for name, project in projects.items()}


@pytest.mark.parametrize("encoding, separator, point, title", [
    ("utf-8", ",", ".", ""), ("utf-8-sig", ",", ",", ""), ("utf-8", ";", ",", "Week 1\r\n\r\n"),
    ("utf-16", "\t", ",", ""), ("utf-16", ";", ",", "sep=;\r\n")])
def test_the_table_as_spreadsheets_save_it(school: Node, id: str, encoding: str, separator: str, point: str,
                                           title: str) -> None:
    give(school, id, "=Rui", {"style": "-1 for names,\n=twice"}, style=3, relatório=1)
    exported = ask(school, STAFF, "GET", f"/evaluation/{id}/points.csv").body
    assert send_table(school, id, exported).json()["changed"] == 0
    head, *rows = csv.reader(io.StringIO(exported.decode(), newline=""))
    assert head == ["project", "student", "tests", "style", "style comment", "relatório", "relatório comment", "mark",
                    "seen"]
    number, rui, zoe = sorted(rows, key=lambda row: row[0].lstrip("'"))
    assert rui[:-1] == ["'=Rui", "'=Rui", "5", "3", "'-1 for names,\n=twice", "1", "", "9.00"]
    rui[5], zoe[3:7], number[:4] = "", [f"2{point}5", "très bien", f"5{point}25", ""], ["7", "7", "5", "0"]
    saved = io.StringIO()
    csv.writer(saved, delimiter=separator).writerows([[cell.upper() for cell in head], zoe, [""] * 8, number, rui])
    report = accepted(send_table(school, id, (title + saved.getvalue()).encode(encoding)), "PointsRead")
    assert len(report.pop("applied")) == 4
    assert report == {"rows": 3, "changed": 3, "skipped": [], "notes": ["These columns were not read: TESTS, MARK."]}
    assert read_points(school, id) == {"007": [None, (0, None), (None, None)],
                                       "=Rui": [9, (3, "-1 for names,\n=twice"), (1, None)],
                                       "Zoé Müller": [12.75, (2.5, "très bien"), (5.25, None)]}


def test_wrong_input_changes_nothing(school: Node, id: str) -> None:
    before = read_points(school, id)
    for row, cause in (("Eva,1", "Eva"), ("=Rui,5", 'from 0 to 4, not "5"'), ("=Rui,-1", "from 0 to 4"),
                       ("=Rui,good", '"good"'), ("=Rui,3,5", "decimal comma"), (",1", "no student"),
                       ("zoe muller,2", "earlier row")):
        refusal = send_table(school, id, f"Student,style\nZoé Müller,1\n{row}\n".encode()).json()
        assert refusal["code"] == "bad-points" and "row 3" in refusal["detail"] and cause in refusal["detail"], row
    assert "named after a criterion" in send_table(school, id, b"student,grade\n007,1\n").json()["detail"]
    for points in ({"style": 4.01}, {"style": True}, {"tests": 1}, {"stile": 1}, {"style": 1, "relatório": -1}, {}):
        assert give(school, id, "007", None, **points).json()["code"] == "bad-points", points
    for maximums in ({"style": 4}, {"tests": 0}, {"tests": 1, "style": 0}, {"tests": 1, "Mark": 1}, {"tests": "x"},
                     {"tests": 1, "a": 1, "A": 1}, {"tests": 1, "a=b": 1}, {"tests": 1, "a comment": 1}):
        assert set_criteria(school, id, **maximums).json()["code"] == "bad-criteria", maximums
    assert read_points(school, id) == before


@pytest.mark.parametrize("scale, mark", [(100, 72.5), (6, 4.35)])
def test_criteria_on_another_scale(school: Node, scale: int, mark: float) -> None:
    course = Course.create(school, STAFF, TESTS, "Ana\n", scale=scale)
    course.hand_in("Ana", HALF)
    assert course.wait_marked() == {"Ana": scale / 2}
    set_criteria(school, course.id, tests=20, style=8, report=12)
    assert give(school, course.id, "Ana", style=7, report=12).json()["mark"] == mark  # 29 of 40
    assert marks_everywhere(course, "Ana") == {mark}


def test_a_rerun_keeps_the_points_and_warns_if_the_work_is_replaced(school: Node, id: str) -> None:
    def warned(evaluation: str) -> list[str]:
        warnings = ask(school, STAFF, "GET", f"/evaluation/{evaluation}").json()["warnings"]
        return [row["why"].partition(" were")[0] for row in warnings if row["kind"] == "points-other-attempt"]

    give(school, id, "007", style=4, relatório=6)
    give(school, id, "=Rui", style=1)
    late = [("file", "late.zip", zips.of_files({"007/calc.py": RIGHT["calc.py"]}))]
    again = ask(school, STAFF, "POST", f"/evaluation/{id}/rerun?wait=180", late).json()["id"]
    assert (read_points(school, id)["007"][0], read_points(school, again)["007"][0]) == (15, 20)
    assert (warned(id), warned(again)) == ([], ["007: The points for style, relatório"])
    give(school, again, "007", style=4)
    assert warned(again) == ["007: The points for relatório"]
    send_table(school, again, "student,relatório\n007,5\n".encode())
    assert warned(again) == []


def test_two_markers_on_two_nodes_lose_nothing(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 2) as mesh:
        mesh.start()
        course = Course.create(mesh[0], STAFF, TESTS, "Ana\n")
        course.hand_in("Ana", HALF)
        course.wait_marked()
        set_criteria(mesh[0], course.id, tests=10, style=4, report=6)
        with ThreadPoolExecutor(2) as pool:
            answers = [pool.submit(give, mesh[0], course.id, "Ana", style=3),
                       pool.submit(give, mesh[1], course.id, "Ana", report=5)]
        assert [answer.result().status for answer in answers] == [200, 200]
        mesh[0].kill()
        assert Course(mesh[1], STAFF, course.id).students()["Ana"]["mark"] == 13
