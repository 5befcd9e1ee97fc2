"""Runs one of a project's own tools (tox, uv or the build backend) on behalf of describe.py.

describe.py never runs project code, so it lists the facts that it needs from a tool as questions. The harness calls
answer_question() for each, in a sandboxed job that has the tool's packages and no network.

Each tool has a module ask_<tool>.py with a function `answer(arguments) -> dict`. That function starts in the project's
folder and may change its files. It must start the tool with run_tool(), so that the project's code stays out of this
process.
"""
import importlib
import json
import os
import re
import subprocess
import tempfile
from typing import Any, Dict, Optional, Sequence

REASON_MAX = 300


class ToolError(Exception):
    """The tool has failed. The argument says why, in one line for the user."""


class ToolKilled(ToolError):
    """A signal has ended the tool, so another attempt may succeed."""


def run_tool(command: Sequence[str], env: Optional[Dict[str, str]] = None) -> str:
    """Returns the standard output of a command. `env` has additional variables. Raises ToolError."""
    # A pipe would stay open for as long as any process lives that the tool leaves behind.
    with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as errors:
        status = subprocess.call(command, env={**os.environ, **(env or {})}, stdin=subprocess.DEVNULL, stdout=out,
                                 stderr=errors)
        out.seek(0)
        errors.seek(0)
        output, error_output = (file.read().decode("utf-8", "replace") for file in (out, errors))
    if status < 0:
        raise ToolKilled("it was ended by signal %d" % -status)
    if status > 0:
        raise ToolError(find_reason(error_output) or find_reason(output) or "it ended with exit code %d" % status)
    return output


def find_reason(output: str) -> str:
    """Returns a one-line reason for a failure: the output from the last line that starts like an error message, or else
    the last line."""
    lines = output.strip().replace(os.getcwd() + "/", "").splitlines()
    starts = [at for at, line in enumerate(lines) if re.match(r"(?i)[\w.]*(error|exception)\b", line)]
    return " ".join(" ".join(lines[starts[-1] if starts else -1:]).split())[:REASON_MAX]


def answer_question(root: str, text: str, uv: str = "uv") -> Dict[str, Any]:
    """Answers the question in the JSON `text` for the upload in `root`. `uv` is the path of the uv program.

    A failure is returned as {"error": str}. If a retry may succeed, the answer also has "is_transient", and the node
    does not cache it.
    """
    question = json.loads(text)
    tool = importlib.import_module("ask_" + question["tool"])
    os.environ["UV"] = uv
    os.chdir(os.path.join(root, question["folder"]))
    try:
        return dict(tool.answer(question["arguments"]))
    except (ToolKilled, OSError, MemoryError) as error:
        return {"error": str(error) or "it ran out of memory", "is_transient": True}
    except ToolError as error:
        return {"error": str(error)}
