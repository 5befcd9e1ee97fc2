"""Translates the commands and variables of a tox environment so that they work without tox, for describe_tox.py.

tox's answer has placeholders for the project's folder (ROOT) and for tox's own folders (TOX_FOLDER). The latter do not
exist on a node. Paths into them are mapped to the project's source where possible; other uses are dropped and listed in
`left_out`, for a note.

run["command"] tells the harness how to call pytest. It is empty for a bare `pytest` in the project's folder.

    {"args": [str],
     "options": [str],      the same without the paths, for a command line that has its own
     "directory": str}      relative to the top of the upload
"""
import os
import re
import shlex
from typing import Any, Dict, List, NamedTuple, Optional

from describe_dotenv import NAMES_MAX, VALUE_MAX
from describe_request import Request
from describe_command import Argument, Invocation, TestCommand, read_django, read_pytest
from describe_local import source_roots
from describe_project import TOP, Project, table
from describe_reader import mask_credentials
from describe_run import DJANGO_SETTINGS
from describe_tests import split_setting

ROOT = "{tox:root}"
TOX_FOLDER = re.compile(r"\{tox:(bin|site|work)\}")
# tox adds these variables itself, or they are for its installer or its reports.
TOX_VARIABLE = re.compile(r"(TOX_(ENV_NAME|ENV_DIR|WORK_DIR)|VIRTUAL_ENV|(PIP|UV|VIRTUALENV)_\w+"
                          r"|COVERAGE_(FILE|PROCESS_START))=|PYTHONIOENCODING=utf-8$")
COVERAGE_SETTINGS = (".coveragerc", "setup.cfg", "tox.ini", "pyproject.toml")


class Run(NamedTuple):
    setup: Optional[Dict[str, Any]]  # commands_pre, as {"commands", "folder", "is_of_tox"}
    env: Dict[str, str]
    command: Dict[str, Any]
    test_paths: List[str]  # relative to the project's folder, like `import_paths`
    import_paths: List[str]
    is_django: bool
    left_out: List[str]


class WorkDir:
    """The working directory of the commands (change_dir). The project's folder replaces any of tox's own folders."""

    def __init__(self, project: Project, change_dir: str) -> None:
        self.project = project
        self.roots = [".", "src", *source_roots(project)]
        self.path = project.resolve(self.to_sources(change_dir).replace(ROOT, ".")) or project.root
        if TOX_FOLDER.search(self.path):
            self.path = project.root

    def exists(self, path: str) -> bool:
        return os.path.exists(os.path.join(self.path, path))

    def from_project(self, path: str) -> str:
        """Converts a path that is relative to this directory into one that is relative to the project."""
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


def format_command(command: List[str]) -> str:
    """Formats a command for a note, without placeholders and credentials."""
    return mask_credentials(shlex.join(
        TOX_FOLDER.sub(".tox", re.sub(r"\{tox:(bin|root)\}/", "", word)).replace(ROOT, ".") for word in command))


def read_run(project: Project, values: Dict[str, Any], before: List[List[str]], invocation: Invocation,
             request: Request) -> Run:
    """Translates the environment with the settings `values`. `before` is its commands_pre, and `invocation` its test
    command. Raises ValueError if the tests cannot be found."""
    cwd = WorkDir(project, str(values.get("change_dir")))
    set_env = {name: str(value) for name, value in table(values, "set_env").items()}
    tests = read_tests(cwd, invocation, set_env)
    left_out = list(tests.left_out)
    env = read_variables(cwd, {**set_env, **tests.env}, left_out)
    arguments = choose_arguments(cwd, tests.arguments, request, left_out)
    directory = "" if cwd.path == project.top else os.path.relpath(cwd.path, project.top)
    command = {"args": [word for one in arguments for word in one.words],
               "options": [word for one in arguments if one.name for word in one.words], "directory": directory}
    is_bare = request.has_own_command or not arguments and cwd.path == project.root
    paths = [one.value.partition("::")[0] for one in arguments if not one.name]
    steps = read_steps(cwd, before, left_out)
    setup = {"commands": steps, "folder": directory, "is_of_tox": True} if steps else None
    return Run(setup, env, {} if is_bare else command,
               list(filter(project.resolve, map(cwd.from_project, paths))),
               list(filter(project.resolve, map(cwd.from_project, tests.import_paths))), invocation.is_django, left_out)


