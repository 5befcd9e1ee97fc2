"""Prints failures while the mesh is still running, and counts them for --maxfail. evaluation.py supplies the events.

Such failures are provisional, because a module runs again after its node was lost or its machine was busy.
"""

from __future__ import annotations

from typing import Any, Callable

from testmesh.plugin.layout import Layout
from testmesh.plugin.ordering import Ordering
from testmesh.plugin.reports import Translator

Record = dict[str, Any]

SHOWN_MAX = 20
LONG_MAX = 5  # long tests that are named while they run
MESSAGE_MAX = 200


def is_failure(record: Record) -> bool:
    return record["outcome"] in ("failed", "error")


class EarlyFailures:
    def __init__(self, layout: Layout, ordering: Ordering, translator: Translator,
                 write: Callable[[str, bool], None]) -> None:
        self.layout, self.ordering, self.translator, self.write = layout, ordering, translator, write
        self.records: dict[str, Record] = {}  # the latest record of each test, by its id on the mesh
        self.failed: set[str] = set()
        self.shown: list[str] = []  # local ids of the printed failures
        self.repeats: set[tuple[str, str]] = set()  # the module and the code of each printed repeat
        self.is_excused: Callable[[Record], object] = lambda record: False  # whether a failure moves its module here
        self.excused: set[str] = set()  # such modules, and those that share a group with them
        self.linked: list[set[str]] = []  # the modules of each unit (mirror/units.py)
        self.running: set[str] = set()  # tests that have run for a while, by their ids on the mesh
        self.long: set[str] = set()  # the running tests that have been printed
        self.was_divided = False  # a test has failed in a process that had only a part of the suite

    def reset(self) -> None:
        """Prepares for a new evaluation. `shown` is kept."""
        self.records, self.failed, self.was_divided = {}, set(), False
        self.excused, self.running = set(), set()

    def add_event(self, event: Record) -> None:
        record = {**event["result"], "module": event["module"]}
        test, name = record["test"], self.layout.local_id(record["test"])
        self.records[test] = record
        if is_failure(record) and self.is_excused(record):
            self.excused.update([record["module"]], *(names for names in self.linked if record["module"] in names))
        if not is_failure(record) or record["module"] in self.excused:
            self.failed.discard(test)
            return
        self.failed.add(test)
        self.was_divided |= event["divided"]
        if name not in self.shown and len(self.shown) < SHOWN_MAX and not self.ordering.is_left_out(name):
            self.shown.append(name)
            message = self.translator.localise(record.get("message", "")).partition("\n")[0][:MESSAGE_MAX]
            self.write(f"{record['outcome'].upper()} {name}" + (f" - {message}" if message else ""), True)
            if len(self.shown) == SHOWN_MAX:
                self.write("further failures are in the report", True)

    def add_turn(self, turn: Record) -> None:
        (self.running.add if turn["is_running"] else self.running.discard)(turn["test"])
        if turn["is_running"] and turn["is_long"] and turn["test"] not in self.long and len(self.long) < LONG_MAX:
            hint = "" if self.long else "; if it hangs, pytest-timeout's --timeout=10 shows where"
            self.long.add(turn["test"])
            self.write(f"running {self.layout.local_id(turn['test'])}, for over 10 s{hint}", False)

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

    def records_outside(self, modules: set[str]) -> list[Record]:
        """Returns the provisional records of the files that are not in `modules`."""
        return [dict(record) for record in self.records.values() if record["module"] not in modules]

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
