"""Chooses the git-ignored files that mirror mode sends anyway, such as generated modules and compiled extensions.

These are the code and translations that the local collection has loaded, and other such files in the imported packages.
A file whose name suggests settings or secrets is never chosen. files.py calls Folder.choose().
"""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import Iterable, Iterator

from testmesh.plugin import sensitive, tree
from testmesh.plugin.mirror.loaded import Loaded, is_loadable

# Folders with installed code: the environment, Python itself, and testmesh.
INSTALLED = (sys.prefix, sys.base_prefix, str(Path(__file__).parents[2]))


def is_environment(folder: str) -> bool:
    """Whether the folder has installed packages, which reach the mesh in another way."""
    return (folder in INSTALLED or os.path.basename(folder) in ("site-packages", "dist-packages")
            or any(os.path.exists(os.path.join(folder, name)) for name in ("pyvenv.cfg", "conda-meta")))


def list_entries(folder: str) -> list[os.DirEntry[str]]:
    try:
        with os.scandir(folder) as entries:
            return list(entries)
    except OSError:
        return []  # the tests could not read it either


class Folder:
    """The project, or a folder of the import path. Names are relative to it and have slashes."""

    def __init__(self, path: Path) -> None:
        self.path = str(path)
        self.prefixes = {os.path.normcase(os.path.join(each, "")) for each in (path, os.path.realpath(path))}
        self.searched = {"": True}

    def names(self, paths: Iterable[str]) -> set[str]:
        """Returns the names of the paths that are in this folder and in no environment, cache or linked folder."""
        names = {path[len(prefix):].replace(os.sep, "/") for path in paths for prefix in self.prefixes
                 if os.path.normcase(path + os.sep).startswith(prefix)}
        return {name for name in names if self._is_searched(name.rpartition("/")[0])}

    def locate(self, name: str) -> str:
        return os.path.join(self.path, *name.split("/"))

    def _is_searched(self, name: str) -> bool:
        if name not in self.searched:
            parent, _, last = name.rpartition("/")
            path = self.locate(name)
            self.searched[name] = self._is_searched(parent) and not (
                last in tree.FOLDERS or os.path.islink(path) or is_environment(path))
        return self.searched[name]

    def _list_package_code(self, packages: set[str]) -> Iterator[str]:
        """Yields the code and translations in these package folders. Only regular packages are searched recursively,
        because any folder can be imported as a namespace package."""
        pending = [(name, os.path.isfile(os.path.join(self.locate(name), "__init__.py"))) for name in packages]
        seen = set(pending)
        while pending:
            folder, is_regular = pending.pop()
            if not self._is_searched(folder):
                continue
            for entry in list_entries(self.locate(folder)):
                name = f"{folder}/{entry.name}".lstrip("/")
                if entry.name.startswith(".") and entry.name != ".libs":
                    continue
                if is_loadable(name):
                    yield name
                elif is_regular and entry.is_dir(follow_symlinks=False) and (name, True) not in seen:
                    pending.append((name, True))

    def choose(self, loaded: Loaded, sent: set[str], above: str) -> dict[str, str]:
        """Returns the paths of the files to add to `sent`, by name. The check for secrets puts `above` before each
        name.

        A link never brings a file along, but it may give a second name to a file that is sent anyway, as libfast.so
        does to libfast.so.1."""
        needed = self.names(loaded.files).union(self._list_package_code(self.names(loaded.packages)))
        paths = {name: self.locate(name) for name in needed - sent if not sensitive.is_like_settings(above + name)}
        links = {name: os.path.realpath(path) for name, path in paths.items() if os.path.islink(path)}
        chosen = {name: path for name, path in paths.items() if name not in links and os.path.isfile(path)}
        known = sent.union(chosen)
        return {**chosen, **{name: path for name, path in links.items() if self.names([path]) & known}}
