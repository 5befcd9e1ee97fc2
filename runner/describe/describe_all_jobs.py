"""Finds every command of a project's workflows that may run its tests.

One command's options or labels may narrow the run only if no other command can run the rest. So in doubt a command
counts, although it would never make its job a test job.
"""
import os
import re
from typing import List, Tuple

from describe_ci import covers
from describe_job import Command, find_checkout, list_all_commands
from describe_places import is_within
from describe_project import Project
from describe_workflow import WORKFLOWS, Job, github_jobs, load_yaml, rank_script, workflow_files

TASKS = re.compile(r"(?:^|\b(?:sudo|run|then|else|do) )(?:make|just|task|poe|inv|invoke|(?:hatch|rye|pixi) run"
                   r"|(?:pdm|pipenv) run(?= \S+$))(?: (.*)|$)")
OTHER_TASK = re.compile(r"-.*|\w+=.*|.*(lint|format|fmt|style|type|mypy|ruff|flake8|black|docs|install|deps|setup"
                        r"|migrat|clean|deploy|release|publish).*")
UNKNOWN_PROGRAM = re.compile(r"(^|\b(sh|bash|run) )[^\s=]*\$\{?\w|\bdocker.* (run|up) .*(?<![a-z])test")
LAUNCHER = re.compile(r"(ba)?sh|python[\d.]*|source|\.|sudo|run|then|else|do")
CALLS_MORE = re.compile(r"(?m)^[^#\n]*\.sh\b|^[ \t]*make\b")


def is_test_script(project: Project, path: str) -> bool:
    """Whether the file at an absolute path has a test command, or calls a further script."""
    name = os.path.relpath(path, project.root)
    text = is_within(path, project.repository) and project.exists(name) and project.read(name) or ""
    return bool(rank_script(text) or CALLS_MORE.search(text))


def may_test(project: Project, command: Command) -> bool:
    """A script is judged by its text, and a target of `make` or the like by its name."""
    if command.rank == 2:
        return not project.above or covers(project, command)
    if not is_within(project.root, command.locate(".")) and not is_within(command.locate("."), project.root):
        return False
    words = [word for word in command.words if not re.match(r"\w+=", word)]
    tasks = TASKS.search(" ".join(words))
    if tasks and not (tasks[1] and all(map(OTHER_TASK.fullmatch, tasks[1].split()))):
        return True
    return bool(command.rank or UNKNOWN_PROGRAM.search(" ".join(words))) or any(
        is_test_script(project, command.locate(word)) for before, word in zip(["sh", *words], words)
        if LAUNCHER.fullmatch(before) or word.endswith(".sh"))


def list_test_commands(project: Project, main: Job) -> List[Tuple[Job, Command]]:
    """Returns the commands of the `main` job, and then those of the other jobs that must pass with it. An action of the
    repository counts as a script."""
    note_count = len(project.notes)
    others = [job for name in workflow_files(project) if WORKFLOWS in name
              for _, job in github_jobs(name, load_yaml(project, name), True)
              if job != main and not job.may_fail and (main.is_side or not job.is_side)]
    found = [(job, each) for job in [main, *others] for each in list_all_commands(project, job) + [
        Command([step.action + name], find_checkout(project, job)) for step in job.steps
        for name in ("/action.yml", "/action.yaml") if step.action.startswith("./")] if may_test(project, each)]
    del project.notes[note_count:]  # The flaws of these files do not concern the run.
    return found
