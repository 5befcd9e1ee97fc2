"""Lets the instructor's list of packages decide in a class (the rule INSTRUCTORS_LIST).

That list becomes the basic one, so it is installed even if the student's lists cannot be. Those may add packages, but
have no say on a package that the instructor names. Under INSTRUCTORS_SET they have none on its dependencies either.
Only the node knows those, so it gets the two lists apart, and joins them (runner/env/given_set.h).
"""
import os
import re
from dataclasses import replace
from typing import Iterator, List, Set, Tuple

from describe_full import package_names
from describe_imported import select_imported
from describe_lists import Lists
from describe_project import Project, abbreviate_list
from describe_request import ORIGINS
from describe_requirements import (
    BASE_FILES, TEST_FILES, ListBuilder, PackageList, find_given_list, is_given, locate_given,
)
from describe_settings import NAME, nearest_files, read_settings
from describe_sources import name_of

MARK = re.compile(r'#line \d+ "(.*)"')
LINE = re.compile(r"(?:.*\\\n)*.*\n")  # with its continuations
URL = re.compile(r"[\w+]+://")
VERSIONED = re.compile(r"\s*(?P<name>[\w.-]+(\[[^]]*\])?)\s*([<>=!~(][^;#\n]*|(?=[;#]|$))(?P<marker>;[^#\\\n]*)?")


def has_given_settings(project: Project) -> bool:
    return any(file["is_given"] for file in nearest_files(project)[-1:])


def follows_given_list(project: Project) -> bool:
    """If the instructor's testmesh.ini names the packages, no other list is read."""
    return "INSTRUCTORS_LIST" in project.rules and not (
        has_given_settings(project) and read_settings(project).names_requirements)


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
    given = PackageList(", ".join(names), "the instructor's " + " and ".join(names), lines.text(),
                        "".join(line + "\n" for line in lines.constraints), lines.files)
    full = lists.full or lists.basic
    if not set(names) <= set(lists.basic.files or ()):
        full.source, full.files = given.source + " + " + full.source, lines.files + (full.files or [])
        full.text, full.constraints = given.text + full.text, given.constraints + full.constraints
    return Lists(given, full)


def read_displaced(project: Project, read: List[str]) -> ListBuilder:
    """Returns the lines of the student's files that the instructor's lists have taken the place of. The files `read`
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


def make_constraint(line: str) -> str:
    """Returns a constraint with the requirement's version, or else a comment. The lines keep their numbers."""
    pin = VERSIONED.match(re.split(r"\s--|\\", line)[0])
    first = re.sub(r"\[.*?\]", "", pin[0]).strip() if pin and pin[3] else "#"
    return first + "\n#" * (line.count("\n") - 1) + "\n"


def add_displaced(project: Project, lists: Lists) -> Lists:
    """Adds the packages of those files that the student's code imports. The other lines then narrow versions, since
    an old package may need its old dependencies. The files may be stale, so the student's other lists come first."""
    full = replace(lists.full or lists.basic)
    lines = read_displaced(project, full.files or [])
    if not lines.parts:
        return lists
    names, listed = package_names(lines.text()), package_names(full.text)
    used = select_imported(project, names)
    adds = bool(used.keys() - listed)
    given = keep_given(project, lists.basic)
    decided = listed - package_names(given.text)
    for line in LINE.findall(lines.text()):
        blank = line if MARK.match(line) else "#\n" * line.count("\n")
        is_kept = adds if line.startswith("-") else name_of(line) in used and name_of(line) not in decided
        narrows = (adds or not decided) and not is_kept and not MARK.match(line) and name_of(line) not in decided
        full.text += line if is_kept else blank
        full.constraints += make_constraint(line) if narrows else blank
    full.constraints += "".join(line + "\n" for line in lines.constraints if adds or not decided)
    full.is_guessed = not decided or None
    full.supplies = "".join("%s %s\n" % (name, " ".join(sorted(modules)))
                            for name, modules in sorted(used.items()) if modules and name not in listed)
    full.source, full.files = full.source + " + " + lines.files[0], (full.files or []) + lines.files
    if names - used.keys() - listed or names & decided:
        project.note("beside the instructor's list, %s adds only the packages that the code imports; a pyproject.toml "
                     "can add others" % lines.files[0])
    return Lists(lists.basic, full)


