"""Finds the installed packages and the test calls in the commands of a workflow's job, without running a command."""
import os
import re
from typing import Any, Dict, Iterable, Iterator, List, NamedTuple, Optional, Sequence, Tuple

from describe_command import Argument, Invocation, parse_invocation, split_arguments, split_script
from describe_project import Project, normalise
from describe_rows import Row, package_names, parse_row
from describe_workflow import WORKFLOWS, Job, rank_script

ALL = ":all"  # stands for every extra or group, as in PDM
UPGRADES_MAX = 8  # of one job
PACKAGE = re.compile(r"[A-Za-z0-9][\w.-]*(?<!\.whl)(?<!\.gz)(?<!\.txt)(\[[\w, -]*\])?\s*([<>=!~][\w.*,<>=!~ ]+)?")
LOCAL_EXTRAS = re.compile(r"((?:[.$]|.*/).*)\[([\w, .-]+)\]")  # .[web], ./app[web], dist/a.whl[web]
TOOLS = ("pip", "wheel", "build", "uv", "poetry", "pdm", "hatch", "pipenv", "flit", "tox", "nox")
INSTALLER = re.compile(r"(?:-m|\$\{?)?(pip|pipenv|uv|poetry|pdm|flit)[\d.}]*", re.I)
ACTIONS = ("install", "sync", "add", "export", "compile", "run")
PROGRAM = re.compile(r"py\.?test|python[\d.]*|coverage|make|.*\.(py|sh)")  # which ends the options of `uv run`
NO_TEST = re.compile(r"(^| )(--version|-V|pip[\d.]* show|which|grep)( |$)")
OTHER_SYSTEM = re.compile(r"(?i)(?!.*(!|\|\||ubuntu|linux)).*(windows|macos)")  # in the condition of a step
VALUED = re.compile(r"-[rceiftpC]|--(requirement|constraint|editable|(extra-)?index-url|index|find-links|target|group"
                    r"|extra|python|(no|only)-binary|upgrade-strategy|trusted-host|package|project|directory|resolution"
                    r"|prerelease|env-file|timeout|retries|progress-bar|cache-dir|exclude-newer|override|index-strategy"
                    r"|torch-backend|link-mode)")
# A command that has no other launcher or option than these installs from the usual index, and for the tests.
PLAIN_START = re.compile(r"(sudo |(poetry|pipenv|pdm|uv) run )?(\S*(python|PYTHON)\S* (-I )?-m ?)?"
                         r"(\S*pip[\d.]* install|uv pip|uvx|uv run|(uv|poetry|pdm) add) ")
PLAIN_OPTION = re.compile(r"-[Uqvrce]\S*|--(upgrade|quiet|requirement|constraint|editable|user|system|pre"
                          r"|no-cache(-dir)?|force-reinstall|upgrade-strategy|progress-bar|prefer-binary|only-binary"
                          r"|group|dev|disable-pip-version-check|break-system-packages)(=.*)?")
# The fields of Installs to which an option adds its value; "-" subtracts it. A tool's own row comes first.
OPTIONS = {
    "-r": "files", "--requirement": "files", "--requirements": "files", "--with-requirements": "files",
    "--extra": "extras", "--extras": "extras", "-E": "extras", "--no-extra": "-extras",
    "--group": "groups", "--only-group": "groups", "--only": "groups", "--with": "groups", "uv --with": "packages",
    "--no-group": "-groups", "--without": "-groups", "pdm --without": "-extras -groups",
    "-G": "extras groups", "pdm --group": "extras groups", "pdm --with": "extras groups",
}
SHORTHANDS = {"--all-extras": "--extra=" + ALL, "--all-groups": "--group=" + ALL, "--no-dev": "--no-group=dev"}


class Command(NamedTuple):
    words: List[str]  # An expression of the workflow is "$VALUE".
    folder: str       # absolute
    is_conditional: bool = False  # its step has `if:`, or it is in a branch of the shell
    rank: int = 0     # as of rank_script()

    def locate(self, path: str) -> str:
        return os.path.normpath(os.path.join(self.folder, path))


