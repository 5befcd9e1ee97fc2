"""Which folder of an upload describe.py takes for the project."""
from __future__ import annotations

from pathlib import Path
from typing import Any

import describing
import pytest

TEST = "def test_a():\n    pass\n"
PYPROJECT = '[project]\nname = "shop"\nversion = "1"\ndependencies = ["six"]\n'
BACKEND = {"backend/pyproject.toml": PYPROJECT, "backend/app.py": "", "backend/tests/test_a.py": TEST}


def described(top: Path, files: dict[str, str], *args: str) -> dict[str, Any]:
    for name, text in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)
    found: dict[str, Any] = describing.describe(str(top), ["3.11.7", *args])
    return found


@pytest.mark.parametrize("beside, runs_there", [
    ({}, True),
    ({"scripts/a.py": "", "scripts/b.py": "", "run.py": ""}, True),
    ({"pyproject.toml": "[tool.ruff]\nline-length = 99\n", "setup.cfg": "[flake8]\n"}, True),
    ({"pyproject.toml": '[tool.uv.workspace]\nmembers = ["backend"]\n', "uv.lock": "version = 1\n"}, True),
    ({"docs/requirements.txt": "sphinx\n", "docs/conf.py": ""}, True),
    ({"pytest.ini": "[pytest]\n"}, False),
    ({"conftest.py": ""}, False),
])
def test_the_packages_are_those_of_the_backend(tmp_path: Path, beside: dict[str, str], runs_there: bool) -> None:
    found = described(tmp_path, {**BACKEND, **beside})
    assert found["requirements"]["text"] == "six\n"
    assert found["run"]["home"] == {"folder": "backend", "runs_there": runs_there, "outside": []}
    assert found["candidates"] == ["backend/tests/test_a.py"]


@pytest.mark.parametrize("files", [
    {"calc.py": "", "test_calc.py": TEST, "docs/requirements.txt": "sphinx\n", "docs/conf.py": ""},
    {"calc.py": "", "tests/requirements.txt": "six\n", "tests/test_a.py": TEST},
    {"calc.py": "", "test_calc.py": TEST, "demo/requirements.txt": "six\n", "demo/test_a.py": TEST},
    {**BACKEND, "requirements.txt": "idna\n"},
    {**BACKEND, "testmesh.ini": "[testmesh]\ndependencies = idna\n"},
])
def test_the_top_stays_the_project(tmp_path: Path, files: dict[str, str]) -> None:
    assert "home" not in (described(tmp_path, files)["run"] or {})


def test_lists_that_are_not_read_are_named(tmp_path: Path) -> None:
    notes = described(tmp_path / "a", {**BACKEND, "requirements.txt": "idna\n", "run.py": ""})["notes"]
    assert any("listed in backend/ were not installed" in note for note in notes)
    files = {"backend/requirements.txt": "six\n", "backend/test_a.py": TEST,
             "requirements.txt": "-r backend/requirements.txt\n"}
    assert described(tmp_path / "b", files)["notes"] == []


def test_tests_outside_run_from_the_top(tmp_path: Path) -> None:
    found = described(tmp_path, {**BACKEND, "e2e/test_b.py": TEST, "backend/b.py": ""})
    assert found["candidates"] == ["backend/tests/test_a.py", "e2e/test_b.py"] and not found["simple"]
    assert found["notes"][1].endswith("run from the top folder: e2e/test_b.py")


def test_no_note_names_an_instructors_tests(tmp_path: Path) -> None:
    found = described(tmp_path, {**BACKEND, "tests/test_hidden.py": TEST}, "--given")
    assert found["requirements"]["text"] == "six\n" and "test_hidden" not in str(found["notes"])


def test_a_backend_without_tests_gives_only_its_packages(tmp_path: Path) -> None:
    found = described(tmp_path, {"backend/requirements.txt": "six\n", "backend/app.py": "", "tests.py": TEST})
    assert (found["requirements"]["text"], found["run"]["tests"]) == ("six\n", ["tests.py"])
    assert not found["run"]["home"]["runs_there"]


def test_files_above_the_backend_are_read_but_none_above_the_upload(tmp_path: Path) -> None:
    (tmp_path / "secret.txt").write_text("idna\n")
    found = described(tmp_path / "upload", {
        "backend/requirements.txt": "-r ../lists/base.txt\n-r ../../secret.txt\n", "lists/base.txt": "six\n",
        "backend/test_a.py": TEST, "testmesh.ini": "[env]\nMODE = test\n"})
    assert (found["requirements"]["text"], found["run"]["env"]) == ("six\n", {"MODE": "test"})


def test_a_folder_with_the_name_of_a_build_file_is_not_read(tmp_path: Path) -> None:
    folders = {f"{name}/a.txt": "" for name in ("setup.py", "setup.cfg", "pyproject.toml", "tox.ini")}
    found = described(tmp_path, {**folders, "requirements.txt": "six\n", "test_a.py": TEST})
    assert found["requirements"]["text"] == "six\n" and found["candidates"] == ["test_a.py"]
