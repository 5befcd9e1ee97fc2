"""Lists the tests that pytest will find in the instructor's Python files, including inherited and imported ones.

Formats use it at the upload, when no code may run. It builds a table of the functions and classes that each file
defines or imports, and follows base classes through those tables. A test that is conditional, rebound or possibly
generated is marked as not certain.
"""
from __future__ import annotations

import ast
import posixpath
import re
import warnings
from typing import Dict, Iterator, NamedTuple, Union

from . import Tree

FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
Function = Union[ast.FunctionDef, ast.AsyncFunctionDef]
# A decorator with such a name may make several tests of a function, or none. All others are taken for wrappers.
GENERATOR = re.compile(r"expand|param|ddt|data|fixture|foreach|generat|cases|nottest|property", re.IGNORECASE)
DEPTH_MAX = 16


class Definition(NamedTuple):
    """A function or class, and the file that defines it."""
    path: str
    node: Function | ast.ClassDef
    is_certain: bool  # it is unconditional, and its name is not bound again


Names = Dict[str, Definition]


class Entry(NamedTuple):
    """A test of a module."""
    name: str  # the test id after "PATH::"
    path: str  # the file that defines it, which differs from the module for an imported test
    node: Function
    is_certain: bool  # pytest will collect it under this name
    is_unittest: bool = False  # a method of a TestCase


def name_parts(node: ast.AST) -> list[str]:
    """Splits a dotted name: ["a", "b"] for both `a.b` and `a.b(1)`. Any other expression gives "" as its part."""
    if isinstance(node, ast.Call):
        return name_parts(node.func)
    if isinstance(node, ast.Attribute):
        return name_parts(node.value) + [node.attr]
    return [node.id] if isinstance(node, ast.Name) else [""]


def parse(data: bytes) -> ast.Module | None:
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            return ast.parse(data)
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return None


def stem_of(path: str) -> str:
    """Returns the last part of the module name of a file: "b" for both a/b.py and a/b/__init__.py."""
    folder, name = posixpath.split(path)
    return posixpath.basename(folder) if name == "__init__.py" else name[:-len(".py")]


def has_load_tests(module: ast.Module) -> bool:
    return any(getattr(node, "name", None) == "load_tests" for node in ast.walk(module))


def is_wrapped_only(node: Function | ast.ClassDef) -> bool:
    """Whether no decorator of the definition seems to generate or remove tests."""
    return not any(GENERATOR.search(".".join(parts)) for parts in map(name_parts, node.decorator_list)
                   if "mark" not in parts)


class Suite:
    """The instructor's Python files. `files` has the syntax tree of each valid one, by path."""

    def __init__(self, tree: Tree) -> None:
        self.tree = tree
        parsed = {path: parse(tree.read(path)) for path in tree.paths if path.endswith(".py")}
        self.files = {path: module for path, module in parsed.items() if module}
        self.names: dict[str, Names] = {}
        self.has_own_patterns = any(re.search("python_(functions|classes)", tree.text(path)) for path in tree.paths
                                    if path.endswith((".ini", ".toml", ".cfg")))

    def list_tests(self, path: str) -> list[Entry]:
        if path not in self.files:
            return []
        is_certain = b"__test__" not in self.tree.read(path)
        return list(self._list_entries(self._names_of(path), "", is_certain, False))

    def list_imported(self, path: str) -> set[str]:
        """Returns the instructor's files that `path` may import, judging by their names."""
        names: set[str] = set()
        for node in ast.walk(self.files[path]):
            if isinstance(node, ast.alias):
                names.update(node.name.split("."))
            elif isinstance(node, ast.ImportFrom) and node.module:
                names.update(node.module.split("."))
        return {other for other in self.files if stem_of(other) in names}

    def _names_in(self, stem: str, near: str) -> Names:
        """Returns the definitions of the module named `stem`. A file in the same folder as `near` is preferred."""
        paths = [path for path in self.files if stem_of(path) == stem]
        paths.sort(key=lambda path: posixpath.dirname(path) != posixpath.dirname(near))
        return self._names_of(paths[0]) if paths else {}

    def _names_of(self, path: str) -> Names:
        """Returns the functions and classes that the file defines or imports, by name."""
        if path not in self.names:
            self.names[path] = {}  # for circular imports
            self._bind(self.files[path], path, self.names[path], True)
        return self.names[path]

    def _bind(self, parent: ast.AST, path: str, names: Names, is_certain: bool) -> None:
        """Adds the definitions and imports in the body of `parent` to `names`. Those in nested blocks are not
        certain."""
        for node in ast.iter_child_nodes(parent):
            if isinstance(node, (*FUNCTIONS, ast.ClassDef)):
                names[node.name] = Definition(path, node, is_certain and is_wrapped_only(node))
            elif isinstance(node, ast.ImportFrom):
                for name, found in self._names_in((node.module or "").split(".")[-1], path).items():
                    names.update({alias.asname or name: found._replace(is_certain=is_certain and found.is_certain)
                                  for alias in node.names if alias.name in (name, "*")})
            elif isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load) and node.id in names:
                names[node.id] = names[node.id]._replace(is_certain=False)
            else:
                self._bind(node, path, names, False)

    def _members(self, cls: Definition, depth: int = 0) -> tuple[Names, bool]:
        """Returns the own and inherited members of a class, and whether it is a TestCase."""
        assert isinstance(cls.node, ast.ClassDef)
        names: Names = {}
        is_unittest = False
        for *modules, name in map(name_parts, reversed(cls.node.bases)):
            base = (self._names_in(modules[-1], cls.path) if modules else self._names_of(cls.path)).get(name)
            if base and isinstance(base.node, ast.ClassDef) and base.node is not cls.node and depth < DEPTH_MAX:
                inherited, is_case = self._members(base, depth + 1)
                names.update(inherited)
                is_unittest |= is_case
            else:
                is_unittest |= name.endswith("TestCase")
        self._bind(cls.node, cls.path, names, not cls.node.keywords)
        return names, is_unittest

    def _list_entries(self, names: Names, prefix: str, is_certain: bool, is_unittest: bool) -> Iterator[Entry]:
        for name, each in names.items():
            if not isinstance(each.node, ast.ClassDef):
                if name.startswith("test") and not any("fixture" in name_parts(part)
                                                       for part in each.node.decorator_list):
                    yield Entry(prefix + name, each.path, each.node,
                                is_certain and each.is_certain and (is_unittest or not self.has_own_patterns),
                                is_unittest)
            elif not is_unittest and prefix.count("::") < DEPTH_MAX:
                members, is_case = self._members(each)
                is_collected = is_case or (name.startswith("Test") and not {"__init__", "__new__"} & set(members))
                # An unknown base class, or the settings, may make it a class of tests.
                may_be_collected = self.has_own_patterns or any(name_parts(base) != ["object"]
                                                                for base in each.node.bases)
                if is_collected or may_be_collected:
                    yield from self._list_entries(members, prefix + name + "::",
                                                  is_certain and each.is_certain and is_collected, is_case)
