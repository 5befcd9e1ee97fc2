"""Guesses values for the environment variables that a project's tests cannot do without, for describe.py.

Developers copy .env.example before they run the tests, and CI sets variables in its workflow. A value is taken from
these sources only if the code reads the variable without a default, and a note names each one. A variable that only
switches to another branch is not taken.
"""
import os
import re
from typing import AbstractSet, Callable, Dict, Iterable, List, NamedTuple, Optional, Sequence, Set

from describe_above import read_imported
from describe_dotenv import NAMES_MAX, VALUE_MAX, parse_dotenv
from describe_environ import TESTED, DEFAULT, NEEDED, SWITCH, Code, find_uses
from describe_project import Project, read_once, strings, table
from describe_servers import Server
from describe_settings import Settings
from describe_switches import find_switches
from describe_tests import CONFIG_FILES, find_pytest_settings, list_sources
from describe_workflow import find_test_jobs

NOTE_NAMES = 10
EXAMPLES_MAX = 8
# These variables configure pytest, Python or the sandbox, and are never guessed.
RESERVED = re.compile(r"PYTEST_|PYTHON|LD_|(PATH|HOME)$")
# Colours are meant for the job's log, and change the output that tests compare. A node may lack the locale.
NOT_FROM_JOB = re.compile(r"(%s).*|.*COLORS?|LANG|LC_\w+" % RESERVED.pattern)
KINDS = r"(?:(tests?|testing|ci)|example|sample|template|dist|default)"
EXAMPLE = r"(?i)\.?%%s(?:[._-](?:local|dev))?[._-]%s(?:\.txt)?|\.?%s\.%%s" % (KINDS, KINDS)
CODE_PATH = re.compile(r"(src|app|tests?)/|[^/]+/(__init__|manage|settings)\.py$")
# Names of .env files that count as loaded if the code mentions them.
LOADED = re.compile(r"(?i)(?!.*(example|sample|template))(\.env([._-].*)?|.*\.env)")


class Source(NamedTuple):
    """A CI job or an example file that has values for variables."""
    name: str
    is_job: bool
    values: Dict[str, str]


class Written(NamedTuple):
    """The variables and .env files that the main job's steps leave for the tests (describe_steps.py)."""
    names: AbstractSet[str] = frozenset()    # the variables that they set, also in .env files
    unknown: AbstractSet[str] = frozenset()  # the variables that the job has, but whose values are unknown here
    dotenvs: Dict[str, str] = {}             # the paths of the .env files, each with the file that it is a copy of


def find_variables(project: Project, stated: Dict[str, str], own: Settings, is_given: bool,
                   stopped: Sequence[Server], passes: Optional[Callable[[str], bool]],
                   in_caveat: AbstractSet[str], written: Written) -> Dict[str, str]:
    """Returns the variables for the tests. The project's [env] (in `own`) wins over the values `stated` by tox and the
    services, and those win over guesses.

    `is_given` means that an instructor's tests run. `stopped` are the servers that `services = none` has turned off.
    `passes` says which variables of a CI job reach the tests; None for all. The variables `in_caveat` need no note
    if they are left out. Nothing that is `written` is guessed.
    """
    sources = [source for source in find_sources(project, passes, written) if source.values]
    found = {**class_variables(project, set(stated)), **stated} if is_given else {**stated, **own.env}
    if sources:
        found.update(guess_values(project, sources, {*found, *written.names}, is_given, stopped, in_caveat))
    return found


