"""Runs the text of a program as `python FILE ARGUMENTS` would, in a process that was forked for it."""
from __future__ import annotations

import os
import sys
import types


def run(script: types.ModuleType, code: types.CodeType, source: bytes, arguments: list[str], error_status: int) -> None:
    """Does not return: the process ends as the program's own would; with `raised` after an exception. `script` is
    script.py, whose programs come one by one."""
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
    """Those of this process read from where the server's were."""
    sys.stdin = open(0, encoding="utf-8", errors="surrogateescape", closefd=False)
    sys.stdout = open(1, "w", encoding="utf-8", errors="surrogateescape", closefd=False)
    sys.stderr = open(2, "w", 1, encoding="utf-8", errors="backslashreplace", closefd=False)
    vars(sys).update(__stdin__=sys.stdin, __stdout__=sys.stdout, __stderr__=sys.stderr)


def print_traceback(name: str, source: bytes) -> None:
    """The traceback, from the program's first line on."""
    import linecache

    text = source.decode("utf-8", "replace")
    linecache.cache[name] = (len(source), None, text.splitlines(True), name)
    error = sys.exc_info()[1]
    assert error and error.__traceback__
    error.__traceback__ = error.__traceback__.tb_next
    sys.excepthook(type(error), error, error.__traceback__)


def finalise(status: int) -> int:
    """What an interpreter does before it ends: waits for threads, calls atexit's functions, flushes."""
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
