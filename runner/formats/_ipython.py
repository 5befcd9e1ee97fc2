"""Runs the cells of a notebook in the test process, with IPython and without a Jupyter kernel.

notebooks.py uses Session when a test imports a notebook. InProcessKernel serves nbgrader and otter tests that were
stored before testmesh used real kernels, whose marks must not change.
"""
from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
import warnings
from types import ModuleType
from typing import Any, Iterator, TextIO

from IPython.core.compilerop import CachingCompiler
from IPython.core.displayhook import DisplayHook
from IPython.core.displaypub import DisplayPublisher
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

from . import Job, _cells
from ._cells import CELL, Outcome, register_source

STDERR_KEPT = 2000


class Compiler(CachingCompiler):
    """Gives code the name and the line numbers of its cell. IPython drops empty first lines and a line with `%%`."""
    name = source = ""
    offset = 0

    def cache(self, transformed_code: str, number: int = 0, raw_code: str | None = None) -> str:
        self.offset = self.source.count("\n", 0, max(self.source.find((raw_code or "").strip()), 0))
        register_source(self.name, self.source)
        return self.name

    def ast_parse(self, source: str, filename: str = "<unknown>", symbol: str = "exec") -> Any:
        return super().ast_parse("\n" * self.offset + source, filename, symbol)


class ValueHook(DisplayHook):
    """Keeps the text of a cell's last expression, and prints nothing."""
    text: str | None = None

    def write_output_prompt(self) -> None:
        pass

    def write_format_data(self, format_dict: dict[str, Any], md_dict: Any = None) -> None:
        self.text = format_dict.get("text/plain")


class NoDisplay(DisplayPublisher):
    """In Jupyter, display() and clear_output() do not write to the standard streams."""

    def publish(self, *args: Any, **kwargs: Any) -> None:
        pass

    def clear_output(self, wait: bool = False) -> None:
        pass


class Shell(InteractiveShell):
    """Has no terminal and no windows, and keeps errors instead of printing them."""
    error: BaseException | None = None

    def showtraceback(self, *args: Any, **kwargs: Any) -> None:
        self.error = self.error or sys.exc_info()[1]

    showsyntaxerror = showindentationerror = showtraceback

    def ask_exit(self) -> None:
        raise SystemExit

    def enable_gui(self, gui: str | None = None) -> None:
        pass

    def enable_matplotlib(self, gui: str | None = None) -> Any:
        return super().enable_matplotlib("inline")

    def system(self, cmd: str) -> None:
        """Runs a `!` line. IPython's own method needs a pseudo-terminal."""
        done = subprocess.run(self.var_expand(cmd, depth=1), shell=True, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        print(done.stdout.decode("utf-8", "replace"), end="")
        self.user_ns["_exit_code"] = done.returncode


class Tee:
    """Replaces sys.stderr while a cell runs, and keeps the beginning of the text. Libraries keep references to the
    stream, so one object serves all cells."""

    def __init__(self) -> None:
        self.stream: TextIO = sys.stderr
        self.text = ""

    def write(self, text: str) -> int:
        self.text += text[:STDERR_KEPT - len(self.text)]
        return self.stream.write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)


class Session:
    """An IPython shell for the notebook at the absolute `path`. Its variables are the globals of `module`."""

    def __init__(self, module: ModuleType, path: str) -> None:
        self.path = path
        os.environ.setdefault("MPLBACKEND", "module://matplotlib_inline.backend_inline")
        with warnings.catch_warnings():
            warnings.resetwarnings()  # Replace pytest's filters by Python's defaults.
            for category in (DeprecationWarning, PendingDeprecationWarning, ImportWarning, ResourceWarning):
                warnings.simplefilter("ignore", category)
            Shell.clear_instance()
            self.shell = Shell.instance(user_module=module, compiler_class=Compiler, displayhook_class=ValueHook,
                                        display_pub_class=NoDisplay, xmode="Minimal",
                                        config=Config({"HistoryManager": {"enabled": False}}))
            self.filters = list(warnings.filters)
        self.shell.register_magic_function(lambda line: None, magic_name="autosave")  # only kernels have it
        vars(module).pop("open", None)  # IPython's wrapper would hide a mock of the built-in one
        self.stderr = Tee()
        self.warned: set[str] = set()

    def run(self, number: int, source: str) -> BaseException | None:
        """Runs a cell, and returns the exception that it raised, or None."""
        shell: Any = self.shell  # Its compiler and display hook are our subclasses.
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
        return next((error for error in errors if error is not None), None)

    def warn(self, message: Warning | str, category: type[Warning], filename: str, lineno: int,
             file: TextIO | None = None, line: str | None = None) -> None:
        """Shows each warning only once. Python's own record of shown warnings does not outlast catch_warnings()."""
        text = warnings.formatwarning(message, category, filename, lineno, line)
        if text not in self.warned:
            self.warned.add(text)
            sys.stderr.write(text)


class InProcessKernel:
    """Has the interface of _kernel.Kernel, but runs the notebook in this process, as __main__ and in its own folder."""
    # Always empty, as there is no kernel process that could die.
    death = ""

    def __init__(self, job: Job, path: str) -> None:
        self.job, self.path = job, path
        os.chdir(os.path.dirname(os.path.join(job.root, path)))
        sys.path.insert(0, os.getcwd())
        self.session: Any = Session(ModuleType("__main__"), os.path.join(job.root, path))
        self.item = None
        self.generators: list[tuple[Any, Any]] = []

    @contextlib.contextmanager
    def limit(self, item: Any) -> Iterator[None]:
        """Gives the block the whole time limit of the test `item`. The node measures the time, and sends SIGURG."""
        with _cells.time_limit(self.job.root, signal.SIGURG):
            self.job.restart_clock(item, may_interrupt=True)
            yield

    def run(self, item: Any, number: int, source: str, scope: str = "") -> Outcome:
        """Runs a cell, and ignores `scope`. The harness reseeds the generators for each test, so their states are
        restored here to give the whole notebook one random sequence."""
        if item is not self.item:
            for restore, state in self.generators:
                restore(state)
        self.item = item
        with self.limit(item):
            error = self.session.run(number, source)
        libraries = (("random", "getstate", "setstate"), ("numpy.random", "get_state", "set_state"))
        self.generators = [(getattr(sys.modules[library], put), getattr(sys.modules[library], get)())
                           for library, get, put in libraries if hasattr(sys.modules.get(library), get)]
        text = "" if error is None else _cells.format_error(error, self.job.root, "%s%s%d" % (self.path, CELL, number))
        return Outcome(text, self.session.shell.displayhook.text, self.session.stderr.text)
