"""Decides which of the instructor's files are doctests, and whether their examples test the student's file.

doctests.py calls it at the upload. The key `doctests` in testmesh.ini decides if it is set. Otherwise a file is chosen
by its name, by pytest's settings, or by a call of testmod() or DocTestSuite(). Other files with examples run only as a
fallback, if there are no further tests.

Docstrings test the student's file of the same name if the key names the file, if another file passes it to testmod() or
DocTestSuite(), or in the fallback. Otherwise they run in the instructor's own file. Beside Gradescope's decorated
tests, pytest's settings and testmod() add no tests.
"""
from __future__ import annotations

import ast
import builtins
import fnmatch
import posixpath
import re
from typing import Iterable, Iterator, NamedTuple

from . import Tree, load_tests
from ._doctest_settings import Settings
from ._python import FUNCTIONS, Suite, name_parts, parse, stem_of

ENDINGS = (".py", ".txt", ".rst", ".md", ".doctest")
TEST_PATTERNS = ("test*.txt", "*.doctest")
PROSE = re.compile(r"(?i).*\.(txt|rst|md)")
ONLY_IF_NAMED = re.compile(r"(?i)(.*/)?readme[^/]*|.*\.md")
PROMPT = re.compile(r"(?m)^\s*>>> ")
NAMING_ADVICE = "name it in testmesh.ini with doctests ="


class Choice:
    """The selection of doctest files. The examples in `chosen` run. A file that is only in `others` has examples that
    do not run."""

    def __init__(self, tree: Tree, suite: Suite) -> None:
        self.tree, self.suite = tree, suite
        certain, self.others = (list_named(tree), []) if "doctests" in tree.options else classify_files(tree, suite)
        self.is_fallback = not certain and not tree.modules
        self.chosen = [path for path in self.others if not is_helper(tree, suite, path) and (
            path in suite.files or not ONLY_IF_NAMED.fullmatch(path))] if self.is_fallback else certain
        self.starts: dict[str, str] = {}  # by path, how the instructor's own file is loaded: "import" or "script"
        self.flags: dict[str, str] = {}   # by path: a text that names the default flags
        self.kept: set[str] = set()       # files that stay in the tree
        self.warnings: list[str] = []
        settings = Settings(tree, suite)
        self.read = settings.read
        self.calls = {path: list(list_calls(module, stem_of(path))) for path, module in suite.files.items()}
        self.copies = set(self.chosen)  # Python files that may be the instructor's copy of a student's module
        if "doctests" not in tree.options:
            self._apply_settings(settings)
        for path in self.chosen:
            if path in suite.files:
                self._choose_start(path, settings.collects(path))

    def _apply_settings(self, settings: Settings) -> None:
        """Applies pytest's settings and the calls of testmod(). Gradescope's runner would use neither."""
        tree, usual = self.tree, self.chosen
        code = "\n".join(map(tree.text, self.suite.files))
        callers = "\n".join(text for text in map(tree.text, tree.modules) if "doctest" in text)
        self.chosen, self.others = [], []
        for path in tree.paths:
            name, is_collected = posixpath.basename(path), settings.collects(path)
            calls = [(caller, call) for caller in self.calls for call in self.calls[caller] if path in self.suite.files
                     and call.target == stem_of(path) and (caller == path or call.target != stem_of(caller))]
            if path in tree.modules:  # pytest collects this file in any case.
                runs_anyway = settings.has_modules or "DocTestSuite" in tree.text(path)
            else:
                runs_anyway = not path.endswith(".py") and name in callers
            runs_anyway |= any(call.is_in_test and caller in tree.modules for caller, call in calls)
            if path not in usual and (runs_anyway or not self._has_examples(path, is_collected)):
                continue
            is_requested = (is_collected or bool(calls)) and name != "conftest.py" and "gradescope_utils" not in code
            has_other_globs = settings.globs or (self.is_fallback and settings.has_modules)
            is_usual = path in usual and ((path in self.suite.files and not self.is_fallback) or (
                settings.reaches(path) and not has_other_globs))
            (self.chosen if is_requested or is_usual else self.others).append(path)
            self.flags[path] = ("ELLIPSIS " if is_collected else "") + " ".join(call.options for _, call in calls)
            if any(caller != path for caller, _ in calls):
                self.copies.add(path)
            if not path.endswith(".py") and name in code:
                self.kept.add(path)
        stems = set(map(stem_of, self.suite.files))
        self.warnings += ["%s calls testmod(%s), whose examples are not run; put your own %s.py beside the tests"
                          % (path, call.target, call.target) for path in self.calls for call in self.calls[path]
                          if call.target not in stems and not call.is_in_test]
        self.is_fallback &= not any(map(settings.collects, self.chosen))

    def _has_examples(self, path: str, is_collected: bool) -> bool:
        if path in self.suite.files:
            return any(PROMPT.search(text) for _, _, text in list_docstrings(self.suite.files[path], ""))
        return (is_collected or path.lower().endswith(ENDINGS)) and bool(PROMPT.search(self.tree.text(path)))

    def _choose_start(self, path: str, is_collected: bool) -> None:
        """Decides whether a Python file's examples run against the student's file of that name. If not, it records how
        the instructor's file is loaded, and keeps that file in the tree."""
        is_module = path in self.tree.modules
        if not is_module and tests_itself(self.suite.files[path], stem_of(path)):
            if path in self.copies:
                return
            self.warnings.append("the examples of %s run against your own file; to run them against each student's "
                                 "file of that name, %s" % (path, NAMING_ADVICE))
        is_script = not (is_collected or is_module) and any(call.target == stem_of(path) for call in self.calls[path])
        self.starts[path] = "script" if is_script else "import"
        self.kept.add(path)


