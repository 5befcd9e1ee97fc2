"""Builds the requirement list of the chosen tox environment, which describe.py uses in place of the detected lists.

The environment selects the packages. The project's lock file or pinned requirements constrain their versions.
"""
import contextlib
import re
from typing import Dict, Iterator, List, Sequence, Tuple

from describe_request import extras_of, groups_of
from describe_groups import uv_default_groups
from describe_locks import pylock_rows, read_lock_pins, uv_pins
from describe_project import INPUT_ERRORS, Project, normalise, strings
from describe_reader import check_rows, is_active
from describe_requirements import TEST_GROUPS, ListBuilder, PackageList, from_requirements_files, own_dependencies
from describe_rows import Row, parse_items, parse_row
from describe_tools import from_poetry
from describe_tox import Tox
from describe_tox_run import ROOT
from packaging.specifiers import SpecifierSet


def tox_requirements(project: Project, tox: Tox) -> PackageList:
    lines, values = ListBuilder(project), tox.values
    lines.files.append(tox.file)
    if not values.get("is_synced"):  # tox-uv ignores these keys if it installs with `uv sync`.
        for key in ("deps", "constraints"):
            text = re.sub(r"(file://)?" + re.escape(ROOT), ".", "\n".join(strings(values.get(key))))
            lines.put_text(text, "%s %s" % (tox.file, key), 0, key == "constraints")
    put_project_lists(project, tox, lines)
    if tox.run.is_django:
        lines.put([parse_row("pytest-django")], "Django's test command")
    lines.put_settings()
    pinned = put_pins(project, lines, str(values.get("python")))
    return lines.build(tox.file + (pinned and " + " + pinned), "the tox environment " + tox.name)


def put_project_lists(project: Project, tox: Tox, lines: ListBuilder) -> None:
    """Adds the project's dependencies, extras and dependency groups, as far as the environment installs them."""
    def put(kind: str, names: List[str], known: Dict[str, List[Row]]) -> None:
        for name in names:
            if normalise(name) in known:
                lines.put_list(known[normalise(name)], "%s %s" % (kind, name))
            else:
                project.note("%s names the %s %s, which the project does not have" % (tox.file, kind, name))

    values, groups = tox.values, groups_of(project)
    if values.get("installs_project") or values.get("is_synced"):
        own = own_dependencies(project)
        lines.put_list(own.base or next(from_poetry(project)).rows, own.source or "pyproject.toml")
        put("optional dependencies", strings(values.get("extras")), extras_of(project))
    names = strings(values.get("groups"))
    if values.get("is_synced") and not names:
        names = uv_default_groups(project)
    put("dependency group", names, groups)


def find_pins(project: Project) -> Tuple[str, Sequence[Row]]:
    """Returns the name and the rows of the first lock file, or else of the usual requirement files."""
    name = project.uv_lock()
    if name:
        return "uv.lock", uv_pins(project, project.toml(name) or {})
    if project.exists("pylock.toml"):
        return "pylock.toml", pylock_rows(project.toml("pylock.toml") or {}, TEST_GROUPS)
    name, pins = read_lock_pins(project)
    if pins:
        return name, pins
    lines, count = ListBuilder(project), len(project.notes)
    from_requirements_files(project, lines)
    del project.notes[count:]  # These lists are not installed, so their flaws do not matter.
    return "pinned requirements", lines.rows + lines.constraints


def put_pins(project: Project, lines: ListBuilder, python: str) -> str:
    """Adds the pins as constraints, unless the environment asks for another version. Returns their source, or ""."""
    file, rows = find_pins(project)
    wanted: Dict[str, SpecifierSet] = {}
    for row in read_active(lines.rows + lines.constraints, python):
        wanted[row.name] = row.versions & wanted.get(row.name, "")
    kept: List[str] = []
    overruled: List[str] = []
    for row in read_active(rows, python):
        version = re.fullmatch(r"==([\w.!+]+)", row.plain_versions)
        if version:
            is_allowed = row.name not in wanted or wanted[row.name].contains(version[1], prereleases=True)
            (kept if is_allowed else overruled).append(row.name + version[0])
    if overruled:
        project.note("the tox environment asks for other versions than %s: %s" % (file, ", ".join(overruled)))
    source = "a part of " + file if overruled else file  # uv can export only the whole lock.
    if kept:
        lines.put(parse_items(kept), source, file, into_constraints=True)
    return source if kept else ""


def read_active(rows: Sequence[Row], python: str) -> Iterator[Row]:
    """Yields the valid requirements whose markers hold for this release of Python, such as 3.11.7."""
    environment = {"python_version": python.rpartition(".")[0], "python_full_version": python}
    for row in check_rows(rows, [])[0]:
        with contextlib.suppress(*INPUT_ERRORS):
            if row.name and is_active(row, environment):
                yield row
