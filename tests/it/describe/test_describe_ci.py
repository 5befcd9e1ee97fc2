"""A GitHub workflow adds packages and a Python, and its command is only quoted. tests_require may be out of date."""
from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

FLAGS = "3.11 3.13 3.12 3.9 --recipes --as-author --fitting"
TEST = "import six\ndef test_it(mocker): pass\n"
FILES = {"tests/test_a.py": TEST, "lab/test_b.py": TEST,
         "pyproject.toml": '[project]\nname = "shop"\nversion = "1"\ndependencies = ["six"]\n'
                           '[project.optional-dependencies]\nfast = ["ujson"]\ntest = ["pytest"]\n'}


def with_job(root: Path, *steps: str, job: str = "", flags: str = FLAGS) -> dict[str, Any]:
    text = "jobs:\n  test:\n" + job + "    steps:\n" + "".join(f"      - {step}\n" for step in steps)
    write(root, {**FILES, ".github/workflows/ci.yml": text})
    return describe(str(root), flags.split())


def longest(found: dict[str, Any]) -> list[str]:
    return str((found["grouped"] or found["full"] or found["requirements"])["text"]).split()


@pytest.mark.parametrize("flags, added", [(FLAGS, ["pytest-mock>=3"]), (FLAGS.replace("--fitting", ""), []),
                                          (FLAGS.replace("--as-author", "--given"), [])])
def test_needed_packages_are_added(tmp_path: Path, flags: str, added: list[str]) -> None:
    install = "run: python -m pip install -U pip flake8 'pytest-mock>=3' six==1.0 -r other.txt . ${{ matrix.django }}"
    assert longest(with_job(tmp_path, install, "run: pytest", flags=flags)) == ["pytest", *added, "six"]


@pytest.mark.parametrize("version, job, wanted", [
    ("'3.12'", "", "3.12"), ("'3.10'", "", "3.11"), ("3.x", "", "3.11"), ("'3.20'", "", "3.11"),
    ("${{ matrix.py }}", "    strategy: {matrix: {py: ['3.13', '3.12']}}\n", "3.12"),
    ("${{ matrix.py }}", "    strategy: {matrix: {py: ['3.13'], include: [{py: 3.9}]}}\n", "3.11")])
def test_the_oldest_python_is_preferred_if_all_are_newer(tmp_path: Path, version: str, job: str, wanted: str) -> None:
    found = with_job(tmp_path, f"with:\n          python-version: {version}", "run: pytest", job=job)
    assert found["python"] == wanted and len(found["other_pythons"]) == 3
    assert ("--python" in str(found["notes"])) == (wanted != "3.11")


@pytest.mark.parametrize("steps, options", [
    (["run: pytest tests -m 'not slow' --cov shop -q"], "--path tests -m 'not slow'"),
    (["run: pip install -e '.[test,fast]'", "run: coverage run -m pytest"], "--extra fast"),
    (["run: uv sync --all-extras", "run: uv run pytest -k fast"], "--extra fast -k fast"),
    (["run: pytest . --doctest-modules --doctest-glob '*.md' -v"],
     "--env 'PYTEST_ADDOPTS=--doctest-modules --doctest-glob=*.md'"),
    (["run: pytest -k fast --ignore lab"], "-k fast --env PYTEST_ADDOPTS=--ignore=lab"),
    (["run: pytest --pyargs shop"], "--env 'PYTEST_ADDOPTS=--pyargs shop'"),
    (["run: cd lab && python -m pytest"], "--path lab"),
    (["{run: pytest test_a.py, working-directory: tests}"], "--path tests/test_a.py"),
    (["run: pip install .[test]", "run: pytest -v tests lab/ --junitxml out.xml"], None), (["run: pytest ."], None)])
def test_the_command_is_quoted_and_not_followed(tmp_path: Path, steps: list[str], options: str | None) -> None:
    found = with_job(tmp_path, *steps)
    assert found["candidates"] == ["lab/test_b.py", "tests/test_a.py"] and "ujson" not in longest(found)
    assert [note.partition("the closest options are ")[2] for note in found["notes"]] == ([options] if options else [])


@pytest.mark.parametrize("listed, wanted", [("pytest\n", ["pytest", "pytest-mock", "six"]),
                                            ("", ["pytest-mock", "pytest-pep8", "six", "sphinx"])])
def test_tests_require_is_for_developers_if_another_list_has_pytest(tmp_path: Path, listed: str,
                                                                    wanted: list[str]) -> None:
    setup = \
        "from setuptools import setup\nsetup(name='a', tests_require=['pytest-pep8', 'pytest-mock', 'six', 'sphinx'])\n"
    write(tmp_path, {"setup.py": setup, "requirements.txt": listed, "test_a.py": TEST})
    assert sorted(longest(describe(str(tmp_path), FLAGS.split()))) == wanted
