"""Finds the packages whose source is in the upload: workspace members, path dependencies and the project itself.

describe.py puts their folders on the import path and removes them from the requirements, because the index may have an
unrelated package of the same name.
"""
import os
import re
from typing import Dict, List, Optional, Sequence

from describe_project import INPUT_ERRORS, Project, find_workspace, list_members, normalise, strings, table
from describe_requirements import dependency_groups, expand_group, own_dependencies
from describe_rows import OWN_FOLDER, Row, name_own_folder
from describe_sources import read_pipfile, with_sources

MEMBERS_MAX = 100
# `pytest --mesh` sends the dependency ../../lib as OUTSIDE/_/_/lib (python/testmesh/plugin/layout.py).
OUTSIDE = ".testmesh-outside"


class LocalPackage:
    """A package in a folder of the upload. `path` is its import root, `needs` has its requirements, and `inner`
    reads its files."""

    def __init__(self, project: Project, folder: str) -> None:
        self.inner = inner = Project(os.path.join(project.root, folder), is_url=project.is_url)
        own = own_dependencies(inner)
        poetry = table(inner.pyproject, "tool", "poetry").get("name")
        self.name = own.name or (normalise(poetry) if isinstance(poetry, str) else None)
        self.needs = with_sources(project, own.base)  # The workspace's [tool.uv.sources] also apply to its members.
        src = os.path.join(folder, "src")
        self.path = os.path.normpath(src if os.path.isdir(os.path.join(project.root, src)) else folder)


def resolve_folder(project: Project, folder: object) -> Optional[str]:
    """Returns the real path of `folder` relative to the project's root. Returns None if it is the root itself, is
    missing, or lies outside of the upload."""
    if not isinstance(folder, str):
        return None
    folder = os.path.normpath(folder)
    if folder.startswith("../") and not project.folder and project.repository == project.top:
        folder = os.path.join(OUTSIDE, folder.replace("../", "_/"))
    path = os.path.realpath(os.path.join(project.root, folder))
    is_inside = path.startswith(project.repository + os.sep) or project.above and path == project.repository
    if not is_inside or path == project.root or not os.path.isdir(path):
        return None
    return os.path.relpath(path, project.root)


def as_written(place: str) -> str:
    """Turns a path below OUTSIDE back into its original form, such as ../../lib. Other paths are unchanged."""
    found = re.match(re.escape(OUTSIDE) + "/((?:_/)+)(.*)", place)
    return found.group(1).replace("_", "..") + found.group(2) if found else place


def find_sole_project(project: Project) -> List[str]:
    """Returns the only subfolder with a pyproject.toml or setup.py, if the root is not a project itself; else []."""
    if project.pyproject or project.setup_py is not None or project.setup_cfg is not None:
        return []
    entries = [entry for entry in os.scandir(project.root) if entry.name[0] != "."]
    if any(entry.name.endswith(".py") or entry.name in ("tests", "src") for entry in entries):
        return []
    found = [entry.name for entry in entries
             if any(project.exists(entry.name + "/" + name) for name in ("pyproject.toml", "setup.py"))]
    return found if len(found) == 1 else []


def member_folders(project: Project) -> List[str]:
    """Returns the unchecked paths of uv's workspace members, and of the path dependencies of uv, Poetry, Pipenv,
    Hatch and PDM."""
    uv = table(project.pyproject, "tool", "uv")
    found = list_members(project)[:MEMBERS_MAX + 1]
    poetry = table(project.pyproject, "tool", "poetry")
    for sources in (table(uv, "sources"), table(poetry, "dependencies"), table(poetry, "dev-dependencies"),
                    *(table(group, "dependencies") for group in table(poetry, "group").values()),
                    table(read_pipfile(project), "packages"), table(read_pipfile(project), "dev-packages")):
        found += [value["path"] for value in sources.values() if isinstance(value, dict) and
                  isinstance(value.get("path"), str)]
    settings = [project.pyproject, project.toml("hatch.toml")]
    return found + [folder for folder in map(name_own_folder, OWN_FOLDER.finditer(repr(settings)))
                    if any(project.exists(folder + "/" + name) for name in ("pyproject.toml", "setup.py"))]


def sibling_folders(project: Project) -> List[str]:
    """Returns the members of the workspace above a linked folder on which that depends, directly or not."""
    if not find_workspace(project):
        return []
    workspace = project.enter(find_workspace(project))
    own, groups = own_dependencies(project), dependency_groups(project)
    places = filter(None, (resolve_folder(project, path) for path in (workspace.root, *list_members(workspace))))
    members = {part.name: part for part in (LocalPackage(project, place) for place in places)}
    rows = own.base + [row for extra in own.extras.values() for row in extra] + \
        [row for name in groups for row in expand_group(project, groups, name)]
    found = []
    for row in rows:  # The loop appends the requirements of each member.
        part = members.pop(row.name, None)
        if part:
            found.append(part.inner.root)
            rows += part.needs
    return found


def find_local_packages(project: Project, rows: Sequence[Row] = ()) -> List[LocalPackage]:
    """Returns the upload's packages other than the project itself, from its settings and the requirements `rows`."""
    parts: Dict[str, LocalPackage] = {}
    folders = [*member_folders(project), *sibling_folders(project), *find_sole_project(project),
               *(row.folder for row in rows if row.folder)]
    for folder in folders:  # The loop appends the path dependencies of each package.
        place = resolve_folder(project, folder)
        if place is None or place == "." or place in parts:
            continue
        if len(parts) == MEMBERS_MAX:
            project.note("only the first %d local packages are used, which is the limit" % MEMBERS_MAX)
            break
        try:
            part = parts[place] = LocalPackage(project, place)
            if place + "/" != find_workspace(project):
                folders += [os.path.join(as_written(place), other) for other in member_folders(part.inner)]
        except INPUT_ERRORS:
            continue
    return list(parts.values())


def source_roots(project: Project) -> List[str]:
    """Returns the folders, other than the root and src, that installing the project would put on the import path."""
    tool = table(project.pyproject, "tool")
    setuptools = table(tool, "setuptools")
    rows = table(tool, "poetry").get("packages")
    named = [row.get("from") for row in rows if isinstance(row, dict)] if isinstance(rows, list) else []
    named += strings(table(tool, "hatch", "build").get("dev-mode-dirs"))
    named += strings(table(setuptools, "packages", "find").get("where"))
    named += [table(setuptools, "package-dir").get("")]
    folders = table(project.setup_py or {}, "package_dir")
    named += [folders.get("")] + re.findall(r"(?m)^[^\S\n]*=\s*(\S+)", (project.setup_cfg or {}).get(
        "options", {}).get("package_dir") or "")
    places = [resolve_folder(project, folder) for folder in project.first(named, MEMBERS_MAX, "local packages")]
    return sorted({place for place in places if place not in (None, "src")})  # type: ignore[type-var]


def has_module(project: Project, name: str) -> bool:
    """Whether the project has a module or package for the distribution `name`, in its root or in src."""
    module = name.replace("-", "_")
    return any(os.path.exists(os.path.join(project.root, place, module + end))
               for place in ("", "src") for end in ("", ".py"))
