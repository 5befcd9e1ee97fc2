"""The format for Python tests with the decorators of gradescope-utils, which run without the script run_autograder.

At the upload, survey() reads weights and visibilities from the source, and conceals the hidden tests. In a job,
prepare() arranges the files as the script would. unittest then loads the tests, and the installed JSONTestResult scores
them (_unittest.py). Tests that need pytest are collected by pytest instead (_decorated_pytest.py).
"""
from __future__ import annotations

import os
import posixpath
import re
import shutil

from . import VISIBLE, Found, Job, Module, Tree, _blank, _gradescope, _shell
from ._decorators import FactReader, Reader, storable_points
from ._gradescope import Route, Runner
from ._loader import Loader, is_library
from ._python import Suite, has_load_tests

KEYS = (_gradescope.KEY, "maximum")
# All modules have this run name, so they share one process, as on Gradescope.
RUN = "gradescope"
HAS_WEIGHTS = re.compile(r"\b(weight|partial_credit)\s*(\(|as\b)|__weight__")
NEEDS_HOME = re.compile(r"/autograder\b|\bcheck_submitted_files\(")
SOURCE_BYTES_MAX = 1 << 20  # a larger file is data, and is not searched for a path
NEEDS_PYTEST = re.compile(r"\bpytest\.(fixture|mark\.(?!timeout))|\bdef (setup|teardown)_(module|class|method)\b")
LIBRARY = "gradescope_utils/autograder_utils/json_test_runner.py"
# Submitted files that the script would not copy are moved here, because `testmesh repro` must not delete any.
NOT_COPIED_FOLDER = ".testmesh/not-copied"


def is_used(tree: Tree) -> bool:
    return any(map(_gradescope.IMPORTS_UTILS.search, _gradescope.list_python(tree).values()))


def list_modules(suite: Suite, runner: Runner) -> list[str]:
    tree = suite.tree
    return [path for path in runner.modules or tree.modules
            if path.endswith(".py") and not is_library(path) and path != runner.path and (
                path in tree.modules or "TestCase" in tree.text(path) or suite.list_tests(path))]


def explain_pytest(loader: Loader, runner: Runner) -> str:
    """Returns why the tests need pytest, or "" if unittest can run them. If run_tests.py finds tests, signs of pytest
    in the files do not count."""
    tree, paths = loader.tree, list_modules(loader, runner)
    if any(map(is_library, tree.paths)) and not any(path.endswith(LIBRARY) for path in tree.paths):
        return "your copy of gradescope_utils has no JSONTestRunner"
    if _shell.read_flag(tree, "own_plugins"):
        return "own_plugins is set"
    if runner.modules and any(map(loader.list_tests, paths)):
        return ""
    ignored = [entry.name for entry in loader.list_ignored(paths)]
    if ignored:
        return "unittest does not load " + _shell.abbreviate_list(ignored)
    if not any("TestCase" in tree.text(path) for path in tree.paths if path.endswith(".py") and not is_library(path)):
        return "they have no TestCase"
    return next(("%s is written for pytest" % path for path in loader.own
                 if posixpath.basename(path) == "conftest.py" or NEEDS_PYTEST.search(tree.text(path))), "")


def uses_unittest(tree: Tree) -> bool:
    return is_used(tree) and not explain_pytest(Loader(tree), _gradescope.read_runner(tree))


def survey(tree: Tree) -> Found | None:
    if not is_used(tree):
        return None
    route, runner = _gradescope.choose_route(tree), _gradescope.read_runner(tree)
    if route.why:
        return None
    texts = [text for path, text in _gradescope.list_python(tree).items()
             if not is_library(path) and path != runner.path]
    has_weights = any(map(HAS_WEIGHTS.search, texts))
    found, reader = (read_for_unittest if uses_unittest(tree) else read_for_pytest)(tree, route, runner, has_weights)
    packages, warnings, is_complete = _gradescope.read_setup(tree, route.script)
    if runner.deviation:
        warnings.append("%s is not run, so the marks may differ from Gradescope's: %s" % (
            runner.path, runner.deviation))
    folders = _gradescope.explain_folders(tree, runner, route.replaced)
    if folders:
        warnings.append("a test may fail unless run_autograder runs: " + folders)
    if runner.note:
        warnings.append("%s: %s" % (runner.path, runner.note))
    if not has_weights:
        warnings.append("no test has a @weight, so each is worth one point")
    if reader.unsure:
        warnings.append("these tests are hidden because their @visibility is computed or unknown: "
                        + _shell.abbreviate_list(sorted(reader.unsure)))
    archives = [path for path in tree.paths if path.endswith(".zip") and b"run_autograder" in tree.read(path)]
    paths = {module.path for module in found.modules}
    unknown = 0 if has_weights and not any(test.points for module in found.modules for test in module.tests) else None
    return found._replace(
        title="Gradescope tests" + (" (run directly, as run_autograder only starts them)" if route.script else ""),
        not_modules=[path for path in tree.modules if path not in paths], removed=[*route.replaced, *archives],
        packages=packages, has_all_packages=is_complete, warnings=[*warnings, *found.warnings],
        maximum=_gradescope.read_maximum(tree) or unknown,
        data={"has_weights": has_weights, "visibility": runner.visibility, "is_buffered": runner.is_buffered,
              "needs_home": any(map(NEEDS_HOME.search, texts)), **found.data})


