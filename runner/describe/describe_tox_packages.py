"""Builds the requirement list of the chosen tox environment, which describe.py uses in place of the detected lists.

The environment selects the packages. The project's lock file or pinned requirements constrain their versions.
"""
import contextlib
import re
from typing import Dict, Iterator, List, Tuple

from describe_request import extras_of, groups_of
from describe_groups import uv_default_groups
from describe_locks import read_lock_pins, pylock_lines, uv_pins
from describe_project import INPUT_ERRORS, Project, normalise, strings
from describe_reader import read_lines
from describe_requirements import TEST_GROUPS, ListBuilder, PackageList, from_requirements_files, own_dependencies
from describe_tools import from_poetry
from describe_tox import Tox
from describe_tox_run import ROOT
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet


def tox_requirements(project: Project, tox: Tox) -> PackageList:
    lines, values = ListBuilder(project), tox.values
    lines.files.append(tox.file)
    if not values.get("is_synced"):  # tox-uv ignores these keys if it installs with `uv sync`.
        for key in ("deps", "constraints"):
            rows = [re.sub(r"(file://)?" + re.escape(ROOT), ".", row) for row in strings(values.get(key))]
            lines.put_text("\n".join(rows), "%s %s" % (tox.file, key), 0, key == "constraints")
    put_project_lists(project, tox, lines)
    if tox.run.is_django:
        lines.put(["pytest-django"], "Django's test command")
    lines.put_settings()
    pinned = put_pins(project, lines, str(values.get("python")))
    return PackageList(tox.file + (pinned and " + " + pinned), "the tox environment " + tox.name, lines.text(),
                       "".join(row + "\n" for row in lines.constraints), lines.files)


def put_project_lists(project: Project, tox: Tox, lines: ListBuilder) -> None:
    """Adds the project's dependencies, extras and dependency groups, as far as the environment installs them."""
    def put(kind: str, names: List[str], known: Dict[str, List[str]]) -> None:
        for name in names:
            if normalise(name) in known:
                lines.put_list(known[normalise(name)], "%s %s" % (kind, name))
            else:
                project.note("%s names the %s %s, which the project does not have" % (tox.file, kind, name))

    values, groups = tox.values, groups_of(project)
    if values.get("installs_project") or values.get("is_synced"):
        own = own_dependencies(project)
        lines.put_list(own.base or next(from_poetry(project)).lines, own.source or "pyproject.toml")
        put("optional dependencies", strings(values.get("extras")), extras_of(project))
    names = strings(values.get("groups"))
    if values.get("is_synced") and not names:
        names = uv_default_groups(project)
    put("dependency group", names, groups)


def find_pins(project: Project) -> Tuple[str, List[str]]:
    """Returns the name and the lines of the first lock file, or else of the usual requirement files."""
    name = project.uv_lock()
    if name:
        return "uv.lock", uv_pins(project, project.toml(name) or {})
    if project.exists("pylock.toml"):
        return "pylock.toml", pylock_lines(project.toml("pylock.toml") or {}, TEST_GROUPS)
    name, pins = read_lock_pins(project)
    if pins:
        return name, pins
    lines, count = ListBuilder(project), len(project.notes)
    from_requirements_files(project, lines)
    del project.notes[count:]  # These lists are not installed, so their flaws do not matter.
    return "pinned requirements", lines.parts + lines.constraints


def put_pins(project: Project, lines: ListBuilder, python: str) -> str:
    """Adds the pins as constraints, unless the environment asks for another version. Returns their source, or ""."""
    source, rows = find_pins(project)
    wanted: Dict[str, SpecifierSet] = {}
    for one in read_active(lines.parts + lines.constraints, python):
        wanted[one.name] = one.specifier & wanted.get(one.name, "")
    kept: List[str] = []
    overruled: List[str] = []
    for one in read_active(rows, python):
        version = re.fullmatch(r"==([\w.!+]+)", str(one.specifier))
        if version:
            is_allowed = one.name not in wanted or wanted[one.name].contains(version[1], prereleases=True)
            (kept if is_allowed else overruled).append(one.name + version[0])
    if overruled:
        project.note("the tox environment asks for other versions than %s: %s" % (source, ", ".join(overruled)))
        source = "a part of " + source  # uv can export only the whole lock.
    if kept:
        lines.constraints += [lines.mark(0, source), *kept]
    return source if kept else ""


def read_active(rows: List[str], python: str) -> Iterator[Requirement]:
    """Yields the valid requirements whose markers hold for this release of Python, such as 3.11.7."""
    environment = {"python_version": python.rpartition(".")[0], "python_full_version": python}
    for line in read_lines("\n".join(rows), [])[0].splitlines():
        with contextlib.suppress(*INPUT_ERRORS):
            found = Requirement(line.partition(" --hash")[0])
            if not found.marker or found.marker.evaluate(environment):
                yield found
