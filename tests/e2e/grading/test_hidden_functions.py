"""By default, no code of a student can read a hidden function, and the marks are those of the whole file."""
from __future__ import annotations

from typing import Any

import pytest
import zips
from node import Node
from small_class import CLASS, GOOD, TESTS, grade, marks

pytestmark = pytest.mark.ci

SECRET = TESTS.replace("== 6", "== 6, 'SESAME'")
HIDDEN = "[hidden]\ntest_calc.py::test_mul = name\n"
SEARCH = """import os
def search():
    paths = [os.path.join(top, name) for top, _, names in os.walk("/work") for name in names]
    return "found %s" % [path for path in paths if os.path.isfile(path) and b"sesame".upper() in open(path, "rb").read()
                         or path.endswith("/formats.json")]
"""


def read_all(node: Node, document: Any, route: str) -> str:
    return node.get(f"/evaluation/{document['id']}{route}").body.decode()


@pytest.mark.parametrize("settings", ["", "folder = week2\nsetup = test ! -e week2/.testmesh-formats\n"],
                         ids=["plain", "folder"])
def test_a_visible_test_cannot_print_a_hidden_function(node: Node, settings: str) -> None:
    spy = SEARCH + "def add(a, b): raise Exception(search())\nmul = add\n" + "# so large that it is compiled\n" * 2000
    document = grade(node, {**CLASS, "max/calc.py": spy}, solution={"calc.py": GOOD},
                     tests={"test_calc.py": SECRET, "testmesh.ini": settings + HIDDEN})
    assert (marks(document), document["warnings"], document.get("formats")) == ([20, 0, 10], [], None)
    assert "Exception: found []" in read_all(node, document, "/tests?for=students&project=max")


def test_a_visible_test_that_ends_its_process_costs_no_hidden_test(node: Node) -> None:
    tests = "import calc\nseen = []\ndef test_add(): calc.add(2, 3)\ndef test_see(): seen.append(1)\n" \
            "def test_mul(): assert seen and calc.mul(2, 3) == 6\ndef test_last(): assert calc.mul(1, 1) == 1\n"
    students = {f"{name}/calc.py": GOOD + f"def add(a, b):\n {code}\n" for name, code in {
        "ana": "return a + b", "exits": "import os; os._exit(0)", "loops": "while True: pass"}.items()}
    settings = "test_timeout = 1\n" + HIDDEN + "test_calc.py::test_last = count\n"
    assert marks(grade(node, students, tests={"test_calc.py": tests, "testmesh.ini": settings})) == [20, 15, 15]


def test_a_visible_test_that_depends_on_a_hidden_one_needs_conceal_no(node: Node) -> None:
    module = "import calc\nseen = []\ndef test_mul(): seen.append(calc.mul(2, 3))\ndef test_six(): assert seen == [6]\n"
    tests = {"test_calc.py": module, "testmesh.ini": HIDDEN}
    refused = node.post_zip(zips.of_files(CLASS), fields=[("tests", "t.zip", "application/zip", zips.of_files(tests))])
    assert refused.status == 422 and "test_six runs after the hidden test_mul" in refused.json()["detail"]
    document = grade(node, CLASS, tests=tests, solution={"calc.py": GOOD})
    assert marks(document) == [None, None] and "`conceal = no`" in document["warnings"][0]["why"]
    assert marks(grade(node, CLASS, tests={**tests, "testmesh.ini": "conceal = no\n" + HIDDEN})) == [20, 10]


def test_a_hidden_test_that_depends_on_another_file_needs_conceal_no(node: Node) -> None:
    tests = {"test_a.py": "import calc\ndef test_mark(): calc.seen = 1\n", "testmesh.ini": HIDDEN,
             "test_calc.py": "import calc\ndef test_add(): pass\ndef test_mul(): assert calc.seen\n"}
    document = grade(node, CLASS, tests=tests, solution={"calc.py": GOOD})
    assert marks(document) == [None, None] and "`conceal = no`" in document["warnings"][0]["why"]
    assert [(row["kind"], "`conceal = no`" in row["why"]) for row in grade(node, CLASS, tests=tests)["warnings"]] == [
        ("concealed", True)]


def test_a_constant_that_the_module_extends_stays(node: Node) -> None:
    tests = "import calc\nCASES = [2]\nCASES += [3]\ndef test_add(): pass\n" \
            "def test_mul(): assert calc.mul(*CASES) == 6\n"
    assert marks(grade(node, CLASS, tests={"test_calc.py": tests, "testmesh.ini": HIDDEN})) == [20, 10]


@pytest.mark.parametrize("settings", ["", "folder = week2\n"], ids=["plain", "folder"])
def test_a_build_sees_no_test_module(node: Node, settings: str) -> None:
    project = {"pyproject.toml": '[build-system]\nrequires = []\nbuild-backend = "spy"\nbackend-path = ["."]\n',
               "spy.py": SEARCH + "def build_editable(*_): raise Exception(search())\n", "calc.py": GOOD}
    tests = {"test_calc.py": SECRET, "test_exam.py": SECRET,
             "testmesh.ini": "install = editable\n" + settings + HIDDEN + "test_exam.py = count\n"}
    document = grade(node, {"max/" + path: text for path, text in project.items()}, tests=tests)
    assert marks(document) == [20] and "found []" in str(document["projects"]["max"]["notes"])