def read_tests(cwd: WorkDir, invocation: Invocation, set_env: Dict[str, str]) -> TestCommand:
    project = cwd.project
    added = [] if invocation.is_django else split_setting(set_env.get("PYTEST_ADDOPTS"))
    invocation = Invocation(cwd.localise(invocation.program), list(map(cwd.localise, added + invocation.words)),
                            invocation.flags)
    if not invocation.is_django:
        tests = read_pytest(invocation, cwd.exists)
        if any(word.partition("=")[0] == "--cov" for word in invocation.words) and has_threshold(project, invocation):
            tests.left_out.append("--cov, and so its threshold (testmesh run --cov checks it)")
        return tests
    roots = [ROOT + "/" + root for root in cwd.roots] + set_env.get("PYTHONPATH", "").replace(
        ROOT, cwd.localise(ROOT)).split(":")
    tests = read_django(invocation, cwd.exists, list(map(cwd.localise, roots)))
    script = cwd.from_project(invocation.program)
    default = DJANGO_SETTINGS.search(project.read(script) or "") if project.exists(script) else None
    if "DJANGO_SETTINGS_MODULE" not in {**set_env, **tests.env}:
        if not default:
            raise ValueError("does not name Django's settings")
        tests.env["DJANGO_SETTINGS_MODULE"] = default[1]
    return tests


def has_threshold(project: Project, invocation: Invocation) -> bool:
    """Whether the command or the settings of coverage.py demand a minimum coverage."""
    texts = invocation.words + [project.read(name) or "" for name in COVERAGE_SETTINGS if project.exists(name)]
    return any(re.search(r"(?m)^(fail_under|--cov-fail-under)", text) for text in texts)


def read_variables(cwd: WorkDir, set_env: Dict[str, str], left_out: List[str]) -> Dict[str, str]:
    found: Dict[str, str] = {}
    for name, value in set_env.items():
        if TOX_VARIABLE.match("%s=%s" % (name, value)) or name == "PYTEST_ADDOPTS":
            continue
        value = cwd.to_sources(value)
        if name == "PYTHONPATH":  # Python would resolve a relative folder before payload.py changes the directory.
            parts = re.split(r"(?<!\{tox):", value)
            value = ":".join(part if part.startswith((ROOT, "/")) else ROOT + "/" + cwd.from_project(part)
                             for part in parts if part and not TOX_FOLDER.search(part))
        if name == "PATH" or TOX_FOLDER.search(value) or not re.fullmatch(r"[A-Za-z_]\w*", name, re.A) or \
                len(value) > VALUE_MAX or len(found) >= NAMES_MAX:
            left_out.append("the variable " + name)
        else:
            found[name] = value.replace(ROOT, os.path.normpath(os.path.join(TOP, cwd.project.folder)))
    return found


def choose_arguments(cwd: WorkDir, arguments: List[Argument], request: Request, left_out: List[str]) -> List[Argument]:
    """Returns the arguments for pytest, without those that refer to tox's folders. If the command has its own paths or
    directory, the paths of the request replace its paths."""
    if request.has_own_command:
        return []
    for one in arguments:
        if TOX_FOLDER.search(one.value) and not one.name:
            raise ValueError("runs tests in a folder of tox")
        if TOX_FOLDER.search(one.value):
            left_out.append(format_command(one.words))
    kept = [one for one in arguments if not TOX_FOLDER.search(one.value)]
    paths = [os.path.relpath(os.path.join(cwd.project.top, path), cwd.path) for path in request.paths]
    wanted = [Argument("", path, [os.path.join(".", path)]) for path in paths if cwd.exists(path)]
    options = [one for one in kept if one.name]
    is_narrowed = options != kept or cwd.path != cwd.project.root
    return options + wanted if wanted and is_narrowed else kept


def read_steps(cwd: WorkDir, commands: List[List[str]], left_out: List[str]) -> List[str]:
    """Turns commands into shell lines. tox's prefix "-" ignores the exit code, and "!" inverts it."""
    found = []
    for command in commands:
        words = list(map(cwd.localise, command))
        if any(map(TOX_FOLDER.search, words)):
            left_out.append(format_command(command))
        elif words[0] in ("-", "!"):
            found.append(("%s || true" if words[0] == "-" else "! %s") % shlex.join(words[1:]))
        else:
            found.append(shlex.join(words))
    return found
