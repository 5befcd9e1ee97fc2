"""Gives the instructor's tests the same random inputs for every project.

Each test, fixture, collector and import of a file of the tree runs in a scope. A scope seeds the global generators of
`random` and NumPy from its own name, and restores them at its end. Its numbers therefore depend neither on the modules
and tests that ran earlier in the process nor on the numbers that the project drew there.

A generator that the instructor's code has seeded is not seeded again. Its state is carried through each module as if
pytest ran that module alone, or through all modules of a complete run.
"""
from __future__ import annotations

import functools
import os
import sys
from _thread import get_ident  # the built-in part: a project may have a threading.py
from importlib.machinery import SourceFileLoader
from types import FrameType
from typing import TYPE_CHECKING, Any, Callable, Dict, Generator, Iterator, NamedTuple

import pytest
from _pytest.assertion.rewrite import AssertionRewritingHook

if TYPE_CHECKING:  # server.py supplies these at run time
    from hashlib import blake2b
    import plugin

States = Dict[str, Any]  # of the generators that the instructor has seeded, by library
RANDOMLY = "pytest_randomly"
IMPORTLIB = "<frozen importlib._bootstrap_external>"  # tracebacks and warnings leave out the frames of this file


class Global(NamedTuple):
    """The global generator of a library."""

    seed: Callable[[int], None]
    get: Callable[[], Any]
    set: Callable[[Any], None]


def derive(*parts: object) -> int:
    return int.from_bytes(blake2b(ascii(parts).encode(), digest_size=8).digest(), "big")


class Scope:
    def __init__(self, seed: int, start: States, is_test: bool) -> None:
        self.seed = seed
        self.start = start
        self.is_test = is_test      # it is a test, or lies inside one
        self.seeded = set(start)    # the libraries that the instructor has seeded
        self.saved: States = {}     # all generators, while an inner scope runs
        self.counts: dict[str, int] = {}

    def count(self, name: str) -> int:
        self.counts[name] = self.counts.get(name, 0) + 1
        return self.counts[name]

    def make_seed(self, name: str) -> int:
        """Returns another seed at each call."""
        return derive(self.seed, name, self.count(name))


class Scopes:
    """The stack of scopes. The lowest one is that of pytest's hooks."""

    def __init__(self, seed: int) -> None:
        self.stack = [Scope(seed, {}, False)]
        self.generators: dict[str, Global] = {}

    @property
    def top(self) -> Scope:
        return self.stack[-1]

    def add(self, library: str, generator: Global) -> None:
        self.generators[library] = generator
        generator.seed(self.top.seed)

    def read_seeded(self) -> States:
        return {library: self.generators[library].get() for library in self.top.seeded}

    def enter(self, seed: int, start: States, is_test: bool = False) -> None:
        self.top.saved = {library: generator.get() for library, generator in self.generators.items()}
        self.stack.append(Scope(seed, start, is_test or self.top.is_test))
        self._load(start)

    def leave(self, hands_on: bool) -> States:
        """Returns the instructor's generators that changed in the scope. With `hands_on` the outer scope continues
        their sequences."""
        states, start = self.read_seeded(), self.stack.pop().start
        changed = {library: state for library, state in states.items() if state != start.get(library)}
        self.top.seeded.update(changed if hands_on else ())
        self._load({**self.top.saved, **changed} if hands_on else self.top.saved)
        return changed

    def _load(self, states: States) -> None:
        for library, generator in self.generators.items():
            if library in states:
                generator.set(states[library])
            else:
                generator.seed(self.top.seed)


