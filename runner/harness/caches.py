"""Fills caches of the standard library in the server, the warm Python process from which the jobs are forked.

Each job then inherits them. This only saves time, and changes no result.
"""
from __future__ import annotations

import argparse
import contextlib
import fnmatch
import functools
import importlib.metadata
import inspect
import os
from types import SimpleNamespace

import describe_skip as skip

# pytest's defaults of python_files and norecursedirs.
PATTERNS = ("test_*.py", "*_test.py", *skip.NOT_COLLECTED)


def index_modules() -> None:
    """Fills the table in which `inspect` finds a module by its real path. Each folder is resolved only once, because
    heavy packages have thousands of modules."""
    resolve_folder = functools.lru_cache(maxsize=None)(os.path.realpath)

    def resolve_file(path: str) -> str:
        folder, name = os.path.split(path)
        return os.path.realpath(path) if os.path.islink(path) else os.path.join(resolve_folder(folder), name)

    # Only `inspect` gets the replacement, because a lazy module may import others meanwhile.
    paths = SimpleNamespace(**dict(vars(os.path), realpath=resolve_file))
    vars(inspect)["os"] = SimpleNamespace(**dict(vars(os), path=paths))
    with contextlib.suppress(Exception):  # a package may have put any object into sys.modules
        inspect.getmodule(index_modules.__code__)
    vars(inspect)["os"] = os


def fill() -> None:
    """Call it after the last import."""
    # The first traceback looks up the real path of every loaded module, and compiles the tokenizer's expressions.
    index_modules()
    inspect.getblock(["pass\n"])
    # The search for plugins lists each folder of sys.path, and keeps the list until the folder changes.
    with contextlib.suppress(Exception):  # a package may have added its own finder
        list(importlib.metadata.distributions(name="pytest"))
    for pattern in PATTERNS:
        fnmatch.fnmatch("", pattern)
    # argparse compiles an expression for each shape of arguments.
    parser = argparse.ArgumentParser()
    parser.add_argument("files", nargs="*")
    parser.add_argument("--value")
    parser.parse_args(["--value=0", "file"])
