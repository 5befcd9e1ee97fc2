"""Runs the cells of a notebook in the test process, with IPython and without a Jupyter kernel.

notebooks.py uses Session when a test imports a notebook.
"""
from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import warnings
from types import ModuleType
from typing import Any, TextIO

from IPython.core.compilerop import CachingCompiler
from IPython.core.displayhook import DisplayHook
from IPython.core.displaypub import DisplayPublisher
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

from ._cells import CELL, register_source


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


class NoValue(DisplayHook):
    """Does not print the value of a cell's last expression."""

    def write_output_prompt(self) -> None:
        pass

    def write_format_data(self, format_dict: dict[str, Any], md_dict: Any = None) -> None:
        pass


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
            self.shell = Shell.instance(user_module=module, compiler_class=Compiler, displayhook_class=NoValue,
                                        display_pub_class=NoDisplay, xmode="Minimal",
                                        config=Config({"HistoryManager": {"enabled": False}}))
            self.filters = list(warnings.filters)
        self.shell.register_magic_function(lambda line: None, magic_name="autosave")  # only kernels have it
        vars(module).pop("open", None)  # IPython's wrapper would hide a mock of the built-in one
        self.warned: set[str] = set()

    def run(self, number: int, source: str) -> BaseException | None:
        """Runs a cell, and returns the exception that it raised, or None."""
        shell: Any = self.shell  # Its compiler is our subclass.
        shell.error = None
        shell.compile.name, shell.compile.source = "%s%s%d" % (self.path, CELL, number), source
        with warnings.catch_warnings(), contextlib.redirect_stderr(sys.stderr):  # the cell may replace the stream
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
