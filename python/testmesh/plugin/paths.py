"""Translates between local paths and names on the mesh, which are relative POSIX paths. Pure.

A local path is a PurePath, and its class decides the rules, so those of Windows can be tested anywhere.
"""

from __future__ import annotations

import ntpath
import posixpath
import re
from pathlib import PurePath, PureWindowsPath
from typing import TypeVar

Local = TypeVar("Local", bound=PurePath)

# A drive or a stream, a wildcard, a name that loses its last character, or a device.
NOT_ON_WINDOWS = re.compile(r'.*([<>:"|?*\x00-\x1f].*|[. ])|(CON|PRN|AUX|NUL|CON(IN|OUT)\$|(COM|LPT)[0-9¹²³]) *(\..*)?',
                            re.I | re.S)
# Bytes that are not UTF-8, control characters, a backslash, or a drive letter (runner/intake/name.c).
NOT_ON_MESH = re.compile(r"[\ud800-\udfff\x00-\x1f\x7f-\x9f\\]|\A[A-Za-z]:")


def printable(name: str) -> str:
    return repr(name.encode(errors="surrogateescape"))[1:] if not name.isprintable() else name


def join(folder: Local, text: str) -> Local:
    """The path that a word of the command line or of a setting names, without `..`."""
    rules = ntpath if isinstance(folder, PureWindowsPath) else posixpath
    return type(folder)(rules.normpath(str(folder / text)))


def relative(path: PurePath, start: PurePath) -> str:
    """With slashes; both arguments are absolute. A path on another drive stays absolute."""
    for steps, folder in enumerate((start, *start.parents)):
        if path.is_relative_to(folder):
            return "/".join([".."] * steps + list(path.relative_to(folder).parts)) or "."
    return path.as_posix()


def leaves(name: PurePath, target: str) -> bool:
    """Whether the link `name`, a path relative to the project, would be broken on the mesh."""
    reached = join(name.parent, target)
    return bool(reached.anchor) or reached.parts[:1] == ("..",)


def objection(name: str, top: PurePath, root: PurePath) -> str | None:
    """Why no file may be written under a name that tests chose. The name is relative to `top`."""
    parts = name.split("/")
    if any(part in ("", ".", "..") or "\\" in part for part in parts):
        return "it is not below the rootdir"
    if any(part.lower().rstrip(". ") == ".git" for part in parts):
        return "it is in .git"
    if isinstance(top, PureWindowsPath) and any(map(NOT_ON_WINDOWS.fullmatch, parts)):
        return "Windows does not allow this name"
    return None if top.joinpath(*parts).is_relative_to(root) else "it is not below the rootdir"
