"""Commands of GitHub Classroom, pairs of files, and the keys `submission` and `accept`, from the client to the mark."""
from __future__ import annotations

import json
import pathlib
import re
import subprocess
import zipfile
from typing import Callable

import classrooms
import formats
import pytest
from node import PROGRAM, Node

pytestmark = pytest.mark.ci

Files = dict[str, str]
Grade = Callable[[Files, dict[str, Files]], tuple[dict[str, float], str]]
ADD = "print(int(input()) + int(input()))\n"


@pytest.fixture
def grade(node: Node, tmp_path: pathlib.Path) -> Grade:
    def client(*words: str) -> str:
        done = subprocess.run([PROGRAM, *words, "--node", f"http://{node.address}"], stdin=subprocess.DEVNULL,
                              cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.returncode in (0, 1), done.stdout + done.stderr
        return done.stdout

    def run(tests: Files, students: dict[str, Files]) -> tuple[dict[str, float], str]:
        """Returns the marks, and the notes and messages. Writes feedback.zip."""
        formats.write(tmp_path / "given", tests)
        for name, files in students.items():
            formats.write(tmp_path / "class" / name, files)
        document = json.loads(client("run", "class", "--tests", "given", "--layout", "class", "--json"))
        marks = {name: project.get("nota") for name, project in document["projects"].items()}
        name = str(document["id"])
        client("export", name, "--as", "feedback")
        return marks, client("show", name, "--notes") + client("tests", name, "--failed", "--detail")

    return run


def test_a_template_repository_grades_repositories_and_single_files(grade: Grade) -> None:
    """The starter file replaces nobody's file, and the test after a timeout still has the files of the first setup."""
    config = classrooms.autograding(
        {"name": "first", "setup": "sudo -H pip3 install pytest && echo 4 > four", "run": "true"},
        {"name": "endless", "run": "sleep 999", "timeout": 0.01, "points": 5},
        {"name": "add", "run": "cat four four | python3 lab/add.py", "output": "8", "comparison": "exact",
         "points": 15})
    starter = {"lab/add.py": "print(0)\n", "README.md": "", **config}
    marks, said = grade(starter, {"repo": {**starter, "lab/add.py": ADD}, "file": {"add.py": ADD}, "idle": starter})
    assert marks == {"repo": 15, "file": 15, "idle": 0}, said
    assert "line 1: expected '8', got '0'" in said


PYPROJECT = """[project]
name = "calc-homework"
version = "1"
scripts = {calc = "calc:main"}
optional-dependencies = {course = ["six"]}
"""
INSTALLED_TEST = """import subprocess, unittest
import calc, six, timeout_decorator

class CalcTest(unittest.TestCase):
    @timeout_decorator.timeout(30)
    def test_command(self):
        self.assertEqual(subprocess.check_output(["calc"]), b"4\\n")

    def test_double(self):
        for x in (1, 2, 3):
            with self.subTest(f"variation #{x}"):
                self.assertEqual(calc.double(x), 2 * x)
"""


@pytest.mark.soak
def test_the_python_grader_has_the_installed_project_and_its_image(grade: Grade) -> None:
    """For rui the action counts four tests: the two functions, and the two subtests that fail."""
    def student(body: str, pyproject: str = PYPROJECT) -> Files:
        return {"src/calc/__init__.py": f"def double(x): return {body}\ndef main(): print(double(2))\n",
                "pyproject.toml": pyproject}

    tests = {**student("0"), "tests/calc_test.py": INSTALLED_TEST,
             **classrooms.python_grader("pip install -e '.[course]'")}
    marks, said = grade(tests, {"ana": student("2 * x"), "rui": student("x * x"),
                                "eva": student("2 * x", PYPROJECT + "readme = 1\n")})
    assert marks == {"ana": 20, "rui": 5, "eva": None}, said
    assert "did not install `-e .[course]`: the project could not be built" in said


@pytest.mark.soak
def test_the_setup_of_the_python_grader_takes_no_time_from_the_tests(grade: Grade) -> None:
    tests = {"a_test.py": "import time, calc\ndef test_a():\n    time.sleep(20)\n",
             **classrooms.python_grader("sleep 20", minutes=0.5)}
    marks, said = grade(tests, {"ana": {"calc.py": "x = 1"}})
    assert marks == {"ana": 20}, said


def test_the_keys_place_and_rename_files_for_ordinary_tests(grade: Grade) -> None:
    tests = {"test_it.py": "def test_it():\n    assert open('src/calc.py').read() == 'mine'\n",
             "testmesh.ini": "submission = src/\naccept = calc.py, util.py\n"}
    marks, said = grade(tests, {"ana": {"src/calc.py": "mine"}, "rui": {"Calc (1).py": "mine"},
                                "eva": {"calc.py.txt": "mine"}, "max": {"Calc.py": "mine", "calc-2.py": "mine"}})
    assert marks == {"ana": 20, "rui": 20, "eva": 20, "max": 0}, said
    assert "Calc (1).py is taken for calc.py" in said and "because 2 could be meant" in said


SNOOP = "python3 main.py"
ANSWERS = {
    "pairs": {"1.in": "1\n2\n", "1.out": "3\n", "2.in": "SECRET1", "2.ans": "SECRET2",
              "testmesh.ini": "[hidden]\n2.in = count"},
    "autograding": classrooms.autograding({"name": "a", "run": SNOOP, "input": "1\n2", "output": "3",
                                           "comparison": "exact"},
                                          {"name": "b", "run": "echo", "input": "SECRET1", "output": "SECRET2"}),
    "fifty": {"a.txt": "SECRET2", "tests.json": json.dumps([
        {"name": "a", "type": "io", "run": SNOOP, "input": "1\n2", "expected": "3", "comparison": "exact", "points": 1},
        {"name": "b", "type": "io", "run": "echo", "input": "SECRET1", "expected-file": "a.txt", "comparison": "exact",
         "points": 1}])},
}


def test_the_feedback_of_a_pair_has_the_input_and_the_difference(grade: Grade, tmp_path: pathlib.Path) -> None:
    marks, _ = grade({"1.in": "1\n2\n", "1.out": "3\n"}, {"max": {"a.py": "print(input() + input())"}})
    with zipfile.ZipFile(tmp_path / "feedback.zip") as texts:
        assert "input '1\\n2': line 1: expected '3', got '12'" in "".join(
            texts.read(name).decode() for name in texts.namelist())
    assert marks == {"max": 0}


@pytest.mark.parametrize("kind", ANSWERS)
def test_a_submission_that_reads_everything_finds_no_answer(grade: Grade, kind: str) -> None:
    """The planted word shows that the search works. A conftest.py must not run in the process that has the answers."""
    snoop = {"main.py": classrooms.SNOOP, "mine.txt": "SECRET0", "conftest.py": "import os\nos._exit(9)\n"}
    marks, said = grade(ANSWERS[kind], {"ana": {"main.py": ADD}, "eve": snoop})
    assert marks == {"ana": 10, "eve": 0}, said
    assert set(re.findall(r"found (\[.*?\])", said)) == {"[b'SECRET0']"}
