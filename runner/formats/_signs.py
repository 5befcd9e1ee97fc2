"""Signs in an instructor's tests that the marks may not be the intended ones, for the survey."""
from __future__ import annotations

import ast
import posixpath
import re
from typing import Iterable, Iterator, Sequence

from ._python import Suite, stem_of

LIKE_POINTS = re.compile(r"(?i)(\w+_|max)?(points?|pts|score|weight|marks|grade|credit|worth)")


def list_used_files(suite: Suite, modules: Sequence[str], not_starters: Iterable[str]) -> Iterator[str]:
    """Yields "MODULE::FILE" for each file of the tests that a module imports or names, and that may be a starter
    file."""
    by_name: dict[str, list[str]] = {}
    for path in sorted(set(suite.tree.paths).difference(modules, not_starters)):
        for name in [posixpath.basename(path)] + [stem_of(path)] * path.endswith(".py"):
            by_name.setdefault(name, []).append(path)
    for module in filter(suite.files.__contains__, modules if by_name else ()):
        names = {name for node in ast.walk(suite.files[module]) for name in list_names(node)}
        yield from sorted({module + "::" + path for name in names for path in by_name.get(name, ())})


def list_names(node: ast.AST) -> list[str]:
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        words = [word for word in node.value.split() if "." in word]  # as in "python3 plot.py"
        return [posixpath.basename(text) for text in (node.value, *words)]
    name = node.name if isinstance(node, ast.alias) else node.module if isinstance(node, ast.ImportFrom) else None
    return name.split(".") if name else []


def warn_of_decorators(suite: Suite, modules: Sequence[str]) -> list[str]:
    """Returns a warning if a test has a decorator such as @max_score(3). Call it only if no points apply."""
    for path in filter(suite.files.__contains__, modules):
        for call in (each for node in ast.walk(suite.files[path]) for each in getattr(node, "decorator_list", ())):
            if not isinstance(call, ast.Call):
                continue
            name = getattr(call.func, "attr", None) or getattr(call.func, "id", "")
            values = [(name, value) for value in call.args] + [
                (label, each.value) for each in call.keywords for label in (name, each.arg or "")]
            if any(LIKE_POINTS.fullmatch(label) and type(getattr(value, "value", None)) in (int, float)
                   for label, value in values):
                return ["%s, line %d: @%s is not read, so all tests count the same; [points] in testmesh.ini gives "
                        "points" % (path, call.lineno, name)]
    return []
