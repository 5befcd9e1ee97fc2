"""The format for otter-grader. At the upload, survey() reads the questions from its test files, from a notebook's
metadata, or from the contents of its autograder zip.

All questions form one module, so that the submission runs once for all cases and once for the visible ones. The
cases of question q1 are the tests "q1[1]" and "q1 hidden[2]". _otter_run.py runs them.
"""
from __future__ import annotations

import json
import posixpath
import re
from typing import Any, Iterable, Iterator

from . import HIDDEN, VISIBLE, Case, Found, Job, Module, Refusal, Test, Tree, _notebook, _otter_tests
from ._notebook import Notebook
from ._otter_tests import Question

MODULE = "otter.tests"
CONFIG, RUNNER = "otter_config.json", "run_otter.py"
MARKED = re.compile(r"(?m)^OK_FORMAT\s*=\s*(True|False)\b")
OK_TEST = re.compile(r"""(?ms)^test\s*=\s*\{.*["']suites["']""")  # before version 4, files have no OK_FORMAT
ANSWERS = re.compile(r"#+ ?(?i:(BEGIN )?SOLUTION|HIDDEN|BEGIN (HIDDEN )?TESTS)\b")  # the markers of `otter assign`
# Packages in otter's generated environment that only otter itself needs.
OTTER_INTERNAL = re.compile(r"(?i)(python|pip|otter-grader|jupyter\S*|nb_conda_kernels|nbconvert|nbformat|ipykernel|"
                            r"gspread|pypdf2?|dill|jinja2|tornado)($|[^\w-])")
# Keys of otter_config.json that are ignored, each with the explanation for the warning.
NOT_APPLIED = {"points_possible": "set `scale` in testmesh.ini for another maximum mark",
               "score_threshold": "marks are in proportion to the points",
               "plugins": "plugins do not run"}


def find_test_files(tree: Tree, is_certain: bool) -> list[str]:
    """Returns otter's test files. If there is a NAME.ok, files without OK_FORMAT belong to the grader okpy, unless it
    `is_certain` that the upload is for otter."""
    takes_old = is_certain or not any(path.endswith(".ok") for path in tree.paths)
    texts = {path: tree.text(path) for path in tree.paths if path.endswith(".py") and "/." not in "/" + path}
    return [path for path, text in texts.items() if MARKED.search(text) or
            takes_old and OK_TEST.search(text) and not (path in tree.modules and "def test" in text)]


def require_one_folder(paths: Iterable[str]) -> str:
    folder, *others = sorted({posixpath.dirname(path) for path in paths})
    if others:
        raise Refusal("there are files of otter-grader in both %s/ and %s/; send only the autograder of one assignment"
                      % (folder or ".", others[0]))
    return folder


def read_config(tree: Tree, path: str) -> dict[str, Any]:
    try:
        config = _notebook.table(json.loads(tree.text(path))) if path in tree.paths else {}
    except (ValueError, RecursionError) as error:
        raise Refusal("%s is not valid JSON: %s" % (path, error)) from None
    if str(config.get("lang") or "python").lower() != "python":
        raise Refusal("%s: otter-grader's tests in %s are not supported, only in Python" % (path, config["lang"]))
    if config.get("grade_from_log"):
        raise Refusal("%s: otter-grader's grade_from_log is not supported" % path)
    if type(config.get("seed") or 0) is not int:
        raise Refusal("%s: seed must be a whole number" % path)
    return config


def read_packages(tree: Tree, folder: str, warnings: list[str]) -> list[str]:
    """Returns the requirements from the requirements.txt and environment.yml of an autograder zip, without otter's
    own."""
    import yaml

    listed, environment = (posixpath.join(folder, name) for name in ("requirements.txt", "environment.yml"))
    lines = tree.text(listed).split("\n") if listed in tree.paths else []
    try:
        rows = _notebook.table(yaml.safe_load(tree.text(environment))) if environment in tree.paths else {}
        for row in rows.get("dependencies") or ():
            name = re.split(r"[^\w-]", str(row).rpartition("::")[2])[0]
            if isinstance(row, dict):
                lines += map(str, row.get("pip") or ())
            elif name in _notebook.KNOWN_PACKAGES.values():
                lines.append(name)
            elif not OTTER_INTERNAL.match(name):
                warnings.append("%s: Conda's package %s is not installed; list it under `pip`" % (environment, name))
    except (yaml.YAMLError, TypeError, RecursionError) as error:
        raise Refusal("%s cannot be read: %s" % (environment, " ".join(str(error).split()))) from None
    return [line for line in map(str.strip, lines)
            if line and not line.startswith(("#", "-r ")) and not OTTER_INTERNAL.match(line)]


