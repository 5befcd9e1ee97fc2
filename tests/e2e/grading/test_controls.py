"""The instructor's tests are checked before they are trusted, and the rules that follow from the controls."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any

import pytest
import zips
from node import PROGRAM, Node, form

pytestmark = pytest.mark.ci

Files = dict[str, str]
Document = dict[str, Any]

ADD = "def add(a, b):\n    return a + b\n"
MUL = "def mul(a, b):\n    return a * b\n"
WRONG_MUL = "def mul(a, b):\n    return a + b\n"
TESTS = ("import calc\n\n\ndef test_add():\n    assert calc.add(2, 3) == 5\n\n\n"
         "def test_mul():\n    assert calc.mul(2, 3) == 6\n")
CLASS = {"good/calc.py": ADD + MUL + "# mine\n", "half/calc.py": ADD + WRONG_MUL, "none/calc.py": "pass\n"}


def parts(**archives: Files | None) -> list[tuple[str, str | None, str, bytes]]:
    return [(name, name + ".zip", "application/zip", zips.of_files(files)) for name, files in archives.items() if files]


def post(node: Node, path: str, options: dict[str, Any] | None = None, **archives: Files | None) -> Any:
    fields = parts(**archives)
    if options is not None:
        fields.append(("options", None, "application/json", json.dumps(options).encode()))
    kind, body = form(fields)
    return node.request("POST", path, body, {"Content-Type": kind})


def finish(node: Node, response: Any) -> Document:
    assert response.status == 202, response
    document: Document = node.wait_done(response.json()["id"])
    return document


def grade(node: Node, files: Files, tests: Files, solution: Files | None = None) -> Document:
    return finish(node, post(node, "/evaluation", {"layout": "class"}, file=files, tests=tests, solution=solution))


def check(node: Node, tests: Files, solution: Files | None = None) -> Document:
    document = finish(node, post(node, "/check", tests=tests, solution=solution))
    assert document["projects"] == {}
    result: Document = node.get_json(f"/evaluation/{document['id']}/check")
    return result


def client(node: Node, *words: str, cwd: Path | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, *words], env={**os.environ, "TESTMESH_NODE": node.address}, cwd=cwd,
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120, check=False)


def marks(document: Document) -> dict[str, float | None]:
    return {name: row["nota"] and round(row["nota"], 2) for name, row in document["projects"].items()}


def warnings(document: Document) -> dict[str, str]:
    return {row["kind"]: row["why"] for row in document["warnings"]}


@pytest.mark.parametrize("content", [ADD + MUL, "def add(a, b):\n    ...\n"], ids=["solution", "starter"])
def test_a_file_beside_the_tests_that_hides_the_students_code_withholds_all_marks(node: Node, content: str) -> None:
    document = grade(node, CLASS, {"tests/test_calc.py": TESTS, "tests/calc.py": content})
    assert marks(document) == {"good": None, "half": None, "none": None}
    assert "tests/calc.py" in document["withheld"] and '"solution"' in document["withheld"]
    assert document["_run_info"]["mean_nota"] is None and "incomplete" not in document
    rows = node.get(f"/evaluation/{document['id']}/results.csv").body.decode().splitlines()
    assert [row.split(",")[1] for row in rows[1:]] == ["", "", ""]


def test_a_replaced_helper_is_a_warning_and_an_equal_one_is_none(node: Node) -> None:
    files = {**CLASS, "good/util.py": "X = 2\n", "half/util.py": "X = 2\n", "good/same.py": "Y = 1\r\n"}
    document = grade(node, files, {"tests/test_calc.py": TESTS, "util.py": "X = 1\n", "same.py": "Y = 1\n"})
    assert marks(document) == {"good": 20, "half": 10, "none": 0}
    assert [(row["kind"], row["path"]) for row in document["warnings"]] == [("replaces", "util.py")]
    assert "2 of 3 projects" in warnings(document)["replaces"]


@pytest.mark.parametrize("key, path", [("calc.py", "tests/calc.py"), (r".\model", "tests/model/calc.py"),
                                       ("../calc.py, ../notes.txt", "calc.py")])
def test_a_named_solution_is_no_project_and_in_none(node: Node, key: str, path: str) -> None:
    before = node.get_json("/stats")["all"]
    spy = ("import glob\n\n\ndef test_spy():\n"
           "    assert len(glob.glob('**/calc.py', recursive=True)) == 1\n")
    document = grade(node, CLASS, {"tests/test_calc.py": TESTS, "tests/test_spy.py": spy, path: ADD + MUL,
                                   "notes.txt": "", "tests/testmesh.ini": f"solution = {key}\n"})
    assert marks(document) == {"good": 20, "half": 13.33, "none": 6.67}
    assert document["warnings"] == [] and document["executed"] == 6
    assert list(document["module_results"]) == ["good", "half", "none"]
    assert node.get_json("/stats")["all"]["passed"] - before["passed"] == 6
    assert node.get_json(f"/evaluation/{document['id']}/check")["solution"] == {"nota": 20}
    for route in ("results.csv", "junit.xml", "matrix", "tests"):
        assert b"[solution]" not in node.get(f"/evaluation/{document['id']}/{route}").body


@pytest.mark.parametrize("settings, words", [
    ("[points]\ntest_calcs.py = 2\n", "line 2: test_calcs.py names no test module; did you mean test_calc.py?"),
    ("\n[hidden]\nother.py::test_add = name\n", "line 3: other.py::test_add names no test module"),
    ("[points]\ntest_add = -1\n", "line 2: test_add must be a number of points"),
    ("solution = model.py\n", "line 1: solution names model.py, which is not among the files"),
    ("solution = .\n", "line 1: solution names the tests themselves"),
])
def test_settings_that_name_nothing_are_refused(node: Node, settings: str, words: str) -> None:
    tests = {"tests/test_calc.py": TESTS, "tests/testmesh.ini": settings}
    response = post(node, "/evaluation", file=CLASS, tests=tests)
    assert response.status == 422 and words in response.json()["detail"]


def test_lines_that_name_no_function_warn_and_hide_their_file(node: Node) -> None:
    settings = "[points]\ncalc = 3\ntest_mul = 1\n[hidden]\ntest_calc.py::test_mull = count\n"
    document = grade(node, CLASS, {"tests/test_calc.py": TESTS, "tests/testmesh.ini": settings})
    points, hidden = (row["why"] for row in document["warnings"])
    assert "line 2: calc matches no test function" in points
    assert "line 5: test_calc.py::test_mull" in hidden and "whole file is hidden" in hidden
    for route in ("feedback.txt?project=half", "moodle.csv", "gradescope.json?project=half", "tests?for=students"):
        response = node.get(f"/evaluation/{document['id']}/{route}")
        assert response.status == 200 and b"calc.mul" not in response.body and b"5 == 6" not in response.body, route


@pytest.mark.parametrize("tests, words", [
    ({"tests/test_calc.py": TESTS, "tests/test_more.py": "def test_x(:\n"}, "tests/test_more.py, line 1"),
    ({"tests/test_calc.py": TESTS + "import helper\n", "tests/helper.py": "\nx = = 1\n"}, "tests/helper.py, line 2"),
    ({"tests/test_calc.py": TESTS.replace("def test_", "def check_")}, "no test that pytest can run"),
    ({"tests/checks.py": TESTS.replace("def test_", "def check_")}, "no test module"),
], ids=["module", "helper", "no function", "no module"])
def test_tests_that_cannot_run_give_no_marks(node: Node, tests: Files, words: str) -> None:
    document = grade(node, CLASS, tests)
    assert set(marks(document).values()) == {None} and words in document["withheld"]


SKIPS = {"tests/test_calc.py": """import pytest
import calc


