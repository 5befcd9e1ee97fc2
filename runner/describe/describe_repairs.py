"""Says which lines a project has declared, and what describe.py itself has had to repair (proto/base/repair.h).

A node's list joins several sources, and has lines of testmesh's own. If that list cannot be installed, the project is
at fault only if an installer also refuses one of the sources by itself. runner/env/sift.py asks that.
"""
from dataclasses import replace
from typing import Dict, Optional, Set

from describe_ci import Ci
from describe_full import DJANGO_SOURCES, find_misnamed_files
from describe_lists import Lists
from describe_project import FAILED, INCOMPLETE, Project
from describe_reader import reject, write_row
from describe_request import Request
from describe_requirements import OF_COVERAGE, OF_FORMAT, OF_OPTION, PackageList
from describe_rows import Row
from describe_servers import SERVERS
from describe_services import list_absent_databases, rank_services
from describe_tox import Tox

CONSTRAINT = "-c "  # as in sift.py


def is_declared(row: Row) -> bool:
    """Conda's files are for another installer."""
    return bool(row.name) and not reject(row, "") and not row.place.file.endswith((".yml", ".yaml")) and \
        row.place.source not in (OF_FORMAT, OF_COVERAGE, *DJANGO_SOURCES)


def list_included(project: Project, files: Set[str]) -> Set[str]:
    """Returns the files, and all that they include."""
    more = {other for file in files for other in project.includes.get(file, ())}
    return files if more <= files else list_included(project, files | more)


def write_declared(project: Project, found: PackageList, plain: PackageList, tox: Optional[Tox]) -> Optional[str]:
    """Returns the lines of `found` that are still in `plain`, with a blank line after each source. Returns None if all
    of `plain` has one source. The request's version of a package replaces the project's."""
    chosen = {row.name for row in found.rows if row.place.source == OF_OPTION and row.plain_versions}
    lines = {prefix + write_row(row) for prefix, rows in (("", plain.rows), (CONSTRAINT, plain.constraints))
             for row in rows if row.name}
    of_tox = list_included(project, {tox.file + " deps", tox.file + " constraints"}) if tox else set()
    by_file: Dict[str, Set[str]] = {}
    for prefix, rows in ("", found.rows), (CONSTRAINT, found.constraints):
        for row in filter(is_declared, rows):
            is_borrowed = tox and prefix and row.place.file not in of_tox  # tox does not read the project's pins
            if not is_borrowed and (row.name not in chosen or row.place.source == OF_OPTION):
                by_file.setdefault(row.place.file, set()).update(lines & {prefix + write_row(row)})
    groups = sorted({tuple(sorted(line for each in list_included(project, {file}) for line in by_file.get(each, ())))
                     for file in {*by_file, *project.includes}}) or [()]
    return None if lines in map(set, groups) else "".join("\n".join(group) + "\n\n" for group in groups)


def mark_declared(project: Project, owner: Project, lists: Lists, plain: Lists, tox: Optional[Tox]) -> None:
    """Sets `declared` of the lists that a node may shorten. `plain` are the `lists` of `owner` in plain form. The full
    list counts only in place of requirements files, and without those that it has taken from the folders below."""
    declaring = lists.basic
    if lists.full and not declaring.has_versions:
        below = list_included(owner, {name for name in find_misnamed_files(owner) if "/" in name})
        rows, constraints = (tuple(row for row in each if row.place.file not in below)
                             for each in (lists.full.rows, lists.full.constraints))
        flaw = declaring.flaw if below else lists.full.flaw
        declaring = replace(lists.full, rows=rows, constraints=constraints, flaw=flaw)
    for each in filter(None, (plain.basic, plain.full)):
        each.declared = write_declared(owner, declaring, each, tox)
    if declaring.flaw and owner is project:
        project.repair(FAILED, declaring.flaw)


def check_database(project: Project, ci: Ci, asked: Request) -> None:
    """Also checks the job that would be the main one if the nodes had all supported servers."""
    best = max(ci.equals or [ci.job], key=lambda job: rank_services(job, {server.name for server in SERVERS}))
    for job in ci.job, best:
        absent = list_absent_databases(job, asked)
        if absent:
            project.repair(INCOMPLETE, "the job %s of %s tests with %s, which no node has; to test without, %s" % (
                job.name, job.file, " and ".join(absent),
                project.remedy("set services = none in testmesh.ini", "choose other servers with --service")))
            return
