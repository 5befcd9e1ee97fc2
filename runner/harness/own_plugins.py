"""Keeps a project's conftest.py files and plugins out of the pytest that runs an instructor's tests.

Only this run of pytest is affected. The files stay, so a test that starts pytest on the project's own tests gets them.
Plugins of installed packages are loaded, except those in DISTURBING and those that come from a student's `pip freeze`.
describe.zip has a copy of this file, for `testmesh repro`.
"""
from __future__ import annotations

import contextlib
import functools
import importlib.machinery
import importlib.metadata
import importlib.util
import os
import re
import site
import sys
import types
from _blake2 import blake2b
from typing import Any, Callable, Collection, Iterator, Sequence

import _pytest.config
import pytest

GIVEN = ".testmesh/given"  # lists the hash of the path of each file of the instructor (runner/intake/given/reserved.h)
# pytest's settings files, each with the text that makes it count; as in runner/intake/given/given.c.
SETTINGS = {"pytest.toml": b"", ".pytest.toml": b"", "pytest.ini": b"", ".pytest.ini": b"",
            "pyproject.toml": b"[tool.pytest", "tox.ini": b"[pytest]", "setup.cfg": b"[tool:pytest]"}
HIDDEN_SUFFIX = ".testmesh-aside"
NOT_LOADED = "%s is not loaded for the instructor's tests; own_plugins = yes in their testmesh.ini allows it"
# Packages whose plugins shuffle, select or repeat tests, with the options and markers that name them.
DISTURBING = {"pytest-randomly": r"--randomly-|-p\W*randomly", "pytest-random-order": r"--random-order|random_order\b",
              "pytest-reverse": r"--reverse\b", "pytest-testmon": r"--testmon", "pytest-picked": r"--picked\b",
              "pytest-split": r"--splits\b", "pytest-shard": r"--num-shards\b",
              "pytest-repeat": r"--count\b|mark\.repeat\b", "pytest-flakefinder": r"--flake-finder\b",
              "pytest-rerunfailures": r"\breruns\b|mark\.flaky\b", "pytest-retry": r"--retries\b|mark\.flaky\b"}
BLOCKED = "%s is not loaded for the instructor's tests, which do not name it: it shuffles, selects or repeats tests"
GIVEN_SET = ".testmesh/given-set"  # the instructor's pins, if all other packages come from a student's replaced list
ADDED = "the plugin of %s is not loaded for the instructor's tests, because only the project's list names that package"
SEARCHED_BYTES = 1 << 20  # of one file


class Origins:
    """Tells the project's files from the instructor's. Paths are absolute."""

    def __init__(self, root: str) -> None:
        self.root = os.path.realpath(root)
        with open(os.path.join(root, GIVEN), encoding="utf-8") as file:
            self.given = set(file.read().split())

    def name(self, path: object) -> str:
        """Returns the path from the root. A link to a file keeps its own name."""
        folder, base = os.path.split(str(path))
        return os.path.relpath(os.path.join(os.path.realpath(folder), base), self.root)

    def is_inside(self, path: object) -> bool:
        return self.name(path).split(os.sep)[0] != os.pardir

    def is_projects(self, path: object) -> bool:
        return bool(path) and self.is_inside(path) and \
            blake2b(os.fsencode(self.name(path)), digest_size=32).hexdigest() not in self.given


def list_plugins(root: str, modules: Sequence[str], has_settings: bool, is_allowed: bool,
                 note: Callable[[str], None]) -> list[object]:
    """Returns the plugins to pass to pytest.main(); call it right before that. `has_settings`: the instructor is known
    to have settings for pytest. `is_allowed`: testmesh.ini has own_plugins = yes. `note` takes messages for the
    user."""
    origins = Origins(root)
    settings = list(filter(has_section, list_above(root, modules, SETTINGS)))
    competing = [path for path in settings if origins.is_projects(path)]
    if has_settings or competing != settings:
        hide_settings(list(filter(origins.is_projects, list_above(root, modules, SETTINGS))))
        if competing:
            note("the instructor's settings for pytest replace those in " + ", ".join(map(origins.name, competing)))
    if is_allowed:
        return [Blocker(origins, note)]
    plugin = Filter(origins, note)
    for path in filter(origins.is_projects, list_above(root, modules, ["conftest.py"])):  # also under --noconftest
        plugin.note_skipped("the project's " + origins.name(path))
    return [Blocker(origins, note), plugin]


