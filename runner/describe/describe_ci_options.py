"""Gives the tests the pytest options of the workflow's main job, as run["command"] (describe_tox_run.py).

Unlike tox's command, the job's is not followed as a whole: all modules run, wherever the job starts, and the job may
install packages in ways that are not read. So an option applies only if all test commands of the workflows have it,
if these run every test that runs here, and if it is known to mean the same here. The caveat of describe_ci.py quotes
the others, such as thresholds of coverage, shards, and options of absent plugins.

The command has no "directory" if its options suit any folder and paths. Its "plugins" maps packages to their options,
which the harness adds if the package is installed: a node may have fallen back to a shorter list.
"""
import os
import re
import shlex
from typing import Any, Dict, Iterable, List, NamedTuple, Optional, Set, Tuple

from describe_all_jobs import list_test_commands
from describe_caveats import OtherVariables
from describe_ci import Ci, list_in_effect, list_paths, read_arguments, select_modules
from describe_command import Argument, Invocation, read_flags, split_commands
from describe_job import Command, find_invocation
from describe_places import is_within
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
SELECTS = re.compile(r"-[mkco]|--(config-file|override-ini)|" + IN_FOLDER.pattern)
OF_PLUGINS = {"pytest-asyncio": "--asyncio-mode", "pytest-django": "--(no-?)?migrations",
              "pytest-timeout": "--timeout([-_]method)?", "pytest-rerunfailures": "--(reruns(-delay)?|only-rerun)",
              "pytest-socket": "--(disable-socket|allow-hosts|allow-unix-socket)",
              "pytest-benchmark": "--benchmark-(skip|disable)"}
# The value of -p for a plugin that needs no package. `testmesh run --cov` needs pytest-cov.
FREE_PLUGIN = re.compile(r"pytester|no:(?!(pytest_)?cov$).+")
DECLARED = re.compile(r"""\.addoption\(\s*(?:["']-\w["'],\s*)?["'](--[\w-]+)""")


class Call(NamedTuple):
    """A command that calls pytest."""
    command: Command
    arguments: List[Argument]  # also from the job's PYTEST_ADDOPTS
    flags: List[str]           # Python's -W

    @property
    def paths(self) -> List[str]:
        return [each.value for each in self.arguments if not each.name]


def read_call(job: Job, command: Command) -> Optional[Call]:
    """Returns None for another runner or a script, and for a call that is computed or whose modules are unknown."""
    call = find_invocation(command)
    if not call or call.is_django or "PYTEST_ADDOPTS" in job.unknown:
        return None
    added = [word for words in split_commands(job.env.get("PYTEST_ADDOPTS", "")) for word in words]
    found = Call(command, read_arguments(command, Invocation("pytest", added + call.words, [])),
                 [flag for flag in call.flags if flag.startswith("-W")])
    has_modules = len(found.paths) == len(list_paths(command)) and "::" not in str(found.paths)
    return found if has_modules and "$" not in str(found.arguments + found.flags) else None


def list_calls(project: Project, ci: Ci) -> List[Call]:
    """Returns all test commands of the workflows, those of the main job first; [] if no option can apply."""
    own = filter(None, (read_call(ci.job, each) for each in ci.commands))
    if not any(call.flags or len(call.arguments) > len(call.paths) for call in own):
        return []  # This saves reading the other workflows.
    calls = [read_call(job, command) for job, command in list_test_commands(project, ci.job)]
    return list(filter(None, calls)) if all(calls) else []


def is_shared(name: str, calls: List[Call]) -> bool:
    """Whether all `calls` have the same values for an option."""
    first, *others = ([each.value for each in call.arguments if each.name == name] for call in calls)
    return all(first == other for other in others)


def runs_all(project: Project, asked: Request, calls: List[Call], followed: Set[Tuple[str, str]],
             modules: List[str]) -> bool:
    """Whether the `calls` run all tests that run here. A call with a selection that is not `followed` runs only a part
    of its modules."""
    whole = [call.command for call in calls
             if all(each[:2] in followed for each in call.arguments if SELECTS.fullmatch(each.name))]
    chosen = [os.path.normpath(os.path.join(project.top, path)) for path in asked.paths or ["."]]
    left = set(modules).difference(select_modules(project, whole, modules))
    return not any(is_within(os.path.join(project.root, module), path) for module in left for path in chosen)