def list_lines(project: Project, text: str) -> Iterator[Tuple[str, bool]]:
    """Yields each line with its end, and whether the instructor wrote it."""
    is_instructors = False
    for line in LINE.findall(text):
        mark = MARK.match(line)
        if mark:
            file = mark[1].partition(" ")[0]  # a section or key may follow
            is_instructors = mark[1] in ORIGINS or is_given(project, mark[1]) or (
                has_given_settings(project) if file == NAME else is_given(project, file))
        yield line, is_instructors


def keep_given(project: Project, found: PackageList) -> PackageList:
    """Returns the list without the student's lines."""
    text, constraints = ("".join(line for line, is_instructors in list_lines(project, lines) if is_instructors)
                         for lines in (found.text, found.constraints))
    return replace(found, text=text, constraints=constraints,
                   overrides=found.overrides if is_given(project, "pyproject.toml") else None)


def let_given_decide(project: Project, lists: Lists) -> Lists:
    """The last change to the complete lists of a student."""
    has_sets = "INSTRUCTORS_SET" in project.rules
    given = replace(keep_given(project, lists.basic), is_given=True)
    is_all_given = replace(lists.basic, is_given=True) == given
    if has_sets and follows_given_list(project) and find_given_lists(project):
        full = lists.full or replace(lists.basic, source=given.source + " + the project's settings")
        has_more = lists.full or not is_all_given
        return Lists(given, replace(full, extends_given=True, is_resolved=None) if has_more else None)
    if follows_given_list(project):
        drop_overruled(project, lists)
    lists.basic.is_given = has_sets and is_all_given or None
    return lists


def drop_overruled(project: Project, lists: Lists) -> None:
    """Removes the student's requirements, constraints and overrides for the instructor's packages. Extras stay."""
    basic = lists.basic
    named = {line.strip() for line, is_instructors in list_lines(project, basic.text) if is_instructors}
    names = {name_of(line) for line in named if not URL.match(line)} - {""}
    dropped: Set[str] = set()

    def is_overruled(line: str, is_instructors: bool) -> bool:
        return not is_instructors and line.strip() not in named and name_of(line) in names

    longest = lists.longest_first()[0]
    # A plugin that was pinned for another pytest may break every test.
    frees_plugins = any(is_overruled(*row) and name_of(row[0]) == "pytest"
                        for row in list_lines(project, longest.text + longest.constraints))

    def keep_others(text: str) -> str:
        kept: List[str] = []
        for line, is_instructors in list_lines(project, text):
            pin = VERSIONED.match(line)
            is_plugin = frees_plugins and pin and not is_instructors and name_of(line).startswith("pytest-")
            if is_plugin or is_overruled(line, is_instructors):
                dropped.add(name_of(line))
                is_needed = pin and (is_plugin or "[" in pin["name"])
                first = pin["name"] + (pin["marker"] or "") if pin and is_needed else "#"
                line = first + "\n#" * (line.count("\n") - 1) + "\n"  # The following lines keep their numbers.
            kept.append(line)
        return "".join(kept)

    for each in lists.longest_first() if names else ():
        each.text, each.constraints = keep_others(each.text), keep_others(each.constraints)
        each.overrides = each.overrides and keep_others(each.overrides).replace("#\n", "")  # already in plain form
        each.is_resolved = None
    if dropped:
        project.note("the instructor's list comes first, so the project's own versions of these packages are "
                     "ignored: " + abbreviate_list(sorted(dropped)))
