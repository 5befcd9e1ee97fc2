"""Gives pytest the byte code of installed plugins that was made with the environment (runner/env/plugins.py)."""
from __future__ import annotations

import marshal
import os
import sys
from importlib.machinery import SourceFileLoader
from typing import Any

FILE = ".rewritten"  # BUILD_REWRITTEN in runner/env/build_inner.h


def offer() -> None:
    """In every fork of this process. Where there is none, or pytest has other insides, it rewrites them itself."""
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