class Libraries:
    """Patches each source of random numbers when it has been imported. It imports none of them."""

    def __init__(self, scopes: Scopes, owner: Any) -> None:
        self.scopes, self.owner = scopes, owner
        # pytest-randomly needs a seed of the instructor's to count: otherwise one project alone may have installed it.
        self.obeys_randomly = False
        self.patches = {"random": self._patch_random, "numpy.random": self._patch_numpy,
                        "hypothesis.core": self._patch_hypothesis,
                        "hypothesis.internal.conjecture.providers": self._patch_constants}

    def patch(self, name: str, module: Any) -> None:
        if name in self.patches and not (getattr(module, "__file__", None) or "").startswith(self.owner.root):
            self.patches.pop(name)(module)

    def _is_instructors(self, frame: FrameType | None) -> bool:
        """Whether the instructor's code makes this call, directly or through a library."""
        while frame:
            path = frame.f_code.co_filename
            if path.startswith(self.owner.root) or not os.path.isabs(path) or package_of(frame) == "hypothesis":
                return bool(self.owner.is_given(path))
            frame = frame.f_back
        return False

    def _make_seed(self, frame: FrameType) -> int | None:
        """Replaces the system's entropy for a caller in the tree. Libraries keep it, for temporary names."""
        while frame.f_back and package_of(frame) in ("random", __name__):
            frame = frame.f_back
        path = frame.f_code.co_filename
        return self.scopes.top.make_seed(path[len(self.owner.root):]) if path.startswith(self.owner.root) else None

    def _watch(self, library: str, module: Any, set_name: str, generator: Global) -> None:
        """Replaces the functions of `module` that seed `generator` and that set its state."""
        own_seed, own_set = module.seed, getattr(module, set_name)

        @functools.wraps(own_seed)
        def seed(*args: Any, **words: Any) -> Any:
            __tracebackhide__ = True
            caller = sys._getframe(1)
            if all(value is None for value in (*args, *words.values())):
                made = self._make_seed(caller)
                return own_seed() if made is None else generator.seed(made)
            is_randomly = package_of(caller) == RANDOMLY
            if self.obeys_randomly or not is_randomly:
                own_seed(*args, **words)
                self.scopes.top.seeded.update([library] if is_randomly or self._is_instructors(caller) else [])

        @functools.wraps(own_set)
        def set_state(*args: Any, **words: Any) -> None:
            __tracebackhide__ = True
            if self.obeys_randomly or package_of(sys._getframe(1)) != RANDOMLY:
                own_set(*args, **words)

        vars(module).update({"seed": seed, set_name: set_state})
        self.scopes.add(library, generator)

    def _patch_random(self, random: Any) -> None:
        original = random.Random.seed

        @functools.wraps(original)
        def seed(instance: Any, a: Any = None, *args: Any, **words: Any) -> None:
            __tracebackhide__ = True
            original(instance, self._make_seed(sys._getframe(1)) if a is None else a, *args, **words)

        self._watch("random", random, "setstate", Global(random.seed, random.getstate, random.setstate))
        random.Random.seed = seed

    def _patch_numpy(self, random: Any) -> None:
        seed, get_state = random.seed, random.get_state
        bits = getattr(random, "bit_generator", None)
        original: Any = getattr(bits, "randbits", None)

        def get() -> Any:
            """A state that can be compared."""
            state = get_state()
            return (state[0], state[1].tolist(), *state[2:]) if isinstance(state, tuple) else state

        def randbits(count: int) -> Any:
            """The entropy of default_rng(), RandomState() and SeedSequence()."""
            return self._make_seed(sys._getframe(1)) or original(count)

        self._watch("numpy", random, "set_state", Global(lambda number: seed(number % 2**32), get, random.set_state))
        if original:
            vars(bits)["randbits"] = randbits

    def _patch_hypothesis(self, core: Any) -> None:
        """Acts as --hypothesis-seed does, which also turns off the database of examples."""
        original: Any = getattr(core, "get_random_for_wrapped_test", None)
        ours = None

        def get_random(test: Any, wrapped: Any, *args: Any, **words: Any) -> Any:
            nonlocal ours
            if core.global_force_seed == ours:
                is_fixed = wrapped._hypothesis_internal_use_settings.derandomize
                core.global_force_seed = ours = None if is_fixed else self.scopes.top.make_seed("hypothesis")
            return original(test, wrapped, *args, **words)

        core.get_random_for_wrapped_test = get_random

    def _patch_constants(self, providers: Any) -> None:
        """Hypothesis would mix the constants in each project's source into its inputs."""
        providers.is_local_module_file = lambda path: False


def package_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


