"""Chooses the files of a folder that are sent whether or not the collection needs them."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path, PurePath
from typing import Iterable

from testmesh.plugin import sensitive, tree
from testmesh.plugin.layout import BUILD_FILES
from testmesh.plugin.mirror.withheld import LITTER
from testmesh.plugin.paths import leaves


def is_tracked(path: str) -> bool:
    folder, name = os.path.split(path)
    return bool(tree.run_git(folder, "--literal-pathspecs", "ls-files", "--", name))


def is_fit_target(path: str) -> bool:
    """Whether this file may be sent in place of a link to it."""
    folder, name = os.path.split(path)
    if tree.run_git(folder, "check-ignore", "--", name):
        return False
    return is_tracked(path) or not (sensitive.is_store(Path(path).as_posix()) or sensitive.is_like_settings(name))


def is_safe(folder: Path, name: str, path: str) -> bool:
    """`path` has the content for `name`: it is that file of the folder, or the target of that link."""
    is_followed = path != f"{folder}{os.sep}{name}" and Path(path) != folder / name
    if is_followed and not is_fit_target(path):
        return False
    return not (sensitive.is_store(name) or LITTER.fullmatch(name.rpartition("/")[2])) or is_tracked(path)


def list_environments(folder: Path, names: Iterable[str]) -> set[str]:
    """Returns the virtual environments that git neither tracks nor ignores, each with a final slash."""
    return {name.removesuffix(mark) + "/" for name in names for mark in ("/pyvenv.cfg", "/conda-meta/history")
            if name.endswith(mark) and not is_tracked(os.path.join(folder, name))}


def ignored_without_checkout(folder: Path) -> set[str]:
    """A copy without .git, or a checkout that git refuses because of its owner, still has its .gitignore.

    A name that ends with a slash is a whole folder."""
    if not os.path.isfile(folder / ".gitignore") or is_tracked(str(folder / ".gitignore")) or tree.ask_git(str(folder)):
        return set()
    with tempfile.TemporaryDirectory(prefix="testmesh-") as empty:
        tree.run_git(empty, "--git-dir=.", "init", "--bare", "--template=")
        names = tree.run_git(str(folder), "--git-dir", empty, "--work-tree=.", "ls-files", "-z", "--others",
                             "--ignored", "--exclude-standard", "--directory")
    return set(os.fsdecode(names or b"").split("\0")) - {""}


def keep_safe(folder: Path, files: dict[str, str]) -> dict[str, str]:
    """Takes the files that may hold secrets out of a result of tree.gather()."""
    ignored = ignored_without_checkout(folder) | list_environments(folder, files)
    folders = tuple(name for name in ignored if name.endswith("/"))
    return {name: path for name, path in files.items()
            if name not in ignored and not name.startswith(folders) and is_safe(folder, name, path)}


def is_home(folder: Path) -> bool:
    """The folders above the home folder count as well."""
    return Path(os.path.realpath(os.path.expanduser("~"))).is_relative_to(os.path.realpath(folder))


def find_project(folder: Path) -> Path | None:
    """Returns the folder, or its parent as for src/, if that has a build file."""
    return next((each for each in (folder, folder.parent)
                 if not is_home(each) and any(os.path.isfile(each / name) for name in BUILD_FILES)), None)


def gather(folder: Path) -> dict[str, str]:
    """Lists a folder of the import path like tree.gather(). Any folder may be on that path, so one that is neither in
    a checkout nor in a project counts as ignored, and so does the home folder."""
    if is_home(folder):
        return {}
    listed = tree.ask_git(str(folder))
    project = find_project(folder) if listed is None else folder if listed else None
    if not project:
        return {}
    prefix = "" if project == folder else folder.name + "/"
    files = {}
    for name, is_link in tree.list_files(str(folder)).items():
        path = os.path.join(folder, name)
        if is_link and leaves(PurePath(name), os.readlink(path)):
            path = os.path.realpath(path)
            if not os.path.isfile(path):
                continue
        files[prefix + name.replace(os.sep, "/")] = path
    return {name[len(prefix):]: path for name, path in keep_safe(project, files).items()}
