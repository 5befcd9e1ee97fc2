"""Uses the manage.py of a Django project that is installed as its author would do it: imports from its folder, and
quotes the steps of the workflow's test job that call it."""
import os
import re
import shlex
from itertools import dropwhile
from typing import Any, Dict, List, Optional, Tuple

from describe_ci import Ci
from describe_command import Invocation, parse_invocation, split_lines
from describe_job import Command
from describe_places import is_within
from describe_project import TEXT_MAX, Project, abbreviate_list, strings
from describe_reader import mask_credentials
from describe_request import Request
from describe_run import is_module
from describe_tests import find_pytest_settings, list_sources

LAUNCHER = re.compile(r"(?s)\w+=.*|-.*|env|poetry|pipenv|pdm|uv|hatch|run")
NO_SETUP = re.compile(r"(check|test|runserver\w*)( |$)|.* --(check|dry-run)( |$)")
# The values of expressions and variables are unknown here, and those of such options may be secrets.
UNQUOTABLE = re.compile(r"(?i)[$`\x00-\x1f]|(^| )(-[\w-]*|\w*(?=\w*=))(pass|secret|token|key|credential)")
# Any argument of another command may be a password, unless it is a flag or a small number.
PLAIN_CALL = re.compile(r"(makemigrations|migrate|loaddata|collectstatic|compilemessages|createcachetable) .*"
                        r"|\w+( (--[\w-]+|-\w|\d{1,3}))*")
PATTERN = re.compile(r"[\w./*-]+")


class JobSteps(str):
    code = "job-steps"  # as in proto/base/messages.tbl


def find_django_path(project: Project, run: Dict[str, Any], addopts: str) -> List[str]:
    """Returns the folder of a manage.py, if Django's settings can be imported only from there. pytest-django looks for
    it above pytest's arguments, but some of our runs have none."""
    if not project.is_as_author:
        return []
    keys = find_pytest_settings(project)[2]
    module = "".join(re.findall(r"--ds[= ]([\w.]+)", addopts)[-1:]) or run["env"].get("DJANGO_SETTINGS_MODULE") or \
        next((str(value) for key, value in keys.items() if key.upper() == "DJANGO_SETTINGS_MODULE"), "")
    known = ["", "src", *run["paths"], *" ".join(strings(keys.get("pythonpath"))).split()]
    if not module or str(keys.get("django_find_project")).lower() in ("false", "no", "off", "0") or \
            any(is_module(project, module, folder) for folder in known):
        return []
    folders = [folder for folder, name in map(os.path.split, list_sources(project)) if name == "manage.py"]
    return [folder for folder in folders if is_module(project, module, folder)][:1]


def quote_step(project: Project, command: Command, call: Invocation, script: str) -> str:
    """Returns the step for a shell in the top of the upload, or "" if it cannot be quoted. `script` has all steps of
    the job, because a command's words lack its quotes, pipes and redirections."""
    variables = [word for word in command.words[:-len(call.words)] if re.match(r"\w+=", word)]
    words = [*variables, "python", os.path.normpath(call.program), *call.words]
    text, name = " ".join(words), re.compile(r"manage\.py\s+%s(?!\w)" % re.escape(call.words[0]))
    if UNQUOTABLE.search(text) or mask_credentials(text) != text or not PLAIN_CALL.fullmatch(" ".join(call.words)) or \
            not all(re.fullmatch(r"DJANGO_SETTINGS_MODULE=[\w.]+", each) for each in variables) or \
            any(re.search(r"[<>|&]", part) for part in re.split(r"\n|&&", script) if name.search(part)):
        return ""
    text = " ".join(word if PATTERN.fullmatch(word) and " " + word in script else shlex.quote(word) for word in words)
    folder = os.path.relpath(command.folder, project.top)
    return text if folder == "." else "(cd %s && %s)" % (shlex.quote(folder), text)


def list_steps(project: Project, ci: Ci) -> List[Tuple[Command, Invocation]]:
    """Returns the job's calls of manage.py that may prepare the tests. Only a later step can need `migrate`."""
    found = []
    for command in ci.commands:
        call = parse_invocation(list(dropwhile(LAUNCHER.fullmatch, command.words)))
        path = command.locate(call.program)
        if not command.is_conditional and call.name == "manage.py" and call.words and \
                not NO_SETUP.match(" ".join(call.words)) and is_within(path, project.top) and os.path.isfile(path):
            found.append((command, call))
    while found and found[-1][1].words[0] == "migrate":
        found.pop()
    return found


def note_steps(project: Project, asked: Request, ci: Optional[Ci], setup: Optional[Dict[str, Any]]) -> None:
    """Adds a note that the node shows only for a failed run. --setup would replace the project's own `setup`, so a
    project with one gets no note."""
    if not ci or setup or not asked.lacks_setup:
        return
    script = "\n".join(line for step in ci.job.steps for line in split_lines(step.script))
    quoted: List[str] = []
    left_out: List[str] = []
    for command, call in list_steps(project, ci):
        step = quote_step(project, command, call, script)
        if step and len(shlex.quote(" && ".join([*quoted, step])).encode()) <= TEXT_MAX // 2:  # Longer notes are cut.
            quoted.append(step)
        else:
            left_out.append("`%.30s`" % call.words[0])
    if quoted or left_out:
        project.note(JobSteps("testmesh does not run the manage.py steps of the job %s of %s%s; if the tests need "
                              "them, use --setup%s" % (
                                  ci.job.name, ci.job.file,
                                  ", and cannot quote " + abbreviate_list(left_out) if left_out else "",
                                  " " + shlex.quote(" && ".join(quoted)) if quoted else "")))
