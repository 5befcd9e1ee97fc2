"""The main program of a notebook's kernel process, which _kernel_client.py starts.

It is ipykernel with three additions: seeded random numbers, cell numbers in tracebacks, and repeated interruptions at
the time limit. Its objects are patched and not subclassed, because libraries recognise Jupyter by their class names.
"""
from __future__ import annotations

import contextlib
import gc
import os
import signal
import sys
import traceback
from importlib.machinery import SourceFileLoader
from types import CoroutineType, SimpleNamespace
from typing import Any, Iterator

from . import _cells, _generators
from ._cells import CELL, MESSAGE_KEY

hooks: Hooks  # main() sets it


class Libraries(_generators.Libraries):
    def name_caller(self, path: str) -> str:
        """Gives all cells one sequence of seeds, because the number and the folder of a cell differ between
        students."""
        return CELL if CELL in path else os.path.basename(path)


class Hooks:
    """Patches the kernel to run our code around each cell. The metadata of a request has the cell's `place`, its name
    in tracebacks, and its `scope`, a text that selects its random seed."""

    def __init__(self, kernel: Any, root: str, seed: int) -> None:
        self.kernel, self.root, self.seed = kernel, root, seed
        self.stdout = sys.stdout
        self.request: Any = None
        self.place = ""
        self.refused: list[Any] = []  # coroutines that are kept alive
        self.running = contextlib.ExitStack()
        self.scopes = _generators.Scopes(seed)
        # A seed in any cell counts as the instructor's: exercises often tell students to set it.
        owner = SimpleNamespace(root=root + os.sep, is_given=lambda path: path.startswith((root + os.sep, "<")))
        Libraries(self.scopes, owner).watch_imports([SourceFileLoader], lambda file: lambda: None)
        shell = kernel.shell
        self.show, shell._showtraceback = shell._showtraceback, self._show_error
        self.parse, shell.compile.ast_parse = shell.compile.ast_parse, self._parse
        shell.compile.get_code_name = self._name_code
        shell.InteractiveTB.set_mode("Minimal")  # its text is not used, and takes long to colour
        shell.ask_exit = lambda: None  # exit() would end the kernel 0.1 s later, in whichever cell runs then
        kernel._cancel_on_sigint = self._watch_task
        kernel.init_metadata, kernel.finish_metadata = self._begin, self._end

    def send_report(self, **content: object) -> None:
        """Sends `content` to the test process, after the output so far. That also restarts the time limit."""
        with contextlib.suppress(ValueError):  # the notebook has closed it
            self.stdout.flush()
        self.kernel.session.send(self.kernel.iopub_socket, MESSAGE_KEY, content, parent=self.request)

    @contextlib.contextmanager
    def limit(self, scope: str) -> Iterator[None]:
        """Makes a cell, or a test within a cell, interruptible at the time limit. If `scope` is not empty, the block
        gets random numbers that are derived from it."""
        with _cells.time_limit(self.root):
            if scope:
                self.scopes.enter(_generators.derive(self.seed, scope), self.scopes.read_seeded())
            try:
                yield
            finally:
                if scope:
                    self.scopes.leave(hands_on=True)

    def _begin(self, request: Any) -> dict[str, Any]:
        self.request = request
        self.place, scope = request["metadata"][MESSAGE_KEY]
        self.running.enter_context(self.limit(scope))
        return {}

    def _end(self, request: Any, metadata: Any, reply: Any) -> Any:
        self.running.close()
        return metadata

    @contextlib.contextmanager
    def _watch_task(self, task: Any) -> Iterator[None]:
        """Makes a cell with `await` interruptible. ipykernel's own handler neither wakes the event loop nor stops a
        computation."""
        def interrupt(number: int, frame: Any) -> None:
            if any(each.f_code.co_filename.startswith(self.root + os.sep) for each, _ in traceback.walk_stack(frame)):
                ring(number, frame)
            task.get_loop().call_soon_threadsafe(task.cancel)

        ring: Any = signal.signal(signal.SIGINT, interrupt)
        yield  # limit() restores the handler

    def _name_code(self, source: str, transformed: str, number: int) -> str:
        """Returns the file name for compiled code, normally the cell's place. `%run` runs the cells of another
        notebook, each of which needs its own name for `inspect`."""
        is_here = CELL in self.place and self.request["content"]["code"].rstrip().endswith(source.rstrip())
        return os.path.join(self.root, self.place if is_here else "<code %08x>" % (hash(source) % 2**32))

    def _parse(self, source: str, filename: str = "<unknown>", symbol: str = "exec") -> Any:
        """Restores the line numbers of the cell. IPython drops empty first lines and a line with `%%`."""
        if CELL in filename:
            cell = self.request["content"]["code"]
            skipped = cell[:max(cell.find(source.strip()), len(cell) - len(cell.lstrip()))]
            source = "\n" * skipped.count("\n") + source
            _cells.register_source(filename, source)
        return self.parse(source, filename, symbol)

    def _show_error(self, kind: type, error: Any, lines: list[str]) -> None:
        if isinstance(error, BaseException):
            lines = [_cells.format_error(error, self.root, self.place)]
            self._keep_refused_coroutines(error)
        self.show(kind, error, lines)

    def _keep_refused_coroutines(self, error: BaseException) -> None:
        """`asyncio.run(main())` fails in a kernel. If its coroutine became garbage, Python would warn in whichever cell
        the collector runs next, and a test cell that warns earns nothing."""
        for frame, _ in traceback.walk_tb(error.__traceback__):
            if frame.f_globals.get("__package__") == "asyncio":
                self.refused += [value for value in frame.f_locals.values() if type(value) is CoroutineType]


def main(root: str, seed: int) -> None:
    """Runs the kernel like `python -m ipykernel_launcher`. Only errors during startup go to the process's standard
    error."""
    global hooks
    gc.disable()  # the imports make many objects and little garbage
    with open(os.dup(2), "w") as errors, open(os.devnull, "wb") as null:
        os.dup2(null.fileno(), 1)
        os.dup2(null.fileno(), 2)
        try:
            sys.modules["debugpy"] = None  # type: ignore[assignment]  # optional, and a quarter of the start
            import ipykernel_launcher  # type: ignore[import-untyped]
            from ipykernel.kernelapp import IPKernelApp

            sys.argv[0] = ipykernel_launcher.__file__
            app = IPKernelApp.instance()
            app.initialize()
            del sys.modules["debugpy"]
            hooks = Hooks(app.kernel, root, seed)
        except BaseException:
            traceback.print_exc(file=errors)
            errors.flush()
            os._exit(1)  # ipykernel's threads would keep the process alive
    gc.freeze()
    gc.enable()
    app.start()
