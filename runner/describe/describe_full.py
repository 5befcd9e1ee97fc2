"""Builds the "full" requirement list: the basic list plus the packages that the project names elsewhere.

The basic list (describe_requirements.py) comes from the first source that matches. Projects often spread their needs
over more: misnamed requirements files, the tables of Poetry, Pipenv, PDM and Hatch, a Conda environment, or local
packages. The node tries the full list first. A failure to install the additions only causes a note.
"""
import os
import re
from typing import List, Optional

from describe_conda import conda_lines, read_conda_environment
from describe_developers import select_needed
from describe_local import find_local_packages
from describe_locks import read_lock_pins
from describe_project import Project
from describe_reader import is_too_old
from describe_requirements import (
    NOT_INSTALLED, TEST_FILES, ListBuilder, PackageList, own_dependencies, place_rows, test_groups,
)
from describe_rows import Row, package_names, parse_items, valid_names
from describe_run import django_settings, django_version
from describe_tests import find_pytest_settings
from describe_tools import TOOL_READERS, Group

# "requirement.txt", "Requirements (1).txt", "requirements.txt.txt", "requirements", "reqs.txt", …
MISNAMED_FILE = re.compile(r"(requirements?|reqs|requeriments?|requisitos|dependencies)"
                           r"([ _-]*(\(\d+\)|copy|\d|final|v\d))?(\.txt)*$", re.I)
IGNORED_FOLDER = re.compile(r"\.|(docs?|documentation|examples?|scripts|docker|deploy)$", re.I)
DJANGO_SOURCES = ("manage.py", "DJANGO_SETTINGS_MODULE")  # These name no package; Django is a guess.
LOCAL_FILE = "requirements/local.txt"


def find_misnamed_files(project: Project) -> List[str]:
    """Returns the requirements files with unusual names at the top, or else each requirements.txt one folder below."""
    found: List[str] = []
    below = []
    for entry in sorted(os.scandir(project.root), key=lambda entry: entry.name):
        if entry.is_file() and MISNAMED_FILE.match(entry.name) and entry.name.lower() != "requirements.txt":
            found.append(entry.name)
        elif entry.is_dir(follow_symlinks=False) and not IGNORED_FOLDER.match(entry.name):
            below.append(project.find(entry.name + "/requirements.txt"))
    return found or [name for name in below if name]


class FullList:
    """Collects the rows that are added to the basic list `found`. `names` has all packages listed so far, and `used`
    the sources of the additions, for display."""

    def __init__(self, project: Project, found: PackageList) -> None:
        self.project = project
        self.lines = ListBuilder(project)
        self.files = set(found.files)
        self.names = package_names(found.rows)
        # A student's rows for these must reach the node, which knows whether the instructor's apply.
        self.given = package_names(row for row in found.rows + found.constraints
                                   if row.place.is_given and row.place.number)
        self.used: List[str] = []
        self.for_developers: List[Group] = []
        self.has_test_list = any("test" in name.lower() for name in self.files)

    def put_file(self, name: str) -> None:
        if name not in self.files:
            self.lines.put_file(name)
            self.names |= package_names(self.lines.rows)
            self.used.append(name)

    def put_project(self, project: Project, prefix: str = "") -> None:
        """Adds the requirements from the tool settings of the project or of a local package, whose path is then
        `prefix`. Groups that are not named for tests are deferred to put_for_developers()."""
        own = own_dependencies(project)
        standard = [group for _, group in test_groups(project, own)]
        groups = standard[:1] + [group for group in standard if group.name != "dev"][:1]
        for group in groups + [group for tool in TOOL_READERS for group in tool(project)]:
            group = Group(prefix + group.source, own.resolve(group.rows), group.name)
            if group.name and "test" not in group.name:
                self.for_developers.append(group)
            else:
                self.has_test_list |= bool(group.name and group.rows)
                self.put(group.rows, group.source)
        file, packages, for_pip = read_conda_environment(project)
        rows = conda_lines(project, file, packages, self.names | package_names(for_pip))
        self.put(rows + [row for row in for_pip if not row.option], prefix + file)
        for row in for_pip if not prefix else ():
            if row.option == "-r" and row.is_include:
                self.put_file(os.path.normpath(re.sub("^file:", "", row.value)))
            elif row.option:
                self.put([row], file)

    def put_for_developers(self) -> None:
        """Adds the deferred development groups; call it after put_project(). If the project has a list for tests, only
        the packages that the tests may need are added."""
        rows = [row for group in self.for_developers for row in self.unlisted(group.rows)]
        kept = rows
        if rows and (self.has_test_list or "pytest" in self.names):
            kept = select_needed(self.project, rows, self.names)
        for group in self.for_developers:
            self.put([row for row in group.rows if row in kept], group.source)
        self.project.unneeded |= valid_names(rows) - self.names

    def unlisted(self, rows: List[Row]) -> List[Row]:
        """Returns the rows whose packages are not listed yet. An earlier row wins, because it may pin a version."""
        return [row for row in rows if (row.name or row.written or row.index) not in self.names or
                row.name in self.given]

    def put(self, rows: List[Row], source: str, file: str = "") -> None:
        unlisted = self.unlisted(rows)
        if any(row.written[:1] not in ("", "#") for row in unlisted):
            self.lines.put_list(unlisted, source, file)
            self.names |= {row.name or row.written or row.index for row in unlisted}
            self.used.append(source)