def guess_values(project: Project, sources: List[Source], known: Set[str], is_given: bool,
                 stopped: Sequence[Server], in_caveat: AbstractSet[str]) -> Dict[str, str]:
    """Returns values for the needed variables that are not `known` yet, and adds notes on those taken and left out."""
    code = read_code(project)
    uses = find_uses(code, {name for source in sources for name in source.values} - known)
    own = set_by_project(project, code) if uses else set()
    needed, switches, tested, optional = ({name for name in uses if uses[name] == use} - own
                                          for use in (NEEDED, SWITCH, TESTED, DEFAULT))
    from_jobs = {name for source in sources if source.is_job for name in source.values}
    # A variable that an `if` tests is taken only if CI sets it. An example's value would turn on a part of the
    # deployment, such as another database.
    needed |= tested & from_jobs
    branches = find_switches(code, needed)
    needed -= branches
    if is_given:
        note_names(project, needed, "{names} not guessed; only the [env] of the instructor's tests applies")
        return {}
    reserved = set(filter(RESERVED.match, needed))
    found: Dict[str, str] = {}
    for source in sources:
        names = sorted(needed.intersection(source.values) - reserved - set(found) -
                       server_variables(source.values, stopped))
        cause = "" if source.is_job else "the project has no .env; "
        empty = {name for name in names if not source.values[name]}
        note_names(project, set(names) - empty, cause + "{names} from " + source.name)
        note_names(project, empty, cause + "{names} empty, as in %s; to set a value, use %s" % (
            source.name, project.remedy("[env] in testmesh.ini", "--env")))
        found.update((name, source.values[name]) for name in names)
    for left_out, why in ((reserved, "reserved and never guessed"),
                          (needed - reserved - set(found), "for a service and not guessed with services = none"),
                          (branches, "read only to choose a branch and not guessed"),
                          (switches, "read by a skip condition and not guessed"),
                          (optional & from_jobs, "read with a default and not taken from the CI workflow")):
        note_names(project, left_out - in_caveat, "{names} %s; to set a value, use %s" % (
            why, project.remedy("[env] in testmesh.ini", "--env")))
    return found


def server_variables(values: Dict[str, str], servers: Sequence[Server]) -> Set[str]:
    return {name for name, value in values.items() for server in servers if re.search(server.signs, name + "=" + value)}


@read_once
def read_code(project: Project) -> Code:
    return Code(python_texts(project), "\n".join(python_texts(project, "conftest.py")))


def python_texts(project: Project, end: str = ".py") -> List[str]:
    """A linked folder also has the code above it that it imports."""
    texts = [project.read(path) or "" for path in list_sources(project) if path.endswith(end)]
    is_linked = project.lineage != project.ancestors
    return texts + [text for path, text in (read_imported(project).texts if is_linked else {}).items()
                    if path.endswith(end)]


def find_sources(project: Project, passes: Optional[Callable[[str], bool]], written: Written) -> List[Source]:
    """Returns the sources in the order of precedence. Jobs with services come first, since those services are
    started. A .env that a step writes replaces its examples, except for the variables with unknown values."""
    jobs = sorted(find_test_jobs(project), key=lambda job: not job.services)
    sources = [Source("the job %s of %s" % (job.name, job.file), True,
                      {name: job.env[name] for name in filter(passes, job.env)}) for job in jobs]
    for name in dict.fromkeys([*written.dotenvs.values(), *example_files(project)]):
        is_replaced = name in written.dotenvs.values() or os.path.join(os.path.dirname(name), ".env") in written.dotenvs
        sources.append(Source(name, False, {key: value for key, value in read_dotenv(project, name).items()
                                            if not is_replaced or key in written.unknown}))
    return [source._replace(values=keep_valid(project, source.values)) for source in sources]


def keep_valid(project: Project, values: Dict[str, str]) -> Dict[str, str]:
    return {key: value for key, value in project.first(list(values.items()), NAMES_MAX, "variables of a file")
            if len(value) <= VALUE_MAX and re.fullmatch(r"[A-Za-z_]\w*", key, re.A)}


def list_folder(project: Project, folder: str) -> List[str]:
    try:
        return sorted(os.listdir(os.path.join(project.root, folder)))
    except OSError:
        return []


def env_folders(project: Project) -> List[str]:
    """Returns the folders that may hold .env files: the project's folder, those above it, and its folders of code."""
    below = {path.partition("/")[0] + "/" for path in list_sources(project) if CODE_PATH.match(path)}
    return project.lineage + sorted(below)


def example_files(project: Project) -> List[str]:
    """Returns the example files of folders without a .env, the nearest first."""
    found = [path for folder in env_folders(project) for path in list_examples(project, folder + ".env")]
    return project.first(found, EXAMPLES_MAX, "files with example variables")


