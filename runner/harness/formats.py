"""Connects a job of an instructor's tests with the formats: the adapters for other graders' tests (runner/formats).

payload.py loads it only if a format was found in the tests or the project. The formats come from describe.zip, and read
their private data from the vault, a folder that is deleted before the project's code runs.

A file with visible and hidden tests is two modules for the node. The hidden one, its twin, has a prefix before the
path. In a complete run (state["run"]), several such modules share one process.
"""
from __future__ import annotations

import ast
import builtins
import copy
import importlib.machinery
import importlib.util
import os
import sys
from typing import Any, Callable, Sequence

from . import grades, source
from . import records as r
from .archives import FORMATS as PACKAGE

# With these variables, a project could make pytest load its code.
PYTEST_VARIABLES = ("PYTEST_ADDOPTS", "PYTEST_PLUGINS")


def load(name: str) -> Any:
    """Imports a module of the formats' package. The zip has other libraries too, so it stays off sys.path."""
    if PACKAGE not in sys.modules:
        spec: Any = importlib.machinery.PathFinder.find_spec(
            PACKAGE, [os.path.join(os.path.dirname(__file__), "describe.zip")])
        sys.modules[PACKAGE] = importlib.util.module_from_spec(spec)
        vars(sys.modules[PACKAGE])["__builtins__"] = builtins  # not the harness's own
        exec(spec.loader.get_code(PACKAGE), vars(sys.modules[PACKAGE]))
    return importlib.import_module(PACKAGE + "." + name)


def begin(job: dict[str, Any], root: str, modules: Sequence[str], more: Sequence[str]) -> None:
    """Reads the vault into job["formats"] and prepares the tree, before any code of the project runs. Afterwards the
    job names its modules by their real paths, and its list of the instructor's files has no file of the student."""
    jobs, given = load("_job"), job["given"]
    state = job["formats"] = jobs.read_vault(root, modules, given["has_formats"], more,
                                             is_complete=bool(given["hidden_seed"]), folder=given["folder"])
    state["replayed"] = job["replayed"]
    if given["hidden_seed"]:  # the hidden modules stay in the tree
        state["hidden_modules"], given["hidden"] = given["hidden"], []
    if state["run"] and job["together"]:
        job["together"]["modules"] = [jobs.untwin(module) for module in modules]
    elif state["is_twin"]:
        job["module"] = jobs.untwin(job["module"])
    if given["has_formats"]:
        jobs.delete_vault(os.path.join(root, given["folder"]))
        present = set(state["given"])
        given.update({key: [path for path in given[key] if os.path.join(given["folder"], path) in present]
                      for key in ("files", "hidden")})
    jobs.prepare(root, state)


def load_formats(job: dict[str, Any], root: str) -> None:
    """Imports the job's formats. Call it in the interpreter that runs the tests, before the project is on sys.path."""
    jobs, state = load("_job"), job["formats"]
    if state["own"]:
        jobs.close_memory()
    for name in state["formats"]:
        load(name)
    job["sources"] = {path: Source(None if path in state["own"] else job["sources"][path].tree, state, path)
                      for path in state["run"] or job["sources"]}


class Source(source.Source):
    """Lists the tests of the visible or hidden part that runs here, including those that only a format has found."""
    listed: dict[str, list[str]]

    def __init__(self, tree: ast.Module | None, state: Any, path: str) -> None:
        self.state, self.path = state, path
        super().__init__(tree)

    def find(self, functions: Sequence[str], classes: Sequence[str]) -> None:
        super().find(functions, classes)
        jobs = load("_job")
        own = {node.name for node in (self.tree.body if self.tree else ()) if isinstance(node, ast.ClassDef)}
        known: dict[str, list[str]] = {name: [] for name in jobs.list_tests(self.state, self.path) if name not in own}
        self.listed = {name: marks for name, marks in {**known, **self.listed}.items()
                       if jobs.is_in_part(self.state, self.path, name) and (name in known or not self.state["run"])}

    def part(self, module: str) -> Source:
        """A copy with the functions of one module: the visible or the hidden part of the file."""
        part = copy.copy(self)
        part.listed = {name: marks for name, marks in self.listed.items()
                       if load("_job").name_module(self.state, self.path, name) == module}
        return part


class PartIds:
    """Wraps `ids`, which names the tests for the node, to add a twin's prefix. `current` returns the running module."""

    def __init__(self, ids: Any, current: Callable[[], str]) -> None:
        self.configure, self.ids, self.current = ids.configure, ids, current

    def of(self, nodeid: str, fallback: str) -> str:
        text: str = self.ids.of(nodeid, fallback)
        twin: str = sys.modules[PACKAGE].TWIN
        return twin + text if text and self.current().startswith(twin) else text


class Bridge:
    """The interface of the formats for `recorder`, the plugin of given.py that sends the results to the node."""

    def __init__(self, recorder: Any, root: str, state: Any) -> None:
        self.recorder, self.root, self.state = recorder, root, state
        self.plugin = load("_plugin")
        self.frame = self.plugin.Frame(root, state, grades, self._restart_clock)
        recorder.helpers += self.frame.list_plugins()
        self.is_whole = bool(state["run"])
        if state["is_twin"] and recorder.module:  # complete_run.py does this for modules that share a process
            recorder.ids = PartIds(recorder.ids, lambda: state["modules"][0])

    def is_hidden(self, path: str, name: str) -> bool:
        """Whether a test of a complete run is hidden, or all tests of a class, or without `name` all of a file."""
        jobs = load("_job")
        inner = [test for test in jobs.list_tests(self.state, path) if test.startswith(name + "::")]
        return all(jobs.name_module(self.state, path, test) in self.state["hidden_modules"] for test in inner or [name])

    def _restart_clock(self, item: Any, may_interrupt: bool = False, is_replay: bool = False) -> None:
        """Makes the node start the test's time limit again. With `is_replay`, another test runs before it."""
        self.recorder.stream.send_turn(self.recorder._index(item.nodeid, r.CALL),
                                       3 if is_replay else 2 if may_interrupt else 1)
        self.recorder.stream.flush()

    def is_case(self, item: Any) -> bool:
        return isinstance(item, self.plugin.Case)

    def isolate(self) -> list[str]:
        """Keeps the code and the settings of the project out of this process. Returns arguments for pytest."""
        import pytest

        for name in PYTEST_VARIABLES:
            os.environ.pop(name, None)
        pytest.Package.setup = lambda self: None  # type: ignore[method-assign]  # it imports __init__.py
        return ["--noconftest", "-c", os.devnull, "--rootdir", self.root, "-p", "no:cacheprovider"]
