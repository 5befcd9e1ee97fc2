"""Imports pytest, our plugins and common standard modules, and records what this process has loaded.

The server does that before it forks. A job in a new interpreter (fresh.py) does it with the project on the path.
"""
import importlib
import os
import sys
import types
import warnings
from typing import Any, Callable, FrozenSet, Iterable, List, Optional, Set

from .archives import FORMATS
from .loader import STARTED

# What a run of pytest imports late, then what the tests of many projects import. Only modules whose
# import neither looks at the environment (readline does; OpenSSL reads its settings once, and no job
# has others), nor warns, nor starts anything: they are the same in every process that has them, and
# a job that needs them need not load them again.
EARLY = ("_pytest._argcomplete _pytest.config.compat cmd code codeop email.parser faulthandler "
         "getpass pdb pwd termios tomllib "
         "contextvars doctest fractions hashlib pickle pkgutil queue").split()
# A test can notice these: `import unittest` then suffices for unittest.mock, and gevent warns that it patches ssl too
# late. A lean server omits them. The others keep them, for tests that run without the imports of other files.
NOTICEABLE = "asyncio concurrent.futures ssl unittest.mock".split()

# What scripts import. The server that has no pytest has them instead.
FOR_SCRIPTS = ("bisect collections copy csv dataclasses datetime decimal enum fractions functools heapq io itertools "
               "json math operator pathlib pprint random re shutil statistics string subprocess tempfile textwrap "
               "threading time traceback typing").split()

HASH_SEED = os.environ.get("PYTHONHASHSEED", "random")  # at the start of this interpreter

missed: Set[str] = set()  # modules that pytest's imports looked for in vain, such as msvcrt: a project may have them
of_pytest: FrozenSet[str] = frozenset()  # the modules that are loaded when pytest begins
has_plugins = False  # pytest and our plugins are imported
config: Any = None  # the server's PrebuiltConfig, if it has made one
can_preload = False  # jobs may ask for a server with heavy packages (preload.py)
preloaded: Any = None  # in such a server, its Preloaded


def import_pytest(will_serve: bool, is_lean: bool) -> Optional[str]:
    """Imports pytest and the modules that most of its runs import. Returns its version, or None if that failed."""
    global of_pytest
    last: Any = types.SimpleNamespace(find_spec=lambda name, path=None, target=None: missed.add(name))
    sys.meta_path.append(last)
    try:
        import pytest

        import_early(pytests_modules())
    except Exception:  # the job imports it again, and reports the error as the project's
        return None
    finally:
        sys.meta_path.remove(last)
    of_pytest = frozenset(sys.modules)
    if will_serve:
        import_early(EARLY if is_lean else EARLY + NOTICEABLE)
    return pytest.__version__


def import_pytest_anew(set_path: Callable[[], object]) -> None:
    """Imports pytest after `set_path` has put the project on the path. An error here would also stop pytest, which only
    prints it. Our earlier imports are forgotten first, because the project may have modules of these names."""
    for name in set(sys.modules) - STARTED:
        if not name.startswith(FORMATS):
            del sys.modules[name]
    set_path()
    importlib.import_module("pytest")
    for name in pytests_modules():
        importlib.import_module(name)
    import_plugins(will_serve=False)


def import_plugins(will_serve: bool) -> None:
    """Imports our plugins and the shortcuts for pytest, which must be loaded."""
    global has_plugins, config
    from . import ending, excerpt, given, own_plugins, plugin, plugin_scan, rewritten, seeds, standard_names, titles
    from . import neighbours, sharing, together, unchecked

    has_plugins = True
    plugin_scan.install_filter([plugin, ending, sharing, together, given, seeds, titles, own_plugins, standard_names,
                                unchecked, neighbours], will_serve)
    excerpt.parse_less()
    rewritten.offer()
    if will_serve:
        from . import caches, prebuilt_config

        config = prebuilt_config.prepare()
        caches.fill()


def offer_preloading(words: Optional[List[str]]) -> None:
    """Lets jobs ask for a server with heavy packages. With `words`, this server becomes one."""
    global can_preload, preloaded
    from . import caches, preload

    can_preload = preload.is_possible()
    if words is not None:
        from .preloaded import Preloaded

        preloaded = Preloaded(words)
        caches.fill()


def pytests_modules() -> List[str]:
    try:
        from _pytest.config import default_plugins

        return ["_pytest." + name for name in default_plugins]
    except Exception:
        return []  # another pytest has other internals, which are then imported after the fork


def import_early(names: Iterable[str]) -> None:
    for name in names:
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("error")
                importlib.import_module(name)
        except (ImportError, Warning):
            pass
