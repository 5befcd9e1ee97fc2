"""Deletes the instructor's hidden test modules from a job's copy of the project.

payload.py calls it before any code of the project runs. That code could otherwise read the modules, and put them into
the message of a test that students see.
"""
from __future__ import annotations

import ast
import os
from typing import Sequence

from . import source


def remove(root: str, hidden: Sequence[str], given: Sequence[str]) -> None:
    """Deletes the `hidden` files and their byte code, except those that another of the instructor's files (`given`)
    imports, directly or indirectly."""
    unused = set(hidden)
    readers = list(set(given) - unused)
    while readers and unused:
        names = imported_by(os.path.join(root, readers.pop()))
        needed = {path for path in unused if name_of(path) in names}
        unused -= needed
        readers += needed
    for path in unused:
        if os.path.isfile(os.path.join(root, path)):
            os.unlink(os.path.join(root, path))
    for folder in {os.path.dirname(path) for path in unused}:
        cache = os.path.join(root, folder, "__pycache__")
        starts = tuple(name_of(path) + "." for path in unused if os.path.dirname(path) == folder)
        if os.path.isdir(cache):
            for name in os.listdir(cache):
                if name.startswith(starts):
                    os.unlink(os.path.join(cache, name))


def name_of(path: str) -> str:
    return os.path.splitext(os.path.basename(path))[0]


def imported_by(path: str) -> set[str]:
    """Returns every component of every dotted name in the file's import statements."""
    tree = source.parse(path)
    names: set[str] = set()
    if not tree:
        return names
    for node in ast.walk(tree):
        if isinstance(node, ast.alias):
            names.update(node.name.split("."))
        elif isinstance(node, ast.ImportFrom) and node.module:
            names.update(node.module.split("."))
    return names
