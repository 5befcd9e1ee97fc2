"""Puts a project that was sent as a link to a folder back into its repository, so that a job sees a clone.

The node knows only the folder, which has the other files in a hidden place (describe_places.py). Names, ids and paths
thus stay relative to it.
"""
from __future__ import annotations

import contextlib
import os
from typing import Callable

import describe_places as places

RETREAT = "pytest cannot start with the conftest.py files and settings above this folder, so they are left out: %s"

on_failed_start: Callable[[BaseException], None] | None = None  # payload.py sets it, and plugin.py calls it


def stored_path(folder: str) -> str:
    """The place of the repository's other files, relative to the project."""
    return os.path.join(places.REPOSITORY, folder.replace("/", places.SLASH))


def final_root(root: str) -> str:
    return os.path.normpath(os.path.join(root, places.find_linked_folder(root)))


def arrange(top: str) -> None:
    """Moves the project from `top` to final_root(top), and enters it."""
    folder, root = places.find_linked_folder(top), final_root(top)
    if not folder:
        return
    aside = os.path.join(os.path.dirname(top), ".folder")
    stored = os.path.join(aside, stored_path(folder))
    os.rename(top, aside)
    os.rename(stored, top)
    os.mkdir(stored)
    for place, folders, files in os.walk(root, topdown=False):  # It has only the links that lead out of the folder.
        for path in filter(os.path.islink, (os.path.join(place, name) for name in folders + files)):
            os.rename(path, aside + path[len(root):])
        os.rmdir(place)
    os.renames(aside, root)
    os.chdir(root)


def is_caused_above(root: str, error: BaseException, inherits_settings: bool) -> bool:
    """`error` has ended pytest while it read its command line, its settings and its first conftest.py files."""
    if type(error).__name__ == "ConftestImportFailure":
        return not str(getattr(error, "path", "")).startswith(root + os.sep)
    return inherits_settings


def remove_settings_above(root: str) -> None:
    top, folder = places.find_repository_top(root), root
    while folder != top:
        folder = os.path.dirname(folder)
        for name in ("conftest.py", *places.PYTEST_SETTINGS):
            with contextlib.suppress(OSError):
                os.unlink(os.path.join(folder, name))
