"""A mark that the solution or the class shows to be wrong is withheld, and the message leads to the right one."""
from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
import zips
from course import STAFF, Course, token_options
from node import PROGRAM, Node
from small_class import CLASS, GOOD, HALF, TESTS, Files, grade, marks

pytestmark = pytest.mark.ci

SOLUTION = {"calc.py": GOOD}
CASES = "import pytest\n@pytest.mark.parametrize('n', [0, 1])\ndef test_cases(n): assert calc.add(n, 0) == 0, 'typo'\n"
CAMP = "def gear(): return open('../lists/gear.txt').read()\ndef shout(text): return text%s\n"
TEST_CAMP = \
    "import camp\ndef test_gear(): assert camp.gear() == 'tent'\ndef test_shout(): assert camp.shout('a') == 'A'\n"
NORA = {"lists/gear.txt": "tent", "week1/hello.py": "", "week2/camp.py": CAMP % ".upper()"}
PIET = {**NORA, "week2/camp.py": CAMP % ""}
CAMPERS = {f"{name}/{path}": files[path] for name, files in {"nora": NORA, "piet": PIET}.items() for path in files}
IN_FOLDER = {"test_camp.py": TEST_CAMP, "testmesh.ini": "folder = week2\n[points]\ntest_camp.py::test_gear = 3\n"}


def rerun(node: Node, document: Any, **options: object) -> Any:
    answer = node.request("POST", f"/evaluation/{document['id']}/rerun", json.dumps({"options": options}),
                          {"Content-Type": "application/json"})
    return node.wait_done(answer.json()["id"])


def test_one_failing_case_of_the_solution_withholds_all_marks(node: Node) -> None:
    document = grade(node, CLASS, tests={"test_calc.py": TESTS + CASES}, solution=SOLUTION)
    assert marks(document) == [None, None]
    assert "test_calc.py::test_cases (AssertionError: typo)" in document["withheld"]
    assert "typo" not in node.get(f"/evaluation/{document['id']}?for=students").json()["withheld"]
    assert marks(rerun(node, document)) == [None, None]
    assert marks(rerun(node, document, trust_tests=True)) == [15, 10]


@pytest.mark.parametrize("points", ["0", "1 extra"])
def test_a_test_beyond_the_maximum_only_warns(node: Node, points: str) -> None:
    tests = {"test_calc.py": TESTS + "def test_bonus(): assert calc.add(1, 1) == 3\n",
             "testmesh.ini": f"[points]\ntest_bonus = {points}\n"}
    document = grade(node, CLASS, tests=tests, solution=SOLUTION)
    assert (marks(document), document["withheld"]) == ([20, 10], None)


@pytest.mark.parametrize("solution", [{}, {"solution": NORA}], ids=["class", "solution"])
def test_tests_that_start_in_a_folder(node: Node, solution: dict[str, Files]) -> None:
    document = grade(node, CAMPERS, tests={"test_camp.py": TEST_CAMP}, **solution)
    assert marks(document) == [None, None]
    assert "../lists/gear.txt" in document["withheld"] and "`folder = week2`" in document["withheld"]
    document = grade(node, CAMPERS, tests=IN_FOLDER, **solution)
    assert (marks(document), document["folder"]) == ([20, 15], "week2")
    assert {test["test"] for test in node.tests(document["id"])} == {"test_camp.py::test_gear",
                                                                     "test_camp.py::test_shout"}
    assert marks(rerun(node, document)) == [20, 15]


def test_a_class_that_passes_nothing_gets_no_marks(node: Node) -> None:
    students = {f"{name}/{path}": "" for name in ("ana", "eva", "rui") for path in ("one/a.py", "two/run.py")}
    tests = {"test_run.py": "import os\ndef test_run(): assert os.system('python run.py') == 0\n"}
    document = grade(node, students, tests=tests, solution={"run.py": ""})
    assert marks(document) == [None] * 3 and "`folder`" in document["withheld"]
    assert marks(grade(node, students, tests={**tests, "testmesh.ini": "folder = two"})) == [20] * 3


def test_one_student_who_misses_a_file_keeps_the_mark(node: Node) -> None:
    students = {**CAMPERS, "nora/week2/camp.py": NORA["week2/camp.py"].replace("../", "")}
    assert marks(grade(node, students, tests={"test_camp.py": TEST_CAMP})) == [20, 0]


