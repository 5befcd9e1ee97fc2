"""An edit of points says which values its author saw: in a request, and in the column `seen` of a table."""
from __future__ import annotations

import csv
import io
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
import zips
from course import STAFF, Course, ask, token_options
from described import check, described
from node import Answer, Node

pytestmark = pytest.mark.ci

TESTS = {"test_calc.py": "import calc\ndef test_a(): assert calc.a\n"}
WORK = {"calc.py": "a = 1\n"}
COLLEAGUE = "the-token-of-a-colleague"

Table = dict[str, dict[str, str]]  # the rows by project


@pytest.fixture(name="school", scope="module")
def fixture_school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    options = token_options(folder)
    (folder / "tokens").write_text(f"{STAFF} name=staff\n{COLLEAGUE} name=colleague\n")
    with Node(folder, *options, is_warm=True) as running:
        yield running


class Marking:
    """Ida and Ole, with the criteria style and report. Ida has 2 for style, with a comment."""

    def __init__(self, node: Node, kind: str = "class") -> None:
        self.node = node
        if kind == "class":
            files = zips.of_files({f"{name}/calc.py": WORK["calc.py"] for name in ("Ida", "Ole")})
            form = [("file", "class.zip", files), ("tests", "tests.zip", zips.of_files(TESTS))]
            self.id = ask(node, STAFF, "POST", "/evaluation?wait=180&force=1", form).json()["id"]
        else:
            course = Course.create(node, STAFF, TESTS, "Ida\nOle\n")
            for name in "Ida", "Ole":
                course.hand_in(name, WORK)
            course.wait_marked()
            self.id = course.id
        self.set_criteria(style=4, report=6)
        self.give("Ida", 2, "Short names.")

    def ask(self, method: str, rest: str, body: Any = None) -> Answer:
        return ask(self.node, STAFF, method, f"/evaluation/{self.id}{rest}", body)

    def set_criteria(self, **maximums: int) -> None:
        criteria = [{"name": name, "max": points} for name, points in {"tests": 10, **maximums}.items()]
        assert self.ask("PUT", "/criteria", {"criteria": criteria}).status == 200

    def give(self, student: str, style: float | None, comment: str | None = None) -> None:
        body = {"points": {"style": style}, "comments": {"style": comment} if comment else {}}
        assert self.ask("PUT", f"/points/{student}", body).status == 200

    def stored(self, student: str) -> list[Any]:
        rows = self.ask("GET", "").json()["projects"][student]["criteria"][1:]
        return [row[key] for row in rows for key in ("points", "comment")]

    def export(self) -> Table:
        text = self.ask("GET", "/points.csv").body.decode()
        return {row["project"]: row for row in csv.DictReader(io.StringIO(text, newline=""))}

    def send(self, table: Table, token: str = STAFF, route: str = "/points", separator: str = ",",
             encoding: str = "utf-8") -> Any:
        rows, text = list(table.values()), io.StringIO()
        csv.writer(text, delimiter=separator).writerows([rows[0], *(row.values() for row in rows)])
        response = self.node.request("POST", f"/evaluation/{self.id}{route}", text.getvalue().encode(encoding),
                                     {"Authorization": f"Bearer {token}"})
        check(described(), {"$ref": "#/PointsRead" if response.status == 200 else "#/Problem"}, response.json())
        return response.json()


def cells(differences: list[dict[str, Any]]) -> list[tuple[Any, ...]]:
    return [tuple(item[key] for key in ("project", "criterion", "field", "stored", "sent")) for item in differences]


@pytest.fixture(name="marking")
def fixture_marking(school: Node) -> Marking:
    return Marking(school)


@pytest.mark.parametrize("kind", ["class", "assignment"])
def test_an_older_table_keeps_a_correction(school: Node, kind: str) -> None:
    marking = Marking(school, kind)
    table = marking.export()
    marking.give("Ida", 4, "The names are fine.")
    table["Ida"]["report"] = "6"
    preview = marking.send(table, route="/preview/points")
    assert marking.stored("Ida") == [4, "The names are fine.", None, None]
    report = marking.send(table)
    assert marking.stored("Ida") == [4, "The names are fine.", 6, None] and report == preview
    assert cells(report["applied"]) == [("Ida", "report", "points", None, 6)]
    assert cells(report["skipped"]) == [("Ida", "style", "points", 4, 2),
                                        ("Ida", "style", "comments", "The names are fine.", "Short names.")]

    table["Ida"].update({"style": "3", "style comment": "Fair."})
    table["Ole"]["report"] = "1"
    refusal = marking.send(table)
    assert (refusal["status"], refusal["code"]) == (409, "points-conflict")
    assert cells(refusal["conflicts"]) == [("Ida", "style", "points", 4, 3),
                                           ("Ida", "style", "comments", "The names are fine.", "Fair.")]
    assert "Ida: somebody has changed the points for style to 4" in refusal["detail"]
    assert refusal["notes"] == ['Ida: somebody has changed the comment on style to "The names are fine.".']
    assert marking.stored("Ole") == [None] * 4

    fresh = marking.export()
    fresh["Ida"]["style"] = "3"
    assert cells(marking.send(fresh)["applied"]) == [("Ida", "style", "points", 4, 3)]


