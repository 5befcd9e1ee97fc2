"""Doctests: text files, and the docstrings of the instructor's copy of a module, which run against the student's.

As under pytest, each text file and each docstring is one test. `Module.data` has the option flags, and for each test
its name, its first line and its text. If it has "start", the docstrings run in the instructor's own file, which stays
in the tree: after an "import", or as a "script" up to its call of testmod().
"""
from __future__ import annotations

import ast
import builtins
import doctest
import fnmatch
import functools
import importlib
import importlib.util
import os
import posixpath
import re
import sys
import traceback
from typing import Any, Callable, Iterable, Iterator, NamedTuple

from . import VISIBLE, Case, Failure, Found, Job, Module, Refusal, Test, Tree, _blank, load_tests
from ._doctest_settings import Settings
from ._python import FUNCTIONS, Suite, dotted, parse, stem_of

KEYS = ("doctests", "doctest_flags")

FLAGS = """ALLOW_BYTES ALLOW_UNICODE DONT_ACCEPT_BLANKLINE DONT_ACCEPT_TRUE_FOR_1 ELLIPSIS IGNORE_EXCEPTION_DETAIL
    NORMALIZE_WHITESPACE NUMBER""".split()
ENDINGS = (".py", ".txt", ".rst", ".md", ".doctest")
SETTINGS = (".ini", ".toml", ".cfg")
ALWAYS = ("test*.txt", "*.doctest")
PROSE = re.compile(r"(?i).*\.(txt|rst|md)")
ONLY_IF_NAMED = re.compile(r"(?i)(.*/)?readme[^/]*|.*\.md")
FENCE = re.compile(r"(?m)^[ \t]*(```|~~~).*$")  # of Markdown; it is no expected output
PROMPT = re.compile(r"(?m)^\s*>>> ")
SETTING = re.compile(r"(?m)^doctest_optionflags\s*=(.*(?:\n[ \t].*)*)")
CALL = re.compile(r"(?s)\btestmod\(.*?\)")
NOT_RUN = "%s has doctest examples that are not run; to run them, %s"
NAME_IT = "name it in testmesh.ini with doctests ="


def survey(tree: Tree) -> Found | None:
    if "doctests" not in tree.options and not any(re.search(r">>> |--doctest-glob|testmod\(", tree.text(path))
                                                  for path in tree.paths if path.lower().endswith(ENDINGS + SETTINGS)):
        return None
    suite = Suite(tree)
    for name in FLAGS:
        doctest.register_optionflag(name)
    choice = Choice(tree, suite)
    modules = [module for path in choice.chosen for module in describe(tree, suite, path, choice)]
    if not modules and "doctests" in tree.options and choice.chosen:
        tree.refuse("doctests", "names no file with examples")
    warnings = choice.warnings + [
        NOT_RUN % (path, "add --doctest-modules to pytest's addopts" if path in tree.modules else NAME_IT)
        for path in choice.others
        if path not in choice.chosen and (modules or tree.has_real_runners or not path.endswith(".py"))]
    if not (modules or warnings or "doctests" in tree.options):
        return None
    if modules and not tree.has_real_runners:
        warnings += ["the fixtures of %s do not apply to doctests" % path for path in tree.paths
                     if posixpath.basename(path) == "conftest.py" and re.search("doctest_|autouse", tree.text(path))]
    ignored = sorted(set(read_setting(tree) or ()) - set(FLAGS))
    if modules and ignored and "doctest_flags" not in tree.options:
        warnings.append("doctest_optionflags: ignored %s; the flags are %s" % (", ".join(ignored), ", ".join(FLAGS)))
    paths = {module.path for module in modules}
    return Found("doctests" if modules else "", modules, removed=sorted(paths - choice.kept),
                 warnings=warnings, is_fallback=choice.is_fallback and bool(modules))