def is_whole_job(project: Project, job: Job, known: Set[str]) -> bool:
    """Whether the tests have the job's servers, variables and secrets. Its options may turn on tests that need them."""
    return rank_services(job, set()) >= 0 and set(job.secrets) <= known and \
        not any(isinstance(note, OtherVariables) for note in project.notes)


def is_anywhere(option: Argument) -> bool:
    return bool(ANYWHERE.fullmatch(option.name) or option.name == "-p" and FREE_PLUGIN.fullmatch(option.value))


def join_words(arguments: Iterable[Argument]) -> List[str]:
    return [word for each in arguments for word in each.words]


def needs_paths(project: Project, option: Argument, declared: Set[str]) -> bool:
    """Whether an option applies only together with the job's paths. `declared` are the project's own options."""
    is_missing = option.name in ("-c", "--config-file") and not project.exists(option.value)
    return bool(WITH_PATHS.fullmatch(option.name) and not is_missing or option.name in declared or
                option.name == "-p" and is_module(project, option.value))


def build_command(project: Project, calls: List[Call], options: List[Argument], with_paths: bool) -> Dict[str, Any]:
    """Returns run["command"] for the `options` that need no package."""
    found: Dict[str, Any] = {"args": join_words(options), "options": join_words(options)}
    if not all(map(is_anywhere, options)):
        found["directory"] = "" if project.root == project.top else os.path.relpath(project.root, project.top)
    if with_paths:  # A path may be the value of an option, so the order stays.
        args = join_words(each for each in calls[0].arguments if each in options or not each.name)
        found["args"] = args + list(dict.fromkeys(path for call in calls for path in call.paths if path not in args))
    return found


def list_applied(run: Dict[str, Any]) -> List[str]:
    command = run.get("command", {})
    return [word for words in (*command.get("plugins", {}).values(), command.get("options", ())) for word in words]


def apply_options(project: Project, asked: Request, ci: Ci, run: Dict[str, Any], addopts: str, listed: Set[str],
                  modules: List[str], stated: Set[str]) -> None:
    """Sets run["command"], and adds the variables that stand for options to run["env"] unless testmesh.ini has `stated`
    them. `listed` are the names of the packages, and `modules` the tests."""
    calls = [] if asked.has_own_command else list_calls(project, ci)
    if not calls:
        return
    in_effect = list_in_effect(project, calls[0].command, addopts, run["env"])
    # The order of values matters, as with -W, so they apply together.
    new = {each.name for each in calls[0].arguments if each.name and each[:2] not in in_effect}
    shared = [each for each in calls[0].arguments if each.name in new and is_shared(each.name, calls)]
    is_whole = bool(shared) and is_whole_job(project, ci.job, stated | set(asked.variables))
    declared = set(DECLARED.findall("\n".join(python_texts(project, "conftest.py") if is_whole else ())))
    is_in_folder = not run["tests"] and all(call.command.locate(".") == project.root for call in calls)
    has_paths = is_in_folder and len({bool(call.paths) for call in calls}) == 1
    with_paths = [each for each in shared if has_paths and needs_paths(project, each, declared)]
    options = [each for each in shared
               if is_anywhere(each) or is_in_folder and IN_FOLDER.fullmatch(each.name) or each in with_paths]
    if not runs_all(project, asked, calls, in_effect | {each[:2] for each in options}, run["tests"] or modules):
        return
    command = build_command(project, calls, options, bool(with_paths))
    plugins = {name: join_words(each for each in shared if re.fullmatch(OF_PLUGINS[name], each.name))
               for name in sorted(listed & set(OF_PLUGINS))}
    if command["options"] or any(plugins.values()):
        run["command"] = dict(command, plugins={name: words for name, words in plugins.items() if words})

    words = list_applied(run)
    for each in shared:
        if each.name == "--ds" and is_whole and "DJANGO_SETTINGS_MODULE" not in stated:
            run["env"]["DJANGO_SETTINGS_MODULE"], words = each.value, words + each.words
    flags = calls[0].flags
    if any(flag.startswith("-We") for flag in flags) and "PYTHONWARNINGS" not in stated and \
            all(flags == call.flags for call in calls):
        run["env"].update(read_flags(flags)[0])
        words = flags + words
    if words:
        project.note("the tests run with `%s` of the job %s of %s" % (
            mask_credentials(shlex.join(words)), ci.job.name, ci.job.file))