def list_tests(question: Question, is_hidden: bool) -> Iterator[tuple[Test, dict[str, list[int]]]]:
    """Yields the test function for the hidden or the visible cases of a question, if it has any. With it comes a map
    from the name of each of its pytest items to the numbers of the cases that must pass."""
    name = re.sub(r"[\[\]:*\s]+", "_", question.name)
    has_hidden = any(check.is_hidden for check in question.checks)
    own = [check for check in question.checks if check.is_hidden == is_hidden]
    total = round(sum(check.points for check in question.checks), 3)
    shown = round(sum(check.points for check in question.checks if not check.is_hidden), 3)
    if question.is_all_or_nothing and has_hidden:
        shown = 0
    test = Test(name + " hidden", total - shown) if is_hidden else Test(name, shown)
    if own and question.is_all_or_nothing:
        yield test, {test.name: [check.number for check in (question.checks if is_hidden else own)]}
    elif own:
        yield test, {"%s[%d]" % (test.name, check.number): [check.number] for check in own}


def list_modules(questions: dict[str, Question]) -> Iterator[Module]:
    """Yields the visible and the hidden part of the module. In their `data`, "questions" is keyed by the name that
    check() gets, and "tests" maps each test to its question and case numbers."""
    cases: dict[str, tuple[str, list[int]]] = {}
    for is_hidden in (False, True):
        found = [(key, *row) for key, question in questions.items() for row in list_tests(question, is_hidden)]
        if len({test.name for _, test, _ in found}) < len(found):
            raise Refusal("two tests of otter-grader have the same name")
        cases = {**{name: (key, numbers) for key, _, tests in found for name, numbers in tests.items()}, **cases}
        if found:
            yield Module(MODULE, [test for _, test, _ in found], visibility=HIDDEN if is_hidden else VISIBLE, data={
                "questions": {key: each if is_hidden else each.without_hidden() for key, each in questions.items()},
                "tests": cases}, run=MODULE)


def tests_in(notebook: Notebook) -> dict[str, Any]:
    return _notebook.table(notebook.metadata, "otter", "tests")


def survey(tree: Tree) -> Found | None:
    configs = [path for path in tree.paths if posixpath.basename(path) in (CONFIG, RUNNER)]
    notebooks = _notebook.read_all(tree)
    files = find_test_files(tree, bool(configs))
    with_tests = [path for path, notebook in notebooks.items() if tests_in(notebook)]
    if not files and not with_tests:
        masters = [path for path, notebook in notebooks.items()
                   if any(re.search(r"(?mi)^(# )?BEGIN QUESTION\s*$", cell.source) for cell in notebook.cells)]
        if masters and not tree.modules:
            raise Refusal("%s is a master notebook of otter-grader; run `otter assign`, and send the autograder zip "
                          "that it writes" % masters[0])
        if configs and not tree.modules:
            read_config(tree, posixpath.join(require_one_folder(configs), CONFIG))
            raise Refusal("%s belongs to otter-grader, but there are no tests in its formats" % configs[0])
        return None
    folder = require_one_folder(files or with_tests)
    if configs:
        folder = require_one_folder(configs)
    elif files and posixpath.basename(folder) == "tests":
        folder = posixpath.dirname(folder)
    if configs:  # otter takes every Python file there for a test
        files += [path for path in tree.paths if path not in files and path.endswith(".py") and
                  posixpath.dirname(path) == posixpath.join(folder, "tests") and not path.endswith("/__init__.py")]
    if files:
        questions = {posixpath.basename(path)[:-len(".py")]: _otter_tests.read(path, tree.exact_text(path))
                     for path in files}
    elif with_tests[1:]:
        raise Refusal("both %s and %s have tests of otter-grader; send only one" % tuple(with_tests[:2]))
    else:
        tree.exact_text(with_tests[0])
        questions = {key: _otter_tests.read("%s, test %s," % (with_tests[0], key), test)
                     for key, test in sorted(tests_in(notebooks[with_tests[0]]).items())}
    return describe_autograder(tree, folder, files, questions, notebooks)


