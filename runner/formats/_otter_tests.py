"""Parses the tests of otter-grader into questions without running them. otter.py calls read() at the upload.

otter has two formats. In the OK format, a dictionary `test` holds doctests. In the exception-based format, each case is
a function with the decorator @test_case.
"""
from __future__ import annotations

import ast
import textwrap
from typing import Any, NamedTuple

from . import Refusal


class Check(NamedTuple):
    """A test case of a question."""
    number: int  # from 1
    points: float
    is_hidden: bool
    message: str  # the instructor's message for a failure
    code: str     # a doctest, or the name of a function in `Question.source`
    lines: tuple[int, int] = (0, 0)  # the first and the last line of that function


class Question(NamedTuple):
    name: str
    checks: list[Check]
    is_all_or_nothing: bool
    source: str | None  # the text of the test file; None in the OK format

    def without_hidden(self) -> Question:
        """Returns a copy without the hidden cases. Their source lines are emptied, so the others keep their numbers."""
        removed = {at for check in self.checks if check.is_hidden for at in range(check.lines[0], check.lines[1] + 1)}
        source = self.source and "\n".join("" if at in removed else line
                                           for at, line in enumerate(self.source.split("\n"), 1))
        return self._replace(checks=[check for check in self.checks if not check.is_hidden], source=source)


def load_questions(stored: dict[str, Any]) -> dict[str, Question]:
    """Rebuilds the questions from the lists in which JSON has stored them."""
    return {key: Question(name, [Check(*check) for check in checks], *rest)
            for key, (name, checks, *rest) in stored.items()}


def share_points(total: Any, case_points: list[Any]) -> list[float]:
    """Returns the points of each case by otter's rules: cases without points share the rest of the question's `total`.
    None stands for a value that is not given. Raises ValueError for inconsistent points."""
    if isinstance(total, list):
        if len(total) != len(case_points):
            raise ValueError("it lists points for %d cases, but has %d" % (len(total), len(case_points)))
        total, case_points = None, total
    if not all(value is None or type(value) in (int, float) and value >= 0 for value in (total, *case_points)):
        raise ValueError("its points must be numbers that are not negative")
    given = sum(value or 0 for value in case_points)
    if total is None:
        total = given or 1
    if given > total + 1e-9:
        raise ValueError("its cases have more points than the question")
    return [max(total - given, 0) / case_points.count(None) if value is None else value for value in case_points]


def from_spec(spec: Any) -> Question:
    """Parses the dictionary of a test in the OK format."""
    suite, *others = spec["suites"]
    if others or suite.get("type", "doctest") != "doctest" or suite.get("setup") or suite.get("teardown"):
        raise ValueError("otter runs only one suite of doctests, without setup and teardown")
    rows = suite["cases"]
    points = share_points(spec.get("points"), [row.get("points") for row in rows])
    checks = [Check(at + 1, points[at], bool(row.get("hidden", True)), str(row.get("failure_message") or ""),
                    textwrap.dedent(row["code"])) for at, row in enumerate(rows)]
    return Question(str(spec["name"]), checks, bool(spec.get("all_or_nothing")), None)


def evaluate_literal(node: ast.expr) -> Any:
    try:
        return ast.literal_eval(node)
    except ValueError:
        raise ValueError("line %d computes a value that must be a constant here" % node.lineno) from None


def is_case_mark(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and getattr(node.func, "id", getattr(node.func, "attr", "")) == "test_case"


def from_source(source: str) -> Question:
    """Parses the text of a test file in either format."""
    tree = ast.parse(source)
    values = {target.id: node.value for node in tree.body if isinstance(node, ast.Assign)
              for target in node.targets if isinstance(target, ast.Name)}
    if "test" in values and "OK_FORMAT" not in values or evaluate_literal(values["OK_FORMAT"]):
        if sum(isinstance(node, ast.Name) and node.id == "test" for node in ast.walk(tree)) > 1:
            raise ValueError("it changes `test` after defining it")
        return from_spec(evaluate_literal(values["test"]))
    marked = [(node, mark) for node in tree.body if isinstance(node, ast.FunctionDef)
              for mark in node.decorator_list if isinstance(mark, ast.Call) and is_case_mark(mark)]
    if len(marked) != sum(map(is_case_mark, ast.walk(tree))):
        raise ValueError("test_case() must be the decorator of a function at the top level")
    if len({node.name for node, _ in marked}) < len(marked):
        raise ValueError("two cases have the same function name")
    rows = [{**dict(zip(("name", "points", "hidden", "success_message", "failure_message"),
                        map(evaluate_literal, mark.args))),
             **{str(word.arg): evaluate_literal(word.value) for word in mark.keywords}} for _, mark in marked]
    total, is_whole = (evaluate_literal(values[key]) if key in values else None for key in ("points", "all_or_nothing"))
    points = share_points(total, [row.get("points") for row in rows])
    checks = [Check(at + 1, points[at], bool(row.get("hidden")), str(row.get("failure_message") or ""), node.name,
                    (node.decorator_list[0].lineno, node.end_lineno or node.lineno))
              for at, (row, (node, _)) in enumerate(zip(rows, marked))]
    return Question(str(evaluate_literal(values["name"])), checks, bool(is_whole), source)


def read(place: str, test: object) -> Question:
    """Parses one question. `test` is the text of a file, or a value from a notebook's metadata. Raises Refusal, which
    names `place`."""
    try:
        return from_source(test) if isinstance(test, str) else from_spec(test)
    except KeyError as error:
        why = "it has no %s" % error
    except SyntaxError as error:
        why = "line %s: %s" % (error.lineno or 1, error.msg)
    except ValueError as error:
        why = str(error)
    except (TypeError, AttributeError, OverflowError, RecursionError, MemoryError):
        why = "its structure is not that of a test"
    raise Refusal("%s cannot be read as a test of otter-grader: %s" % (place, why))
