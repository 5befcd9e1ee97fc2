"""Parses the arguments of describe.py, and adds the packages that they request.

The arguments carry the options of the user's request and facts about the node. Besides the project's own requirements,
they can call for extras, dependency groups and pytest-cov.
"""
from typing import Dict, List, NamedTuple, Optional, Sequence, Tuple

from describe_local import find_local_packages
from describe_project import Project, normalise, table
from describe_reader import choose_python
from describe_requirements import (
    OF_COVERAGE, OF_FORMAT, OF_OPTION, ListBuilder, PackageList, dependency_groups, expand_group, own_dependencies,
    place_rows,
)
from describe_rows import Row, package_names, parse_items, parse_row
from describe_tools import convert_table, poetry_extras


class Request(NamedTuple):
    """The parsed arguments. Texts and lists are empty if their option is absent."""
    versions: List[str]  # the available Python versions, with the default first
    python: str
    prefer_python: str
    extras: List[str]
    groups: List[str]
    coverage: bool
    given: bool          # The project is graded with an instructor's tests.
    # the instructor's Python version, which overrides the project's; None outside of a class
    class_python: Optional[str]
    here: List[str]      # this node's full versions (3.11.7), if `versions` has the mesh's minor ones (3.11)
    services: List[str]
    tox: str             # the name of a tox environment; "none" turns tox off
    paths: List[str]     # the tests to run, relative to the top of the upload
    has_own_command: bool  # the arguments and the directory of tox's test command do not apply
    as_of: str           # the cutoff date for packages, from the request, instructor or commit; or "none"
    dated_pythons: List[str]  # the versions among which that date chooses; empty for all
    fixed_python: str    # the version that a fallback or an earlier plan has chosen, unless it is the default
    settings: str        # the path of a JSON file with the upload's parsed testmesh.ini files
    answers: str         # the path of a file with the answers that tox, uv and the backend have given so far
    is_mirror: bool      # Mirror mode: the caller's own environment is reproduced, and nothing is detected.
    directory: str       # with `is_mirror`: where pytest starts, relative to the top
    # The project is installed as its author would do it: built, and with all test groups. Never with `given`.
    is_as_author: bool
    is_url: bool         # with `is_as_author`: the project was sent as the URL of a repository
    folder: str          # with `given`: the instructor's files are placed below this folder
    tags: List[str]      # with `is_url`: the git tags of its commit
    packages: List[Row]  # further requirements
    has_arguments: bool  # with `is_as_author`: the request has arguments for pytest
    absent_services: List[str]  # with `is_as_author`: those that the evaluation cannot start,
    variables: List[str]        # and the names of the request's variables and secrets
    lacks_setup: bool    # with `is_as_author`: the request has no set-up command, so the job's steps may run
    is_date_for_python: bool  # `as_of` chooses only the Python


def read_request(args: Sequence[str]) -> Request:
    """Parses the arguments, which put_arguments() in node/prepare/stage_describe.c writes."""
    def values(flag: str) -> List[str]:
        return [word.partition("=")[2] for word in args if word.startswith("--%s=" % flag)]

    return Request([word for word in args if not word.startswith("--")], "".join(values("python")),
                   "".join(values("prefer-python")), values("extra"), values("group"), "--coverage" in args,
                   "--given" in args, next(iter(values("class-python")), None), values("here"), values("service"),
                   "".join(values("tox")), values("path"), "--own-command" in args,
                   "".join(values("as-of")), values("dated-python"), "".join(values("fixed-python")),
                   "".join(values("settings")), "".join(values("answers")),
                   "--mirror" in args, "".join(values("directory")),
                   "--as-author" in args and "--given" not in args, "--url" in args, "".join(values("folder")),
                   "".join(values("tags")).split(), parse_items(values("with")), "--has-arguments" in args,
                   values("absent-service"), "".join(values("variables")).split(), "--lacks-setup" in args,
                   "--date-for-python" in args)


def requested_python(request: Request, required: Optional[str]) -> str:
    """Returns the available Python version that the request names, or "". A version that is only preferred must also
    satisfy the project's specifier `required`."""
    versions = [version for version in request.versions
                if version.split(".")[:2] == (request.python or request.prefer_python).split(".")]
    if not versions or request.python or not required:
        return "".join(versions[:1])
    return choose_python(required, versions) or ""


def groups_of(project: Project) -> Dict[str, List[Row]]:
    """Returns the requirements of each dependency group (PEP 735 or Poetry), by normalised name."""
    standard = dependency_groups(project)
    poetry = table(project.pyproject, "tool", "poetry", "group")
    return {**{normalise(name): convert_table(project, table(group, "dependencies")) for name, group in poetry.items()},
            **{name: own_dependencies(project).resolve(expand_group(project, standard, name)) for name in standard}}


def extras_of(project: Project) -> Dict[str, List[Row]]:
    """Returns the requirements of each extra, by normalised name."""
    own = own_dependencies(project)
    return {**poetry_extras(project), **{name: own.expand(name) for name in own.extras}}


def expand_self_install(project: Project, packages: List[Row]) -> Tuple[List[Row], bool]:
    """Replaces rows such as `-e .[extra]` in `packages`, the requirements of an instructor's tests, by the project's
    dependencies.

    Returns the new rows, and whether the project must be built. Like pip, it ignores an unknown extra.
    """
    others = [row for row in packages if not row.is_self]
    if others == packages or project.folder or not any(map(project.exists, ("pyproject.toml", "setup.py"))):
        return others, False
    extras = [row for each in packages if each.is_self for name in each.extras
              for row in extras_of(project).get(normalise(name), ())]
    poetry = convert_table(project, table(project.pyproject, "tool", "poetry", "dependencies"))
    return (own_dependencies(project).base or poetry) + extras + others, True


def add_requested(project: Project, request: Request, lists: List[PackageList],
                  packages: List[Row]) -> Optional[str]:
    """Appends the requested extras, groups and requirements, `packages` and, for coverage, pytest-cov to each
    requirement list.

    Extras and groups are also looked up in the members of a workspace. Returns an error message if a name is unknown.
    """
    lines = ListBuilder(project)
    if packages:
        lines.put_list(packages, OF_FORMAT)
    if request.packages:
        lines.put_list(request.packages, OF_OPTION)
    owners = [project] + [part.inner for part in find_local_packages(project, lists[0].rows)] \
        if request.extras or request.groups else []
    for kind, names, find in (("optional dependencies", request.extras, extras_of),
                              ("dependency group", request.groups, groups_of)):
        known = [find(owner) for owner in owners]
        for name in names:
            found = [rows[normalise(name)] for rows in known if normalise(name) in rows]
            if not found:
                return 'the project has no %s "%s"; it has: %s' % (
                    kind, name, ", ".join(sorted({key for rows in known for key in rows})) or "none")
            lines.put_list(sum(found, []), "%s %s" % (kind, name))
    for each in lists:
        each.rows += tuple(lines.rows)
        if request.coverage and "pytest-cov" not in package_names(each.rows):
            each.rows += place_rows(project, [parse_row("pytest-cov")], OF_COVERAGE)
    return None
