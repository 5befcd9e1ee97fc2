"""Chooses the files of a folder that are uploaded by default, for the project and for the folders that it imports.

Files that git tracks are sent. An untracked file is sent unless it is ignored, temporary, a part of a virtual
environment, or likely to hold secrets. A link to a file outside of the folder is replaced with that file, if the file
passes similar checks.
"""

from __future__ import annotations

import os
import re
from pathlib import Path, PurePath

from testmesh.plugin import gitignore, sensitive, tree
from testmesh.plugin.paths import leaves
from testmesh.plugin.tree import Status

TEMPORARY_FILE = re.compile(r"\.coverage(\..*)?|\.testmondata.*|.*(\.py[co]|\.sw[a-p]|~)|\.#.*", re.S)
ENVIRONMENT_MARKS = ("/pyvenv.cfg", "/conda-meta/history")
VENV_PARTS = ("bin/", "include/", "lib/", "lib64", "share/", "Scripts/", "Include/", "Lib/", "pyvenv.cfg")
KEY_HEAD_BYTES = 1024


def is_private_key(name: str, path: str) -> bool:
    """Finds keys that their names do not reveal, such as deploy_key or the JSON of a service account."""
    if not sensitive.KEY_FILE.fullmatch(name.rpartition("/")[2]):
        return False
    try:
        with open(path, "rb", buffering=0) as file:
            return bool(sensitive.PRIVATE_KEY.search(file.read(KEY_HEAD_BYTES)))
    except OSError:
        return False  # it cannot be sent either


def may_send_target(path: str) -> bool:
    """Whether this file may be sent in place of a link to it."""
    folder, name = os.path.split(path)
    tracked = tree.run_git(folder, "--literal-pathspecs", "ls-files", "--", name)
    if tracked:
        return True
    if gitignore.is_ignored(Path(path)) if tracked is None else tree.run_git(folder, "check-ignore", "--", name):
        return False
    return not (sensitive.is_secret_store(Path(path).as_posix()) or sensitive.is_like_settings(name)
                or is_private_key(name, path))


def list_environments(untracked: list[str]) -> tuple[str, ...]:
    """Returns the beginnings of the names in virtual environments. `python -m venv .` makes one at the top."""
    folders = tuple(name.removesuffix(mark) + "/" for mark in ENVIRONMENT_MARKS for name in untracked
                    if name.endswith(mark))
    return folders + (VENV_PARTS if "pyvenv.cfg" in untracked else ())


class Selection:
    """The chosen and the withheld files of one folder. Names are relative to it, and have slashes."""

    def __init__(self, folder: Path) -> None:
        self.files: dict[str, str] = {}  # the paths to send, by name
        self.untracked: dict[str, Status] = {}  # the names in `files` that git does not track
        self.withheld: list[str] = []  # files that may hold secrets
        self.links: list[str] = []  # links that lead out of the folder; a file is sent in place of a link to it
        listed, prefix = tree.list_files(str(folder)), os.path.join(folder, "")
        others = {name: status for name, (status, _) in listed.items() if status is not Status.TRACKED}
        environments = list_environments(list(others))
        ignored = Status.IGNORED
        for name, (status, is_link) in listed.items():
            path = prefix + name
            if name not in others:
                self._add(name, path, is_link)
            elif name.startswith(environments) or TEMPORARY_FILE.fullmatch(name.rpartition("/")[2]):
                continue
            elif sensitive.is_secret_store(name) or (
                    status is not ignored and not is_link and is_private_key(name, path)):
                self.withheld.append(name)
            elif status is not ignored and self._add(name, path, is_link):
                self.untracked[name] = status

    def _add(self, name: str, path: str, is_link: bool) -> bool:
        """Follows a link that would be broken on the mesh. Returns whether a file is sent."""
        if is_link and leaves(PurePath(name), os.readlink(path)):
            path = os.path.realpath(path)
            is_file = os.path.isfile(path)
            is_withheld = is_file and not may_send_target(path)
            (self.withheld if is_withheld else self.links).append(name)
            if is_withheld or not is_file:
                return False
        self.files[name] = path
        return True


def is_home(folder: Path) -> bool:
    """Whether this is the user's home folder or a folder above it."""
    return Path(os.path.realpath(os.path.expanduser("~"))).is_relative_to(os.path.realpath(folder))


def has_build_file(folder: Path) -> bool:
    return not is_home(folder) and any(os.path.isfile(folder / name) for name in tree.BUILD_FILES)


def select_imported(folder: Path) -> Selection | None:
    """Chooses the files of a folder on the import path. Any folder may be there, so the result is None for the home
    folder, and for one that is neither in a checkout nor in a project."""
    if is_home(folder):
        return None
    listed = tree.list_with_git(str(folder))
    is_in_project = listed is None and (has_build_file(folder) or (
        has_build_file(folder.parent) and not gitignore.Rules(folder.parent).ignores(folder.name + "/")
        and not sensitive.is_secret_store(folder.name)))
    return Selection(folder) if listed or is_in_project else None