def find_helpers(notebooks: dict[str, Notebook], folder: str, is_zip: bool, warnings: list[str]) -> dict[str, str]:
    """Returns the paths of the notebooks that a submission may use, keyed by their path from `folder`, which has the
    support files. Unless the upload is an autograder zip, another notebook must `%run` them."""
    runs = re.findall(r"(?m)^\s*%run\b.*", "\n".join(source for each in notebooks.values() for source in each.code))
    helpers = {}
    for path, notebook in notebooks.items():
        name = posixpath.relpath(path, folder or ".")
        named = re.compile(r"""[\s"'](\./)?""" + re.escape(name))
        if name.startswith("../") or not (is_zip or any(map(named.search, runs))):
            continue
        if tests_in(notebook) or any(ANSWERS.search(cell.source) for cell in notebook.cells):
            warnings.append("%s has solutions or tests, so submissions cannot use it; send its version for students"
                            % path)
        else:
            helpers[name] = path
    return helpers


def describe_autograder(tree: Tree, folder: str, files: list[str], questions: dict[str, Question],
                        notebooks: dict[str, Notebook]) -> Found:
    """Returns the survey's result for the autograder in `folder`. The test `files` and notebooks are removed from the
    projects' trees. So is the configuration, which may hold a token for Gradescope."""
    def inside(name: str) -> str:
        return posixpath.join(folder, name)

    config = read_config(tree, inside(CONFIG))
    warnings = ["%s: %s is ignored: %s" % (inside(CONFIG), key, why) for key, why in NOT_APPLIED.items()
                if config.get(key)]
    is_zip = inside(RUNNER) in tree.paths
    removed = [path for path in tree.paths if path in files or _notebook.is_notebook(path) or
               re.search(r"\.pyc$|autograder[^/]*\.zip$", path) or path == inside(CONFIG) or
               is_zip and posixpath.dirname(path) == folder and path != tree.settings_path]
    support = [path for path in tree.paths if path not in removed and (is_zip or path not in tree.modules)]
    beside = inside("files") if is_zip else folder
    helpers = find_helpers(notebooks, beside, is_zip, warnings)
    own = [path for path in notebooks if posixpath.dirname(path) == folder and path not in helpers.values()]
    solved = [path for path in own if re.search(r"(?i)# ?(BEGIN )?SOLUTION", "\n".join(notebooks[path].code))]
    has_list = not is_zip and _notebook.has_requirements(tree)
    code = [text for each in questions.values() for text in (each.source or "", *(one.code for one in each.checks))]
    code += [tree.text(path) for path in support if path.endswith(".py")]
    cells = [source for path in own for source in notebooks[path].code]
    warnings += [] if has_list or is_zip else _notebook.warn_of_unknown(tree, code + cells)
    warnings += ["%s has no test cases" % key for key, question in questions.items() if not question.checks]
    return Found("otter-grader", list(list_modules(questions)), not_modules=tree.modules if is_zip else (),
                 removed=removed, moved=_notebook.move_to_top(support, beside),
                 written={name: _notebook.dump(notebooks[path]).encode() for name, path in helpers.items()},
                 data={"has_list": has_list, "notebooks": [posixpath.basename(path) for path in own],
                       "imports": sorted(_notebook.list_imports(cells)),
                       **{key: config.get(key) for key in ("seed", "seed_variable", "assignment_name")}},
                 packages=[*_notebook.RUNNERS, *(read_packages(tree, folder, warnings) if is_zip else ()),
                           *(() if has_list else _notebook.find_packages(code))],
                 solution={posixpath.basename(path): tree.read(path) for path in solved if len(solved) == 1},
                 warnings=warnings, is_exclusive=True, is_isolated=True)


def survey_project(tree: Tree, data: Any) -> Found | None:
    """Adds the packages that a submission imports, unless the instructor has a requirements.txt. otter itself depends
    on pandas and NumPy, so its courses do not list them."""
    if not data or data["has_list"]:
        return None
    scripts = [tree.text(path) for path in tree.paths if path.endswith(".py") and "/" not in path]
    return Found("otter-grader", packages=_notebook.find_project_packages(tree) + _notebook.find_packages(scripts))


plugin = _notebook.make_starter


def cases(job: Job, module: Module) -> Iterator[Case]:
    from . import _otter_run

    return _otter_run.cases(job, module)
