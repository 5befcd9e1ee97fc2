"""Reads the packages and variables that a project declares, and compares them with those of this machine.

The result helps to decide whether the mesh should install the project's packages itself (detect mode), and serves a
note on missing packages. It is a rough version of the node's detection (runner/describe/), and never decides what is
installed. `top` is always the project's folder.
"""

from __future__ import annotations

import configparser
import contextlib
import importlib.metadata
import os
import re
from pathlib import Path
from typing import Any, Iterator

import pytest
from packaging.requirements import Requirement  # a dependency of pytest, so it is installed

from testmesh.plugin import ini, tree
from testmesh.plugin.layout import find_top, path_dependencies, read_toml, table
from testmesh.plugin.mode import Additions, normalise
from testmesh.plugin.paths import relative

GROUPS = ("test", "tests", "testing", "dev")
BASE_REQUIREMENTS = ("requirements.txt", "requirements/base.txt")
TEST_REQUIREMENTS = [form.format(group) for group in GROUPS for form in (
    "requirements-{}.txt", "requirements_{}.txt", "{}-requirements.txt", "requirements/{}.txt", "{}/requirements.txt")]
INSTALL_REQUIRES = re.compile(r"""install_requires\s*=\s*\[((?:"[^"]*"|'[^']*'|[\s,]|#.*\n)*)""")
DEPENDENCY_FILE = re.compile(
    r"(?i)requirement.*\.(txt|in)$|(^|/)((pyproject|pylock|tox|hatch)\.toml|setup\.(py|cfg)|Pipfile"
    r"|(tox|testmesh)\.ini|(uv|poetry|pdm|Pipfile)\.lock|environment\.ya?ml|manage\.py)$")
# Example files for .env, the jobs of CI systems, the settings of tox and Django's manage.py.
SETS_VARIABLES = re.compile(r"(?i)(^|/)(\.?env[._-][^/]+(?<!\.py)|[^/]+\.env|\.github/workflows/.*|\.gitlab-ci\.yml"
                            r"|tox\.(ini|toml)|pyproject\.toml|manage\.py)$")
SERVICE_VARIABLES = ("DATABASE_URL", "REDIS_URL", "PGHOST", "PGPORT", "PGUSER", "PGPASSWORD", "PGDATABASE")
# Linters, formatters and type checkers, with their plugins and stubs. Their absence explains no error of pytest.
CHECKERS = re.compile(
    r"(flake8|pylint|pre-commit)(-.+)?|types-.+|.+-stubs|autoflake|autopep8|bandit|basedpyright|black|codespell|djlint|"
    r"doc8|docformatter|interrogate|isort|mccabe|mypy|pep8|pep8-naming|prek|pycodestyle|pydocstyle|pyflakes|"
    r"pyre-check|pyrefly|pyright|pytype|pyupgrade|ruff|ty|vulture|yamllint|yapf")


def read_text(path: Path) -> str:
    try:
        return ini.decode(path.read_bytes())
    except (OSError, ValueError):
        return ""


def find_settings_folder(config: pytest.Config) -> Path:
    """Returns the folder whose testmesh.ini applies in mirror mode: the nearest one at or above pytest's working
    folder, or else the project's folder."""
    here = config.invocation_params.dir
    top = find_top(config.rootpath, here)
    start = here if here.is_relative_to(top) else config.rootpath
    return next(folder for folder in (start, *start.parents) if folder == top or (folder / "testmesh.ini").is_file())


def read_settings(top: Path, section: str) -> dict[str, str]:
    return ini.read_section(read_text(top / "testmesh.ini"), section)


def read_requirements(paths: list[Path]) -> Iterator[str]:
    for path in paths:  # included files are appended during the loop
        for line in read_text(path).splitlines():
            included = re.match(r"\s*(?:-r|--requirement)[ =]*([^#]+)", line)
            if not included:
                yield line
            elif (other := Path(os.path.normpath(path.parent / ini.unquote(included[1])))) not in paths:
                paths.append(other)


def first_group(*tables: dict[str, Any]) -> Any:
    return next((groups[name] for name in GROUPS for groups in tables if name in groups), None)