class Seeder:
    """The plugin that opens the scopes. `formats` is the Bridge of formats.py, or None. Paths are relative to the
    tree."""

    def __init__(self, job: dict[str, Any], owner: Any, formats: Any) -> None:
        self.seed, self.hidden_seed = job["given"]["seed"], job["given"]["hidden_seed"]
        self.owner, self.formats, self.has_settings = owner, formats, job["given"]["has_settings"]
        self.needs: dict[str, list[str]] = job["needs"]  # the instructor's files that each module loads
        self.thread = get_ident()
        self.randomly_seed: object = None
        self.scopes = Scopes(self.seed)
        self.libraries = Libraries(self.scopes, owner)
        # A process runs these once, so later modules take the resulting states from here.
        self.after_import: dict[str, States] = {}
        self.after_fixture: dict[str, States] = {}
        self.carried: dict[str, States] = {}     # by module
        self.used: set[tuple[str, str]] = set()  # (module, fixture)
        for name in [name for name in self.libraries.patches if name in sys.modules]:
            self.libraries.patch(name, sys.modules[name])
        for loader in (SourceFileLoader, AssertionRewritingHook):
            self._watch_loader(loader)

    def _choose_seed(self, path: str = "", name: str = "") -> int:
        """Visible tests have the same seed in a complete run as in its second run, which lacks the hidden seed."""
        return int(self.hidden_seed if self.hidden_seed and self.formats.is_hidden(path, name) else self.seed)

    # Imports

    def _watch_loader(self, loader: Any) -> None:
        original = loader.exec_module

        def exec_module(instance: Any, module: Any) -> None:
            name, leave = getattr(module, "__name__", ""), self._enter_file(getattr(module, "__file__", None))
            try:
                original(instance, module)
            finally:
                leave()
            self.libraries.patch(name, module)

        exec_module.__code__ = exec_module.__code__.replace(co_filename=IMPORTLIB)
        loader.exec_module = exec_module

    def _enter_file(self, file: object) -> Callable[[], object]:
        """Opens the scope of an import. Returns the function that ends it."""
        whole = os.path.abspath(file) if isinstance(file, str) else ""
        if not whole.startswith(self.owner.root) or get_ident() != self.thread:
            return lambda: None
        scopes, outer, path = self.scopes, self.scopes.top, whole[len(self.owner.root):]
        if self.owner.is_given(whole):
            is_nested = len(scopes.stack) > 1
            scopes.enter(derive(self._choose_seed(path), path), {**self._inherit(path), **scopes.read_seeded()})
            return lambda: self.after_import.setdefault(path, scopes.leave(is_nested))
        # A test may load a script of the project many times, and expect other numbers each time.
        scopes.enter(derive(outer.seed if outer.is_test else self.seed, path, outer.count(path)), scopes.read_seeded())
        return lambda: scopes.leave(outer.is_test)

    def _inherit(self, path: str) -> States:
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
            config.option.randomly_seed = self.randomly_seed  # run_all_in_order() has replaced it

    def _module_of(self, node: Any) -> str:
        return str(plugin.path_of(node)[len(self.owner.root):])

    def _run_node(self, node: Any, is_test: bool) -> Generator[None, Any, None]:
        module = self._module_of(node)
        if module not in self.needs:
            yield
            return
        carrier = "" if self.formats and self.formats.is_whole else module
        if carrier not in self.carried:
            self.carried[carrier] = {**self._inherit(module), **self.scopes.read_seeded()}
        states = self.carried[carrier]
        for name in getattr(node, "fixturenames", ()) if is_test else ():
            if (carrier, name) not in self.used:
                self.used.add((carrier, name))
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
        """Hooks of the project may have drawn numbers during the setup."""
        self.scopes.enter(derive(self.scopes.top.seed, "call"), self.scopes.read_seeded())
        yield
        self.scopes.leave(True)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_fixture_setup(self, fixturedef: Any, request: Any) -> Iterator[None]:
        """The seed does not depend on the test that happens to need the fixture first."""
        is_shared = fixturedef.scope in ("session", "package")
        place = () if is_shared else (self._module_of(request.node), name_of(request.node))
        # The names of the fixtures for setup_module() and the like end in the module's name, which the project affects.
        name = fixturedef.argname.partition("_fixture_")[0] if fixturedef.argname[0] == "_" else fixturedef.argname
        code = getattr(fixturedef.func, "__code__", None)
        seed = self._choose_seed(*place)
        self.scopes.enter(derive(seed, place, name, getattr(request, "param_index", 0)), self.scopes.read_seeded())
        yield
        changed = self.scopes.leave(not (code and self.owner.is_projects(code.co_filename)))
        if is_shared and code and self.owner.is_given(code.co_filename):
            self.after_fixture[fixturedef.argname] = changed


def name_of(node: Any) -> str:
    """The id without the path, which depends on the project's rootdir."""
    return str(node.nodeid.partition("::")[2])
