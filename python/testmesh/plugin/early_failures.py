"""Prints failures while the mesh is still running, and counts them for --maxfail. evaluation.py supplies the events.

Such failures are provisional. The mesh divides the suite by files, so a test may fail only because the files before it
did not run in its process. Its file may then run again (alone, after those files, or on another node) and pass. A
failure therefore stops the run only if the mesh is not expected to retract it. For that, pytest's cache remembers
whether this suite's files are independent of each other.
"""

from __future__ import annotations

import time
from typing import Any, Callable

import pytest

from testmesh.plugin.layout import Layout
from testmesh.plugin.ordering import Ordering
from testmesh.plugin.reports import Translator

Record = dict[str, Any]

# True if the whole suite has run, and no outcome has depended on the order of the files.
CACHE_KEY = "testmesh/independent"
# The node puts this text into its reason for repeating a file after the files before it.
DEFERRED = "lacked the files before"
SHOWN_MAX = 20
MESSAGE_MAX = 200
SHORT_SUITE_S = 60  # In a longer suite, the mesh does not repeat a failed file after the files before it.


def is_failure(record: Record) -> bool:
    return record["outcome"] in ("failed", "error")


class EarlyFailures:
    def __init__(self, config: pytest.Config, layout: Layout, ordering: Ordering, translator: Translator,
                 write: Callable[[str, bool], None]) -> None:
        self.layout, self.ordering, self.translator, self.write = layout, ordering, translator, write
        self.cache = getattr(config, "cache", None)
        self.is_lenient = config.option.mesh_lenient
        self.is_independent: bool | None = self.cache.get(CACHE_KEY, None) if self.cache else None  # None: not known
        self.records: dict[str, Record] = {}  # the latest record of each test, by its id on the mesh
        self.failed: set[str] = set()
        self.in_order: set[str] = set()  # tests that failed although all earlier files had run before them
        self.ever_failed: set[str] = set()  # local ids of the tests that failed in any evaluation
        self.shown: list[str] = []  # local ids of the printed failures
        self.repeats: set[tuple[str, str]] = set()  # the module and the code of each printed repeat
        self.has_shown_check = False  # the line on the run in order
        self.is_excused: Callable[[Record], object] = lambda record: False  # whether a failure moves its module here
        self.excused: set[str] = set()  # such modules
        self.running: set[str] = set()  # tests that have run for a while, by their ids on the mesh
        self.first_event_at = 0.0  # monotonic time; 0 before the first event

    def reset(self) -> None:
        """Prepares for a new evaluation. `ever_failed` and `shown` are kept."""
        self.records, self.failed, self.in_order, self.first_event_at = {}, set(), set(), 0.0
        self.excused, self.running = set(), set()

    def add_event(self, event: Record) -> None:
        record = {**event["result"], "module": event["module"]}
        test, name = record["test"], self.layout.local_id(record["test"])
        self.first_event_at = self.first_event_at or time.monotonic()
        self.records[test] = record
        if is_failure(record) and self.is_excused(record):
            self.excused.add(record["module"])
        if not is_failure(record) or record["module"] in self.excused:
            self.failed.discard(test)
            return
        self.failed.add(test)
        self.ever_failed.add(name)
        if event["in_order"]:
            self.in_order.add(test)
        if name not in self.shown and len(self.shown) < SHOWN_MAX and not self.ordering.is_left_out(name):
            self.shown.append(name)
            message = self.translator.localise(record.get("message", "")).partition("\n")[0][:MESSAGE_MAX]
            self.write(f"{record['outcome'].upper()} {name}" + (f" - {message}" if message else ""), True)
            if len(self.shown) == SHOWN_MAX:
                self.write("further failures are in the report", True)

    def add_turn(self, turn: Record) -> None:
        (self.running.add if turn["is_running"] else self.running.discard)(turn["test"])

    def name_running(self) -> list[str]:
        return [f"this test was still running: {name}" for name in sorted(map(self.layout.local_id, self.running))]

    def show_repeats(self, document: Record) -> None:
        """Prints why a module has run again, unless that changed no outcome. `document` may list only the changed
        modules."""
        for modules in document.get("module_results", {}).values():
            for path, module in modules.items():
                for code, why in module.get("repeats", {}).items():
                    if module.get("status") == "done" and module.get("repeat_changed", True) and \
                            (path, code) not in self.repeats:
                        self.repeats.add((path, code))
                        self.write(f"{self.layout.local_id(path)} {why}", False)
        # An excused failure runs again here, so the mesh's count would be too high.
        if "order_check" in document and not self.has_shown_check and not self.excused:
            self.has_shown_check = True
            self.write(document["order_check"]["message"], False)

    def count(self) -> int:
        """The failures that may end the run: those that the mesh is not expected to take back."""
        if self.is_lenient:
            return 0
        is_sure = self.is_independent or time.monotonic() - self.first_event_at >= SHORT_SUITE_S
        return len(self.failed if is_sure else self.failed & self.in_order)

    def records_outside(self, modules: set[str]) -> list[Record]:
        """Returns the provisional records of the files that are not in `modules`."""
        return [dict(record) for record in self.records.values()
                if record["module"] not in modules and not self.is_lenient]

    def remember(self, tests: list[Record], modules: dict[str, Record], is_whole: bool) -> None:
        """Stores in pytest's cache whether the files are independent. `is_whole`: the entire suite has run.

        A dependence is never forgotten, because the next run may divide the suite in a way that hides it."""
        passed = [module for module in modules.values() if module.get("outcome") == "passed"]
        depends = any("passes_only" in record or (record["test"] in self.ever_failed and not is_failure(record))
                      for record in tests) or any(DEFERRED in module.get("repeated", "") for module in passed)
        if self.cache and (depends or (is_whole and self.is_independent is None)):
            self.is_independent = not depends
            self.cache.set(CACHE_KEY, self.is_independent)

    def list_order_notes(self, used: list[Record]) -> list[str]:
        """Returns a note for each provisional failure in `used` that may be due to the lack of the files before it."""
        return [f"{self.layout.local_id(record['test'])} failed without the modules before it; "
                "--mesh-dist=no shows whether it needs them"
                for record in used if is_failure(record) and record["test"] not in self.in_order]

    def list_retractions(self, tests: list[Record], reported: dict[str, str]) -> list[str]:
        """Notes on the failures that were printed and that the report lacks. `reported` has pytest's outcomes."""
        outcomes = {record["test"]: record for record in tests}
        notes = []
        for name in (name for name in self.shown if reported.get(name) != "failed"):
            record = outcomes.get(name)
            if name in reported and (record is None or is_failure(record)):
                why = f"its module ran here, with the outcome {reported[name]}"
            elif record is None:
                why = "it has no result"
            elif is_failure(record):
                why = "pytest stops before it"
            else:
                why = f"its module ran again, with the outcome {record['outcome']}"
            notes.append(f"the failure of {name} above does not count: {why}")
        return notes
