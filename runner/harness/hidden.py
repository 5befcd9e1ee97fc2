"""Deletes the instructor's hidden test modules from a job's copy of the project, or for a build all of them.

payload.py calls it before any code of the project runs. That code could otherwise read the modules, and put them into
a message that students see.
"""
from __future__ import annotations

import ast
import os
import shutil
from _blake2 import blake2b
from typing import Sequence

from . import source

GIVEN = ".testmesh/given"  # as in own_plugins.py


def remove_tests(root: str, absent: Sequence[str]) -> None:
    """Deletes `job_spec.absent`: the vault and the test modules. A format's module may be named like a student's file,
    which stays."""
    vault, *modules = absent
    shutil.rmtree(os.path.join(root, vault), ignore_errors=True)
    with open(os.path.join(root, GIVEN), encoding="utf-8") as file:
        given = set(file.read().split())
    remove(root, [path for path in modules if blake2b(os.fsencode(path), digest_size=32).hexdigest() in given], ())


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