class Named(NamedTuple):
    """A requirement that the job certainly installs for its tests."""
    row: Row
    later_lists: List[str]  # absolute paths of the lists that are installed with or after it; "" is the project
    is_upgrade: bool


class Installs(NamedTuple):
    packages: Sequence[Row] = ()
    files: Sequence[str] = ()     # absolute paths of lists
    extras: Sequence[str] = ()
    groups: Sequence[str] = ()


class Upgrade(NamedTuple):
    """A command such as `pip install -U`, and all that the job installs around it. The file "" is the project."""
    before: Installs
    own: Installs
    since: Installs  # includes `own`


def find_checkout(project: Project, job: Job) -> str:
    return os.path.normpath(os.path.join(project.root, job.file.partition(WORKFLOWS)[0]))


def list_all_commands(project: Project, job: Job) -> List[Command]:
    def expand(text: str) -> str:
        return re.sub(r"\$\{\{ *github\.workspace *\}\}|\$\{?GITHUB_WORKSPACE\}?", lambda _: top, text)

    top, found = find_checkout(project, job), []
    for step in (step for step in job.steps if not OTHER_SYSTEM.match(step.condition)):
        folder = os.path.join(top, expand(step.folder))
        for words, is_in_branch in split_script(expand(step.script)):
            rank = 0 if NO_TEST.search(" ".join(words)) else rank_script(" ".join(words))
            found.append(Command(words, folder, bool(step.condition) or is_in_branch, rank))
            folder = found[-1].locate(words[1]) if words[1:] and words[0] == "cd" else folder
    return found


def list_commands(project: Project, job: Job) -> List[Command]:
    """Returns the job's commands, up to and including the last one that runs tests."""
    found = list_all_commands(project, job)
    last = max(reversed(range(len(found))), key=lambda at: found[at].rank, default=0)
    return found[:last + 1]


def find_invocation(command: Command) -> Optional[Invocation]:
    """Returns the call of pytest or of Django's runner, behind launchers such as `uv run`; else None."""
    words = command.words if command.rank else []
    calls = (parse_invocation(words[at:]) for at in range(len(words)) if at == 0 or words[at - 1] not in OPTIONS)
    return next((each for each in calls if each.is_test), None)


def find_installer(words: List[str]) -> Tuple[str, str, List[str]]:
    """Returns the tool, its action and the words after that; or empty values."""
    tool, found = "", ("", "", words[:0])
    for at, word in enumerate(words if words[:1] != ["echo"] else ()):
        name = INSTALLER.fullmatch(os.path.basename(word))
        tool = name[1].lower() if name else tool
        if tool and word in ACTIONS and word != "run":
            return tool, word, words[at + 1:]
        if word == "uvx" or (tool, word) == ("uv", "run") and not found[0]:
            found = "uv", "run", words[at + 1:]
    return found


def read_installer(command: Command, root: str) -> Iterator[Argument]:
    """Yields the arguments that name something to install. Each `name` is a word of a value of OPTIONS."""
    tool, action, rest = find_installer(command.words)
    rest = [SHORTHANDS.get(word) or re.sub(r"^-[Udqv]+(?=[reG])", "-", word) for word in rest]
    for each in split_arguments(rest, lambda name, _: name in OPTIONS or VALUED.fullmatch(name)):
        local = LOCAL_EXTRAS.fullmatch(each.value)
        if not each.name and action == "run" and PROGRAM.fullmatch(each.value):
            return
        if local:
            is_other = command.locate(local[1]) != root and os.path.isdir(command.locate(local[1]))
            yield Argument("extras", "" if is_other else local[2], [])
        elif each.name:
            fields = OPTIONS.get(tool + " " + each.name) or OPTIONS.get(each.name, "")
            yield from (each._replace(name=field) for field in fields.split())
        elif tool == "pip" or action == "add":
            yield each._replace(name="files" if action in ("sync", "compile") else "packages")


