"""Uses the test job of a GitHub workflow, for a project without tox. The job chooses the Python, and adds packages and
import paths. Of its test command only options apply (describe_ci_options.py); notes say how the run differs from it.
"""
import os
import re
import shlex
from typing import Any, Dict, List, NamedTuple, Optional, Sequence, Set, Tuple

from describe_caveats import OtherOptions
from describe_command import (
    DJANGO_REPORTING, DJANGO_SELECTING, VALUED_DJANGO, Argument, Invocation, read_pytest, split_arguments,
    split_commands,
)
from describe_job import (
    Command, Installs, Named, Upgrade, find_checkout, find_invocation, is_beside, list_commands, list_named,
    list_upgrades, read_installs,
)
from describe_places import is_within
from describe_project import TOP, Project, abbreviate_list, strings
from describe_reader import mask_credentials
from describe_request import Request, extras_of, groups_of
from describe_rows import Row, package_names
from describe_services import rank_services
from describe_tests import find_pytest_settings, pytest_settings
from describe_workflow import Job, find_test_jobs

# Besides REPORTING, these options change no outcome. tox's command keeps them.
HARMLESS = re.compile(r"(-s|--(capture|cov-config|no-cov|cache-clear|full-trace|ff|failed-first|emoji|instafail"
                      r"|code-highlight|rootdir"
                      r"|log-(cli|file|format|date)[\w-]*|(json|md)[\w-]*))=.*|-o=(junit|log|console)_.*"
                      r"|-p=no:(cacheprovider|sugar)|--cov-fail-under=0")


JobCommands = Tuple[Job, List[Command]]


class Ci(NamedTuple):
    """The main job that tests the project."""
    job: Job
    commands: List[Command]
    installs: Installs
    declared_pythons: List[int]  # minor versions, of this job and of others
    named: Sequence[Named]       # `installs` lacks these
    whole_lists: Sequence[str]   # those of `installs.files` that it installs in any case
    upgrades: Sequence[Upgrade]
    all_pythons: Sequence[int]   # minor versions, of all jobs that must pass
    peers: Sequence[JobCommands]  # the other test jobs that must pass for every change
    equals: Sequence[Job]         # the main jobs, among which the services have chosen

    @property
    def calls_runner(self) -> bool:
        """Whether it calls pytest or the like itself, and not through tox or a script."""
        return any(command.rank == 2 for command in self.commands)


def read_arguments(command: Command, call: Invocation) -> List[Argument]:
    """Returns the arguments of a call, without those that only report."""
    if call.is_django:
        return [each for each in split_arguments(call.words[1:], lambda name, _: VALUED_DJANGO.fullmatch(name))
                if not DJANGO_REPORTING.fullmatch(each.name)]
    return [each for each in read_pytest(call, lambda path: os.path.lexists(command.locate(path))).arguments
            if not HARMLESS.fullmatch(each.name + "=" + each.value)]


def list_paths(command: Command) -> List[str]:
    """Returns the absolute paths that a test command names."""
    call = find_invocation(command)
    if call and not call.is_django:
        words = [each.value.partition("::")[0] for each in read_arguments(command, call) if not each.name]
    else:
        words = [os.path.dirname(word) if word.endswith(".py") else word for word in command.words[1:]]
    return list(filter(os.path.lexists, map(command.locate, filter(None, words))))


def covers(project: Project, command: Command) -> bool:
    """Whether the command runs tests of the project's folder. A computed folder may be any."""
    start = command.locate(".")
    paths = list_paths(command)
    if not paths and start != project.root and is_within(project.root, start) and project.above:
        if command.rank < 2:  # Such as `make test`, which may be about any part of the repository.
            return False
        paths = [command.locate(path) for path in pytest_settings(Project(start))["testpaths"]]
    return any(is_within(project.root, path) or is_within(path, project.root)
               for path in (re.sub(r"/[^/]*[$*].*", "", each) for each in paths or [start]))


def selects_few(command: Command) -> bool:
    """Whether the command runs only the tests with some marker or keyword, as `pytest -m e2e` does."""
    call = find_invocation(command)
    return any(each.name in ("-m", "-k", "--tag") and not each.value.startswith("not ")
               for each in (read_arguments(command, call) if call else ()))


def select_modules(project: Project, commands: List[Command], modules: List[str]) -> List[str]:
    """Returns the `modules` in the paths of a job's test runners. For a job that has only scripts, returns the modules
    in the folders in which they start."""
    paths = [path for each in commands if each.rank and each.rank == commands[-1].rank
             for path in each.rank == 2 and list_paths(each) or [each.locate(".")]]
    return [module for module in modules if any(is_within(os.path.join(project.root, module), path) for path in paths)]