class Choice:
    """Chooses the files whose examples run, and how they run."""

    def __init__(self, tree: Tree, suite: Suite) -> None:
        self.tree, self.suite = tree, suite
        certain, self.others = (list_named(tree), []) if "doctests" in tree.options else recognise(tree, suite)
        self.is_fallback = not certain and not tree.modules
        self.chosen = [path for path in self.others if not is_helper(tree, suite, path) and (
            path in suite.files or not ONLY_IF_NAMED.fullmatch(path))] if self.is_fallback else certain
        self.read: Callable[[str], str] = tree.text
        self.starts: dict[str, str] = {}  # by path, as in `Module.data`
        self.flags: dict[str, str] = {}   # by path: a text that names the default flags
        self.kept: set[str] = set()       # files that stay in the tree
        self.warnings: list[str] = []
        if not tree.has_real_runners:
            return
        settings = Settings(tree, suite)
        self.read = settings.read
        self.calls = {path: list(list_calls(module, stem_of(path))) for path, module in suite.files.items()}
        self.copies = set(self.chosen)  # Python files that may stand for the student's
        if "doctests" not in tree.options:
            self._follow(settings)
        for path in self.chosen:
            if path in suite.files:
                self._choose_start(path, settings.collects(path))

    def _follow(self, settings: Settings) -> None:
        """Applies pytest's settings and the calls of testmod(). Gradescope's runner would use neither."""
        tree, usual = self.tree, self.chosen
        code = "\n".join(map(tree.text, self.suite.files))
        callers = "\n".join(text for text in map(tree.text, tree.modules) if "doctest" in text)
        self.chosen, self.others = [], []
        for path in tree.paths:
            name, is_collected = posixpath.basename(path), settings.collects(path)
            calls = [(caller, call) for caller in self.calls for call in self.calls[caller] if path in self.suite.files
                     and call.target == stem_of(path) and (caller == path or call.target != stem_of(caller))]
            if path in tree.modules:  # pytest is given its name
                runs_anyway = settings.has_modules or "DocTestSuite" in tree.text(path)
            else:
                runs_anyway = not path.endswith(".py") and name in callers
            runs_anyway |= any(call.is_in_test and caller in tree.modules for caller, call in calls)
            if path not in usual and (runs_anyway or not self._has_examples(path, is_collected)):
                continue
            is_asked = (is_collected or bool(calls)) and name != "conftest.py" and "gradescope_utils" not in code
            has_other_globs = settings.globs or (self.is_fallback and settings.has_modules)
            is_usual = path in usual and ((path in self.suite.files and not self.is_fallback) or (
                settings.reaches(path) and not has_other_globs))
            (self.chosen if is_asked or is_usual else self.others).append(path)
            self.flags[path] = "ELLIPSIS " * is_collected + " ".join(call.options for _, call in calls)
            if any(caller != path for caller, _ in calls):
                self.copies.add(path)
            if not path.endswith(".py") and name in code:
                self.kept.add(path)
        stems = set(map(stem_of, self.suite.files))
        self.warnings += ["%s calls testmod(%s), whose examples are not run; put your own copy of %s.py beside the tests"
                          % (path, call.target, call.target) for path in self.calls for call in self.calls[path]
                          if call.target not in stems and not call.is_in_test]
        self.is_fallback &= not any(map(settings.collects, self.chosen))

    def _has_examples(self, path: str, is_collected: bool) -> bool:
        if path in self.suite.files:
            return any(PROMPT.search(text) for _, _, text in list_docstrings(self.suite.files[path], ""))
        return (is_collected or path.lower().endswith(ENDINGS)) and bool(PROMPT.search(self.tree.text(path)))

    def _choose_start(self, path: str, is_collected: bool) -> None:
        is_module = path in self.tree.modules
        if not is_module and tests_itself(self.suite.files[path], stem_of(path)):
            if path in self.copies:
                return
            self.warnings.append("the examples of %s run against your own file; to run them against each student's "
                                 "file of that name, %s" % (path, NAME_IT))
        is_script = not (is_collected or is_module) and any(call.target == stem_of(path) for call in self.calls[path])
        self.starts[path] = "script" if is_script else "import"
        self.kept.add(path)


class Call(NamedTuple):
    """A call of testmod()."""
    target: str       # the last part of the module's name
    options: str      # a dump of the call, with the names of its flags
    is_in_test: bool  # a test function makes it


def list_calls(node: ast.AST, stem: str, is_in_test: bool = False) -> Iterator[Call]:
    """`stem` is that of the file with this code."""
    if isinstance(node, ast.Call) and dotted(node)[-1] == "testmod":
        named = [dotted(each)[-1] for each in node.args[:1] + [word.value for word in node.keywords if word.arg == "m"]]
        yield Call("".join(named) or stem, ast.dump(node), is_in_test)
    is_in_test |= isinstance(node, FUNCTIONS) and node.name.startswith("test")
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.BinOp):  # a long sum is nested deeply
            yield from list_calls(child, stem, is_in_test)