def parse_packages(words: Iterable[str]) -> List[Row]:
    """Returns the requirements among the arguments of an installer, without the tools for installing."""
    rows = (parse_row(word.replace("\n", " ")) for word in words if PACKAGE.fullmatch(word))
    return [row for row in rows if row.name not in TOOLS]


def read_installs(commands: List[Command], root: str, extras: List[str], groups: List[str]) -> Installs:
    """`extras` and `groups` are those of the project in `root`. A negation counts only in its own command."""
    found: Dict[str, List[Any]] = {field: [] for field in Installs._fields}
    for command in commands:
        named: Dict[str, List[str]] = {}
        for each in read_installer(command, root):
            named.setdefault(each.name, []).append(each.value)
        lines = (line for text in named.get("packages", ()) for line in re.split(r",(?=[A-Za-z])(?![^\[]*\])", text))
        found["packages"] += parse_packages(lines)
        found["files"] += [command.locate(path) for path in named.get("files", ())
                           if not path.endswith((".toml", ".py", ".cfg"))]
        for field, known in ("extras", extras), ("groups", groups):
            wanted, unwanted = (re.split(r"[, ]+", normalise(" ".join(named.get(key, ()))))
                                for key in (field, "-" + field))
            found[field] += [name for name in (known if ALL in wanted else wanted)
                             if name in known and name not in unwanted]
    return Installs(*(list(dict.fromkeys(values)) for values in found.values()))


def is_plain(command: Command) -> bool:
    """Whether the command certainly runs, and installs from the usual index for the tests."""
    _, action, words = find_installer(command.words)
    return not command.is_conditional and bool(PLAIN_START.match(" ".join(command.words))) and \
        (action == "run" or all(PLAIN_OPTION.fullmatch(word) for word in words if word.startswith("-")))


def is_upgrade(command: Command) -> bool:
    return any(re.fullmatch(r"-[qv]*U\w*|--upgrade", word) for word in find_installer(command.words)[2])


def installs_project(command: Command) -> bool:
    tool, action, words = find_installer(command.words)
    return any(re.match(r"-e|--editable|\.", word) for word in words) if tool == "pip" else \
        action in ("install", "sync", "run")


def until_tests(commands: List[Command]) -> List[Command]:
    """Returns the commands up to and including the first run of the tests."""
    return commands[:next((at + 1 for at, each in enumerate(commands) if each.rank == commands[-1].rank), 0)]


def list_named(commands: List[Command], root: str) -> List[Named]:
    """Returns the requirements of plain commands up to the first run of the tests, in their order."""
    found: List[Named] = []
    for command in until_tests(commands):
        installs = read_installs([command], root, [], [])
        if is_plain(command):
            found += [Named(row, [], is_upgrade(command)) for row in installs.packages]
        if "uninstall" in command.words and not command.is_conditional:
            found = [each for each in found if each.row.name not in package_names(map(parse_row, command.words))]
        for each in found:
            each.later_lists.extend([*installs.files, *[""] * installs_project(command)])
    return found


def list_upgrades(commands: List[Command], root: str) -> List[Upgrade]:
    """Returns the plain upgrades before the first run of the tests, except those with a file of constraints."""
    def read(some: List[Command]) -> Installs:
        found = read_installs(some, root, [], [])
        return found._replace(files=[*found.files, *[""] * any(map(installs_project, some))])

    commands = until_tests(commands)
    places = [at for at, each in enumerate(commands) if is_upgrade(each) and is_plain(each) and
              is_beside(each, commands[-1]) and not any(word.startswith(("-c", "--constraint")) for word in each.words)]
    return [Upgrade(read(commands[:at]), read([commands[at]]), read(commands[at:])) for at in places[:UPGRADES_MAX]]


def is_beside(command: Command, test: Command) -> bool:
    """A program in another folder than that of the `test`, such as .lint/bin/pip, installs into another environment."""
    return os.path.dirname(command.words[0]) in ("", os.path.dirname(test.words[0]))
