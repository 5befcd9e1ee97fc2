"""The format for modules with unittest's hook load_tests(), which pytest ignores, or that name doctest files.

At the upload, survey() takes those files out of the tree, since they contain the answers. In a job, Plugin calls the
hook and serves the files from memory.

`Module.data` has the texts of those files, by the name in the code, and the modules whose docstrings the format
`doctests` runs from the instructor's copy.
"""
from __future__ import annotations

import ast
import doctest
import functools
import os
import posixpath
import re
import unittest
from typing import Any, Iterator

from . import Failure, Found, Job, Module, Tree, _blank, gradescope
from ._python import Suite, name_parts, has_load_tests, stem_of


def list_arguments(module: ast.Module, *functions: str) -> list[ast.expr]:
    return [argument for node in ast.walk(module) if isinstance(node, ast.Call) and name_parts(node)[-1] in functions
            for argument in node.args]


def list_docstring_modules(module: ast.Module) -> set[str]:
    """Returns the names, without packages, of the modules that this code passes to DocTestSuite()."""
    return {str(node.value).rpartition(".")[2] if isinstance(node, ast.Constant) else name_parts(node)[-1]
            for node in list_arguments(module, "DocTestSuite")} - {"", "__name__"}


def survey(tree: Tree) -> Found | None:
    if not any(re.search(rb"load_tests|doctest", tree.read(path)) for path in tree.paths if path.endswith(".py")):
        return None
    if gradescope.uses_unittest(tree):  # That format uses unittest's loader, which calls the hook itself.
        return None
    suite = Suite(tree)
    copies = sorted(stem_of(path) for path in suite.files if path not in tree.modules and ">>> " in tree.text(path))
    modules, warnings = [], []
    removed: list[str] = []
    for path, code in suite.files.items():
        if path not in tree.modules:
            if has_load_tests(code) and "doctest" in tree.text(path) and path.endswith("__init__.py"):
                warnings.append("load_tests() in %s is not called; move it into a test module" % path)
            continue
        files = find_files(tree, suite, path)
        if has_load_tests(code) or files:
            removed += files.values()
            data = {"texts": {name: tree.exact_text(file) for name, file in files.items()},
                    "copies": copies if "doctests" not in tree.options else []}
            modules.append(Module(path, data=data, is_ordinary=True,
                                  visibility=_blank.find_visibility(tree.hidden, path) or Module(path).visibility))
        warnings += ["%s runs the docstrings of each student's %s.py, which students can change; put your own copy "
                     "beside the tests" % (path, name) for name in sorted(list_docstring_modules(code))
                     if name not in copies and name != stem_of(path)]
    if not modules and not warnings:
        return None
    return Found("unittest with load_tests" if modules else "", modules, removed=removed, warnings=warnings)


def find_files(tree: Tree, suite: Suite, path: str) -> dict[str, str]:
    """Returns the doctest files that only the module `path` uses, as a map from the name in the code to the path. A
    module that may have hidden functions runs in two parts, so its files are not returned and stay in the tree."""
    if any("::" in row for row in tree.hidden) or "gradescope_utils" in tree.text(path):
        return {}
    names = [node.value for node in list_arguments(suite.files[path], "DocFileSuite", "DocFileTest", "testfile")
             if isinstance(node, ast.Constant) and isinstance(node.value, str)]
    others = "\n".join(tree.text(other) for other in suite.files if other != path)
    return {name: file for name in names if posixpath.basename(name) not in others
            for file in (name, posixpath.normpath(posixpath.join(posixpath.dirname(path), name))) if file in tree.paths}


def flatten(suite: Any) -> Iterator[Any]:
    if isinstance(suite, unittest.BaseTestSuite):
        for test in suite:
            yield from flatten(test)
    else:
        yield suite


def doctest_of(test: Any) -> doctest.DocTest | None:
    return getattr(test, "_dt_test", None)