def note_unneeded(project: Project) -> None:
    names = sorted(project.unneeded - {""})
    if names:
        project.facts.append("the tests do not seem to need these packages for developers, so they are not "
                             "installed: " + ", ".join(names))


def find_full(project: Project, found: PackageList) -> Optional[PackageList]:
    """Returns the full list, or None if it would add nothing to the basic list `found`."""
    full, basic_files = FullList(project, found), found.files
    own = own_dependencies(project)
    if not own.base and not any(name.lower().endswith(".txt") for name in basic_files):
        for name in find_misnamed_files(project):
            full.put_file(name)
    if own.base and own.source not in full.files:
        full.put(own.base, "%s dependencies" % own.source, own.source)
    if not any(project.find(name) for name in TEST_FILES) and project.exists(LOCAL_FILE):
        full.put_file(LOCAL_FILE)
    full.put_project(project)
    for part in find_local_packages(project, found.rows):
        full.put_project(part.inner, part.path + " ")
    full.put_for_developers()
    for_pytest = any(key.upper() == "DJANGO_SETTINGS_MODULE" for key in find_pytest_settings(project)[2])
    is_managed = django_settings(project)
    if is_managed or for_pytest:
        django = [] if "django" in full.names else ["Django" if full.names else django_version(project)]
        is_old = any(row.name == "django" and is_too_old(row.versions, "2.2")
                     for row in (*found.rows, *full.lines.rows, *parse_items(django)))
        # Later versions declare no need of a newer Django, but fail in every test.
        plugin = "pytest-django<4.5" if is_old else "pytest-django"
        full.put(parse_items([*django, plugin]), DJANGO_SOURCES[not is_managed])
    lock, pins = read_lock_pins(project)
    if not full.used and (found.has_versions or not pins or not found.rows):
        return None
    full.lines.put_settings()
    project.notes[:] = [note for note in project.notes if NOT_INSTALLED not in note]
    named = ([found.source] if found.source != "none" else []) + full.used
    pinned = place_rows(project, pins, lock) if pins else ()
    return PackageList(" + ".join(named[:4] + ([lock] if pins else [])), "%s in the project" % " and ".join(named[:4]),
                       (*found.rows, *full.lines.rows), found.constraints + pinned, basic_files + full.lines.files,
                       flaw=found.flaw or next(iter(full.lines.flaws), None))
