"""Records which files the local collection loads as code or as translations, so that ignored ones can be sent too.

It combines three sources: an audit hook, sys.modules, and the memory map of the process.
"""

from __future__ import annotations

import contextlib
import os
import re
import sys
from types import ModuleType
from typing import Any

LIBRARY = re.compile(r"\.(so(\.[0-9]+)*|dylib|dll|pyd)\Z", re.I)


def is_loadable(name: str) -> bool:
    return name.endswith((".py", ".mo")) or bool(LIBRARY.search(name))


def mapped_libraries() -> list[str]:
    """Returns the shared libraries in this process, also those that cffi or another library loaded. Linux only."""
    try:
        with open("/proc/self/maps", "rb") as file:
            paths = {os.fsdecode(line.rstrip(b"\n").split(None, 5)[-1]) for line in file}
    except OSError:
        return []
    return [path for path in paths if LIBRARY.search(path)]


class Loaded:
    """Watches from its creation until stop(). All paths are absolute, and some may not exist."""

    def __init__(self) -> None:
        self.files: set[str] = set()
        self.packages: set[str] = set()  # the folders of the imported packages
        self.events = events = {"exec", "open", "ctypes.dlopen"}

        def audit(event: str, arguments: tuple[Any, ...]) -> None:  # Python calls a function faster than a method
            if event in events:
                self._record_event(event, arguments[0])

        sys.addaudithook(audit)

    def _record_event(self, event: str, subject: Any) -> None:
        """Notes the file of an audit event. sys.modules would lack a module that skipped itself or was loaded by
        path."""
        path = getattr(subject, "co_filename", None) if event == "exec" else subject
        if isinstance(path, (str, bytes, os.PathLike)):
            name = os.fsdecode(path)
            if name.endswith(".mo") if event == "open" else is_loadable(name):
                with contextlib.suppress(OSError):  # the working folder may have been deleted
                    self.files.add(os.path.abspath(name))

    def stop(self) -> None:
        self.events.clear()  # Python cannot remove an audit hook
        self.files.update(mapped_libraries())
        for module in list(sys.modules.values()):
            if issubclass(type(module), ModuleType):
                self._add_module(object.__getattribute__(module, "__dict__"))  # vars() would load a lazy module

    def _add_module(self, fields: dict[str, Any]) -> None:
        path = fields.get("__file__")
        if isinstance(path, str) and is_loadable(path):
            self.files.add(os.path.abspath(path))
        with contextlib.suppress(TypeError, KeyError, AttributeError):  # a namespace package may have lost its parent
            self.packages.update(map(os.path.abspath, fields.get("__path__", ())))
