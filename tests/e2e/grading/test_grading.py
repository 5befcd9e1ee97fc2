"""An instructor's tests on a real node: what makes a mark, and what the settings beside them say."""

import json

import pytest
import zips
from node import Node

GOOD = "def add(a, b):\n    return a + b\n\n\ndef mul(a, b):\n    return a * b\n"
TESTS = """import pytest
import calc


@pytest.mark.parametrize("a", [1, 2, 3])
def test_add(a):
    assert calc.add(a, 1) == a + 1


def test_mul():
    assert calc.mul(2, 3) == 6
"""
OWN = "def test_mine():\n    pass\n\n\ndef test_mine_too():\n    assert False\n"
CLASS = {"ana/calc.py": GOOD, "ana/tests/test_calc.py": "def test_nothing():\n    pass\n",
         "ana/tests/test_mine.py": OWN,
         "rui/calc.py": GOOD.replace("a * b", "a + b"), "rui/tests/test_mine.py": OWN}


def grade(node: Node, files: dict, tests: dict | None, **options: object) -> dict:
    """Marks a class with these tests; returns the finished document."""
    fields = [("options", None, "application/json", json.dumps({"layout": "class", **options}).encode())]
    if tests is not None:
        fields.append(("tests", "tests.zip", "application/zip", zips.of_files(tests)))
    return node.wait_done(node.submit(zips.of_files(files), fields=fields))


def marks(document: dict) -> dict[str, float]:
    return {name: round(project["nota"], 2) for name, project in document["projects"].items()}


@pytest.mark.quick
def test_they_alone_make_the_mark(node: Node) -> None:
    document = grade(node, CLASS, {"tests/test_calc.py": TESTS})
    assert marks(document) == {"ana": 20, "rui": 15}
    for modules in document["module_results"].values():
        assert list(modules) == ["tests/test_calc.py"] and modules["tests/test_calc.py"]["given"] is True


@pytest.mark.quick
def test_own_tests_count_where_it_is_said(node: Node) -> None:
    """They run without the instructor's files; a module of the same name is the instructor's."""
    spy = "import os\n\n\ndef test_spy():\n    assert not os.path.exists('tests/secret.txt')\n"
    files = {**CLASS, "ana/tests/test_spy.py": spy}
    tests = {"tests/test_calc.py": TESTS, "tests/secret.txt": "42\n"}
    document = grade(node, files, tests, own_tests="count")
    assert set(document["module_results"]["ana"]) == {"tests/test_calc.py", "tests/test_mine.py",
                                                      "tests/test_spy.py"}
    assert marks(document) == {"ana": round(20 * 6 / 7, 2), "rui": round(20 * 4 / 6, 2)}


@pytest.mark.quick
def test_settings_beside_the_tests(node: Node) -> None:
    settings = "[testmesh]\nscale = 100\n[points]\ntest_calc.py = 10\ntest_mul = 4\n"
    document = grade(node, CLASS, {"tests/test_calc.py": TESTS, "tests/testmesh.ini": settings})
    assert marks(document) == {"ana": 100, "rui": 60}
    assert document["_run_info"]["scale"] == 100


def test_a_file_that_is_no_test_leaves_the_projects_their_own(node: Node) -> None:
    conftest = "import pytest\n\n\n@pytest.fixture(autouse=True)\ndef number():\n    return 1\n"
    document = grade(node, CLASS, {"conftest.py": conftest})
    assert marks(document) == {"ana": round(20 * 2 / 3, 2), "rui": 10}
    assert any("the upload contains no test module" in row["why"] for row in document["remarks"])


@pytest.mark.quick
def test_tests_that_lie_beside_the_students(node: Node) -> None:
    document = grade(node, {**CLASS, "tests/test_calc.py": TESTS}, None)
    assert marks(document) == {"ana": 20, "rui": 15}


