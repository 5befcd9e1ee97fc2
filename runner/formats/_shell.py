"""Helpers for the formats whose tests are shell commands or programs: classroom, autograder and pairs.

At the upload, they find the packages that the commands would install, so that the node can install them beforehand. At
run time, they run the commands with stubs in place of pip, apt and sudo, and format the output for messages.
"""
from __future__ import annotations

import contextlib
import os
import posixpath
import re
import shlex
import signal
import subprocess
import sys
import tempfile
from typing import Callable, Iterator, Mapping, NamedTuple, Sequence

from . import Failure, Tree

OUTPUT_MAX = 16 << 20  # bytes of each stream
SHOWN_LINES, SHOWN_WIDTH, QUOTED_WIDTH = 20, 200, 60
SHOWN_END = 4096  # characters from the end of an output; as many as the feedback shows of a message

# Words that may precede the actual command.
PREFIXES = ("sudo", "env", "time", "exec", "if", "then", "else", "do", "!", "{")
PIP = re.compile(r"(?:pip[\d.]*|python[\d.]* -m pip|uv pip)(?: -\S+)* install (.*)")
# Options of pip that take the next word as their value.
PIP_VALUES = ("-i", "-f", "-c", "-t", "-e", "--index-url", "--extra-index-url", "--find-links", "--constraint",
              "--target", "--editable", "--timeout", "--trusted-host", "--upgrade-strategy", "--only-binary",
              "--no-binary")
# Options that choose what is installed or where, and that list_installs() does not follow.
PIP_SKIPPED = re.compile(r"-[efctr]|--(editable|find-links|constraint|target|requirement|group)")
REQUIREMENT = re.compile(r"(?!.*\.(whl|zip|gz|txt)$)[A-Za-z0-9][\w.-]*(\[[\w,. -]*\])?\s*([<>=!~;].*)?")
SYSTEM = re.compile(r"apt(?:-get)?(?: -\S+)* install (.*)")

# Stubs for installers, by file name. The node has installed the packages already, and a job has neither a network nor
# root.
NO_OP_SCRIPT = "#!/bin/sh\nexit 0\n"
PIP_SCRIPT = '#!/bin/sh\nexec python -m pip "$@"\n'
STUBS = {
    "pip": PIP_SCRIPT, "pip3": PIP_SCRIPT, "apt": NO_OP_SCRIPT, "apt-get": NO_OP_SCRIPT,
    "sudo": '#!/bin/sh\nwhile [ "${1#-}" != "$1" ]; do shift; done\nexec env "$@"\n',
    "pipx": '#!/bin/sh\n[ "$1" = run ] || exit 0\nshift\nexec "$@"\n',
    "modules/pip.py": "import sys\nif 'install' not in sys.argv:\n    print('pip is off', file=sys.stderr)\n",
    # A folder that `python -m venv` makes uses the environment of the tests.
    "modules/venv.py": "import os, sys\nfolder = [word for word in sys.argv if word[0] != '-'][-1]\n"
                      "tools = os.path.dirname(os.path.dirname(__file__))\n"
                      "if not os.path.lexists(folder):\n    os.mkdir(folder)\n    os.symlink(tools, folder + '/bin')\n",
    "pytest": "#!/bin/sh\nexec python -c 'import sys; sys.path[:] = filter(None, sys.path); import pytest; "
              "sys.exit(pytest.main())' \"$@\"\n",
    "activate": "",
}


def read_flag(tree: Tree, key: str) -> bool | None:
    """Returns a yes/no option of testmesh.ini, or None if it is not set. Raises Refusal for any other value."""
    word = tree.options.get(key, "").lower()
    if key in tree.options and word not in ("yes", "true", "on", "1", "no", "false", "off", "0"):
        tree.refuse(key, "must be yes or no")
    return word in ("yes", "true", "on", "1") if word else None


# Analysing commands

