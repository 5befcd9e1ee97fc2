"""Finds the tests that `manage.py test` would run, if that is the project's test command.

run["django"] makes the harness pose as that command (runner/harness/django_tests.py). Paths are relative to the top.

    {"selections": [{"modules": [str],      one selection for each label; none if pytest selects the tests
                     "names": [str],        of the label's class and method, if it has them
                     "tags": [str], "excluded": [str]}],
     "packages": [str]}                     folders that are the first part of a dotted label
"""
import fnmatch
import os
import re
from typing import Any, Dict, Iterator, List, Optional, Tuple

from describe_all_jobs import list_test_commands
from describe_ci import covers, select_main_jobs
from describe_command import DJANGO_SELECTING, VALUED_DJANGO, Invocation, find_label, split_arguments
from describe_job import Command, find_invocation, list_commands
from describe_places import is_within
from describe_project import Project
from describe_request import Request
from describe_run import COMMAND_FILES, django_settings, list_manage_py
from describe_tests import count_tests, find_pytest_settings
from describe_tox import Tox
from describe_variables import read_code
from describe_workflow import find_test_jobs

PACKAGE_LIST = re.compile(r"requirements.*\.txt|pyproject\.toml|Pipfile")
WHOLE_SUITE = re.compile(r"(?m)manage\.py +test *($|[`#])")
OWN_RUNNER = re.compile(r"""(?m)^[ \t]*TEST_RUNNER *= *\(?\s*['"](?!django\.test\.runner\.)([\w.]+)['"]""")
MAY_GET_CLASS = re.compile(r"(?m)^(class |from (?!django\b))")
STUB = re.compile(r"(\s|#.*\n|from django\.test import TestCase\b)*")  # as `startapp` writes tests.py
IMPORTS_TESTS = re.compile(r"(?m)^from \S*\.test\w* import")

Call = Tuple[Command, Invocation]


class OwnRunner(str):
    code = "test-runner"  # as in proto/base/messages.tbl


def list_calls(project: Project, modules: List[str]) -> Optional[List[Call]]:
    """Returns the calls of Django's runner that stand for the project's tests, or None if it has another runner.
    The list is empty if the calls are unknown, or if another command may have further tests."""
    jobs = [(job, list_commands(project, job)) for job in find_test_jobs(project) if job.test_script]
    jobs = [(job, commands) for job, commands in jobs if any(each.rank and covers(project, each) for each in commands)]
    main = select_main_jobs(project, [pair for pair in jobs if pair[1][-1].rank == 2], modules)
    if not main:
        return list_stated(project)
    if not all(call and call.is_django for call in (find_invocation(each) for each in main[0][1] if each.rank == 2)):
        return None
    commands = [each for _, each in list_test_commands(project, main[0][0])]
    calls = [(each, call) for each, call in zip(commands, map(find_invocation, commands)) if call and call.is_django]
    return calls if len(calls) == len(commands) else []


def list_stated(project: Project) -> Optional[List[Call]]:
    """Like list_calls(), for a project without a test job. The labels in a README are only examples."""
    texts = [project.read(up + name) or "" for up in project.ancestors for name in COMMAND_FILES]
    lists = [project.read(name) or "" for name in os.listdir(project.root) if PACKAGE_LIST.fullmatch(name)]
    if find_pytest_settings(project)[0] or read_code(project).conftests or \
            any("pytest" in text for text in texts + lists + read_code(project).texts):
        return None
    start = os.path.join(project.root, os.path.dirname("".join(list_manage_py(project)[:1])))
    return [(Command([], start), Invocation("manage.py", ["test"], []))] * any(map(WHOLE_SUITE.search, texts))


def discover(project: Project, start: str, pattern: str) -> Iterator[str]:
    """Yields the files in which unittest looks for tests, if they may have any. It enters only packages."""
    for folder, folders, files in os.walk(os.path.join(project.root, start)):
        folders[:] = [name for name in folders if os.path.isfile(os.path.join(folder, name, "__init__.py"))]
        for name in files:
            path = os.path.relpath(os.path.join(folder, name), project.root)
            if name == "__init__.py":
                text = project.read(path) or ""
                if "TestCase" in text or "test" in os.path.basename(folder) and MAY_GET_CLASS.search(text):
                    yield path
            elif re.fullmatch(r"(?i)[_a-z]\w*\.py", name) and fnmatch.fnmatch(name, pattern) and \
                    (project.read(path) is None or not STUB.fullmatch("%s\n" % project.read(path))):
                yield path


