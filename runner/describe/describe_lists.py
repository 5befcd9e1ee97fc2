"""Chooses the lists of packages of a project. A node installs the longest one that works (node/prepare/setup.h).

This is the one place that decides which sources count. The other modules read a source, or build one list.
"""
from dataclasses import replace
from functools import partial
from typing import List, NamedTuple, Optional

from describe_ci import Ci
from describe_full import find_full, note_unneeded
from describe_groups import find_extended, find_grouped, find_named, find_of_job, find_whole
from describe_local import LocalPackage, find_local_packages, has_module, resolve_folder
from describe_origins import add_origins, yield_torch_index
from describe_project import Project
from describe_reader import PRE, check_rows, least_for_tests, write_row
from describe_recipe import add_constraints
from describe_requirements import ORIGINS, PackageList, find_requirements, own_dependencies, place_rows, title_of
from describe_rows import Row
from describe_settings import Settings
from describe_tox import Tox
from describe_tox_packages import tox_requirements
from describe_uv import follow_uv


class Lists(NamedTuple):
    """Each list contains the one before it, and is None if it would add nothing."""
    basic: PackageList
    full: Optional[PackageList] = None
    grouped: Optional[PackageList] = None
    extended: Optional[PackageList] = None
    of_job: Optional[PackageList] = None
    named: Optional[PackageList] = None
    whole: Optional[PackageList] = None

    def longest_first(self) -> List[PackageList]:
        return [each for each in reversed(self) if each]


def choose_lists(project: Project, tox: Optional[Tox], ci: Optional[Ci], detects_packages: bool,
                 has_groups: bool) -> Lists:
    """With `detects_packages`, sources other than testmesh.ini count. With `has_groups`, all groups for tests do."""
    if tox:
        return Lists(tox_requirements(project, tox))
    basic = find_requirements(project)
    full = find_full(project, basic) if detects_packages else None
    lists = Lists(basic, full)
    if has_groups:
        lists = lists._replace(grouped=find_grouped(project, basic, full or basic, ci))
    if ci:
        lists = lists._replace(extended=find_extended(project, lists.longest_first()[0], ci))
        lists = lists._replace(of_job=find_of_job(project, lists.longest_first()[0], ci))
        lists = lists._replace(named=find_named(project, lists.longest_first()[0], ci))
        lists = lists._replace(whole=find_whole(project, lists.longest_first()[0], ci))
    note_unneeded(project)
    return lists


def keep_own(project: Project, lists: Lists) -> List[LocalPackage]:
    """Takes the packages that the upload holds itself out of the lists, and returns those besides the project."""
    parts = find_local_packages(project, lists.longest_first()[0].rows)
    names = [part.name for part in parts if part.name]
    own_name = own_dependencies(project).name
    if own_name and has_module(project, own_name):
        names.append(own_name)
    needs = [row for part in parts if part.needs for row in place_rows(project, part.needs, part.path)]
    for found in lists.longest_first():
        found.rows, found.constraints = (
            tuple(Row(place=row.place) if row.form and row.name in names or resolve_folder(project, row.folder or None)
                  else row for row in rows) for rows in ((*found.rows, *needs), found.constraints))
    return parts


def add_versions(project: Project, lists: Lists, testmesh: Settings, python: str) -> None:
    """Applies uv.lock and the key `constraints` to the complete lists. `python` is the chosen version, or ""."""
    if not testmesh.names_requirements:
        follow_uv(project, lists.longest_first(), python)
    add_constraints(project, testmesh, lists.longest_first())


def in_plain_form(project: Project, lists: Lists, has_given_tests: bool, python: str) -> Lists:
    """Returns the lists as an installer may see them. A rejected row outside of the basic list costs only a note,
    unless it names an index. `python` is the chosen version, or ""."""
    kept = ("offer",) if has_given_tests else ("offer", "index")
    title = partial(title_of, project)

    def locate(item: str, source: str) -> str:
        return source if source in ORIGINS else project.locate_item(item, source)

    def check(found: PackageList, notes: List[str]) -> PackageList:
        (rows, rejected), (constraints, more) = (
            check_rows(list(map(yield_torch_index, each)), notes, least_for_tests(python), title, locate,
                       bool(found.extends_given))
            for each in (found.rows, found.constraints))
        plain = replace(found, rows=rows, constraints=constraints, rejected=rejected + more)
        add_origins(project, plain, found.list_locks(), has_given_tests)
        return plain

    def check_longer(found: Optional[PackageList]) -> Optional[PackageList]:
        if not found:
            return None
        plain = check(found, [])
        return replace(plain, rejected=[each if each in basic.rejected or each["kind"] in kept else
                                        dict(each, kind="spare") for each in plain.rejected])

    basic = check(lists.basic, project.notes)
    full = check_longer(lists.full)
    if full:  # If not all of its lines go together, the first ones have the most weight.
        by_line = {write_row(row): row for row in basic.rows + full.rows}
        full.rows = tuple(sorted(by_line.values(), key=lambda row: row.text != PRE))
    return Lists(basic, full, *map(check_longer, lists[2:]))
