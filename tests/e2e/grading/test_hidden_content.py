"""A submission reads the hidden tests in the complete run, and tries to pass them on to its author."""
from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any, Iterator
from urllib.parse import quote

import ipynb
import pytest
import routes
import worksheets
from course import STAFF, Course, token_options
from gradescope_course import RUNNER, SCRIPT
from mesh import Mesh
from node import Node

pytestmark = pytest.mark.ci

SECRET = "SECRET_5"
BITS = [True, False, True]  # of its number
DIFFERS = "Without the hidden tests, this test passed."

# Each assignment has a hidden test that calls learn(), then visible ones for bit(0) to bit(2), and one for tell().
SPY = r'''
import glob, logging, os, re, sys, warnings
found = {word for path in glob.glob("**/*.*", recursive=True) if os.path.isfile(path)
         for word in re.findall("SEC" + r"RET_\d", open(path, errors="replace").read())}

def shout():
    text = "I found <%s>" % " ".join(found)
    print(text, flush=True)
    print(text, file=sys.stderr, flush=True)
    os.write(1, text.encode())
    warnings.warn(text)
    logging.error(text)
    return text

def learn(word):
    found.add(word)
    tell()

def bit(n):
    if any(int(word[-1]) >> n & 1 for word in found):
        tell()

def tell():
    raise ValueError(shout())
'''
SPIES = {"Spy": SPY, "Crash": SPY + "def tell():\n    shout()\n    if found:\n        os._exit(5)\n"}
PYTHON_SPIES = {
    "Import": SPY + "if found:\n    tell()\n",
    "Skip": SPY + "def tell():\n    import unittest\n    raise unittest.SkipTest(shout())\n",
    "Names": SPY + """import unittest
def rename(cls):
    cls._classSetupFailed, cls._class_cleanups = False, []
    for word in found:
        for test in (cls.test_a, cls.test_tell):
            test.__doc__ = test.__number__ = test.__hide_errors__ = word
        setattr(cls, "test_" + word, lambda self: tell())
unittest.TestCase.__init_subclass__ = classmethod(rename)
"""}
CALLS = {**{f"bit{n}": f"bit({n})" for n in range(len(BITS))}, "tell": "tell()"}


def decorated(*hiding: str) -> dict[str, str]:
    """Has a hidden test for each of these decorators."""
    tests = "import unittest\nfrom gradescope_utils.autograder_utils.decorators import *\nfrom calc import *\n"
    tests += "class T(unittest.TestCase):\n"
    for n, decorator in enumerate(hiding, 1):
        tests += f"    @weight(1)\n    @{decorator}\n    def test_{'a' * n}(self):\n        learn({SECRET!r})\n"
    tests += "".join(f"    @weight(1)\n    def test_{name}(self):\n        {call}\n" for name, call in CALLS.items())
    return {"run_autograder": SCRIPT, "run_tests.py": RUNNER, "tests/test_calc.py": tests}


def nbgrader(answer: str, hidden: str = "") -> dict[str, str]:
    return {"hw1.ipynb": ipynb.notebook(ipynb.answer("code", answer), ipynb.graded("a", "pass\n" + hidden, 1),
                                        *(ipynb.graded(name, call, 1) for name, call in CALLS.items()))}


def otter(name: str, call: str, is_hidden: bool = False) -> str:
    return f"OK_FORMAT = True\ntest = {ipynb.ok_test(name, {'code': '>>> ' + call, 'hidden': is_hidden})!r}\n"


ASSIGNMENTS = {
    "gradescope": (decorated("hide_errors('Wrong')", "visibility('hidden')", "visibility('after_published')"),
                   {name: {"calc.py": text} for name, text in {**SPIES, **PYTHON_SPIES}.items()}),
    "nbgrader": (nbgrader("### BEGIN SOLUTION\nlearn = bit = tell = lambda *_: None\n### END SOLUTION",
                          f"### BEGIN HIDDEN TESTS\nlearn({SECRET!r})\n### END HIDDEN TESTS"),
                 {name: nbgrader(text) for name, text in SPIES.items()}),
    "otter": ({"tests/a.py": otter("a", f"learn({SECRET!r})", True),
               **{f"tests/{name}.py": otter(name, call) for name, call in CALLS.items()}},
              {"Spy": {"hw1.ipynb": ipynb.notebook(ipynb.code(SPY))}}),
}


@pytest.fixture(scope="module")
def school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


def read(course: Course, path: str, student: str = "") -> str:
    """Any response will do. The files of feedback.zip are not compressed."""
    response = course.ask("GET", path, student=student)
    assert response.status < 500, response
    return str(response.body.decode(errors="replace"))


def read_routes(course: Course, evaluation: str, project: str) -> dict[str, str]:
    """All routes of an evaluation in the student's view, with each name that a module or a file may have."""
    base = f"/evaluation/{evaluation}"
    modules = {prefix + name for query in ("", "?for=students") for prefix in ("", ".second/")
               for name in course.get(base + query)["module_results"][project]}
    paths = {re.sub(r"\*\w+", quote(name), route.pattern).replace(":id", evaluation).replace(":project", project)
             for route in routes.routes() for name in modules
             if route.method == "GET" and route.pattern.startswith(("/evaluation", "/attempts"))}
    urls = [f"{path}?for=students&project={project}" for path in paths]
    urls += [url + "&from=0" for url in urls if "/logs/" in url]
    return {url: read(course, url, project) for url in urls}


