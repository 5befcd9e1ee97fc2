"""Warns of compiled libraries that `pytest --mesh` has uploaded in mirror mode, and that cannot run on this node.

A project often catches that error and falls back on other code, so its tests would pass without testing the library.
"""
from __future__ import annotations

import _imp
import contextlib
import json
import os
import sys
from typing import Any, Callable

__tracebackhide__ = True

LIST_FILE = ".testmesh-mirror/libraries.json"  # from python/testmesh/plugin/mirror/files.py


def read_target(path: str) -> bytes:
    """Returns the magic number, word size, byte order and processor from an ELF header."""
    with open(path, "rb") as file:
        header = file.read(20)
    return header[:6] + header[18:]


def watch(job: dict[str, Any], root: str) -> None:
    """Adds to job["warnings"], now and whenever a listed library fails to load. Call it before the project's code
    runs."""
    try:
        with open(os.path.join(root, LIST_FILE), "rb") as file:
            names = {os.path.realpath(os.path.join(root, name)): name for name in json.load(file)}
        foreign = [path for path in names if read_target(path) != read_target(sys.executable)]
    except (OSError, ValueError, TypeError):
        return  # another client than our plugin made the upload

    def warn(path: str, reason: object) -> None:
        job.setdefault("warnings", []).append(f"the library {names.pop(path)} cannot run on a node: {reason}")

    def watched(load: Callable[..., Any]) -> Callable[..., Any]:
        def wrapper(subject: Any, *more: Any) -> Any:
            try:
                return load(subject, *more)
            except (OSError, ImportError) as error:
                requested = os.fsdecode(getattr(subject, "origin", subject) or "")
                for path in list(names):  # the user's machine may find a bare name through LD_LIBRARY_PATH
                    if path == os.path.realpath(requested) or os.path.basename(names[path]) == requested:
                        warn(path, error)
                raise

        return wrapper

    for path in foreign:  # Python does not even try an extension module of another system
        warn(path, "it is not built for Linux on " + os.uname().machine)
    if names:
        _imp.create_dynamic = watched(_imp.create_dynamic)
        with contextlib.suppress(ImportError):
            import ctypes

            ctypes._dlopen = watched(ctypes._dlopen)  # type: ignore[attr-defined]
