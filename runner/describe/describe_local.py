"""What an upload holds itself: a part of describe.py.

A member of a workspace, a dependency by its path and the project itself are taken from their folders. The
index may have a stranger's package of the same name."""
import glob
import os
import re
from typing import Dict, List, Optional

from describe_project import INPUT_ERRORS, Project, normalise, strings, table
from describe_requirements import own_dependencies
from describe_sources import read_pipfile, with_sources

MEMBERS_MAX = 100
# `pytest --mesh` sends the dependency ../../lib as OUTSIDE/_/_/lib (python/testmesh/plugin/layout.py).
OUTSIDE = ".testmesh-outside"


class LocalPackage:
    """A folder of the upload that is a package: its name, where its code is, what it needs."""

    def __init__(self, project: Project, folder: str) -> None:
        self.inner = inner = Project(os.path.join(project.root, folder))
        own = own_dependencies(inner)
        poetry = table(inner.pyproject, "tool", "poetry").get("name")
        self.name = own.name or (normalise(poetry) if isinstance(poetry, str) else None)
        self.needs = with_sources(project, own.base)  # the sources of a workspace hold for its members
        src = os.path.join(folder, "src")
        self.path = os.path.normpath(src if os.path.isdir(os.path.join(project.root, src)) else folder)


def resolve_folder(project: Project, folder: object) -> Optional[str]:
    """A folder below the root as it is called there, None for any other."""
    if not isinstance(folder, str):
        return None
    folder = os.path.normpath(folder)
    if folder.startswith("../") and not project.folder:
        folder = os.path.join(OUTSIDE, folder.replace("../", "_/"))
    path = os.path.realpath(os.path.join(project.root, folder))
    if not path.startswith(project.top + os.sep) or path == project.root or not os.path.isdir(path):
        return None
    return os.path.relpath(path, project.root)


def as_written(place: str) -> str:
    """The reverse of what inside() does with a folder outside of the project."""
    found = re.match(re.escape(OUTSIDE) + "/((?:_/)+)(.*)", place)
    return found.group(1).replace("_", "..") + found.group(2) if found else place


def find_sole_project(project: Project) -> List[str]:
    """A tree that is sent whole may have its only project in a folder."""
    if project.pyproject or project.setup_py is not None or project.setup_cfg is not None:
        return []
    entries = [entry for entry in os.scandir(project.root) if entry.name[0] != "."]
    if any(entry.name.endswith(".py") or entry.name in ("tests", "src") for entry in entries):
        return []
    found = [entry.name for entry in entries
             if any(project.exists(entry.name + "/" + name) for name in ("pyproject.toml", "setup.py"))]
    return found if len(found) == 1 else []


def member_folders(project: Project) -> List[str]:
    uv = table(project.pyproject, "tool", "uv")
    workspace = table(uv, "workspace")
    left_out = {path for pattern in strings(workspace.get("exclude")) if not os.path.isabs(pattern)
                for path in glob.iglob(os.path.join(project.root, pattern))}
    found: List[str] = []
    for pattern in strings(workspace.get("members")):
        if not os.path.isabs(pattern) and ".." not in pattern.split("/"):
            found += sorted(path for path in glob.iglob(os.path.join(project.root, pattern))
                            if path not in left_out)[:MEMBERS_MAX]
    poetry = table(project.pyproject, "tool", "poetry")
    for sources in (table(uv, "sources"), table(poetry, "dependencies"), table(poetry, "dev-dependencies"),
                    *(table(group, "dependencies") for group in table(poetry, "group").values()),
                    table(read_pipfile(project), "packages"), table(read_pipfile(project), "dev-packages")):
        found += [value["path"] for value in sources.values() if isinstance(value, dict) and
                  isinstance(value.get("path"), str)]
    return found


def parse_folder_line(line: str) -> Optional[str]:
    """The folder of a line such as `-e ./lib`, `./lib[extra]` or `lib @ ./lib`."""
    named = re.match(r"[^@;#]+@ (\.{1,2}/.*?)(?: ;.*)?$", line)
    if named:
        return named.group(1)
    found = re.match(r"\s*(?:(?:-e|--editable)[\s=]*)?[\"']?(?:file:)?(\.{1,2}/[^\s\"'\[]+|(?<=[\s=])[\w.-]+/?)"
                     r"(?:\[[^\]]*\])?[\"']?\s*(?:#.*)?$", line)
    return found.group(1) if found else None


def find_local_packages(project: Project, text: str) -> List[LocalPackage]:
    """The packages that the upload holds beside the project itself; `text` are requirement lines."""
    parts: Dict[str, LocalPackage] = {}
    folders = [*member_folders(project), *find_sole_project(project), *map(parse_folder_line, text.splitlines())]
    for folder in folders:  # which grows by the dependencies of each
        place = resolve_folder(project, folder)
        if place is None or place == "." or place in parts or len(parts) >= MEMBERS_MAX:
            continue
        try:
            part = parts[place] = LocalPackage(project, place)
            folders += [os.path.join(as_written(place), other) for other in member_folders(part.inner)]
        except INPUT_ERRORS:
            continue
    return list(parts.values())


def source_roots(project: Project) -> List[str]:
    """Folders that an installation of the project puts on the path, where it is not built: those that its
    settings name besides the root and src."""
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
    places = [resolve_folder(project, folder) for folder in named[:MEMBERS_MAX]]
    return sorted({place for place in places if place not in (None, "src")})  # type: ignore[type-var]


def has_module(project: Project, name: str) -> bool:
    """Whether the project's own name is that of code that it has."""
    module = name.replace("-", "_")
    return any(os.path.exists(os.path.join(project.root, place, module + end))
               for place in ("", "src") for end in ("", ".py"))


def drop_local_lines(text: str, names: List[str], project: Project) -> str:
    """Requirement lines but for those of packages that the upload has, and of its folders."""
    kept = []
    for line in text.splitlines():
        found = re.match(r"\s*([A-Za-z0-9][\w.-]*)\s*(?:[\[<>=!~;@(#]|$)", line)
        folder = parse_folder_line(line)
        if found and normalise(found.group(1)) in names or folder and resolve_folder(project, folder):
            line = "#"  # the lines behind keep their numbers
        kept.append(line)
    return "\n".join(kept) + "\n" if kept else ""