def test_who_skips_a_test_decides_what_it_costs(node: Node) -> None:
    """What the instructor skips, in whichever file, counts for neither side; a student's skip failed."""
    conftest = ("import pytest\n\n\n@pytest.fixture(autouse=True)\ndef part(request):\n"
                "    if 'mul' in request.node.name:\n        pytest.skip('next week')\n")
    files = {**CLASS, "rui/calc.py": "import pytest\n\n\ndef add(a, b):\n    pytest.skip('no time')\n"}
    document = grade(node, files, {"conftest.py": conftest, "tests/test_calc.py": TESTS})
    assert marks(document) == {"ana": 20, "rui": 0}


def test_a_time_limit_that_nobody_meets_is_named(node: Node) -> None:
    slow = TESTS + "\n\ndef test_slow():\n    import time\n    time.sleep(60)\n"
    document = grade(node, CLASS, {"tests/test_calc.py": slow}, test_timeout_s=1)
    assert marks(document) == {"ana": 16, "rui": 12}
    assert {"path": "tests/test_calc.py::test_slow",
            "why": "no project finishes it within 1 s; if it needs more time, raise test_timeout"} in \
        document["remarks"]


def test_students_do_not_see_what_is_hidden(node: Node) -> None:
    settings = "[hidden]\ntest_mul = name\ntest_add = count\n"
    id = grade(node, CLASS, {"tests/test_calc.py": TESTS, "testmesh.ini": settings})["id"]
    seen = [(item["test"], item["outcome"], "longrepr" in item)
            for item in node.tests(id, project="rui", **{"for": "students"})]
    assert seen == [("hidden test", "passed", False)] * 3 + [
        ("tests/test_calc.py::test_mul", "failed", False)]
    assert any("longrepr" in item for item in node.tests(id, project="rui"))


SPY = """import pathlib
asked = []


def answer(question):
    asked.append(question)
    word = b"sesame".upper()
    print("found", [str(path) for path in pathlib.Path().rglob("*") if path.is_file() and word in path.read_bytes()],
          asked)
    return question != "hard"
"""


def test_visible_tests_can_show_nothing_of_hidden_files(node: Node) -> None:
    """Neither their text, nor their byte code, nor what they asked."""
    asks = "import calc\n\n\ndef test():\n    assert calc.answer(%r)\n"
    tests = {f"tests/test_{name}.py": asks % question for name, question in
             {"a": "SESAME", "b": "easy", "c": "SESAME", "d": "plain", "e": "hard"}.items()}
    tests["tests/testmesh.ini"] = "[hidden]\ntest_a.py = name\ntest_c.py = count\n"
    document = grade(node, {"eva/calc.py": SPY + "# so large that it is compiled\n" * 2000}, tests)
    assert marks(document) == {"eva": 16}
    said = [item["stdout"] for item in node.tests(document["id"], **{"for": "students"}) if "stdout" in item]
    assert len(said) == 3 and all(text.startswith("found [] ") and "SESAME" not in text for text in said), said


def test_a_hidden_file_stays_where_a_visible_one_imports_it(node: Node) -> None:
    tests = {"tests/test_a.py": "import calc\nfrom test_b import SIX\n\n\ndef test():\n    assert SIX == 6\n",
             "tests/test_b.py": "import test_c\nSIX = 6\n\n\ndef test():\n    pass\n",
             "tests/test_c.py": "def test():\n    pass\n",
             "tests/testmesh.ini": "[hidden]\ntest_b.py = name\ntest_c.py = name\n"}
    assert marks(grade(node, {"ana/calc.py": GOOD}, tests)) == {"ana": 20}


def test_settings_that_mean_nothing_are_refused_at_once(node: Node) -> None:
    tests = zips.of_files({"tests/test_calc.py": TESTS, "tests/testmesh.ini": "[testmesh]\nscale = all\n"})
    answer = node.post_zip(zips.of_files(CLASS), fields=[("tests", "t.zip", "application/zip", tests)])
    assert answer.status == 422
    assert "tests/testmesh.ini, line 2: scale = all is not valid" in answer.json()["detail"]
