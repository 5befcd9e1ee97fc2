"""Fills caches of the standard library in the server, the warm Python process from which the jobs are forked.

Each job then inherits them. This only saves time, and changes no result.
"""
from __future__ import annotations

import argparse
import contextlib
import fnmatch
import inspect
from typing import TYPE_CHECKING

if TYPE_CHECKING:  # server.py supplies it at run time
    import describe_skip as skip

# pytest's defaults of python_files and norecursedirs.
PATTERNS = ("test_*.py", "*_test.py", *skip.NOT_COLLECTED)


def fill() -> None:
    """Call it after the last import."""
    # The first traceback looks up the real path of every loaded module, and compiles the tokenizer's expressions.
    with contextlib.suppress(Exception):  # a package may have put any object into sys.modules
        inspect.getmodule(fill.__code__)
    inspect.getblock(["pass\n"])
    for pattern in PATTERNS:
        fnmatch.fnmatch("", pattern)
    # argparse compiles an expression for each shape of arguments.
    parser = argparse.ArgumentParser()
    parser.add_argument("files", nargs="*")
    parser.add_argument("--value")
    parser.parse_args(["--value=0", "file"])