def tests_itself(module: ast.Module, stem: str) -> bool:
    """False for a file of examples about other modules: they use an import, and nothing that the file defines or
    lacks."""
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
    """The names that these nodes bind, other than by an import."""
    return {getattr(node, "id", "") or getattr(node, "name", "") or getattr(node, "arg", "") for node in nodes
            if isinstance(node, (ast.arg, ast.ClassDef, ast.ExceptHandler, *FUNCTIONS))
            or isinstance(getattr(node, "ctx", None), ast.Store)}


def list_named(tree: Tree) -> list[str]:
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


def recognise(tree: Tree, suite: Suite) -> tuple[list[str], list[str]]:
    """The files that are tests in any case, and the other files with examples. A text file that Python code names is
    that code's business."""
    code = "\n".join(map(tree.text, suite.files))
    asked = {name for module in suite.files.values() for name in load_tests.list_docstring_modules(module)}
    certain: list[str] = []
    others: list[str] = []
    for path in tree.paths:
        name = posixpath.basename(path)
        if path in suite.files:
            is_certain = stem_of(path) in asked
            has_examples = path not in tree.modules and name != "conftest.py" and any(
                PROMPT.search(text) for _, _, text in list_docstrings(suite.files[path], ""))
        else:
            is_certain = any(fnmatch.fnmatch(name.lower(), pattern) for pattern in ALWAYS)
            has_examples = bool((is_certain or PROSE.fullmatch(name)) and name not in code
                                and PROMPT.search(tree.text(path)))
        if has_examples:
            (certain if is_certain else others).append(path)
    return certain, others


def is_helper(tree: Tree, suite: Suite, path: str) -> bool:
    """Whether other Python files of the instructor's import it, in their code or in their examples."""
    imports = re.compile(r"(?m)^[\s>]*(from|import)\b.*\b%s\b" % re.escape(stem_of(path)))
    return path in suite.files and any(imports.search(tree.text(other)) for other in suite.files if other != path)


def list_docstrings(node: ast.AST, name: str) -> Iterator[tuple[str, int, str]]:
    """The name, first line (from 0) and text of each docstring that doctest would find."""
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


def describe(tree: Tree, suite: Suite, path: str, choice: Choice) -> list[Module]:
    """One module, or its visible and its hidden part."""
    if path in suite.files:
        # A test function may have the name of its module.
        texts = [(name + ".__doc__" * (path in tree.modules and "." not in name), line, text)
                 for name, line, text in list_docstrings(suite.files[path], stem_of(path))]
    elif path.endswith(".py"):
        raise Refusal("%s has a syntax error, so its docstrings cannot be read" % path)
    else:
        text = FENCE.sub("", choice.read(path)) if path.lower().endswith(".md") else choice.read(path)
        texts = [(posixpath.basename(path).replace("[", "("), 0, text)]
    try:
        tests = {name: (name, line, text) for name, line, text in texts if any(
            not example.options.get(doctest.SKIP) for example in doctest.DocTestParser().get_examples(text, name))}
    except ValueError as error:
        raise Refusal("%s: %s" % (path, error)) from None
    listed = [Test(name, visibility=_blank.find_row(tree.hidden, path, name) or VISIBLE) for name in sorted(tests)]
    parts = [[test for test in listed if (test.visibility == VISIBLE) == is_shown] for is_shown in (True, False)]
    data: dict[str, Any] = {"flags": find_flags(tree, path, choice.flags.get(path, ""))}
    if path in choice.starts:
        data["start"] = choice.starts[path]
    if path in tree.modules:
        return [Module(path, listed, {**data, "tests": [tests[test.name] for test in listed]}, is_ordinary=True,
                       visibility=_blank.find_row(tree.hidden, path) or VISIBLE)]
    return [Module(path, part, {**data, "tests": [tests[test.name] for test in part]},
                   visibility=_blank.find_least(part, VISIBLE)) for part in parts if part]


def read_setting(tree: Tree) -> list[str] | None:
    """The names in pytest's doctest_optionflags; None if it is not set."""
    said = [text for other in tree.paths if other.endswith(SETTINGS)
            for text in SETTING.findall(tree.text(other))]
    return re.findall(r"\w+", re.sub(r"[#;].*", "", "\n".join(said))) if said else None


