"""Gradescope's formats on a real node: both routes give the scores of gradescope-utils, and reveal no answers."""
from __future__ import annotations

import json

import pytest
from gradescope_course import CLASS, SECRETS, ZIP, grade, marks
from node import Node

pytestmark = pytest.mark.ci

# What gradescope-utils gives; tests/it/formats/test_format_gradescope.py runs it.
SCORES = {"good": 191 / 6, "half": 8.5, "empty": 2, "spy": 5.5}


def export(node: Node, document: dict, path: str) -> str:
    response = node.get(f"/evaluation/{document['id']}/{path}")
    assert response.status == 200, response
    return response.body.decode()


@pytest.mark.soak
@pytest.mark.parametrize("route", ["tests", "run_autograder"])
def test_both_routes_give_the_same_scores(node: Node, route: str) -> None:
    document = grade(node, {name + "/calc.py": text for name, text in CLASS.items()},
                     {**ZIP, "testmesh.ini": f"[testmesh]\ngradescope = {route}\n"})
    assert marks(document) == pytest.approx({name: 20 * score / SCORES["good"] for name, score in SCORES.items()},
                                            abs=0.01)
    seen = json.dumps(list(node.tests(document["id"], **{"for": "students"}))) + export(node, document, "?for=students")
    assert not [word for word in SECRETS if word in seen]
    assert ("b'HEAVY'" in seen) == (route == "tests")
    feedback = export(node, document, "feedback.txt?project=half")
    assert "Wrong product" in feedback and not any(word in feedback for word in ("1234567", "4321987")), feedback


def test_a_solution_among_the_tests_is_not_imported(node: Node) -> None:
    document = grade(node, {"ana/calc.py": CLASS["good"], "rui/other.py": ""},
                     {**ZIP, "solution/calc.py": CLASS["good"]})
    assert marks(document) == {"ana": 20, "rui": 0}


def test_the_folders_of_decorated_tests(node: Node) -> None:
    tests = """import os, shutil
from gradescope_utils.autograder_utils.files import check_submitted_files
def test_submission():
    assert os.listdir("/autograder/submission") == ["calc.py"] and not check_submitted_files(["calc.py"])
def test_source():
    shutil.copy("/autograder/submission/calc.py", "/autograder/source/calc.py")
    assert open("/autograder/source/data.txt").read() == "data"
"""
    document = grade(node, {"ana/calc.py": "", "rui/other.py": ""}, {"tests/test_a.py": tests, "data.txt": "data"})
    assert marks(document) == {"ana": 20, "rui": 0}


SCRIPT = """test "$PWD" = /autograder && grep -q previous_submissions submission_metadata.json || exit
test "$(cat source/answer.sh)" = starter || exit
. "$(find /autograder/submission -name answer.sh)"
test -z "$WANTS_COMPILER" || no-such-compiler
echo "$RESULTS" > results/results.json
"""


def test_what_becomes_of_results(node: Node) -> None:
    def says(**results: object) -> str:
        return f"RESULTS='{json.dumps(results)}'\n"

    add = {"name": "add [1]", "score": 6, "max_score": 6}
    students = {"good": says(tests=[add, {"name": "mul", "score": 4, "max_score": 4}]),
                "renamed": says(tests=[add, {"name": "mul: 1 of 4", "score": 1, "max_score": 4}]),
                "late": says(score=3, tests=[{**add, "visibility": "after_deadline"}]),
                "total": says(score=0, output="does not compile"),
                "missing": "exit 3\n", "broken": "RESULTS={\n", "compiler": says(score=0) + "WANTS_COMPILER=1\n"}
    files = {f"{name}/{path}": text for name, answer in students.items()
             for path, text in (("answer.sh", answer), ("conftest.py", "raise SystemExit"))}
    document = grade(node, files, {"run_autograder": SCRIPT.replace("\n", "\r\n"), "answer.sh": "starter"})
    assert marks(document) == {"good": 20, "renamed": 14, "late": 6, "total": 0,
                               "missing": None, "broken": None, "compiler": None}
    assert "Python" not in str(document["remarks"])
    assert [name for name, project in document["projects"].items()
            if "the visibility 'after_deadline' is none of visible, hidden" in str(project.get("notes"))] == ["late"]
    for name, cause in (("missing", "writes no results.json, and exits with 3"), ("broken", "is invalid"),
                        ("compiler", "needs the program no-such-compiler"), ("total", "does not compile")):
        assert cause in json.dumps(list(node.tests(document["id"], project=name)))


@pytest.mark.soak
def test_an_endless_script_earns_nothing(node: Node) -> None:
    tests = {"run_autograder": "sleep 100000", "testmesh.ini": "[testmesh]\nmaximum = 10\ntest_timeout = 1s\n"}
    document = grade(node, {"ana/calc.py": ""}, tests)
    assert marks(document) == {"ana": 0}
    assert "exceeds its time limit" in json.dumps(list(node.tests(document["id"])))
