"""Replaces the requirements that uv.lock covers by the output of `uv export`. describe_lists.py calls follow_uv() when
the requirement lists are complete.

A list that consists only of the export has "is_resolved", and is installed as it is. Further lines, such as pytest-cov
for a request with coverage, are resolved together with it. Without an export, the lock only constrains the versions.
Every resolution follows the list's "overrides", which are the override-dependencies of uv in plain form.
"""
from dataclasses import replace
from typing import Any, Dict, List, Optional, Set, Tuple

from describe_local import find_local_packages
from describe_project import Project, strings, table
from describe_questions import ask_tool
from describe_reader import check_rows, choose_python
from describe_requirements import PackageList, dependency_groups, expand_group, own_dependencies, place_rows
from describe_rows import LOCATED, VERSIONED, Row, package_names, parse_items, parse_row
from describe_sources import is_applicable, tables, uv_settings

FALLBACK = "uv.lock only constrains the versions, and the packages are resolved again: %s"


def follow_uv(project: Project, lists: List[PackageList], python: str) -> None:
    """Applies uv's overrides and export to the requirement lists in place, before they are normalised. `python` is the
    chosen version, or ""."""
    if "override-dependencies" in uv_settings(project):
        add_overrides(project, lists)
    apply_export(project, lists, python)


def add_overrides(project: Project, lists: List[PackageList]) -> None:
    rows = parse_items(strings(uv_settings(project).get("override-dependencies")))
    accepted, rejected = check_rows(place_rows(project, rows, "[tool.uv] override-dependencies"), project.notes,
                                    locate=project.locate_item)
    for rejection in rejected:
        project.note("%(place)s: ignored: %(words)s" % rejection)
    for found in lists:
        found.overrides = accepted


def apply_export(project: Project, lists: List[PackageList], python: str) -> None:
    lists = [found for found in lists if any(row.place.source == "uv.lock" for row in found.constraints)]
    lock = project.toml(project.uv_lock() or "") if lists else None
    if not lock:
        return
    platforms = strings(lock.get("supported-markers")) or [""]
    if python and not choose_python(lock.get("requires-python"), [python]) or \
            not any(is_applicable({"marker": marker}) for marker in platforms):
        project.note(FALLBACK % "it is for another Python or platform")
        return
    for found in lists:
        failure = export_list(project, lock, found)
        if failure:
            project.note(FALLBACK % failure)


def export_list(project: Project, lock: Dict[str, Any], found: PackageList) -> Optional[str]:
    """Replaces the rows of the list `found` that the lock covers by the exported pins. Returns the reason if the
    export cannot be used. While uv's answer is pending, the list is unchanged."""
    options, covered = choose_export(project, lock, set(found.rows))
    if not covered:
        return None
    recorded = recorded_requirements(lock)
    changed = sorted(row.text for row in covered if requirement_key(row) not in recorded)
    if changed:
        return "it was not made for the requirement " + changed[0] + project.remedy("; run `uv lock`")
    answer = ask_tool(project, "uv", "the packages of uv.lock", ["uv"], {"options": options})
    if answer is None:
        return None
    if not isinstance(answer.get("text"), str):
        return "uv did not export it: %s" % answer.get("error", "its answer is invalid")
    exported = parse_items(strings(answer["text"]))
    indexes = {row.name: row.index for row in found.rows if row.index}
    pins = [replace(row, index=indexes.get(row.name, "")) for row in exported if row.form == VERSIONED]
    others = tuple(row for row in found.rows if row not in covered)
    found.rows = others + place_rows(project, pins, "the export of uv.lock")
    found.is_resolved = not package_names(others) and not any(row.form == LOCATED for row in exported) and \
        not is_part_of_pytest(project, lock)
    return None


def is_part_of_pytest(project: Project, lock: Dict[str, Any]) -> bool:
    """Whether the project is a dependency of pytest, such as pluggy. The export omits the project, but an environment
    must be able to import pytest without the project's files."""
    needed = [other.get("name") for package in tables(lock.get("package")) if package.get("name") == "pytest"
              for other in tables(package.get("dependencies"))]
    return own_dependencies(project).name in needed


def choose_export(project: Project, lock: Dict[str, Any], wanted: Set[Row]) -> Tuple[List[str], Set[Row]]:
    """Returns the options that select the extras and groups whose rows are all `wanted`, and the rows that this export
    covers. Packages from git, URLs and folders keep their own rows, for the rules about such sources."""
    not_on_index = {str(package.get("name")) for package in tables(lock.get("package"))
                    if "registry" not in table(package, "source")}

    def index_rows(rows: List[Row]) -> Set[Row]:
        return {row for row in rows if row.name and row.name not in not_on_index and not row.location}

    own, groups = own_dependencies(project), dependency_groups(project)
    members = [row for part in find_local_packages(project) if part.name in not_on_index for row in part.needs]
    if not index_rows(own.base) <= wanted:
        return [], set()
    choices = {"--group=" + name: own.resolve(expand_group(project, groups, name)) for name in groups}
    choices.update(("--extra=" + name, own.expand(name)) for name in own.extras)
    options = ["--all-packages"] if project.exists("uv.lock") else []
    covered = index_rows(own.base + members) & wanted
    for option, rows in choices.items():
        if index_rows(rows) <= wanted and not index_rows(rows) <= covered:
            options.append(option)
            covered |= index_rows(rows)
    return options, covered


def requirement_key(row: Row) -> Tuple[object, ...]:
    return row.is_valid, row.name, frozenset(row.extras), row.versions


def recorded_requirements(lock: Dict[str, Any]) -> Set[Tuple[object, ...]]:
    """Returns the requirements for which the lock was made, to detect an outdated lock. uv's own check may need the
    network, or a build."""
    manifest = table(lock, "manifest")
    lists = [manifest.get("requirements"), *table(manifest, "dependency-groups").values()]
    for package in tables(lock.get("package")):
        metadata = table(package, "metadata")
        lists += [metadata.get("requires-dist"), *table(metadata, "requires-dev").values()]
    lines = ("%s[%s]%s" % (each.get("name"), ",".join(strings(each.get("extras"))), each.get("specifier", ""))
             for entries in lists for each in tables(entries))
    return {requirement_key(row) for row in map(parse_row, lines) if row.is_valid}
