"""Saves pytest from rewriting the assertions of installed plugins in every job.

The rewritten byte code was made when the environment was built (runner/env/plugins.py). FILE maps each source path to
that code, or to None if the file has no assertion.
"""
from __future__ import annotations

import marshal
import os
import sys
from importlib.machinery import SourceFileLoader
from typing import Any

FILE = ".rewritten"  # BUILD_REWRITTEN in runner/env/build_inner.h


def offer() -> None:
    """Makes pytest use that byte code, in this process and its forks. If FILE is missing or pytest has other internals,
    pytest rewrites the plugins as usual."""
    try:
        rewrite = vars(sys.modules["_pytest.assertion.rewrite"])
        read_original = rewrite["_read_pyc"]
        with open(os.path.join(sys.prefix, FILE), "rb") as file:
            codes = dict(marshal.loads(file.read()))
    except (KeyError, OSError, EOFError, ValueError, TypeError):
        return

    def read(source: Any, *rest: Any, **kwargs: Any) -> Any:
        path = str(source)
        if path not in codes:
            return read_original(source, *rest, **kwargs)
        return marshal.loads(codes[path]) if codes[path] else SourceFileLoader("", path).get_code("")

    rewrite["_read_pyc"] = read
