"""A project that needs more than the nodes have gets their newest Python. Others get 3.15 only as a last resort."""
from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

WITHOUT = "3.11 3.14 3.12 3.9"
WITH = "3.11 3.15 3.14 3.12 3.9"


def requiring(specifier: str) -> dict[str, str]:
    return {"pyproject.toml": f'[project]\nname = "a"\nversion = "1"\nrequires-python = "{specifier}"\n'}


def workflow(version: str, command: str = "pytest") -> dict[str, str]:
    return {".github/workflows/ci.yml": "jobs:\n  test:\n    steps:\n"
            f"      - with: {{python-version: '{version}'}}\n      - run: {command}\n"}


def choose(root: Path, files: dict[str, str], pythons: str, flags: str = "") -> dict[str, Any]:
    write(root, {"test_a.py": "def test_it(): pass\n", **files})
    return describe(str(root), [*pythons.split(), "--as-author", *flags.split()])


@pytest.mark.parametrize("files, flags", [
    (requiring(">=3.15"), ""), ({**requiring(">=3.15"), ".python-version": "3.15\n"}, ""), (requiring("==3.15.*"), ""),
    (requiring(">=3.15"), "--as-of=2024-01-01"), (requiring(">=3.15"), "--prefer-python=3.15"),
    ({"pyproject.toml": '[tool.poetry.dependencies]\npython = "^3.15"\n'}, ""),
    ({"testmesh.ini": "python = >=3.15\n"}, ""), ({}, "--given --class-python=3.15")])
def test_a_range_above_all_nodes_gets_the_newest(tmp_path: Path, files: dict[str, str], flags: str) -> None:
    found = choose(tmp_path, files, WITHOUT, flags)
    assert (found["python"], found["is_python_unmet"], found["is_python_wish"]) == ("3.14", True, False)
    assert "3.15" in found["requires_python"] and not found["other_pythons"]
    found = choose(tmp_path, files, WITH, flags)
    assert (found["python"], found["is_python_unmet"]) == ("3.15", False)


@pytest.mark.parametrize("specifier, flags", [("<3.9", ""), ("==3.13.*", ""), (">=3.15", "--python=3.16")])
def test_other_unmet_demands_do_not(tmp_path: Path, specifier: str, flags: str) -> None:
    assert choose(tmp_path, requiring(specifier), WITHOUT, flags)["python"] is None


@pytest.mark.parametrize("command", ["pytest", "make test"])
def test_a_workflow_above_all_nodes_gets_the_newest(tmp_path: Path, command: str) -> None:
    files = workflow("3.15", command)
    found = choose(tmp_path, files, WITHOUT)
    assert (found["python"], found["note_codes"].count("other-python")) == ("3.14", 1)
    assert found["other_pythons"] == ["3.12", "3.11", "3.9"] and not found["is_python_unmet"]
    found = choose(tmp_path, files, WITH)
    assert found["python"] == "3.15" and "other-python" not in found["note_codes"]
    assert choose(tmp_path, {**files, **requiring("<3.13")}, WITHOUT)["python"] == "3.12"


@pytest.mark.parametrize("files, flags", [
    (requiring(">=3.12"), ""), (requiring(">=3.12"), "--as-of=2026-12-01"), ({"testmesh.ini": "python = >=3.12\n"}, ""),
    ({}, "--given --class-python=>=3.12")])
def test_an_open_range_prefers_older_versions(tmp_path: Path, files: dict[str, str], flags: str) -> None:
    assert choose(tmp_path, files, WITH, flags)["python"] == "3.14"
    assert choose(tmp_path, files, "3.11 3.16 3.15", flags)["python"] == "3.15"


def test_a_pin_and_the_default_still_count(tmp_path: Path) -> None:
    assert choose(tmp_path, requiring(">=3.12"), "3.15 3.14")["python"] == "3.15"
    assert choose(tmp_path, {**requiring(">=3.12"), ".python-version": "3.15\n"}, WITH)["python"] == "3.15"
