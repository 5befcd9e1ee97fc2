"""Outcomes, time limits and error messages of notebook cells. Both the test process and the Jupyter kernel import this
module, so it needs neither IPython nor pytest.

The code of a cell has the file name "PATH, cell N", so every traceback names the cell and the line.
"""
from __future__ import annotations

import contextlib
import linecache
import os
import re
import signal
import traceback
from types import FrameType
from typing import Iterator, NamedTuple

REPEAT_S = 0.05  # Seconds between repeated interruptions, since a bare `except` in a loop may catch the first ones.
CELL = ", cell "
INTERRUPTED = "interrupted at the time limit"
# Matches the frame of our signal handler, ring(), in a traceback.
HANDLER_FRAME = re.compile(r'  File ".*_cells\.pyc?", line \d+, in ring\n(    .*\n)*')
MESSAGE_KEY = "testmesh"  # our key in the metadata of requests to a kernel, and the type of its messages to us


class TimeLimit(KeyboardInterrupt):
    """Raised in a cell that exceeds its time limit. Jupyter, too, interrupts a cell with a KeyboardInterrupt."""


class Outcome(NamedTuple):
    """The result of one cell."""
    error: str = ""           # the summary and traceback of its exception; "" if it raised none
    value: str | None = None  # the text of its last expression
    stderr: str = ""          # the beginning of its standard error, warnings included
    stdout: str = ""          # the beginning of its standard output


def register_source(name: str, source: str) -> None:
    """Lets tracebacks and `inspect` find the lines of code that has no file."""
    linecache.cache[name] = (len(source), None, [line + "\n" for line in source.split("\n")], name)


@contextlib.contextmanager
def time_limit(root: str) -> Iterator[None]:
    """Interrupts the block when SIGINT arrives, and then every REPEAT_S until the block ends.

    SIGINT interrupts any code, as in Jupyter. The repeats raise TimeLimit only while a doctest or code below `root` is
    on the stack.
    """
    def ring(number: int, frame: FrameType | None) -> None:
        if number == signal.SIGINT:
            before.setdefault(signal.SIGALRM, signal.signal(signal.SIGALRM, ring))
            signal.setitimer(signal.ITIMER_REAL, REPEAT_S, REPEAT_S)
        while frame:
            if number == signal.SIGINT or frame.f_code.co_filename.startswith((root + os.sep, "<doctest ")):
                raise TimeLimit(INTERRUPTED)
            frame = frame.f_back

    before = {signal.SIGINT: signal.signal(signal.SIGINT, ring)}
    try:
        yield
    finally:
        if signal.SIGALRM in before:
            signal.setitimer(signal.ITIMER_REAL, 0)
        for number, handler in before.items():
            signal.signal(number, handler)


def summarise_error(error: BaseException, root: str, default_place: str) -> str:
    """Returns one line such as "hw1.ipynb, cell 3, line 2: KeyError: 'a'". `default_place` is named if the traceback
    has no cell."""
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if CELL in frame.filename]
    if isinstance(error, SyntaxError) and CELL in (error.filename or ""):
        place, text = "%s, line %s" % (error.filename, error.lineno), error.msg
    else:
        place = "%s, line %s" % (frames[-1].filename, frames[-1].lineno) if frames else default_place
        try:
            text = str(error).strip() or (frames[-1].line or "" if frames else "")
        except Exception:  # the project's exception may fail to describe itself
            text = ""
    kind = type(error).__name__.replace("_IncompleteInputError", "SyntaxError")  # a private subclass since 3.13
    line = ": ".join(filter(None, (place, kind, text.split("\n")[0][:200])))
    return line.replace(root + os.sep, "")


def format_error(error: BaseException, root: str, default_place: str) -> str:
    """Returns the summary of an exception and its traceback, which starts at the first frame below `root`."""
    trace = error.__traceback__
    while trace and not trace.tb_frame.f_code.co_filename.startswith(root + os.sep):
        trace = trace.tb_next
    details = "".join(traceback.format_exception(type(error), error, trace))
    details = HANDLER_FRAME.sub("", details).replace(__name__ + ".", "")
    return "%s\n\n%s" % (summarise_error(error, root, default_place), details.replace(root + os.sep, ""))


def list_earlier_errors(errors: list[str]) -> str:
    """Returns a paragraph for the end of a failure message that lists the errors of earlier cells. They are often the
    real cause, especially a failed import."""
    lines = [error.partition("\n")[0] for error in errors]
    summaries = [line for line in lines[:-5] if "ModuleNotFoundError" in line][:1] + lines[-5:]
    return "\n\nOther cells that raised an exception:\n  " + "\n  ".join(summaries) if errors else ""
