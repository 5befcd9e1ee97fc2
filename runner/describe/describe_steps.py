"""Chooses the steps of the workflow's main test job that run as the project's set-up. runner/harness/steps.py runs
them, and decides which of their commands run. It reads the description's run["steps"]:

    {"title": str, "checkout": str,     the repository's top, relative to the upload
     "steps": [{"script": str, "folder": str, "env": {str: str}}],      the last one is that of the tests,
     "test_command": str,               and ends at the command that has these words
     "env": {str: str},                 of the job
     "fixed": [str],                    variables that have a value of higher precedence
     "ignored": str}                    a pattern of further variables that the tests do not get from steps
"""
import os
import re
from typing import Any, Dict, Iterator, List, NamedTuple, Set, Tuple

from describe_ci import Ci
from describe_environ import SWITCH, find_uses
from describe_job import find_checkout
from describe_project import Project
from describe_variables import NOT_FROM_JOB, keep_valid, read_code
from describe_workflow import IN_ENV, RUNS_NOSE, RUNS_PYTHON_TESTS, RUNS_TESTS, SEPARATORS, Step, rank_script

IN_WORKSPACE = re.compile(r"\$\{\{ *github\.workspace *\}\}")
START = r"(?:^|[;&|({]|\b(?:then|else|do) )[ \t]*(?:\w+=\S* +)*"  # of a command
# A step that may leave a file or a variable. The static reading of the test step knows its plain `export`.
WRITES = re.compile(r"(?m)" + START + r"(?:(?:cp|ln|mkdir|touch|chmod|openssl) |sed .{0,300}(?<= )(?:-\w*i|--in-place)"
                    r"|mv .{0,300}\.env|(?:(?:echo|printf|cat|sed|grep|done)\b.{0,9000}?|\} *)"
                    r"""(?:>>?|\| *tee(?: +-a)? ) *(?!["']?(?:[>& -]|/dev/|\$\{?GITHUB_(?:PATH|OUTPUT|STEP)))|tee )"""
                    r"|manage\.py +(?!(?:check|migrate|runserver\w*|test)\b|[^\n;&]{0,300}--(?:check|dry-run))\w")
EXPORTS = re.compile(r"(?m)" + START + r"(?:(?:source|\.) (?!.*(?i:activate|venv|HOME|~/))|export .*(?:\$\(|`)|set -a)"
                     r"|\b(?:then|else|do)\s+export ")
DOTENV = r"""["']?(?:[^\s"']{0,200}/)?\.env["']?(?![\w./-])"""
WRITES_DOTENV = re.compile(r"(?m)(?:>|\btee(?: +-a)? ) *%s|\b(?:cp|mv|ln|touch|sed) .{0,300}?(?<= )%s *(?:$|[;&|#])" % (
    DOTENV, DOTENV))
MAY_END = re.compile(r"(?:\$\(|`|(?<!\|)\|(?!\|)) *(?!(?:openssl|cat|echo|sed|grep|tee|pwd) ?\b)\w")
HANDS_ON = re.compile(r"""(?m)^[ \t]*echo +["']?(\w+)=["']?([^"'\s]*)["' ].*GITHUB_ENV[}"' ]*$""")
NOT_FOR_STEPS = re.compile(r"PATH|HOME|PYTHON(PATH|HOME)|LD_\w+")


class Steps(NamedTuple):
    task: Dict[str, Any]  # run["steps"]; {} if there is nothing to run
    writes_dotenv: bool


NO_STEPS = Steps({}, False)


def cut_at_tests(script: str) -> Tuple[str, str]:
    """Returns the text before the step's test command, and the words by which that command is recognised."""
    rank, at = rank_script(script), 0
    script = script.replace("\\\n", " ")
    for command in SEPARATORS.split(script):
        at = script.index(command, at)
        if rank_script(command) == rank:
            found = RUNS_PYTHON_TESTS.search(command) or RUNS_NOSE.search(command) or RUNS_TESTS.search(command)
            return script[:at], " ".join(found[0].split()) if found else ""
        at += len(command)
    return script, ""


