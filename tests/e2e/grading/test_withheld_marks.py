"""Marks are withheld if the instructor's tests lack a package, or if any project passes them."""
from __future__ import annotations

import json
import subprocess
from pathlib import Path

import classrooms
import gradescope_course
import ipynb
import pytest
import zips
from course import STAFF, Course, token_options
from formats import write
from node import PROGRAM, Node
from small_class import CLASS, GOOD, HALF, STARTER, STARTER_CLASS, TESTS, Files, grade, marks

pytestmark = pytest.mark.ci

LACKING = {"test_calc.py": TESTS + "import yaml\n"}
WITH_ANSWERS = {"test_calc.py": "import sys\nsys.path.insert(0, 'answers')\n" + TESTS, "answers/calc.py": GOOD}
DECORATED = {"run_autograder": gradescope_course.SCRIPT, "run_tests.py": gradescope_course.RUNNER,
             "requirements.txt": "gradescope-utils\n", "tests/test_calc.py": """import unittest, yaml, calc
from gradescope_utils.autograder_utils.decorators import weight
class Calc(unittest.TestCase):
    @weight(10)
    def test_add(self): self.assertEqual(calc.add(2, 3), 5)
"""}


@pytest.mark.soak
@pytest.mark.parametrize("tests, words, trusted", [
    (LACKING, "yaml in test_calc.py, line 4", 0), (WITH_ANSWERS, "an empty project and all submissions", 20),
    (STARTER, "file shapes.py replaces", 10)], ids=["package", "answers", "starter"])
