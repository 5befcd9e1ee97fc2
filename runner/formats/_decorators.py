"""Reads the decorators of gradescope-utils, such as @weight, from the source of the instructor's tests.

The Gradescope formats use it at the upload, when no code may run, so only constant arguments are known. Values that are
fixed here cannot be forged by a submission at run time.
"""
from __future__ import annotations

import ast
import operator
import re
from typing import Any, Mapping, NamedTuple

from . import NO_MESSAGES, VISIBLE, Test, _blank, _gradescope
from ._gradescope import to_visibility
from ._loader import WRAPPERS, Loader
from ._python import Entry, Suite, name_parts

DECORATORS = {"weight", "partial_credit", "visibility", "hide_errors", "number", "tags", "leaderboard"}
OPERATORS = {ast.Add: operator.add, ast.Sub: operator.sub, ast.Mult: operator.mul, ast.Div: operator.truediv}
# With such code, decorators may not mean what they say.
REDEFINES = re.compile(r"^(def|class) (weight|partial_credit|skip)\b|__weight__|__unittest_skip__", re.MULTILINE)
POINTS_MAX = 1000  # the most points that can be stored for one test
# Stands for an argument whose value is known only at run time.
UNKNOWN = object()


class StaticFacts(NamedTuple):
    """The facts about a test that its source settles, so that a submission cannot change them."""
    weight: float | None = None  # None if it is known only at run time
    may_score: bool = True       # a decorator may set its score
    is_named: bool = True        # other code refers to it, and may give it a second name
    labels: Mapping[str, Any] = {}  # "title", "number" and "hide_errors"


def storable_points(points: object) -> float | None:
    """Returns `points` if an evaluation can store them exactly, in thousandths up to POINTS_MAX; else None."""
    return points if isinstance(points, (int, float)) and 0 <= points <= POINTS_MAX and round(points, 3) == points \
        else None


class Reader:
    """Reads the points and visibility of tests. `default` is the visibility without a decorator, and `unsure` collects
    the tests whose @visibility is not understood."""
    wrappers = {"patch", "mark"}

    def __init__(self, suite: Suite, has_weights: bool, default: str) -> None:
        self.suite, self.has_weights, self.default = suite, has_weights, default
        self.unsure: set[str] = set()

    def read_all(self, entry: Entry) -> tuple[dict[str, Any], bool]:
        """Returns a test's decorator arguments by decorator name, and whether it has an unknown decorator. Such a
        wrapper may drop a weight that is applied below it."""
        values: dict[str, Any] = {}
        is_wrapped = False
        for decorator in entry.node.decorator_list:
            name, value = self._read(decorator, self.suite.files[entry.path])
            is_wrapped |= name not in DECORATORS and self.wrappers.isdisjoint(name_parts(decorator))
            if name in ("weight", "partial_credit"):
                values.setdefault("weight", UNKNOWN if is_wrapped else value)
            values.setdefault(name, value)
        return values, is_wrapped

    def describe(self, entry: Entry) -> Test:
        """Returns a test's points and visibility. The points are None unless its weight is a storable constant."""
        values, _ = self.read_all(entry)
        points = 0 if "leaderboard" in values else values.get("weight", 0)
        if values.get("visibility") and str(values["visibility"]).strip().lower() not in _gradescope.VISIBILITIES:
            self.unsure.add(entry.name)
        return Test(entry.name, storable_points(points) if self.has_weights else None,
                    choose_visibility(values.get("visibility"), values.get("hide_errors"), self.default))

    def _read(self, decorator: ast.expr, module: ast.Module) -> tuple[str, Any]:
        """Returns a decorator's original name, even if it is imported with `as`, and the value of its first
        argument."""
        name = name_parts(decorator)[-1]
        name = next((alias.name for node in module.body if isinstance(node, ast.ImportFrom) for alias in node.names
                     if alias.asname == name), name)
        if name not in DECORATORS or not isinstance(decorator, ast.Call):
            return name, UNKNOWN
        node = next(iter([*decorator.args, *(word.value for word in decorator.keywords)]), None)
        return name, self._evaluate(node, module)

    def _evaluate(self, node: ast.expr | None, module: ast.Module) -> Any:
        """Returns the value of a literal, or of a module constant that is assigned once; else UNKNOWN."""
        if isinstance(node, ast.Name):
            constant = node.id
            stores = [part for part in ast.walk(module) if getattr(part, "id", None) == constant
                      and isinstance(getattr(part, "ctx", None), ast.Store)]
            node = next((each.value for each in module.body if isinstance(each, ast.Assign) and each.targets == stores),
                        None)
        return node.value if isinstance(node, ast.Constant) else UNKNOWN


def choose_visibility(value: object, hides_errors: object, default: str) -> str:
    visibility = to_visibility(value, default)
    return NO_MESSAGES if hides_errors and visibility == VISIBLE else visibility


class FactReader(Reader):
    """Reads the StaticFacts of all tests that unittest loads from `paths`. `by_path` has them by module and test
    name."""
    wrappers = WRAPPERS

    def __init__(self, loader: Loader, paths: list[str], default: str = VISIBLE) -> None:
        super().__init__(loader, False, default)
        self.loader = loader
        self.generates = loader.generates(paths)
        self.uses = {name for module in loader.own.values() for name in _blank.list_uses(module)}
        self.sets = sorted(self.uses & {"__weight__", "__score__"})  # attributes that may be set without a decorator
        self.is_redefined = any(REDEFINES.search(loader.tree.text(path)) for path in loader.own)
        self.unreported: set[str] = set()  # tests with a weight that are always skipped or expected to fail
        self.by_path = {path: {entry.name: self._read_facts(path, entry) for entry in loader.list_tests(path)}
                        for path in paths}

    def _read_facts(self, path: str, entry: Entry) -> StaticFacts:
        outer = self.loader.list_class_decorators(path, entry)
        if not entry.is_certain or self.is_redefined or any(WRAPPERS.isdisjoint(name_parts(each)) for each in outer):
            return StaticFacts()
        values, is_wrapped = self.read_all(entry)
        is_named = entry.node.name in self.uses
        is_open = is_wrapped or (self.generates and (is_named or "weight" not in values))
        weight = 0 if "leaderboard" in values else values.get("weight", UNKNOWN if is_open or is_named else 0)
        if weight and any(name_parts(each)[-1] in ("skip", "expectedFailure") and "mark" not in name_parts(each)
                          for each in outer + entry.node.decorator_list):
            self.unreported.add(entry.name)
            weight = 0
        title = (ast.get_docstring(entry.node) or "").strip().split("\n")[0].strip()
        labels = {"title": UNKNOWN if self.uses & {"__doc__", "shortDescription"} else title,
                  **{name: values.get(name) for name in ("number", "hide_errors")}}
        return StaticFacts(weight if isinstance(weight, (int, float)) else None,
                           is_open or "partial_credit" in values, is_named,
                           {name: value for name, value in labels.items()
                            if value is not UNKNOWN and (value or not is_open)})

    def _evaluate(self, node: ast.expr | None, module: ast.Module) -> Any:
        """Also evaluates arithmetic on constants, such as `10 / 3`."""
        if not (isinstance(node, ast.BinOp) and type(node.op) in OPERATORS):
            return super()._evaluate(node, module)
        left, right = self._evaluate(node.left, module), self._evaluate(node.right, module)
        is_known = right and all(isinstance(each, (int, float)) and abs(each) <= POINTS_MAX for each in (left, right))
        return OPERATORS[type(node.op)](left, right) if is_known else UNKNOWN
