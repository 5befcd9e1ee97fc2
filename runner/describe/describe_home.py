"""Finds the folder of an upload that holds the project, such as backend/. That folder is called its home.

describe.py starts here. Unless the top of the upload is a project itself, the home is the folder with settings that
holds most of the test files, or else most of the other Python files.

Settings and packages are read in that folder, and its tests run there, as after `cd backend`. The rest of the upload
stays in place, and all paths of the description are relative to the top. run["home"] tells payload.py:

    {"folder": str,         the project's folder
     "runs_there": bool,    false if it has no tests, or if the top has the settings of pytest
     "outside": [str]}      test files in other folders; they run from the top
"""
import os
import re
from collections import Counter
from typing import Callable, List, Optional

from describe_above import lacks_package
from describe_full import DJANGO_SOURCES
from describe_places import PYTEST_SETTINGS
from describe_project import Project, abbreviate_list, table
from describe_request import Request
from describe_requirements import find_requirements, own_dependencies
from describe_result import Description
from describe_settings import read_settings
from describe_tests import list_sources

PACKAGE_LISTS = re.compile(
    r"(?i)requirements.*\.txt|requirements|pyproject\.toml|setup\.(py|cfg)|Pipfile|(uv|poetry)\.lock"
    r"|pylock\.toml|environment\.ya?ml")
# Together with PACKAGE_LISTS, this must cover the names by which runner/intake/ recognises settings files.
SETTINGS = re.compile("|".join(map(re.escape, (*PYTEST_SETTINGS, "testmesh.ini", "noxfile.py", "manage.py"))), re.I)
TESTS = re.compile(r"(?:.*/)?(test_[^/]*|[^/]*_test|tests)\.py")
BORROWED_CHECKED = 20  # packages; more than come with pytest, so the loss of the list shows
INNER_FOLDERS = ("src", "test", "tests")  # These are parts of a project, and never a project themselves.


def describe_upload(top: str, describe: Callable[[Project], Description], asked: Request) -> Description:
    """Returns the description of the upload in `top`. The callback `describe` describes one of its folders.

    An instructor's tests always run from the top, and no note names them.
    """
    upload = Project(top, is_url=asked.is_url)
    sources = [path for path in list_sources(upload) if path.endswith(".py")]
    homes = {path: find_project_folder(upload, path) for path in {os.path.dirname(source) for source in sources}}
    test_counts = Counter(homes[os.path.dirname(path)] for path in sources if TESTS.fullmatch(path))
    code_counts = Counter(homes[os.path.dirname(path)] for path in sources if not TESTS.fullmatch(path))
    found = describe(upload)
    folder = None if has_own_packages(upload, found) else majority(test_counts) or majority(code_counts)
    if asked.folder and any(has_file(upload, os.path.join(asked.folder, inner), PACKAGE_LISTS)
                            for inner in ("", "test", "tests")):
        folder = asked.folder

    def describe_with_list(project: Project, alone: Description) -> Description:
        lender = find_lender(project, alone)
        if not lender:
            return alone
        borrower = Project(top, project.folder, asked.is_url)
        borrower.lender = lender
        borrowed = describe(borrower)
        return make_droppable(borrowed, alone) if asked.is_as_author else borrowed

    if folder:
        project = Project(top, folder, asked.is_url)
        found = merge_descriptions(project, describe_with_list(project, describe(project)), found, asked.given)
    else:
        found = describe_with_list(upload, found)
    read = found.lists.longest_first()[0].files + found.run.get("paths", [])
    unread = [home + "/" for home in sorted(test_counts) if home and has_file(upload, home, PACKAGE_LISTS) and
              home != folder and not any((path + "/").startswith(home + "/") for path in read)]
    if unread:
        remedy = upload.remedy("send it alone", "send the link to that folder")
        found.notes.append("any packages listed in %s were not installed; to test such a folder with its own "
                           "packages, %s" % (abbreviate_list(unread), remedy))
    return found


def names_packages(project: Project) -> bool:
    """Whether the folder has a list of packages. Settings that only configure tools are none."""
    return bool(own_dependencies(project).name or project.setup_py is not None or
                "poetry" in table(project.pyproject, "tool") or
                any(PACKAGE_LISTS.fullmatch(name) and name not in ("pyproject.toml", "setup.cfg")
                    for name in os.listdir(project.root)))


