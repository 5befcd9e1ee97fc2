"""Asks tox for the settings of a project's environments (see ask.py). ask_tox_script.py has the form of the answer."""
import json
import pkgutil
import sys
from typing import Any, Dict

from ask import ToolError, run_tool


def answer(arguments: Dict[str, Any]) -> Dict[str, Any]:
    """`arguments` has the "file" with the settings, and the "name" of an environment or ""."""
    script = pkgutil.get_data(__name__, "ask_tox_script.py")
    assert script is not None
    output = run_tool([sys.executable, "-I", "-c", script.decode(), arguments["file"], arguments["name"]])
    try:
        return dict(json.loads(output))
    except (ValueError, TypeError, RecursionError) as error:
        raise ToolError("its answer cannot be read") from error