def has_own_tests(project: Project, path: str) -> bool:
    text = project.read(path) or ""
    return bool(IMPORTS_TESTS.search(text) or count_tests(text, only_unittest=True))


def read_call(project: Project, command: Command, call: Invocation, packages: List[str]) -> Iterator[Dict[str, Any]]:
    """Yields a selection for each label, and adds to `packages`. Raises ValueError for a label that is unknown."""
    def values(*names: str) -> List[str]:
        return [each.value for each in arguments if each.name in names]

    def exists(path: str) -> bool:
        return is_within(command.locate(path), project.root) and os.path.exists(command.locate(path))

    arguments = list(split_arguments(call.words[1:], lambda name, _: VALUED_DJANGO.fullmatch(name)))
    if call.name == "manage.py" and not exists(call.program) or "$" in "".join(values(*DJANGO_SELECTING)):
        raise ValueError("is computed, or runs elsewhere")
    roots = [os.path.dirname(call.program), *values("--pythonpath")]
    for label in values("") or ["."]:
        found, *names = find_label(label, roots, exists).split("::")
        path = os.path.relpath(command.locate(found), project.root)
        modules, init = [path], os.path.join(path, "__init__.py")
        if not exists(label):
            tops = (os.path.join(root, label.partition(".")[0]) for root in ("", *roots))
            packages += [command.locate(top) for top in tops if exists(top)][:1]
        if os.path.isdir(command.locate(found)):
            modules = [init] if not exists(label) and has_own_tests(project, init) else \
                sorted(discover(project, path, ["test*.py", *values("-p", "--pattern")][-1]))
        yield {"modules": modules, "names": names, "tags": values("--tag"), "excluded": values("--exclude-tag")}


def note_runner(project: Project) -> bool:
    """Notes a TEST_RUNNER of the project. Returns whether that may hand the tests to pytest."""
    texts = read_code(project).texts
    runners = [found[1] for found in map(OWN_RUNNER.search, texts) if found]
    for runner in runners[:1]:
        project.note(OwnRunner("the project has its own TEST_RUNNER, %s, which is not used: pytest runs the tests" %
                               runner))
    return any("pytest" in runner.lower() for runner in runners) or \
        bool(runners) and any("pytest.main" in text for text in texts)


def follow_django(project: Project, asked: Request, tox: Optional[Tox], run: Dict[str, Any],
                  candidates: List[str]) -> None:
    """Sets run["django"], and replaces run["tests"], if Django's runner is the project's test command."""
    def from_top(path: str) -> str:
        return os.path.relpath(os.path.join(project.root, path), project.top)

    known, calls = run["tests"] or candidates, None
    if asked.is_as_author and (tox.run.is_django if tox else django_settings(project)):
        calls = [] if tox else list_calls(project, known)  # tox's command is translated into arguments.
    if calls is None:
        return
    run["django"] = {"selections": [], "packages": []}
    packages: List[str] = []
    try:
        selections = [] if note_runner(project) else \
            [each for command, call in calls for each in read_call(project, command, call, packages)]
    except ValueError:
        return
    modules = {path for each in selections for path in each["modules"]}
    if not any(re.search(r"(?m)^[ \t]*class \w+\(", project.read(path) or "") or has_own_tests(project, path)
               for path in modules):
        return  # Django would find nothing.
    # The request may choose tests that the command leaves out.
    further = [os.path.normpath(path) for path in asked.paths
               if not any(is_within(from_top(module), os.path.normpath(path)) for module in modules)]
    run["tests"] = sorted(modules.union(module for module in known for path in further
                                        if is_within(from_top(module), path)))
    run["django"] = {"selections": [dict(each, modules=list(map(from_top, each["modules"]))) for each in selections],
                     "packages": sorted(set(map(from_top, packages)))}
