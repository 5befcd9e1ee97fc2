"""Points, partial credit and visibility that tests state as they run, in every report.

The autograder hands on the results.json that a submission brings, so each project chooses its own results."""
from __future__ import annotations

import json
import subprocess
from typing import Any
from xml.etree import ElementTree

import pytest
import zips
from described import check, described
from node import PROGRAM, Node

SCRIPT = "#!/bin/sh\ncp /autograder/submission/results.json /autograder/results/\n"
SORTS = "run_autograder::Sorts"


def results(sorts: float, secret: float, **more: Any) -> str:
    return json.dumps({**more, "tests": [
        {"name": "Sorts", "number": "1.2", "score": sorts, "max_score": 5, "output": "<b>wrong order</b>"},
        {"name": "Secret 1234", "score": secret, "max_score": 5, "output": "expected 2468", "visibility": "hidden"}]})


CLASS = {"ana": results(6, 5), "rui": results(3, 1), "eva": results(5, 5, score=8),
         "max": json.dumps({"tests": [{"name": "Compiles", "score": 0, "max_score": 1}]}), "zoe": "not JSON"}


def grade(node: Node, projects: dict[str, str], settings: str = "") -> str:
    files = {f"{name}/{file}": text for name, own in projects.items()
             for file, text in (("results.json", own), ("main.py", ""))}
    tests = zips.of_files({"run_autograder": SCRIPT, "setup.sh": "", "testmesh.ini": settings})
    id = node.submit(zips.of_files(files), fields=[("options", None, "application/json", b'{"layout": "class"}'),
                                                   ("tests", "tests.zip", "application/zip", tests)])
    node.wait_done(id)
    return id


@pytest.fixture(name="id", scope="module")
def fixture_id(node: Node) -> str:
    return grade(node, CLASS)


def text(node: Node, id: str, path: str) -> str:
    response = node.get(f"/evaluation/{id}/{path}")
    assert response.status == 200, response
    return response.body.decode()


def client(node: Node, *words: str) -> str:
    done = subprocess.run([PROGRAM, *words, "--node", f"http://{node.address}"], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, check=False)
    return done.stdout + done.stderr


def test_marks_are_the_scores(node: Node, id: str) -> None:
    document = node.evaluation(id)
    check(described(), {"$ref": "#/Evaluation"}, document)
    assert {name: project["nota"] for name, project in document["projects"].items()} == {
        "ana": 22, "rui": 8, "eva": 16, "max": 0, "zoe": None}
    assert {warning["kind"] for warning in document["warnings"]} == {"extra-score", "different-maximums", "ungraded"}
    assert "?" not in "".join(test["id"] for test in node.get_json(f"/evaluation/{id}/check")["tests"])
    assert document["formats"] == ["Gradescope autograder"]


def test_reports_for_the_instructor(node: Node, id: str) -> None:
    item, = node.tests(id, project="rui", test=SORTS)
    check(described(), {"$ref": "#/Test"}, item)
    assert (item["outcome"], item["earned"], item["points"], item["number"]) == ("failed", 3, 5, "1.2")
    matrix = node.get_json(f"/evaluation/{id}/matrix")
    check(described(), {"$ref": "#/Matrix"}, matrix)
    assert matrix["partial"]["ana"] == {SORTS: {"points": 5, "earned": 6}} and "max" not in matrix["partial"]
    assert matrix["titles"][SORTS] == "1.2 Sorts"
    assert "failed (3 of 5 points)" in text(node, id, "results.csv?tests=1")
    case = ElementTree.fromstring(text(node, id, "junit.xml?project=rui")).find(".//testcase[@name='Sorts']")
    assert case is not None and {"name": "earned", "value": "3"} in [each.attrib for each in case.iter("property")]


def test_the_client(node: Node, id: str) -> None:
    rows = dict(line.split() for line in client(node, "matrix", id).splitlines() if line[:3] in CLASS)
    assert rows["ana"][:2] == "+." and rows["rui"][:2] == "pp"
    assert "Sorts: rui (3 of 5 points)" in client(node, "matrix", id, "--failures")
    shown = client(node, "show", id)
    assert "4 of 10 points" in shown and "fault of the mesh" not in shown
    assert "3 of 5 points" in client(node, "tests", id, "-p", "rui")
    table = client(node, "tests", id, "-p", "rui", "--csv").splitlines()
    assert table[0].endswith(",earned,points") and table[1].endswith(",3,5")


def test_the_export_for_gradescope(node: Node, id: str) -> None:
    export = node.get_json(f"/evaluation/{id}/gradescope.json?project=rui&out_of=10")
    assert export["score"] == 4 and export["test_output_format"] == export["output_format"] == "text"
    sorts, secret = export["tests"]
    assert "<b>wrong order</b>" in sorts.pop("output")
    assert sorts == {"name": "Sorts", "number": "1.2", "score": 3, "max_score": 5, "status": "failed",
                     "visibility": "after_published"}
    assert secret == {"name": "Secret 1234", "score": 1, "max_score": 5, "status": "failed", "visibility": "hidden"}
    assert "score" not in text(node, id, "gradescope.json?project=zoe")


def test_published_feedback_hides_what_the_tests_say(node: Node, id: str) -> None:
    feedback, comments = text(node, id, "feedback.txt?project=rui"), text(node, id, "moodle.csv")
    assert "1.2 Sorts   3 of 5 points   (-4.00)\n    <b>wrong order</b>" in feedback
    assert "1 hidden test failed   (-8.00)" in feedback
    assert "1.2 Sorts (3 of 5 points)" in comments
    assert "Secret" not in feedback + comments and "2468" not in feedback + comments
    assert "6 of 5 points   (+2.00)" in text(node, id, "feedback.txt?project=ana")


def test_until_then_students_see_only_points(node: Node, id: str) -> None:
    seen = "".join(text(node, id, path + "for=students") for path in ("tests?", "events?", "feedback.txt?project=rui&"))
    assert not [word for word in ("Sorts", "Secret", "wrong order", "expected 2468") if word in seen]
    items = node.tests(id, project="rui", **{"for": "students"})
    assert [(item["test"], item["earned"]) for item in items] == [("hidden test", 3), ("hidden test", 1)]
    assert node.get(f"/evaluation/{id}/logs/rui/hidden%20tests%201?for=students").status == 403


def test_the_settings_override_the_format_and_diff_shows_points(node: Node, id: str) -> None:
    settings = "[points]\nSecret* = 15\n[hidden]\nSecret 1234 = name\n"
    other = grade(node, {"rui": results(4, 1), "eva": results(5, 5)}, settings)
    assert node.evaluation(other)["projects"]["rui"]["nota"] == 7
    feedback = text(node, other, "feedback.txt?project=rui")
    assert "Secret 1234   3 of 15 points" in feedback and "2468" not in feedback
    assert "points: Sorts 3 -> 4" in client(node, "diff", id, other)
