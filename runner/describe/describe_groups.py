"""Builds the "grouped" requirement list, with all groups and extras that the project's own tool installs for tests.

The "extended" list adds the extras of a workflow, "of_job" its lists and groups, and "named" the packages in its
commands. A node installs each of them completely, or else falls back to a shorter list (node/prepare/setup.h).
"""
import os
import re
from dataclasses import replace
from typing import Dict, Iterator, List, Optional

from describe_ci import Ci, list_extras
from describe_full import package_names
from describe_developers import select_needed
from describe_job import Named
from describe_project import INPUT_ERRORS, Project, find_workspace, normalise, strings, table
from describe_reader import HASH, INDEX_OPTIONS, logical_lines
from describe_request import groups_of
from describe_requirements import ListBuilder, PackageList, dependency_groups, expand_group, own_dependencies
from describe_sources import name_of, uv_settings, valid_names, with_sources
from describe_tests import find_pytest_settings
from describe_tools import TEST_NAMES, Group, label_extra, poetry_extras
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet

VERSIONED = re.compile(r"(?m)^([ \t]*[\w.-]+(?:\[[^\]\n]*\])?)[ \t]*[<>=!~(](?:.*\\\n)*.*")  # with continued lines


def uv_default_groups(project: Project) -> List[str]:
    default = table(project.pyproject, "tool", "uv").get("default-groups", ["dev"])
    return [name for name in dependency_groups(project) if default == "all" or name in map(normalise, strings(default))]


def uses_uv(project: Project) -> bool:
    return bool(project.uv_lock()) or "uv" in table(project.pyproject, "tool") or \
        table(project.pyproject, "build-system").get("build-backend") == "uv_build"


def read_group(project: Project, name: str) -> Group:
    """Returns a dependency group. As in uv, the group `dev` includes the legacy key dev-dependencies."""
    legacy = strings(table(project.pyproject, "tool", "uv").get("dev-dependencies")) if name == "dev" else []
    lines = expand_group(project, dependency_groups(project), name) + with_sources(project, legacy)
    return Group("[dependency-groups] " + name, own_dependencies(project).resolve(lines), name)


def read_extra(project: Project, name: str) -> Group:
    is_poetry_extra = name in table(project.pyproject, "tool", "poetry", "extras")
    return Group(label_extra(project, name),
                 poetry_extras(project)[name] if is_poetry_extra else own_dependencies(project).expand(name), name)


def read_hatch(project: Project) -> Iterator[Group]:
    """Yields Hatch's test environments and their extras. hatch.toml takes precedence over pyproject.toml."""
    environments = table(project.toml("hatch.toml") or {}, "envs") or table(project.pyproject, "tool", "hatch", "envs")
    for name in ("hatch-test", *TEST_NAMES):
        found = table(environments, name)
        lines = strings(found.get("dependencies")) + strings(found.get("extra-dependencies"))
        yield Group("Hatch's environment " + name, lines, name)
        yield from (read_extra(project, normalise(extra)) for extra in strings(found.get("features")))


def read_workspace(project: Project) -> Group:
    """Returns the packages for tests and developers of the workspace above a linked folder, without its members."""
    lines = []
    if find_workspace(project):
        root = project.enter(find_workspace(project))
        lines = [line for name in (*TEST_NAMES, "dev") for line in read_group(root, name).lines
                 if name_of(line) not in map(normalise, uv_settings(root)["sources"])]
    return Group("the groups of the workspace", lines, "dev")


def choose_groups(project: Project, found: PackageList, text: str, of_job: Group) -> Iterator[Group]:
    """Yields the groups that are installed whole, and then the needed packages of the extra and the group `dev`, and of
    a workflow's job. `found` is the basic requirement list, and `text` has the lines listed so far."""
    names = dict.fromkeys([*TEST_NAMES, *(uv_default_groups(project) if uses_uv(project) else ())])
    whole = [read_group(project, name) for name in names] + [read_extra(project, name) for name in TEST_NAMES]
    whole += read_hatch(project)
    yield from whole
    listed = package_names(text) | {name_of(line) for group in whole for line in group.lines}
    has_test_list = "pytest" in listed or any("test" in name.lower() for name in found.files or ()) or \
        any(group.lines for group in whole if group.name in TEST_NAMES)
    named = listed | {"pytest"}
    has_test_group = any(read_group(project, name).lines for name in TEST_NAMES)
    for group in [read_extra(project, "dev")] + ([] if has_test_group else [read_group(project, "dev")]):
        lines = [line for line in group.lines if name_of(line) not in listed]
        if lines and has_test_list:
            project.unneeded.update(valid_names(lines))
            lines = select_needed(project, lines, listed, str(find_pytest_settings(project)[2]))
        named |= set(map(name_of, lines))
        yield group._replace(lines=lines)
    for group in (of_job, read_workspace(project)):
        lines = [line for line in group.lines if name_of(line) not in named]
        if lines:
            yield group._replace(lines=select_needed(project, lines, named, str(find_pytest_settings(project)[2])))


def implies(line: str, other: str) -> bool:
    """Whether installing `line` certainly satisfies `other`, which names the same package."""
    try:
        have, want = (Requirement(re.split(r"\s(?:#|--|\\)", text)[0]) for text in (line, other))
        pins = [part.version for part in have.specifier if part.operator == "=="]
        return not have.marker and want.extras <= have.extras and \
            (not want.specifier or any(want.specifier.contains(pin, prereleases=True) for pin in pins))
    except INPUT_ERRORS:
        return False


