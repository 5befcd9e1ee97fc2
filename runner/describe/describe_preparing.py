"""Names the commands of the workflow's test job that seem to prepare the tests, and that describe_steps.py passes over.

The guess decides only the text of a note, which a node shows if the project fails.
"""
import os
import re
import shlex
from typing import List

from describe_command import LAUNCHER, is_installer, parse_invocation
from describe_project import Project
from describe_reader import mask_credentials
from describe_workflow import IN_ENV, rank_script

RUNS_SCRIPT = re.compile(r"(make|\./\S+|\S+\.(py|sh)|(ba)?sh( -\w+)* [^-\s]\S*)( |$)")
PREPARES = re.compile(r"(?i)(?<![a-z])(migrat|upgrade|init|seed|create|schema|fixture|generate|compile|prepare|setup"
                      r"|bootstrap|psql|sqlite3|protoc|msgfmt)")
# Words of linters, installers and the like. Django's test runner migrates by itself.
PREPARES_NOTHING = re.compile(r"(?i)(?<![a-z])(\w{0,9}(lint|check)s?|format|fmt|style|audit|verify|validate|docs?|help"
                              r"|version|install|deps|wait|clean|compileall|py_compile|setup\.py|manage\.py)(?![a-z])")
OTHER_TOOL = re.compile(r"sudo|apt.*|brew|git|docker.*|np[mx]|p?npm|yarn|curl|wget|ls|rm|mv|find|pip.*|uvx?|poetry|pdm"
                        r"|hatch|conda|\w*mamba|pyenv|ensurepip|venv|ruff|flake8|black|isort|mypy|pyright|bandit"
                        r"|pycodestyle|pre-commit|\S+:\S+")  # the last is a script of hatch
# A value may be a secret: that of an option with such a name, and that of an assignment unless it says where code is.
VALUE = re.compile(r"(?<!\S)([A-Z_]\w*(?<!PATH)(?<!_APP)(?<!_MODULE)="
                   r"""|--[\w-]*(?i:token|secret|pass(?:w(?:or)?d)?|key)(?:=| +(?!--)))("[^"]*"|'[^']*'|\S)+""")


class JobSteps(str):
    code = "job-steps"  # as in proto/base/messages.tbl


def seems_to_prepare(words: List[str]) -> bool:
    call = parse_invocation(LAUNCHER.sub("", " ".join(words)).split())
    text = " ".join([call.program, *call.words])
    return not (is_installer(words) or OTHER_TOOL.fullmatch(call.name) or PREPARES_NOTHING.search(text)) and \
        bool(PREPARES.search(text) or RUNS_SCRIPT.match(text) and not rank_script(text))


def quote_command(source: str, folder: str) -> str:
    """Returns a command of a step as one line for testmesh.ini. `folder` is relative to the project. An ellipsis stands
    for each part that the user must fill in."""
    text = IN_ENV.sub(r"${\1}", re.sub(r" ?\\\n\s*", " ", source)).replace("${{}}", "…")
    text = LAUNCHER.sub(lambda found: "python " * bool(re.match(r"\S+\.py\b", found.string[found.end():])), text)
    text = re.sub(r"(?s)(<<|\n).*", "…", mask_credentials(VALUE.sub(r"\1…", text))).strip()
    return text if folder == os.curdir else "(cd %s && %s)" % (shlex.quote(folder), text)


def note_preparing(project: Project, title: str, commands: List[str], has_database: bool, has_steps: bool) -> None:
    """Only `migrate` keeps the data of a server, and only `setup` turns off the steps that run (`has_steps`)."""
    line = " && ".join(dict.fromkeys(commands))
    effect = ", where it replaces all steps of the job" * has_steps
    if has_database:
        how = "this line to the project's testmesh.ini (with setup for commands that write files): migrate = " + line
    else:
        how = project.remedy("this line to testmesh.ini%s: setup = %s" % (effect, line),
                             "--setup " + shlex.quote(line) + ", which replaces all steps of the job" * has_steps)
    project.note(JobSteps("%s has preparing commands that testmesh does not run; if the tests need them, add %s" % (
        title, how)))
