"""Python tests with the decorators of gradescope-utils. Scores follow the rules of its JSONTestRunner.

The survey reads the decorators whose values are constants. The plugin reads what they have left on each function.
"""
from __future__ import annotations

import ast
import os
import re
import shutil
import sys
from typing import Any, Generator

from . import NO_MESSAGES, VISIBLE, Found, Job, Test, Tree, _blank, _gradescope, _shell, buffered
from ._gradescope import to_visibility
from ._python import Entry, Suite, dotted

KEYS = (_gradescope.KEY,)
DECORATORS = {"weight", "partial_credit", "visibility", "hide_errors", "number", "tags", "leaderboard"}
HAS_WEIGHTS = re.compile(r"\b(weight|partial_credit)\s*(\(|as\b)|__weight__")
NEEDS_HOME = re.compile(r"/autograder\b|\bcheck_submitted_files\(")
POINTS_MAX = 1000  # of a row
UNKNOWN = object()


def is_used(tree: Tree) -> bool:
    return any(map(_gradescope.IMPORTS_UTILS.search, _gradescope.list_python(tree).values()))


def survey(tree: Tree) -> Found | None:
    if not is_used(tree):
        return None
    route, runner = _gradescope.choose_route(tree), _gradescope.read_runner(tree)
    if route.why:
        return None
    suite = Suite(tree)
    texts = {path: text for path, text in _gradescope.list_python(tree).items()
             if "/gradescope_utils/" not in "/" + path and path != runner.path}
    modules = [path for path in runner.modules or tree.modules if path in texts and (
        path in tree.modules or "TestCase" in texts[path] or suite.list_tests(path))]
    has_weights = any(map(HAS_WEIGHTS.search, texts.values()))
    reader = Reader(suite, has_weights, runner.visibility)
    found = _blank.split(suite, modules, reader.describe, runner.visibility)
    packages, warnings = _gradescope.read_setup(tree, route.script)
    if runner.more:
        warnings.append("%s is not run, so the marks may differ from Gradescope's: %s" % (runner.path, runner.more))
    if runner.note:
        warnings.append("%s: %s" % (runner.path, runner.note))
    if not has_weights:
        warnings.append("no test has a @weight, so each is worth one point")
    if reader.unsure:
        warnings.append("these tests are hidden because their @visibility is computed or unknown: "
                        + _shell.name_some(sorted(reader.unsure)))
    archives = [path for path in tree.paths if path.endswith(".zip") and b"run_autograder" in tree.read(path)]
    return found._replace(
        title="Gradescope tests" + " (run directly, as run_autograder only starts them)" * bool(route.script),
        not_modules=[path for path in tree.modules if path not in modules], removed=[*route.replaced, *archives],
        packages=packages, warnings=[*warnings, *found.warnings],
        data={"has_weights": has_weights, "visibility": runner.visibility, "is_buffered": runner.is_buffered,
              "folder": runner.folder if runner.modules else None,
              "needs_home": any(map(NEEDS_HOME.search, texts.values()))})


class Reader:
    def __init__(self, suite: Suite, has_weights: bool, default: str) -> None:
        self.suite, self.has_weights, self.default = suite, has_weights, default
        self.unsure: set[str] = set()

    def describe(self, entry: Entry) -> Test:
        """Other weights are left to the run. A foreign decorator may drop the attributes of those below it."""
        values: dict[str, Any] = {}
        is_wrapped = False
        for decorator in entry.node.decorator_list:
            name, value = self._read(decorator, self.suite.files[entry.path])
            is_wrapped |= name not in DECORATORS and not {"patch", "mark"}.intersection(dotted(decorator))
            if name in ("weight", "partial_credit"):
                name, value = "weight", UNKNOWN if is_wrapped else value
            values.setdefault(name, value)
        points = 0 if "leaderboard" in values else values.get("weight", 0)
        is_known = isinstance(points, (int, float)) and 0 <= points <= POINTS_MAX and round(points, 3) == points
        if values.get("visibility") and str(values["visibility"]).strip().lower() not in _gradescope.VISIBILITIES:
            self.unsure.add(entry.name)
        return Test(entry.name, points if self.has_weights and is_known else None,
                    choose_visibility(values.get("visibility"), values.get("hide_errors"), self.default))

    def _read(self, decorator: ast.expr, module: ast.Module) -> tuple[str, Any]:
        """Its name before any `as`, and its argument, which may be a constant of the module."""
        name = dotted(decorator)[-1]
        name = next((alias.name for node in module.body if isinstance(node, ast.ImportFrom) for alias in node.names
                     if alias.asname == name), name)
        if name not in DECORATORS or not isinstance(decorator, ast.Call):
            return name, UNKNOWN
        node = next(iter([*decorator.args, *(word.value for word in decorator.keywords)]), None)
        if isinstance(node, ast.Name):
            constant = node.id
            stores = [part for part in ast.walk(module) if getattr(part, "id", None) == constant
                      and isinstance(getattr(part, "ctx", None), ast.Store)]
            node = next((each.value for each in module.body if isinstance(each, ast.Assign) and each.targets == stores),
                        None)
        return name, node.value if isinstance(node, ast.Constant) else UNKNOWN