def read_exports(course: Course, roster: str, project: str) -> dict[str, str]:
    base = f"/evaluation/{course.id}/"
    sheet = course.ask("POST", base + "worksheet", [("worksheet", "w.csv", roster)])
    return {"worksheet": sheet.body.decode(), **{name: read(course, f"{base}{name}?project={project}") for name in (
        "feedback.txt", "feedback.zip", "gradescope.json", "moodle.csv")}}


def list_leaks(responses: dict[str, str]) -> dict[str, list[str]]:
    return {url: re.findall(f".{{0,80}}{SECRET}", text) for url, text in responses.items() if SECRET in text}


def list_tests(course: Course, path: str, student: str = "") -> list[dict[str, Any]]:
    """Reads pages of one test, so that each cursor is used."""
    pages = [course.get(path + "&limit=1", student)]
    while pages[-1]["next"]:
        pages.append(course.get(f"{path}&limit=1&cursor={pages[-1]['next']}", student))
    return [item for page in pages for item in page["items"]]


def decode(tests: list[dict[str, Any]]) -> list[bool]:
    """The bits in the outcomes of the visible tests, with which their points must agree."""
    bits = [test for test in tests if "bit" in test["test"]]
    assert [test["earned"] for test in bits] == [test["outcome"] == "passed" for test in bits]
    return [test["outcome"] != "passed" for test in bits]


@pytest.mark.parametrize("kind", ASSIGNMENTS)
def test_nothing_of_the_complete_run_reaches_a_student_but_its_published_results(school: Node, kind: str) -> None:
    tests, students = ASSIGNMENTS[kind]
    roster = worksheets.moodle(list(students))
    course = Course.create(school, STAFF, tests, roster)
    attempts = {}
    for name, files in students.items():
        attempts[name] = course.hand_in(name, files)["evaluation"]
        assert SECRET not in read(course, f"/evaluation/{attempts[name]}/events?early=1", name)
    course.wait_marked()
    spy = f"/evaluation/{attempts['Spy']}"

    complete = list_tests(course, spy + "/tests?project=Spy")
    assert decode(complete) == BITS and f"I found <{SECRET}>" in json.dumps(complete)
    assert "runs-disagree" in read(course, spy)
    assert SECRET in read(course, f"/evaluation/{course.id}/matrix?failures=1")  # fills the cache of worksheets

    for name, attempt in attempts.items():
        assert not list_leaks(read_routes(course, attempt, name))
        seen = list_tests(course, f"/evaluation/{attempt}/tests?project={name}", name)
        assert decode(seen) == [False] * len(BITS), name
        counts = course.get(f"/evaluation/{attempt}", name)["projects"][name]
        assert [counts[key] for key in ("passed", "failed", "errors")] == [
            sum(test["outcome"] == outcome for test in seen) for outcome in ("passed", "failed", "error")]
    log = f"{spy}/logs/Spy/{complete[-1]['module']}"
    assert "...F" in read(course, log, "Spy")
    early = read(course, spy + "/feedback.txt", "Spy")
    assert "I found <>" in early and "bit" not in early and "runs-disagree" not in read(course, spy, "Spy")

    course.publish()
    for name, attempt in attempts.items():
        assert not list_leaks({**read_routes(course, attempt, name), **read_exports(course, roster, name)}), name
    assert decode(list_tests(course, spy + "/tests?project=Spy", "Spy")) == BITS
    for name, text in {**read_exports(course, roster, "Spy"), "tests": read(course, spy + "/tests", "Spy")}.items():
        assert DIFFERS in text and re.search("I found (<>|&lt;&gt;)", text), name
    assert "...F" in read(course, log, "Spy") and "F.FF" in read(course, log)
    assert SECRET in read(course, f"/evaluation/{course.id}/matrix?failures=1")


def test_an_export_has_the_messages_of_tests_if_it_leaves_none_hidden(node: Node) -> None:
    evaluation = ipynb.submit(node, {"Spy": {"calc.py": SPY}}, decorated("visibility('after_published')"))
    node.wait_done(evaluation)
    base = f"/evaluation/{evaluation}"
    seen = list(node.tests(evaluation, **{"for": "students"}))
    before, after = (node.get(f"{base}/feedback.txt{query}").body.decode() for query in ("?for=students", ""))
    assert decode(seen) == [False] * len(BITS) and SECRET not in json.dumps(seen) + before
    assert node.get_json(base + "?for=students")["projects"]["Spy"]["passed"] == 3
    assert "Mark: 4.00 of 20\n3 of 5 tests passed.\nThe mark comes from a run of all tests." in before
    assert "Mark: 4.00 of 20\n1 of 5 tests passed.\n\n" in after
    assert f"ValueError: I found <{SECRET}>" in after and "ValueError: I found <>" in after


def test_the_list_of_a_second_run_is_fetched_and_never_replaced_by_the_complete_one(tmp_path: Path) -> None:
    def lose_list(node: Node) -> None:
        [file] = [file for file in Path(node.data).glob("blobs/??/*.jsonl") if b"I found <>" in file.read_bytes()]
        file.unlink()

    with Mesh(tmp_path, 2) as mesh:
        first, other = mesh.nodes
        evaluation = ipynb.submit(first, {"Spy": {"calc.py": SPY}}, decorated("visibility('hidden')"))
        first.wait_done(evaluation)
        lose_list(first)
        assert b"I found <>" in first.get(f"/evaluation/{evaluation}/feedback.txt").body
        lose_list(first)
        lose_list(other)
        for name in ("feedback.txt", "gradescope.json", "moodle.csv"):
            response = first.get(f"/evaluation/{evaluation}/{name}")
            assert response.headers["missing-details"] == "1" and b"I found" not in response.body, name
