"""Makes random numbers reproducible, so that every student's project gets the same test inputs.

A run is divided into nested scopes, such as an import, a test or a notebook cell. Entering a scope saves the global
generators of `random`, NumPy and Faker and seeds them anew, and leaving it restores them. So numbers drawn in one scope
do not shift those of another. A generator that the instructor's code has seeded can carry its state across scopes.
Hypothesis, and generators created without a seed, get seeds derived from that of the scope.

runner/harness/seeds.py and the notebook kernel use this file. The harness has its own copy, so it imports nothing from
this package.
"""
from __future__ import annotations

import functools
import os
import sys
from _blake2 import blake2b
from types import FrameType
from typing import Any, Callable, Dict, NamedTuple, Sequence

States = Dict[str, Any]  # the states of global generators, by library
# A function that is called before a file is imported, and returns a function to call afterwards.
EnterFile = Callable[[object], Callable[[], object]]
RANDOMLY = "pytest_randomly"
IMPORTLIB = "<frozen importlib._bootstrap_external>"  # tracebacks and warnings leave out the frames of this file


class Global(NamedTuple):
    """The global generator of a library."""

    seed: Callable[[int], None]
    get: Callable[[], Any]
    set: Callable[[Any], None]


def derive(*parts: object) -> int:
    """Returns a 64-bit seed that depends only on `parts`."""
    return int.from_bytes(blake2b(ascii(parts).encode(), digest_size=8).digest(), "big")


class Scope:
    """One level of the stack. The generators in `start` begin with those states, and the others with `seed`."""

    def __init__(self, seed: int, start: States, is_test: bool) -> None:
        self.seed = seed
        self.start = start
        self.is_test = is_test      # it is a test, or lies inside one
        self.seeded = set(start)    # the libraries that the instructor has seeded
        self.saved: States = {}     # the states of all generators, while an inner scope runs
        self.counts: dict[str, int] = {}

    def count(self, name: str) -> int:
        self.counts[name] = self.counts.get(name, 0) + 1
        return self.counts[name]

    def make_seed(self, name: str) -> int:
        """Returns the next seed in this scope's sequence for `name`."""
        return derive(self.seed, name, self.count(name))


class Scopes:
    """The stack of scopes. The bottom scope serves code outside of all others, such as pytest's hooks."""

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
        """Returns the current states of the generators that the instructor has seeded."""
        return {library: self.generators[library].get() for library in self.top.seeded}

    def enter(self, seed: int, start: States, is_test: bool = False) -> None:
        self.top.saved = {library: generator.get() for library, generator in self.generators.items()}
        self.stack.append(Scope(seed, start, is_test or self.top.is_test))
        self._load(start)

    def leave(self, hands_on: bool) -> States:
        """Leaves the top scope, and returns the states of the instructor-seeded generators that changed in it. With
        `hands_on`, the outer scope continues from those states."""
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
    """Patches each source of random numbers when it has been imported. It imports none of them itself.

    `owner.root` is the project's folder, and `owner.is_given(path)` says whether a file is the instructor's.
    """

    def __init__(self, scopes: Scopes, owner: Any) -> None:
        self.scopes, self.owner = scopes, owner
        # pytest-randomly is obeyed only if the instructor has set its seed, since a single project may have installed
        # it.
        self.obeys_randomly = False
        self.patches = {"random": self._patch_random, "numpy.random": self._patch_numpy,
                        "hypothesis.core": self._patch_hypothesis,
                        "hypothesis.internal.conjecture.providers": self._patch_constants,
                        "faker.generator": self._patch_faker}
        self.wrappers = {"random"}  # packages that seed a generator on behalf of their caller

    def watch_imports(self, loaders: Sequence[Any], enter_file: EnterFile) -> None:
        """Patches the libraries that are loaded, and the others when one of the classes `loaders` imports them."""
        for name in [name for name in self.patches if name in sys.modules]:
            self.patch(name, sys.modules[name])
        for loader in loaders:
            self._watch_loader(loader, enter_file)

    def _watch_loader(self, loader: Any, enter_file: EnterFile) -> None:
        original = loader.exec_module

        def exec_module(instance: Any, module: Any) -> None:
            name, leave = getattr(module, "__name__", ""), enter_file(getattr(module, "__file__", None))
            try:
                original(instance, module)
            finally:
                leave()
            self.patch(name, module)

        exec_module.__code__ = exec_module.__code__.replace(co_filename=IMPORTLIB)
        loader.exec_module = exec_module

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
        """Returns a seed to use in place of system entropy if the caller is in the project's folder. Returns None for
        libraries, which need real entropy for temporary names."""
        while frame.f_back and (package_of(frame) in self.wrappers or frame.f_globals is globals()):
            frame = frame.f_back
        path = frame.f_code.co_filename
        return self.scopes.top.make_seed(self.name_caller(path)) if path.startswith(self.owner.root) else None

    def name_caller(self, path: str) -> str:
        """Returns the name of the sequence from which code in the file `path` gets its seeds."""
        return path[len(self.owner.root):]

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
                if library == "faker" and self._is_instructors(sys._getframe(1)):  # factory_boy seeds it in this way
                    self.scopes.top.seeded.add(library)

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
            """Returns the state with its array as a list, so that states can be compared."""
            state = get_state()
            return (state[0], state[1].tolist(), *state[2:]) if isinstance(state, tuple) else state

        def randbits(count: int) -> Any:
            """Replaces the entropy source of default_rng(), RandomState() and SeedSequence()."""
            return self._make_seed(sys._getframe(1)) or original(count)

        self._watch("numpy", random, "set_state", Global(lambda number: seed(number % 2**32), get, random.set_state))
        if original:
            vars(bits)["randbits"] = randbits

    def _patch_faker(self, generator: Any) -> None:
        """Its seed differs from that of `random`, or both would draw the same numbers."""
        shared = generator.random
        seed = shared.seed
        self._watch("faker", shared, "setstate",
                    Global(lambda number: seed(derive(number, "faker")), shared.getstate, shared.setstate))
        generator.Generator._is_seeded = True  # otherwise binary() reads the system's entropy
        self.wrappers.add("faker")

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
        """Stops Hypothesis from mixing constants from the project's source into its inputs."""
        providers.is_local_module_file = lambda path: False


def package_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]
