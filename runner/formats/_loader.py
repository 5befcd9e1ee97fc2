"""Lists the tests that unittest's loader will find in the instructor's files, without running them.

The Gradescope formats use it at the upload. If the list is known to be complete, any further test that appears at run
time must come from the submission, and is ignored.
"""
from __future__ import annotations

import ast
import functools
from typing import Iterator

from ._python import DEPTH_MAX, FUNCTIONS, Definition, Entry, Names, Suite, name_parts, is_wrapped_only

CASE_CLASSES = {"TestCase", "IsolatedAsyncioTestCase"}
EMPTY_BASES = {"object", "ABC"}
# Decorators that preserve a test and its attributes.
WRAPPERS = {"patch", "mark", "skip", "skipIf", "skipUnless", "expectedFailure"}
# Names by which code can create tests at run time.
DYNAMIC_NAMES = {"setattr", "globals", "locals", "vars", "exec", "new_class", "__dict__", "load_tests"}


def is_library(path: str) -> bool:
    """Whether the file belongs to a copy of gradescope-utils among the tests."""
    return "/gradescope_utils/" in "/" + path


class Loader(Suite):
    """The instructor's parsed Python files, with unittest's rules for finding tests in place of pytest's."""

    def list_tests(self, path: str) -> list[Entry]:
        return list(self._list_cases(path)) if path in self.files else []

    def list_ignored(self, paths: list[str]) -> list[Entry]:
        """Returns the tests that only pytest would collect, other than those of mixins."""
        loaded = {entry.node for path in paths for entry in self.list_tests(path)}
        return [entry for path in paths for entry in Suite.list_tests(self, path)
                if entry.node not in loaded and entry.is_certain and entry.path == path and not self._is_base(entry)]

    def list_class_decorators(self, path: str, entry: Entry) -> list[ast.expr]:
        """Returns the decorators of the class of the test `entry` in the module `path`, and those of its bases."""
        lineage, _ = self._trace_bases(self._names_of(path)[entry.name.partition("::")[0]])
        return [decorator for each in lineage for decorator in each.node.decorator_list]

    def generates(self, paths: list[str]) -> bool:
        """Whether the modules at `paths` may have more tests than list_tests() finds. In doubt, they may."""
        classes = {name: self._trace_bases(each) for path in paths if path in self.files
                   for name, each in self._names_of(path).items() if isinstance(each.node, ast.ClassDef)}
        classes = {name: (lineage, bases) for name, (lineage, bases) in classes.items()
                   if bases - EMPTY_BASES - {"Exception", "NamedTuple", "Enum"}}
        nodes = [each.node for lineage, _ in classes.values() for each in lineage]
        names = {*classes, *(node.name for node in nodes)}
        return (not set(paths) <= set(self.files)
                or any(bases - CASE_CLASSES - EMPTY_BASES for _, bases in classes.values())
                or any(getattr(node, "keywords", None) or any(WRAPPERS.isdisjoint(name_parts(part))
                                                              for part in node.decorator_list) for node in nodes)
                or any(makes_tests(module, names) for module in self.own.values()))

    @functools.cached_property
    def own(self) -> dict[str, ast.Module]:
        """The instructor's own parsed files, by path: all except a copy of gradescope-utils."""
        return {path: module for path, module in self.files.items() if not is_library(path)}

    def _is_base(self, entry: Entry) -> bool:
        return any(name_parts(base)[-1] == entry.name.partition("::")[0] for module in self.own.values()
                   for node in ast.walk(module) for base in getattr(node, "bases", ()))

    def _trace_bases(self, cls: Definition, depth: int = 0) -> tuple[list[Definition], set[str]]:
        """Returns the lineage of a class, and the names of its bases that the instructor's files do not define. In the
        lineage each class follows those that it overrides, so `cls` is last."""
        lineage: list[Definition] = []
        others: set[str] = set()
        for *modules, name in map(name_parts, reversed(getattr(cls.node, "bases", []))):
            base = (self._names_in(modules[-1], cls.path) if modules else self._names_of(cls.path)).get(name)
            if base and isinstance(base.node, ast.ClassDef) and base.node is not cls.node and depth < DEPTH_MAX:
                inherited, more = self._trace_bases(base, depth + 1)
                lineage += [each for each in inherited if each not in lineage]
                others |= more
            else:
                others.add(name)
        return [*lineage, cls], others

    def _list_cases(self, path: str) -> Iterator[Entry]:
        named = {node.asname or node.name for node in ast.walk(self.files[path]) if isinstance(node, ast.alias)}
        for title, found in self._names_of(path).items():
            lineage, bases = self._trace_bases(found)
            members: Names = {}
            if bases - EMPTY_BASES:
                for each in lineage:
                    self._bind(each.node, each.path, members, not getattr(each.node, "keywords", None))
            # Otherwise the class comes from `import *`, which may not export it.
            is_bound = found.path == path or title in named or not (
                title.startswith("_") or b"__all__" in self.tree.read(found.path))
            is_certain = found.is_certain and is_bound and any(name.endswith("TestCase") for name in bases)
            for name in [name for name in members if name.startswith("test")] or {"runTest"} & set(members):
                home, node, is_fixed = members[name]
                if isinstance(node, FUNCTIONS):
                    yield Entry("%s::%s" % (title, name), home, node, is_certain and is_fixed)


def makes_tests(module: ast.Module, classes: set[str]) -> bool:
    """Whether a file may make tests other than by `def` in one of `classes`, or hands such a class to other code."""
    plain = {part for node in ast.walk(module) for part in (
        node.bases if isinstance(node, ast.ClassDef) and node.name in classes else
        node.args if isinstance(node, ast.Call) and name_parts(node) == ["super"] else
        [node.value] if isinstance(node, ast.Attribute) else ())}
    for node in ast.walk(module):
        name = getattr(node, "id", None) or getattr(node, "attr", None) or getattr(node, "name", None) or ""
        if name in DYNAMIC_NAMES or (isinstance(node, ast.Call) and name_parts(node) == ["type"] and
                                     len(node.args) == 3):
            return True
        if isinstance(node, (ast.Name, ast.Attribute)) and name in classes | CASE_CLASSES and node not in plain:
            return True
        if isinstance(node, FUNCTIONS) and not is_wrapped_only(node):
            return True
        if isinstance(node, ast.alias) and "Test" in name and name not in {"JSONTestRunner", *classes, *CASE_CLASSES}:
            return True
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store) and name_parts(node.value) != ["self"] \
                and name.startswith("test"):
            return True
        if isinstance(node, ast.ClassDef) and any(
                getattr(part, "id", "").startswith("test") for each in node.body if not isinstance(each, FUNCTIONS)
                for part in ast.walk(each)):
            return True
    return False