def list_above(root: str, modules: Sequence[str], names: Collection[str]) -> list[str]:
    """The files of these names in the folders that contain the modules."""
    folders = {"", *(path[:at] for path in modules for at, letter in enumerate(path) if letter == "/")}
    return sorted(filter(os.path.isfile, (os.path.join(root, folder, name) for folder in folders for name in names)))


def has_section(path: str) -> bool:
    with open(path, "rb") as file:
        return SETTINGS[os.path.basename(path)] in file.read()


def hide_settings(paths: Sequence[str]) -> None:
    """Makes these files absent while the next run of pytest chooses its settings, by renaming them for that time."""
    names = vars(_pytest.config)
    choose = names["determine_setup"]

    def choose_without(*arguments: Any, **kwargs: Any) -> Any:
        names["determine_setup"] = choose
        with contextlib.ExitStack() as undo:
            for path in paths:
                os.rename(path, path + HIDDEN_SUFFIX)
                undo.callback(os.rename, path + HIDDEN_SUFFIX, path)
            return choose(*arguments, **kwargs)

    names["determine_setup"] = choose_without


def drop_unknown_options(config: Any, parser: Any, args: list[str]) -> None:
    """Removes unknown options from `args`, since the project's addopts may have options of plugins that are not
    loaded."""
    try:
        _, unknown = parser.parse_known_and_unknown_args(list(args), type(config.option)(**vars(config.option)))
    except Exception:
        return  # pytest reports the mistake
    args[:] = [arg for arg in args if arg not in unknown or arg[:1] != "-"]


def find_file(target: str) -> str:
    """The file that importing "a.b" or "a.b:c" would run last; "" if there is none. Imports nothing."""
    top, *inner = target.partition(":")[0].strip().split(".")
    try:
        spec = importlib.util.find_spec(top)
    except (ImportError, ValueError):
        return ""
    for name in inner:
        spec = spec and (importlib.machinery.PathFinder.find_spec(name, list(spec.submodule_search_locations or ()))
                         or spec)
    return str(spec.origin) if spec and spec.has_location else ""


@contextlib.contextmanager
def replaced(owner: object, name: str, value: object) -> Iterator[None]:
    before = getattr(owner, name)
    setattr(owner, name, value)
    try:
        yield
    finally:
        setattr(owner, name, before)


def read_instructor_texts(origins: Origins) -> str:
    """The texts in which an instructor can name a plugin: arguments, settings and requirements, and the imports,
    markers and `pytest_plugins` of code. Comments are left out."""
    texts = [*sys.argv[1:], os.environ.get("PYTEST_ADDOPTS", ""), os.environ.get("PYTEST_PLUGINS", "")]
    for folder, _, names in os.walk(origins.root):
        for path in (os.path.join(folder, name) for name in names):
            if origins.is_projects(path) or not os.path.isfile(path):
                continue
            with open(path, "rb") as file:  # without its zeros, UTF-16 is readable too
                text = re.sub(r"#.*|(?<!\S);.*", "", file.read(SEARCHED_BYTES).replace(b"\0", b"").decode("latin-1"))
            texts += re.findall(r"\b(?:pytest_|mark\.)\w+", text) if path.endswith(".py") else [text]
    return "\n".join(texts)


def list_added_plugins(root: str) -> dict[str, importlib.metadata.Distribution]:
    """Maps names to the environment's packages with plugins that are not in GIVEN_SET. Returns {} without that file."""
    try:
        with open(os.path.join(root, GIVEN_SET), encoding="utf-8") as file:
            given = {line.partition("==")[0] for line in file}
    except FileNotFoundError:
        return {}
    packages = {re.sub(r"[-_.]+", "-", package.metadata["Name"] or "").lower(): package
                for package in importlib.metadata.distributions(path=site.getsitepackages())
                if any(point.group == "pytest11" for point in package.entry_points)}
    return {name: package for name, package in packages.items() if name not in given}


def block(pluginmanager: Any, package: importlib.metadata.Distribution) -> None:
    for point in package.entry_points:
        if point.group == "pytest11":
            pluginmanager.set_blocked(point.name)
            pluginmanager.set_blocked(point.value)


class Blocker:
    """A pytest plugin that does `-p no:NAME` for the installed DISTURBING plugins that the instructor does not name,
    and for those of a student's `pip freeze`, which may be too old for the instructor's pytest."""

    def __init__(self, origins: Origins, note: Callable[[str], None]) -> None:
        self.origins, self.note = origins, note

    def pytest_addoption(self, pluginmanager: Any) -> None:
        installed = {name: package for name in DISTURBING for package in importlib.metadata.distributions(name=name)}
        text = read_instructor_texts(self.origins) if installed else ""
        for name, package in installed.items():
            if re.search(name.replace("-", "[-_.]") + r"\b|" + DISTURBING[name], text, re.I):
                continue
            self.note(BLOCKED % name)
            block(pluginmanager, package)
        for name, package in list_added_plugins(self.origins.root).items():
            self.note(ADDED % name)
            block(pluginmanager, package)