def list_examples(project: Project, path: str) -> List[str]:
    """Returns the examples of a missing file such as .env, those for tests first; [] if the file exists."""
    folder, name = os.path.split(path)
    pattern = re.compile(EXAMPLE % ((re.escape(name.lstrip(".")),) * 2))
    matches = [] if project.exists(path) else filter(None, map(pattern.fullmatch, list_folder(project, folder)))
    found = [os.path.join(folder, match.string) for match in sorted(matches, key=lambda match: not any(match.groups()))]
    return list(filter(project.exists, found))


def read_dotenv(project: Project, name: str) -> Dict[str, str]:
    return parse_dotenv((project.read(name) or "") if project.exists(name) else "")


def set_by_project(project: Project, code: Code) -> Set[str]:
    """Returns the variables that the project sets itself: in pytest's settings, in conftest.py, or in .env files that
    it loads. A guess would override most of them."""
    settings = find_pytest_settings(project)[2]
    rows = strings(settings.get("env")) + list(table(project.pyproject, "tool", "pytest_env")) + list(settings)
    names = {row.partition("=")[0].rpartition(":")[2].strip() for row in rows}
    names.update(re.findall(r"(?m)^(?:os\.)?environ\[['\"](\w+)['\"]\]\s*=[^=]", code.conftests))
    mentions = "\n".join(code.texts + ['"%s"' % name for name in strings(settings.get("env_files"))])
    for folder in env_folders(project):
        for name in filter(LOADED.fullmatch, list_folder(project, folder)):
            signs = [name + '"', name + "'"] + (["dotenv", "decouple", "read_env"] if name == ".env" else [])
            if any(sign in mentions for sign in signs):
                names.update(read_dotenv(project, folder + name))
    return names


def note_names(project: Project, names: Iterable[str], text: str) -> None:
    """Adds the note `text`, in which {names} becomes "A and B are". Long lists take several notes, to avoid
    truncation."""
    names = sorted(names)
    for first in range(0, len(names), NOTE_NAMES):
        *others, last = names[first:first + NOTE_NAMES]
        project.note(text.replace("{names}", "%s and %s are" % (", ".join(others), last) if others else last + " is"))


# ---------------------------------------------------------------- with an instructor's tests

# A change to these patterns can change the marks of a class.
CLASS_EXAMPLES = (".env.example", ".env.sample", ".env.template", ".env.dist", "env.example", "example.env")
CLASS_ROW = r"(?m)^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=[ \t]*(\"[^\"\n]*\"|'[^'\n]*'|[^\n]*?)[ \t\r]*$"
# config("KEY"), env.int("KEY"), os.environ["KEY"]: without a default, and only read
CLASS_READ = (r"(?:\b(?:config|env(?:\.\w+)?)\(\s*|\benviron\[)['\"](\w+)['\"]\s*"
              r"(?:\)|\](?!\s*=[^=])|,\s*cast\b(?![^\n]*\bdefault\b))")


def class_variables(project: Project, known: Set[str]) -> Dict[str, str]:
    """Returns the guesses for a student's project: the values of the example file at the top of the upload, for the
    variables whose reads would raise an error."""
    top = Project(project.top) if project.folder else project
    name = next(filter(top.exists, CLASS_EXAMPLES), None)
    if name is None or top.exists(".env"):
        return {}
    values = {key: value.strip("\"'") for key, value in re.findall(CLASS_ROW, top.read(name) or "")}
    texts = python_texts(top)
    settings = [top.read(path) or "" for path in CONFIG_FILES if top.exists(path)]
    wanted = {key for text in texts for key in re.findall(CLASS_READ, text)} - known
    found = {key: value for key, value in values.items() if key in wanted and not RESERVED.match(key) and
             not any(re.search(r"\b%s\b" % key, text) for text in settings) and
             not any(re.search(r"environ(\.setdefault\(|\[)\s*['\"]%s['\"]\s*(,|\]\s*=[^=])" % key, text)
                     for text in texts)}
    note_names(project, found, "the project has no .env; {names} from " + name)
    return found