def test_a_table_is_corrected_and_sent_again(marking: Marking) -> None:
    table, other = marking.export(), marking.export()
    for style, token in ("3", STAFF), ("3", STAFF), ("1", COLLEAGUE), ("4", STAFF), ("0", STAFF):
        table["Ida"]["style"] = style
        assert marking.send(table, token)["skipped"] == [] and marking.stored("Ida")[0] == int(style)
    assert marking.send(table)["changed"] == 0

    other["Ida"]["style"] = "1"  # an export of the same values is another table
    assert marking.send(other)["code"] == "points-conflict"
    other["Ida"]["style"] = "0"
    assert marking.send(other)["changed"] == 0

    table["Ida"].update({"style": "2", "style comment": "Fair."})  # a colleague's copy of the file
    for token in STAFF, COLLEAGUE:
        assert cells(marking.send(table, token)["skipped"]) == [("Ida", "style", "points", 0, 2)]
    table["Ida"].update({"style": "1", "style comment": "Good."})
    assert marking.send(table)["changed"] == 1 and marking.stored("Ida")[:2] == [1, "Good."]
    marking.give("Ida", None)
    assert cells(marking.send(table)["conflicts"]) == [("Ida", "style", "points", None, 1)]


def test_a_spreadsheet_edits_nothing_by_saving(marking: Marking) -> None:
    marking.give("Ida", 2.5, "-1 : très\u00a0court,\n\"x\"; y")
    marking.give("Ole", 4, "'=' is not '=='")
    table = marking.export()
    assert all(row["seen"][0].isalpha() and row["seen"].isalnum() for row in table.values())
    assert marking.send(table)["applied"] == []
    for student in table:
        marking.give(student, 1, "Newer.")
    for separator, encoding, line_end in (";", "utf-8", "\r\n"), ("\t", "utf-16", "\n"), (",", "utf-8-sig", "\r"):
        saved = {name: {"SEEN": row["seen"], "style comment": row["style comment"].replace("\n", line_end) + " ",
                        "Style": f"{float(row['style']):.2f}".replace(".", ","), "student": name}
                 for name, row in reversed(table.items())}
        report = marking.send(saved, separator=separator, encoding=encoding)
        assert (report["applied"], len(report["skipped"]), report["notes"]) == ([], 4, [])


def test_a_table_outlives_criteria_and_reruns(marking: Marking) -> None:
    table = marking.export()
    marking.give("Ida", 1)
    marking.set_criteria(proof=3, seen=1, style=1)
    late = [("file", "late.zip", zips.of_files({"Eva/calc.py": WORK["calc.py"]}))]
    marking.id = marking.ask("POST", "/rerun?wait=180", late).json()["id"]
    assert list(marking.export()["Ida"])[-1] == "seen by testmesh" and marking.send(marking.export())["changed"] == 0
    marking.set_criteria(proof=3, style=1)
    table = {"Ida": {**table["Ida"], "proof": "3"},
             "Eva": {**table["Ida"], "project": "Eva", "student": "Eva", "style": "1", "proof": ""}}  # a copied row
    assert cells(marking.send(table)["skipped"]) == [("Ida", "style", "points", 1, 2)]
    assert marking.stored("Ida") == [3, None, 1, "Short names."]
    assert marking.stored("Eva") == [None, None, 1, "Short names."]


def test_rows_without_seen_and_tables_of_other_classes(school: Node, marking: Marking) -> None:
    marking.give("Ole", 3)
    table, other = marking.export(), Marking(school)
    assert cells(other.send(table)["applied"]) == [("Ole", "style", "points", None, 3)]
    other.give("Ida", 4)
    assert cells(other.send(table)["conflicts"]) == [("Ida", "style", "points", 4, 2)]

    marking.give("Ida", 4)
    table["Ida"]["seen"] = table["Ida"]["seen"][:-1]
    assert 'row 2: its cell "seen"' in marking.send(table)["detail"]
    table["Ida"]["seen"] = ""
    assert cells(marking.send(table)["applied"]) == [("Ida", "style", "points", 4, 2)]


def test_a_request_says_what_it_replaces(marking: Marking) -> None:
    def put(field: str, sent: object, seen: object) -> Any:
        return marking.ask("PUT", "/points/Ida", {field: {"style": sent}, "seen": {field: {"Style": seen}}}).json()

    for field, sent, seen, stored in (("points", 3, None, 2), ("points", 1, 1, 2), ("points", None, 0, 2),
                                      ("comments", "Fine.", "", "Short names.")):
        assert cells(put(field, sent, seen)["conflicts"]) == [("Ida", "style", field, stored, sent)]
    assert marking.stored("Ida")[:2] == [2, "Short names."]
    for sent, seen in (3, "2,0"), (3, 2), (None, 3), (0, ""):  # the second one repeats the first
        assert put("points", sent, seen)["criteria"][1]["points"] == sent
    assert put("comments", "Fine.", "Short names.")["criteria"][1]["comment"] == "Fine."
    for wrong in 2, marking.export()["Ida"]["seen"], {"style": 2}, {"points": {"stile": 2}}, {"points": {"style": "x"}}:
        assert marking.ask("PUT", "/points/Ida", {"points": {"style": 1}, "seen": wrong}).json()["code"] == "bad-points"


def test_one_of_simultaneous_edits_wins(marking: Marking) -> None:
    def put(body: Any) -> int:
        return marking.ask("PUT", "/points/Ida", body).status

    with ThreadPoolExecutor(8) as pool:
        for turn in range(10):
            seen = {"comments": {"style": marking.stored("Ida")[1]}}
            bodies = [{"comments": {"style": f"{turn}, {marker}"}, "seen": seen} for marker in range(7)]
            statuses = list(pool.map(put, [*bodies, {"points": {"style": turn / 4}}]))
            assert sorted(statuses) == [200] * 2 + [409] * 6
            assert marking.stored("Ida")[:2] == [turn / 4, f"{turn}, {statuses.index(200)}"]