def find_grouped(project: Project, basic: PackageList, fullest: PackageList,
                 ci: Optional[Ci]) -> Optional[PackageList]:
    """Returns the grouped list, or None if it would add nothing to `fullest`, which is the full or the basic list."""
    lines = ListBuilder(project)
    present: Dict[str, List[str]] = {}
    for line in fullest.text.splitlines():
        present.setdefault(name_of(line), []).append(line)
    of_job = Group("the packages of " + ci.job.file, list(ci.installs.packages), "dev") if ci else Group("", [], "dev")
    for group in choose_groups(project, basic, fullest.text, of_job):
        if not all(any(other == line or implies(other, line) for other in present.get(name_of(line), ()))
                   for line in group.lines):
            lines.put_list(group.lines, group.source)
    return extend(project, fullest, lines)


def read_list(project: Project, name: str) -> Group:
    """Returns the packages of a requirements file, without hashes, which the other lines would need too. A file that
    names an index keeps it, or else a public namesake could be installed."""
    file = ListBuilder(project)
    if project.exists(name):
        file.put_file(name)
    return Group(name, [HASH.sub("", line).strip() for line, *_ in logical_lines(file.text())
                        if name_of(line) or line.startswith(INDEX_OPTIONS)], "dev")


def find_extended(project: Project, fullest: PackageList, ci: Ci) -> Optional[PackageList]:
    """Returns `fullest` with the extras that the job installs, or None if they add nothing."""
    lines = ListBuilder(project)
    for name in list_extras(project, ci, package_names(fullest.text)):
        lines.put_list(read_extra(project, name).lines, label_extra(project, name))
    return extend(project, fullest, lines)


def find_of_job(project: Project, fullest: PackageList, ci: Ci) -> Optional[PackageList]:
    """Returns `fullest` with the needed packages of the job's lists and groups, or None if they add nothing."""
    lines = ListBuilder(project)
    files = [os.path.relpath(path, project.root) for path in ci.installs.files]
    groups = [read_list(project, name) for name in files if name not in (fullest.files or ())]
    groups += [Group("group " + name, groups_of(project)[name], name) for name in ci.installs.groups]
    # The needed ones stay if a linter among the named packages cannot be installed.
    groups += [Group("the packages of " + ci.job.file, list(choose_named(project, fullest.text, ci)))]
    listed = package_names(fullest.text)
    new = [line for group in groups for line in group.lines if name_of(line) not in listed]
    needed = set(new and select_needed(project, new, listed, str(find_pytest_settings(project)[2])))
    project.unneeded.update(valid_names(new))
    for group in groups:
        kept = [line for line in group.lines if line in needed and name_of(line) not in listed]
        if any(map(name_of, kept)):
            lines.put_list(kept, group.source)
            listed |= package_names("\n".join(kept))
    return extend(project, fullest, lines)


def read_versions(line: str) -> SpecifierSet:
    try:
        return Requirement(re.split(r"\s(?:#|--|\\)|;", line)[0]).specifier
    except INPUT_ERRORS:
        return SpecifierSet()


def conflicts(line: str, other: str) -> bool:
    """Whether one of two requirements pins a version that the other excludes."""
    first, second = read_versions(line), read_versions(other)
    return any(part.operator == "==" and "*" not in part.version and not allowed.contains(part.version, True)
               for pinning, allowed in ((first, second), (second, first)) for part in pinning)


def choose_named(project: Project, listed: str, ci: Ci) -> Dict[str, bool]:
    """Returns the job's requirements that no later command replaces, and for each whether it is the last word on its
    package. `listed` are the project's lines. As with pip, a later requirement keeps a version that suits it."""
    chosen: Dict[str, Named] = {}
    for each in ci.named:
        earlier = chosen.get(name_of(each.line))
        chosen[name_of(each.line)] = earlier if earlier and not each.is_upgrade and implies(earlier.line, each.line) \
            else each
    lists = {path: read_list(project, os.path.relpath(path, project.root)).lines if path else listed.splitlines()
             for path in sorted({path for each in chosen.values() for path in each.later_lists})}
    later = {each.line: [line for path in set(each.later_lists) for line in lists[path] if name_of(line) == name]
             for name, each in chosen.items()}
    return {line: not others for line, others in later.items()
            if line != "pytest" and not any(conflicts(line, other) for other in others)}


def find_named(project: Project, fullest: PackageList, ci: Ci) -> Optional[PackageList]:
    """Returns `fullest` with the packages and versions of the job's unconditional commands, or None if they change
    nothing. The versions of a lock stay."""
    def drop_version(line: "re.Match[str]") -> str:
        return line[1] + "\n" * line[0].count("\n") if name_of(line[1]) in replaced else line[0]

    listed = fullest.text.splitlines()
    new = {line: is_last for line, is_last in choose_named(project, fullest.text, ci).items()
           if not any(other == line or implies(other, line) for other in listed if name_of(other) == name_of(line))}
    replaced = {name_of(line) for line, is_last in new.items()
                if is_last and read_versions(line) and "uv.lock" not in (fullest.files or ())}
    lines = ListBuilder(project)
    if new:
        lines.put_list(list(new), "the job %s of %s" % (ci.job.name, ci.job.file))
    return extend(project, replace(fullest, text=VERSIONED.sub(drop_version, fullest.text)), lines)


def extend(project: Project, fullest: PackageList, lines: ListBuilder) -> Optional[PackageList]:
    if not lines.files:
        return None
    project.unneeded -= package_names(lines.text())
    lines.put_settings()
    named = ([fullest.source] if fullest.source != "none" else []) + lines.files
    return PackageList(" + ".join(named), "%s in the project" % " and ".join(named), fullest.text + lines.text(),
                       fullest.constraints + "".join(line + "\n" for line in lines.constraints),
                       (fullest.files or []) + lines.files)