def read_for_pytest(tree: Tree, route: Route, runner: Runner, has_weights: bool) -> tuple[Found, Reader]:
    suite = Suite(tree)
    reader = Reader(suite, has_weights, runner.visibility)
    found = _blank.split_modules(suite, list_modules(suite, runner), reader.describe, runner.visibility, run=RUN)
    warning = "the tests run under pytest, and not under Gradescope's JSONTestRunner, because "
    return found._replace(data={"folder": runner.folder if runner.modules else None},
                          warnings=[warning + explain_pytest(Loader(tree), runner), *found.warnings]), reader


def read_for_unittest(tree: Tree, route: Route, runner: Runner, has_weights: bool) -> tuple[Found, Reader]:
    loader = Loader(tree)
    paths = [path for path in runner.modules or list_modules(loader, runner) if not is_library(path)]
    packages = [path for path in runner.packages if path in loader.own]
    paths += filter(loader.list_tests, packages)
    paths.sort(key=lambda path: [part for part in path.split("/") if part != "__init__.py"])  # as discovery does
    facts = FactReader(loader, paths, runner.visibility)
    found = _blank.split_modules(loader, paths, facts.describe, runner.visibility, run=RUN)
    lists = {"unittest does not load these tests, so they do not count":
             [entry.name for entry in loader.list_ignored(paths)] + [
                 path for path in tree.modules if path not in paths and path != runner.path and not is_library(path)],
             "these tests are worth 0, because Gradescope never reports a skipped test or an expected failure":
             sorted(facts.unreported),
             "load_tests() of a package is called only with `gradescope = run_autograder`":
             [path for path in packages if has_load_tests(loader.files[path]) and path not in paths]}
    # With these keys of testmesh.ini, files are not where the script expects them, so its copying is not imitated.
    copies = None if {"submission", "setup"} & set(tree.options) else route.copies
    return found._replace(
        not_starters=list_never_submitted(tree, copies),
        modules=[complete_module(module, found, facts, runner, has_weights) for module in found.modules],
        warnings=[*("%s: %s" % (text, _shell.abbreviate_list(names)) for text, names in lists.items() if names),
                  *found.warnings],
        data={"is_unittest": True, "runner": runner.path, "command": route.command or runner.path or "run_tests.py",
              "pattern": runner.pattern, "copies": copies, "starts_at_home": route.starts_at_home,
              "generates": facts.generates, "sets": facts.sets,
              "library": [path[:-len(LIBRARY)] for path in tree.paths if path.endswith(LIBRARY)]}), facts


def list_never_submitted(tree: Tree, copies: list[tuple[str, bool]] | None) -> list[str]:
    """Returns the instructor's files in whose place Gradescope never uses a submitted one. That is not known if the
    tests may read the folder of the submission themselves, so any mention of it outside of the script counts."""
    sources = (path for path in tree.paths if path != _gradescope.SCRIPT and not is_library(path)
               and os.path.getsize(os.path.join(tree.root, path)) <= SOURCE_BYTES_MAX)
    if copies is None or any(b"submission" in tree.read(path).lower() for path in sources):
        return []
    return [path for path in tree.paths if not any(_gradescope.is_copied(path, *copy) for copy in copies)]


def complete_module(module: Module, found: Found, facts: FactReader, runner: Runner, has_weights: bool) -> Module:
    """Returns `module` with its points, and with the data for _unittest.py. The data of a visible part has nothing
    about hidden tests."""
    loader, own = facts.loader, facts.by_path[module.path]
    hidden = {test.name for other in found.modules if other.path == module.path and other is not module
              and module.visibility == VISIBLE for test in other.tests}
    top = runner.top if runner.modules else module.path[:module.path.rfind("/") + 1]
    while not runner.modules and top and top + "__init__.py" in loader.files:
        top = top[:top.rfind("/", 0, -1) + 1]
    # load_tests() may run a test twice or never, so its points are not known in advance.
    is_chosen = module.path in loader.files and \
        has_load_tests(loader.files[module.path])
    return module._replace(
        tests=[test._replace(points=storable_points(own[test.name].weight) if has_weights and not is_chosen else None)
               for test in module.tests],
        points=None if own or facts.generates else 0,
        data={"top": top, "has_hook": is_chosen,
              "claims": {name: fact for name, fact in own.items() if name not in hidden}})


def prepare(job: Job) -> None:
    """Makes the tree look like /autograder/source after run_autograder has copied the submission into it."""
    if _gradescope.has_home():
        lay_out_home(job)
    if job.modules and job.data.get("copies") is not None:
        keep_copied(job)


def lay_out_home(job: Job) -> None:
    """Creates /autograder, with `source` as a link to the tree and `submission` as a copy of the student's files."""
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


def keep_copied(job: Job) -> None:
    """Moves the submitted files that run_autograder would not copy to NOT_COPIED_FOLDER, and notes missing ones."""
    copies, given = job.data["copies"], set(job.given)
    submitted = [path for path in Tree(job.root).paths
                 if path not in given and not path.startswith(".testmesh") and "__pycache__/" not in path]
    others = [path for path in submitted if not any(_gradescope.is_copied(path, *copy) for copy in copies)]
    for path in others:
        os.renames(os.path.join(job.root, path), os.path.join(job.root, NOT_COPIED_FOLDER, path))
    if others and copies:
        job.note("run_autograder does not copy these files to the tests: " + _shell.abbreviate_list(others))
    missing = [name for name, _ in copies if not re.search("[*?]", name)
               and not os.path.lexists(os.path.join(job.root, name))]
    if missing:
        job.note("run_autograder expects these files at the top of the submission: " + _shell.abbreviate_list(missing))


def plugin(job: Job) -> object:
    if not job.data.get("is_unittest"):
        from . import _decorated_pytest

        return _decorated_pytest.plugin(job)
    from . import _unittest

    return _unittest.Plugin(job) if job.modules else None
