"""Recognises simple projects, whose test modules follow from the file names alone.

describe.py reports this as "simple", and the node then need not run pytest to list the modules. Any setting, plugin or
hook that could change pytest's collection rules that out.
"""
import os
import re
from typing import Any, Dict, List

from describe_project import Project
from describe_requirements import PackageList
from describe_run import find_metadata_folder

ENTRIES_MAX = 2000
# Packages that make pytest look at other files: its plugins, and tools that bring one under another name.
PLUGIN = re.compile(r"pytest-|tavern|nbval|sybil|robotframework")
# Signs that a conftest.py may affect collection: a hook, an ignore list, or a star import that may bring either.
HOOK = re.compile(r"pytest_|collect_ignore|import\s*\*")
DOCTEST = re.compile(r"test.*\.txt", re.S)  # pytest collects these files as doctests by default.


def count_source_bytes(project: Project) -> int:
    """Returns the total size of the project's Python files. Stops counting after about ENTRIES_MAX files."""
    size = seen = 0
    for folder, _, files in os.walk(project.root):
        size += sum(os.lstat(os.path.join(folder, name)).st_size for name in files if name.endswith(".py"))
        seen += len(files)
        if seen > ENTRIES_MAX:
            break
    return size


def may_affect_collection(project: Project, folder: str, name: str) -> bool:
    """Whether the entry `name` of `folder` may change the set of modules that pytest collects."""
    path = os.path.join(folder, name)
    if name == "conftest.py":
        text = project.read(os.path.relpath(path, project.root))
        return text is None or HOOK.search(text) is not None
    return os.path.islink(path) or DOCTEST.fullmatch(name) is not None


def is_simple(project: Project, settings: Dict[str, Any], run: Dict[str, Any], lists: List[PackageList]) -> bool:
    """Whether pytest would collect only by its default patterns. `settings` are pytest's, `run` is the result of
    find_run(), and `lists` are the requirement lists."""
    # With a metadata folder, the project may itself be a pytest plugin.
    is_plugin = find_metadata_folder(project) or \
        any("pytest11" in package.get("entry_points", {}) for package in [run["own"], *run.get("locals", ())])
    if settings["section"] is not None or run["tests"] or is_plugin or "PYTEST_" in str(run["env"]) or \
            run.get("command") or any(PLUGIN.match(row.name) for found in lists for row in found.rows):
        return False
    if any(project.exists(up + "conftest.py") for up in project.above):
        return False
    seen = 0
    for folder, folders, files in os.walk(project.root):
        seen += len(folders) + len(files)
        if seen > ENTRIES_MAX or any(may_affect_collection(project, folder, name) for name in folders + files):
            return False
    return True
