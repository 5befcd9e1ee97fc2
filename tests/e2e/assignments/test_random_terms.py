"""Random terms at a real node, against the model in tests/lib/term.py. A failure prints the steps that led to it.

TESTMESH_TERMS=100-140 chooses other seeds.
"""
from __future__ import annotations

import csv
import io
import os
import random
import re
from datetime import datetime, timedelta, timezone
from typing import Any, Collection, Iterator, NamedTuple
from urllib.parse import quote

import pytest
import worksheets
import zips
from course import STAFF, Course, token_options
from node import FULL, Answer, Node
from term import SCALE, Rules, Student

pytestmark = pytest.mark.ci

FIRST, LAST = map(int, os.environ.get("TESTMESH_TERMS", "1-12" if FULL else "2-2").split("-"))
STEPS = {"hand_in": 16, "hand_in_report": 1, "download": 5, "change_settings": 14, "extend": 5, "discard": 7,
         "adjust": 5, "enrol": 3, "replace_tests": 1}
MODULE = {"test_work.py": "import work\n" + "".join(f"def test_{n}(): assert work.DONE > {n}\n" for n in range(3))}


class Person(NamedTuple):
    id: int
    name: str
    office_name: str
    email: str


PEOPLE = [Person(501, "Nora Vidal", "Eleonora Vidal", "nora@example.org"),
          Person(502, "Inês Lima", "Inês Lima", "ines@example.org"),
          Person(503, "Sam Reyes", "Sam Reyes", "sam@example.org"),
          Person(504, "Sam Reyes", "Sam Reyes", "sam.r@example.org")]


def worksheet(people: list[Person]) -> str:
    return worksheets.written([worksheets.HEADS["en"], *(
        (f"Participant {each.id}", each.name, each.email, "", "", "20.00", "Yes", "-", "-", "") for each in people)])


def read_column(response: Answer, key: str, column: str) -> dict[str, str]:
    assert response.status == 200, response
    return {row[key]: row[column] for row in csv.DictReader(io.StringIO(response.body.decode("utf-8-sig")))}


def stated_mark(feedback: Answer) -> float | None:
    assert feedback.status == 200, feedback
    found = re.search(rf"^Mark: ([\d.]+) of {SCALE}", feedback.body.decode(), re.MULTILINE)
    return float(found[1]) if found else None


def as_json(value: Any) -> Any:
    return value.isoformat(timespec="milliseconds") if isinstance(value, datetime) else value


def now() -> datetime:
    return datetime.now(timezone.utc)


