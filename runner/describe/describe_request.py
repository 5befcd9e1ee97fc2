"""What a request asks for besides the project's own lists: a part of describe.py."""
import re
from typing import Any, Dict, List, NamedTuple, Optional, Sequence, Tuple

from describe_local import find_local_packages
from describe_project import Project, normalise, table
from describe_reader import choose_python, parse_self_install
from describe_requirements import ListBuilder, dependency_groups, expand_group, own_dependencies
from describe_tools import convert_table, poetry_extras


class Request(NamedTuple):
    versions: List[str]  # of the node's interpreters
    python: str
    prefer_python: str
    extras: List[str]
    groups: List[str]
    coverage: bool
    given: bool          # an instructor's tests decide
    class_python: Optional[str]  # the instructor's requirement, which alone counts; None outside of a class
    here: List[str]      # this node's releases, where `versions` are the minor versions of the mesh
    services: List[str]
    tox: str             # the name of an environment, "none" or ""
    paths: List[str]     # of the tests to run, relative to the top
    has_own_command: bool  # the arguments and the directory of tox's test command do not apply
    as_of: str           # the date of the request, the instructor or the commit; or "none", or ""
    dated_pythons: List[str]  # the versions among which that date chooses; empty for all
    settings: str        # the file of runner/intake/ini_files.h; "" if the upload has no testmesh.ini
    answers: str         # the file of node/prepare/answers.h; "" if there are none
    has_recipes: bool    # doc_has_recipes(); without it, projects are read as in earlier releases
    is_mirror: bool      # the caller's environment decides, see describe_mirror.py
    directory: str       # with `is_mirror`: where pytest starts, relative to the top
    has_real_runners: bool  # with `given`: doc_has_real_runners()
    is_as_author: bool   # doc_installs_as_author()
    is_url: bool         # with `is_as_author`: the project is a repository,
    tags: List[str]      # and its commit has these tags


def read_request(args: Sequence[str]) -> Request:
    """As put_arguments() in node/prepare/stage_describe.c writes them."""
    def values(flag: str) -> List[str]:
        return [word.partition("=")[2] for word in args if word.startswith("--%s=" % flag)]

    return Request([word for word in args if not word.startswith("--")], "".join(values("python")),
                   "".join(values("prefer-python")), values("extra"), values("group"), "--coverage" in args,
                   "--given" in args, next(iter(values("class-python")), None), values("here"), values("service"),
                   "".join(values("tox")), values("path"), "--own-command" in args,
                   "".join(values("as-of")), values("dated-python"),
                   "".join(values("settings")), "".join(values("answers")), "--recipes" in args, "--mirror" in args,
                   "".join(values("directory")), "--imitated" not in args,
                   "--as-author" in args, "--url" in args, "".join(values("tags")).split())


def requested_python(request: Request, required: Optional[str]) -> str:
    """The node's interpreter that the request names; "" if there is none. A preferred one must suit the project."""
    versions = [version for version in request.versions
                if version.split(".")[:2] == (request.python or request.prefer_python).split(".")]
    if not versions or request.python or not required:
        return "".join(versions[:1])
    return choose_python(required, versions) or ""


def groups_of(project: Project) -> Dict[str, List[str]]:
    standard = dependency_groups(project)
    poetry = table(project.pyproject, "tool", "poetry", "group")
    return {**{normalise(name): convert_table(project, table(group, "dependencies")) for name, group in poetry.items()},
            **{name: own_dependencies(project).resolve(expand_group(project, standard, name)) for name in standard}}


def extras_of(project: Project) -> Dict[str, List[str]]:
    own = own_dependencies(project)
    return {**poetry_extras(project), **{name: own.expand(name) for name in own.extras}}


def expand_self_install(project: Project, packages: List[str]) -> Tuple[List[str], bool]:
    """Replaces the lines such as `-e .[extra]` among the `packages` of the tests' formats by the project's
    dependencies. Also returns whether the project must be built for them. Like pip, it ignores an unknown extra."""
    others = [line for line in packages if parse_self_install(line) is None]
    if others == packages or project.folder or not any(map(project.exists, ("pyproject.toml", "setup.py"))):
        return others, False
    extras = [line for each in packages for name in parse_self_install(each) or ()
              for line in extras_of(project).get(normalise(name), ())]
    poetry = convert_table(project, table(project.pyproject, "tool", "poetry", "dependencies"))
    return (own_dependencies(project).base or poetry) + extras + others, True


def add_requested(project: Project, request: Request, lists: List[Dict[str, Any]],
                  packages: List[str]) -> Optional[str]:
    """Appends the extras and groups, also of the members of a workspace, the `packages` of the tests' formats and
    pytest-cov to each list. Returns a refusal if a name is unknown."""
    lines = ListBuilder(project)
    if packages:
        lines.put_list(packages, "the format of the tests")
    owners = [project] + [part.inner for part in find_local_packages(project, lists[0]["text"])] \
        if request.extras or request.groups else []
    for kind, names, find in (("extra", request.extras, extras_of), ("dependency group", request.groups, groups_of)):
        known = [find(owner) for owner in owners]
        for name in names:
            found = [rows[normalise(name)] for rows in known if normalise(name) in rows]
            if not found:
                return 'the project has no %s "%s"; it has: %s' % (
                    kind, name, ", ".join(sorted({key for rows in known for key in rows})) or "none")
            lines.put_list([line for rows in found for line in rows], "%s %s" % (kind, name))
    for each in lists:
        has_cov = re.search(r"(?im)^[^\S\n]*pytest[-_.]cov\b(?![-_.])", each["text"] + lines.text())
        each["text"] += lines.text() + ('#line 1 "coverage"\npytest-cov\n' if request.coverage and not has_cov else "")
    return None
