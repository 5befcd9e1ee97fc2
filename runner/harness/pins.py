"""A job that counts the imports of installed modules that work for a student. None of the student's code runs.

A pinned package may be too old for the Python or for the instructor's plugins, although it could be installed. The node
decides from the counts whether to do without the student's pins (node/prepare/fallbacks.tbl).
"""
import importlib.metadata
import json
import re
import site
from importlib.machinery import PathFinder
from typing import Any, List

from . import records as r


def try_import(name: str) -> None:
    """`name` is MODULE or MODULE:NAME."""
    module, _, inner = name.partition(":")
    found = __import__(module, fromlist=[inner] if inner else [])
    if inner not in ("", "*"):
        getattr(found, inner)


def probe(imports: List[str], stream: Any) -> int:
    """Tries the `imports` of installed modules, and pytest's plugins. The report is like that of imports.py."""
    folders = site.getsitepackages()
    names = [name for name in imports if PathFinder.find_spec(re.split(r"[.:]", name)[0], folders)]
    names += sorted(point.value.partition(":")[0] for package in importlib.metadata.distributions(path=folders)
                    for point in package.entry_points if point.group == "pytest11")
    errors = []
    for name in names:
        try:
            try_import(name)
        except (Exception, SystemExit) as error:
            if type(error).__module__ == "builtins":  # Django raises its own errors without the project's settings.
                errors.append("importing %s raises %s: %s" % (name.replace(":", "."), type(error).__name__, error))
    report = {"modules": len(names), "imported": len(names) - len(errors), "failed": len(errors),
              "error": r.cut("".join(errors[:1]), r.MESSAGE_MAX)}
    stream.send_blob(json.dumps(report).encode())
    stream.send(r.END, 0, 0, 0, 0)
    return 0