@pytest.mark.parametrize("more", [
    {"testmesh.ini": "folder = week2\n[hidden]\ntest_shout = count\n"},
    {"testmesh.ini": "folder = week2\nsetup = test ! -e week2/test_camp.py\n"},
    {"testmesh.ini": "folder = week2/\n", "conftest.py": "import os\nassert os.path.basename(os.getcwd()) == 'week2'\n",
     "pytest.ini": "[pytest]\n"}], ids=["hidden", "setup", "conftest"])
def test_a_folder_works_with_other_settings(node: Node, more: Files) -> None:
    document = grade(node, CAMPERS, tests={"test_camp.py": TEST_CAMP, **more}, solution=NORA)
    assert marks(document) == [20, 10]
    shown = node.get(f"/evaluation/{document['id']}/tests?for=students").body.decode()
    assert ("test_shout" in shown) == ("[hidden]" not in more["testmesh.ini"])


def test_a_folder_applies_to_code_alone_and_to_tests_among_the_projects(node: Node) -> None:
    students = {"ana/calc.py": GOOD, "rui/course/week2/calc.py": HALF, "rui/course/week1/calc.py": GOOD,
                "tests/test_calc.py": TESTS, "tests/testmesh.ini": "folder = week2\n"}
    assert marks(grade(node, students)) == [20, 10]


def test_a_folder_is_refused_beside_submission(node: Node) -> None:
    tests = zips.of_files({"test_calc.py": TESTS, "testmesh.ini": "folder = a\nsubmission = b\n"})
    answer = node.post_zip(zips.of_files(CLASS), fields=[("tests", "tests.zip", "application/zip", tests)])
    assert answer.status == 422 and "set only one of them" in answer.body.decode()


def test_a_reproduction_starts_in_the_folder(node: Node, tmp_path: Path) -> None:
    document = grade(node, CAMPERS, tests=IN_FOLDER)
    subprocess.run([PROGRAM, "repro", document["id"], "piet", "test_camp.py", "--to", tmp_path / "it", "--node",
                    str(node.address)], capture_output=True, check=True)
    done = subprocess.run([tmp_path / "it/run.sh"], capture_output=True, text=True, check=False)
    assert "1 failed, 1 passed" in done.stdout, done


def test_an_assignment_has_the_folder_and_waits_for_its_solution(tmp_path: Path) -> None:
    solution = "solution", "solution.zip", zips.of_files(NORA)
    with Node(tmp_path, *token_options(tmp_path), is_warm=True) as node:
        for tests, wanted in (IN_FOLDER, 15), ({"test_camp.py": TEST_CAMP}, None):
            course = Course.create(node, STAFF, tests, "name\npiet\n", solution)
            course.hand_in("piet", PIET)
            assert course.wait_marked() == {"piet": wanted}


@pytest.mark.parametrize("name", ["CheckLab3.py", "assignment2-test.py"])
def test_a_file_that_defines_tests_is_a_module_if_no_name_says_so(node: Node, name: str) -> None:
    students = {**CLASS, "rui/test_mine.py": "def test_mine(): pass\n"}
    document = grade(node, students, tests={name: TESTS, "helper.py": "def check(): pass\n"})
    assert marks(document) == [20, 10] and name in str(document["remarks"])


def test_a_download_that_became_one_project_says_so(node: Node) -> None:
    tests = "tests", "tests.zip", "application/zip", zips.of_files({"test_calc.py": TESTS})
    document = node.wait_done(node.submit(zips.of_files({"ana_calc.py": GOOD, "rui_calc.py": HALF}), fields=[tests]))
    assert "one-project" in [warning["kind"] for warning in document["warnings"]]


def test_only_staff_are_told_to_install_a_newer_python(node: Node) -> None:
    document = grade(node, {**CLASS, "rui/calc.py": "def add(:\n"}, tests={"test_calc.py": TESTS})
    assert marks(document) == [20, 0] and "uv python install" in str(document["warnings"])
    for path in "", "/tests":
        shown = node.get(f"/evaluation/{document['id']}{path}?for=students").body.decode()
        assert "SyntaxError" in shown and "newer Python" not in shown


def test_a_student_who_pins_pytest_6_reads_no_hidden_test(node: Node) -> None:
    students = {**CLASS, "rui/requirements.txt": "pytest==6.2.5\n"}
    document = grade(node, students, tests={"test_calc.py": TESTS, "testmesh.ini": "[hidden]\ntest_mul = count\n"})
    assert marks(document) == [20, 10]
    assert "mul" not in node.get(f"/evaluation/{document['id']}/tests?for=students").body.decode()