def test_add():
    assert calc.add(2, 3) == 5


@pytest.mark.skipif(not hasattr(calc, "mul"), reason="not written")
def test_mul():
    assert calc.mul(2, 3) == 6


@pytest.mark.parametrize("a", [1, pytest.param(2, marks=pytest.mark.skip)])
def test_zero(a):
    assert calc.add(a, 0) == a
""",
         "tests/test_more.py": "import pytest\n\nmore = pytest.importorskip('more')\n\n\n"
                               "def test_x():\n    assert more.X\n"}


def test_a_skip_earns_nothing(node: Node) -> None:
    lazy = {"lazy/calc.py": ADD}
    files = {**lazy, "tried/calc.py": ADD + WRONG_MUL, "tried/more.py": "X = 0\n"}
    document = grade(node, files, SKIPS)
    assert marks(document) == {"lazy": 10, "tried": 10}
    assert warnings(document)["no-weight"].endswith(": tests/test_calc.py::test_zero[2]")
    text = node.get(f"/evaluation/{document['id']}/feedback.txt?project=lazy").body.decode()
    assert "2 of 4 tests passed" in text and text.count("(-5.00)") == 2, text
    assert document["projects"]["lazy"]["failed_skips"] == 2
    assert client(node, "tests", document["id"], "--failed", "-p", "lazy").stdout.count("(counts as failed)") == 2
    assert marks(grade(node, lazy, SKIPS, {"calc.py": ADD + MUL, "more.py": "X = 1\n"})) == {"lazy": 10}


def test_a_late_submission_changes_no_other_mark(node: Node) -> None:
    tests = {"tests/test_add.py": "import adding\n\n\ndef test_add():\n    assert adding.add(2, 3) == 5\n",
             "tests/test_each.py": ("import pytest\nimport listing\n\n\n@pytest.mark.parametrize('a', listing.ALL)\n"
                                    "def test_each(a):\n    pass\n")}

    def late(earlier: Document, **lists: int) -> Document:
        files = {f"{name}/listing.py": f"ALL = range({count})\n" for name, count in lists.items()}
        return finish(node, post(node, f"/evaluation/{earlier['id']}/rerun", file=files))

    first = finish(node, post(node, "/evaluation", {"layout": "class", "trust_tests": True},  # nobody has listing.py
                              file={"one/adding.py": ADD, "two/adding.py": ADD}, tests=tests))
    assert marks(first)["one"] == 10 and "test_each" in warnings(first)["unknown-weight"]
    second = late(first, three=3)
    assert marks(second)["one"] == 5 and second["warnings"] == []
    assert marks(late(second, four=9, five=9))["one"] == 5


def test_no_points_and_extra_credit(node: Node) -> None:
    tests = {"tests/test_calc.py": TESTS + "\n\ndef test_style():\n    assert calc.__doc__\n",
             "tests/testmesh.ini": "[points]\ntest_add = 4\ntest_mul = +1\ntest_style = 0\n"}
    assert marks(grade(node, CLASS, tests)) == {"good": 25, "half": 20, "none": 0}


def test_the_students_folder_of_tests_is_replaced_with_a_note_or_kept(node: Node) -> None:
    files = {"wrote/calc.py": ADD, "wrote/tests/test_mine.py": "def test_a():\n    pass\n", "none/calc.py": ADD}
    tests = {"tests/test_wrote.py": "import glob\n\n\ndef test_wrote():\n    assert glob.glob('tests/test_mine*')\n"}
    document = grade(node, files, tests)
    assert "own_tests = keep" in document["projects"]["wrote"]["notes"][0]
    assert document["projects"]["none"]["notes"] == []
    document = grade(node, files, {**tests, "tests/testmesh.ini": "own_tests = keep\n"})
    assert marks(document) == {"wrote": 20, "none": 0} and document["projects"]["wrote"]["notes"] == []


def test_a_check_lists_the_tests_and_judges_them(node: Node) -> None:
    tests = {"tests/test_calc.py": TESTS, "tests/testmesh.ini": "[points]\ntest_mul = 3\n[hidden]\ntest_mul = name\n"}
    result = check(node, tests, {"calc.py": ADD + MUL})
    assert (result["ok"], result["points"], result["empty"], result["warnings"]) == (True, 4, {"nota": 0}, [])
    assert result["tests"][0] == {"id": ".hidden/tests/test_calc.py::test_mul", "cases": 1, "points": 3, "extra": False,
                                  "visibility": "name", "empty": "failed", "solution": "passed"}
    result = check(node, tests, {"calc.py": ADD + WRONG_MUL})
    assert not result["ok"] and warnings(result)["solution-fails"].endswith(": .hidden/tests/test_calc.py::test_mul")
    result = check(node, {**tests, "tests/calc.py": ADD + MUL})
    assert not result["ok"] and "empty project gets full marks" in result["problems"][0]
    assert "tests/test_calc.py::test_add" in warnings(result)["empty-passes"]


def test_a_solution_needs_tests(node: Node) -> None:
    assert post(node, "/evaluation", file=CLASS, solution={"calc.py": ADD}).status == 422
    assert post(node, "/check", solution={"calc.py": ADD}).status == 400


def test_the_example_class_is_no_example_project(node: Node) -> None:
    preview = post(node, "/preview", file=zips.files_of(zips.EXAMPLES)).json()
    assert len(preview["projects"]) == 6
    assert {"path": "class", "why": "marked by .testmesh-ignore"} in preview["ignored"]
