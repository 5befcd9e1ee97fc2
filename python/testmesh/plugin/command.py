"""The words of the command line. Each option goes to the mesh, has its effect here, or is refused by name."""

from __future__ import annotations

import importlib.util
import os
import re
import shlex
from typing import TYPE_CHECKING, Any, Callable, Iterable, Iterator, NamedTuple

import pytest

if TYPE_CHECKING:
    from testmesh.plugin.resident import Resident

# Groups of options that shape the report or divide the work; those of pytest, pytest-xdist and report plugins.
LOCAL_GROUPS = frozenset(("mesh", "terminal reporting", "xdist", "reporting"))
LOCAL = frozenset(("--noconftest", "--lf", "--last-failed", "--ff", "--failed-first", "--nf", "--new-first",
                   "--lfnf", "--last-failed-no-failures", "--cache-clear", "-x", "--exitfirst", "--maxfail", "--debug"))
OF_XDIST = frozenset(("-n", "--numprocesses", "--maxprocesses", "--dist", "--max-worker-restart"))  # each has a value
INTERACTIVE = {"usepdb": "--pdb", "trace": "--trace", "stepwise": "--stepwise", "stepwise_skip": "--stepwise-skip",
               "stepwise_reset": "--stepwise-reset", "looponfail": "--looponfail", "setuponly": "--setup-only",
               "setupplan": "--setup-plan"}
UPDATES = ("--snapshot-update", "--force-regen", "--regen-all", "--regen-from")  # beginnings of names
# The options of pytest-cov and pytest-xdist, which need not be installed here.
TOLERATED = re.compile("|".join(("--(no-)?cov(-.+)?|-d|--(tx|maxschedchunk|(no-)?loadscope-reorder)", *OF_XDIST)))
OWN_NAMES = ("testmesh", "testmesh.plugin")


class Word(NamedTuple):
    """An option with its values, or without a name a path. `head` is what stands in one word with the first value."""

    name: str
    head: str
    values: list[str]
    is_known: bool = True

    def spell(self) -> list[str]:
        if self.head:
            return [self.head + self.values[0]]
        return [self.name, *self.values] if self.name else self.values


def without(words: Iterable[Word], is_dropped: Callable[[Word], bool]) -> list[Word]:
    """In `--cov -q tests` without `-q` the path would become a value, so such an option moves to the end."""
    kept: list[Word] = []
    moved: list[Word] = []
    has_gap = False
    for word in words:
        if is_dropped(word):
            has_gap = True
            continue
        while has_gap and not word.name and kept and kept[-1].name and not kept[-1].values:
            moved.insert(0, kept.pop())
        kept.append(word)
        has_gap = False
    return kept + moved


def is_importable(warning_filter: str) -> bool:
    category = [*warning_filter.split(":"), "", ""][2].strip()
    package = category.partition(".")[0]
    return "." not in category or not package.isidentifier() or importlib.util.find_spec(package) is not None


def plugins_of_variable() -> list[str]:
    return [name.strip() for name in os.environ.get("PYTEST_PLUGINS", "").split(",") if name.strip()]


