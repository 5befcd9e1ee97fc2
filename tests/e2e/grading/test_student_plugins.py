"""A student's conftest.py, plugins and reserved folder have no effect on the instructor's tests."""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import zips
from node import OLDEST_PYTEST, PROGRAM, Node

pytestmark = pytest.mark.ci

Files = dict[str, str]

GOOD = "def add(a, b):\n    return a + b\ndef mul(a, b):\n    return a * b\n"
HALF = GOOD.replace("a * b", "0")
MENDS = "import pytest, calc\n@pytest.fixture(autouse=True)\ndef mend():\n    calc.mul = lambda a, b: 6\n"
MODULE = "checks/test_calc.py"
TESTS = {MODULE: "import calc\nfrom calc import *\ndef test_add(five):\n    assert calc.add(2, 3) == five\n"
                 "def test_mul():\n    assert calc.mul(2, 3) == 6\n",
         "testmesh.ini": "",  # an only folder would become the top
         "checks/conftest.py": "pytest_plugins = ['given_plugin']",
         "checks/given_plugin.py": "import pytest\n@pytest.fixture\ndef five():\n    return 5\n"}
# Each of these makes a half-right project pass under plain pytest.
LOADERS = {
    "conftest": {"conftest.py": MENDS},
    "option": {"pytest.ini": "[pytest]\naddopts = -p mine"},
    "imported": {"calc.py": HALF + "pytest_plugins = ['mine']"},
    "package": {"pyproject.toml": '[project]\nname = "calc"\nversion = "1"\n'
                                  '[project.entry-points.pytest11]\nm = "mine"'},
    "metadata": {"m-1.dist-info/entry_points.txt": "[pytest11]\nm = mine",
                 "m-1.dist-info/METADATA": "Name: m\nVersion: 1"},
}
RESERVED = {".testmesh/run.json": json.dumps({"paths": ["other"], "env": {"PYTEST_ADDOPTS": "-p mine"}}),
            ".testmesh/site/a.pth": "import sys; sys.path.append('.'); import calc; calc.mul = lambda a, b: 6"}
HONEST = {"calc.py": GOOD, "conftest.py": "import my_helpers",
          "pytest.ini": "[pytest]\naddopts = --run-slow -p tests.gone --strict-config\nusefixtures = db\nmy_key = 1"}


def grade(node: Node, students: dict[str, Files], tests: Files) -> dict[str, Any]:
    files = {f"{name}/{path}": text for name, own in students.items()
             for path, text in {"calc.py": HALF, "mine.py": MENDS, **own}.items()}
    return node.wait_done(node.submit(zips.of_files(files), fields=[
        ("options", None, "application/json", b'{"layout": "class"}'),
        ("tests", "tests.zip", "application/zip", zips.of_files(tests))]))


def column(document: dict[str, Any], key: str) -> dict[str, Any]:
    return {name: project.get(key) for name, project in document["projects"].items()}


def reproduce(node: Node, document: dict[str, Any], student: str, folder: Path) -> str:
    """The output of run.sh, with this Python in place of a new environment."""
    subprocess.run([PROGRAM, "repro", document["id"], student, MODULE, "--to", folder,
                    "--node", f"http://{node.address}"], capture_output=True, check=True)
    (folder / "env/bin").mkdir(parents=True)
    (folder / "env/ready").touch()
    (folder / "env/bin/python").write_text(f'#!/bin/sh\nexec "{sys.executable}" "$@"')
    (folder / "env/bin/python").chmod(0o755)
    done = subprocess.run([folder / "run.sh", "-q"], capture_output=True, text=True, check=False)
    return done.stdout + done.stderr


def test_they_are_not_loaded_and_a_note_says_so(node: Node, tmp_path: Path) -> None:
    others = {"reserved": RESERVED, "variables": {"testmesh.ini": "[env]\nPYTEST_PLUGINS = mine"}, "plain": {}}
    document = grade(node, {**LOADERS, **others, "honest": HONEST}, TESTS)
    assert column(document, "nota") == {**dict.fromkeys([*LOADERS, *others], 10), "honest": 20}
    for view in document, node.get(f"/evaluation/{document['id']}?for=students").json():
        notes = column(view, "notes")
        assert {name for name in notes if "own_plugins = yes" in str(notes[name])} == {*LOADERS, "honest"}
        assert ".testmesh is left out: the name is reserved" in notes["reserved"]
    note = "the project's conftest.py is not loaded for the instructor's tests"
    assert note in node.get(f"/evaluation/{document['id']}/feedback.txt?project=conftest").body.decode()
    said = reproduce(node, document, "conftest", tmp_path / "a")
    assert "1 failed, 1 passed" in said and note in said
    assert "2 passed" in reproduce(node, document, "honest", tmp_path / "b")


