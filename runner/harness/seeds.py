"""Gives the instructor's tests the same random inputs for every project.

Each test, fixture, collector and import of a file of the tree runs in a scope. A scope seeds the global generators of
`random`, NumPy and Faker from its own name, and restores them at its end. Its numbers therefore depend neither on the
modules and tests that ran earlier in the process nor on the numbers that the project drew there.

A generator that the instructor's code has seeded is not seeded again. Its state is carried through each module as if
pytest ran that module alone, or through all modules of a complete run.
"""
from __future__ import annotations

import os
from _thread import get_ident  # the built-in part: a project may have a threading.py
from importlib.machinery import SourceFileLoader
from typing import Any, Callable, Generator, Iterator

import pytest
from _pytest.assertion.rewrite import AssertionRewritingHook

from _generators import Libraries, Scopes, States, derive

from . import plugin


class Seeder:
    """The pytest plugin that opens the scopes; given.py registers it. Paths are relative to the project.

    `owner` tells the instructor's files from the project's. `formats` is the Bridge of formats.py, or None. In a
    complete run, visible and hidden tests share one process, and the hidden ones have a seed of their own."""

    def __init__(self, job: dict[str, Any], owner: Any, formats: Any) -> None:
        self.seed, self.hidden_seed = job["given"]["seed"], job["given"]["hidden_seed"]
        self.owner, self.formats, self.has_settings = owner, formats, job["given"]["has_settings"]
        self.needs: dict[str, list[str]] = job["needs"]  # the instructor's files that each module loads
        self.thread = get_ident()
        self.randomly_seed: object = None
        self.scopes = Scopes(self.seed)
        self.libraries = Libraries(self.scopes, owner)
        # A process runs each import and shared fixture once, so later modules take the resulting states from here.
        self.after_import: dict[str, States] = {}
        self.after_fixture: dict[str, States] = {}
        self.carried: dict[str, States] = {}  # the states of the instructor's seeded generators, by module
        self.used: set[tuple[str, str]] = set()  # (module, fixture) for which after_fixture has been applied
        self.libraries.watch_imports((SourceFileLoader, AssertionRewritingHook), self._enter_file)

    def _choose_seed(self, path: str = "", name: str = "") -> int:
        """Returns the hidden seed only for hidden tests. Visible tests must get the same numbers when they run again
        for the student's feedback, without the hidden seed."""
        return int(self.hidden_seed if self.hidden_seed and self.formats.is_hidden(path, name) else self.seed)

    # Imports

    def _enter_file(self, file: object) -> Callable[[], object]:
        """Opens the scope of an import. Returns the function that ends it."""
        absolute = os.path.abspath(file) if isinstance(file, str) else ""
        if not absolute.startswith(self.owner.root) or get_ident() != self.thread:
            return lambda: None
        scopes, outer, path = self.scopes, self.scopes.top, absolute[len(self.owner.root):]
        if self.owner.is_given(absolute):
            is_nested = len(scopes.stack) > 1
            scopes.enter(derive(self._choose_seed(path), path), {**self._inherit_states(path), **scopes.read_seeded()})
            return lambda: self.after_import.setdefault(path, scopes.leave(is_nested))
        # A test may load a script of the project many times, and expect other numbers each time.
        scopes.enter(derive(outer.seed if outer.is_test else self.seed, path, outer.count(path)), scopes.read_seeded())
        return lambda: scopes.leave(outer.is_test)

    def _inherit_states(self, path: str) -> States:
        """The states that the conftests above a file, and its imports, have left."""
        states: States = {}
        for other, left in self.after_import.items():
            is_above = os.path.basename(other) == "conftest.py" and path.startswith(other[:-len("conftest.py")])
            if left and (is_above or other in self.needs.get(path, ())):
                states.update(left)
        return states

    # Hooks

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_cmdline_main(self, config: Any) -> Iterator[None]:
        """Seeds among the options count only if the settings are the instructor's."""
        self.randomly_seed = getattr(config.option, "randomly_seed", None)
        self.libraries.obeys_randomly = self.has_settings and isinstance(self.randomly_seed, int)
        if not self.has_settings and hasattr(config.option, "hypothesis_seed"):
            config.option.hypothesis_seed = None
        yield

    @pytest.hookimpl(tryfirst=True)
    def pytest_configure(self, config: Any) -> None:
        if self.libraries.obeys_randomly:
            config.option.randomly_seed = self.randomly_seed  # given.py has replaced it through run_all_in_order()

    def _module_of(self, node: Any) -> str:
        return str(plugin.path_of(node)[len(self.owner.root):])

    def _run_node(self, node: Any, is_test: bool) -> Generator[None, Any, None]:
        """Wraps a hook for a test or a collector in a scope, and carries the seeded states on to the next one."""
        module = self._module_of(node)
        if module not in self.needs:
            yield
            return
        chain = "" if self.formats and self.formats.is_whole else module
        if chain not in self.carried:
            self.carried[chain] = {**self._inherit_states(module), **self.scopes.read_seeded()}
        states = self.carried[chain]
        if is_test:
            for name in getattr(node, "fixturenames", ()):
                if (chain, name) not in self.used:
                    self.used.add((chain, name))
                    states.update(self.after_fixture.get(name, {}))
        seed = self._choose_seed(module, name_of(node))
        self.scopes.enter(derive(seed, module, name_of(node), is_test), states, is_test)
        yield
        states.update(self.scopes.leave(False))

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_make_collect_report(self, collector: Any) -> Iterator[None]:
        yield from self._run_node(collector, False)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_protocol(self, item: Any) -> Iterator[None]:
        yield from self._run_node(item, True)

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_call(self) -> Iterator[None]:
        """Gives the test's body a scope of its own, because hooks of the project may have drawn numbers in the
        set-up."""
        self.scopes.enter(derive(self.scopes.top.seed, "call"), self.scopes.read_seeded())
        yield
        self.scopes.leave(True)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_fixture_setup(self, fixturedef: Any, request: Any) -> Iterator[None]:
        """Gives a fixture a scope whose seed does not depend on the test that happens to need the fixture first."""
        is_shared = fixturedef.scope in ("session", "package")
        location = () if is_shared else (self._module_of(request.node), name_of(request.node))
        # The names of the fixtures for setup_module() and the like end in the module's name, which the project affects.
        name = fixturedef.argname.partition("_fixture_")[0] if fixturedef.argname[0] == "_" else fixturedef.argname
        code = getattr(fixturedef.func, "__code__", None)
        seed = self._choose_seed(*location)
        self.scopes.enter(derive(seed, location, name, getattr(request, "param_index", 0)), self.scopes.read_seeded())
        yield
        changed = self.scopes.leave(not (code and self.owner.is_projects(code.co_filename)))
        if is_shared and code and self.owner.is_given(code.co_filename):
            self.after_fixture[fixturedef.argname] = changed


def name_of(node: Any) -> str:
    """The id without the path, which depends on the project's rootdir."""
    return str(node.nodeid.partition("::")[2])
