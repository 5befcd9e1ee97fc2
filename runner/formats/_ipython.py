"""Runs the cells of a notebook in this process, with IPython and without a kernel.

The code of a cell has the file name "PATH, cell N", so every traceback names the cell and the line.
"""
from __future__ import annotations

import contextlib
import linecache
import os
import signal
import subprocess
import sys
import traceback
import warnings
from types import FrameType, ModuleType
from typing import Any, Iterator, NamedTuple, TextIO

from IPython.core.compilerop import CachingCompiler
from IPython.core.displayhook import DisplayHook
from IPython.core.displaypub import DisplayPublisher
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

from . import Job

AGAIN_S = 0.05  # a bare `except` in a loop catches the first interruptions
CELL = ", cell "
STDERR_KEPT = 2000


class TimeLimit(KeyboardInterrupt):
    """Jupyter, too, interrupts a cell with a KeyboardInterrupt."""


class Outcome(NamedTuple):
    """Of one cell."""
    error: BaseException | None
    value: str | None  # the text of its last expression
    stderr: str        # the beginning of what it wrote there, warnings included


class Compiler(CachingCompiler):
    """Gives code the name and the line numbers of its cell. IPython drops empty first lines and a line with `%%`."""
    name = source = ""
    offset = 0

    def cache(self, transformed_code: str, number: int = 0, raw_code: str | None = None) -> str:
        self.offset = self.source.count("\n", 0, max(self.source.find((raw_code or "").strip()), 0))
        remember(self.name, self.source)
        return self.name

    def ast_parse(self, source: str, filename: str = "<unknown>", symbol: str = "exec") -> Any:
        return super().ast_parse("\n" * self.offset + source, filename, symbol)


class Value(DisplayHook):
    """Keeps the text of a cell's last expression, and prints nothing."""
    text: str | None = None

    def write_output_prompt(self) -> None:
        pass

    def write_format_data(self, format_dict: dict[str, Any], md_dict: Any = None) -> None:
        self.text = format_dict.get("text/plain")


class NoDisplay(DisplayPublisher):
    """In Jupyter, display() and clear_output() do not write to the standard streams."""

    def publish(self, *args: Any, **words: Any) -> None:
        pass

    def clear_output(self, wait: bool = False) -> None:
        pass


class Shell(InteractiveShell):
    """Has no terminal and no windows, and keeps errors instead of printing them."""
    error: BaseException | None = None

    def showtraceback(self, *args: Any, **words: Any) -> None:
        self.error = self.error or sys.exc_info()[1]

    showsyntaxerror = showindentationerror = showtraceback

    def ask_exit(self) -> None:
        raise SystemExit

    def enable_gui(self, gui: str | None = None) -> None:
        pass

    def enable_matplotlib(self, gui: str | None = None) -> Any:
        return super().enable_matplotlib("inline")

    def system(self, cmd: str) -> None:
        """For `!` lines. IPython's own needs a pseudo-terminal."""
        done = subprocess.run(self.var_expand(cmd, depth=1), shell=True, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        print(done.stdout.decode("utf-8", "replace"), end="")
        self.user_ns["_exit_code"] = done.returncode


class Tee:
    """sys.stderr while a cell runs. Libraries keep references to it, so one object serves all cells."""

    def __init__(self) -> None:
        self.stream: TextIO = sys.stderr
        self.text = ""

    def write(self, text: str) -> int:
        self.text += text[:STDERR_KEPT - len(self.text)]
        return self.stream.write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)


