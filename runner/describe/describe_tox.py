"""Chooses the tox environment from which describe.py takes the packages, variables and command of the tests.

tox only resolves its configuration, in a sandbox (ask_tox_script.py); it does not run the tests. An environment
qualifies if it fits this Python, has exactly one pytest or Django test command, and declares all of its packages. One
that is named for this Python is preferred, and otherwise the first. Project code may have written tox's answer, so
every type is checked.
"""
import fnmatch
import re
from typing import Any, Dict, List, NamedTuple, Optional, Tuple

from describe_request import Request
from describe_command import COVERAGE, is_installer, parse_invocation
from describe_project import TEXT_MAX, Project, strings, table
from describe_questions import ask_tool
from describe_run import own_metadata
from describe_settings import Settings
from describe_tox_run import Run, read_run, format_command
from describe_variables import note_names

# 4.25 is the last version for Python 3.8. The script uses internals of tox, so test a version before you admit it.
TOX = "tox>=4.25,<4.72"
# These keys, mostly of plugins, give an environment packages that are missing from tox's answer.
PACKAGE_KEY = re.compile(r"(?!(deps|dependency_groups|no_default_groups|constrain_package_deps)$)"
                         r"(\w*deps|\w*groups|pylock)")
# Keys that are ignored, with a note.
UNUSED_KEYS = ("install_command", "extra_setup_commands", "uv_sync_flags", "docker")
ALWAYS_PASSES = ("erase", "combine", "xml", "html", "json", "lcov")  # subcommands of coverage


class Tox(NamedTuple):
    """The chosen environment: tox's configuration file, the environment's name, and its translated commands."""
    file: str
    name: str
    values: Dict[str, Any]  # the environment's settings from tox's answer, unchecked
    run: Run

    def start_run(self, project: Project) -> Dict[str, Any]:
        """Returns the initial value of the description's "run". With tox, no test files or settings need to be
        guessed."""
        return {"env": {}, "tests": [], "own": own_metadata(project), "command": self.run.command,
                "paths": self.run.import_paths}

    def variables(self, project: Project, service_env: Dict[str, str]) -> Dict[str, str]:
        """Returns the environment's variables merged with those of the services. The latter win, because the request or
        testmesh.ini has named those services explicitly."""
        note_names(project, (name for name, value in self.run.env.items() if service_env.get(name, value) != value),
                   "{names} from the named service, not from " + self.file)
        return {**self.run.env, **service_env}

    def passes(self, variable: str) -> bool:
        """Whether tox would hand a variable of its caller to the tests."""
        return any(fnmatch.fnmatch(variable.upper(), one.upper()) for one in strings(self.values.get("pass_env")))

    @property
    def leaves_out_collectstatic(self) -> bool:
        return any("collectstatic" in command for command in commands_of(self.values, "commands"))


def find_file(project: Project) -> Optional[str]:
    """Returns the file with tox's settings, in tox's order, or None. A tox.ini may configure only flake8 or pytest."""
    for name, section in (("tox.ini", r"tox|testenv(:.*)?"), ("setup.cfg", "tox:tox")):
        if project.exists(name) and re.search(r"(?m)^[ \t]*\[(%s)\]" % section, project.read(name) or ""):
            return name
    if table(project.pyproject, "tool", "tox"):
        return "pyproject.toml"
    return "tox.toml" if project.exists("tox.toml") else None


def find_tox(project: Project, settings: Settings, request: Request) -> Tuple[Optional[Tox], Optional[str]]:
    """Returns the environment or None, and an error message if the request names one that cannot be used. Both are None
    while tox's answer is pending."""
    name = request.tox or settings.tox or ""
    if request.given or name.lower() == "none":
        return None, None
    file = find_file(project)
    if file and not settings.names_requirements:
        answer = ask_tool(project, "tox", "the packages, variables and command of the tests", [TOX],
                          {"file": file, "name": name})
        try:
            return None if answer is None else choose_environment(project, file, answer, bool(name), request), None
        except ValueError as error:
            why = "%s is not followed: %s" % (file, error)
    elif name:
        why = "the tox environment %s is not used: %s" % (
            name, "testmesh.ini names the packages" if file else "the project has no settings for tox")
    else:
        return None, None
    if request.tox and not settings.names_requirements:
        return None, why
    remedy = "" if settings.names_requirements else project.remedy(
        ". testmesh.ini can name packages (dependencies), steps (setup) and variables ([env]) instead",
        ". --group and --extra can name packages, --setup steps and --env variables instead")
    project.note(why[:TEXT_MAX - len(remedy)] + remedy)
    return None, None


