"""Turns the commands and variables of a tox environment into a run without tox's folders: a part of describe.py.

run["command"] tells payload.py how to call pytest. It is empty for a bare `pytest` in the project's folder.

    {"args": [str],
     "options": [str],      the same without the paths, for a command line that has its own
     "directory": str}      relative to the top of the upload
"""
import os
import re
import shlex
from typing import Any, Dict, List, NamedTuple, Optional

from describe_asked import Asked
from describe_command import Argument, Launch, Tests, read_django, read_pytest
from describe_local import source_roots
from describe_project import Project, table
from describe_reader import hidden
from describe_run import SETTINGS
from describe_tests import pytest_words
from describe_variables import NAMES_MAX, VALUE_MAX

ROOT = "{tox:root}"
OWN_FOLDER = re.compile(r"\{tox:(bin|site|work)\}")
TOP = "{testmesh:root}"  # payload.py replaces it in variables.
# tox adds these variables itself, or they are for its installer or its reports.
OWN_VARIABLE = re.compile(r"(TOX_(ENV_NAME|ENV_DIR|WORK_DIR)|VIRTUAL_ENV|(PIP|UV|VIRTUALENV)_\w+"
                          r"|COVERAGE_(FILE|PROCESS_START))=|PYTHONIOENCODING=utf-8$")
COVERAGE_SETTINGS = (".coveragerc", "setup.cfg", "tox.ini", "pyproject.toml")


class Run(NamedTuple):
    setup: Optional[Dict[str, Any]]  # as in describe_setup.py
    env: Dict[str, str]
    command: Dict[str, Any]
    test_paths: List[str]  # relative to the project's folder, like `import_paths`
    import_paths: List[str]
    is_django: bool
    left_out: List[str]


class Place:
    """The folder in which the commands run. The project's folder stands in for a folder of tox."""

    def __init__(self, project: Project, change_dir: str) -> None:
        self.project = project
        self.roots = [".", "src", *source_roots(project)]
        self.path = project.resolve(self.to_sources(change_dir).replace(ROOT, ".")) or project.root
        if OWN_FOLDER.search(self.path):
            self.path = project.root

    def exists(self, path: str) -> bool:
        return os.path.exists(os.path.join(self.path, path))

    def from_project(self, path: str) -> str:
        return os.path.relpath(os.path.join(self.path, path), self.project.root)

    def to_sources(self, text: str) -> str:
        """Replaces the installed copy of one of the project's packages by its source."""
        def replace(found: "re.Match[str]") -> str:
            paths = (os.path.normpath(os.path.join(root, found[1])) for root in self.roots)
            return next((ROOT + "/" + path for path in paths
                         if os.path.exists(os.path.join(self.project.root, path))), found[0])

        return re.sub(r"\{tox:site\}/([\w.]+)", replace, text)

    def localise(self, word: str) -> str:
        """Returns a word of a command with paths that are relative to this folder."""
        up = os.path.relpath(self.project.root, self.path)
        return self.to_sources(word).replace("{tox:bin}/", "").replace(ROOT, up)


def show(command: List[str]) -> str:
    """The command for a note."""
    return hidden(shlex.join(OWN_FOLDER.sub(".tox", re.sub(r"\{tox:(bin|root)\}/", "", word)).replace(ROOT, ".")
                             for word in command))


def read_run(project: Project, values: Dict[str, Any], before: List[List[str]], launch: Launch, asked: Asked) -> Run:
    """`before` is commands_pre, and `launch` the test command. Raises ValueError if the tests cannot be found."""
    place = Place(project, str(values.get("change_dir")))
    set_env = {name: str(value) for name, value in table(values, "set_env").items()}
    tests = read_tests(place, launch, set_env)
    left_out = list(tests.left_out)
    env = read_variables(place, {**set_env, **tests.env}, left_out)
    arguments = choose_arguments(place, tests.arguments, asked, left_out)
    directory = place.path[len(project.top) + 1:]
    command = {"args": [word for one in arguments for word in one.words],
               "options": [word for one in arguments if one.name for word in one.words], "directory": directory}
    is_bare = asked.has_own_command or not arguments and place.path == project.root
    paths = [one.value.partition("::")[0] for one in arguments if not one.name]
    steps = read_steps(place, before, left_out)
    setup = {"commands": steps, "folder": directory, "is_of_tox": True} if steps else None
    return Run(setup, env, {} if is_bare else command,
               list(filter(project.resolve, map(place.from_project, paths))),
               list(filter(project.resolve, map(place.from_project, tests.import_paths))), launch.is_django, left_out)