class Call(NamedTuple):
    """A call of testmod()."""
    target: str       # the last part of the module's name
    options: str      # a dump of the call, with the names of its flags
    is_in_test: bool  # a test function makes it


def list_calls(node: ast.AST, stem: str, is_in_test: bool = False) -> Iterator[Call]:
    """Yields the calls of testmod() below `node`. `stem` is the file's own module name, which is the default target."""
    if isinstance(node, ast.Call) and name_parts(node)[-1] == "testmod":
        named = [name_parts(each)[-1]
                 for each in node.args[:1] + [word.value for word in node.keywords if word.arg == "m"]]
        yield Call("".join(named) or stem, ast.dump(node), is_in_test)
    is_in_test |= isinstance(node, FUNCTIONS) and node.name.startswith("test")
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.BinOp):  # a long sum is nested deeply
            yield from list_calls(child, stem, is_in_test)


def tests_itself(module: ast.Module, stem: str) -> bool:
    """Whether a file's examples test that file itself. They do not if they use an imported name, and no name that the
    file defines or leaves undefined."""
    lines = [line for _, _, text in list_docstrings(module, "")
             for line in re.findall(r"(?m)^[ \t]*>>> (.*(?:\n[ \t]*\.\.\. .*)*)", text)]
    codes = [parse(re.sub(r"\n[ \t]*\.\.\. ", "\n", line).encode(errors="replace")) for line in lines]
    nodes = [node for code in codes if code for node in ast.walk(code)]
    imports = [(getattr(node, "module", None) or "", alias) for node in [*nodes, *ast.walk(module)]
               if isinstance(node, (ast.Import, ast.ImportFrom)) for alias in node.names]
    imported = {alias.asname or alias.name.partition(".")[0] for _, alias in imports}
    used = {node.id for node in nodes if isinstance(node, ast.Name)} - list_bound(nodes)
    defined = list_bound(node for top in module.body
                         for node in ([top] if isinstance(top, (ast.ClassDef, *FUNCTIONS)) else ast.walk(top)))
    if used & defined or any(stem in (home + "." + alias.name).split(".") for home, alias in imports):
        return True
    return "*" not in imported and not (used & imported and used <= {*imported, *vars(builtins), "getfixture"})


def list_bound(nodes: Iterable[ast.AST]) -> set[str]:
    """Returns the names that these nodes bind, other than by an import."""
    return {getattr(node, "id", "") or getattr(node, "name", "") or getattr(node, "arg", "") for node in nodes
            if isinstance(node, (ast.arg, ast.ClassDef, ast.ExceptHandler, *FUNCTIONS))
            or isinstance(getattr(node, "ctx", None), ast.Store)}


def list_named(tree: Tree) -> list[str]:
    """Returns the files that the key `doctests` names. Raises Refusal for a pattern without a match."""
    patterns = [word.strip() for word in re.split("[,\n]", tree.options["doctests"]) if word.strip()]
    if [word.lower() for word in patterns] == ["none"]:
        return []
    named: set[str] = set()
    for pattern in patterns:
        whole = posixpath.normpath(posixpath.join(posixpath.dirname(tree.settings_path), pattern.replace("\\", "/")))
        paths = [path for path in fnmatch.filter(tree.paths, whole) if path not in tree.modules]
        if not paths:
            tree.refuse("doctests", "names %s, which is not among the tests, or is the solution or a test module"
                        % pattern)
        named.update(paths)
    return sorted(named)


def classify_files(tree: Tree, suite: Suite) -> tuple[list[str], list[str]]:
    """Returns the files that are certainly doctests, and the other files with examples. A text file that Python code
    mentions is in neither list, because that code is expected to run it."""
    code = "\n".join(map(tree.text, suite.files))
    in_suites = {name for module in suite.files.values() for name in load_tests.list_docstring_modules(module)}
    certain: list[str] = []
    others: list[str] = []
    for path in tree.paths:
        name = posixpath.basename(path)
        if path in suite.files:
            is_certain = stem_of(path) in in_suites
            has_examples = path not in tree.modules and name != "conftest.py" and any(
                PROMPT.search(text) for _, _, text in list_docstrings(suite.files[path], ""))
        else:
            is_certain = any(fnmatch.fnmatch(name.lower(), pattern) for pattern in TEST_PATTERNS)
            has_examples = bool((is_certain or PROSE.fullmatch(name)) and name not in code
                                and PROMPT.search(tree.text(path)))
        if has_examples:
            (certain if is_certain else others).append(path)
    return certain, others


def is_helper(tree: Tree, suite: Suite, path: str) -> bool:
    """Whether another Python file of the instructor's imports the file at `path`, in its code or in its examples."""
    imports = re.compile(r"(?m)^[\s>]*(from|import)\b.*\b%s\b" % re.escape(stem_of(path)))
    return path in suite.files and any(imports.search(tree.text(other)) for other in suite.files if other != path)


def list_docstrings(node: ast.AST, name: str) -> Iterator[tuple[str, int, str]]:
    """Yields the name, first line (from 0) and text of each docstring that doctest would find."""
    if isinstance(node, (ast.Module, ast.ClassDef, *FUNCTIONS)):
        name += "." + node.name if hasattr(node, "name") else ""
        text = ast.get_docstring(node, clean=False)
        if text:
            yield name, node.body[0].lineno - 1, text
    elif isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") == "__test__":
        for key, value in zip(getattr(node.value, "keys", ()), getattr(node.value, "values", ())):
            if isinstance(key, ast.Constant) and isinstance(value, ast.Constant):
                yield "%s.__test__.%s" % (name, str(key.value)), value.lineno - 1, str(value.value)
    if not isinstance(node, (ast.expr, *FUNCTIONS)):
        for child in ast.iter_child_nodes(node):
            yield from list_docstrings(child, name)
