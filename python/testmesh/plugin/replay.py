"""`--mesh-replay`: repeats here one pytest process of an earlier evaluation, with the same tests, order and seeds.

A process in which a test failed describes itself in a returned file, its journal (runner/harness/journal.py). The
evaluation may be another user's, so a journal supplies only numbers, and a choice among the local project's files.
"""

from __future__ import annotations

import collections
import json
import os
import subprocess
import sys
import urllib.parse
from pathlib import Path
from typing import Any, Iterator, NamedTuple, NoReturn

import pytest

from testmesh.plugin import environ, paths, write_line
from testmesh.plugin.client import DEFAULT_URL, Node, NoNode, Refused
from testmesh.plugin.evaluation import Evaluation, MeshFault
from testmesh.plugin.layout import find_top
from testmesh.plugin.mirror.identity import CaseCounter, Identity, pair
from testmesh.plugin.ordering import contains
from testmesh.plugin.returned import JOURNAL, unpack

RESTARTED = "mesh-replay"  # an -X option, which prevents a second restart


class Process(NamedTuple):
    failed: list[str]  # node ids without parameters
    modules: list[Path]
    tests: list[tuple[Path, Identity]]
    seeds: dict[str, int]
    hash_seed: int | None


def read_process(text: bytes, top: Path, root: Path) -> Process | None:
    """Parses a journal, for the project's folder `top` and the rootdir `root`. Returns None if no test failed."""
    try:
        fields = json.loads(text).get("replay")
        if not fields:
            return None
        failed = (name.partition("::") for name in fields["failed"])
        return Process([f"{paths.relative(top / path, root)}::{function}" for path, _, function in failed],
                       [top / name for name in fields["modules"] if not paths.objection(name, top, top)],
                       [(top / name, Identity(str(function), str(parameters), int(position), int(cases)))
                        for name, function, parameters, position, cases in fields["tests"]],
                       {name: int(value) for name, value in fields["seeds"].items() if name.endswith("_seed")},
                       int(fields["hash_seed"]) if str(fields["hash_seed"]).isdecimal() else None)
    except (ValueError, KeyError, TypeError, AttributeError, OverflowError, RecursionError):
        raise pytest.UsageError("--mesh-replay: the record of a process is damaged") from None


def fetch_processes(config: pytest.Config, id: str, top: Path) -> list[Process]:
    try:
        node = Node(config.known_args_namespace.mesh or os.environ.get("TESTMESH_NODE") or DEFAULT_URL)
        node.ping()
        evaluation = Evaluation(config, node, {}, {})
        evaluation.id = urllib.parse.quote(id, safe="")
        entries = unpack(evaluation.fetch_zips(node.request("GET", f"/evaluation/{evaluation.id}")), [])
    except (NoNode, Refused, MeshFault) as error:
        raise pytest.UsageError(f"--mesh-replay: {error}") from None
    found = (read_process(text, top, config.rootpath) for text in sorted(entries.get(JOURNAL, ())))
    return sorted((process for process in found if process and process.failed), key=lambda process: process.failed)


def restart(config: pytest.Config, hash_seed: int) -> NoReturn:
    """Starts pytest again in a new interpreter, because Python reads PYTHONHASHSEED only when it starts."""
    script = f"import sys; sys.path[:] = {list(map(str, sys.path))!a}; import pytest; sys.exit(pytest.main())"
    flags = subprocess._args_from_interpreter_flags()  # type: ignore[attr-defined]
    argv = [sys.executable, *flags, "-X", RESTARTED, "-c", script, *map(str, config.invocation_params.args)]
    variables = {**os.environ, "PYTHONHASHSEED": str(hash_seed)}
    if os.name == "nt":  # exec would return to the shell at once
        sys.exit(subprocess.call(argv, env=variables))
    os.execve(sys.executable, argv, variables)


def find_again(tests: list[tuple[Path, Identity]], session: pytest.Session, census: CaseCounter,
               top: str) -> dict[int, pytest.Item]:
    """Finds the `tests` of another process among the collected and deselected ones. Returns them by their index."""
    found, ranks = collections.defaultdict(list), collections.defaultdict(list)  # by module
    for item in {id(item): item for item in (*session.items, *census.items)}.values():
        found[item.path].append(item)
    for rank, (path, _) in enumerate(tests):
        ranks[path].append(rank)
    ranked = {}
    for path, items in found.items():
        for theirs, ours in pair([tests[rank][1] for rank in ranks[path]], census.identify(items, top)).items():
            ranked[ranks[path][theirs]] = items[ours]
    return ranked


class Replay:
    """The plugin for a replay. It may restart pytest, so create it before pytest captures output or loads a
    conftest.py."""

    def __init__(self, config: pytest.Config) -> None:
        id, _, test = config.known_args_namespace.mesh_replay.partition(":")
        self.top = find_top(config.rootpath, config.invocation_params.dir)
        processes = fetch_processes(config, id, self.top)
        chosen = [process for process in processes
                  if not test or any(contains(test, name) or contains(name, test) for name in process.failed)]
        if not chosen:
            raise pytest.UsageError(
                f"--mesh-replay: {id} has no record of a process in which {test or 'a test'} failed; "
                "a process leaves none if it crashes or is cancelled, or in lenient mode")
        self.process = chosen[0]
        seed = self.process.hash_seed
        if seed is not None and os.environ.get("PYTHONHASHSEED") != str(seed) and RESTARTED not in sys._xoptions:
            restart(config, seed)
        environ.apply(config)
        self.notes = [f"this was the process of {id} in which {self.process.failed[0]} failed"]
        self.notes += [f"another process failed, too: --mesh-replay {id}:{other.failed[0]}" for other in chosen[1:]]
        if seed is None:
            self.notes.append("warning: its PYTHONHASHSEED is not known")
        self.census = CaseCounter()
        config.pluginmanager.register(self.census)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_cmdline_main(self, config: pytest.Config) -> Iterator[None]:
        """Turns off pytest-xdist and --lf, which would run other tests in this process."""
        options: dict[str, Any] = {**self.process.seeds, "numprocesses": None, "dist": "no", "tx": [], "lf": False}
        vars(config.option).update((name, value) for name, value in options.items() if hasattr(config.option, name))
        config.args = [str(path) for path in self.process.modules if path.is_file()]
        if not config.args:
            raise pytest.UsageError(f"--mesh-replay: {self.top} has none of the modules of that process")
        yield

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_collection_finish(self, session: pytest.Session) -> Iterator[None]:
        """Replaces pytest's selection with the tests of the recorded process, in their recorded order."""
        ranked = find_again(self.process.tests, session, self.census, str(self.top))
        session.items[:] = [ranked[rank] for rank in sorted(ranked)]
        if len(ranked) < len(self.process.tests):
            self.notes.append(f"warning: only {len(ranked)} of its {len(self.process.tests)} tests were found here")
        yield

    def pytest_unconfigure(self, config: pytest.Config) -> None:
        for note in self.notes:
            write_line(config, "mesh: " + note, yellow=True)
