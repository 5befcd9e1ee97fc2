"""Lets the instructor's list of packages decide in a class.

That list becomes the basic one, so it is installed even if the student's lists cannot be. Those may add packages, but
have no say on a package that the instructor names, nor on its dependencies. Only the node knows the dependencies, so it
gets the two lists apart, and joins them (runner/env/given_set.h). It then applies the student's pins of the
dependencies that the code needs (runner/env/given_pins.h).
"""
import os
from dataclasses import replace
from typing import Any, Dict, List, Optional, Set

from describe_imported import read_code, read_students_code, select_imported
from describe_lists import Lists
from describe_project import Project, abbreviate_list
from describe_requirements import BASE_FILES, TEST_FILES, ListBuilder, PackageList, find_given_list, has_given_settings
from describe_rows import BARE, VERSIONED, Row, package_names, valid_names
from describe_settings import is_given, locate_given, read_settings


def follows_given_list(project: Project) -> bool:
    """If the instructor's testmesh.ini names the packages, no other list is read."""
    return not (has_given_settings(project) and read_settings(project).names_requirements)


def find_given_lists(project: Project) -> List[str]:
    first = find_given_list(project)
    return list(filter(None, (first, find_given_list(project, [name for name in TEST_FILES if name != first]))))


def put_given_first(project: Project, lists: Lists) -> Lists:
    names = find_given_lists(project)
    lines = ListBuilder(project)
    for name in names:
        lines.put_file(name)
    if not names or lines.files == lists.basic.files:
        return lists
    given = lines.build(", ".join(names), "the instructor's " + " and ".join(names))
    full = lists.full or lists.basic
    if not set(names) <= set(lists.basic.files):
        full.source, full.files = given.source + " + " + full.source, given.files + full.files
        full.rows, full.constraints = given.rows + full.rows, given.constraints + full.constraints
    return Lists(given, full)


def read_displaced(project: Project, read: List[str]) -> ListBuilder:
    """Returns the rows of the student's files that the instructor's lists have taken the place of. The files `read`
    are in a list already."""
    lines = ListBuilder(project)
    for name in find_given_lists(project):
        text = project.read("%s%s.txt" % locate_given(project, name))
        if text and text != project.read(name):
            lines.files.append("the project's " + name)
            lines.put_text(text, lines.files[-1], 0, False)
    bases = [name for name in sorted(os.listdir(project.root)) if name.lower() == BASE_FILES[0]]
    bases += filter(None, map(project.find, BASE_FILES[1:]))
    base = next((name for name in bases if not is_given(project, name)), None)
    if base and base not in read and not lines.files and find_given_list(project):
        lines.put_file(base)
    return lines


def add_displaced(project: Project, lists: Lists) -> Lists:
    """Adds the packages of those files that the student's code imports. The other rows then narrow versions, since
    an old package may need its old dependencies. The files may be stale, so the student's other lists come first."""
    full = replace(lists.full or lists.basic)
    lines = read_displaced(project, full.files)
    if not lines.rows:
        return lists
    names, listed = package_names(lines.rows), package_names(full.rows)
    used = select_imported(project, names)
    adds = bool(used.keys() - listed)
    decided = listed - package_names(keep_given(project, lists.basic).rows)
    kept = {row for row in lines.rows if (adds if row.option else row.name in used and row.name not in decided)}
    full.rows += tuple(row for row in lines.rows if row in kept)
    if adds or not decided:
        full.constraints += tuple(replace(row, extras=(), hashes=(), index="") for row in lines.rows
                                  if row.form == VERSIONED and row not in kept and row.name not in decided)
        full.constraints += tuple(lines.constraints)
    full.is_guessed = not decided or None
    full.supplies = "".join("%s %s\n" % (name, " ".join(sorted(modules)))
                            for name, modules in sorted(used.items()) if modules and name not in listed)
    full.source, full.files = full.source + " + " + lines.files[0], full.files + lines.files
    if names - used.keys() - listed or names & decided:
        project.note("beside the instructor's list, %s adds only the packages that the code imports; a pyproject.toml "
                     "can add others" % lines.files[0])
    return Lists(lists.basic, full)


