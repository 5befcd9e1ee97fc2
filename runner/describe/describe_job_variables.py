"""Gives the tests all variables of the workflow's main test job.

Half of a configuration is worse than none: a password without its host, or SQLite in place of the job's database. So
the variables count together, and only if their servers and the steps that prepare them run.
Otherwise describe_variables.py guesses the needed ones.
"""
import os
import re
from typing import Dict, NamedTuple, Optional, Set

from describe_caveats import OtherVariables
from describe_ci import Ci
from describe_environ import NEEDED, SWITCH, find_uses
from describe_job import find_checkout
from describe_places import is_within
from describe_project import INCOMPLETE, Project, abbreviate_list
from describe_request import Request
from describe_services import OF_DATABASE, Services, list_unstarted
from describe_steps import Steps, find_steps
from describe_variables import NOT_FROM_JOB, keep_valid, note_names, read_code, set_by_project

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
    steps: Steps = Steps()


def find_needed_step(project: Project, ci: Ci, values: Dict[str, str]) -> str:
    """Describes a step of the job that the variables may depend on, or returns ""."""
    script = "\n".join(step.script for step in ci.job.steps)
    made = [os.path.normpath(word) for command in ci.commands if command.words[0] == "mkdir"
            for word in command.words[1:] if not os.path.exists(command.locate(word)) and
            (word.startswith(("~", "$")) or not is_within(command.locate(word), find_checkout(project, ci.job)))]
    if any("/%s/" % path.strip("/") in "/%s/" % value for path in made for value in values.values()):
        return "creates a folder that a variable names"
    return next((what for what, sign in PREPARES.items() if sign.search(script)), "")


def find_job_variables(project: Project, ci: Ci, services: Services, asked: Request, known: Set[str],
                       fixed: Set[str], setup: Optional[str]) -> JobVariables:
    """`known` are the variables that have a value from another source, which comes first; steps may change those that
    are not `fixed`. `setup` is the key of testmesh.ini. Like the request's, that command stands for the job's steps."""
    title, known = "the job %s of %s" % (ci.job.name, ci.job.file), known | set(asked.variables)
    stated = keep_valid(project, ci.job.env)
    ignored = {name for name in set(stated) - known if NOT_FROM_JOB.fullmatch(name) or name in ci.job.unknown}
    values = {name: value for name, value in stated.items() if name not in known and name not in ignored}
    secrets = set(ci.job.secrets) - known
    secrets -= set_by_project(project, read_code(project)) if secrets else set()
    uses = find_uses(read_code(project), set(values) | secrets) if values or secrets else {}
    values = {name: value for name, value in values.items() if uses.get(name) != SWITCH}
    needed = {name for name in secrets if uses.get(name) == NEEDED}

    unstarted = list_unstarted(ci.job, values, services, asked)
    of_database = sorted(filter(OF_DATABASE.search, secrets & set(uses)))
    step = "" if setup or not asked.lacks_setup else find_needed_step(project, ci, values)
    if unstarted:
        obstacle = "these servers are not started: " + ", ".join(unstarted)
    elif of_database:
        obstacle = "its database also needs the secrets " + abbreviate_list(of_database)
    elif step:
        obstacle = "the job %s; a --setup can stand for that step" % step
    else:
        obstacle = ""
    reads_steps = not unstarted and not of_database and setup is None and asked.lacks_setup
    steps = find_steps(project, ci, title, known, fixed | set(asked.variables)) if reads_steps else Steps()
    if obstacle:  # No step runs. If variables are withheld, their note has the advice.
        steps = Steps(preparing=[] if set(values) & set(uses) else steps.preparing)
    note_names(project, ignored - steps.written.names, "{names} not taken from %s; to set a value, use %s" % (
        title, project.remedy("[env] in testmesh.ini", "--env")))
    if obstacle:
        return JobVariables(title, {}, set(values) & set(uses), obstacle, needed, steps)
    note_names(project, values, "{names} from " + title)
    return JobVariables(title, values, set(), "", needed, steps)


def note_missing(project: Project, job: JobVariables, env: Dict[str, str]) -> None:
    """`env` has all variables of the tests, including the guessed ones."""
    withheld, secrets = (sorted(names - set(env)) for names in (job.withheld, job.secrets))
    if withheld:
        project.note(OtherVariables("the tests run without %s of %s, because %s" % (
            ", ".join(withheld), job.title, job.obstacle)))
    if job.steps.missing:
        text = "%s reads %s, which the upload lacks" % (job.title, abbreviate_list(job.steps.missing))
        if project.is_url:  # An action may make the file.
            project.note(OtherVariables(text))
        else:
            project.repair(INCOMPLETE, text + "; send such a file with --include, or skip the steps with --setup ''")
    if secrets:
        project.note(JobSecrets("the code needs secrets of %s; set them in your shell, and add %s" % (
            job.title, " ".join("--env " + name for name in secrets))))
