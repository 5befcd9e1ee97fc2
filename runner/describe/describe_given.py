"""Lets the instructor's list of packages decide in a class (the rule INSTRUCTORS_LIST).

That list becomes the basic one, so it is installed even if the student's lists cannot be. Those may add packages, but
have no say on a package that the instructor names.
"""
import re
from typing import Iterator, List, Set, Tuple

from describe_lists import Lists
from describe_project import Project, abbreviate_list
from describe_request import ORIGINS
from describe_requirements import TEST_FILES, ListBuilder, PackageList, find_given_list, is_given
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


def put_given_first(project: Project, lists: Lists) -> Lists:
    first = find_given_list(project)
    names = list(filter(None, (first, find_given_list(project, [name for name in TEST_FILES if name != first]))))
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
