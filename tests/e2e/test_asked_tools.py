"""The build backend gives the metadata that a project computes, and uv the packages of its lock file."""
from __future__ import annotations

import pathlib
from typing import Any

import pytest
import zips
from node import Node

pytestmark = pytest.mark.ci

DYNAMIC = '[build-system]\nrequires = %s\nbuild-backend = "%s"\n[project]\nname = "shop"\ndynamic = ["version"]\n'
VERSION = "from importlib.metadata import version\ndef test():\n    assert version('shop') == '%s'\n"
SETUP = "from setuptools import setup\nsetup(name='shop', py_modules=[], %s)\n"
PROJECTS = {
    "computed": {"setup.py": SETUP % "version='1', install_requires=open('run.list').read().split()",
                 "run.list": "inflection\n", "test_a.py": "def test():\n    import inflection\n"},
    "attribute": {"pyproject.toml": DYNAMIC % (["setuptools>=64"], "setuptools.build_meta") +
                  '[tool.setuptools.dynamic]\nversion = {attr = "shop.__version__"}\n',
                  "src/shop/__init__.py": "__version__ = '2.4.1'\n", "tests/test_a.py": VERSION % "2.4.1"},
    "history": {"setup.py": SETUP % "use_scm_version=True, setup_requires=['setuptools_scm']",
                "test_a.py": VERSION % "0.1.dev0"},
    "failing": {"setup.py": SETUP % "version=1 / 0", "test_a.py": VERSION % "0"},
}


def run(node: Node, projects: dict[str, dict[str, str]], options: str = "{}") -> dict[str, Any]:
    """Returns the number of passed tests and the notes of each project."""
    files = {f"{name}/{path}": text for name, project in projects.items() for path, text in project.items()}
    evaluation = node.submit(zips.of_files(files), fields=[("options", None, None, options.encode())])
    return {name: (row["passed"], row["notes"]) for name, row in node.wait_done(evaluation)["projects"].items()}


def test_the_backend_gives_the_metadata(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        assert run(node, PROJECTS) == {
            "computed": (1, []), "attribute": (1, []),
            "history": (1, ["the project's version comes from its git history, which the tests do not get; "
                            "0.1.dev0 is used"]),
            "failing": (1, ["the build backend did not give the project's version, so the version is 0: "
                            "ZeroDivisionError: division by zero"])}
