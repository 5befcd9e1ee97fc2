"""In mirror mode, lists the locally collected tests in tests.json, and later pairs each with its result.

identity.py describes that file. A test's rank is its index in the local order. The mesh names a result by the test's
id, and appends the rank if the id differs there or cannot be returned unchanged.
"""

from __future__ import annotations

import collections
import functools
import os
import sys
from pathlib import Path
from typing import Any, Callable, Generator, Iterable

import pytest

from testmesh.plugin import checks
from testmesh.plugin.early_failures import is_failure
from testmesh.plugin.layout import Layout
from testmesh.plugin.mirror.identity import BY_POSITION, RANKED, SUBMODULES, CaseCounter, plain_name, split
from testmesh.plugin.mirror.local import MARKER
from testmesh.plugin.mode import join_names
from testmesh.plugin.reports import is_collector
from testmesh.plugin.verdict import Record

EXAMPLES = ".hypothesis/examples"  # Hypothesis saves failing inputs here; a new search may miss them
DEFAULT_PREFIX = "default:"  # begins the default values of pytest-random-order


def read_seeds(option: Any) -> dict[str, Any]:
    """The seeds that plugins drew for this run. Other seeds, such as that of Hypothesis, are among the arguments."""
    seeds = {"randomly_seed": option.randomly_seed} if hasattr(option, "randomly_seed") else {}
    if getattr(option, "random_order_enabled", False) or \
            not getattr(option, "random_order_bucket", DEFAULT_PREFIX).startswith(DEFAULT_PREFIX):
        seeds["random_order_seed"] = option.random_order_seed.removeprefix(DEFAULT_PREFIX)
    return seeds


class Tests:
    """A plugin that watches the collection. Call describe() before the evaluation, and match() after it."""

    layout: Layout

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.census = CaseCounter()
        self.read: set[Path] = set()
        self.imported: set[Path] = set()
        self.skipped: set[Path] = set()  # modules that skip themselves
        self.items: list[pytest.Item] = []  # by rank
        self.ids: dict[str, str] = {}  # local ids, by the test's name on the mesh
        self.changed: set[str] = set()  # functions with cases that were matched by position
        self.problems: dict[str, str] = {}  # the messages of collectors on the mesh, by module
        self.others: list[Record] = []  # results without a local item, as of a test that a plugin made while running
        config.pluginmanager.register(self.census)
        config.pluginmanager.register(self)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_make_collect_report(self, collector: pytest.Collector) -> Generator[None, Any, None]:
        outcome = yield
        if outcome.excinfo or not isinstance(collector, pytest.File) or isinstance(collector, pytest.Package):
            return
        report = outcome.get_result()
        if report.skipped:
            self.skipped.add(collector.path)
        if report.result or not report.passed or getattr(collector, "_obj", None):  # --lf imports only some files
            self.read.add(collector.path)
            if isinstance(collector, pytest.Module) and collector.path.suffix == ".py":
                self.imported.add(collector.path)

    def describe(self, items: list[pytest.Item], layout: Layout,
                 flags_of: Callable[[pytest.Item], str | None]) -> dict[str, Any]:
        """Returns the content of tests.json. An item is omitted if `flags_of` gives None, or if its file is not
        sent."""
        self.items, self.layout, layout.known_id = list(items), layout, self._find_id
        name_of = functools.cache(layout.name)
        modules: dict[str, list[Any]] = {}
        alike = {}
        for rank, identity in enumerate(self.census.identify(items, str(layout.top), os.environ.values())):
            item = items[rank]
            module, flags = name_of(item.path), flags_of(item)
            if flags is not None and module in layout.files:
                modules.setdefault(module, []).append((rank, flags, *identity.row))
                if identity.alike:
                    alike[rank] = identity.alike
                self.ids[plain_name(module, item.nodeid)] = item.nodeid
        for module in self._list_sent_names(self.skipped):  # the mesh finds out whether it would skip them, too
            modules.setdefault(module, [])
        local = self._find_wholly_local()
        return {"modules": modules, "read": [name for name in self._list_sent_names(self.read) if name not in modules],
                "imported": self._list_sent_names(self.imported - local), "local": self._list_sent_names(local),
                "loaded": [name for name in SUBMODULES if name in sys.modules],
                "selected": len(items), "alike": alike,
                "fixtures": sorted(checks.find_used_fixtures(self.config, str(layout.top), items)),
                "seeds": read_seeds(self.config.option)}

    def _find_wholly_local(self) -> set[Path]:
        """Deselected tests count, too."""
        shared: set[Path] = set()
        for item in self.census.items:
            if item.path not in shared and not item.get_closest_marker(MARKER):
                shared.add(item.path)
        return {item.path for item in self.census.items} - shared

    def _list_sent_names(self, paths: Iterable[Path]) -> list[str]:
        return sorted(name for name in map(self.layout.name, paths) if name in self.layout.files)

    def _find_id(self, name: str) -> str | None:
        ranked = RANKED.search(name)
        if not ranked or int(ranked["rank"]) >= len(self.items):
            return self.ids.get(name)
        nodeid = self.items[int(ranked["rank"])].nodeid
        if ranked["how"] == BY_POSITION:
            self.changed.add(nodeid.removesuffix(split(nodeid)[1]))
        return nodeid

    def match(self, records: list[Record]) -> list[tuple[pytest.Item, Record | None]]:
        """Each item with its result, in the caller's order. The records have local ids."""
        waiting: dict[str, list[Record]] = collections.defaultdict(list)
        for record in reversed(records):
            waiting[record["test"]].append(record)
        pairs = [(item, waiting[item.nodeid].pop() if waiting[item.nodeid] else None) for item in self.items]
        left = [record for same in waiting.values() for record in same][::-1]
        ran = {record["module"] for _, record in pairs if record}
        self.problems = {record["module"]: record.get("message", "") for record in left if is_collector(record)}
        self.others = [record for record in left
                       if not is_collector(record) or (is_failure(record) and record["module"] in ran)]
        return pairs

    def why_missing(self, item: pytest.Item) -> str:
        """Returns why an item that was meant for the mesh has no result, in a run that was not stopped."""
        module = self.layout.name(item.path)
        if module not in self.layout.files:
            return "its file is not sent"
        problem = self.problems.get(self.layout.local_id(module), "").partition("\n")[0]
        # A collector's own error comes with a separate reason, so this is an error of the process or of the harness.
        return f"the run of its module failed on the mesh ({problem})" if problem else "the mesh cannot collect it"

    def notes(self, modules: dict[str, Record]) -> list[str]:
        """Returns notes on differences from a local run. `modules` are the results, by their paths on the mesh."""
        only_here = [self.layout.local_id(name) for name in self._list_sent_names(self.skipped)
                     if modules.get(name, {}).get("outcome") == "no_tests"]
        saved = list(self.layout.here.glob(EXAMPLES + "/*/*"))
        unsent = [EXAMPLES] if saved and not self._list_sent_names(saved) else []
        lists = {"Hypothesis did not repeat its saved examples, which only --mesh-include sends": unsent,
                 "these modules are skipped only on this machine, so they did not run on the mesh either": only_here,
                 "these tests were matched by position, and may have had other values on the mesh": self.changed}
        return [f"{text}: {join_names(names)}" for text, names in lists.items() if names]
