"""Fuller lists of what a project needs than the one that counts in any case: a part of describe.py.

Each is tried before that one; what cannot be installed costs a note and nothing else."""
import os
import re
from typing import Any, Dict, List, Set

from describe_conda import conda_lines, environment
from describe_developers import needed
from describe_local import find_parts
from describe_locks import locked
from describe_project import Project
from describe_requirements import NOT_INSTALLED, TEST_FILES, Lines, own_dependencies, test_groups
from describe_run import django_settings, django_version
from describe_sources import name_of
from describe_tests import find_pytest_settings
from describe_tools import TOOLS, Group

# "requirement.txt", "Requirements (1).txt", "requirements.txt.txt", "requirements", "reqs.txt", …
LOOSE_NAME = re.compile(r"(requirements?|reqs|requeriments?|requisitos|dependencies)"
                        r"([ _-]*(\(\d+\)|copy|\d|final|v\d))?(\.txt)*$", re.I)
NO_REQUIREMENTS_OF = re.compile(r"\.|(docs?|documentation|examples?|scripts|docker|deploy)$", re.I)
LOCAL_FILE = "requirements/local.txt"
FOLDERS_MAX = 200


def loose_files(project: Project) -> List[str]:
    """Files that are meant as requirements and called otherwise, at the top or one folder below it."""
    found: List[str] = []
    below = []
    for entry in sorted(os.scandir(project.root), key=lambda entry: entry.name)[:FOLDERS_MAX]:
        if entry.is_file() and LOOSE_NAME.match(entry.name) and entry.name.lower() != "requirements.txt":
            found.append(entry.name)
        elif entry.is_dir(follow_symlinks=False) and not NO_REQUIREMENTS_OF.match(entry.name):
            below.append(project.find(entry.name + "/requirements.txt"))
    return found or [name for name in below if name]


def names_in(text: str) -> Set[str]:
    return set(map(name_of, text.splitlines())) - {""}


class Better:
    """Lines on top of what was found, and in words where they are from."""

    def __init__(self, project: Project, found: Dict[str, Any]) -> None:
        self.project = project
        self.lines = Lines(project)
        self.files = set(found["files"])
        self.names = names_in(found["text"])
        self.used: List[str] = []
        self.for_developers: List[Group] = []
        self.has_test_list = any("test" in name.lower() for name in self.files)

    def put_file(self, name: str) -> None:
        if name not in self.files:
            self.lines.put_file(name)
            self.names |= names_in(self.lines.text())
            self.used.append(name)

    def put_project(self, project: Project, place: str = "") -> None:
        """What the tests of the project, or of a part of it, need by its own tables."""
        own = own_dependencies(project)
        standard = [Group(name, lines, name.split()[-1]) for name, _, lines in test_groups(project, own)]
        groups = standard[:1] + [group for group in standard if group.name != "dev"][:1]
        for group in groups + [group for tool in TOOLS for group in tool(project)]:
            group = Group(place + group.source, own.resolve(group.lines), group.name)
            if group.name and "test" not in group.name:
                self.for_developers.append(group)
            else:
                self.has_test_list |= bool(group.name and group.lines)
                self.put(group.lines, group.source)
        file, packages, for_pip = environment(project)
        lines = conda_lines(project, file, packages, self.names | set(map(name_of, for_pip)))
        self.put(lines + [line for line in for_pip if line[0] != "-"], place + file)
        if place:
            return
        for line in for_pip:
            include = re.match(r"-r\s*(?:file:)?(\S+)$", line)
            if include:
                self.put_file(os.path.normpath(include.group(1)))
            elif line[0] == "-":
                self.put([line], file)

    def put_for_developers(self) -> None:
        """After all other lists. If those include one for tests, only the packages that the tests may need."""
        lines = [line for group in self.for_developers for line in self.fresh(group.lines)]
        kept = lines
        if lines and (self.has_test_list or "pytest" in self.names):
            kept = needed(self.project, lines, self.names, str(find_pytest_settings(self.project)[2]))
        for group in self.for_developers:
            self.put([line for line in group.lines if line in kept], group.source)
        self.project.unneeded |= set(map(name_of, lines)) - self.names

    def fresh(self, items: List[str]) -> List[str]:
        """What the lines before have not named already: theirs may be pinned."""
        return [item for item in items if (name_of(item) or item) not in self.names]

    def put(self, items: List[str], source: str) -> None:
        fresh = self.fresh(items)
        if any(not item.startswith("#") for item in fresh):
            self.lines.put_list(fresh, source)
            self.names |= {name_of(item) or item for item in fresh}
            self.used.append(source)


def note_unneeded(project: Project) -> None:
    names = sorted(project.unneeded - {""})
    if names:
        project.note("the tests do not seem to need these packages for developers, so they are not installed "
                     "(add a needed one to the list for tests): %s" % ", ".join(names))


def find_better(project: Project, found: Dict[str, Any]) -> List[Dict[str, str]]:
    """What to try first, the fullest list in front: requirements as in `found`."""
    if found["source"] == "testmesh.ini":
        return []
    better = Better(project, found)
    own = own_dependencies(project)
    if not own.base and not any(name.lower().endswith(".txt") for name in found["files"]):
        for name in loose_files(project):
            better.put_file(name)
    if own.base and own.source not in better.files:
        better.put(own.base, "%s dependencies" % own.source)
    if not any(project.find(name) for name in TEST_FILES) and project.exists(LOCAL_FILE):
        better.put_file(LOCAL_FILE)
    better.put_project(project)
    for part in find_parts(project, found["text"]):
        better.put_project(part.inner, part.path + " ")
    better.put_for_developers()
    for_pytest = any(key.upper() == "DJANGO_SETTINGS_MODULE" for key in find_pytest_settings(project)[2])
    is_managed = django_settings(project)
    if is_managed or for_pytest:
        django = [] if "django" in better.names else ["Django" if better.names else django_version(project)]
        better.put(django + ["pytest-django"], "manage.py" if is_managed else "DJANGO_SETTINGS_MODULE")
    lock, pins = locked(project)
    has_versions = any(name.lower().endswith((".txt", "uv.lock", "pylock.toml")) for name in found["files"])
    if not better.used and (has_versions or not pins or not found["text"]):
        return []
    better.lines.put_settings()
    project.notes[:] = [note for note in project.notes if NOT_INSTALLED not in note]
    named = ([found["source"]] if found["source"] != "none" else []) + better.used
    pinned = '#line 1 "%s"\n%s\n' % (lock, "\n".join(pins)) if pins else ""
    return [{"source": " + ".join(named[:4] + ([lock] if pins else [])),
             "why": "%s in the project" % " and ".join(named[:4]),
             "text": found["text"] + better.lines.text(), "constraints": found["constraints"] + pinned}]
