"""The description of a project, and its JSON, which runner/env/describe.c reads. describe.py documents the keys."""
from typing import Any, Dict, List, NamedTuple, Optional, Sequence

from describe_date import Date
from describe_lists import Lists
from describe_python import PythonChoice
from describe_reader import write_rows
from describe_requirements import PackageList


class Tests(NamedTuple):
    settings: Dict[str, Any]  # pytest's
    candidates: List[str]
    is_cut: bool
    files: List[str]
    is_simple: bool
    near: Optional[str]


class Source(NamedTuple):
    """The project's own code, and the steps that prepare it."""
    name: Optional[str]
    python_bytes: int
    has_src_layout: bool
    may_need_newer: bool
    is_editable: bool
    build: Dict[str, Any]
    manage: Optional[str]
    setup: Optional[Dict[str, Any]]
    migration: Optional[Dict[str, Any]]


class Description(NamedTuple):
    source: Source
    tests: Tests
    lists: Lists
    is_locked: bool
    python: PythonChoice
    date: Date
    tox: Optional[str]
    run: Dict[str, Any]  # for the harness; empty if it has nothing to say
    services: List[Dict[str, Any]]
    settings: Dict[str, Any]
    questions: List[Dict[str, Any]]
    refusal: Optional[str]
    notes: List[str]
    facts: Sequence[str] = ()
    unborrowed: Optional[PackageList] = None
    pinned: Optional[PackageList] = None
    workflow_pythons: Sequence[int] = ()
    repair: Optional[Dict[str, Any]] = None


def list_as_json(found: Optional[PackageList]) -> Optional[Dict[str, Any]]:
    keys = {"rows": "text", "rejected": "rows"}
    return {keys.get(key, key): write_rows(value) if isinstance(value, tuple) else value
            for key, value in vars(found).items() if value is not None and key != "flaw"} if found else None


def as_json(found: Description) -> Dict[str, Any]:
    source, tests, lists, python = found.source, found.tests, found.lists, found.python
    optional = {"pinned": list_as_json(found.pinned), "whole": list_as_json(lists.whole),
                "workflow_pythons": list(found.workflow_pythons), "repair": found.repair}
    return {
        "name": source.name, "python_bytes": source.python_bytes, "src_layout": source.has_src_layout,
        "may_need_newer": source.may_need_newer, "editable": source.is_editable, "build": source.build,
        "manage": source.manage, "setup": source.setup, "migration": source.migration,

        "pytest": tests.settings, "candidates": tests.candidates, "candidates_cut": tests.is_cut,
        "test_files": tests.files, "simple": tests.is_simple, "near": tests.near,

        "requirements": list_as_json(lists.basic), "full": list_as_json(lists.full),
        "grouped": list_as_json(lists.grouped), "extended": list_as_json(lists.extended), "is_locked": found.is_locked,
        "of_job": list_as_json(lists.of_job), "named": list_as_json(lists.named),
        "unborrowed": list_as_json(found.unborrowed),
        **{key: value for key, value in optional.items() if value},

        "requires_python": python.requires, "python": python.version or None, "is_python_wish": python.is_wish,
        "other_pythons": list(python.others), "as_of": found.date.day, "is_date_open": found.date.is_open,
        "is_python_declared": python.is_declared, "is_python_unmet": python.is_unmet,

        "tox": found.tox, "run": found.run or None, "services": found.services or None, "settings": found.settings,
        "questions": found.questions, "refusal": found.refusal, "notes": found.notes,
        "note_codes": [getattr(note, "code", None) for note in found.notes],
        "facts": "\n".join(dict.fromkeys(found.facts)),
    }