def read_tests(place: Place, launch: Launch, set_env: Dict[str, str]) -> Tests:
    project = place.project
    added = [] if launch.is_django else pytest_words(set_env.get("PYTEST_ADDOPTS"))
    launch = Launch(place.localise(launch.program), list(map(place.localise, added + launch.words)), launch.flags)
    if not launch.is_django:
        tests = read_pytest(launch, place.exists)
        if any(word.partition("=")[0] == "--cov" for word in launch.words) and has_threshold(project, launch):
            tests.left_out.append("--cov, and so its threshold (testmesh run --cov checks it)")
        return tests
    roots = [ROOT + "/" + root for root in place.roots] + set_env.get("PYTHONPATH", "").replace(
        ROOT, place.localise(ROOT)).split(":")
    tests = read_django(launch, place.exists, list(map(place.localise, roots)))
    script = place.from_project(launch.program)
    default = SETTINGS.search(project.read(script) or "") if project.exists(script) else None
    if "DJANGO_SETTINGS_MODULE" not in {**set_env, **tests.env}:
        if not default:
            raise ValueError("does not name Django's settings")
        tests.env["DJANGO_SETTINGS_MODULE"] = default[1]
    return tests


def has_threshold(project: Project, launch: Launch) -> bool:
    texts = launch.words + [project.read(name) or "" for name in COVERAGE_SETTINGS if project.exists(name)]
    return any(re.search(r"(?m)^(fail_under|--cov-fail-under)", text) for text in texts)


def read_variables(place: Place, set_env: Dict[str, str], left_out: List[str]) -> Dict[str, str]:
    found: Dict[str, str] = {}
    for name, value in set_env.items():
        if OWN_VARIABLE.match("%s=%s" % (name, value)) or name == "PYTEST_ADDOPTS":
            continue
        value = place.to_sources(value)
        if name == "PYTHONPATH":  # Python would resolve a relative folder before payload.py changes the directory.
            parts = re.split(r"(?<!\{tox):", value)
            value = ":".join(part if part.startswith((ROOT, "/")) else ROOT + "/" + place.from_project(part)
                             for part in parts if part and not OWN_FOLDER.search(part))
        if name == "PATH" or OWN_FOLDER.search(value) or not re.fullmatch(r"[A-Za-z_]\w*", name, re.A) or \
                len(value) > VALUE_MAX or len(found) >= NAMES_MAX:
            left_out.append("the variable " + name)
        else:
            found[name] = value.replace(ROOT, os.path.normpath(os.path.join(TOP, place.project.folder)))
    return found


def choose_arguments(place: Place, arguments: List[Argument], asked: Asked, left_out: List[str]) -> List[Argument]:
    if asked.has_own_command:
        return []
    for one in arguments:
        if OWN_FOLDER.search(one.value) and not one.name:
            raise ValueError("runs tests in a folder of tox")
        if OWN_FOLDER.search(one.value):
            left_out.append(show(one.words))
    kept = [one for one in arguments if not OWN_FOLDER.search(one.value)]
    paths = [os.path.relpath(os.path.join(place.project.top, path), place.path) for path in asked.paths]
    wanted = [Argument("", path, [os.path.join(".", path)]) for path in paths if place.exists(path)]
    options = [one for one in kept if one.name]
    is_narrowed = options != kept or place.path != place.project.root
    return options + wanted if wanted and is_narrowed else kept


def read_steps(place: Place, commands: List[List[str]], left_out: List[str]) -> List[str]:
    found = []
    for command in commands:
        words = list(map(place.localise, command))
        if any(map(OWN_FOLDER.search, words)):
            left_out.append(show(command))
        elif words[0] in ("-", "!"):
            found.append(("%s || true" if words[0] == "-" else "! %s") % shlex.join(words[1:]))
        else:
            found.append(shlex.join(words))
    return found
