"""A job that counts the installed modules that a student's code can import. None of the student's code runs.

A pinned package may be too old for the Python or for the instructor's plugins, although it could be installed. The node
decides from the counts whether to do without the student's pins (node/prepare/fallbacks.tbl).
"""
import importlib
import importlib.metadata
import json
import site
from importlib.machinery import PathFinder
from typing import Any, List

from . import records as r


def probe(modules: List[str], stream: Any) -> int:
    """Imports those of `modules` that are installed, and pytest's plugins. The report is like that of imports.py."""
    folders = site.getsitepackages()
    names = [name for name in modules if PathFinder.find_spec(name, folders)]
    names += sorted(point.value.partition(":")[0] for package in importlib.metadata.distributions(path=folders)
                    for point in package.entry_points if point.group == "pytest11")
    errors = []
    for name in names:
        try:
            importlib.import_module(name)
        except (Exception, SystemExit) as error:
            errors.append("importing %s raises %s: %s" % (name, type(error).__name__, error))
    report = {"modules": len(names), "imported": len(names) - len(errors), "failed": len(errors),
              "error": r.cut("".join(errors[:1]), r.MESSAGE_MAX)}
    stream.send_blob(json.dumps(report).encode())
    stream.send(r.END, 0, 0, 0, 0)
    return 0
