"""Gives an instructor's tests the submitted modules that have a standard name, such as part2/queue.py.

source.find_code() appends their folders to the path, where the standard library wins; and pytest or a plugin may have
imported the standard module already. A stray notes/random.py must not replace the module that a test relies on, so a
file is taken only if it defines a name that the tests use, or if pytest would take it from the tests' own folder.
"""
from __future__ import annotations

import ast
import importlib.machinery
import os
import sys
from typing import Any, Collection, Sequence

import pluggy
import pytest

from . import loader, source

NOT_IMPORTED = "%s: not imported, because %s; the tests get Python's own module %s"


def is_standard(name: str) -> bool:
    if hasattr(sys, "stdlib_module_names"):
        return name in sys.stdlib_module_names
    library = os.path.dirname(os.__file__)
    return name in sys.builtin_module_names or name != "test" and bool(
        importlib.machinery.PathFinder.find_spec(name, [library, os.path.join(library, "lib-dynload")]))


def file_of(folder: str, name: str) -> str:
    package = os.path.join(folder, name, "__init__.py")
    return package if os.path.isfile(package) else os.path.join(folder, name + ".py")


def list_used(trees: Sequence[ast.Module], module: str) -> set[str]:
    """The names that the trees take from a module. After `import *`, that can be any of their names."""
    nodes = [node for tree in trees for node in ast.walk(tree)]
    aliases = {module, *(node.asname for node in nodes if isinstance(node, ast.alias) and node.name == module)}
    used = {alias.name for node in nodes if isinstance(node, ast.ImportFrom) and node.module == module
            for alias in node.names}
    used |= {node.attr for node in nodes
             if isinstance(node, ast.Attribute) and getattr(node.value, "id", "") in aliases}
    return used | {node.id for node in nodes if isinstance(node, ast.Name) and "*" in used}


def defines_any(folder: str, module: str, names: set[str]) -> bool:
    """Whether the module defines one of `names`, and does not import its standard namesake. A file with a syntax error
    counts if its text has such a definition, so that the tests report the error."""
    path = file_of(folder, module)
    tree = source.parse(path)
    if tree:
        return module not in source.list_imports(tree) and not names.isdisjoint(source._bindings(tree.body))
    with open(path, encoding="latin-1") as file:
        text = file.read()
    return any(f"{keyword} {name}" in text for keyword in ("def", "class") for name in names)


class Finder:
    """A pytest plugin and an import finder. `trees` are the syntax trees of the tests, and `imported` the top-level
    names that they import. `recorder`, from given.py, knows the instructor's files and takes notes for the user."""

    def __init__(self, root: str, trees: Sequence[ast.Module], imported: Collection[str], recorder: Any) -> None:
        self.root, self.trees, self.imported, self.recorder = root, trees, imported, recorder
        self.folders: dict[str, str] = {}  # the chosen folder of each submitted module
        names = sorted(filter(is_standard, imported))
        for name, folders in source.find_places(root, names, recorder.owner.is_given).items():
            if not any(recorder.owner.is_given(file_of(folder, name)) for folder in folders):
                self._choose_file(name, [folder for folder in folders if not self._is_in_imported_package(folder)])

    def _parts_of(self, folder: str) -> list[str]:
        return folder[len(self.root):].split(os.sep)[1:]

    def _is_in_imported_package(self, folder: str) -> bool:
        """Whether the tests import the folder as a package. With both `shop.queue` and `queue` they mean two
        modules."""
        return any(part in self.imported and not os.path.isfile(file_of(folder, part))
                   for part in self._parts_of(folder))

    def _is_tested_folder(self, folder: str) -> bool:
        """Whether tests belong to the folder, as both part2/test_queue.py and tests/part2/test_queue.py do to
        part2/."""
        test_folders = [module.split("/")[:-1] for module in self.recorder.modules]
        return self._parts_of(folder) in test_folders + [parts[1:] for parts in test_folders]

    def _choose_file(self, name: str, folders: list[str]) -> None:
        if not folders:
            return
        is_fixed = name in loader.STARTED or name in sys.builtin_module_names
        first = importlib.machinery.PathFinder.find_spec(name)
        if not is_fixed and first and str(first.origin).startswith(self.root + os.sep):
            return  # the project's file already precedes the standard library on sys.path
        used = list_used(self.trees, name)
        fitting = [folder for folder in folders if defines_any(folder, name, used)]
        meant = list(filter(self._is_tested_folder, fitting if name in sys.modules else folders)) or fitting
        if len(meant) == 1 and not is_fixed:
            self.folders[name] = meant[0]
            return
        why = "Python needs that name itself" if is_fixed else "several files have that name" if meant else \
            "the tests use none of the definitions there"
        files = " or ".join(os.path.relpath(file_of(folder, name), self.root) for folder in (meant or folders)[:2])
        self.recorder.notes.append(NOT_IMPORTED % (files, why, name))
        self.recorder.codes.append("not-imported " + files)

    @pytest.hookimpl(tryfirst=True)
    def pytest_load_initial_conftests(self) -> None:
        """Activates the finder. pytest and its plugins are imported by now, and keep the standard modules."""
        if not self.folders:
            return
        importlib.import_module("pdb")  # pytest imports it later, and it needs `cmd` and `code`
        str(pluggy.__version__)  # pytest prints it later, and reading it may import `email`, which needs `string`
        for name in [name for name in sys.modules if name.partition(".")[0] in self.folders]:
            del sys.modules[name]
        sys.meta_path.insert(0, self)
        sys.path += sorted(set(self.folders.values()).difference(sys.path))  # for the modules beside them

    def find_spec(self, name: str, path: object = None, target: object = None) -> importlib.machinery.ModuleSpec | None:
        return importlib.machinery.PathFinder.find_spec(name, [self.folders[name]]) if name in self.folders else None
