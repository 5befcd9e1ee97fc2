"""Gives the tests the pytest options of the workflow's main job, as run["command"] (describe_tox_run.py).

Unlike tox's command, the job's is not followed as a whole: all modules run, wherever the job starts, and the job may
install packages in ways that are not read. So an option applies only if it is known to mean the same here. The caveat
of describe_ci.py quotes the others, such as thresholds of coverage, shards, and options of absent plugins.

The command has no "directory" if its options suit any folder and paths. Its "plugins" maps packages to their options,
which the harness adds if the package is installed: a node may have fallen back to a shorter list.
"""
import os
import re
import shlex
from typing import Any, Dict, Iterable, List, Optional, Set

from describe_caveats import OtherVariables
from describe_ci import Ci, covers, list_in_effect, list_paths, read_arguments, select_modules
from describe_command import Argument, Invocation, read_flags, split_commands
from describe_job import Command, find_invocation
from describe_project import Project
from describe_reader import mask_credentials
from describe_request import Request
from describe_run import is_module
from describe_services import rank_services
from describe_variables import python_texts
from describe_workflow import Job

# These patterns match the names of options.
ANYWHERE = re.compile(r"-[Wmk]|--(pythonwarnings|strict(-markers|-config)?|import-mode|runxfail|assert|log-level)")
IN_FOLDER = re.compile(r"--(ignore(-glob)?|deselect)")  # relative to the folder in which the job starts
WITH_PATHS = re.compile(r"-[co]|--(config-file|override-ini|doctest-[\w-]+|confcutdir|noconftest)")  # may collect more
SELECTS = re.compile(r"-[mk]|" + IN_FOLDER.pattern)
OF_PLUGINS = {"pytest-asyncio": "--asyncio-mode", "pytest-django": "--(no-?)?migrations",
              "pytest-timeout": "--timeout([-_]method)?", "pytest-rerunfailures": "--(reruns(-delay)?|only-rerun)",
              "pytest-socket": "--(disable-socket|allow-hosts|allow-unix-socket)",
              "pytest-benchmark": "--benchmark-(skip|disable)"}
# The value of -p for a plugin that needs no package. `testmesh run --cov` needs pytest-cov.
FREE_PLUGIN = re.compile(r"pytester|no:(?!(pytest_)?cov$).+")
DECLARED = re.compile(r"""\.addoption\(\s*(?:["']-\w["'],\s*)?["'](--[\w-]+)""")


def read_options(job: Job, command: Command) -> List[Argument]:
    """Returns the arguments that pytest gets from a test command, and from the job's PYTEST_ADDOPTS."""
    call = find_invocation(command)
    added = [word for words in split_commands(job.env.get("PYTEST_ADDOPTS", "")) for word in words]
    own = call.words if call and not call.is_django else []
    return read_arguments(command, Invocation("pytest", added + own, []))


def is_shared(name: str, lists: List[List[Argument]]) -> bool:
    """Whether all `lists` have the same values for an option, and none is computed."""
    first, *others = ([each.value for each in arguments if each.name == name] for arguments in lists)
    return "$" not in str(first) and all(first == other for other in others)


def find_paths(project: Project, ci: Ci, commands: List[Command], modules: List[str]) -> List[str]:
    """Returns the paths of the test `commands` if they can stand for the whole project, ["."] if there are none, and
    otherwise []."""
    named = [[each.value for each in read_options(ci.job, command) if not each.name] for command in commands]
    if not any(named):
        return ["."]
    is_whole = all(words and len(words) == len(list_paths(command)) and "::" not in str(words)
                   for command, words in zip(commands, named)) and select_modules(project, commands, modules) == modules
    return list(dict.fromkeys(word for words in named for word in words)) if is_whole else []


def list_tests(project: Project, commands: List[Command]) -> List[Command]:
    return [each for each in commands if each.rank and (not project.above or covers(project, each))]


def list_shared(project: Project, ci: Ci, commands: List[Command]) -> List[Argument]:
    """Returns the options that all `commands` have. An option that selects must leave out no test that another command
    of any job runs."""
    own = [read_options(ci.job, each) for each in commands]
    everywhere = [read_options(job, each) for job, its in [(ci.job, ci.commands), *ci.peers]
                  for each in list_tests(project, its)]
    return [each for each in own[0]
            if each.name and is_shared(each.name, everywhere if SELECTS.fullmatch(each.name) else own)]