def test_the_client_gives_marks_only_on_trust(node: Node, tmp_path: Path, tests: Files, words: str,
                                              trusted: int) -> None:
    def client(*arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([PROGRAM, *arguments, "--node", node.address], cwd=tmp_path, capture_output=True,
                              text=True, timeout=300, check=False)

    write(tmp_path / "class", STARTER_CLASS)
    write(tmp_path / "hw", tests)
    run = "run", "class", "--layout", "class", "--tests", "hw", "--json"
    done = client(*run)
    document = json.loads(done.stdout)
    assert (done.returncode, marks(document)) == (4, [None, None])
    assert words in document["withheld"] and "--trust-tests" in document["withheld"]
    assert words not in node.get(f"/evaluation/{document['id']}?for=students").json()["withheld"]
    exported = client("export", document["id"])
    assert exported.returncode == 4 and words in exported.stderr, exported
    again = node.request("POST", f"/evaluation/{document['id']}/rerun", '{"options": {"trust_tests": true}}',
                         {"Content-Type": "application/json"})
    for given in json.loads(client(*run, "--trust-tests").stdout), node.wait_done(again.json()["id"]):
        assert (marks(given), given["withheld"]) == ([trusted] * 2, None)
        assert words in str(given["warnings"])


@pytest.mark.soak
@pytest.mark.parametrize("tests, place", [
    ({"test_a.py": TESTS, "test_b.py": TESTS, "conftest.py": "import yaml\n"}, "conftest.py, line 1"),
    ({"test_a.py": TESTS, "test_b.py": "import aid\ndef test_b(): aid.read()\n",
      "aid.py": "def read():\n import yaml\n"}, "aid.py, line 2"),
    (DECORATED, "tests/test_calc.py, line 1"),
    ({**DECORATED, "testmesh.ini": "gradescope = run_autograder\nmaximum = 10\n"}, "tests/test_calc.py, line 1"),
    ({"test_calc.py": TESTS + "def test_load(): import yaml\n",
      **classrooms.autograding({"name": "all", "run": "pytest", "points": 1})}, "test_calc.py, line 4")],
    ids=["conftest", "helper", "decorated", "autograder", "command"])
def test_the_import_may_stand_in_any_file_of_the_tests(node: Node, tests: Files, place: str) -> None:
    document = grade(node, CLASS, tests=tests)
    assert marks(document) == [None, None]
    assert f"yaml in {place}" in document["withheld"] and "nobody submitted that module" in document["withheld"]


IMPORT = "import json.absent"
NOTEBOOK = {"hw1.ipynb": ipynb.notebook(ipynb.answer("own", "OWN = 1"),
                                        ipynb.managed("start", IMPORT + "\nX = 1", locked=True),
                                        ipynb.graded("test_x", "assert X", 1))}


@pytest.mark.soak
@pytest.mark.parametrize("tests", [
    NOTEBOOK, {**ipynb.AUTOGRADER, "tests/q1.py": "OK_FORMAT = True\ntest = %r" % ipynb.ok_test(
        "q1", {"code": ">>> " + IMPORT})}, {**classrooms.WORKFLOW, "calc_test.py": IMPORT + "\n" + TESTS}],
    ids=["nbgrader", "otter", "python grader"])
def test_the_import_may_fail_in_another_process(node: Node, tests: Files) -> None:
    answer = NOTEBOOK["hw1.ipynb"].replace("OWN = 1", "import json.of_the_student")
    students = {f"{name}/hw1.ipynb": answer for name in ("ana", "rui")}
    # A source notebook contains its solution.
    words = "It lacks the module json.absent." if tests is NOTEBOOK else "import of json.absent in "
    assert words in grade(node, {**CLASS, **students}, tests=tests)["withheld"]


@pytest.mark.soak
def test_the_notebook_of_an_otter_course_may_lack_the_package(node: Node) -> None:
    notebook = ipynb.notebook(ipynb.code("import unheard_of\nx = 1"))
    question = "OK_FORMAT = True\ntest = %r" % ipynb.ok_test("q1", {"code": ">>> x\n1"})
    document = grade(node, {"ana/hw1.ipynb": notebook, "rui/hw1.ipynb": notebook},
                     tests={"hw1.ipynb": notebook, "tests/q1.py": question})
    assert marks(document) == [None, None] and "import of unheard_of in hw1.ipynb, cell 1" in document["withheld"]
    assert "the tests import unheard_of" in str(document)


def test_projects_that_never_reach_the_import_do_not_hide_it(node: Node) -> None:
    document = grade(node, {**CLASS, "eva/calc.py": "def add(:\n", "ivo/other.py": ""}, tests=LACKING)
    assert marks(document) == [None] * 4 and "yaml in test_calc.py, line 4, fails for all 2 " in document["withheld"]


@pytest.mark.parametrize("students, tests, expected", [
    ({"ana/other.py": ""}, TESTS, [0]),
    ({"ana/other.py": "", "eva/other.py": "", "rui/calc.py": GOOD}, TESTS, [0, 0, 20]),
    (dict.fromkeys(CLASS, "import yaml\n"), TESTS, [0, 0]),
    ({"ana/a.py": "", "rui/b.py": ""}, "def test_a(): import a\ndef test_b(): import b\n", [10, 10]),
    (CLASS, TESTS + "try: import yaml\nexcept ImportError: pass\n", [20, 10]),
    ({"ana/a.py": "", "rui/b.py": ""}, "import os\ndef test_tidy(): assert not os.path.exists('b.py')\n", [20, 0])],
    ids=["one project", "one has it", "their own import", "different modules", "optional", "one fails"])
def test_faults_of_students_withhold_nothing(node: Node, students: Files, tests: str, expected: list[int]) -> None:
    assert marks(grade(node, students, tests={"test_calc.py": tests})) == expected


@pytest.mark.parametrize("more, expected", [({}, None), ({"tests/__init__.py": ""}, 20)], ids=["folder", "package"])
def test_a_starter_file_in_a_folder_counts_if_the_tests_import_it(node: Node, more: Files,
                                                                  expected: int | None) -> None:
    tests = {"tests/" + name: text for name, text in STARTER.items()}
    assert marks(grade(node, STARTER_CLASS, tests={**tests, **more}))[0] == expected


OPENS = "import calc\ndef test_n(): open('n.txt').close()\n"
CLIMBS = {"lab/tests/test_n.py": "import pathlib\n"
                                 "def test_n(): (pathlib.Path(__file__).parents[1] / 'n.txt').read_text()\n"}


@pytest.mark.parametrize("tests, words, remedied", [
    ({"tests/test_n.py": OPENS, "tests/n.txt": ""}, "placed at tests/n.txt",
     {"grading/test_n.py": OPENS, "grading/n.txt": ""}),
    (CLIMBS, "inside lab/", {**CLIMBS, "testmesh.ini": ""})], ids=["kept folder", "dropped folder"])
def test_misplaced_files_give_no_marks_but_a_remedy(node: Node, tests: Files, words: str, remedied: Files) -> None:
    students = {**CLASS, "ana/lab/n.txt": "", "rui/lab/n.txt": ""}
    document = grade(node, students, tests=tests)
    assert marks(document) == [None, None] and words in document["withheld"]
    assert marks(grade(node, students, tests=remedied)) == [20, 20]


LATE_IMPORT = {"calc.py": GOOD + "def mul(a, b): import yaml\n"}


@pytest.mark.parametrize("tests, solution", [
    ({"test_calc.py": TESTS}, LATE_IMPORT),
    ({"calc.txt": ">>> import calc, yaml\n", "testmesh.ini": "doctests = *.txt\n"}, {"calc.py": GOOD}),
    pytest.param({"test_calc.py": TESTS}, {"calc.ipynb": ipynb.notebook(ipynb.code("import yaml\n" + GOOD))},
                 marks=pytest.mark.soak),
    pytest.param({"hw1.ipynb": ipynb.notebook(ipynb.answer("own", "X = 0"), ipynb.graded("test_x", "assert X", 1))},
                 {"hw1.ipynb": ipynb.notebook(ipynb.answer("own", "import yaml.absent\nX = 1"), *[ipynb.code("X")] * 6,
                                              ipynb.graded("test_x", "assert X", 1))}, marks=pytest.mark.soak)],
    ids=["code", "doctest", "imported notebook", "cell"])
def test_a_solution_that_lacks_a_package_withholds_the_marks(node: Node, tests: Files, solution: Files) -> None:
    document = grade(node, {"ana/calc.py": GOOD}, tests={**tests, "requirements.txt": ""}, solution=solution)
    assert marks(document) == [None] and "It lacks the module yaml" in document["withheld"]


def test_a_solution_decides_alone(node: Node) -> None:
    document = grade(node, {"ana/calc.py": GOOD}, tests=LACKING, solution={"calc.py": GOOD})
    assert marks(document) == [None] and "'yaml' at test_calc.py:4" in document["withheld"]
    assert marks(grade(node, {"ana/a.py": "", "rui/b.py": ""}, tests={"test_calc.py": TESTS},
                       solution={"calc.py": GOOD})) == [0, 0]


def read_everywhere(course: Course, student: str) -> set[float | None]:
    """The student's mark in each view."""
    in_row = course.wait_marked()[student]
    page = course.get("/attempts", student)
    attempt = page["history"][-1]
    return {in_row, page["mark"], attempt["mark"], attempt["tests_mark"],
            course.get(f"/evaluation/{course.id}")["projects"][student]["nota"],
            *marks(course.get(f"/evaluation/{attempt['evaluation']}", student))}


def test_an_assignment_withholds_in_every_view(tmp_path: Path) -> None:
    def replace(tests: Files, **options: bool) -> None:
        fields = [("tests", "tests.zip", zips.of_files(tests)), ("options", json.dumps(options))]
        assert course.ask("POST", course.path + "/tests", fields).status == 200

    with Node(tmp_path, *token_options(tmp_path), is_warm=True) as node:
        course = Course.create(node, STAFF, WITH_ANSWERS, "Ana\nRui\n", published=True)
        course.hand_in("Ana", {"a.py": ""})
        assert read_everywhere(course, "Ana") == {20}
        course.hand_in("Rui", {"b.py": ""})
        assert read_everywhere(course, "Ana") == {None}
        assert "full marks" in course.read()["warnings"][0]
        replace(WITH_ANSWERS, trust_tests=True)
        assert read_everywhere(course, "Ana") == {20}
        replace({"test_calc.py": TESTS})
        assert read_everywhere(course, "Ana") == {None}
        node.stop()
        node.start()
        assert read_everywhere(course, "Ana") == {None}
        assert "import of calc" in course.get(f"/evaluation/{course.id}")["withheld"]
        course.hand_in("Rui", {"calc.py": HALF})
        assert (read_everywhere(course, "Ana"), read_everywhere(course, "Rui")) == ({0}, {10})
