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

# File names that Windows forbids or alters: with a drive, stream or wildcard, a final dot or space, or of a device.
NOT_ON_WINDOWS = re.compile(r'.*([<>:"|?*\x00-\x1f].*|[. ])|(CON|PRN|AUX|NUL|CON(IN|OUT)\$|(COM|LPT)[0-9¹²³]) *(\..*)?',
                            re.I | re.S)
# Names that a node refuses: not UTF-8, or with a control character, backslash or drive letter
# (runner/intake/archive/name.c).
NOT_ON_MESH = re.compile(r"[\ud800-\udfff\x00-\x1f\x7f-\x9f\\]|\A[A-Za-z]:")


def printable(name: str) -> str:
    return repr(name.encode(errors="surrogateescape"))[1:] if not name.isprintable() else name


def join(folder: Local, text: str) -> Local:
    """Returns `text` as a path from `folder`, with each `..` resolved but no link followed."""
    rules = ntpath if isinstance(folder, PureWindowsPath) else posixpath
    return type(folder)(rules.normpath(str(folder / text)))


def relative(path: PurePath, start: PurePath) -> str:
    """Returns `path` relative to `start`, with slashes. Both are absolute. A path on another drive stays absolute."""
    for steps, folder in enumerate((start, *start.parents)):
        if path.is_relative_to(folder):
            return "/".join([".."] * steps + list(path.relative_to(folder).parts)) or "."
    return path.as_posix()


def translate(text: str, top: PurePath, remote: str) -> str:
    """Returns a path or pattern for the mesh, where the folder `top` is `remote`. A relative one stays relative."""
    path = type(top)(text)
    if path.is_relative_to(top):
        return "/".join([remote, *path.relative_to(top).parts])
    return text.replace("\\", "/") if isinstance(top, PureWindowsPath) else text


def leaves(name: PurePath, target: str) -> bool:
    """Whether the link `name`, relative to the project, has an absolute target or one outside of the project."""
    reached = join(name.parent, target)
    return bool(reached.anchor) or reached.parts[:1] == ("..",)


def objection(name: str, top: PurePath, root: PurePath) -> str | None:
    """Returns why no file may be written under a name that the tests chose, or None. The name is relative to the
    project's folder `top`, and must lie below `root`."""
    parts = name.split("/")
    if any(part in ("", ".", "..") or "\\" in part for part in parts):
        return "it is not below the rootdir"
    if any(part.lower().rstrip(". ") == ".git" for part in parts):
        return "it is in .git"
    if isinstance(top, PureWindowsPath) and any(map(NOT_ON_WINDOWS.fullmatch, parts)):
        return "Windows does not allow this name"
    return None if top.joinpath(*parts).is_relative_to(root) else "it is not below the rootdir"
