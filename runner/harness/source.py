"""Finds the tests and imports of an instructor's module in its syntax tree, before any code of the project runs.

The node thus knows the tests even if the project keeps them from being collected. Only certain ones are listed: a
function inside of an `if`, or with a decorator that may turn it into something else, appears when pytest collects it.
The last functions find the folders in which a student has put the imported modules.
"""
from __future__ import annotations

import ast
import fnmatch
import os
import sys
from typing import Any, Callable, Dict, Iterable, Iterator, Optional, Sequence, Union

import describe_skip as skip

from . import records as r

FUNCTIONS, CLASSES = ("test",), ("Test",)  # pytest's own patterns
# Besides pytest's marks, these decorators are known to keep a test function a test.
KNOWN_DECORATORS = frozenset("patch given settings example skip skipIf skipUnless expectedFailure "
                             "override_settings weight partial_credit visibility hide_errors number tags".split())
BLOCKS = ("body", "orelse", "finalbody", "handlers", "cases")  # the fields of a statement that hold statements
SYNTAX_ERRORS = ("SyntaxError", "IndentationError", "TabError")
Definition = Union[ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef]
Names = Dict[str, Optional[Definition]]


class Source:
    """One module of the instructor. `listed` maps the name of each test function to its markers."""

    def __init__(self, tree: ast.Module | None) -> None:
        self.tree = tree
        self.find(FUNCTIONS, CLASSES)

    def find(self, functions: Sequence[str], classes: Sequence[str]) -> None:
        """Fills `listed`, by the patterns of pytest's settings python_functions and python_classes."""
        self.listed = dict(list_functions(self.tree, functions, classes)) if self.tree else {}

    def tell(self, stream: Any) -> None:
        """Sends the listed functions to the node."""
        for name, markers in self.listed.items():
            if len(name) * 4 < r.MESSAGE_MAX and len(markers) <= r.MARKERS_MAX:
                stream.send(r.LISTED, name, [r.cut(mark, r.MARKER_MAX) for mark in markers])


def parse(path: str) -> ast.Module | None:
    """The module's tree; None where it cannot be read."""
    try:
        with open(path, "rb") as file:
            return ast.parse(file.read())
    except (OSError, SyntaxError, ValueError, RecursionError, MemoryError):
        return None


def list_functions(tree: ast.Module, functions: Sequence[str] = FUNCTIONS,
                   classes: Sequence[str] = CLASSES) -> list[tuple[str, list[str]]]:
    """Returns the name of each test, such as "TestA::test_b", with its markers, in the order of the source."""
    return _Lister(tree, functions, classes).found


def _dotted_name(node: ast.AST) -> list[str]:
    """Returns ["pytest", "mark", "slow"] for `pytest.mark.slow(1)`, and [] for anything but a dotted name or its
    call."""
    if isinstance(node, ast.Call):
        node = node.func
    parts = []
    while isinstance(node, ast.Attribute):
        parts.append(node.attr)
        node = node.value
    return [node.id] + parts[::-1] if isinstance(node, ast.Name) else []


