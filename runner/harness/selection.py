"""Makes a process run the tests that the caller, `pytest --mesh` in mirror mode, has selected on its own machine.

The caller's tests.json gives the tests, their order (rank) and the seeds. The project's hooks run as usual, for their
markers and other effects. But they see only the modules of this process, so their selection and order are discarded.
"""
from __future__ import annotations

import json
import os
from typing import Any, Generator, Iterator

import pytest

from testmesh.plugin.mirror import identity

from . import plugin, warm


class Selection:
    """A pytest plugin. `modules` are the job's files. `slicer`, unless it is None, keeps this process's part of
    them."""

    def __init__(self, root: str, job: dict[str, Any], modules: list[str], slicer: Any) -> None:
        with open(os.path.join(root, plugin.MIRROR, "tests.json"), encoding="utf-8") as file:
            text = file.read()
        listed = json.loads(text)
        self.digest = identity.digest(text)
        self.selected, self.fixtures = listed.get("selected", 0), listed.get("fixtures", ())
        self.first_rank = 0  # the rank of the first test of this process
        self.root, self.slicer, self.seeds = root, slicer, listed["seeds"]
        self.rows = {module: listed["modules"][module] for module in modules}
        self.read = {os.path.join(root, path) for path in (*listed["modules"], *listed["read"])}
        self.with_tests = {os.path.join(root, path) for path, rows in listed["modules"].items() if rows}
        self.alike: dict[str, str] = listed.get("alike", {})
        self.units: dict[str, int] = listed.get("units", {})  # by rank
        imported, local = ({os.path.join(root, path) for path in listed.get(key, ())
                            if job["neighbours"] and path not in self.rows} for key in ("imported", "local"))
        fatal = {os.path.join(root, path) for path in job["fatal"]}
        self.neighbours = imported - fatal if job["neighbours"] == "all" else set()
        self.left_out = (imported | local) - self.neighbours
        self.read -= self.left_out
        if self.left_out or job["neighbours"] != "all":  # an omitted file may be the one that imports these
            warm.import_early(set(identity.SUBMODULES).intersection(listed.get("loaded", identity.SUBMODULES)))
        self.census = identity.CaseCounter()
        self.namer = identity.Namer(root, job["secrets"].values())
        self.items: list[pytest.Item] = []  # the tests to run, in their order
        # By node id: the test's name in the results, and in `flags` whether the caller found a skip or xfail mark.
        self.names: dict[str, str] = {}
        self.flags: dict[str, str] = {}
        self.unit_of: dict[str, int] = {}  # by node id, like the next; only for tests that are tied to other files
        self.slices: dict[str, int] = {}
        if slicer:
            slicer.is_divided_by_selection = True

    def flags_of(self, item: pytest.Item) -> str:
        return self.flags.get(item.nodeid, "")

    def list_units(self, path: str) -> list[int]:
        """Returns the units that have tests of a file of this job, in the order of their slices."""
        rows = self.rows.get(os.path.relpath(path, self.root), ()) if self.units and path else ()
        return sorted({self.units[str(row[0])] for row in rows if str(row[0]) in self.units})

    @pytest.hookimpl(hookwrapper=True)
    def pytest_cmdline_main(self, config: pytest.Config) -> Iterator[None]:
        """Applies the seeds, and reduces test ids among the arguments to their files, since an id may differ here."""
        vars(config.option).update(self.seeds)
        files = [arg.partition("::")[0] for arg in config.args]
        config.args = files if config.args == files else list(dict.fromkeys(files))
        config.args = [arg for arg in config.args if os.path.abspath(arg) not in self.left_out]
        yield

    def pytest_ignore_collect(self, collection_path: Any) -> bool | None:
        is_unread = str(collection_path) not in self.read and collection_path.name != "__init__.py"
        return True if is_unread and not collection_path.is_dir() else None

    @pytest.hookimpl(hookwrapper=True)
    def pytest_make_collect_report(self, collector: pytest.Collector) -> Generator[None, Any, None]:
        """Turns an error of the collection into a skip: the caller has reported it already, or runs the tests
        itself."""
        outcome = yield
        if not outcome.excinfo and outcome.get_result().failed:
            report = outcome.get_result()
            report.outcome, report.longrepr = "skipped", (plugin.path_of(collector), 1, plugin._explain(report)[0])

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_collection_finish(self, session: pytest.Session) -> Iterator[None]:
        """Replaces the selection. This runs after every pytest_collection_modifyitems(), and before the plugins that
        note the selection."""
        kept = set(map(id, session.items))
        files: dict[str, list[pytest.Item]] = {}
        for item in (*session.items, *(item for item in self.census.items if id(item) not in kept)):
            files.setdefault(plugin.path_of(item), []).append(item)
        ranked = {rank: item for module in self.rows
                  for rank, item in self._match_tests(module, files.get(os.path.join(self.root, module), []))}
        self.items = [ranked[rank] for rank in sorted(ranked)]
        if self.slicer:
            self.slicer.divide(self.items, self.names, self.slices)
        self.first_rank = next((rank for rank, item in ranked.items() if item in self.items[:1]), 0)
        session.items[:] = self.items
        yield

    def _match_tests(self, module: str, items: list[pytest.Item]) -> Iterator[tuple[int, pytest.Item]]:
        """Yields the rank and the item of each test of the caller that is among the module's `items`."""
        rows = self.rows[module]
        wanted = [identity.Identity(*row[2:])._replace(alike=self.alike.get(str(row[0]), "")) for row in rows]
        found = self.census.identify(items, self.root)
        units = self.list_units(os.path.join(self.root, module))
        for theirs, ours in identity.pair(wanted, found).items():
            (rank, flags), item = rows[theirs][:2], items[ours]
            self.names[item.nodeid] = self.namer.name(
                module, item.nodeid, rank, is_equal=wanted[theirs].parameters == found[ours].parameters,
                is_alike=wanted[theirs].portable == found[ours].portable)
            self.flags[item.nodeid] = flags
            if str(rank) in self.units:
                self.unit_of[item.nodeid] = self.units[str(rank)]
                self.slices[item.nodeid] = units.index(self.units[str(rank)])
            yield rank, item
