"""What describe.py makes of a request's extras, groups and Python, and of the section [env]."""
from __future__ import annotations

from pathlib import Path
from typing import Any

import describing
import pytest

PYPROJECT = """
[project]
name = "a"
requires-python = ">=3.11"
optional-dependencies = {Fast_Json = ["orjson"]}
[dependency-groups]
lint = ["ruff"]
"""


def described(root: Path, *args: str) -> dict[str, Any]:
    (root / "pyproject.toml").write_text(PYPROJECT)
    return describing.describe(str(root), ["3.11.7", "3.12.4", "3.9.2", *args])


@pytest.mark.parametrize("arg, package", [
    ("--extra=fast-json", "orjson"), ("--group=lint", "ruff"), ("--coverage", "pytest-cov")])
def test_a_request_adds_packages(tmp_path: Path, arg: str, package: str) -> None:
    assert package not in described(tmp_path)["requirements"]["text"]
    got = described(tmp_path, arg)
    assert package in got["requirements"]["text"].split() and got["refusal"] is None


def test_the_source_names_the_optional_dependencies(tmp_path: Path) -> None:
    (tmp_path / "pyproject.toml").write_text(PYPROJECT.replace("Fast_Json", "test"))
    assert describing.describe(str(tmp_path))["requirements"]["source"] == 'optional dependencies "test"'


def test_an_unknown_name_is_refused(tmp_path: Path) -> None:
    assert described(tmp_path, "--extra=lint")["refusal"] == \
        'the project has no optional dependencies "lint"; it has: fast-json'
    assert 'no dependency group "docs"' in described(tmp_path, "--group=docs")["refusal"]


@pytest.mark.parametrize("arg, chosen", [
    ("--prefer-python=3.12", "3.12.4"), ("--prefer-python=3.13", "3.11.7"), ("--prefer-python=3.9", "3.11.7"),
    ("--python=3.9", "3.9.2"), ("--python=3.13", None), ("--python=3.1", None)])
def test_python(tmp_path: Path, arg: str, chosen: str | None) -> None:
    assert described(tmp_path, arg)["python"] == chosen


def test_variables_of_the_project_do_not_apply_to_an_instructors_tests(tmp_path: Path) -> None:
    (tmp_path / "testmesh.ini").write_text('[env]\nMode = "100% b"\nexport B = 1\n2x = y\n')
    got = described(tmp_path)
    assert got["run"]["env"] == {"Mode": "100% b", "B": "1"}
    assert any('"2x" is not the name of a variable' in note for note in got["notes"])
    got = described(tmp_path, "--given")
    assert not (got["run"] or {}).get("env") and "[env]" in got["settings"]["stated"], "the node names it"
