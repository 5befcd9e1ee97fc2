"""Doctests: text files, and the docstrings of the instructor's copy of a module, which run against the student's.

As under pytest, each text file and each docstring is one test. `Module.data` has the option flags, and for each test
its name, its first line and its text.
"""
from __future__ import annotations

import ast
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
from typing import Any, Iterator

from . import VISIBLE, Case, Failure, Found, Job, Module, Refusal, Test, Tree, _blank, load_tests
from ._python import FUNCTIONS, Suite, stem_of

KEYS = ("doctests", "doctest_flags")

FLAGS = """ALLOW_BYTES ALLOW_UNICODE DONT_ACCEPT_BLANKLINE DONT_ACCEPT_TRUE_FOR_1 ELLIPSIS IGNORE_EXCEPTION_DETAIL
    NORMALIZE_WHITESPACE NUMBER""".split()
ENDINGS = (".py", ".txt", ".rst", ".md", ".doctest")
ALWAYS = ("test*.txt", "*.doctest")
PROSE = re.compile(r"(?i).*\.(txt|rst|md)")
ONLY_IF_NAMED = re.compile(r"(?i)(.*/)?readme[^/]*|.*\.md")
FENCE = re.compile(r"(?m)^[ \t]*(```|~~~).*$")  # of Markdown; it is no expected output
PROMPT = re.compile(r"(?m)^\s*>>> ")
SETTING = re.compile(r"(?m)^doctest_optionflags\s*=(.*(?:\n[ \t].*)*)")
CALL = re.compile(r"(?s)\btestmod\(.*?\)")


def survey(tree: Tree) -> Found | None:
    if "doctests" not in tree.options and not any(
            ">>> " in tree.text(path) for path in tree.paths if path.lower().endswith(ENDINGS)):
        return None
    suite = Suite(tree)
    for name in FLAGS:
        doctest.register_optionflag(name)
    certain, others = (list_named(tree), []) if "doctests" in tree.options else recognise(tree, suite)
    is_fallback = not certain and not tree.modules
    chosen = [path for path in others if not is_helper(tree, suite, path) and (
        path in suite.files or not ONLY_IF_NAMED.fullmatch(path))] if is_fallback else certain
    modules = [module for path in chosen for module in describe(tree, suite, path)]
    if not modules and "doctests" in tree.options and chosen:
        tree.refuse("doctests", "names no file with examples")
    warnings = ["%s has doctest examples that are not run; to run them, name it in testmesh.ini with doctests ="
                % path for path in others if path not in chosen and (modules or not path.endswith(".py"))]
    if not (modules or warnings or "doctests" in tree.options):
        return None
    warnings += ["the fixtures of %s do not apply to doctests" % path for path in tree.paths if modules
                 and posixpath.basename(path) == "conftest.py" and re.search("doctest_|autouse", tree.text(path))]
    ignored = sorted(set(read_setting(tree) or ()) - set(FLAGS))
    if modules and ignored and "doctest_flags" not in tree.options:
        warnings.append("doctest_optionflags: ignored %s; the flags are %s" % (", ".join(ignored), ", ".join(FLAGS)))
    return Found("doctests" if modules else "", modules, removed=sorted({module.path for module in modules}),
                 warnings=warnings, is_fallback=is_fallback and bool(modules))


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


def describe(tree: Tree, suite: Suite, path: str) -> list[Module]:
    """One module, or its visible and its hidden part."""
    if path in suite.files:
        texts = list(list_docstrings(suite.files[path], stem_of(path)))
    elif path.endswith(".py"):
        raise Refusal("%s has a syntax error, so its docstrings cannot be read" % path)
    else:
        text = FENCE.sub("", tree.text(path)) if path.lower().endswith(".md") else tree.text(path)
        texts = [(posixpath.basename(path).replace("[", "("), 0, text)]
    try:
        tests = {name: (name, line, text) for name, line, text in texts if any(
            not example.options.get(doctest.SKIP) for example in doctest.DocTestParser().get_examples(text, name))}
    except ValueError as error:
        raise Refusal("%s: %s" % (path, error)) from None
    listed = [Test(name, visibility=_blank.find_row(tree.hidden, path, name) or VISIBLE) for name in sorted(tests)]
    parts = [[test for test in listed if (test.visibility == VISIBLE) == is_shown] for is_shown in (True, False)]
    flags = find_flags(tree, path)
    return [Module(path, part, {"flags": flags, "tests": [tests[test.name] for test in part]},
                   visibility=_blank.find_least(part, VISIBLE)) for part in parts if part]


def read_setting(tree: Tree) -> list[str] | None:
    """The names in pytest's doctest_optionflags; None if it is not set."""
    said = [text for other in tree.paths if other.endswith((".ini", ".toml", ".cfg"))
            for text in SETTING.findall(tree.text(other))]
    return re.findall(r"\w+", re.sub(r"[#;].*", "", "\n".join(said))) if said else None


def find_flags(tree: Tree, path: str) -> list[str]:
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
    return [flag for flag in FLAGS if flag in " ".join(CALL.findall(tree.text(path)))]


def cases(job: Job, module: Module) -> Iterator[Case]:
    from _pytest.doctest import _get_checker, _get_flag_lookup  # it knows NUMBER and the like

    known = _get_flag_lookup()
    flags = sum({known[name] for name in module.data["flags"]})
    names = vars(import_students(job.root, module.path)) if module.path.endswith(".py") else {"__name__": "__main__"}

    def run(name: str, line: int, text: str, item: Any) -> None:
        test = doctest.DocTestParser().get_doctest(text, dict(names), name, module.path, line)
        try:
            doctest.DebugRunner(_get_checker(), verbose=False, optionflags=flags).run(test)
        except (doctest.DocTestFailure, doctest.UnexpectedException) as failure:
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