def find_lender(project: Project, found: Description) -> str:
    """Returns the nearest folder with a list of packages above a linked folder that needs one; else "". `found` is its
    description without that list."""
    is_guessed = not found.lists.full or set(found.lists.full.files) <= set(DJANGO_SOURCES)
    if not project.above or has_own_packages(project, found) or not is_guessed or not lacks_package(project):
        return ""
    owners = {up: Project(os.path.join(project.root, up)) for up in project.above}
    return next((up for up, owner in owners.items() if names_packages(owner) or find_requirements(owner).files), "")


def make_droppable(borrowed: Description, alone: Description) -> Description:
    """Lets the node do without the borrowed lists. If an import then fails, the harness finds their packages missing
    (describe_origins.py), and there is no mark."""
    found = borrowed.lists.full or borrowed.lists.basic
    names = [row.name for row in found.rows if row.name and not row.marker]
    facts = borrowed.run.get("unsupported", {})
    facts["bound"] = {**dict.fromkeys(names[:BORROWED_CHECKED], found.source), **facts.get("bound", {})}
    return borrowed._replace(unborrowed=alone.lists.full or alone.lists.basic,
                             run=dict(borrowed.run, unsupported=facts))


def has_file(upload: Project, folder: str, names: "re.Pattern[str]") -> bool:
    path = os.path.join(upload.root, folder)
    return os.path.isdir(path) and any(map(names.fullmatch, os.listdir(path)))


def find_project_folder(upload: Project, folder: str) -> str:
    """Returns the outermost folder with settings or a package list on the path to `folder`; "" if there is none."""
    home = ""
    for name in folder.split("/"):
        if not name or name.lower() in INNER_FOLDERS:
            break
        home = os.path.join(home, name)
        if has_file(upload, home, PACKAGE_LISTS) or has_file(upload, home, SETTINGS):
            return home
    return ""


def majority(counts: "Counter[str]") -> Optional[str]:
    """Returns the folder that has more than half of the total count, or None."""
    return next((folder for folder, count in counts.items() if 2 * count > sum(counts.values())), None)


def has_own_packages(upload: Project, found: Description) -> bool:
    """Whether the top is a project itself. A pyproject.toml that only configures tools or lists one member of a
    workspace does not make it one."""
    if found.tox or any(question["tool"] == "tox" for question in found.questions):
        return True
    members = table(upload.pyproject, "tool", "uv", "workspace").get("members")
    if members and "project" not in upload.pyproject:
        return len(found.run.get("paths", [])) > 1
    return bool(names_packages(upload) or found.lists.basic.files or read_settings(upload).names_requirements)


def merge_descriptions(project: Project, inner: Description, outer: Description, has_given_tests: bool) -> Description:
    """Combines `inner`, the description of the project's folder, with `outer`, that of the whole upload. The result has
    paths relative to the top, and includes the tests outside of the folder."""
    def from_top(paths: List[str]) -> List[str]:
        return [os.path.normpath(os.path.join(project.folder, path)) for path in paths]

    run, tests, source = inner.run, inner.tests, inner.source
    outside = [path for path in outer.tests.candidates if not path.startswith(project.folder + "/")]
    runs_there = bool(inner.tox) or "directory" in run.get("command", {}) or bool(tests.candidates) and \
        (not outer.tests.settings["section"] or outer.run.get("inherits_settings", False)) and \
        not project.exists(project.ancestors[-1] + "conftest.py")
    run["home"] = {"folder": project.folder, "runs_there": runs_there, "outside": outside}
    run["paths"] = from_top(["."] + (["src"] if source.has_src_layout else []) + run.get("paths", []))
    if runs_there:
        tests = tests._replace(candidates=from_top(tests.candidates) + outside, files=outer.tests.files,
                               is_simple=tests.is_simple and not outside)
        run["tests"] = from_top(run["tests"]) + outside if run.get("tests") else []
    else:
        tests = outer.tests._replace(is_simple=False)
        run["tests"] = outer.run.get("tests", [])
    for found in inner.lists.longest_first():
        if found.source != "none":
            found.source = "%s/: %s" % (project.folder, found.source)
    notes = ["the project is in %s/: its settings and packages are read there" % project.folder]
    if runs_there and outside and not has_given_tests:
        notes.append("tests outside of %s/ run from the top folder: %s" % (project.folder, abbreviate_list(outside)))
    return inner._replace(tests=tests, source=source._replace(manage=source.manage and from_top([source.manage])[0]),
                          notes=notes + inner.notes)
