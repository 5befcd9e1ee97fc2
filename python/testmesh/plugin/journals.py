"""Reads and merges the journals that the pytest processes on the mesh return.

A journal (runner/harness/journal.py) has the facts that the results lack: recorded properties, counts of warnings,
advice on failures, files that the tests wrote, the summaries of plugins, `workeroutput` in the style of pytest-xdist,
and a call of pytest.exit().
"""

from __future__ import annotations

import contextlib
import json
import time
from typing import Any, Iterable, NamedTuple

from testmesh.plugin import returned
from testmesh.plugin.layout import Layout
from testmesh.plugin.mirror import serial
from testmesh.plugin.mode import join_names
from testmesh.plugin.verdict import Fault, Record

WARNINGS_MAX = 10_000_000  # for one test; pytest would need gigabytes to record more
ADVICE_MAX = 10  # different texts in the notes
DROPPED_WARNING = {"category": "Warning", "message": "the mesh keeps only the first warnings of a module",
                   "path": "", "line": 0}


class WorkerOutput(NamedTuple):
    workerinput: dict[str, Any]
    workeroutput: Any  # serial.decode() makes a dict of it
    tests: int  # the number of tests that the process ran


def parse_output(workerinput: Any, workeroutput: Any, tests: Any) -> WorkerOutput:
    if not isinstance(serial.decode(workeroutput, str), dict):
        raise TypeError("workeroutput")
    return WorkerOutput(dict(workerinput), workeroutput, int(tests))


class Exit(NamedTuple):
    """A call of pytest.exit(). Its process has run no further test."""

    test: str
    reason: str
    code: int | None
    has_outcome: bool  # the call came after the test's own result, as in a teardown


def parse_exit(test: Any, reason: Any, code: Any, has_outcome: Any) -> Exit:
    return Exit(str(test), str(reason), None if code is None else int(code), bool(has_outcome))


class Journal(NamedTuple):
    properties: dict[str, list[list[str]]]
    warnings: dict[str, int]
    written: list[str]
    can_replay: bool
    checks: dict[str, str | None]
    output: WorkerOutput | None
    exit: Exit | None
    advice: dict[str, str]


def parse(text: bytes) -> Journal | None:
    """Returns None if the journal is damaged. It is not trusted, since the process that writes it also runs the
    tests."""
    try:
        fields = json.loads(text)
        journal = Journal({test: [[str(name), str(value)] for name, value in pairs]
                           for test, pairs in fields.get("properties", {}).items()},
                          {test: int(count) for test, count in fields.get("warnings", {}).items()},
                          [str(name) for name in fields.get("written", ())], "replay" in fields,
                          {name: text if text is None else str(text)
                           for name, text in fields.get("checks", {}).items()},
                          parse_output(*fields["worker"]) if "worker" in fields else None,
                          parse_exit(*fields["exit"]) if "exit" in fields else None,
                          {test: str(text) for test, text in fields.get("advice", {}).items()})
    except (ValueError, TypeError, AttributeError, OverflowError, RecursionError):
        return None
    return journal if all(0 <= count <= WARNINGS_MAX for count in journal.warnings.values()) else None


def has_exit(archive: bytes) -> bool:
    """Whether the process that has returned this zip was stopped by a pytest.exit() that fails the run. One with the
    code 0 cancels nothing, since a run must not pass without the tests before that call."""
    texts = returned.unpack([archive], []).get(returned.JOURNAL, ())
    return any(journal and journal.exit and journal.exit.code != 0 for journal in map(parse, texts))


class Journals:
    def __init__(self, layout: Layout) -> None:
        self.layout = layout
        self.begin = time.time()
        self.properties: dict[str, list[list[str]]] = {}  # by the test's local id, as are the next two
        self.warnings: dict[str, int] = {}
        self.advice: dict[str, str] = {}
        self.written: set[str] = set()
        self.can_replay = False
        # The closing summary of each plugin, or None if every process skipped that plugin's checks at the session's
        # end.
        self.checks: dict[str, str | None] = {}
        self.outputs: list[WorkerOutput] = []
        self.exits: dict[str, Exit] = {}  # by the test's local id

    def read(self, texts: Iterable[bytes]) -> list[Fault]:
        local_id = self.layout.local_id
        journals = list(map(parse, sorted(texts)))
        for journal in filter(None, journals):
            self.properties.update((local_id(name), pairs) for name, pairs in journal.properties.items())
            self.warnings.update((local_id(name), count) for name, count in journal.warnings.items())
            self.advice.update((local_id(name), text) for name, text in journal.advice.items())
            self.written.update(journal.written)
            self.can_replay = self.can_replay or journal.can_replay
            self.checks.update((name, text) for name, text in journal.checks.items() if self.checks.get(name) is None)
            if journal.output:
                self.outputs.append(journal.output)
            if journal.exit:
                self.exits[local_id(journal.exit.test)] = journal.exit
        return [] if all(journals) else [Fault("a process returned a damaged list of its properties and warnings")]

    def properties_of(self, test: str) -> list[tuple[str, object]]:
        return [(name, value) for name, value in self.properties.get(test, ())]

    def fill_warnings(self, test: str, kept: list[Record]) -> list[Record]:
        """Adds a substitute for each warning that the node dropped, so that --max-warnings counts it."""
        return kept + [{**DROPPED_WARNING, "test": test}] * (self.warnings.get(test, 0) - len(kept))

    def note_advice(self, failed: set[str]) -> list[str]:
        """Returns a note for each piece of advice on the `failed` tests."""
        tests: dict[str, list[str]] = {}
        for name in sorted(failed & self.advice.keys()):
            tests.setdefault(self.advice[name], []).append(name)
        return [f"{join_names(names)}: {text}" for text, names in tests.items()][:ADVICE_MAX]

    def note_written_files(self) -> list[str]:
        """Returns a note on the files that the tests wrote on the mesh. Call it last, so that it omits the files that
        the local pytest has written too, such as its reports."""
        names = [name for name in sorted(self.written) if not self._is_written_here(name)]
        return [f"the tests wrote {join_names(names)} on the mesh; --mesh-fetch downloads such files"] if names else []

    def _is_written_here(self, name: str) -> bool:
        with contextlib.suppress(OSError, ValueError):
            return (self.layout.top / name).stat().st_mtime > self.begin
        return False