def choose_environment(project: Project, file: str, answer: Dict[str, Any], is_named: bool, request: Request) -> Tox:
    """Returns the first environment that qualifies. Raises ValueError with the reason if none does."""
    if "error" in answer:
        raise ValueError("tox failed, so none of its commands ran: %s" % answer["error"])
    refused = []
    environments = list(map(table, bounded_list(answer.get("environments"))))
    for values in sorted(environments, key=lambda values: request.is_as_author and not is_named_for_python(values)):
        name = get_name(values)
        try:
            run = check_environment(project, values, is_named, request)
        except ValueError as error:
            refused.append((values, "its environment %s %s" % (name, error)))
            continue
        if not values.get("fits"):
            project.note("the tox environment %s is meant for another Python or platform; see --python" % name)
        left_out = run.left_out + [key for key in UNUSED_KEYS if key in strings(values.get("keys"))] + [
            format_command(command) for command in commands_of(values, "commands", "commands_post")
            if may_fail_too(command)]
        if left_out:
            project.note("left out of the tox environment %s: %s" % (name, "; ".join(left_out)))
        if request.is_as_author:
            note_untested(project, values, environments)
        return Tox(file, name, values, run)
    values, why = max(refused, key=lambda one: rank_refused(one[0]), default=({}, "it has no environment"))
    commands = "; ".join(map(format_command, commands_of(values, "commands_pre", "commands")))
    raise ValueError(why + (commands and ". These commands did not run: " + commands))


def get_name(values: Dict[str, Any]) -> str:
    return " ".join(str(values.get("name")).split())[:100]


def is_named_for_python(values: Dict[str, Any]) -> bool:
    return bool(values.get("fits") and re.search(r"(?:^|-)(?:py3\.?|3\.)\d+(?:$|-)", get_name(values)))


def note_untested(project: Project, chosen: Dict[str, Any], environments: List[Dict[str, Any]]) -> None:
    """Notes what `tox` would test besides."""
    others = [get_name(values) for values in environments if values is not chosen and values.get("fits") and
              any(parse_invocation(command).is_test for command in commands_of(values, "commands"))]
    if others:
        project.note("the tox environment %s is used; --tox chooses one of the others with tests: %s" % (
            get_name(chosen), ", ".join(others)))
    if chosen.get("installs_wheel"):
        project.note("tox would test the project's wheel, but its source was tested, so a file that the wheel lacks "
                     "goes unnoticed")


def check_environment(project: Project, values: Dict[str, Any], is_named: bool, request: Request) -> Run:
    """Returns the translated commands of a usable environment. Otherwise raises ValueError with a text that completes
    "its environment NAME ...". `is_named` means that the user has selected it."""
    if "error" in values:
        raise ValueError("cannot be read: %s" % values["error"])
    commands, before = commands_of(values, "commands"), commands_of(values, "commands_pre")
    tests = [at for at, command in enumerate(commands) if parse_invocation(command).is_test]
    launchers = [command[0] for command in commands if "run" in command[1:2] and "pytest" in command]
    if launchers and not tests:
        raise ValueError("starts pytest through `%.40s run`, which chooses the packages itself" % launchers[0])
    if len(tests) != 1:
        raise ValueError("has %s pytest or Django test command" % ("more than one" if tests else "no"))
    if any(map(is_installer, before + commands[:tests[0]])):
        raise ValueError("calls an installer")
    key = next(filter(PACKAGE_KEY.fullmatch, strings(values.get("keys"))), None)
    if key:
        raise ValueError("selects packages with the key %s" % key)
    if not values.get("fits") and not is_named:
        raise ValueError("is meant for another Python or platform (--tox NAME selects it anyway)")
    return read_run(project, values, before, parse_invocation(commands[tests[0]]), request)


def rank_refused(values: Dict[str, Any]) -> Tuple[bool, bool]:
    """Returns a sort key that is highest for the refused environment which most likely runs the tests. The note should
    be about that one, and not about a linter that merely names the folder `tests`."""
    commands = str(values.get("commands", "test"))
    return bool(re.search(r"test\b|\wtests", commands)), bool(values.get("fits"))


def bounded_list(value: object) -> List[Any]:
    return value if isinstance(value, list) else []


def commands_of(values: Dict[str, Any], *keys: str) -> List[List[str]]:
    return [list(map(str, bounded_list(command))) for key in keys
            for command in bounded_list(values.get(key)) if bounded_list(command)]


def may_fail_too(command: List[str]) -> bool:
    """Whether the command is neither the test command nor bookkeeping of coverage.py."""
    invocation = parse_invocation(command)
    return not invocation.is_test and not (COVERAGE.fullmatch(invocation.name) and
                                           "".join(invocation.words[:1]) in ALWAYS_PASSES)