def keep_given(project: Project, found: PackageList) -> PackageList:
    """Returns the list without the student's rows."""
    rows, constraints = (tuple(row for row in each if row.place.is_given) for each in (found.rows, found.constraints))
    return replace(found, rows=rows, constraints=constraints,
                   overrides=found.overrides if is_given(project, "pyproject.toml") else None)


def drop_students_lists(project: Project, lists: Lists) -> Lists:
    """For tests that bring all packages with them, as Gradescope's image does."""
    given, full = keep_given(project, lists.basic), lists.full or lists.basic
    listed = package_names(given.rows) | {"pytest"}
    names = valid_names(row for row in (*full.rows, *read_displaced(project, full.files).rows)
                        if row not in given.rows and (row.versions or row.name not in listed))
    if names:
        project.note("as on Gradescope, only the instructor's packages are installed, so the project's lines for these "
                     "have no effect: " + abbreviate_list(sorted(names)))
    sources = list(dict.fromkeys(row.place.source for row in given.rows)) or ["none"]
    return Lists(replace(given, source=", ".join(sources), why="the instructor's setup.sh names all packages",
                         is_given=True, is_resolved=None))


def find_pinned(project: Project, full: Optional[PackageList], run: Dict[str, Any]) -> Optional[PackageList]:
    """Returns the complete list `full` with the imports by which the node chooses among its pins. Adds to `run` the
    imports by which it tries them."""
    if not full or not full.extends_given:
        return None
    own, given = read_students_code(project), read_code(project, True)
    run["imports"] = sorted(own.imports | given.imports)
    imports, given_imports = ("".join(module + "\n" for module in sorted(code.imported)) for code in (own, given))
    return replace(full, source=full.source + " with its pins", imports=imports, given_imports=given_imports)


def let_given_decide(project: Project, lists: Lists) -> Lists:
    """The last change to the complete lists of a student."""
    given = replace(keep_given(project, lists.basic), is_given=True)
    is_all_given = replace(lists.basic, is_given=True) == given
    if follows_given_list(project) and find_given_lists(project):
        full = lists.full or replace(lists.basic, source=given.source + " + the project's settings")
        has_more = lists.full or not is_all_given
        return Lists(given, replace(full, extends_given=True, is_resolved=None) if has_more else None)
    if follows_given_list(project):
        drop_overruled(project, lists)
    lists.basic.is_given = is_all_given or None
    return lists


def drop_overruled(project: Project, lists: Lists) -> None:
    """Removes the student's requirements, constraints and overrides for the instructor's packages. Extras stay."""
    named = [row for row in lists.basic.rows if row.place.is_given]
    names = package_names(row for row in named if row.form)
    dropped: Set[str] = set()

    def is_overruled(row: Row) -> bool:
        return not row.place.is_given and row.name in names and row not in named

    longest = lists.longest_first()[0]
    # A plugin that was pinned for another pytest may break every test.
    frees_plugins = any(is_overruled(row) and row.name == "pytest" for row in longest.rows + longest.constraints)

    def overrule(row: Row) -> Row:
        is_on_index = row.form in (BARE, VERSIONED)
        is_plugin = frees_plugins and is_on_index and not row.place.is_given and row.name.startswith("pytest-")
        if not is_plugin and not is_overruled(row):
            return row
        dropped.add(row.name)
        return row.without_versions() if is_plugin or is_on_index and row.extras else Row(place=row.place)

    for each in lists.longest_first() if names else ():
        each.rows, each.constraints = tuple(map(overrule, each.rows)), tuple(map(overrule, each.constraints))
        each.overrides = each.overrides and tuple(row for row in map(overrule, each.overrides) if row.text)
        each.is_resolved = None
    if dropped:
        project.note("the instructor's list comes first, so the project's own versions of these packages are "
                     "ignored: " + abbreviate_list(sorted(dropped)))