def select_main_jobs(project: Project, jobs: List[JobCommands], modules: List[str]) -> List[JobCommands]:
    """Returns the jobs that must pass and run the most `modules`; a script runs none. Those that test every change on
    Linux, and not just a selection, come first."""
    def count_modules(commands: List[Command]) -> Tuple[int, int, int]:
        count = len(select_modules(project, commands, modules))
        return count if commands[-1].rank == 2 else 0, count, commands[-1].rank

    jobs = [(job, commands) for job, commands in jobs if commands and not job.may_fail]
    jobs = [(job, commands) for job, commands in jobs if not job.is_side and
            not all(selects_few(each) for each in commands if each.rank == commands[-1].rank)] or jobs
    counted = [(count_modules(commands), job, commands) for job, commands in jobs]
    return [each[1:] for each in counted if each[0] == max(count for count, _, _ in counted)]


def list_declared_pythons(main: List[JobCommands]) -> List[int]:
    """If one of the `main` jobs leaves its version open, as with "3.x", nothing is declared."""
    if not all(job.versions and all(re.match(r"3\.\d|2\.|[a-z]", each) for each in job.versions) for job, _ in main):
        return []
    return sorted({minor for job, _ in main for minor in job.pythons})


def find_ci(project: Project, owner: Project, modules: List[str], requested: List[Row],
            startable: Set[str]) -> Optional[Ci]:
    """`owner` is the folder that has the project's lists of packages, and `modules` are its tests. The `requested`
    requirements replace those of the job. The `startable` servers break a tie between jobs."""
    def is_near(job: Job, commands: List[Command]) -> bool:
        return find_checkout(project, job) == project.root or \
            any(each.rank == commands[-1].rank and covers(project, each) for each in commands)

    jobs = [(job, list_commands(project, job)) for job in find_test_jobs(project) if job.test_script]
    jobs = [pair for pair in jobs if is_near(*pair)]
    if not jobs:
        return None
    main = select_main_jobs(project, jobs, modules)
    job, commands = max(main, key=lambda pair: rank_services(pair[0], startable)) if main else jobs[0]
    extras = list(extras_of(owner))
    note_count = len(owner.notes)
    groups = list(groups_of(owner))
    del owner.notes[note_count:]  # Most groups are not installed, so their flaws do not matter.
    installs = read_installs(commands, owner.root, extras, groups)
    named = list_named(commands, owner.root)
    others = [row for row in installs.packages if row not in [each.row for each in named]]
    certain = read_installs([each for each in commands if not each.is_conditional and is_beside(each, commands[-1])],
                            owner.root, [], [])
    return Ci(job, commands, installs._replace(packages=others), list_declared_pythons(main),
              [each for each in named if each.row.name not in package_names(requested)], certain.files,
              list_upgrades(commands, owner.root),
              sorted({minor for each, _ in jobs if not each.may_fail for minor in each.pythons}),
              [(each, its) for each, its in jobs if its and each is not job and not (each.may_fail or each.is_side)],
              [each for each, _ in main])


def find_import_path(project: Project, ci: Ci) -> Dict[str, str]:
    """Returns the job's PYTHONPATH as a variable for the harness, without the folders that the upload lacks."""
    paths = [os.path.normpath(os.path.join(find_checkout(project, ci.job), path)) for path in ci.job.import_paths]
    kept = [os.path.relpath(path, project.top) for path in paths
            if is_within(path, project.repository) and os.path.exists(path)]
    if ci.job.import_paths:
        project.note("PYTHONPATH is from the job %s of %s%s" % (
            ci.job.name, ci.job.file, ", without the folders that the project lacks" * (len(kept) < len(paths))))
    return {"PYTHONPATH": ":".join(TOP + "/" + path for path in kept)} if kept else {}


def note_script(project: Project, ci: Ci) -> None:
    """Quotes a test command such as `make test`."""
    if ci.commands and ci.commands[-1].rank == 1:
        words = [word for word in ci.commands[-1].words if not re.match(r"\w+=", word)]  # A value may be a secret.
        project.note("the job %s of %s runs `%s`, which is not read; pytest runs with the project's settings" % (
            ci.job.name, ci.job.file, mask_credentials(" ".join(words)).replace("$VALUE", "…")))


