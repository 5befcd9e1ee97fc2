"""Parses pytest's command line, and divides it between the local pytest and the pytest on the mesh.

Options that shape the report apply here, and the others are forwarded. Options of plugins that are not installed here
are hidden from the local pytest. run.py also asks for the options that cannot work on a mesh, such as --pdb.
"""

from __future__ import annotations

import importlib.util
import os
import re
import shlex
from typing import TYPE_CHECKING, Any, Callable, Iterable, Iterator, NamedTuple

import pytest

if TYPE_CHECKING:
    from testmesh.plugin.local_plugins import LocalPlugins

# Groups of options that shape the report or divide the work; those of pytest, pytest-xdist and report plugins.
LOCAL_GROUPS = frozenset(("mesh", "terminal reporting", "xdist", "reporting"))
LOCAL_OPTIONS = frozenset(("--noconftest", "--lf", "--last-failed", "--ff", "--failed-first", "--nf", "--new-first",
                           "--lfnf", "--last-failed-no-failures", "--cache-clear", "-x", "--exitfirst", "--maxfail",
                           "--debug"))
# These options of pytest-xdist each take a value.
XDIST_OPTIONS = frozenset(("-n", "--numprocesses", "--maxprocesses", "--dist", "--max-worker-restart"))
INTERACTIVE = {"usepdb": "--pdb", "trace": "--trace", "stepwise": "--stepwise", "stepwise_skip": "--stepwise-skip",
               "stepwise_reset": "--stepwise-reset", "looponfail": "--looponfail", "setuponly": "--setup-only",
               "setupplan": "--setup-plan"}
UPDATE_PREFIXES = ("--snapshot-update", "--force-regen", "--regen-all", "--regen-from")  # these rewrite the checkout
# The options of the plugins that need not be installed here.
TOLERATED = {"pytest-cov": "--(no-)?cov(-.+)?",
             "pytest-xdist": "|".join(("-d|--(tx|maxschedchunk|(no-)?loadscope-reorder)", *XDIST_OPTIONS))}
OWN_NAMES = ("testmesh", "testmesh.plugin")


def find_owner(option: str) -> str | None:
    """Returns the tolerated plugin that declares an option."""
    return next((plugin for plugin, options in TOLERATED.items() if re.fullmatch(options, option)), None)


class Argument(NamedTuple):
    """An option with its values, or a positional argument if `name` is empty.

    `head` is the text that is joined to the value, such as "--tb=" in "--tb=short". `is_known` is False for an option
    that no local plugin declares."""

    name: str
    head: str
    values: list[str]
    is_known: bool = True

    def to_argv(self) -> list[str]:
        if self.head:
            return [self.head + self.values[0]]
        return [self.name, *self.values] if self.name else self.values


def without(arguments: Iterable[Argument], is_dropped: Callable[[Argument], bool]) -> list[Argument]:
    """Returns the arguments that are not dropped.

    Dropping `-q` from `--cov -q tests` would make the path a value of --cov, so such an option moves to the end."""
    kept: list[Argument] = []
    moved: list[Argument] = []
    has_gap = False
    for arg in arguments:
        if is_dropped(arg):
            has_gap = True
            continue
        while has_gap and not arg.name and kept and kept[-1].name and not kept[-1].values:
            moved.insert(0, kept.pop())
        kept.append(arg)
        has_gap = False
    return kept + moved


def is_importable(warning_filter: str) -> bool:
    category = [*warning_filter.split(":"), "", ""][2].strip()
    package = category.partition(".")[0]
    return "." not in category or not package.isidentifier() or importlib.util.find_spec(package) is not None


def list_env_plugins() -> list[str]:
    return [name.strip() for name in os.environ.get("PYTEST_PLUGINS", "").split(",") if name.strip()]