class Session:
    """One notebook, whose variables are those of `module`. `path` is absolute."""

    def __init__(self, module: ModuleType, path: str) -> None:
        self.path = path
        os.environ.setdefault("MPLBACKEND", "module://matplotlib_inline.backend_inline")
        with warnings.catch_warnings():
            warnings.resetwarnings()  # pytest's filters give way to Python's
            for category in (DeprecationWarning, PendingDeprecationWarning, ImportWarning, ResourceWarning):
                warnings.simplefilter("ignore", category)
            Shell.clear_instance()
            self.shell = Shell.instance(user_module=module, compiler_class=Compiler, displayhook_class=Value,
                                        display_pub_class=NoDisplay, xmode="Minimal",
                                        config=Config({"HistoryManager": {"enabled": False}}))
            self.filters = list(warnings.filters)
        self.shell.register_magic_function(lambda line: None, magic_name="autosave")  # only kernels have it
        vars(module).pop("open", None)  # IPython's wrapper would hide a mock of the built-in one
        self.stderr = Tee()
        self.warned: set[str] = set()

    def run(self, number: int, source: str) -> Outcome:
        """Raises nothing that the cell raises."""
        shell: Any = self.shell  # its parts are of our classes
        shell.error = shell.displayhook.text = None
        shell.compile.name, shell.compile.source = "%s%s%d" % (self.path, CELL, number), source
        self.stderr.text = ""
        if sys.stderr is not self.stderr:
            self.stderr.stream = sys.stderr
        with warnings.catch_warnings(), contextlib.redirect_stderr(self.stderr):  # type: ignore[type-var]
            warnings.filters[:], warnings.showwarning = self.filters, self.warn  # type: ignore[index]
            result = shell.run_cell(source, store_history=True)
            self.filters = list(warnings.filters)
        errors = (result.error_before_exec, result.error_in_exec, shell.error)
        return Outcome(next((error for error in errors if error is not None), None), shell.displayhook.text,
                       self.stderr.text)

    def warn(self, message: Warning | str, category: type[Warning], filename: str, lineno: int,
             file: TextIO | None = None, line: str | None = None) -> None:
        """Once for each place: Python's own record of that does not outlast catch_warnings()."""
        text = warnings.formatwarning(message, category, filename, lineno, line)
        if text not in self.warned:
            self.warned.add(text)
            sys.stderr.write(text)


def start_main(path: str) -> Session:
    """A notebook that runs as a program, in its own folder."""
    os.chdir(os.path.dirname(path))
    sys.path.insert(0, os.getcwd())
    return Session(ModuleType("__main__"), path)


def remember(name: str, source: str) -> None:
    """Lets tracebacks and `inspect` find the lines of code that has no file."""
    linecache.cache[name] = (len(source), None, [line + "\n" for line in source.split("\n")], name)


@contextlib.contextmanager
def time_limit(job: Job, item: Any) -> Iterator[None]:
    """Gives the block the whole time of a test. The node keeps that time and sends SIGURG (runner/job/job_time.c).
    Then the code of the tree gets a TimeLimit, again and again until the block ends."""
    def ring(number: int, frame: FrameType | None) -> None:
        if number == signal.SIGURG:
            before.setdefault(signal.SIGALRM, signal.signal(signal.SIGALRM, ring))
            signal.setitimer(signal.ITIMER_REAL, AGAIN_S, AGAIN_S)
        while frame:
            if frame.f_code.co_filename.startswith((job.root + os.sep, "<doctest ")):
                raise TimeLimit("interrupted at the time limit")
            frame = frame.f_back

    before = {signal.SIGURG: signal.signal(signal.SIGURG, ring)}
    job.restart_clock(item, may_interrupt=True)
    try:
        yield
    finally:
        if signal.SIGALRM in before:
            signal.setitimer(signal.ITIMER_REAL, 0)
        for number, handler in before.items():
            signal.signal(number, handler)


def summarise(error: BaseException, root: str, otherwise: str) -> str:
    """One line: "hw1.ipynb, cell 3, line 2: KeyError: 'a'". `otherwise` is the place if no cell was running."""
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if CELL in frame.filename]
    if isinstance(error, SyntaxError) and CELL in (error.filename or ""):
        place, text = "%s, line %s" % (error.filename, error.lineno), error.msg
    else:
        place = "%s, line %s" % (frames[-1].filename, frames[-1].lineno) if frames else otherwise
        try:
            text = str(error).strip() or (frames[-1].line or "" if frames else "")
        except Exception:  # the project's exception may fail to describe itself
            text = ""
    kind = type(error).__name__.replace("_IncompleteInputError", "SyntaxError")  # a private subclass since 3.13
    line = ": ".join(filter(None, (place, kind, text.split("\n")[0][:200])))
    return line.replace(root + os.sep, "")


def explain(error: BaseException, root: str, otherwise: str) -> str:
    """The summary, and the traceback from the first code below `root` on."""
    trace = error.__traceback__
    while trace and not trace.tb_frame.f_code.co_filename.startswith(root + os.sep):
        trace = trace.tb_next
    details = "".join(traceback.format_exception(type(error), error, trace))
    return "%s\n\n%s" % (summarise(error, root, otherwise), details.replace(root + os.sep, ""))


def recall(errors: list[str]) -> str:
    """For the end of a message: earlier cells that raised are often the cause."""
    return "\n\nOther cells that raised an exception:\n  " + "\n  ".join(errors[-5:]) if errors else ""
