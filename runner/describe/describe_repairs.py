"""Says which lines a project has declared, and what describe.py itself has had to repair (proto/base/repair.h).

A node's list joins several sources, and has lines of testmesh's own. If that list cannot be installed, the project is
at fault only if an installer also refuses one of the sources by itself. runner/env/sift.py asks that.
"""
from typing import Dict, List, Optional, Set

from describe_ci import Ci
from describe_full import DJANGO_SOURCES
from describe_lists import Lists
from describe_project import FAILED, INCOMPLETE, Project
from describe_reader import reject, write_row
from describe_request import Request
from describe_requirements import OF_OPTION, ORIGINS, PackageList
from describe_rows import Row
from describe_services import list_absent_databases
from describe_tox import Tox

CONSTRAINT = "-c "  # as in sift.py


def is_declared(row: Row) -> bool:
    """Conda's files are for another installer."""
    return bool(row.name) and not reject(row, "") and row.place.source not in (*ORIGINS, *DJANGO_SOURCES) and \
        not row.place.file.endswith((".yml", ".yaml"))


def write_declared(found: PackageList, plain: PackageList, tox: Optional[Tox]) -> Optional[str]:
    """Returns the lines of `found` that are still in `plain`, with a blank line after each source. Returns None if all
    of `plain` has one source. A package whose version the request chooses is no longer the project's matter."""
    chosen = {row.name for row in found.rows if row.place.source == OF_OPTION and row.plain_versions}
    lines = {prefix + write_row(row) for prefix, rows in (("", plain.rows), (CONSTRAINT, plain.constraints))
             for row in rows if row.name}
    sources: Dict[str, Set[str]] = {}
    for prefix, rows in ("", found.rows), (CONSTRAINT, found.constraints):
        for row in filter(is_declared, rows):
            source = row.place.root or row.place.file
            is_borrowed = tox and prefix and not source.startswith(tox.file)  # tox does not read the project's pins
            if prefix + write_row(row) in lines and row.name not in chosen and not is_borrowed:
                sources.setdefault(source, set()).add(prefix + write_row(row))
    groups: List[Set[str]] = list(sources.values()) or [set()]
    return None if lines in groups else "".join("".join(line + "\n" for line in sorted(group)) + "\n" for group in groups)


def mark_declared(project: Project, lists: Lists, plain: Lists, tox: Optional[Tox]) -> None:
    """Sets `declared` of the lists that a node may shorten. `plain` are the `lists` in plain form."""
    declaring = lists.basic if lists.basic.has_versions else lists.full or lists.basic
    for each in filter(None, (plain.basic, plain.full)):
        each.declared = write_declared(declaring, each, tox)
    if declaring.flaw and not project.lender:
        project.repair(FAILED, declaring.flaw)


def check_database(project: Project, ci: Ci, asked: Request) -> None:
    absent = list_absent_databases(ci.job, asked)
    if absent:
        project.repair(INCOMPLETE, "the job %s of %s tests with %s, which no node has; to test without, %s" % (
            ci.job.name, ci.job.file, " and ".join(absent),
            project.remedy("set services = none in testmesh.ini", "choose other servers with --service")))
