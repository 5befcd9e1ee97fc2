"""Recognises a failure of the harness, testmesh's own code around pytest, so that the project is not blamed for it.

A typical cause is a new pytest that has renamed a private method. Only a failure before any code of the project has run
counts: afterwards, that code may have caused it.
"""
import os
import re
import sys
from typing import Any, Dict, Set

from . import cause, records

HARNESS = os.path.dirname(__file__)
# A changed interface raises these. The project's files and the limits cause others, such as OSError or SyntaxError.
INTERFACE_ERRORS = (AttributeError, TypeError, LookupError, NameError, ImportError)

root = ""  # the project's folder with a final slash; empty in a job without pytest
given: Set[str] = set()  # the paths of the instructor's files


def watch(job: Dict[str, Any], folder: str) -> None:
    global root
    root = folder + os.sep
    if job["given"]:  # the paths lack the folder until the job has begun
        folder = "" if "sent" in job else job["given"]["folder"]
        given.update(os.path.join(root, folder, path) for path in job["given"]["files"])


def end_if_ours(stream: Any, error: BaseException) -> None:
    """Reports a failure of the harness and ends the process. Returns for any other error."""
    try:
        error = cause.unwrap(error)
        if not root or not is_harness_error(error) or has_project_run(error):
            return
        text = "testmesh failed with pytest %s before any code of the project ran: %s: %s" % (
            getattr(sys.modules.get("pytest"), "__version__", "?"), type(error).__name__, error)
    except Exception:  # The project's exceptions and modules may have any attributes.
        return
    stream.send(records.MISMATCH, records.cut(text, records.MESSAGE_MAX))
    stream.flush()
    os._exit(3)


def is_harness_error(error: BaseException) -> bool:
    if type(error).__name__ == "PluginValidationError":  # A hook has another name or other parameters.
        return type(vars(error)["plugin"]).__module__.startswith(("testmesh_harness.", "testmesh_formats"))
    call = re.match(r"(?:\S+\.)?(\w*[a-z])\(\) (takes|got|missing) ", str(error))
    # If a function of the harness is called with wrong arguments, the traceback ends in its caller.
    if isinstance(error, TypeError) and call and harness_defines(call[1]):
        return True
    path, _ = list(cause.walk_frames(error.__traceback__))[-1]
    return os.path.dirname(path) == HARNESS and (isinstance(error, INTERFACE_ERRORS)
                                                 or "values to unpack" in str(error))


def harness_defines(function: str) -> bool:
    for name in os.listdir(HARNESS):
        if name.endswith(".py"):
            with open(os.path.join(HARNESS, name), encoding="utf-8") as file:
                if "def %s(" % function in file.read():
                    return True
    return False


def has_project_run(error: BaseException) -> bool:
    """Whether code of the project has run. A module whose import failed is not in sys.modules, only in the
    tracebacks."""
    loaded = {str(getattr(module, "__dict__", {}).get("__file__")) for module in list(sys.modules.values())} - given
    running = {path for each in cause.chain(error) for path, _ in cause.walk_frames(each.__traceback__)}
    return any(path.startswith(root) for path in loaded | running)
