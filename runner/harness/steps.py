"""Runs the steps of a workflow's test job that runner/describe/describe_steps.py has chosen, for commands.py.

Only commands that write files and variables run. bash's DEBUG trap passes over the others, such as installers and
linters. That keeps a step from doing harm by accident, and is no protection: the sandbox is.
"""
from __future__ import annotations

import contextlib
import os
import re
import signal
import subprocess
import tempfile
import textwrap
from typing import Any

import describe_places as places

from . import payload

STEP_SECONDS = 60
VALUE_MAX = 8192  # characters; these two as in runner/describe
NAMES_MAX = 300
IN_ENV = re.compile(r"\$\{\{ *env\.(\w+) *\}\}")
ASSIGNMENT = re.compile(r"(?m)^(\w+)(?:=(.*)|<<(.+)\n((?s:.*?))\n?^\3$)")  # in $GITHUB_ENV
OF_SHELL = re.compile(r"_|PWD|OLDPWD|SHLVL|BASH\w*|_tm_\w+")

# $1 is a folder with the file `script`, and $2 has the words of the test command, if this is the step of the tests.
# A trap that returns 1 makes bash pass over the command. Only a pipe or a substitution opens pipes, since the step's
# own streams are files.
PRELUDE = r"""
_tm_folder=$1 _tm_tests=$2
set --
_tm_word='("(\\.|[^"\\])*"|'"'[^']*'"'|\$\(([^()]|\([^()]*\))*\)+|\([^()]*\)|`[^`]*`|\$\{[^}]*\}|\\.|[^ "(`\\'"'"'])*'
_tm_prefix="^(env )?(([A-Za-z_][A-Za-z0-9_]*\\+?=$_tm_word( |\$))*)"
_tm_runs='^($|[0-9]?[<>]|\(\(|(\[\[?|test|true|false|:|for|case|break|continue|exit|return|read|local|declare|unset'
_tm_runs+='|cd|pwd|export|set|source|\.|echo|printf|cat|tee|cp|ln|mkdir|touch|chmod|sed|grep|dirname|openssl)( |$)'
_tm_runs+='|mv .*\.env[^ /]*$)'
_tm_activates='^(source|\.) .*(activate|venv|VENV|HOME|~/)'
_tm_manages='^((poetry|pipenv|pdm|uv|hatch) run (-[^ ]+ )*)?([[:alnum:]_./-]*python[0-9.]* (-[^ ]+ )*)?'
_tm_manages+='[^ ]*manage\.py [a-z]'
_tm_checks='manage\.py (check|migrate|runserver[a-z_]*|test)( |$)| --(check|dry-run)( |$)'
_tm_no_test=' (install|add) | --version'

_tm_manage() {
    while [[ $1 != *manage.py ]]; do shift; done
    command python "$@"
}

_tm_decide() {
    [[ ${FUNCNAME[1]-} == _tm_manage || $1 == _tm_* ]] && return 0
    [[ $1 =~ $_tm_prefix ]]
    local _tm_set=${BASH_REMATCH[2]-} _tm_rest=${1:${#BASH_REMATCH[0]}} _tm_each
    if [[ $_tm_rest =~ $_tm_manages && ! $_tm_rest =~ $_tm_checks ]]; then
        _tm_each=${_tm_rest%% *}
        [[ $_tm_each == *[\$\"\']* ]] || eval "function $_tm_each { _tm_manage $_tm_each \"\$@\"; }"
    elif [[ ! $_tm_rest =~ $_tm_runs || $_tm_rest =~ $_tm_activates ]]; then
        if [[ $_tm_tests && $_tm_rest == *"$_tm_tests"* && ! $_tm_rest =~ $_tm_no_test ]]; then
            [[ ! $_tm_set || $_tm_set =~ \$\(|\`|\$\{\{ ]] || eval "export $_tm_set"
            /usr/bin/env -0 >"$_tm_folder/exported"
            kill -USR1 0
        fi
        for _tm_each in 0 1 3 4 5 6; do
            [[ -p /proc/self/fd/$_tm_each ]] && kill -USR1 0
        done
        return 1
    fi
    [[ -p /proc/self/fd/1 ]] || printf %s "$1" >"$_tm_folder/command"
}

shopt -s extdebug
set -e +E
trap '_tm_decide "$BASH_COMMAND" && :' DEBUG
source "$_tm_folder/script"
"""


def read_text(path: str) -> str:
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            return file.read(VALUE_MAX * NAMES_MAX)
    except OSError:
        return ""


def shorten(text: str) -> str:
    """Cuts between words, since the node could not mask a part of a secret."""
    return textwrap.shorten(text, 200, placeholder=" …", break_on_hyphens=False, break_long_words=False)