def split_commands(script: str) -> Iterator[list[str]]:
    """Yields the words of each simple command, without sudo, variables and redirections. Skips lines that it cannot
    split."""
    for line in script.replace("\\\n", " ").split("\n"):
        lexer = shlex.shlex(line, posix=True, punctuation_chars=True)
        lexer.whitespace_split = True
        try:
            tokens = list(lexer)
        except ValueError:
            continue
        words: list[str] = []
        is_redirected = False
        for token in tokens + [";"]:
            if token and not token.strip(";&|()"):
                if words:
                    yield words
                words, is_redirected = [], False
            elif token and not token.strip("<>&"):
                words = words[:-1] if words and words[-1].isdigit() and not is_redirected else words
                is_redirected = True
            elif not is_redirected and (words or not (token in PREFIXES or re.match(r"-|\w+=", token))):
                words.append(token)


def list_commands(tree: Tree, scripts: Sequence[str], base: str = "") -> list[list[str]]:
    """Returns the commands of `scripts`, and those of the shell scripts below `base` that they call."""
    commands = [words for script in scripts for words in split_commands(script)]
    unread = {path for path in tree.paths if path.endswith(".sh")}
    for words in commands:  # The loop appends the commands of called scripts.
        for path in (posixpath.normpath(base + word) for word in words[:2]):
            if path in unread:
                unread.remove(path)
                commands += split_commands(tree.text(path))
    return commands


class Installs(NamedTuple):
    packages: list[str]  # requirement lines
    files: list[str]     # the arguments of `pip install -r`
    skipped: list[str]   # things that the node does not install: system packages, folders, URLs and the like

    def add(self, line: str) -> None:
        if line not in ("", "pip", "pytest") and not line.startswith("#"):  # every environment has pytest
            (self.packages if REQUIREMENT.fullmatch(line) else self.skipped).append(line)


def list_installs(commands: Sequence[Sequence[str]]) -> Installs:
    """Returns the things that the calls of pip, pipx and apt among `commands` would install."""
    found = Installs([], [], [])
    for words in commands:
        line = " ".join([posixpath.basename(words[0]), *words[1:]])
        pip, system = PIP.fullmatch(line), SYSTEM.fullmatch(line)
        if system:
            found.skipped.extend(word for word in system.group(1).split()
                                 if not re.match(r"-|python3?(-pip|-venv)?$", word))
        elif words[0] == "pipx" and len(words) > 2 and words[1] in ("run", "install"):
            found.add(words[2])
        elif pip:
            arguments = words[list(words).index("install"):]
            for before, word in zip(arguments, arguments[1:]):
                if before in ("-r", "--requirement"):
                    found.files.append(posixpath.normpath(word))
                elif before in PIP_VALUES:
                    found.skipped.extend([before + " " + word] if PIP_SKIPPED.match(before) else [])
                elif word[:1] != "-" or (PIP_SKIPPED.match(word) and word not in (*PIP_VALUES, "-r", "--requirement")):
                    found.add(word)
    return found


# Running

class Result(NamedTuple):
    code: int  # the exit code, or the negated number of a signal
    out: str
    err: str

    def describe_exit(self) -> str:
        return "exits with %d" % self.code if self.code >= 0 else "is ended by signal %d" % -self.code


def make_environment(root: str) -> dict[str, str]:
    """Writes the stubs to a temporary folder, and returns environment variables that use them and this `python`.

    The project at `root` is removed from PYTHONPATH, where its modules would replace those of a tool such as pytest.
    """
    tools = tempfile.mkdtemp(prefix="tools-")
    python = '#!/bin/sh\nexec %s "$@"\n' % shlex.quote(sys.executable)
    os.mkdir(os.path.join(tools, "modules"))
    for name, text in {**STUBS, "python": python, "python3": python}.items():
        with open(os.open(os.path.join(tools, name), os.O_WRONLY | os.O_CREAT, 0o755), "w", encoding="utf-8") as file:
            file.write(text)
    paths = [path for path in os.environ.get("PYTHONPATH", "").split(os.pathsep)
             if path and not (path + "/").startswith(root + "/")]
    env = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
    return dict(env, PATH=tools + os.pathsep + env.get("PATH", os.defpath),
                PYTHONPATH=os.pathsep.join([os.path.join(tools, "modules"), *paths]))