def _bindings(body: list[ast.stmt]) -> Names:
    """Maps each name that a block binds to its final definition, or to None unless that is surely a function or
    class."""
    names: Names = {}
    for node in body:
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            names[node.name] = node
            continue
        for part in ast.walk(node):
            if isinstance(part, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
                names[part.name] = None
            elif isinstance(part, ast.alias):
                names[(part.asname or part.name).split(".")[0]] = None
            elif isinstance(part, (ast.Name, ast.Attribute)) and not isinstance(part.ctx, ast.Load):
                target = part.value if isinstance(part, ast.Attribute) else part
                if isinstance(target, ast.Name):
                    names[target.id] = None
    return names


def _matches(name: str, patterns: Sequence[str]) -> bool:
    return any(name.startswith(pattern) or fnmatch.fnmatch(name, pattern) for pattern in patterns)


class _Lister:
    def __init__(self, tree: ast.Module, functions: Sequence[str], classes: Sequence[str]) -> None:
        self.functions, self.classes = functions, classes
        self.names = _bindings(tree.body)
        self.aliases: dict[str | None, str | None] = {}  # names for markers, as in `slow = pytest.mark.slow`
        self.found: list[tuple[str, list[str]]] = []
        for node in tree.body:
            if isinstance(node, ast.Assign) and len(node.targets) == 1:
                self.aliases.setdefault(getattr(node.targets[0], "id", None),
                                        self._marker(node.value))
        if "__test__" not in self.names:
            self._list_tests(self.names, "", self._own_marks(tree.body), False)

    def _marker(self, node: ast.AST) -> str | None:
        path = _dotted_name(node)
        if "mark" in path[:-1]:
            return path[path.index("mark") + 1]
        return self.aliases.get(path[0]) if len(path) == 1 else None

    def _own_marks(self, body: list[ast.stmt]) -> list[str]:
        """Returns the markers that a module or class assigns to `pytestmark`."""
        marks = []
        for node in body:
            if isinstance(node, ast.Assign) and _dotted_name(node.targets[0]) == ["pytestmark"]:
                values = getattr(node.value, "elts", [node.value])
                marks = [mark for mark in map(self._marker, values) if mark]
        return marks

    def _decorators(self, node: Definition) -> list[str] | None:
        """Returns the markers of a definition, or None if an unknown decorator may turn it into something else."""
        marks = [self._marker(decorator) for decorator in node.decorator_list]
        for mark, decorator in zip(marks, node.decorator_list):
            if not mark and not KNOWN_DECORATORS.intersection(_dotted_name(decorator)):
                return None
        return [mark for mark in marks if mark]

    def _list_tests(self, names: Names, prefix: str, marks: list[str], is_unittest: bool) -> None:
        patterns = FUNCTIONS if is_unittest else self.functions
        for name, node in names.items():
            if isinstance(node, ast.ClassDef):
                if not is_unittest:
                    self._list_class(node, prefix, marks)
            elif node and _matches(name, patterns):
                own = self._decorators(node)
                if own is not None:
                    self.found.append((prefix + name, sorted(set(marks + own))))

    def _list_class(self, node: ast.ClassDef, prefix: str, marks: list[str]) -> None:
        members = self._members(node, 0)
        if members is None:
            return
        names, own, is_unittest = members
        is_plain = not {"__init__", "__new__"}.intersection(names)
        if is_unittest or (is_plain and _matches(node.name, self.classes)):
            self._list_tests(names, prefix + node.name + "::", marks + own, is_unittest)

    def _members(self, node: ast.ClassDef, depth: int) -> tuple[Names, list[str], bool] | None:
        """Returns a class's names and markers, with the inherited ones, and whether it is a TestCase. None if
        unsure."""
        own = self._decorators(node)
        bindings = _bindings(node.body)
        if own is None or node.keywords or "__test__" in bindings or depth > 16:
            return None
        names: Names = {}
        marks, is_unittest = own + self._own_marks(node.body), False
        for base in reversed(node.bases):
            path = _dotted_name(base)
            known = self.names.get(path[0]) if len(path) == 1 else None
            if isinstance(known, ast.ClassDef) and known is not node:
                inherited = self._members(known, depth + 1)
                if inherited is None:
                    return None
                names.update(inherited[0])
                marks = marks + inherited[1]
                is_unittest = is_unittest or inherited[2]
            elif path and path[-1].endswith("TestCase"):
                is_unittest = True
            elif path != ["object"]:
                return None
        names.update(bindings)
        return names, marks, is_unittest


def list_imports(tree: ast.Module) -> set[str]:
    """Returns the top-level names of the modules that a module imports, also by importorskip() or import_module()."""
    names: set[str] = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            names.update(alias.name.split(".")[0] for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and not node.level and node.module:
            names.add(node.module.split(".")[0])
        elif isinstance(node, ast.Call) and node.args and _dotted_name(node)[-1:] in (
                ["importorskip"], ["import_module"]):
            name = getattr(node.args[0], "value", None)
            if isinstance(name, str):
                names.add(name.split(".")[0])
    return names


def list_imported(tree: ast.Module) -> Iterator[tuple[int, str]]:
    """(number of leading dots, dotted name) for each name in the import statements of a module, except where the
    module expects a SyntaxError."""
    nodes: list[ast.AST] = list(tree.body)
    for node in nodes:
        if isinstance(node, ast.Import):
            yield from ((0, alias.name) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield from ((node.level, ".".join(filter(None, (node.module, alias.name)))) for alias in node.names)
        elif not _expects_syntax_error(node):
            for field in BLOCKS:
                nodes += getattr(node, field, ())


def _expects_syntax_error(node: ast.AST) -> bool:
    """`except SyntaxError`, `with pytest.raises(SyntaxError)` and the like."""
    heads = getattr(node, "items", []) + [each.type for each in getattr(node, "handlers", ()) if each.type]
    return any(getattr(part, "id", None) in SYNTAX_ERRORS for head in heads for part in ast.walk(head))


def _has_module(folder: str, name: str) -> bool:
    return (os.path.isfile(os.path.join(folder, name + ".py"))
            or os.path.isfile(os.path.join(folder, name, "__init__.py")))


def find_code(root: str, names: Iterable[str], is_given: Callable[[str], bool]) -> list[str]:
    """Returns the folders to add to sys.path for the imported `names` that are neither in the root nor in src/. A name
    counts only if exactly one folder has it. `is_given` recognises the instructor's folders, which are skipped."""
    known = getattr(sys, "stdlib_module_names", sys.builtin_module_names)
    missing = [name for name in sorted(names) if name not in known and name != "pytest"
               and not _has_module(root, name) and not _has_module(os.path.join(root, "src"), name)]
    return sorted({found[0] for found in find_places(root, missing, is_given).values() if len(found) == 1})


def find_places(root: str, names: Sequence[str], is_given: Callable[[str], bool]) -> dict[str, list[str]]:
    """For each name, the folders that have a module or a package of that name."""
    places: dict[str, list[str]] = {name: [] for name in names}
    if not names:
        return places
    for folder, inner, _ in os.walk(root):
        # The result is put on sys.path, so skip folders that may be the remains of a virtual environment.
        inner[:] = sorted(name for name in inner if skip.is_searched(name) and name not in ("venv", "env")
                          and not is_given(os.path.join(folder, name)))
        for name in names:
            if _has_module(folder, name):
                places[name].append(folder)
    return places