class Filter:
    """A pytest plugin that skips the project's plugins, by wrapping each method with which pytest loads one."""

    def __init__(self, origins: Origins, note: Callable[[str], None]) -> None:
        self.origins = origins
        # The cache makes each note appear only once.
        self.note_skipped = functools.lru_cache(maxsize=None)(lambda what: note(NOT_LOADED % what))
        self.config: Any = None

    def pytest_addoption(self, pluginmanager: Any) -> None:
        """Installs the wrappers. pytest calls this hook when it registers the plugin, before it reads any settings."""
        self.config = pluginmanager.get_plugin("pytestconfig")
        for owner, name, wrapper in ((pluginmanager, "_importconftest", self._import_conftest),
                                     (pluginmanager, "import_plugin", self._import_plugin),
                                     (pluginmanager, "load_setuptools_entrypoints", self._load_entry_points),
                                     (self.config, "_validate_args", self._read_options)):
            setattr(owner, name, functools.partial(wrapper, getattr(owner, name)))

    @pytest.hookimpl(hookwrapper=True)
    def pytest_load_initial_conftests(self, early_config: Any, parser: Any, args: list[str]) -> Iterator[None]:
        """Disregards the fixtures, keys and options in the project's settings that may belong to its skipped plugins.
        Those settings must not turn off the instructor's conftest.py either."""
        is_projects = self._has_projects_settings()
        if is_projects:
            early_config.getini("usefixtures").clear()
            early_config._get_unknown_ini_keys = list
            early_config.known_args_namespace.confcutdir = self.origins.root
        yield
        if is_projects:
            drop_unknown_options(early_config, parser, args)

    def _has_projects_settings(self) -> bool:
        config = self.config
        return self.origins.is_projects(getattr(config, "inipath", None) or getattr(config, "inifile", None))

    def _import_conftest(self, load: Any, path: object, *rest: Any, **kwargs: Any) -> Any:
        if not self.origins.is_projects(path):
            return load(path, *rest, **kwargs)
        self.note_skipped("the project's " + self.origins.name(path))
        return types.ModuleType("conftest")

    def _import_plugin(self, load: Any, name: str, *rest: Any, **kwargs: Any) -> None:
        """Loads a plugin of `pytest_plugins`, PYTEST_PLUGINS or -p, unless it is the project's."""
        if name not in _pytest.config.builtin_plugins and self.origins.is_projects(find_file(name)):
            self.note_skipped("the project's plugin " + name)
        else:
            load(name, *rest, **kwargs)

    def _load_entry_points(self, load: Any, *rest: Any, **kwargs: Any) -> Any:
        packages = list(filter(self._admit, importlib.metadata.distributions()))
        search = importlib.metadata.distributions

        def search_once() -> list[Any]:
            importlib.metadata.distributions = search  # the plugins themselves see all packages
            return packages

        with replaced(importlib.metadata, "distributions", search_once):
            return load(*rest, **kwargs)

    def _admit(self, package: Any) -> bool:
        """Whether the package has plugins to load. An installed one is imported now if a file of the project shadows
        it."""
        origins = self.origins
        points = [point for point in package.entry_points if point.group == "pytest11"]
        for point in points:
            file = find_file(point.value)
            if origins.is_inside(package.locate_file("")):
                if not (file and origins.is_inside(file)) or origins.is_projects(file):
                    self.note_skipped("the project's plugin " + point.value)
                    return False
            elif origins.is_projects(file):
                self.note_skipped("the project's " + origins.name(file))
                with replaced(sys, "path", [folder for folder in sys.path if not origins.is_inside(folder)]):
                    point.load()
        return bool(points)

    def _read_options(self, validate: Any, args: list[str], via: str) -> Any:
        """Removes -p NAME from the project's addopts. That module may have been in a replaced folder of tests."""
        if "PYTEST_ADDOPTS" in via or not self._has_projects_settings():
            return validate(args, via)
        kept, remaining = [], iter(args)
        for arg in remaining:
            name = (arg[2:] or next(remaining, "")).strip() if arg.startswith("-p") else ""
            if not name or name.startswith("no:"):
                kept.append("-p" + name if name else arg)
            else:
                self.note_skipped("the project's plugin " + name)
        return validate(kept, via)
