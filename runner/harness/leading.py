"""Finds the heavy packages, such as numpy, that a file imports before it does anything else. Runs no code.

preload.py may have these imported in advance, because no statement of the project can have affected them. The scanner
follows the imports at the top of the file into the project's own modules. It stops at the first other statement, and at
the first import of an unknown package.
"""
from __future__ import annotations

import ast
import os
import sys
import warnings
from importlib.machinery import ModuleSpec, PathFinder
from typing import Collection, Sequence

STDLIB = os.path.dirname(os.__file__) + os.sep
# Like the standard library, these packages change nothing that a later import depends on.
INERT = ("pytest", "gradescope_utils")
FILES_MAX = 64
FILE_BYTES_MAX = 1 << 20


class UnknownEffect(Exception):
    """The effect of the next statement is not known."""


def find_spec(name: str) -> ModuleSpec | None:
    """As importlib.util.find_spec(), but without importing the parents."""
    if name in sys.modules:
        return getattr(sys.modules[name], "__spec__", None)
    parent, _, last = name.rpartition(".")
    folders = getattr(find_spec(parent), "submodule_search_locations", None) if parent else sys.path
    return PathFinder.find_spec(last, list(folders)) if folders else None


class ImportScanner:
    """`root` is the project's folder, and `heavy` names the packages that may be imported in advance."""

    def __init__(self, root: str, heavy: Collection[str]) -> None:
        self.root, self.heavy = root + os.sep, heavy
        self.heavy_imports: list[str] = []  # in their order, each as "module" or "package:submodule"
        self.outside: list[tuple[str, Sequence[str]]] = []  # (module, names) of each import that leaves the project
        self.entered: set[str] = set()

    def follow(self, path: str, package: str) -> bool:
        """Returns whether the file, and each file that it imports, has nothing but known imports."""
        try:
            self._scan_file(path, package)
        except (UnknownEffect, OSError, SyntaxError, ValueError, RecursionError, MemoryError, Warning):
            return False
        return True

    def _scan_file(self, path: str, package: str) -> None:
        if not path.endswith(".py") or len(self.entered) > FILES_MAX or os.path.getsize(path) > FILE_BYTES_MAX:
            raise UnknownEffect
        with open(path, "rb") as file, warnings.catch_warnings():
            warnings.simplefilter("error")
            tree = ast.parse(file.read())
            if self.entered:  # Python has compiled only the first file, so check the others for errors
                compile(tree, path, "exec", dont_inherit=True)
        for node in tree.body:
            if isinstance(node, ast.Import):
                for alias in node.names:
                    self._scan_import(alias.name, ())
            elif isinstance(node, ast.ImportFrom):
                self._scan_import(resolve(node, package), [alias.name for alias in node.names])
            elif not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)):
                raise UnknownEffect

    def _scan_import(self, module: str, names: Sequence[str]) -> None:
        top = module.partition(".")[0]
        origin = "built-in" if top in sys.builtin_module_names else locate(top)
        if origin.startswith(self.root):
            self._scan_module(module)
            for name in names:
                self._scan_module(module + "." + name)
            return
        if top in self.heavy and find_spec(module):
            inner = [module + ":" + name for name in names if name == "*" or find_spec(module + "." + name)]
            self.heavy_imports += [entry for entry in inner or [module] if entry not in self.heavy_imports]
        elif top not in INERT and not is_standard(origin):
            raise UnknownEffect
        self.outside.append((module, names))

    def _scan_module(self, module: str) -> None:
        if module in sys.modules or module in self.entered:
            return
        parent, spec = module.rpartition(".")[0], find_spec(module)
        if parent:
            self._scan_module(parent)
        if not spec:
            raise UnknownEffect
        self.entered.add(module)
        if spec.has_location:
            self._scan_file(str(spec.origin), parent if spec.submodule_search_locations is None else module)


def locate(name: str) -> str:
    """The file of a module, or the first folder of a namespace package."""
    spec = find_spec(name)
    if not spec:
        raise UnknownEffect
    return spec.origin or next(iter(spec.submodule_search_locations or ()), "")


def is_standard(origin: str) -> bool:
    return origin in ("built-in", "frozen") or (origin.startswith(STDLIB) and "-packages" not in origin)


def resolve(node: ast.ImportFrom, package: str) -> str:
    """The absolute name of the module."""
    if not node.level:
        return str(node.module)
    parts = package.rsplit(".", node.level - 1)
    if not package or len(parts) < node.level:
        raise UnknownEffect
    return parts[0] + ("." + node.module if node.module else "")