def requirements(top: Path) -> Iterator[str]:
    """Yields the requirements for tests from the usual files. Some lines may be comments, options or invalid."""
    settings = read_settings(top, "testmesh")
    if "requirements" in settings or "dependencies" in settings:
        yield from settings.get("dependencies", "").splitlines()
        for line in map(ini.without_comment, settings.get("requirements", "").splitlines()):
            paths = [top / ini.unquote(word) for word in (line, *re.split(r"[,\s]+", line))]
            yield from read_requirements(paths) if any(map(os.path.isfile, paths)) else [line]
        return
    for names in (BASE_REQUIREMENTS, TEST_REQUIREMENTS):
        yield from read_requirements([top / name for name in names if os.path.isfile(top / name)][:1])
    toml = read_toml(top / "pyproject.toml")
    for items in (table(toml, "project").get("dependencies"),
                  first_group(table(toml, "dependency-groups"), table(toml, "project", "optional-dependencies"))):
        yield from map(str, items if isinstance(items, list) else ())
    poetry, pipfile = table(toml, "tool", "poetry"), read_toml(top / "Pipfile")
    for rows in (table(poetry, "dependencies"), table(first_group(table(poetry, "group")), "dependencies"),
                 table(poetry, "dev-dependencies"), table(pipfile, "packages"), table(pipfile, "dev-packages")):
        yield from (name for name, row in rows.items()  # other keys make a package optional or conditional
                    if name != "python" and not isinstance(row, list) and set(table(row)) <= {"version", "extras"})
    with contextlib.suppress(configparser.Error):
        parser = configparser.RawConfigParser()
        parser.read_string(read_text(top / "setup.cfg"))
        yield from parser.get("options", "install_requires").splitlines()
    for items in INSTALL_REQUIRES.findall(read_text(top / "setup.py")):
        yield from (item for _, item in re.findall(r"""#.*|(["'])(.*?)\1""", items))


def is_installed(name: str) -> bool:
    return any(importlib.metadata.distributions(name=normalise(name).replace("-", "_")))


def installed_names() -> frozenset[str]:
    return frozenset(normalise(package.metadata["Name"] or "") for package in importlib.metadata.distributions())


def absent_packages(top: Path) -> list[str]:
    """Returns the names of the declared packages that are not installed here, except CHECKERS."""
    names = set()
    for line in requirements(top):
        with contextlib.suppress(ValueError, KeyError):  # an invalid line or marker is skipped
            wanted = Requirement(ini.unquote(re.split(r"\s(#|--|\\)", line)[0]))
            if not wanted.marker or wanted.marker.evaluate({"extra": ""}):
                names.add(normalise(wanted.name))
    return sorted(name for name in names if not CHECKERS.fullmatch(name) and not is_installed(name))


def is_built_only_on_mesh(top: Path) -> bool:
    toml = read_toml(top / "pyproject.toml")
    stated = re.search(r"""\bname\s*=\s*["']?([\w.-]+)""", read_text(top / "setup.cfg") + read_text(top / "setup.py"))
    name = table(toml, "project").get("name") or table(toml, "tool", "poetry").get("name") or (stated and stated[1])
    return ("build-system" in toml or (top / "setup.py").exists()) and not is_installed(str(name or top.name))


def estimate_additions(top: Path, names_service: bool) -> Additions:
    """Estimates what the mesh would install, build or set in detect mode. `names_service`: --mesh-service is given."""
    folders = [top, *(path for path in path_dependencies(top) if path.is_dir() and not path.is_relative_to(top))]
    files = [relative(folder / name, top) for folder in folders
             for name, (status, _) in tree.list_files(str(folder)).items() if status is not tree.Status.IGNORED]

    def text_of(pattern: re.Pattern[str]) -> str:
        return "\n".join(read_text(top / name) for name in files if pattern.search(name))

    settings = read_settings(top, "testmesh")
    variables = set(re.findall(r"""\b([A-Z][A-Z0-9_]+)(?:\s*[=:]|["'],)""", text_of(SETS_VARIABLES)))
    if names_service or re.search("(?i)postgres|redis", settings.get("services", "")):
        variables.update(SERVICE_VARIABLES)
    modules = {part for name in files if name.endswith((".py", ".pyx", ".pyi", ".c"))
               for part in name.rpartition(".")[0].split("/")}
    return Additions(absent_packages(top), normalise(text_of(DEPENDENCY_FILE)), frozenset(modules),
                     bool(settings.get("setup")) or is_built_only_on_mesh(top),
                     frozenset(variables - set(os.environ)))
