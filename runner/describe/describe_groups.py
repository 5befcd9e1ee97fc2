"""Builds the "grouped" requirement list, with all groups and extras that the project's own tool installs for tests.

The "extended" list adds the extras of a workflow, "of_job" its lists and groups, "named" the packages in its
commands, and "whole" the rest of its lists. A node installs each of them completely, or else falls back to a shorter
list (node/prepare/setup.h).
"""
import os
from dataclasses import replace
from typing import Dict, Iterator, List, Optional, Sequence, Set, Tuple

from describe_ci import Ci, list_extras
from describe_developers import select_needed
from describe_job import Installs, Named
from describe_project import Project, find_workspace, normalise, strings, table
from describe_request import groups_of
from describe_requirements import ListBuilder, PackageList, dependency_groups, expand_group, own_dependencies
from describe_rows import INDEX_OPTIONS, VERSIONED, Row, Rows, package_names, parse_items, valid_names
from describe_sources import uv_settings, with_sources
from describe_tools import TEST_NAMES, Group, label_extra, poetry_extras, read_hatch_environment


def uv_default_groups(project: Project) -> List[str]:
    default = table(project.pyproject, "tool", "uv").get("default-groups", ["dev"])
    return [name for name in dependency_groups(project) if default == "all" or name in map(normalise, strings(default))]


def uses_uv(project: Project) -> bool:
    return bool(project.uv_lock()) or "uv" in table(project.pyproject, "tool") or \
        table(project.pyproject, "build-system").get("build-backend") == "uv_build"


def read_group(project: Project, name: str) -> Group:
    """Returns a dependency group. As in uv, the group `dev` includes the legacy key dev-dependencies."""
    legacy = strings(table(project.pyproject, "tool", "uv").get("dev-dependencies")) if name == "dev" else []
    rows = expand_group(project, dependency_groups(project), name) + with_sources(project, parse_items(legacy))
    return Group("[dependency-groups] " + name, own_dependencies(project).resolve(rows), name)


def read_extra(project: Project, name: str) -> Group:
    is_poetry_extra = name in table(project.pyproject, "tool", "poetry", "extras")
    return Group(label_extra(project, name),
                 poetry_extras(project)[name] if is_poetry_extra else own_dependencies(project).expand(name), name)


def read_hatch(project: Project) -> Iterator[Group]:
    """Yields Hatch's test environments and their extras. hatch.toml takes precedence over pyproject.toml."""
    environments = table(project.toml("hatch.toml") or {}, "envs") or table(project.pyproject, "tool", "hatch", "envs")
    for name in ("hatch-test", *TEST_NAMES):
        found = table(environments, name)
        yield Group("Hatch's environment " + name, read_hatch_environment(found), name)
        yield from (read_extra(project, normalise(extra)) for extra in strings(found.get("features")))


def read_workspace(project: Project) -> Group:
    """Returns the packages for tests and developers of the workspace above a linked folder, without its members."""
    rows = []
    if find_workspace(project):
        root = project.enter(find_workspace(project))
        rows = [row for name in (*TEST_NAMES, "dev") for row in read_group(root, name).rows
                if row.name not in map(normalise, uv_settings(root)["sources"])]
    return Group("the groups of the workspace", rows, "dev")


def choose_groups(project: Project, found: PackageList, so_far: Rows, of_job: Group) -> Iterator[Group]:
    """Yields the groups that are installed whole, and then the needed packages of the extra and the group `dev`, and of
    a workflow's job. `found` is the basic requirement list, and `so_far` has the rows of the longest."""
    names = dict.fromkeys([*TEST_NAMES, *(uv_default_groups(project) if uses_uv(project) else ())])
    whole = [read_group(project, name) for name in names] + [read_extra(project, name) for name in TEST_NAMES]
    whole += read_hatch(project)
    yield from whole
    listed = package_names(so_far) | {row.name for group in whole for row in group.rows}
    has_test_list = "pytest" in listed or any("test" in name.lower() for name in found.files) or \
        any(group.rows for group in whole if group.name in TEST_NAMES)
    named = listed | {"pytest"}
    has_test_group = any(read_group(project, name).rows for name in TEST_NAMES)
    for group in [read_extra(project, "dev")] + ([] if has_test_group else [read_group(project, "dev")]):
        rows = [row for row in group.rows if row.name not in listed]
        if rows and has_test_list:
            project.unneeded.update(valid_names(rows))
            rows = select_needed(project, rows, listed)
        named |= {row.name for row in rows}
        yield group._replace(rows=rows)
    for group in (of_job, read_workspace(project)):
        rows = [row for row in group.rows if row.name not in named]
        if rows:
            yield group._replace(rows=select_needed(project, rows, named))