def name_test(test: Any) -> str:
    """Returns `Class::method`, as under pytest. A doctest keeps the name that doctest gives it."""
    examples = doctest_of(test)
    if examples:
        return examples.name.replace("[", "(")
    if isinstance(test, unittest.FunctionTestCase):
        return test.id()
    return "%s::%s" % (type(test).__name__, test._testMethodName)


def public_state(test: Any) -> dict[str, Any]:
    """Returns a test's public attributes, which distinguish instances that were created with different arguments."""
    return {name: value for name, value in vars(test).items() if name[0] != "_"}


def run_test(test: Any, item: Any) -> None:
    """Runs one unittest test, and raises its outcome for pytest unless it passes."""
    import pytest

    result = unittest.TestResult()
    unittest.TestSuite([test]).run(result)  # a suite calls setUpClass() and setUpModule()
    if result.errors or result.failures:
        _, text = (result.errors + result.failures)[0]
        summary = [line for line in text.splitlines() if line[:1].isalpha() and not line.startswith("Traceback")]
        raise Failure("%s\n\n%s" % ("".join(summary[:1]), text))
    if result.unexpectedSuccesses:
        raise Failure("unexpected success")
    for case, reason in result.skipped:
        if case is test or not doctest_of(test):  # Python 3.15 reports each skipped example, too.
            pytest.skip(reason)
    if result.expectedFailures:
        pytest.xfail("expected failure")


class Plugin:
    def __init__(self, job: Job) -> None:
        self.data = {os.path.join(job.root, module.path): module.data for module in job.modules}
        self.texts = {name: text for data in self.data.values() for name, text in data["texts"].items()}
        self.dropped: set[str] = set()  # ids of tests that pytest collects, and load_tests() leaves out or replaces
        self.read_file = doctest._load_testfile  # type: ignore[attr-defined]
        doctest._load_testfile = self.read_concealed  # type: ignore[attr-defined]

    def read_concealed(self, name: str, *rest: Any) -> Any:
        return (self.texts[name], name) if name in self.texts else self.read_file(name, *rest)

    def pytest_pycollect_makeitem(self, collector: Any, name: str, obj: Any) -> list[Any] | None:
        """Calls load_tests() when pytest comes across it. Returns items for the tests that it adds or changes; pytest
        collects the unchanged ones as usual."""
        from ._plugin import Case, path_of

        data = self.data.get(path_of(collector))
        if name != "load_tests" or not data or "::" in collector.nodeid:
            return None
        loader = unittest.TestLoader()
        classes = [each for each in vars(collector.obj).values()
                   if isinstance(each, type) and issubclass(each, unittest.TestCase)]
        standard = unittest.TestSuite(map(loader.loadTestsFromTestCase, classes))
        usual = {name_test(test): test for test in flatten(standard)}
        loaded: dict[str, list[Any]] = {}
        for test in flatten(obj(loader, standard, None)):
            file = getattr(doctest_of(test), "filename", None)
            if not (file and file.endswith(".py") and stem_of(file) in data["copies"]):
                loaded.setdefault(name_test(test), []).append(test)
        for title, test in usual.items():
            if [public_state(each) for each in loaded.get(title, ())] == [public_state(test)]:
                del loaded[title]
            else:
                self.dropped.add(collector.nodeid + "::" + title)
        items = []
        for title, tests in loaded.items():
            for number, test in enumerate(tests):
                is_numbered = len(tests) > 1 or title in usual
                items.append(Case.from_parent(collector, name=title + ("[%d]" % number if is_numbered else "")))
                items[-1].run = functools.partial(run_test, test)
        return items

    def pytest_collection_modifyitems(self, config: Any, items: list[Any]) -> None:
        dropped = [item for item in items if item.nodeid in self.dropped]
        if dropped:
            items[:] = [item for item in items if item.nodeid not in self.dropped]
            config.hook.pytest_deselected(items=dropped)


def plugin(job: Job) -> Plugin | None:
    return Plugin(job) if job.modules else None