class Term:
    """Each step changes the model, and then the node."""

    def __init__(self, node: Node, seed: int) -> None:
        self.random = random.Random(seed)
        self.hides = seed % 2 == 0
        self.rules = Rules([2, 3, 5], late=10)
        self.students: dict[Person, Student] = {}
        self.with_id: set[Person] = set()
        self.ids: dict[Person, str] = {}
        self.rows: dict[Person, Any] = {}  # of the staff's page, before the step
        self.receipts: list[datetime] = []
        tests = {**MODULE, "testmesh.ini": self.points() + "[hidden]\ntest_2 = name\n" * self.hides}
        self.course = Course.create(node, STAFF, tests, self.draw_roster(), late=10)
        self.whole = f"/evaluation/{self.course.id}"
        self.check()

    def points(self) -> str:
        return "[points]\n" + "".join(f"test_{n} = {points}\n" for n, points in enumerate(self.rules.points))

    def draw_student(self) -> tuple[Person, Student]:
        return self.random.choice(list(self.students.items()))

    def draw_time(self) -> datetime | None:
        """In the past or hours ahead, so that no result depends on the speed of the test."""
        if self.receipts and self.random.random() < 0.4:
            return self.random.choice(self.receipts) - timedelta(days=self.random.choice([0, 0, 1]))
        hours = self.random.choice([None, -100, -30, -5, 5, 30])
        return now().replace(microsecond=0) + timedelta(hours=hours) if hours else None

    def draw_roster(self) -> str:
        people = self.random.sample(PEOPLE, 2)
        for person in people:
            self.students.setdefault(person, Student())
        if self.random.random() < 0.5:
            self.with_id.update(people)
            return worksheet(people)
        return worksheets.written([("Name", "Email"), *((each.office_name, each.email.title()) for each in people)],
                                  self.random.choice(",;\t"))

    def edit(self, method: str, route: str, body: Any, may_run: Collection[Person] = ()) -> None:
        """Previews and applies an edit. Only the students in `may_run` may be pending."""
        course = self.course
        print(" ", method, route, body if route not in ("/tests", "/download") else "")
        before = course.read()
        preview = course.ask(method, f"{course.path}/preview{route}", body)
        assert preview.status == 200, preview
        assert course.read() == before
        result = course.ask(method, (self.whole if route.startswith("/marks") else course.path) + route, body)
        assert result.status == 200, result
        if not any(change["pending"] for change in preview.json()["changes"]):
            assert preview.json()["changes"] == result.json()["changes"]
        assert preview.json()["notes"] == result.json()["notes"]
        for response in preview, result:
            listed = {change["student"]: change for change in response.json()["changes"]}
            assert len(listed) == len(response.json()["changes"])
            for person, row in self.rows.items():
                old, new, change = row["mark"], self.rules.mark(self.students[person]), listed.pop(row["id"], None)
                if not change:
                    assert old == new, f"{person} is not listed"
                    continue
                assert change["reason"] and change["old_mark"] == old, change
                assert person in may_run if change["pending"] else old != change["new_mark"] == new, (change, new)
            assert not listed

    def without_results(self) -> list[Person]:
        """New tests do not run for an attempt until it is permitted again."""
        return [person for person in self.students if any(
            attempt["status"] != "marked" for attempt in self.course.get("/attempts", person.email)["history"])]

    # ---- steps

    def hand_in(self) -> None:
        (person, student), work = self.draw_student(), self.random.randrange(4)
        refusals = self.rules.refusals(student, now())
        print(" ", person.email, work, refusals)
        response = self.course.send(person.email, {"work.py": f"DONE = {work}\n"})
        assert response.status == (409 if refusals else 202), response
        if refusals:
            assert response.json()["code"] in refusals
            return
        self.receipts.append(datetime.fromisoformat(response.json()["received_at"].replace("Z", "+00:00")))
        student.add(work, self.receipts[-1])
        assert response.json()["number"] == len(student.attempts)

    def hand_in_report(self) -> None:
        person, student = self.draw_student()
        response = self.course.send(person.email, {"report.pdf": "%PDF-1.4\n"})
        assert response.json().get("code") in self.rules.refusals(student, now()) | {"only-documents"}, response

    def download(self) -> None:
        known = [person for person in self.students if person in self.with_id or person.name == "Inês Lima"]
        works = {person: self.random.randrange(1, 4) for person in known if self.random.random() < 0.6}
        added = [person for person, work in works.items() if self.rules.takes_download(self.students[person], work)]
        for person in added:
            self.students[person].add(works[person], None)
        files = {f"{person.name}_{person.id}_assignsubmission_file/work.py": f"DONE = {work}\n"
                 for person, work in works.items()}
        print(" ", files)
        if files:
            self.edit("POST", "/download", [("file", "all.zip", zips.of_files(files))], added)

    def change_settings(self) -> None:
        choice = self.random.choice
        values = {"deadline": self.draw_time(), "closes": choice([None, self.draw_time()]),
                  "late": choice(["refuse", 0, 10, 35]), "attempts": choice([0, 0, 1, 2, 3]),
                  "counts": choice(["last", "best"]), "published": not self.rules.published}
        changed = dict(self.random.sample(list(values.items()), choice([1, 2, 3])))
        vars(self.rules).update(changed)
        self.edit("PUT", "?force=1" * ("published" in changed), {key: as_json(value) for key, value in changed.items()},
                  self.without_results())

    def extend(self) -> None:
        person, student = self.draw_student()
        student.extension = self.draw_time()
        self.edit("PUT", f"/students/{self.ids[person]}", {"deadline": as_json(student.extension)},
                  self.without_results())

    def discard(self) -> None:
        person, student = self.draw_student()
        if student.attempts:
            attempt = self.random.choice(student.attempts)
            attempt.is_discarded = not attempt.is_discarded
            self.edit("PUT", f"/students/{self.ids[person]}",
                      {"discard" if attempt.is_discarded else "restore": attempt.number}, self.without_results())

    def adjust(self) -> None:
        person, student = self.draw_student()
        route = "/marks/" + quote(self.rows[person]["project"])
        if student.adjusted is not None and self.random.random() < 0.8:
            student.adjusted = None
            self.edit("DELETE", route, None)
            return
        student.adjusted, student.adjusted_from = self.random.choice([0, 10, 12.5]), self.rules.automatic(student)
        self.edit("PUT", route, {"mark": student.adjusted, "comment": "oral exam"})

    def enrol(self) -> None:
        self.edit("POST", "/roster", [("roster", "roster.csv", self.draw_roster())])

    def replace_tests(self) -> None:
        """The tests inherit [hidden], or all of testmesh.ini."""
        files = dict(MODULE)
        if self.random.random() < 0.7:
            self.random.shuffle(self.rules.points)
            files["testmesh.ini"] = self.points()
        self.edit("POST", "/tests", [("tests", "tests.zip", zips.of_files(files))],
                  [person for person, student in self.students.items() if self.rules.permitted(student)])
        self.course.get(f"/evaluation/{self.course.read()['tests']['evaluation']}?wait=180")

    # ---- outputs

    def check(self) -> None:
        self.course.wait_marked()
        self.check_roster()
        for person, student in self.students.items():
            self.check_staff_row(self.rows[person], student)
            self.check_student_page(person, student)
        if any(row["mark"] is not None for row in self.rows.values()):
            self.check_exports()

    def check_roster(self) -> None:
        """Each person has one row, whose id and link never change."""
        course = self.course
        rows, people = course.read()["students"], {person.email: person for person in self.students}
        self.rows = {people[row["members"][0]["email"].lower()]: row for row in rows}
        assert len(rows) == len(self.rows) == len({row["label"] for row in rows}) == len(people)
        for person, row in self.rows.items():
            assert self.ids.setdefault(person, row["id"]) == row["id"]
        for email, link in read_column(course.ask("GET", course.path + "/links.csv"), "email", "link").items():
            assert link.endswith(course.links.setdefault(email.lower(), link.partition("#")[2]))

    def check_staff_row(self, row: Any, student: Student) -> None:
        assert row["mark"] == self.rules.mark(student), row
        assert (row["counted"] and row["counted"]["mark"]) == self.rules.automatic(student), row
        assert {each["code"] for each in row["attention"]} == self.rules.attention(student), row

    def check_student_page(self, person: Person, student: Student) -> None:
        rules, page = self.rules, self.course.get("/attempts", person.email)
        shows_marks = rules.published or not self.hides
        early = rules.automatic(student) if shows_marks else None
        assert page["mark"] == (rules.mark(student) if rules.published else early), page
        assert page["attempts_left"] == rules.attempts_left(student), page
        assert page["is_open"] == (not rules.refusals(student, now())), page
        assert [each["discarded"] for each in page["history"]] == [each.is_discarded for each in student.attempts]
        assert {each["number"]: each["mark"] for each in page["history"] if each["permitted"]} == {
            each.number: rules.mark_of(student, each) if shows_marks else None for each in rules.permitted(student)}
        told, counted = str(page), self.rows[person]["counted"]
        if counted:
            feedback = self.course.ask("GET", f"/evaluation/{counted['evaluation']}/feedback.txt", student=person.email)
            assert stated_mark(feedback) == page["mark"], feedback
            told += feedback.body.decode()
        assert ("oral exam" in told) == (rules.published and student.adjusted is not None), told

    def check_exports(self) -> None:
        course, sheet = self.course, [("worksheet", "grades.csv", worksheet(PEOPLE))]
        projects = course.get(self.whole)["projects"]
        table = read_column(course.ask("GET", self.whole + "/results.csv"), "project", "mark")
        filled = read_column(course.ask("POST", self.whole + "/worksheet", sheet), "Email address", "Grade")
        marked = {person: row for person, row in self.rows.items() if row["mark"] is not None}
        marks = {row["project"]: row["mark"] for row in marked.values()}
        stated = {name: project.get("mark", project["nota"]) for name, project in projects.items()}
        assert {name: mark for name, mark in stated.items() if mark is not None} == marks
        assert {name: float(mark) for name, mark in table.items() if mark} == marks
        assert {email: float(mark) for email, mark in filled.items() if mark} == {
            person.email: row["mark"] for person, row in marked.items()}
        for name, mark in marks.items():
            assert stated_mark(course.ask("GET", f"{self.whole}/feedback.txt?project={quote(name)}")) == mark
        warnings = course.ask("POST", self.whole + "/worksheet?report=1", sheet).json()["warnings"]
        assert sum("adjust" in str(each) for each in warnings) == sum(
            "outdated-adjustment" in self.rules.attention(student) for student in self.students.values()), warnings


@pytest.fixture(scope="module")
def school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
def test_a_term_follows_the_model(school: Node, seed: int) -> None:
    term = Term(school, seed)
    steps = [name for name, count in STEPS.items() for _ in range(count)]
    term.random.shuffle(steps)
    for step in steps:
        print(step)
        getattr(term, step)()
        term.check()
