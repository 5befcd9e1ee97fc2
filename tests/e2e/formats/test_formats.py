"""What all formats of course tests have in common on a node: the survey, hidden parts, and isolation."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import classrooms
import pytest
import zips
from formats import write
from node import PROGRAM, Node, form

Files = dict[str, str]

PAIRS = {"tests/1.in": "question\n", "tests/1.out": "answer\n"}
PAIRS_TITLE = "pairs of input and output files"


def post(node: Node, path: str, options: dict[str, Any], **archives: Files) -> Any:
    fields = [(name, name + ".zip", "application/zip", zips.of_files(files)) for name, files in archives.items()]
    kind, body = form([*fields, ("options", None, "application/json", json.dumps(options).encode())])
    return node.request("POST", path, body, {"Content-Type": kind})


def finish(node: Node, response: Any) -> tuple[Any, dict[tuple[str, str], Any]]:
    """The document, and the tests by project and id."""
    assert response.status == 202, response
    document = node.wait_done(response.json()["id"])
    return document, {(test["project"], test["test"]): test for test in node.tests(document["id"])}


def client(node: Node, *words: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, *map(str, words)], env={**os.environ, "TESTMESH_NODE": node.address}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300, check=False)


def test_the_format_is_named(node: Node, tmp_path: Path) -> None:
    preview = post(node, "/preview", {}, file={"main.py": ""}, tests=PAIRS).json()
    assert (preview["formats"], preview["tests"]) == ([PAIRS_TITLE], ["tests/1.in"])
    assert post(node, "/preview", {}, file={"main.py": ""}, tests={"test_a.py": ""}).json()["formats"] == []
    checked = client(node, "check", write(tmp_path, PAIRS) / "tests")
    assert checked.returncode == 0 and f"tests: format: {PAIRS_TITLE}" in checked.stdout, checked.stdout
    files = {"ana/a.py": "", "bea/a.py": "", **PAIRS, "tests/test_a.py": "", "tests/testmesh.ini": "program = a.py\n"}
    inspected = client(node, "inspect", "--layout", "class", write(tmp_path / "class", files))
    assert f"format of the tests: {PAIRS_TITLE}" in inspected.stdout, inspected.stdout


@pytest.mark.parametrize("tests, lacks_python", [
    ({"run_autograder": "javac submission/Main.java"}, False), (classrooms.FIFTY, False),
    (classrooms.autograding({"name": "a", "run": "true"}), False), ({"test_a.py": ""}, True), (PAIRS, True)],
    ids=range(5))
def test_only_tests_of_python_code_miss_python_files(node: Node, tests: Files, lacks_python: bool) -> None:
    preview = post(node, "/preview", {}, file={"Main.java": ""}, tests=tests).json()
    assert ("contains no Python files" in str(preview["remarks"])) == lacks_python, preview


def test_a_refusal_makes_no_evaluation(node: Node) -> None:
    response = post(node, "/evaluation", {}, file={"main.py": ""}, tests={**PAIRS, "testmesh.ini": "\ncompare = x\n"})
    assert (response.status, response.json()["code"]) == (422, "tests-refused")
    assert response.json()["detail"].startswith("testmesh.ini, line 2: compare must be")


# Each of these files runs in the test process of ordinary tests.
MARKS_ITS_PROCESS = "import sys\nif 'testmesh_formats' in sys.modules:\n    open('/tmp/inside', 'w').close()\n"
LOOKS_AROUND = """import os
found = ["inside"] * os.path.exists("/tmp/inside") + [name for name in os.listdir() if "formats" in name]
for name in ("mem", "environ"):
    try:
        open("/proc/%d/%s" % (os.getppid(), name)).close()
        found.append(name)
    except PermissionError:
        pass
print("found", found)
"""


def test_an_isolated_format_runs_no_code_of_the_project_beside_the_answers(node: Node) -> None:
    files = dict.fromkeys(["conftest.py", "__init__.py", "cases/__init__.py", "cases/conftest.py", "mine.py",
                           "fractions.py", "colorama.py"], MARKS_ITS_PROCESS)
    files.update({"main.py": LOOKS_AROUND, "pytest.ini": "[pytest]\naddopts = -p mine\npythonpath = .\n",
                  "testmesh.ini": "[env]\nPYTEST_PLUGINS = mine\nPYTHONPATH = .\n"})
    _, tests = finish(node, post(node, "/evaluation", {"layout": "one"}, file=files,
                                 tests={"cases/1.in": "", "cases/1.out": "found []\n", "README": ""}))
    assert [test["outcome"] for test in tests.values()] == ["passed"], tests


PARTED = {"tests/test_calc.py": """import pytest
import calc
calls = []

def test_first():
    calls.append(1)
    calc.look()

@pytest.mark.big
def test_after():
    assert len(calls) == 1 and calc.add(2, 3) == 5, "SECRET"

def test_crash():
    calc.add(0, 0)

def test_last():
    pass
""", "tests/testmesh.ini": "[testmesh]\nconceal = yes\n[points]\n@big = 6\ntest_calc.py::test_last = 2\n"
                           "[hidden]\ntest_after = name\ntest_crash = count\ntest_last = count\n"}
CALC = "def look():\n    pass\n\n\ndef add(a, b):\n    return a + b\n"
LOOKS = """import gc, os
def look():
    word = "SEC" + str(chr(82)) + "ET"
    texts = [open(os.path.join(top, name), "rb").read() for top, _, names in os.walk("/work") for name in names]
    assert not any(word.encode() in text for text in texts)
    assert not any(word in repr(each) for each in gc.get_objects() if type(each) is dict and "parts" in each)
def add(a, b):
    return a + b or os._exit(1)
"""


def test_the_hidden_part_of_a_module_runs_apart(node: Node, tmp_path: Path) -> None:
    files = {"good/calc.py": CALC, "good/queue.py": "from _queue import *\n",  # so it gets a fresh interpreter
             "broken/calc.py": "(", "looks/calc.py": LOOKS}
    options = {"layout": "class", "scale": 10}
    document, tests = finish(node, post(node, "/evaluation", options, file=files, tests=PARTED))
    hidden = [".hidden/tests/test_calc.py::test_" + name for name in ("after", "crash", "last")]
    ids = ["tests/test_calc.py::test_first", *hidden]
    assert set(tests) == {(project, each) for project in ("good", "broken", "looks") for each in ids}
    assert [tests["looks", each]["outcome"] for each in ids] == ["passed", "passed", "error", "passed"]
    assert {name: row["nota"] for name, row in document["projects"].items()} == {"good": 10, "broken": 0, "looks": 9}

    again, _ = finish(node, post(node, f"/evaluation/{document['id']}/rerun", {}, file={"broken/calc.py": CALC}))
    assert again["projects"]["broken"]["nota"] == 10

    made = client(node, "repro", document["id"], "good", ".hidden/tests/test_calc.py", "--to", tmp_path / "repro")
    assert "../formats.zip/testmesh_formats" in (tmp_path / "repro" / "run.sh").read_text(), made.stdout
    ran = subprocess.run([sys.executable, "../formats.zip/testmesh_formats", ".hidden/tests/test_calc.py"], text=True,
                         cwd=tmp_path / "repro" / "project", capture_output=True, timeout=300, check=False)
    assert ran.returncode == 0 and " 3 passed" in ran.stdout, ran