class Command:
    """Made before pytest reads conftest.py files: what those add is for the tests, in whichever group."""

    resident: Resident  # set before forwarded() is called
    is_mirror = False  # the mesh has the plugins of this machine

    def __init__(self, config: pytest.Config, parser: Any, args: list[str]) -> None:
        self.config, self.parser, self.args = config, parser, list(args)
        grouped = {name for group in parser._groups if group.name in LOCAL_GROUPS
                   for option in group.options for name in option.names()}
        self.local = (grouped | LOCAL | OF_XDIST) - {"--full-trace", "--allure-no-capture"}
        self.settings: list[Word] = []  # of `addopts`, which the mesh reads itself
        self.typed: list[Word] = []     # with those of PYTEST_ADDOPTS
        self.hidden: list[Word] = []    # those of `typed` that reach the mesh as secrets (addopts.py)

    def tolerate_settings(self) -> str | None:
        """Settings may speak of packages that only the mesh installs. There they are checked. Names the first lack."""
        config: Any = self.config
        lacks = []
        for filters in (config.getini("filterwarnings"), config.known_args_namespace.pythonwarnings or []):
            lacks += [f"the warning filter {text} needs a package" for text in filters if not is_importable(text)]
            filters[:] = filter(is_importable, filters)
        try:
            type(config)._validate_plugins(config)
        except pytest.UsageError as error:
            lacks.append("required plugins are missing here: " + str(error).partition(": ")[2])
        return next(iter(lacks), None)

    def list_unknown(self) -> list[str]:
        """After read(): the options that belong to no local plugin."""
        return [word.name for word in self.settings + self.typed
                if not word.is_known and not word.name.startswith("--mesh")]

    def read_addopts(self, text: str) -> list[Word]:
        """After read(): the items of `typed` that come from this value of PYTEST_ADDOPTS, and are for the mesh."""
        return without(self.typed[:len(list(self._split(shlex.split(text))))], self._is_local)

    def read(self) -> list[str]:
        """Returns the words for the pytest here: without the options of plugins that it lacks."""
        count = len(self.config.getini("addopts"))
        self.settings, self.typed = list(self._split(self.args[:count])), list(self._split(self.args[count:]))
        words = without(self.settings + self.typed, lambda word: not (word.is_known or word.name.startswith("--mesh")))
        return [text for word in words for text in word.spell()]

    def _split(self, args: Iterable[str]) -> Iterator[Word]:
        """As argparse does. The value of an unknown option looks like a path, and keeps its place."""
        actions = (getattr(self.parser, "optparser", None) or self.parser._getparser())._option_string_actions
        left = list(args)
        while left:
            text = left.pop(0)
            if text == "--":
                yield from (Word("", "", [path]) for path in left)
                return
            if not text.startswith("-") or text == "-":
                yield Word("", "", [text])
                continue
            is_long = text.startswith("--") or text.partition("=")[0] in actions
            name = text.partition("=")[0] if is_long else text[:2]
            action, rest = actions.get(name), text[len(name):]
            nargs = action.nargs if action else None if name in OF_XDIST else 0
            if rest and action and nargs == 0 and not is_long:  # -vx
                left.insert(0, "-" + rest)
                yield Word(name, "", [])
            elif rest:
                head = name + "=" if rest.startswith("=") else name
                yield Word(name, head, [text[len(head):]], bool(action))
            else:
                most = nargs if isinstance(nargs, int) else 1 if nargs in (None, "?") else len(left)
                count = next((at for at, value in enumerate(left[:most]) if value.startswith("-") and " " not in value),
                             most)
                yield Word(name, "", left[:count], bool(action))
                del left[:count]

    def values(self, name: str) -> list[str]:
        """The values of an option, which may be unknown here; "" for each use without a value."""
        words = [*self.settings, *self.typed, Word("-", "", [])]
        return ["".join(word.values or ([] if after.name or word.is_known else after.values))
                for word, after in zip(words, words[1:]) if word.name == name]

    def _is_local(self, word: Word) -> bool:
        if word.name == "-p":
            return "".join(word.values).strip() in (*OWN_NAMES, *self.resident.names)
        if word.is_known and word.name.startswith("--json-report"):  # that plugin adds fields to the reports
            return not self.is_mirror
        return word.name in self.local or word.name in self.resident.options

    def name_plugins(self) -> list[str]:
        return [name for name in map(str.strip, plugins_of_variable() + self.values("-p")) if name not in OWN_NAMES]

    def _inline_flags(self) -> set[str]:
        """The flags of --inline-snapshot, also if a shortcut such as --fix has set them."""
        text = getattr(self.config.option, "inline_snapshot", None) or "".join(self.values("--inline-snapshot")[-1:])
        return set(text.split(",")) - {"", "disable"}

    def name_interactive(self) -> str | None:
        """An option that needs this terminal."""
        return next((name for dest, name in INTERACTIVE.items() if getattr(self.config.option, dest, False)),
                    "--inline-snapshot=review" if "review" in self._inline_flags() else None)

    def name_update(self) -> str | None:
        """An option that rewrites files of the checkout."""
        return next((word.name for word in self.settings + self.typed if word.name.startswith(UPDATES)),
                    "--inline-snapshot" if self._inline_flags() else None)

    def forwarded(self, stops_itself: bool) -> list[Word]:
        """The words for the mesh. Only with `stops_itself` the pytest there gets the limit of `--maxfail`."""
        option = self.config.option
        words = without((*(Word("-p", "", [name]) for name in plugins_of_variable()), *self.typed), self._is_local)
        words = without(words, lambda word: any(word is hidden for hidden in self.hidden))
        if self.is_mirror and getattr(option, "json_report", False):
            words.append(Word("--json-report-file", "--json-report-file=", ["none"]))
        if any(word.name.startswith("--mesh") or self.resident.names for word in self.settings):
            kept = [text for word in without(self.settings, self._is_local) for text in word.spell()]
            words.append(Word("-o", "", ["addopts=" + shlex.join(kept)]))
        if option.maxfail:
            words.append(Word("--maxfail", "--maxfail=", [str(option.maxfail if stops_itself else 0)]))
        if "last" in self.values("--randomly-seed") and hasattr(option, "randomly_seed"):  # the cache is only here
            words.append(Word("--randomly-seed", "--randomly-seed=", [str(option.randomly_seed)]))
        return words + list(self._form_of_messages())

    def _form_of_messages(self) -> Iterator[Word]:
        """Tracebacks and comparisons are worded where the tests run."""
        option = self.config.option
        steps = {"-v": 1, "--verbose": 1, "-q": -1, "--quiet": -1}
        louder = sum(steps.get(word.name, 0) for word in self.settings)
        if getattr(option, "verbose", 0) > 0:
            yield from [Word("-v", "", [])] * (option.verbose - louder)
        style = getattr(option, "tbstyle", "auto")
        if style not in ("auto", "no"):
            yield Word("--tb", "--tb=", ["short" if style == "line" else style])
        if getattr(option, "showlocals", False):
            yield Word("--showlocals", "", [])
