"""Gives the tests all variables of the workflow's main test job.

Half of a configuration is worse than none: a password without its host, or SQLite in place of the job's database. So
the variables count together, and only if their servers and the steps that prepare them run.
Otherwise describe_variables.py guesses the needed ones.
"""
import os
import re
from typing import Dict, Iterator, NamedTuple, Set

from describe_caveats import OtherVariables
from describe_ci import Ci
from describe_environ import NEEDED, SWITCH, find_uses
from describe_project import Project, abbreviate_list
from describe_request import Request
from describe_services import OF_DATABASE, Services, list_unstarted
from describe_variables import LOADED, RESERVED, keep_valid, note_names, read_code, read_dotenv, set_by_project

# Colours are meant for the job's log, and change the output that tests compare. A node may lack the locale.
OF_RUNNER = re.compile(r".*COLORS?|LANG|LC_\w+")
PREPARES = {"creates its database with psql": re.compile(r"\bcreatedb |\bpsql .{0,300}((?i:create) |-f |< ?\w)"),
            "starts a program in the background": re.compile(r"(?m)[^&]& *$")}


class JobSecrets(str):
    code = "job-secrets"  # as in proto/base/messages.tbl


class JobVariables(NamedTuple):
    title: str
    taken: Dict[str, str]
    withheld: Set[str]  # that the code reads
    obstacle: str       # why they are withheld
    secrets: Set[str]   # that the code needs


def list_copied(project: Project, ci: Ci) -> Iterator[str]:
    """Yields the files that the job certainly copies to a file such as .env, and does not edit there."""
    script = "\n".join(step.script for step in ci.job.steps)
    for command in ci.commands:
        words = [word for word in command.words if not word.startswith("-")]
        name = os.path.basename(words[2]) if len(words) == 3 and words[0] in ("cp", "mv") else ""
        if not command.is_conditional and LOADED.fullmatch(name) and \
                not re.search(r"(\b(sed|tee) .{0,300}|> *\S{0,99})%s(?![\w.-])" % re.escape(name), script):
            yield os.path.relpath(command.locate(words[1]), project.root)


def read_copied(project: Project, ci: Ci) -> Dict[str, str]:
    """Returns the variables of the copied files that would have the same effect in the environment. A file loses
    against the project's own values, and a test can turn it off, as pydantic's `_env_file=None` does."""
    copied = {name: value for path in list_copied(project, ci) for name, value in read_dotenv(project, path).items()}
    if not copied or any("_env_file=None" in text for text in read_code(project).texts):
        return {}
    own = set_by_project(project, read_code(project))
    own.update(re.findall(r"""environ\.setdefault\(\s*['"](\w+)""", read_code(project).conftests))
    return {name: value for name, value in copied.items() if name not in own}


def find_needed_step(ci: Ci, values: Dict[str, str]) -> str:
    """Describes a step of the job that the variables may depend on, or returns ""."""
    script = "\n".join(step.script for step in ci.job.steps)
    made = [os.path.normpath(word) for command in ci.commands if command.words[0] == "mkdir"
            for word in command.words[1:] if not os.path.exists(command.locate(word))]
    if any("/%s/" % path in "/%s/" % value for path in made for value in values.values()):
        return "creates a folder that a variable names"
    return next((what for what, sign in PREPARES.items() if sign.search(script)), "")


def find_job_variables(project: Project, ci: Ci, services: Services, asked: Request, known: Set[str],
                       has_setup: bool) -> JobVariables:
    """`known` are the variables that have a value from another source, which comes first. With `has_setup`, a set-up
    command stands for the job's steps."""
    title, known = "the job %s of %s" % (ci.job.name, ci.job.file), known | set(asked.variables)
    stated = keep_valid(project, {**read_copied(project, ci), **ci.job.env})
    ignored = {name for name in set(stated) - known
               if RESERVED.match(name) or OF_RUNNER.fullmatch(name) or name in ci.job.unknown}
    note_names(project, ignored, "{names} not taken from %s; to set a value, use %s" % (
        title, project.remedy("[env] in testmesh.ini", "--env")))
    values = {name: value for name, value in stated.items() if name not in known and name not in ignored}
    secrets = set(ci.job.secrets) - known
    secrets -= set_by_project(project, read_code(project)) if secrets else set()
    uses = find_uses(read_code(project), set(values) | secrets) if values or secrets else {}
    values = {name: value for name, value in values.items() if uses.get(name) != SWITCH}
    needed = {name for name in secrets if uses.get(name) == NEEDED}

    unstarted = list_unstarted(ci.job, values, services, asked)
    of_database = sorted(filter(OF_DATABASE.search, secrets & set(uses)))
    step = "" if has_setup else find_needed_step(ci, values)
    if unstarted:
        obstacle = "these servers are not started: " + ", ".join(unstarted)
    elif of_database:
        obstacle = "its database also needs the secrets " + abbreviate_list(of_database)
    elif step:
        obstacle = "the job %s; a --setup can stand for that step" % step
    else:
        note_names(project, set(values) & set(ci.job.env), "{names} from " + title)
        note_names(project, set(values) - set(ci.job.env), "{names} from the file that %s copies" % title)
        return JobVariables(title, values, set(), "", needed)
    return JobVariables(title, {}, set(values) & set(uses), obstacle, needed)


def note_missing(project: Project, job: JobVariables, env: Dict[str, str]) -> None:
    """`env` has all variables of the tests, including the guessed ones."""
    withheld, secrets = (sorted(names - set(env)) for names in (job.withheld, job.secrets))
    if withheld:
        project.note(OtherVariables("the tests run without %s of %s, because %s" % (
            ", ".join(withheld), job.title, job.obstacle)))
    if secrets:
        project.note(JobSecrets("the code needs secrets of %s; set them in your shell, and add %s" % (
            job.title, " ".join("--env " + name for name in secrets))))
