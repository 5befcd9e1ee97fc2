"""Gets the resolved settings of a project's tox environments.

ask.py calls answer() in a sandbox that has tox installed. The work is done in a child process by ask_tox_script.py,
which also documents the result.
"""
import json
import pkgutil
import sys
from typing import Any, Dict

from ask import ToolError, run_tool


def answer(arguments: Dict[str, Any]) -> Dict[str, Any]:
    """Runs the script. In `arguments`, "file" is tox's configuration file, and "name" is an environment, or "" for the
    default ones. Raises ToolError."""
    script = pkgutil.get_data(__name__, "ask_tox_script.py")
    assert script is not None
    output = run_tool([sys.executable, "-I", "-c", script.decode(), arguments["file"], arguments["name"]])
    try:
        return dict(json.loads(output))
    except (ValueError, TypeError, RecursionError) as error:
        raise ToolError("its answer cannot be read") from error
