"""Gives the tests all variables of the workflow's main test job (the rule WHOLE_JOB).

Half of a configuration is worse than none: a password without its host, or SQLite in place of the job's database. So
the variables count together, and only if their servers run. Otherwise describe_variables.py guesses the needed ones.
"""
import os
import re
from typing import Dict, Iterator, List, NamedTuple, Set

from describe_caveats import OtherVariables
from describe_ci import Ci
from describe_environ import NEEDED, SWITCH, find_uses
from describe_project import Project
from describe_request import Request
from describe_services import Services, list_unstarted
from describe_variables import LOADED, RESERVED, keep_valid, note_names, read_code, read_dotenv, set_by_project

COLOUR = re.compile(r".*COLORS?")  # They are meant for the job's log, and change the output that tests compare.


class JobVariables(NamedTuple):
    title: str
    taken: Dict[str, str]
    withheld: Set[str]    # The code reads them,
    unstarted: List[str]  # but these servers do not run.
    secrets: Set[str]     # that the code needs


def list_copied(project: Project, ci: Ci) -> Iterator[str]:
    """Yields the files that the job certainly copies to a file such as .env."""
    for command in ci.commands:
        words = [word for word in command.words if not word.startswith("-")]
        if len(words) == 3 and words[0] in ("cp", "mv") and not command.is_conditional and \
                LOADED.fullmatch(os.path.basename(words[2])):
            yield os.path.relpath(command.locate(words[1]), project.root)


def find_job_variables(project: Project, ci: Ci, services: Services, asked: Request, known: Set[str]) -> JobVariables:
    """`known` are the variables that have a value from another source, which comes first."""
    title, known = "the job %s of %s" % (ci.job.name, ci.job.file), known | set(asked.variables)
    copied = {name: value for path in list_copied(project, ci) for name, value in read_dotenv(project, path).items()}
    secrets = set(ci.job.secrets) - known
    own = set_by_project(project, read_code(project)) if copied or secrets else set()
    stated = {**{name: value for name, value in copied.items() if name not in own}, **ci.job.env}
    values = {name: value for name, value in keep_valid(project, stated).items() if name not in known}
    ignored = {name for name in values if RESERVED.match(name) or COLOUR.fullmatch(name)}
    note_names(project, ignored, "{names} not taken from %s; to set a value, use %s" % (
        title, project.remedy("[env] in testmesh.ini", "--env")))
    values = {name: value for name, value in values.items() if name not in ignored}
    uses = find_uses(read_code(project), set(values) | secrets) if values or secrets else {}
    values = {name: value for name, value in values.items() if uses.get(name) != SWITCH}
    secrets = {name for name in secrets - own if uses.get(name) == NEEDED}
    unstarted = list_unstarted(ci.job, values, services, asked)
    if unstarted:
        return JobVariables(title, {}, set(values) & set(uses), unstarted, secrets)
    note_names(project, values, "{names} from " + title)
    return JobVariables(title, values, set(), [], secrets)


def note_missing(project: Project, job: JobVariables, env: Dict[str, str]) -> None:
    """`env` has all variables of the tests, including the guessed ones."""
    withheld, secrets = (sorted(names - set(env)) for names in (job.withheld, job.secrets))
    if withheld:
        project.note(OtherVariables("the tests run without %s of %s, because these servers are not started: %s" % (
            ", ".join(withheld), job.title, ", ".join(job.unstarted))))
    if secrets:
        project.note("the code needs secrets of %s; set them in your shell, and add %s" % (
            job.title, " ".join("--env " + name for name in secrets)))
