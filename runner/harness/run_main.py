"""Runs a compiled Python program as `python FILE ARGUMENTS` would, in a process that was forked for it.

rounds.py uses it for the many short runs of a stress test, which then need no new interpreter.
"""
from __future__ import annotations

import os
import sys
import types

from . import script


def run(code: types.CodeType, source: bytes, arguments: list[str], error_status: int) -> None:
    """Runs `code` and exits with its status, or with `error_status` after an uncaught exception. `source` is its text,
    for tracebacks."""
    name = code.co_filename
    open_streams()
    main = script.pose_as_main(name, [name] + arguments)
    status = 0
    try:
        exec(code, main.__dict__)
    except SystemExit as exit_request:
        sys.stdout.flush()
        status = script.status_of(exit_request.code)
    except BaseException:
        status = error_status
        print_traceback(name, source)
    os._exit(finalise(status))


def open_streams() -> None:
    """Opens the standard streams again, because the inherited objects were made for the server's files."""
    sys.stdin = open(0, encoding="utf-8", errors="surrogateescape", closefd=False)
    sys.stdout = open(1, "w", encoding="utf-8", errors="surrogateescape", closefd=False)
    sys.stderr = open(2, "w", 1, encoding="utf-8", errors="backslashreplace", closefd=False)
    vars(sys).update(__stdin__=sys.stdin, __stdout__=sys.stdout, __stderr__=sys.stderr)


def print_traceback(name: str, source: bytes) -> None:
    """Prints the current exception, without this module's frame."""
    import linecache

    text = source.decode("utf-8", "replace")
    linecache.cache[name] = (len(source), None, text.splitlines(True), name)
    error = sys.exc_info()[1]
    assert error and error.__traceback__
    error.__traceback__ = error.__traceback__.tb_next
    sys.excepthook(type(error), error, error.__traceback__)


def finalise(status: int) -> int:
    """Waits for threads, calls atexit's functions and flushes, as Python does at its exit. Returns the final status."""
    import atexit

    if "threading" in sys.modules:
        sys.modules["threading"]._shutdown()
    atexit._run_exitfuncs()
    try:
        sys.stdout.flush()
    except (OSError, ValueError) as error:
        print("Exception ignored on flushing sys.stdout:", repr(error), file=sys.stderr)
        status = status or 120
    try:
        sys.stderr.flush()
    except (OSError, ValueError):
        pass
    return status
