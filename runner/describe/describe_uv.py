"""Replaces the requirements that uv.lock covers by the output of `uv export`. describe_lists.py calls follow_uv() when
the requirement lists are complete.

A list that consists only of the export has "is_resolved", and is installed as it is. Further lines, such as pytest-cov
for a request with coverage, are resolved together with it. Without an export, the lock only constrains the versions.
Every resolution follows the list's "overrides", which are the override-dependencies of uv in plain form.
"""
import re
from typing import Any, Dict, FrozenSet, List, Optional, Set, Tuple

from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet

from describe_local import find_local_packages
from describe_project import INPUT_ERRORS, Project, normalise, strings, table
from describe_questions import ask_tool
from describe_reader import INDEX_MARK, choose_python, read_lines
from describe_requirements import ListBuilder, PackageList, dependency_groups, expand_group, own_dependencies
from describe_sources import is_applicable, name_of, tables, uv_settings

PIN = re.compile(r"[\w.-]+==")
FALLBACK = "uv.lock only constrains the versions, and the packages are resolved again: %s"

RequirementKey = Tuple[str, FrozenSet[str], SpecifierSet]  # the name, extras and versions of a requirement


def follow_uv(project: Project, lists: List[PackageList], python: str) -> None:
    """Applies uv's overrides and export to the requirement lists in place, before they are normalised. `python` is the
    chosen version, or ""."""
    if "override-dependencies" in uv_settings(project):
        add_overrides(project, lists)
    apply_export(project, lists, python)


def add_overrides(project: Project, lists: List[PackageList]) -> None:
    lines = ListBuilder(project)
    lines.put_list(strings(uv_settings(project).get("override-dependencies")),
                   "[tool.uv] override-dependencies")
    text, rows = read_lines(lines.text(), project.notes, locate=project.locate_item)
    for row in rows:
        project.note("%(place)s: ignored: %(words)s" % row)
    for found in lists:
        found.overrides = text


def apply_export(project: Project, lists: List[PackageList], python: str) -> None:
    lists = [found for found in lists if '#line 0 "uv.lock"' in found.constraints]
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
    """Replaces the lines of the list `found` that the lock covers by the exported pins. Returns the reason if the
    export cannot be used. While uv's answer is pending, the list is unchanged."""
    lines = found.text.splitlines()
    options, covered = choose_export(project, lock, set(lines))
    if not covered:
        return None
    recorded = recorded_requirements(lock)
    changed = sorted(line for line in covered if requirement_key(line) not in recorded)
    if changed:
        return "it was not made for the requirement " + changed[0].partition("#")[0].strip() + \
            project.remedy("; run `uv lock`")
    answer = ask_tool(project, "uv", "the packages of uv.lock", ["uv"], {"options": options})
    if answer is None:
        return None
    if not isinstance(answer.get("text"), str):
        return "uv did not export it: %s" % answer.get("error", "its answer is invalid")
    exported = strings(answer["text"])
    indexes = {name_of(line): line[line.index(" " + INDEX_MARK):] for line in lines if " " + INDEX_MARK in line}
    pins = [line + indexes.get(name_of(line), "") for line in exported if PIN.match(line)]
    others = ["#" if line in covered else line for line in lines]  # the lines keep their numbers
    found.text = "\n".join([*others, '#line 0 "the export of uv.lock"', *pins, ""])
    found.is_resolved = not any(map(name_of, others)) and not any(" @ " in line for line in exported) and \
        not is_part_of_pytest(project, lock)
    return None


def is_part_of_pytest(project: Project, lock: Dict[str, Any]) -> bool:
    """Whether the project is a dependency of pytest, such as pluggy. The export omits the project, but an environment
    must be able to import pytest without the project's files."""
    needed = [other.get("name") for package in tables(lock.get("package")) if package.get("name") == "pytest"
              for other in tables(package.get("dependencies"))]
    return own_dependencies(project).name in needed


def choose_export(project: Project, lock: Dict[str, Any], wanted: Set[str]) -> Tuple[List[str], Set[str]]:
    """Returns the options that select the extras and groups whose lines are all `wanted`, and the lines that this
    export covers. Packages from git, URLs and folders keep their own lines, for the rules about such sources."""
    not_on_index = {str(package.get("name")) for package in tables(lock.get("package"))
                    if "registry" not in table(package, "source")}

    def index_lines(lines: List[str]) -> Set[str]:
        return {line for line in lines if name_of(line) and name_of(line) not in not_on_index and "@" not in
                line.partition(INDEX_MARK)[0]}

    own, groups = own_dependencies(project), dependency_groups(project)
    members = [line for part in find_local_packages(project, "") if part.name in not_on_index for line in part.needs]
    if not index_lines(own.base) <= wanted:
        return [], set()
    choices = {"--group=" + name: own.resolve(expand_group(project, groups, name)) for name in groups}
    choices.update(("--extra=" + name, own.expand(name)) for name in own.extras)
    options = ["--all-packages"] if project.exists("uv.lock") else []
    covered = index_lines(own.base + members) & wanted
    for option, lines in choices.items():
        if index_lines(lines) <= wanted and not index_lines(lines) <= covered:
            options.append(option)
            covered |= index_lines(lines)
    return options, covered


def requirement_key(line: str) -> Optional[RequirementKey]:
    try:
        found = Requirement(re.split(r"[;#]", line)[0])
    except INPUT_ERRORS:
        return None
    return normalise(found.name), frozenset(map(normalise, found.extras)), found.specifier


def recorded_requirements(lock: Dict[str, Any]) -> Set[RequirementKey]:
    """Returns the requirements for which the lock was made, to detect an outdated lock. uv's own check may need the
    network, or a build."""
    manifest = table(lock, "manifest")
    lists = [manifest.get("requirements"), *table(manifest, "dependency-groups").values()]
    for package in tables(lock.get("package")):
        metadata = table(package, "metadata")
        lists += [metadata.get("requires-dist"), *table(metadata, "requires-dev").values()]
    lines = ("%s[%s]%s" % (row.get("name"), ",".join(strings(row.get("extras"))), row.get("specifier", ""))
             for rows in lists for row in tables(rows))
    return set(filter(None, map(requirement_key, lines)))
