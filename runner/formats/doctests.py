"""The format for doctests: text files, and the docstrings of the instructor's copy of a module, which run against the
student's module. survey() extracts the examples at the upload, and cases() runs them in a job.

As under pytest, each text file and each docstring is one test. `Module.data` has the option flags, and for each test
its name, its first line and its text. If it has "start", the docstrings run in the instructor's own file, which stays
in the tree: after an "import", or as a "script" up to its call of testmod().
"""
from __future__ import annotations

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

from . import VISIBLE, Case, Failure, Found, Job, Module, Refusal, Test, Tree, _blank
from ._doctest_choice import ENDINGS, NAMING_ADVICE, Choice, is_helper, list_docstrings
from ._python import Suite, stem_of

KEYS = ("doctests", "doctest_flags")

FLAGS = """ALLOW_BYTES ALLOW_UNICODE DONT_ACCEPT_BLANKLINE DONT_ACCEPT_TRUE_FOR_1 ELLIPSIS IGNORE_EXCEPTION_DETAIL
    NORMALIZE_WHITESPACE NUMBER""".split()
SETTINGS = (".ini", ".toml", ".cfg")
FENCE = re.compile(r"(?m)^[ \t]*(```|~~~).*$")  # A Markdown code fence must not count as expected output.
SETTING = re.compile(r"(?m)^doctest_optionflags\s*=(.*(?:\n[ \t].*)*)")
CALL = re.compile(r"(?s)\btestmod\(.*?\)")
NOT_RUN = "%s has doctest examples that are not run; to run them, %s"


def survey(tree: Tree) -> Found | None:
    if "doctests" not in tree.options and not any(re.search(r">>> |--doctest-glob|testmod\(", tree.text(path))
                                                  for path in tree.paths if path.lower().endswith(ENDINGS + SETTINGS)):
        return None
    suite = Suite(tree)
    for name in FLAGS:
        doctest.register_optionflag(name)
    choice = Choice(tree, suite)
    modules = [module for path in choice.chosen for module in describe_file(tree, suite, path, choice)]
    if not modules and "doctests" in tree.options and choice.chosen:
        tree.refuse("doctests", "names no file with examples")
    warnings = choice.warnings + [
        NOT_RUN % (path, "add --doctest-modules to pytest's addopts" if path in tree.modules else NAMING_ADVICE)
        for path in choice.others if path not in choice.chosen]
    if not (modules or warnings or "doctests" in tree.options):
        return None
    ignored = sorted(set(read_setting(tree) or ()) - set(FLAGS))
    if modules and ignored and "doctest_flags" not in tree.options:
        warnings.append("doctest_optionflags: ignored %s; the flags are %s" % (", ".join(ignored), ", ".join(FLAGS)))
    paths = {module.path for module in modules}
    warnings += ["a submission can read the hidden examples of %s, because that file has to be imported; move them "
                 "into a text file" % path for path in choice.starts
                 if any(test.visibility != VISIBLE for each in modules if each.path == path for test in each.tests)
                 and (not _blank.find_visibility(tree.hidden, path) or is_helper(tree, suite, path))]
    return Found("doctests" if modules else "", modules, removed=sorted(paths - choice.kept),
                 warnings=warnings, is_fallback=choice.is_fallback and bool(modules))


def describe_file(tree: Tree, suite: Suite, path: str, choice: Choice) -> list[Module]:
    """Returns the module for a file's examples, or two modules if it has a visible and a hidden part."""
    if path in suite.files:
        # The module's docstring gets a suffix, because a test function may have the name of its module.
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
    listed = [Test(name, visibility=_blank.find_visibility(tree.hidden, path, name) or VISIBLE)
              for name in sorted(tests)]
    parts = [[test for test in listed if (test.visibility == VISIBLE) == is_shown] for is_shown in (True, False)]
    data: dict[str, Any] = {"flags": find_flags(tree, path, choice.flags.get(path, ""))}
    if path in choice.starts:
        data["start"] = choice.starts[path]
    if path in tree.modules:
        return [Module(path, listed, {**data, "tests": [tests[test.name] for test in listed]}, is_ordinary=True,
                       visibility=_blank.find_visibility(tree.hidden, path) or VISIBLE)]
    return [Module(path, part, {**data, "tests": [tests[test.name] for test in part]},
                   visibility=_blank.least_strict(part, VISIBLE)) for part in parts if part]


