"""The build backend gives the metadata that a project computes, and uv the packages of its lock file."""
from __future__ import annotations

import os
import pathlib
import shutil
import subprocess
from typing import Any

import pytest
import zips
from node import PROGRAM, Node

pytestmark = pytest.mark.ci

UV = os.environ.get("TESTMESH_UV") or shutil.which("uv")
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
# This release of requests demands an idna before 3.
OVERRIDING = {"pyproject.toml": """[project]
name = "shop"
version = "1"
requires-python = ">=3.9"
dependencies = ["requests==2.25.1", "idna>=3.7"]

[dependency-groups]
dev = ["pytest"]

[tool.uv]
override-dependencies = ["idna==3.7"]
""", "test_a.py": "from importlib.metadata import version\n"
                  "def test():\n    assert (version('requests'), version('idna')) == ('2.25.1', '3.7')\n"}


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
                            "ZeroDivisionError: division by zero",
                        "the project could not be built, and its tests are run without the build: "
                        "ZeroDivisionError: division by zero"])}


@pytest.mark.harmless
def test_inspect_only_names_the_question(tmp_path: pathlib.Path) -> None:
    (tmp_path / "setup.py").write_text(SETUP % f"version=open({str(tmp_path / 'ran')!r}, 'w').name")
    (tmp_path / "test_a.py").write_text(VERSION % "1")
    words = " ".join(subprocess.check_output([PROGRAM, "inspect", tmp_path], text=True).split())
    assert "asks later the build backend, for the project's version" in words and not (tmp_path / "ran").exists()


def locked(folder: pathlib.Path, settings: str = "") -> dict[str, str]:
    if not UV:
        pytest.skip("needs uv")
    (folder / "pyproject.toml").write_text(OVERRIDING["pyproject.toml"] + settings)
    subprocess.run([UV, "lock", "-q", "--no-cache"], cwd=folder, check=True)
    return {**OVERRIDING, **{name: (folder / name).read_text() for name in ("pyproject.toml", "uv.lock")}}


@pytest.mark.soak
def test_uv_lock_is_installed_as_it_is(tmp_path: pathlib.Path) -> None:
    project = locked(tmp_path, 'dependency-metadata = [{name = "requests", requires-dist = ["idna"]}]\n')
    project["test_b.py"] = "from importlib.util import find_spec\ndef test():\n    assert not find_spec('urllib3')\n"
    with Node(tmp_path / "node", "--uv", UV, is_warm=True) as node:
        assert run(node, {"locked": project, "unlocked": OVERRIDING}, '{"strict": true}') == {
            "locked": (2, []), "unlocked": (1, [])}