def is_whole_job(project: Project, asked: Request, job: Job) -> bool:
    """Whether the tests have the job's servers, variables and secrets. Its options may turn on tests that need them."""
    return rank_services(job, set()) >= 0 and set(job.secrets) <= set(asked.variables) and \
        not any(isinstance(note, OtherVariables) for note in project.notes)


def is_anywhere(option: Argument) -> bool:
    return bool(ANYWHERE.fullmatch(option.name) or option.name == "-p" and FREE_PLUGIN.fullmatch(option.value))


def join_words(arguments: Iterable[Argument]) -> List[str]:
    return [word for each in arguments for word in each.words]


def build_command(project: Project, ci: Ci, commands: List[Command], shared: List[Argument], declared: Set[str],
                  modules: Optional[List[str]]) -> Dict[str, Any]:
    """Returns run["command"] for the `shared` options that need no package. `declared` are the project's own options.
    `modules` are the tests, or None if the run names its files itself."""
    def needs_paths(each: Argument) -> bool:
        is_missing = each.name in ("-c", "--config-file") and not project.exists(each.value)
        return bool(WITH_PATHS.fullmatch(each.name) and not is_missing or each.name in declared or
                    each.name == "-p" and is_module(project, each.value))

    is_in_folder = modules is not None and all(find_invocation(each) and each.locate(".") == project.root
                                               for each in commands)
    paths = find_paths(project, ci, commands, modules or []) if is_in_folder else []
    options = [each for each in shared
               if is_anywhere(each) or is_in_folder and IN_FOLDER.fullmatch(each.name) or paths and needs_paths(each)]
    found: Dict[str, Any] = {"args": join_words(options), "options": join_words(options)}
    if not all(map(is_anywhere, options)):
        found["directory"] = "" if project.root == project.top else os.path.relpath(project.root, project.top)
    if any(map(needs_paths, options)) and paths != ["."]:  # A path may be the value of an option, so the order stays.
        args = join_words(each for each in read_options(ci.job, commands[0]) if each in options or not each.name)
        found["args"] = args + [path for path in paths if path not in args]
    return found


def list_applied(run: Dict[str, Any]) -> List[str]:
    command = run.get("command", {})
    return [word for words in (*command.get("plugins", {}).values(), command.get("options", ())) for word in words]


def apply_options(project: Project, asked: Request, ci: Ci, run: Dict[str, Any], addopts: str, listed: Set[str],
                  modules: List[str], stated: Set[str]) -> None:
    """Sets run["command"], and adds the variables that stand for options to run["env"] unless testmesh.ini has `stated`
    them. `listed` are the names of the packages, and `modules` the tests."""
    tests = list_tests(project, ci.commands)
    commands = list(filter(find_invocation, tests)) or tests[-1:]
    calls = list(filter(None, map(find_invocation, commands)))
    if not commands or asked.has_own_command or any(call.is_django for call in calls):
        return
    in_effect = list_in_effect(project, commands[0], addopts, run["env"])
    shared = list_shared(project, ci, commands)
    # The order of values matters, as with -W, so they apply together.
    shared = [each for each in shared
              if any(other.name == each.name and other[:2] not in in_effect for other in shared)]
    is_whole = bool(shared) and is_whole_job(project, asked, ci.job)
    declared = set(DECLARED.findall("\n".join(python_texts(project, "conftest.py") if is_whole else ())))
    command = build_command(project, ci, commands, shared, declared, None if run["tests"] else modules)
    plugins = {name: join_words(each for each in shared if re.fullmatch(OF_PLUGINS[name], each.name))
               for name in sorted(listed & set(OF_PLUGINS))}
    if command["options"] or any(plugins.values()):
        run["command"] = dict(command, plugins={name: words for name, words in plugins.items() if words})

    words = list_applied(run)
    for each in shared:
        if each.name == "--ds" and is_whole and "DJANGO_SETTINGS_MODULE" not in stated:
            run["env"]["DJANGO_SETTINGS_MODULE"], words = each.value, words + each.words
    flags, *others = [[flag for flag in call.flags if flag.startswith("-W")] for call in calls] or [[]]
    if any(flag.startswith("-We") for flag in flags) and "$" not in str(flags) and "PYTHONWARNINGS" not in stated and \
            all(flags == other for other in others):
        run["env"].update(read_flags(flags)[0])
        words = flags + words
    if words:
        project.note("the tests run with `%s` of the job %s of %s" % (
            mask_credentials(shlex.join(words)), ci.job.name, ci.job.file))
