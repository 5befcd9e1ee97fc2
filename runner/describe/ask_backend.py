"""Gets a project's metadata from its build backend (PEP 517).

ask.py calls answer() in a sandbox when the project computes its version, requirements or entry points. The answer has
one of these forms:

    {"requires": [str]}                                 the backend needs these packages, too
    {"files": {"METADATA": str, "entry_points.txt": str},
     "is_version_made_up": bool}                        the backend would take the version from git
"""
import inspect
import json
import os
import sys
from typing import Any, Dict

import ask_backend_hooks
from ask import ToolError, ToolKilled, run_tool


def call_hooks(arguments: Dict[str, Any]) -> Dict[str, Any]:
    """Runs ask_backend_hooks.py in a child process, and returns the JSON that it prints. Raises ToolError."""
    source = inspect.getsource(ask_backend_hooks)
    output = run_tool([sys.executable, "-Iu", "-c", source, arguments["backend"], *arguments["path"]])
    try:
        return dict(json.loads(output))
    except (ValueError, TypeError):
        raise ToolError("it ended without an answer") from None


def answer(arguments: Dict[str, Any]) -> Dict[str, Any]:
    """Queries the backend. `arguments` has its name and path, and the "tag" and "version" of a tagged commit.

    Without a tag, the first attempt supplies no version, because the project may have a fallback of its own. If that
    attempt fails, a second one supplies a placeholder version.
    """
    if "tag" in arguments:
        ask_backend_hooks.name_version(os.getcwd(), arguments["version"], arguments["tag"])
        return call_hooks(arguments)
    try:
        return call_hooks(arguments)
    except ToolKilled:
        raise
    except ToolError:
        ask_backend_hooks.name_version(os.getcwd())
        return dict(call_hooks(arguments), is_version_made_up=True)
