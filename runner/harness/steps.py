"""Runs the steps of a workflow's test job as runner/describe/describe_steps.py has rewritten them, for commands.py."""
from __future__ import annotations

import contextlib
import os
import re
import shutil
import signal
import subprocess
import tempfile
import textwrap
from typing import Any

import describe_places as places
from describe_dotenv import NAMES_MAX, VALUE_MAX, parse_dotenv

from . import payload

STEP_SECONDS = 60
IN_ENV = re.compile(r"\$\{\{ *env\.(\w+) *\}\}")
ASSIGNMENT = re.compile(r"(?m)^(\w+)(?:=(.*)|<<(.+)\n((?s:.*?))\n?^\3$)")  # in $GITHUB_ENV
OF_SHELL = re.compile(r"_|PWD|OLDPWD|SHLVL|BASH\w*|_tm_\w*")

# $1 is a folder with the file `script`, and $2 is the step's folder. A failed command does not end the step. A folder
# that a passed-over command would have made is lent to `cd`, so that later commands write nothing in the wrong place.
PRELUDE = r"""
_tm_folder=$1
set() { builtin set "$@"; builtin set +eu; }
_tm_leave() { builtin cd "$(mktemp -dp "$_tm_folder")"; }
cd() {
    local _tm_top=${@: -1}
    builtin cd "$@" 2>/dev/null && return
    while [[ ! -e $(dirname -- "$_tm_top") ]]; do _tm_top=$(dirname -- "$_tm_top"); done
    [[ ! -e $_tm_top ]] && mkdir -p -- "${@: -1}" && realpath -z -- "$_tm_top" >>"$_tm_folder/lent" &&
        builtin cd "$@" || _tm_leave
}
pushd() { _tm_stack+=("$PWD"); cd "$@"; }
popd() { cd "${_tm_stack[-1]}" && unset '_tm_stack[-1]'; }
_tm_tests() { [[ -e $_tm_folder/exported ]] || (export -- "$@" _tm_=; /usr/bin/env -0 >"$_tm_folder/exported") || :; }
_tm_fail() {
    [[ -e $_tm_folder/command ]] && return
    printf '%s %s' "$1" "$2" >"$_tm_folder/command"
    cp "$_tm_folder/output" "$_tm_folder/said"
}
cd "$2"
set --
trap '_tm_fail $? "$BASH_COMMAND"' ERR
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


def run_step(script: str, checkout: str, folder: str, env: dict[str, str]) -> tuple[str, dict[str, str]]:
    """Returns how its first command failed, or "", and the variables that a test command in it gets."""
    with tempfile.TemporaryDirectory() as scratch, open(scratch + "/output", "ab") as output:
        with open(scratch + "/script", "w", encoding="utf-8", errors="replace") as file:
            file.write(script + "\n:\n")  # A last test that is false is no failure.
        try:
            shell = subprocess.Popen(["bash", "-c", PRELUDE, "bash", scratch, folder or "."], cwd=checkout, env=env,
                                     stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
        except (OSError, ValueError) as error:
            return "bash did not start: " + shorten(str(error)), {}
        failure = ""
        try:
            shell.wait(STEP_SECONDS)
        except subprocess.TimeoutExpired:
            failure = "it took more than %d seconds" % STEP_SECONDS
        with contextlib.suppress(OSError):
            os.killpg(shell.pid, signal.SIGKILL)
        shell.wait()
        for path in filter(None, read_text(scratch + "/lent").split("\0")):
            shutil.rmtree(path, ignore_errors=True)
        status, _, command = read_text(scratch + "/command").partition("\n")[0].partition(" ")
        lines = read_text(scratch + "/said").replace(scratch + "/script: ", "").splitlines()
        said = next((line for line in reversed(lines) if line.strip() and not line.startswith("+")), "")  # `set -x`
        if command:
            failure = "`%s` ended with status %s%s%s" % (shorten(command), status, ": " * bool(said), shorten(said))
        return failure, dict(row.partition("=")[::2] for row in read_text(scratch + "/exported").split("\0") if row)


def run(root: str, settings: dict[str, Any]) -> dict[str, Any]:
    """Returns {"env": the variables for the tests, "note": on the first failed step, or ""}."""
    def expand(text: str) -> str:
        return IN_ENV.sub(lambda name: env.get(name[1], ""), text)

    task, failures = settings["steps"], []
    checkout = folder = os.path.normpath(os.path.join(root, task["checkout"]))
    fixed = {name: os.environ[name] for name in task["fixed"] if name in os.environ}
    handed: dict[str, str] = {}
    of_tests: dict[str, str] = {}
    found = handed
    with tempfile.TemporaryDirectory() as temp:
        base = {**os.environ, "CI": "true", "GITHUB_ACTIONS": "true", "GITHUB_WORKSPACE": checkout,
                "RUNNER_OS": "Linux"}
        for number, step in enumerate(task["steps"], 1):
            files = {"GITHUB_" + name: "%s/.%s-%d" % (temp, name, number)
                     for name in ("ENV", "OUTPUT", "PATH", "STEP_SUMMARY")}
            env = {**base, **files}
            for level in task["env"], handed, step["env"], fixed:
                env.update({name: expand(value) for name, value in level.items()})
            failure, exported = run_step(expand(step["script"]), checkout, expand(step["folder"]), env)
            failures += [failure] * bool(failure)
            if exported and not of_tests:
                of_tests, folder = exported, exported.get("PWD", checkout)
                found = {name: value for name, value in handed.items() if name not in step["env"]}
                found.update((name, value) for name, value in exported.items() if env.get(name) != value)
            rows = ASSIGNMENT.finditer(read_text(files["GITHUB_ENV"]))
            values = {row[1]: row[2] if row[3] is None else row[4] for row in rows if row[1] != "PATH"}
            handed.update((name, value) for name, value in values.items() if value or not failure)
    for path in task["loaded"]:
        loaded = parse_dotenv(read_text(os.path.join(checkout, path)))
        found = {**{name: value for name, value in loaded.items() if name not in of_tests}, **found}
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
