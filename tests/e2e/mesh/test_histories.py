"""Real nodes under random faults, judged by tests/lib/checker. TESTMESH_HISTORIES=100-139 chooses other seeds."""

from __future__ import annotations

import contextlib
import os
import queue
import shutil
import subprocess
import sys
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Callable, Iterator

import pytest
from checker import history, judge
from checker.cluster import FAKETIME
from front import find_nginx
from netns import Network, NoNamespaces
from node import FULL, PROGRAM, ROOT, SANITIZED

pytestmark = [
    pytest.mark.ci,
    pytest.mark.skipif(not FAKETIME, reason="libfaketime is not installed"),
    pytest.mark.skipif(find_nginx() is None, reason="nginx is not installed"),
    pytest.mark.skipif(SANITIZED, reason="ASan must be the first library, but libfaketime is preloaded"),
]

FIRST, LAST = map(int, os.environ.get("TESTMESH_HISTORIES", "0-7" if FULL else "0-0").split("-"))
AT_ONCE = 8  # a history mostly waits

Record = Callable[[int], "Future[Path]"]


@pytest.fixture(scope="module")
def record(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Record]:
    """Queues the recording of a history, given its seed. The result is the history's file."""
    try:
        Network(1).close()
    except NoNamespaces as error:
        pytest.skip(f"no network namespaces: {error}")
    shared = tmp_path_factory.mktemp("shared")
    subprocess.run(["python3", "-m", "pip", "download", "-q", "-d", shared / "wheels", "pytest"], check=True)
    uid_ranges: queue.SimpleQueue[int] = queue.SimpleQueue()
    for number in range(AT_ONCE):
        uid_ranges.put(number)

    def run(seed: int, folder: Path) -> Path:
        uid_range = uid_ranges.get()
        env = {**os.environ, "TESTMESH_PROGRAM": PROGRAM, "PYTHONPATH": os.path.join(ROOT, "tests", "lib")}
        command = [sys.executable, "-m", "checker", "record", str(seed), folder, shared, str(uid_range)]
        ended = subprocess.run(command, env=env, capture_output=True, text=True)
        uid_ranges.put(uid_range)
        assert ended.returncode == 0, f"{folder}:\n{ended.stderr}"
        return folder / "history.jsonl"

    with ThreadPoolExecutor(AT_ONCE) as pool, contextlib.ExitStack() as stack:

        def submit(seed: int) -> Future[Path]:
            future = pool.submit(run, seed, tmp_path_factory.mktemp(f"seed-{seed}-") / "run")
            stack.callback(future.cancel)  # after -x or an interrupt
            return future

        yield submit


@pytest.fixture(scope="module")
def histories(record: Record, request: pytest.FixtureRequest) -> dict[int, Future[Path]]:
    """Queues the seeds of all selected tests, so that they run side by side."""
    seeds = [item.callspec.params["seed"] for item in request.session.items if item.function is test_the_promises_hold]
    return {seed: record(seed) for seed in seeds}


def with_body(event: history.Event, action: str, **fields: object) -> history.Event:
    return event._replace(body={**event.body, **fields}) if event.action == action else event


def empty_exports(event: history.Event) -> history.Event:
    return with_body(event, "export", text="project,mark\n", may_be_stale=False)


def empty_lists(event: history.Event) -> history.Event:
    return with_body(event, "list", evaluations=[], items=[])


def hide_unfinished(event: history.Event) -> history.Event:
    return event._replace(status=404) if event.action == "read" and not judge.is_over(event) else event


def always_warn(event: history.Event) -> history.Event:
    return with_body(event, "export", may_be_stale=True)


def always_degrade(event: history.Event) -> history.Event:
    return with_body(event, "read", degraded=True)


SPOILERS = (empty_exports, empty_lists, hide_unfinished, always_warn, always_degrade)  # the judge must notice each


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
def test_the_promises_hold(histories: dict[int, Future[Path]], seed: int) -> None:
    path = histories[seed].result()
    events = history.load(path)
    print(f"seed {seed}: {judge.summary(events)}")
    if found := judge.violations(events):
        pytest.fail("\n".join(map(str, [path, *found])), pytrace=False)
    for spoil in SPOILERS:
        assert judge.violations([spoil(event) if event.status == 200 else event for event in events]), spoil.__name__
    for folder in filter(Path.is_dir, path.parent.iterdir()):
        shutil.rmtree(folder)
