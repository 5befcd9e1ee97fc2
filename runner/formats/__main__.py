"""Runs one module of an instructor's tests under plain pytest, without a node: for `testmesh repro`, and for our own
tests. If the module must share a process with others (a complete run), they all run.

    python describe.zip/testmesh_formats [--own-plugins=yes|no] MODULE [PYTEST_ARGUMENT...]      in the project's tree

The option has the value of that key, and needs a tree with the list of runner/intake/given/reserved.h.
"""
from __future__ import annotations

import importlib
import importlib.machinery
import importlib.util
import json
import os
import sys
from pathlib import Path
from typing import Any, Sequence

PACKAGE = "testmesh_formats"


def run(module: str, arguments: Sequence[str], grades: Any, plugins: Sequence[object] = (),
        keeps_vault: bool = True, left_out: Sequence[str] = (), own_plugins: str = "") -> tuple[int, list[str]]:
    """Runs `module` in the current folder with the same steps as the harness. Returns pytest's exit status and the
    notes.

    `grades` is the module that records points. The modules in `left_out` do not run; naming the hidden ones gives the
    second run, from which students get their messages.
    """
    import pytest

    jobs, surveys, frames = (importlib.import_module(PACKAGE + name) for name in ("._job", "._survey", "._plugin"))
    root = os.getcwd()
    has_vault = os.path.isdir(jobs.VAULT)
    modules = [module]
    if has_vault:
        with open(os.path.join(jobs.VAULT, "formats.json"), "rb") as file:
            index = json.load(file)
        modules = [other for other in jobs.find_run(index, module) if other not in left_out] or modules
    project_formats = surveys.survey_project(root)[0]
    state = jobs.read_vault(root, modules, has_vault, project_formats)
    if not keeps_vault:
        jobs.delete_vault(root)
    jobs.prepare(root, state)
    frame = frames.Frame(root, state, grades, lambda item, may_interrupt=False, is_replay=False: None)

    class PartFilter:
        """Drops the tests that belong to the other (visible or hidden) part of a module."""

        @pytest.hookimpl(tryfirst=True)
        def pytest_collection_finish(self, session: pytest.Session) -> None:
            session.items[:] = filter(frame.is_in_part, session.items)

    sys.path[:0] = [] if state["is_isolated"] else [root]
    paths = ["--continue-on-collection-errors", *state["run"]] if state["run"] else [jobs.untwin(module)]
    if own_plugins and not state["is_isolated"]:
        own = importlib.import_module(PACKAGE + "._own_plugins")
        top = next(str(folder) for folder in (Path(root), *Path(root).parents) if (folder / own.GIVEN).exists())
        paths_from_top = [os.path.relpath(jobs.untwin(each), top) for each in modules]
        plugins = [*plugins, *own.list_plugins(top, paths_from_top, False, own_plugins == "yes", state["notes"].append)]
    status = pytest.main(["--rootdir", root, *(["--noconftest"] if state["is_isolated"] else []), *paths, *arguments],
                         plugins=[PartFilter(), *plugins, *frame.list_plugins()])
    return int(status), state["notes"]


def main() -> int:
    """Imports the package from describe.zip, and calls run(). The zip has other libraries too, so it stays off
    sys.path."""
    spec: Any = importlib.machinery.PathFinder.find_spec(PACKAGE, [os.path.dirname(os.path.abspath(sys.path.pop(0)))])
    sys.modules[PACKAGE] = importlib.util.module_from_spec(spec)
    exec(spec.loader.get_code(PACKAGE), vars(sys.modules[PACKAGE]))
    own_plugins = sys.argv.pop(1).partition("=")[2] if sys.argv[1].startswith("--own-plugins=") else ""
    status, notes = run(sys.argv[1], sys.argv[2:], importlib.import_module(PACKAGE + "._grades"),
                        own_plugins=own_plugins)
    for note in notes:
        print("note:", note)
    return status


if __name__ == "__main__":
    sys.exit(main())