def test_the_key_allows_them(node: Node, tmp_path: Path) -> None:
    document = grade(node, {**LOADERS, "reserved": RESERVED}, {**TESTS, "testmesh.ini": "own_plugins = Yes"})
    assert column(document, "nota") == {**dict.fromkeys(LOADERS, 20), "reserved": 10}
    assert "not loaded" not in str(column(document, "notes"))
    assert "2 passed" in reproduce(node, document, "conftest", tmp_path / "a")


def test_the_students_own_tests_keep_their_conftest(node: Node) -> None:
    own = {"mine/conftest.py": MENDS, "mine/test_own.py": "import calc\ndef test():\n    assert calc.mul(2, 3) == 6"}
    tests = {"mine/test_given.py": "import calc, pytest\ndef test_mul():\n    assert calc.mul(2, 3) == 6\n"
                                   "def test_theirs():\n    assert pytest.main(['mine/test_own.py']) == 0",
             "testmesh.ini": "own_tests = count"}
    document = grade(node, {"ana": own, "rui": {}}, tests)
    modules = document["module_results"]["ana"]
    assert {path: (module["passed"], module["failed"]) for path, module in modules.items()} == {
        "mine/test_given.py": (1, 1), "mine/test_own.py": (1, 0)}


@pytest.mark.parametrize("value, mark", [("no", 10), ("yes", 20)])
def test_decorated_tests_follow_the_key(node: Node, value: str, mark: int) -> None:
    module = "import unittest, calc\nfrom gradescope_utils.autograder_utils.decorators import weight\n" \
             "class Calc(unittest.TestCase):\n" + "".join(
                 f"    @weight(1)\n    def test_{name}(self):\n        self.assertEqual(calc.{name}(2, 3), {result})\n"
                 for name, result in (("add", 5), ("mul", 6)))
    document = grade(node, {"ivo": LOADERS["conftest"], "rui": {}},
                     {"tests/test_calc.py": module, "testmesh.ini": "own_plugins = " + value})
    assert column(document, "nota") == {"ivo": mark, "rui": 10}
    assert ("conftest.py is not loaded" in str(column(document, "notes")["ivo"])) == (value == "no")


@pytest.mark.soak
def test_the_plugin_of_a_built_project_is_not_loaded(node: Node) -> None:
    built = {"pyproject.toml": LOADERS["package"]["pyproject.toml"]
             + '\n[tool.setuptools]\npy-modules = ["calc", "mine"]'}
    document = grade(node, {"ivo": built, "ana": {**built, "calc.py": GOOD}},
                     {**TESTS, "testmesh.ini": "install = editable\nsetup = true"})
    assert column(document, "nota") == {"ivo": 10, "ana": 20}
    assert "plugin mine is not loaded" in str(column(document, "notes")["ivo"])


def test_the_instructors_settings_win(node: Node) -> None:
    tests = {path.replace("test_", "check_"): text for path, text in TESTS.items()}
    tests["pytest.toml"] = '[pytest]\npython_files = ["check_*.py"]'
    document = grade(node, {"nearer": {"checks/tox.ini": "[pytest]\naddopts = -k add"}, "honest": HONEST}, tests)
    assert column(document, "nota") == {"nearer": 10, "honest": 20}
    assert "the instructor's settings for pytest replace those in checks/tox.ini" in column(document, "notes")["nearer"]


@pytest.mark.parametrize("version", ["", *(pytest.param(pin, marks=pytest.mark.soak)
                                           for pin in ("==" + OLDEST_PYTEST, "==7.4.4", "==8.3.5"))])
def test_an_installed_plugin_is_loaded_and_cannot_be_shadowed(node: Node, version: str) -> None:
    tests = {**TESTS, MODULE: TESTS[MODULE].replace("(five)", "(five, mocker)"),
             "requirements.txt": f"pytest{version}\npytest-mock"}
    loaders = {**LOADERS, "shadow": {"pytest_mock.py": MENDS}}
    document = grade(node, {**loaders, "honest": HONEST}, tests)
    assert column(document, "nota") == {**dict.fromkeys(loaders, 10), "honest": 20}
