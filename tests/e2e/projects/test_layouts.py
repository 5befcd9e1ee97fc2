"""Projects run as they do by hand: from the folder that holds them, and importable in every child process."""
from __future__ import annotations

from typing import Any

import pytest
import zips
from node import Node

pytestmark = pytest.mark.ci

CHILDREN = """
import os
import subprocess
import sys


def ask(code, *flags, **how):
    return subprocess.check_output([sys.executable, *flags, "-c", code], cwd="/", text=True, **how).strip()


def test_own_pythonpath():
    assert ask("import kettle; print(kettle.LITRES)", env={**os.environ, "PYTHONPATH": "/nowhere"}) == "2"


def test_no_variables():
    assert ask("import importlib.metadata, kettle; print(importlib.metadata.version('kettle'))", env={}) == "1.5"


def test_isolated_and_nothing_is_shadowed():
    assert ask("import colorsys, iniconfig, kettle; print(kettle.LITRES)", "-I") == "2"
"""
PYPROJECT = '[project]\nname = "kettle"\nversion = "1.5"\n'
FLIT = 'description = "x"\n[build-system]\nrequires = ["flit_core>=3.4"]\nbuild-backend = "flit_core.buildapi"\n'
PRICES = """
import pathlib


def test_prices(tea):
    assert pathlib.Path("../data/prices.csv").read_text() == tea


def test_settings(pytestconfig):
    assert pytestconfig.getini("xfail_strict")
"""
BACKEND = {"backend/pyproject.toml": PYPROJECT + "[tool.pytest.ini_options]\nxfail_strict = true\n",
           "backend/tests/conftest.py": "import pytest\n\n@pytest.fixture\ndef tea():\n    return 'tea'\n",
           "backend/tests/test_prices.py": PRICES, "backend/tests/test_more.py": zips.passing(1),
           "data/prices.csv": "tea", "frontend/index.js": ""}
CHECK = "def test_by_hand():\n    assert 1\n"
OUTSIDE = "import os\n\ndef test_from_the_top():\n    assert os.path.isdir('backend')\n"


def run(node: Node, files: dict[str, str], options: bytes = b"{}") -> tuple[dict[str, Any], dict[str, str]]:
    """The only project, and the outcome of each test."""
    document = node.wait_done(node.submit(zips.of_files(files), fields=[("options", None, None, options)]))
    (project,) = document["projects"].values()
    return project, {row["test"]: row["outcome"] for row in node.tests(document["id"])}


@pytest.mark.parametrize("files", [
    {"pyproject.toml": PYPROJECT, "src/kettle/__init__.py": "LITRES = 2", "tests/test_child.py": CHILDREN,
     "src/colorsys.py": "import os; 'PYTEST_CURRENT_TEST' in os.environ and os._exit(7)",
     "src/sitecustomize.py": "import sys; sys.flags.isolated and print('student')"},
    {"kettle.egg-info/PKG-INFO": "Name: kettle\nVersion: 1.5\n", "pyproject.toml": PYPROJECT,
     "kettle.py": "LITRES = 2", "tests/test_child.py": CHILDREN},
    {"bäck end/pyproject.toml": PYPROJECT + FLIT, "bäck end/testmesh.ini": "[testmesh]\ninstall = editable\n",
     "bäck end/src/kettle/__init__.py": "LITRES = 2", "bäck end/tests/test_child.py": CHILDREN, "release.py": ""},
], ids=["src", "sdist", "built-in-a-folder"])
def test_every_child_process_finds_the_project(node: Node, files: dict[str, str]) -> None:
    project, tests = run(node, files)
    assert list(tests.values()) == ["passed"] * 3, project
    assert not any("built" in note for note in project.get("notes", [])), project


@pytest.mark.parametrize("options", [b"{}", b'{"strict": true}', b'{"pytest_args": ["--color=no"]}'])
def test_a_backend_runs_in_its_folder_and_other_tests_from_the_top(node: Node, options: bytes) -> None:
    project, tests = run(node, {**BACKEND, "e2e/test_top.py": OUTSIDE, "scripts/check.py": CHECK},
                         options)
    assert tests == dict.fromkeys([
        "backend/tests/test_more.py::test_0", "backend/tests/test_prices.py::test_prices",
        "backend/tests/test_prices.py::test_settings", "e2e/test_top.py::test_from_the_top"], "passed"), project
    assert not project.get("fault") and project["outcome"] == "passed", project
    if b"pytest_args" not in options:  # a command line chooses its files itself
        assert any("scripts/check.py" in note for note in project["notes"]), project


@pytest.mark.parametrize("conftest, passed", [("raise ValueError", 0), ("", 2)])
def test_a_broken_backend_hides_no_test_outside(node: Node, conftest: str, passed: int) -> None:
    files = {**BACKEND, "backend/tests/conftest.py": conftest, "e2e/test_top.py": OUTSIDE}
    project, tests = run(node, files)
    assert tests.pop("e2e/test_top.py::test_from_the_top") == "passed", project
    assert list(tests.values()).count("passed") == passed and "error" in tests.values(), project


def test_data_stays_beside_the_only_folder_with_python(node: Node) -> None:
    project, tests = run(node, BACKEND)
    assert list(tests.values()) == ["passed"] * 3, project