def read_setting(tree: Tree) -> list[str] | None:
    """Returns the names in pytest's doctest_optionflags; None if it is not set."""
    configured = [text for other in tree.paths if other.endswith(SETTINGS)
                  for text in SETTING.findall(tree.text(other))]
    return re.findall(r"\w+", re.sub(r"[#;].*", "", "\n".join(configured))) if configured else None


def find_flags(tree: Tree, path: str, default: str) -> list[str]:
    """Returns the option flags for a file: from the key doctest_flags, or else from pytest's settings, or else those
    that pytest or the call of testmod() would use. `default` is a text that names the latter."""
    if "doctest_flags" in tree.options:
        flags = re.findall(r"\w+", tree.options["doctest_flags"].upper())
        unknown = set(flags) - set(FLAGS)
        if unknown:
            tree.refuse("doctest_flags", "has %s, which is none of %s" % (unknown.pop(), ", ".join(FLAGS)))
        return flags
    configured = read_setting(tree)
    if configured is not None:
        return [flag for flag in FLAGS if flag in configured]
    if fnmatch.fnmatch(posixpath.basename(path), "test*.txt"):
        return ["ELLIPSIS"]
    return [flag for flag in FLAGS if flag in (default or " ".join(CALL.findall(tree.text(path))))]


def plugin(job: Job) -> object | None:
    if not job.modules:
        return None
    from ._doctest_plugin import Plugin

    return Plugin(job, cases)


def cases(job: Job, module: Module) -> Iterator[Case]:
    import pytest
    from _pytest.doctest import _get_checker, _get_flag_lookup  # pytest's checker has more flags, such as NUMBER.

    known = _get_flag_lookup()
    flags = sum({known[name] for name in module.data["flags"]})
    is_copy = module.path.endswith(".py") and "start" not in module.data
    names = vars(import_submitted(job.root, module.path)) if is_copy else {"__name__": "__main__"}

    def run(name: str, line: int, text: str, item: Any) -> None:
        test = doctest.DocTestParser().get_doctest(text, {**names, **item.dtest.globs}, name, module.path, line)
        try:
            doctest.DebugRunner(_get_checker(), verbose=False, optionflags=flags).run(test)
        except (doctest.DocTestFailure, doctest.UnexpectedException) as failure:
            error = failure.exc_info[1] if isinstance(failure, doctest.UnexpectedException) else None
            if isinstance(error, pytest.skip.Exception):
                raise error from None
            raise Failure(format_failure(failure)) from None

    for name, line, text in module.data["tests"]:
        yield name, functools.partial(run, name, line, text)


def import_submitted(root: str, path: str) -> Any:
    """Imports the student's counterpart of the instructor's file `path`, and never a library of that name. Raises
    Failure if it is missing."""
    parts = path.split("/")
    files = (os.path.join(root, top, *parts[at:]) for at in range(len(parts)) for top in ("", "src"))
    file = next(filter(os.path.isfile, files), None)
    if not file and os.path.isfile(os.path.join(root, stem_of(path) + ".ipynb")):
        return importlib.import_module(stem_of(path))
    if not file:
        raise Failure("%s is missing" % parts[-1])
    folder, names = os.path.dirname(file), [stem_of(path)] if parts[-1] != "__init__.py" else []
    while folder != root and os.path.isfile(os.path.join(folder, "__init__.py")):
        folder, package = os.path.split(folder)
        names.insert(0, package)
    sys.path.insert(0, folder)
    spec = importlib.util.spec_from_file_location(".".join(names), file)
    assert spec and spec.loader
    module = sys.modules[spec.name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def format_failure(failure: doctest.DocTestFailure | doctest.UnexpectedException) -> str:
    """Returns the message for a failed example: a summary line, the preceding examples as context, and both outputs."""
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