def run_step(script: str, folder: str, env: dict[str, str], test_command: str) -> tuple[str, dict[str, str]]:
    """Returns how the step failed, or "", and the variables that its test command gets."""
    with tempfile.TemporaryDirectory() as scratch, open(scratch + "/output", "ab") as output:
        with open(scratch + "/script", "w", encoding="utf-8", errors="replace") as file:
            file.write(script + "\n")
        try:
            shell = subprocess.Popen(["bash", "-c", PRELUDE, "bash", scratch, test_command], cwd=folder, env=env,
                                     stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
        except (OSError, ValueError) as error:
            return "`%s` did not start: %s" % (shorten(script), shorten(str(error))), {}
        try:
            status = shell.wait(STEP_SECONDS)
            how = "" if status in (0, -signal.SIGUSR1) else "ended with status %d" % status
        except subprocess.TimeoutExpired:
            how = "took more than %d seconds" % STEP_SECONDS
        with contextlib.suppress(OSError):
            os.killpg(shell.pid, signal.SIGKILL)
        shell.wait()
        command = read_text(scratch + "/command").partition("\n")[0]
        lines = read_text(output.name).replace(scratch + "/script: ", "").splitlines()
        said = next((line for line in reversed(lines) if line.strip() and not line.startswith("+")), "")  # `set -x`
        exported = dict(row.partition("=")[::2] for row in read_text(scratch + "/exported").split("\0") if row)
    return how and "`%s` %s%s%s" % (shorten(command), how, ": " * bool(said), shorten(said)), exported


def run(root: str, settings: dict[str, Any]) -> dict[str, Any]:
    """Returns {"env": the variables for the tests, "note": on the first failed step, or ""}."""
    def expand(text: str) -> str:
        return IN_ENV.sub(lambda name: env.get(name[1], ""), text)

    task, failures = settings["steps"], []
    checkout = os.path.normpath(os.path.join(root, task["checkout"]))
    fixed = {name: os.environ[name] for name in task["fixed"] if name in os.environ}
    handed: dict[str, str] = {}
    with tempfile.TemporaryDirectory() as temp:
        base = {**os.environ, "CI": "true", "GITHUB_ACTIONS": "true", "GITHUB_WORKSPACE": checkout,
                "RUNNER_OS": "Linux", "RUNNER_TEMP": temp}
        for number, step in enumerate(task["steps"], 1):
            files = {"GITHUB_" + name: "%s/.%s-%d" % (temp, name, number)
                     for name in ("ENV", "OUTPUT", "PATH", "STEP_SUMMARY")}
            env = {**base, **files}
            for level in task["env"], handed, step["env"], fixed:
                env.update({name: expand(value) for name, value in level.items()})
            is_last = number == len(task["steps"])
            failure, exported = run_step(expand(step["script"]), os.path.join(checkout, expand(step["folder"])), env,
                                         task["test_command"] if is_last else "")
            failures += [failure] * bool(failure)
            if not is_last:
                handed.update((row[1], row[2] if row[3] is None else row[4])
                              for row in ASSIGNMENT.finditer(read_text(files["GITHUB_ENV"])) if row[1] != "PATH")
    found = {name: value for name, value in handed.items() if name not in step["env"]}
    found.update((name, value) for name, value in exported.items() if env.get(name) != value)
    folder = exported.get("PWD") or os.path.join(checkout, expand(step["folder"]))
    return {"env": keep_for_tests(root, folder, found, task, temp),
            "note": "a step of %s failed: %s" % (task["title"], failures[0]) if failures else ""}


def keep_for_tests(root: str, folder: str, found: dict[str, str], task: dict[str, Any], temp: str) -> dict[str, str]:
    """Returns the variables that the tests may get, with paths that hold in any copy of the project. `folder` is that
    of the tests, and `temp` no longer exists."""
    top = places.find_repository_top(root)
    kept = {name: value for name, value in found.items() if not re.fullmatch(task["ignored"], name) and
            not OF_SHELL.fullmatch(name) and temp not in value and "\0" not in value and len(value) <= VALUE_MAX}
    if "PYTHONPATH" in found:
        paths = (os.path.normpath(os.path.join(folder, path)) for path in found["PYTHONPATH"].split(":") if path)
        kept["PYTHONPATH"] = ":".join(dict.fromkeys(
            path for path in paths if places.is_within(path, top) and "/.testmesh/" not in path))
    anchor = os.path.join(payload.TOP, os.path.relpath(top, root)) if top != root else payload.TOP
    return {name: value.replace(root, payload.TOP).replace(top, anchor)
            for name, value in list(kept.items())[:NAMES_MAX] if name not in task["fixed"]}
