"""Records what `pytest --mesh` needs to know of a process, beyond the results of its tests.

In strict mode, ending.py returns it as journal.json. Empty fields are left out, and most processes return nothing.

    properties   {test: [[name, value]]} of record_property
    warnings     {test: count}, if pytest has a limit for warnings; the node keeps only the first ones of a module
    advice       {test: text} on the likely cause of a failure, which pytest would cut from its message
    written      the files that the process wrote into the project and does not return
    checks       {plugin: its summary, or null if its final checks were skipped}, from worker.py
    worker       [workerinput, workeroutput as serial.py encodes it, number of tests that ran], from worker.py
    exit         [test, reason, return code or null, whether the test had an outcome] of pytest.exit(), from exits.py
    replay       if a test failed: {"failed": [function], "modules": [path], "tests": [[path, *Identity]],
                 "seeds": {option: value}, "hash_seed": text}, each list in the order of the process
"""
from __future__ import annotations

import itertools
import json
import os
import re
import time
from typing import Any, Container, Iterator

import pytest

from testmesh.plugin.mirror import identity

from . import plugin, warm

WRITTEN_MAX = 10000
TOOL_FILES = re.compile(r"__pycache__|node_modules|\.(testmesh.*|coverage(\..*)?|hypothesis|\w+_cache)")
ESCAPED = re.compile(r"""[\\'"\n\r\t]""")  # repr() changes a secret at these characters

_scandir, _dumps = os.scandir, json.dumps  # a suite may replace these names, and never restore them


def find_written(root: str, since_ns: int) -> Iterator[str]:
    """Yields the files that changed after `since_ns`, relative to `root`. It reads the ctime, which a copy does not
    preserve."""
    folders = [root]
    for folder in folders:
        try:
            entries = {entry.name: entry for entry in _scandir(folder) if not TOOL_FILES.fullmatch(entry.name)}
            if "CACHEDIR.TAG" in entries:
                continue
            for entry in entries.values():
                if entry.is_dir(follow_symlinks=False):
                    folders.append(entry.path)
                elif entry.stat(follow_symlinks=False).st_ctime_ns > since_ns:
                    yield entry.path[len(root) + 1:]
        except OSError:  # a test has made the folder unreadable
            continue


def limits_warnings(config: pytest.Config) -> bool:
    option = config.option
    return hasattr(option, "max_warnings") and \
        (option.max_warnings is not None or config.getini("max_warnings") is not None)


class Journal:
    """A pytest plugin that gathers the journal. `ids` gives a test its name in the results. `census`, which numbers the
    cases of each function, must be registered as a plugin too."""

    def __init__(self, root: str, job: dict[str, Any], ids: Any, census: identity.CaseCounter | None) -> None:
        self.root, self.ids = root, ids
        self.census = census or identity.CaseCounter()
        self.begin_ns = time.time_ns()
        self.secrets = sorted({form for secret in job["secrets"].values() for piece in (secret, *ESCAPED.split(secret))
                               if len(os.fsencode(piece)) >= identity.SECRET_MIN for form in identity.id_forms(piece)},
                              key=len, reverse=True)
        self.counts_warnings = False
        self.seeds: dict[str, int] = {}
        self.modules: list[str] = []
        self.items: list[pytest.Item] = []
        self.failed: set[str] = set()
        self.properties: dict[str, list[list[str]]] = {}
        self.warnings: dict[str, int] = {}
        self.advice: dict[str, str] = {}
        self.checks: dict[str, str | None] = {}
        self.worker: list[Any] = []
        self.exit: list[Any] = []

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        self.counts_warnings = limits_warnings(session.config)
        self.seeds = {name: value for name, value in vars(session.config.option).items()
                      if name.endswith("_seed") and type(value) is int and str(value) not in self.secrets}

    def pytest_collectstart(self, collector: pytest.Collector) -> None:
        if isinstance(collector, pytest.File) and not isinstance(collector, pytest.Package):
            self.modules.append(self._module_of(collector))

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Iterator[None]:
        self.items.append(item)
        yield

    def pytest_runtest_logreport(self, report: Any) -> None:
        if report.outcome == "failed":
            self.failed.add(report.nodeid)
        if report.when == "teardown" and report.user_properties:
            self.properties[self.mask(self.ids.of(report.nodeid, ""))] = [
                [self.mask(plugin._text_of(part)) for part in pair]
                for pair in report.user_properties if isinstance(pair, (tuple, list)) and len(pair) == 2]

    def pytest_warning_recorded(self, when: str, nodeid: str) -> None:
        if self.counts_warnings and when == "runtest":
            name = self.mask(self.ids.of(nodeid, ""))
            self.warnings[name] = self.warnings.get(name, 0) + 1

    def add_advice(self, nodeid: str, text: str) -> None:
        self.advice[self.mask(self.ids.of(nodeid, ""))] = self.mask(text)

    def close(self, returned: Container[str]) -> dict[str, bytes]:
        """Returns the entries for the zip, after pytest has ended. The caller fetches the paths in `returned`."""
        written = (self.mask(path) for path in find_written(self.root, self.begin_ns) if path not in returned)
        fields = {"properties": self.properties, "warnings": self.warnings, "checks": self.checks,
                  "worker": self.worker, "exit": self.exit, "advice": self.advice,
                  "written": sorted(itertools.islice(written, WRITTEN_MAX)),
                  "replay": self.failed and self._describe_process()}
        fields = {key: value for key, value in fields.items() if value}
        return {"journal.json": _dumps(fields).encode()} if fields else {}

    def _describe_process(self) -> dict[str, Any]:
        failed = (f"{self._module_of(item)}::{identity.split(item.nodeid)[0]}"
                  for item in self.items if item.nodeid in self.failed)
        identities = self.census.identify(self.items, self.root, self.secrets)
        return {"failed": list(dict.fromkeys(failed)), "modules": list(dict.fromkeys(self.modules)),
                "tests": [[self._module_of(item), *test.row] for item, test in zip(self.items, identities)],
                "seeds": self.seeds, "hash_seed": None if warm.HASH_SEED in self.secrets else warm.HASH_SEED}

    def _module_of(self, node: Any) -> str:
        return str(plugin.path_of(node)[len(self.root) + 1:])

    def mask(self, text: str) -> str:
        for secret in self.secrets:
            text = text.replace(secret, "***")
        return text