def implies(row: Row, other: Row) -> bool:
    """Whether installing `row` certainly satisfies `other`, which names the same package."""
    pins = [part.version for part in row.versions if part.operator == "==" and "*" not in part.version]
    return row.is_valid and other.is_valid and not row.marker and set(other.extras) <= set(row.extras) and \
        (not other.versions or any(other.versions.contains(pin, prereleases=True) for pin in pins))


def is_satisfied(row: Row, listed: Rows) -> bool:
    return any(other == row or implies(other, row) for other in listed if other.name == row.name)


def find_grouped(project: Project, basic: PackageList, fullest: PackageList,
                 ci: Optional[Ci]) -> Optional[PackageList]:
    """Returns the grouped list, or None if it would add nothing to `fullest`, which is the full or the basic list."""
    lines = ListBuilder(project)
    of_job = Group("the packages of " + ci.job.file, list(ci.installs.packages), "dev") if ci else Group("", [], "dev")
    for group in choose_groups(project, basic, fullest.rows, of_job):
        if not all(is_satisfied(row, fullest.rows) for row in group.rows):
            lines.put_list(group.rows, group.source)
    return extend(project, fullest, lines)


def read_list(project: Project, name: str) -> Group:
    """Returns the packages of a requirements file, without hashes, which the other rows would need too. A file that
    names an index keeps it, or else a public namesake could be installed."""
    file = ListBuilder(project)
    if project.exists(name):
        file.put_file(name)
    return Group(name, [replace(row, hashes=()) for row in file.rows if row.name or row.option in INDEX_OPTIONS], "dev")


def find_extended(project: Project, fullest: PackageList, ci: Ci) -> Optional[PackageList]:
    """Returns `fullest` with the extras that the job installs, or None if they add nothing."""
    lines = ListBuilder(project)
    for name in list_extras(project, ci, package_names(fullest.rows)):
        lines.put_list(read_extra(project, name).rows, label_extra(project, name))
    return extend(project, fullest, lines)


def find_of_job(project: Project, fullest: PackageList, ci: Ci) -> Optional[PackageList]:
    """Returns `fullest` with the needed packages of the job's lists and groups, or None if they add nothing."""
    lines = ListBuilder(project)
    files = [os.path.relpath(path, project.root) for path in ci.installs.files]
    groups = [read_list(project, name) for name in files if name not in fullest.files]
    groups += [Group("group " + name, groups_of(project)[name], name) for name in ci.installs.groups]
    # The needed ones stay if a linter among the named packages cannot be installed.
    groups += [Group("the packages of " + ci.job.file, list(choose_named(project, fullest.rows, ci)))]
    listed = package_names(fullest.rows)
    new = [row for group in groups for row in group.rows if row.name not in listed]
    needed = set(new and select_needed(project, new, listed))
    project.unneeded.update(valid_names(new))
    for group in groups:
        kept = [row for row in group.rows if row in needed and row.name not in listed]
        if package_names(kept):
            lines.put_list(kept, group.source)
            listed |= package_names(kept)
    return extend(project, fullest, lines)


def conflicts(row: Row, other: Row) -> bool:
    """Whether one of two requirements pins a version that the other excludes."""
    return any(part.operator == "==" and "*" not in part.version and not allowed.versions.contains(part.version, True)
               for pinning, allowed in ((row, other), (other, row)) for part in pinning.versions)


def choose_named(project: Project, listed: Rows, ci: Ci) -> Dict[Row, bool]:
    """Returns the job's requirements that no later command replaces, and for each whether it is the last word on its
    package. `listed` are the project's rows. As with pip, a later requirement keeps a version that suits it."""
    chosen: Dict[str, Named] = {}
    for each in ci.named:
        earlier = chosen.get(each.row.name)
        chosen[each.row.name] = earlier if earlier and not each.is_upgrade and implies(earlier.row, each.row) else each
    lists: Dict[str, Sequence[Row]] = {
        path: read_list(project, os.path.relpath(path, project.root)).rows if path else listed
        for path in sorted({path for each in chosen.values() for path in each.later_lists})}
    later = {each.row: [row for path in set(each.later_lists) for row in lists[path] if row.name == name]
             for name, each in chosen.items()}
    return {row: not others for row, others in later.items()
            if row.text != "pytest" and not any(conflicts(row, other) for other in others)}


