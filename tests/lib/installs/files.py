"""The files of projects and of their tests."""
from __future__ import annotations

import json

from .model import Line, Lines

PACKAGES = ("alder", "birch", "cedar", "daphne")  # each may need the later ones
LOCKS = ("poetry.lock", "Pipfile.lock", "uv.lock", "pylock.toml")
FORMS = ("requirements.txt", "requirements-dev.txt", "requirements/base.txt", "test-requirements.txt", "pyproject.toml",
         "dependency-groups", "setup.cfg", "setup.py", "Pipfile", "environment.yml", "testmesh.ini")

# The first test prints the versions. Each other test passes with every second release of its package.
TESTS = """import json, pytest, work

SEEN, ERRORS = {}, []
for use in work.USES:
    try:
        SEEN.update(use())
    except Exception as error:
        ERRORS.append(error)

def test_versions():
    print(json.dumps(SEEN))

def check(name):
    if ERRORS and name not in SEEN:
        raise ERRORS[0]
    if SEEN.get(name, 1) % 2 == 0:
        pytest.fail("an even version", pytrace=False)
""" + "".join(f"\ndef test_{name}():\n    check({name!r})\n" for name in PACKAGES)


def mark_for(versions: dict[str, int], imports: tuple[str, ...]) -> float:
    has_errors = not set(imports) <= set(versions)
    passed = [versions[name] % 2 if name in versions else not has_errors for name in PACKAGES]
    return 20 * (1 + sum(passed)) / (1 + len(PACKAGES))


def code(imports: tuple[str, ...], dynamic: tuple[str, ...]) -> str:
    """Returns code that loads the modules `imports`. It loads a module in `dynamic` with __import__()."""
    def load(name: str) -> str:
        return f"{name} = __import__({name!r})" if name in dynamic else f"import {name}"

    return ("".join(f"def use_{name}():\n    {load(name)}\n    return {name}.versions()\n\n" for name in imports)
            + f"USES = [dict{''.join(f', use_{name}' for name in imports)}]\n")


def suite(imports: tuple[str, ...] = (), dynamic: tuple[str, ...] = ()) -> dict[str, str]:
    """The tests never call their own functions that import packages, so only the student's imports can fail."""
    return {"test_work.py": f"{TESTS}\n{code(imports, dynamic)}"}


def rows(lines: Lines, prefix: str = "") -> str:
    return "".join(f"{prefix}{line}\n" for line in lines)


def list_files(form: str, lines: Lines) -> dict[str, str]:
    """Returns the files that state `lines` in that form. For a lock, all lines must be pins."""
    def project(listed: Lines) -> str:
        return f'[project]\nname = "homework"\nversion = "1"\ndependencies = {json.dumps(list(map(str, listed)))}\n'

    def table(listed: Lines) -> str:
        return "".join(f'{line.name} = "{str(line)[len(line.name):] or "*"}"\n' for line in listed)

    def locked(title: str, more: str = "") -> str:
        return "".join(f'[[{title}]]\nname = "{line.name}"\nversion = "{line.version}.0"\n{more}' for line in lines)

    quoted, names = json.dumps(list(map(str, lines))), tuple(Line(line.name) for line in lines)
    pins = {line.name: {"version": f"=={line.version}.0"} for line in lines}
    return {} if not lines else {
        "pyproject.toml": {form: project(lines)},
        "dependency-groups": {"pyproject.toml": f"[dependency-groups]\ntest = {quoted}\n"},
        "setup.cfg": {form: "[metadata]\nname = homework\n[options]\ninstall_requires =\n" + rows(lines, "    ")},
        "setup.py": {form: f"from setuptools import setup\nsetup(name='homework', install_requires={quoted})\n"},
        "Pipfile": {form: "[packages]\n" + table(lines)},
        "environment.yml": {form: "dependencies:\n  - pip\n  - pip:\n" + rows(lines, "    - ")},
        "testmesh.ini": {form: "[testmesh]\ndependencies =\n" + rows(lines, "    ")},
        "poetry.lock": {"pyproject.toml": "[tool.poetry.dependencies]\n" + table(names), form: locked("package")},
        "Pipfile.lock": {"Pipfile": "[packages]\n" + table(names), form: json.dumps({"default": pins})},
        "uv.lock": {"pyproject.toml": project(names),
                    form: "version = 1\n" + locked("package", 'source = { registry = "https://pypi.org/simple" }\n')},
        "pylock.toml": {form: 'lock-version = "1.0"\ncreated-by = "pip"\n' + locked("packages")},
    }.get(form, {form: rows(lines)})