def run(arguments: Sequence[str], folder: str, text: str = "", env: Mapping[str, str] | None = None,
        poll: Callable[[], None] = lambda: None) -> Result:
    """Runs a program with `text` as its input, and calls `poll` every 50 ms. Raises Failure if it prints too much.

    The node enforces the time limit. The streams are files, so a server that the program leaves behind neither blocks
    the test nor dies.
    """
    with tempfile.TemporaryFile() as stdin, tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as err:
        stdin.write(text.encode("utf-8", "replace"))
        stdin.seek(0)
        process = subprocess.Popen(arguments, cwd=folder, env=env, stdin=stdin, stdout=out, stderr=err,
                                   start_new_session=True)
        while process.returncode is None:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(0.05)
            poll()
            if max(os.fstat(file.fileno()).st_size for file in (out, err)) > OUTPUT_MAX:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
                process.wait()
                raise Failure("the program prints more than %d MiB" % (OUTPUT_MAX >> 20))
        return Result(process.returncode, *(os.pread(file.fileno(), OUTPUT_MAX, 0).decode("utf-8", "replace")
                                            for file in (out, err)))


# Messages

def strip_colours(text: str) -> str:
    """Removes the ANSI escape sequences for colours."""
    return re.sub(r"\x1b\[[\d;]*m", "", text)


def format_section(title: str, text: str, is_end: bool = False) -> str:
    """Returns a titled, indented section of a message with the first lines of `text`, or with `is_end` its last
    SHOWN_END characters. Returns "" for an empty text."""
    text = strip_colours(text).rstrip()
    if is_end:
        lines = ["(%d more characters)" % (len(text) - SHOWN_END)] if len(text) > SHOWN_END else []
        lines += text[-SHOWN_END:].splitlines()
    else:
        all_lines = text.splitlines()
        lines = [line[:SHOWN_WIDTH] + ("..." if len(line) > SHOWN_WIDTH else "") for line in all_lines[:SHOWN_LINES]]
        if len(all_lines) > SHOWN_LINES:
            lines.append("(%d more lines)" % (len(all_lines) - SHOWN_LINES))
    return "\n    ".join(["\n%s:" % title, *lines]) if lines else ""


def describe_crash(subject: str, result: Result) -> str:
    """Returns one line that says how the program `subject` ended, with the last line of its output."""
    last = strip_colours(result.err.strip() or result.out.strip()).rpartition("\n")[2].strip(" =")
    return "%s %s%s" % (subject, result.describe_exit(), ": " + last[:SHOWN_WIDTH] if last else "")


def quote(text: str, start: int = 0) -> str:
    """Returns up to QUOTED_WIDTH characters from `start` on, in quotes and on one line."""
    end = start + QUOTED_WIDTH
    return ("..." if start > 0 else "") + repr(text[start:end]) + ("..." if len(text) > end else "")


def describe_difference(number: int, expected: str | None, actual: str | None) -> str:
    """Describes a mismatch in output line `number`, counted from 1. None stands for the end of the output."""
    start = max(len(os.path.commonprefix([expected or "", actual or ""])) - QUOTED_WIDTH // 2, 0)
    want, got = ("the end of the output" if line is None else quote(line, start) for line in (expected, actual))
    return "line %d: expected %s, got %s" % (number, want, got)


def describe_input(text: str) -> str:
    """Returns a prefix that quotes the input, for a message's first line, which is all that the feedback shows."""
    return "input %s: " % quote(text.rstrip("\r\n")) if text else ""


def abbreviate_list(names: Sequence[str]) -> str:
    return ", ".join(names[:5]) + (" and %d more" % (len(names) - 5) if len(names) > 5 else "")