class Command:
    """The command line of this run. Create it before pytest loads conftest.py files: their options must be forwarded,
    whichever group they are in."""

    local_plugins: LocalPlugins  # the plugins that are not sent; run.py sets this before forwarded() is called
    is_mirror = False  # True in mirror mode, where the mesh has the plugins of this machine

    def __init__(self, config: pytest.Config, parser: Any, args: list[str]) -> None:
        self.config, self.parser, self.args = config, parser, list(args)
        grouped = {name for group in parser._groups if group.name in LOCAL_GROUPS
                   for option in group.options for name in option.names()}
        self.local = (grouped | LOCAL_OPTIONS | XDIST_OPTIONS) - {"--full-trace", "--allure-no-capture"}
        self.settings: list[Argument] = []  # from the setting `addopts`, which the mesh reads itself
        self.typed: list[Argument] = []  # from PYTEST_ADDOPTS and the command line
        self.hidden: list[Argument] = []  # the items of `typed` that are sent as secrets (addopts.py)

    def tolerate_settings(self) -> str | None:
        """Drops the warning filters whose package is missing here, and checks `required_plugins`. Returns the first
        problem, or None. These are not errors, since the mesh may install the packages and checks them again."""
        config: Any = self.config
        problems = []
        for filters in (config.getini("filterwarnings"), config.known_args_namespace.pythonwarnings or []):
            problems += [f"the warning filter {text} needs a package" for text in filters if not is_importable(text)]
            filters[:] = filter(is_importable, filters)
        try:
            type(config)._validate_plugins(config)
        except pytest.UsageError as error:
            problems.append("required plugins are missing here: " + str(error).partition(": ")[2])
        return next(iter(problems), None)

    def list_unknown(self) -> list[str]:
        """Returns the options that no local plugin declares. Call read() first."""
        return [arg.name for arg in self.settings + self.typed
                if not arg.is_known and not arg.name.startswith("--mesh")]

    def list_typed(self, addopts: str | None = None) -> list[Argument]:
        """Returns the items of `typed` that are to be forwarded; with `addopts`, the value of PYTEST_ADDOPTS, only
        those that come from it. Call read() first."""
        count = None if addopts is None else len(list(self._split(shlex.split(addopts))))
        return without(self.typed[:count], self._is_local)

    def read(self) -> None:
        """Fills `settings` and `typed`. They lack the options that plugins have added, which do so on the mesh too."""
        count = len(self.config.getini("addopts"))
        self.settings, self.typed = list(self._split(self.args[:count])), list(self._split(self.args[count:]))

    def drop_unknown(self, args: list[str]) -> list[str]:
        arguments = without(self._split(args), lambda arg: not (arg.is_known or arg.name.startswith("--mesh")))
        return [text for arg in arguments for text in arg.to_argv()]

    def advise(self, unknown: str) -> str:
        """Says what to do about an unknown option. It may be one of `testmesh run`."""
        if unknown in ("--test-timeout", "--timeout"):
            return "to limit the time of each test, install pytest-timeout and use --timeout=SECONDS"
        if "--mesh" + unknown[1:] in self._list_actions():
            return "write --mesh" + unknown[1:]
        return "for a plugin that only the mesh installs, add --mesh-mode=detect"

    def _list_actions(self) -> Any:
        return (getattr(self.parser, "optparser", None) or self.parser._getparser())._option_string_actions

    def _split(self, args: Iterable[str]) -> Iterator[Argument]:
        """Groups options with their values as argparse does. An unknown option's value is taken for a positional
        one."""
        actions, left = self._list_actions(), list(args)
        while left:
            text = left.pop(0)
            if text == "--":
                yield from (Argument("", "", [path]) for path in left)
                return
            if not text.startswith("-") or text == "-":
                yield Argument("", "", [text])
                continue
            is_long = text.startswith("--") or text.partition("=")[0] in actions
            name = text.partition("=")[0] if is_long else text[:2]
            action, rest = actions.get(name), text[len(name):]
            nargs = action.nargs if action else None if name in XDIST_OPTIONS else 0
            if rest and action and nargs == 0 and not is_long:  # combined flags, such as -vx
                left.insert(0, "-" + rest)
                yield Argument(name, "", [])
            elif rest:
                head = name + "=" if rest.startswith("=") else name
                yield Argument(name, head, [text[len(head):]], bool(action))
            else:
                most = nargs if isinstance(nargs, int) else 1 if nargs in (None, "?") else len(left)
                count = next((at for at, value in enumerate(left[:most]) if value.startswith("-") and " " not in value),
                             most)
                yield Argument(name, "", left[:count], bool(action))
                del left[:count]

    def values(self, name: str) -> list[str]:
        """The values of an option, which may be unknown here; "" for each use without a value."""
        arguments = [*self.settings, *self.typed, Argument("-", "", [])]
        return ["".join(arg.values or ([] if after.name or arg.is_known else after.values))
                for arg, after in zip(arguments, arguments[1:]) if arg.name == name]

    def _is_local(self, arg: Argument) -> bool:
        if arg.name == "-p":
            return "".join(arg.values).strip() in (*OWN_NAMES, *self.local_plugins.names)
        if arg.is_known and arg.name.startswith("--json-report"):  # that plugin adds fields to the reports
            return not self.is_mirror
        return arg.name in self.local or arg.name in self.local_plugins.options

    def list_plugins(self) -> list[str]:
        return [name for name in map(str.strip, list_env_plugins() + self.values("-p")) if name not in OWN_NAMES]

    def _inline_flags(self) -> set[str]:
        """The flags of --inline-snapshot, also if a shortcut such as --fix has set them."""
        text = getattr(self.config.option, "inline_snapshot", None) or "".join(self.values("--inline-snapshot")[-1:])
        return set(text.split(",")) - {"", "disable"}

    def find_interactive_option(self) -> str | None:
        """Returns the name of a given option that needs this terminal, or None."""
        return next((name for dest, name in INTERACTIVE.items() if getattr(self.config.option, dest, False)),
                    "--inline-snapshot=review" if "review" in self._inline_flags() else None)

    def find_update_option(self) -> str | None:
        """Returns the name of a given option that rewrites files of the checkout, or None."""
        return next((arg.name for arg in self.settings + self.typed if arg.name.startswith(UPDATE_PREFIXES)),
                    "--inline-snapshot" if self._inline_flags() else None)

    def forwarded(self, stops_itself: bool) -> list[Argument]:
        """Returns the arguments for the pytest on the mesh. It gets the limit of --maxfail only if `stops_itself`."""
        option = self.config.option
        arguments = without((*(Argument("-p", "", [name]) for name in list_env_plugins()), *self.typed), self._is_local)
        arguments = without(arguments, lambda arg: any(arg is hidden for hidden in self.hidden))
        if self.is_mirror and getattr(option, "json_report", False):
            arguments.append(Argument("--json-report-file", "--json-report-file=", ["none"]))
        if any(arg.name.startswith("--mesh") or self.local_plugins.names for arg in self.settings):
            kept = [text for arg in without(self.settings, self._is_local) for text in arg.to_argv()]
            arguments.append(Argument("-o", "", ["addopts=" + shlex.join(kept)]))
        if option.maxfail:
            arguments.append(Argument("--maxfail", "--maxfail=", [str(option.maxfail if stops_itself else 0)]))
        if "last" in self.values("--randomly-seed") and hasattr(option, "randomly_seed"):  # the cache is only here
            arguments.append(Argument("--randomly-seed", "--randomly-seed=", [str(option.randomly_seed)]))
        return arguments + list(self._traceback_options())

    def _traceback_options(self) -> Iterator[Argument]:
        """Yields the display options that the mesh needs too, because it formats tracebacks and comparisons."""
        option = self.config.option
        steps = {"-v": 1, "--verbose": 1, "-q": -1, "--quiet": -1}
        addopts_verbosity = sum(steps.get(arg.name, 0) for arg in self.settings)
        if getattr(option, "verbose", 0) > 0:
            yield from [Argument("-v", "", [])] * (option.verbose - addopts_verbosity)
        style = getattr(option, "tbstyle", "auto")
        if style not in ("auto", "no"):
            yield Argument("--tb", "--tb=", ["short" if style == "line" else style])
        if getattr(option, "showlocals", False):
            yield Argument("--showlocals", "", [])