def list_runnable(ci: Ci) -> Iterator[Tuple[Step, str, bool]]:
    """Yields each step up to the tests, its text up to the test command, and whether it can run. A line that only
    hands an unknown value on is dropped, so that the other variables of its step still count."""
    unknown: Set[str] = set()
    for at, step in enumerate(ci.job.steps[:ci.job.test_at + 1]):
        def is_unknown(text: str, step: Step = step) -> bool:
            names = {name for name, value in {**ci.job.shared, **step.env}.items()
                     if "${{" in IN_ENV.sub("", IN_WORKSPACE.sub("", value))}
            return "${{" in IN_ENV.sub("", IN_WORKSPACE.sub("", text)) or \
                not (names | unknown).isdisjoint(re.findall(r"(?:\$\{?|\benv\.)(\w+)", text))

        script = re.sub(r"(?m)^[ \t]*#.*\$\{.*", "", step.written)
        for line in [line for line in HANDS_ON.finditer(script) if is_unknown(line[0])]:
            unknown.add(line[1])
            script = script.replace(line[0], ":")
        before = cut_at_tests(script)[0] if at == ci.job.test_at else script
        before = re.sub(r"(?m)^[ \t]*#.*", "", before).replace("\\\n", " ")
        can_run = not step.condition and not is_unknown(before + step.folder)
        if not can_run and "GITHUB_ENV" in before:
            unknown.update(re.findall(r"(\w+)(?:=|<<)", before))
        yield step._replace(script=script), before, can_run


def list_switches(project: Project) -> List[str]:
    """Returns the variables that decide whether a test is skipped."""
    code = read_code(project)
    names = {name for text in code.texts for name in re.findall(r"""(?i)env\w*(?:\.\w+)?[(\[]\s*["'](\w+)""", text)}
    return sorted(name for name, use in find_uses(code, names).items() if use == SWITCH)


def find_steps(project: Project, ci: Ci, title: str, fixed: Set[str]) -> Steps:
    """`fixed` are the variables that no step can change."""
    def locate(text: str) -> str:
        return IN_WORKSPACE.sub("${{ env.GITHUB_WORKSPACE }}", text)

    def keep_known(env: Dict[str, str]) -> Dict[str, str]:
        return {name: locate(value) for name, value in keep_valid(project, env).items()
                if "${{" not in IN_ENV.sub("", locate(value)) and not NOT_FOR_STEPS.fullmatch(name)}

    checkout = os.path.relpath(find_checkout(project, ci.job), project.top)
    found = list(list_runnable(ci))
    last = found[-1][0]
    # Half of a .env is worse than the guesses that it would replace.
    is_partial = any(WRITES_DOTENV.search(text) and not can_run for _, text, can_run in found)
    chosen = [(step, text) for step, text, can_run in found
              if can_run and not (is_partial and WRITES_DOTENV.search(text)) and
              (step is last or WRITES.search(text))]
    if not any(WRITES.search(text) or EXPORTS.search(text) for _, text in chosen):
        return NO_STEPS
    if chosen[-1][0] is not last:  # Its variables still count.
        chosen.append((last._replace(script="", folder=""), ""))
    dotenv = [text for _, text in chosen if WRITES_DOTENV.search(text)]
    ignored = [*list_switches(project), *ci.job.differing, *ci.job.secrets]
    return Steps({
        "title": title, "checkout": checkout, "env": keep_known(ci.job.shared), "fixed": sorted(fixed),
        "steps": [{"script": locate(step.script), "folder": locate(step.folder), "env": keep_known(step.env)}
                  for step, _ in chosen],
        "test_command": cut_at_tests(last.script)[1],
        "ignored": "|".join([NOT_FROM_JOB.pattern, *map(re.escape, ignored)]),
    }, bool(dotenv) and not any(map(MAY_END.search, dotenv)))
