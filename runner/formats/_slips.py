"""Finds mistakes in an instructor's tests that would change marks, for the survey. The node refuses such an upload.

Only the source is read, and sound tests must pass, so a doubtful case is no slip. Its results may still give a warning.
"""
from __future__ import annotations

import ast
import re
from typing import Collection, Iterator, Sequence

from ._decorators import DECORATORS
from ._python import FUNCTIONS, Entry, Suite, name_parts

# With such code, a module may have tests whose names are in no source.
MAKES_TESTS = re.compile(r"(?<![.\w])(setattr|globals|locals|vars|exec|scenarios)\(|\btype\([^()]*,|\bnew_class\("
                         r"|\b(metaclass|__init_subclass__|load_tests|pytest_pycollect_\w+|pytest_collect_file)\b"
                         r"|from (?!pytest |unittest)[\w.]*test[\w.]* import \*")
# Matches calls of libraries that assert, but not a student's check_password() or score().
CHECKS = re.compile(r"(^|\.)_?(assert|(raises|warns|deprecated_call|fail(If\w*|Unless\w*)?|expect|verify|set_score)$)"
                    r"|^(check|expect|pytest_check)\.|\.(should|check_returncode)\b")
# Any other decorator may use the value that a test returns.
PLAIN_DECORATORS = {"mark", "patch", "given", "settings", "example", "timeout", *DECORATORS}
LIST_BYTES = 80  # All slips share the text of one error.


def list_slips(suite: Suite, modules: Sequence[str], special: Collection[str]) -> list[str]:
    """Returns a sentence for each kind of slip. The `special` modules are run by a format, which names their tests."""
    tests = {path: suite.list_tests(path) for path in modules if path not in special}
    source = "\n".join(map(suite.tree.text, (path for path in suite.tree.paths if path.endswith(".py"))))
    unknown = list(list_unknown_points(suite, modules, tests, source))
    unchecked = [] if "pytest_pyfunc_call" in source else list(list_unchecked(suite, tests))
    settings = "the inherited testmesh.ini" if suite.tree.inherits_settings else suite.tree.settings_path
    slips = []
    if unknown:
        slips.append("[points] in %s names functions that are nowhere in the tests: %s" % (
            settings, abbreviate(unknown)))
    if unchecked:
        slips.append("these tests return a comparison and assert nothing, so wrong code passes them: %s; write assert "
                     "instead of return" % abbreviate(unchecked))
    return slips


def abbreviate(items: Sequence[str]) -> str:
    count = 1
    while count < len(items) and len(", ".join(items[:count])) < LIST_BYTES:
        count += 1
    rest = " and %d more" % (len(items) - count) if count < len(items) else ""
    return ", ".join(item[:200] for item in items[:count]) + rest


def list_unknown_points(suite: Suite, modules: Sequence[str], tests: dict[str, list[Entry]],
                        source: str) -> Iterator[str]:
    """Yields the rows of [points] with a name that is no word of the source, unless a test may get it at run time."""
    if not suite.tree.points or may_make_tests(suite) or inherits_unseen_tests(suite):
        return
    words = set(re.findall(r"\w+", source))
    is_open = {path: not tests.get(path) or not all(entry.is_certain for entry in tests[path]) for path in modules}
    for key, line in suite.tree.points.items():
        first, *names = key.partition("[")[0].split("::")
        chosen = [path for path in modules if ("/" + path).endswith("/" + first)]
        if not chosen:
            chosen, names = list(modules), [first, *names]
        is_unknown = any(name.isidentifier() and name not in words for name in names)
        if is_unknown and chosen and not any(map(is_open.get, chosen)):
            yield key if suite.tree.inherits_settings else "%s (line %d)" % (key, line)


def may_make_tests(suite: Suite) -> bool:
    """Whether MAKES_TESTS matches outside of the bodies of tests, which run too late for that."""
    for path, module in suite.files.items():
        lines = suite.tree.text(path).split("\n")
        for node in ast.walk(module):
            if isinstance(node, FUNCTIONS) and node.name.startswith("test_") and node.end_lineno:
                lines[node.lineno:node.end_lineno] = [""] * (node.end_lineno - node.lineno)
        if MAKES_TESTS.search("\n".join(lines)):
            return True
    return False


def inherits_unseen_tests(suite: Suite) -> bool:
    """Whether a class of tests has a base from elsewhere, such as a library, that may have tests of its own."""
    classes = [node for module in suite.files.values() for node in ast.walk(module) if isinstance(node, ast.ClassDef)]
    seen = {"object", "ABC", *(node.name for node in classes)}
    return any("test" in (node.name + base).lower() and base not in seen and not base.endswith("TestCase")
               for node in classes for base in (name_parts(each)[-1] for each in node.bases))


def list_unchecked(suite: Suite, tests: dict[str, list[Entry]]) -> Iterator[str]:
    """Yields the ids of the tests that return a comparison and assert nothing."""
    definitions: dict[str, list[ast.AST]] = {}
    for node in (node for module in suite.files.values() for node in ast.walk(module)):
        if isinstance(node, (*FUNCTIONS, ast.ClassDef)):
            definitions.setdefault(node.name, []).append(node)
    for path, entries in tests.items():
        for entry in entries:
            is_plain = all(PLAIN_DECORATORS.intersection(parts) and "skip" not in parts
                           for parts in map(name_parts, entry.node.decorator_list))
            if entry.is_certain and is_plain and returns_comparison(entry.node) and \
                    not may_assert(entry.node, definitions):
                yield path + "::" + entry.name


def returns_comparison(parent: ast.AST) -> bool:
    return any(is_comparison(node.value) if isinstance(node, ast.Return) else returns_comparison(node)
               for node in ast.iter_child_nodes(parent) if not isinstance(node, (*FUNCTIONS, ast.ClassDef, ast.expr)))


def is_comparison(node: ast.AST | None) -> bool:
    """Also finds one that is combined with others, as in `a == 1 and b == 2` or `all(x > 0 for x in found)`."""
    if isinstance(node, ast.BoolOp):
        return any(map(is_comparison, node.values))
    if isinstance(node, ast.Tuple) and node.elts:  # with a message, as after assert
        return is_comparison(node.elts[0])
    if isinstance(node, ast.UnaryOp):
        return is_comparison(node.operand)
    if isinstance(node, ast.Call) and name_parts(node) in (["all"], ["any"]):
        return any(is_comparison(getattr(each, "elt", None)) for each in node.args)
    return isinstance(node, ast.Compare)


def may_assert(test: ast.AST, definitions: dict[str, list[ast.AST]]) -> bool:
    """Whether the test, or a helper or fixture of the instructor's that it names, asserts or raises something."""
    pending, seen = [test], set()
    while pending:
        for node in ast.walk(pending.pop()):
            if isinstance(node, (ast.Assert, ast.Raise)):
                return True
            called = node.func if isinstance(node, ast.Call) else None
            if called and CHECKS.search(".".join(name_parts(called))):
                return True
            name = node.arg if isinstance(node, ast.arg) else name_parts(node)[-1]
            if name not in seen:
                seen.add(name)
                pending += definitions.get(name, ())
    return False
