"""Adds the variables that GitHub sets for every job to those of the main test job.

Code that sees CI expects the rest of its job: secrets, servers, and the variables of GitHub and of a script. Without
them it runs as on a developer's machine, unless that would put SQLite in place of the job's database.
"""
import ast
import re
from typing import List, Set

from describe_caveats import OtherVariables
from describe_environ import SWITCH, Code, bindings, find_uses, last_name, text_of
from describe_project import Project, abbreviate_list
from describe_request import Request
from describe_servers import SERVERS
from describe_services import OTHER_SERVER, Services, image_name, server_of
from describe_variables import read_code
from describe_workflow import NO_RUN, Job, load_yaml, rank_script

NAMES = ("CI", "GITHUB_ACTIONS", "GITHUB_WORKFLOW")
OF_GITHUB = re.compile(r"""["'](CI|(?:GITHUB|RUNNER)_[A-Z_]+)["']""")
SERVER = re.compile(OTHER_SERVER.pattern + "|postgres|redis|docker(?=.* (up|run) )")
DATABASE = re.compile(r"(?i)postgres|psycopg|pg8000|asyncpg|sqlite")  # in a branch that chooses it


def list_branches(code: Code, name: str) -> List[str]:
    """Returns the dumps of the `if`s that test a variable, directly or through a Python variable or function."""
    def uses(node: ast.AST, holders: Set[str]) -> bool:
        return any(text_of(part) == name or last_name(part) in holders for part in ast.walk(node))

    holders = {holder for node in code.nodes([name]) for holder, value in bindings(node) if uses(value, set())}
    return [ast.dump(node) for node in code.nodes([name, *holders])
            if isinstance(node, (ast.If, ast.IfExp)) and uses(node.test, holders)]


def list_absent_servers(job: Job, started: Set[str]) -> Set[str]:
    """Returns the job's unsupported containers, and the servers that only its steps can start."""
    lines = [line for step in job.steps for line in (step.action, *step.script.splitlines()) if not NO_RUN.match(line)]
    names = {found[0].lower() for found in map(SERVER.search, lines) if found}
    return names - {alias for each in SERVERS if each.name in started for alias in (each.name, *each.aliases)} | \
        {image_name(each.image) for each in job.services if not server_of(each.image)}


def with_github_variables(project: Project, job: Job, services: Services, asked: Request, stated: Set[str]) -> Job:
    """Adds the NAMES that the code reads and that no skip depends on. `stated` are the variables of testmesh.ini."""
    code, known = read_code(project), {*stated, *asked.variables, *job.env}
    named = {name for text in code.texts for name in OF_GITHUB.findall(text)} - known
    if named.isdisjoint(NAMES):
        return job
    read = {name for name, use in find_uses(code, {*named, *job.secrets, *job.unknown} - known).items()
            if use != SWITCH}
    started = {each["name"] for each in services.wanted} - set(asked.absent_services)
    lacking = read.difference(NAMES) | list_absent_servers(job, started)
    if rank_script(job.test_script) < 2:
        lacking.add("the variables of the job's script")
    env = {name: "true" for name in NAMES if name in read and (not lacking or "postgresql" in started and any(
        DATABASE.search(text) and lacking.isdisjoint(re.findall(r"\w+", text)) for text in list_branches(code, name)))}
    withheld = [name for name in NAMES if name in read and name not in env]
    if withheld:
        project.note(OtherVariables("the tests run without %s of the job %s of %s, because the code may then need %s" %
                                    (", ".join(withheld), job.name, job.file, abbreviate_list(sorted(lacking)))))
    if "GITHUB_WORKFLOW" in env:
        title = load_yaml(project, job.file).get("name")
        env["GITHUB_WORKFLOW"] = title if title and isinstance(title, str) else job.file.rpartition("../")[2]
    return job._replace(env={**env, **job.env})