def find_flags(tree: Tree, path: str, default: str) -> list[str]:
    """Those of the key, else of pytest's settings, else of the tool that runs such a file."""
    if "doctest_flags" in tree.options:
        flags = re.findall(r"\w+", tree.options["doctest_flags"].upper())
        for flag in set(flags) - set(FLAGS):
            tree.refuse("doctest_flags", "has %s, which is none of %s" % (flag, ", ".join(FLAGS)))
        return flags
    said = read_setting(tree)
    if said is not None:
        return [flag for flag in FLAGS if flag in said]
    if fnmatch.fnmatch(posixpath.basename(path), "test*.txt"):
        return ["ELLIPSIS"]
    return [flag for flag in FLAGS if flag in (default or " ".join(CALL.findall(tree.text(path))))]


def plugin(job: Job) -> object | None:
    if not (job.has_real_runners and job.modules):
        return None
    from ._doctest_plugin import Plugin

    return Plugin(job, cases)


def cases(job: Job, module: Module) -> Iterator[Case]:
    import pytest
    from _pytest.doctest import _get_checker, _get_flag_lookup  # it knows NUMBER and the like

    known = _get_flag_lookup()
    flags = sum({known[name] for name in module.data["flags"]})
    is_copy = module.path.endswith(".py") and "start" not in module.data
    names = vars(import_students(job.root, module.path)) if is_copy else {"__name__": "__main__"}

    def run(name: str, line: int, text: str, item: Any) -> None:
        more = item.dtest.globs if job.has_real_runners else {}
        test = doctest.DocTestParser().get_doctest(text, {**names, **more}, name, module.path, line)
        try:
            doctest.DebugRunner(_get_checker(), verbose=False, optionflags=flags).run(test)
        except (doctest.DocTestFailure, doctest.UnexpectedException) as failure:
            error = failure.exc_info[1] if isinstance(failure, doctest.UnexpectedException) else None
            if job.has_real_runners and isinstance(error, pytest.skip.Exception):
                raise error from None
            raise Failure(explain(failure)) from None

    for name, line, text in module.data["tests"]:
        yield name, functools.partial(run, name, line, text)


def import_students(root: str, path: str) -> Any:
    """The student's file for the instructor's `path`, and never a library of that name."""
    parts = path.split("/")
    files = (os.path.join(root, top, *parts[at:]) for at in range(len(parts)) for top in ("", "src"))
    file = next(filter(os.path.isfile, files), None)
    if not file and os.path.isfile(os.path.join(root, stem_of(path) + ".ipynb")):
        return importlib.import_module(stem_of(path))
    if not file:
        raise Failure("%s is missing" % parts[-1])
    folder, names = os.path.dirname(file), [stem_of(path)] * (parts[-1] != "__init__.py")
    while folder != root and os.path.isfile(os.path.join(folder, "__init__.py")):
        folder, package = os.path.split(folder)
        names.insert(0, package)
    sys.path.insert(0, folder)
    spec = importlib.util.spec_from_file_location(".".join(names), file)
    assert spec and spec.loader
    module = sys.modules[spec.name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def explain(failure: doctest.DocTestFailure | doctest.UnexpectedException) -> str:
    """The first line is a summary. The examples before the failing one follow, as its context."""
    test, example = failure.test, failure.example
    if isinstance(failure, doctest.DocTestFailure):
        got = failure.got
        outcome = "gives " + (got.strip() or "nothing")
    else:
        kind, error, trace = failure.exc_info
        got = "".join(traceback.format_exception(kind, error, trace.tb_next))
        outcome = "raises " + traceback.format_exception_only(kind, error)[-1].strip()
    done = test.examples[:[id(each) for each in test.examples].index(id(example)) + 1]
    lines = [">>> " + each.source.rstrip().replace("\n", "\n... ") for each in done[-10:]]
    summary = "%s %s, expected %s" % (example.source.strip(), outcome, example.want.strip() or "nothing")
    return "%s\n\n%s, line %d:\n%s\nExpected:\n%sGot:\n%s" % (
        " ".join(summary.split()), test.filename, (test.lineno or 0) + example.lineno + 1, "\n".join(lines),
        example.want, got)