def find_named(project: Project, fullest: PackageList, ci: Ci) -> Optional[PackageList]:
    """Returns `fullest` with the packages and versions of the job's unconditional commands, or None if they change
    nothing. The versions of a lock stay."""
    new = {row: is_last for row, is_last in choose_named(project, fullest.rows, ci).items()
           if not is_satisfied(row, fullest.rows)}
    lines = ListBuilder(project)
    if new:
        lines.put_list(list(new), "the job %s of %s" % (ci.job.name, ci.job.file))
    replaced = {row.name for row, is_last in new.items() if is_last and row.versions}
    return extend(project, without_versions(fullest, replaced), lines)


def find_upgraded(project: Project, ci: Ci) -> Tuple[Set[Tuple[str, object]], List[Row]]:
    """Returns the names and versions that the job's upgrades discard, and the requirements of those upgrades."""
    def read(installs: Installs) -> List[Row]:
        lists = (read_list(project, os.path.relpath(path, project.root)).rows if path else
                 own_dependencies(project).base for path in installs.files)
        return [*installs.packages, *(row for rows in lists for row in rows if row.name)]

    stale: Set[Tuple[str, object]] = set()
    wanted: List[Row] = []
    for upgrade in ci.upgrades:
        # An upgrade of the project leaves its dependencies as they are.
        own = [row for row in read(upgrade.own._replace(files=list(filter(None, upgrade.own.files)))) if not row.marker]
        names, since = package_names(own), read(upgrade.since) if own else []
        old = [row for row in read(upgrade.before) if row.versions and row.name in names and
               not any((other.name, other.versions) == (row.name, row.versions) for other in since)] if own else []
        stale.update((row.name, row.versions) for row in old)
        wanted += [row for row in own if row.name in package_names(old) and
                   not any(conflicts(row, other) for other in since if other.name == row.name)]
    return stale, [row for row in wanted if (row.name, row.versions) not in stale]


def find_whole(project: Project, fullest: PackageList, ci: Ci) -> Optional[PackageList]:
    """Returns `fullest` with all rows of the lists that the job always installs, or None if they change nothing. Their
    versions replace conflicting ones, unless a later list of the job conflicts too, or a command names the package.
    No list narrows a package that a later command upgrades."""
    lines = ListBuilder(project)
    stale, upgraded = find_upgraded(project, ci)

    def release(rows: Sequence[Row]) -> Rows:
        return tuple(row.without_versions() if (row.name, row.versions) in stale else row for row in rows)

    if release(fullest.rows) != fullest.rows and "uv.lock" not in fullest.files:
        fullest = replace(fullest, rows=release(fullest.rows))
        lines.put_list(upgraded, "the upgrades of " + ci.job.file)
    named = {row.name for row, is_last in choose_named(project, fullest.rows, ci).items() if is_last and row.versions}
    names = [os.path.relpath(path, project.root) for path in ci.whole_lists]
    listed = [release(read_list(project, name).rows) for name in names]
    last = {row.name: (at, row) for at, rows in enumerate(listed) for row in rows if row.versions and not row.marker}
    for at, name in enumerate(names):
        rows = [row for row in listed[at] if row.name not in named and not is_satisfied(row, fullest.rows) and
                not (row.name in last and last[row.name][0] > at and conflicts(row, last[row.name][1]))]
        if package_names(rows):
            lines.put_list(rows, "all of " + name)
    replaced = {row.name for row in lines.rows for other in fullest.rows if other.name == row.name and
                not row.marker and conflicts(row, other)}
    return extend(project, without_versions(fullest, replaced), lines)


def without_versions(found: PackageList, names: Set[str]) -> PackageList:
    """Returns the list without the versions of these packages, unless it follows uv.lock."""
    names = set() if "uv.lock" in found.files else names
    return replace(found, rows=tuple(replace(row.without_versions(), marker=None)
                                     if row.form == VERSIONED and row.name in names else row for row in found.rows))


def extend(project: Project, fullest: PackageList, lines: ListBuilder) -> Optional[PackageList]:
    if not lines.files:
        return None
    project.unneeded -= package_names(lines.rows)
    lines.put_settings()
    named = ([fullest.source] if fullest.source != "none" else []) + lines.files
    return PackageList(" + ".join(named), "%s in the project" % " and ".join(named), (*fullest.rows, *lines.rows),
                       (*fullest.constraints, *lines.constraints), fullest.files + lines.files)