def choose_visibility(value: object, hides_errors: object, default: str) -> str:
    visibility = to_visibility(value, default)
    return NO_MESSAGES if hides_errors and visibility == VISIBLE else visibility


def prepare(job: Job) -> None:
    """The tree is /autograder/source, as after run_autograder has copied the submission into it."""
    if not _gradescope.has_home():
        return
    given = {os.path.join(job.root, path) for path in job.given}

    def list_others(folder: str, names: list[str]) -> list[str]:
        return [name for name in names if name in ("__pycache__", ".testmesh") or os.path.join(folder, name) in given]

    _gradescope.make_home(os.path.basename(job.root))
    os.symlink(job.root, _gradescope.HOME + "/source")
    submission = _gradescope.HOME + "/submission"
    shutil.copytree(job.root, submission, symlinks=True, ignore=list_others)
    for folder, _, _ in os.walk(submission, topdown=False):
        if folder != submission and not os.listdir(folder):
            os.rmdir(folder)


def plugin(job: Job) -> object:
    import pytest

    class Scores:
        def pytest_configure(self, config: Any) -> None:
            if job.data["is_buffered"]:
                config.pluginmanager.register(buffered.plugin(job))

        def pytest_sessionstart(self) -> None:
            """The path of unittest's discovery. It has no other folder of the instructor's, such as solution/."""
            if job.data["folder"] is not None:
                others = {os.path.join(job.root, os.path.dirname(path)) for path in job.given if "/" in path}
                sys.path[:] = [os.path.normpath(os.path.join(job.root, job.data["folder"])),
                               *(path for path in sys.path if path not in others)]

        def pytest_itemcollected(self, item: Any) -> None:
            tell(job, item, None)

        def pytest_runtest_setup(self, item: Any) -> None:
            if job.data["needs_home"] and not _gradescope.has_home():
                job.withhold(item)
                pytest.fail(_gradescope.NO_SANDBOX, pytrace=False)

        @pytest.hookimpl(hookwrapper=True)
        def pytest_runtest_makereport(self, item: Any) -> Generator[None, Any, None]:
            report = (yield).get_result()
            if report.when == "call" and not report.skipped:
                problem = tell(job, item, report.passed)
                if problem:
                    report.outcome, report.longrepr = "failed", problem

    return Scores()


def tell(job: Job, item: Any, has_passed: bool | None) -> str:
    """When the test is collected (None), and when it has run. Returns a message if its numbers are invalid."""
    if not any(os.path.join(job.root, module.path) == str(getattr(item, "path", None) or item.fspath)
               for module in job.modules):
        return ""
    owner = getattr(item, "cls", None) or getattr(item, "module", None)
    function = getattr(owner, getattr(item, "originalname", ""), None)
    weight, score, number, visibility, hint, column = (getattr(function, "__%s__" % name, None) for name in (
        "weight", "score", "number", "visibility", "hide_errors", "leaderboard_column"))
    title = (getattr(function, "__doc__", None) or "").strip().split("\n")[0].strip() if function else ""
    if title and "[" in item.name:
        title += " " + item.name[item.name.index("["):]
    job.tell(item, visibility=choose_visibility(visibility, hint, job.data["visibility"]), name=title or None,
             number=number, hint=hint or None)
    if not job.data["has_weights"]:
        return ""
    if column:
        weight = score = None
    try:
        job.tell(item, points=max(weight or 0, 0))
        if has_passed is not None and (score is not None or (weight or 0) < 0):
            job.tell(item, score=(weight if has_passed else 0) if score is None else score)
    except (TypeError, ValueError):
        job.tell(item, points=0)
        job.withhold(item)
        return "the weight %r and the score %r must be numbers" % (weight, score)
    return ""
