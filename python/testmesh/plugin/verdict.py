"""Extracts errors and notes from an evaluation's document, the JSON of GET /evaluation/ID, for remote.py.

It covers everything that is not the result of a single test, such as a failed installation or a crash of pytest.
"""

from __future__ import annotations

import sys
from itertools import zip_longest
from typing import Any, NamedTuple

import pytest

from testmesh.plugin.evaluation import MeshFault

Record = dict[str, Any]

HARMLESS_OUTCOMES = ("passed", "skipped", "no_tests", "cancelled")  # outcomes of a module
# The kinds of an evaluation's warnings that matter to pytest's user. The others are about students' marks.
SHOWN_WARNINGS = {"no-sandbox", "provisional", "two-results", "two-requests"}


class Fault(NamedTuple):
    """An error that belongs to no test, and the exit code that it asks for."""

    message: str
    detail: str = ""
    code: int = pytest.ExitCode.TESTS_FAILED


def check(document: Record) -> None:
    """Raises if the tests could not run: MeshFault if the mesh is to blame, and UsageError if the project is."""
    if not document.get("projects"):
        raise pytest.UsageError(f"--mesh: {document.get('message') or 'the mesh found no project in the files'}")
    for project in document["projects"].values():
        if project.get("blame") == "cluster":
            raise MeshFault(project.get("message") or "the project could not be run")
        if project.get("outcome") == "setup_failed":
            raise pytest.UsageError("--mesh: " + "\n".join([project["message"], *project.get("notes", ())]))
    for path, module in modules(document).items():
        if module.get("blame") == "cluster":
            raise MeshFault(f"{path}: {module.get('message') or module['outcome']}")


def modules(document: Record) -> dict[str, Record]:
    return {path: module for found in document.get("module_results", {}).values() for path, module in found.items()}


def nodes(document: Record) -> set[str]:
    """The nodes that ran a module or a part of one."""
    return {node for module in modules(document).values()
            for node in (module.get("node"), *module.get("more_nodes", ())) if node}


def faults(document: Record, tests: list[Record]) -> list[Fault]:
    """The project's faults, and failures of modules that no test result shows."""
    found = [Fault(fault["message"], fault["detail"], fault["exit_code"] if 0 < fault["exit_code"] < 256 else 1)
             for project in document["projects"].values() for fault in project.get("faults", ())]
    shown = {record["module"] for record in tests if record["outcome"] in ("failed", "error")}
    for path, module in modules(document).items():
        if module.get("exit_code") in (pytest.ExitCode.INTERNAL_ERROR, pytest.ExitCode.USAGE_ERROR) and not found:
            found.append(Fault(module.get("message") or f"pytest failed at {path}", "", module["exit_code"]))
        elif module.get("outcome") not in HARMLESS_OUTCOMES and path not in shown and not found:
            found.append(Fault(f"{path}: {module.get('message') or module.get('outcome') or 'it did not run'}"))
    return found


def find_repair(document: Record) -> str:
    """Says what is wrong with a project that the mesh could not set up as declared, but has tested anyway; or ""."""
    return next((project["repair"] for project in document.get("projects", {}).values() if project.get("repair")), "")


def repeats_fault(record: Record, found: list[Fault]) -> bool:
    """Whether a result only says that a fault kept its file from running."""
    return record["test"] == record["module"] and any(
        record.get("message") == fault.message and fault.code != pytest.ExitCode.INTERRUPTED for fault in found)


def _list_notes(document: Record) -> list[tuple[str, str | None]]:
    """The notes with their codes."""
    return [pair for project in document.get("projects", {}).values()
            for pair in zip_longest(project.get("notes", ()), project.get("note_codes", ()))]


def was_divided(document: Record) -> bool:
    """Whether tests have failed in a divided suite."""
    return any(code == "divided" for _, code in _list_notes(document))


def details(document: Record) -> list[str]:
    return [note for note, code in _list_notes(document) if code != "divided"]


def has_breakpoint(tests: list[Record], found: list[Fault], exit_reasons: list[str]) -> bool:
    """Whether a test has entered a debugger. On the mesh, a debugger reads the end of its input and quits."""
    messages = [record.get("message") or "" for record in tests] + [fault.message for fault in found] + exit_reasons
    return any("BdbQuit" in message or "Quitting debugger" in message for message in messages)


def notes(document: Record, tests: list[Record], is_python_named: bool) -> list[str]:
    found = [project["message"] for project in document["projects"].values()
             if project.get("message") and not tests and not project.get("faults")]
    found += [f"warning: {each['why']}" for each in document.get("warnings", ()) if each["kind"] in SHOWN_WARNINGS]
    found += [note for note, code in _list_notes(document) if code == "migration"]
    idle = sum(module.get("repeat_changed") is False for module in modules(document).values())
    if idle:
        found.append(f"{idle} module{'s' * (idle > 1)} ran again, which changed no outcome")
    own = "%d.%d" % sys.version_info[:2]
    others = sorted({module["python"] for module in modules(document).values()
                     if module.get("python") and not (module["python"] + ".").startswith(own + ".")})
    if others and not is_python_named:
        found.append(f"warning: the tests ran with Python {' and '.join(others)}, not {own}; "
                     f"--mesh-python {own} insists")
    return found