def note_peers(project: Project, ci: Ci, modules: List[str]) -> None:
    """Names the `modules` that only other jobs run."""
    seen = set(select_modules(project, ci.commands, modules))
    for job, commands in ci.peers:
        others = set(select_modules(project, commands, modules) if commands[-1].rank == 2 else ()) - seen
        seen |= others
        if others:
            project.note("the tests in %s of the job %s of %s run with the settings of the job %s" % (
                abbreviate_list(sorted(others)), job.name, job.file, ci.job.name))


def list_extras(project: Project, ci: Ci, listed: Set[str]) -> List[str]:
    """Returns the extras that the job installs and that have a package besides those `listed`."""
    extras = extras_of(project)
    return [name for name in ci.installs.extras if package_names(extras.get(name, ())) - listed]


def note_paths(project: Project, request: Request, ci: Ci, listed: Set[str], modules: List[str]) -> None:
    """`listed` are the names of the installed packages, and `modules` the test modules that will run."""
    extras = list_extras(project, ci, listed)
    options = ["--extra " + name for name in extras]
    facts = ["installs the optional dependencies " + ", ".join(extras)] * bool(extras)
    calls = [] if request.paths or request.has_arguments else list(filter(find_invocation, ci.commands))
    paths = list(dict.fromkeys(path for each in calls for path in list_paths(each) or [each.locate(".")]))
    if not all(any(is_within(os.path.join(project.root, module), path) for path in paths) for module in modules):
        options += ["--path " + shlex.quote(os.path.relpath(path, project.top)) for path in paths
                    if "$" not in path and is_within(path, project.top)]
    for command in calls[:1]:
        call, folder = find_invocation(command), os.path.relpath(command.folder, find_checkout(project, ci.job))
        facts += ["runs `pytest %s`" % shlex.join(call.words)] if call and call.words and not call.is_django else []
        facts += ["starts in " + folder] * (folder != ".")
    if options and facts:
        project.note("the job %s of %s %s, which is not followed; the closest options are %s" % (
            ci.job.name, ci.job.file, " and ".join(facts), " ".join(options)))


def list_in_effect(project: Project, command: Command, addopts: str, env: Dict[str, str]) -> Set[Tuple[str, str]]:
    """Returns the options, with their values, that pytest's settings and the variables `env` stand for."""
    own = [word for words in split_commands(addopts + "\n" + env.get("PYTEST_ADDOPTS", "")) for word in words]
    file, _, keys = find_pytest_settings(project)
    return {*(each[:2] for each in read_arguments(command, Invocation("pytest", own, []))), ("-c", file or ""),
            *((name, env.get("DJANGO_SETTINGS_MODULE", "")) for name in ("--ds", "--settings")),
            *(("-W", line) for line in strings(keys.get("filterwarnings")) + env.get("PYTHONWARNINGS", "").split(",")),
            *(("--" + key.replace("_", "-"), re.sub("(?i)^true$", "", str(value))) for key, value in keys.items())}


def note_options(project: Project, ci: Ci, addopts: str, run: Dict[str, Any]) -> None:
    """Quotes the options that all test commands of the job have, and that are not in effect."""
    calls = [(each, call) for each, call in zip(ci.commands, map(find_invocation, ci.commands))
             if call and (not project.above or covers(project, each))]
    added = ci.job.env.get("PYTEST_ADDOPTS", "")
    calls = [(each, call if call.is_django else call._replace(words=sum(split_commands(added), []) + call.words))
             for each, call in calls or [(last, Invocation("pytest", [], [])) for last in ci.commands[-1:] if added]]
    if not calls:
        return
    first, *others = ([Argument("-W", flag[2:], [flag]) for flag in call.flags if flag.startswith("-We")] +
                      read_arguments(command, call) for command, call in calls)
    command, call = calls[0]
    in_effect = list_in_effect(project, command, addopts, run["env"])
    if run.get("django", {}).get("selections"):
        first = [each for each in first if each.name not in DJANGO_SELECTING]
    words = [word for each in first for word in each.words if (each.name or "--pyargs" in call.words) and
             "$" not in each.name and each[:2] not in in_effect and all(each in other for other in others)]
    if words:
        text = " ".join('"%s"' % word if re.search(r"\s", word) else word for word in words)
        remedy = "" if call.is_django or re.search(r"\$|--cov", text) else \
            "; to add that, use --env PYTEST_ADDOPTS=" + shlex.quote(text)
        project.note(OtherOptions("the tests run without `%s` of the job %s of %s%s" % (
            text.replace("$VALUE", "…"), ci.job.name, ci.job.file, remedy)))
