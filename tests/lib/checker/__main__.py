"""Records a history of $TESTMESH_PROGRAM, or judges a recorded one. Needs PYTHONPATH=tests/lib."""

from __future__ import annotations

import argparse
import contextlib
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from netns import Network

from . import history, judge
from .clients import Clients
from .cluster import Cluster
from .schedule import FULL_NODES, NODES, Step, client, restarts_of, steps_of


def play(steps: list[Step], cluster: Cluster, clients: Clients, recorder: history.Recorder) -> None:
    """Applies the steps while a client reads from each node. Returns when no request is open."""
    stop = threading.Event()
    with ThreadPoolExecutor(len(FULL_NODES) + len(steps)) as pool:
        tasks = [pool.submit(clients.keep_reading, node, stop) for node in FULL_NODES]
        try:
            for actor, action, arguments in steps:
                cluster.check()
                if actor == "background":
                    tasks.append(pool.submit(getattr(clients, action), **arguments))
                elif actor == "clients":
                    getattr(clients, action)(**arguments)
                else:
                    begin = recorder.now()
                    getattr(cluster, action)(**arguments)
                    recorder.add(history.Event(action, begin, recorder.now(), arguments.get("node"), arguments))
        finally:
            stop.set()
    for task in tasks:
        task.result()


def play_sound(steps: list[Step], cluster: Cluster, clients: Clients, recorder: history.Recorder) -> None:
    """Like play(), and tells the judge that the mesh was sound meanwhile."""
    begin = recorder.now()
    play(steps, cluster, clients, recorder)
    recorder.add(history.Event("sound", begin, recorder.now(), None, {}))


def record(seed: int, folder: Path, shared: Path, uid_range: int) -> None:
    folder.mkdir(parents=True)
    with contextlib.ExitStack() as stack:
        recorder = history.Recorder(stack.enter_context((folder / "history.jsonl").open("w", encoding="utf-8")))
        cluster = Cluster(folder, stack.enter_context(Network(len(NODES) + 1)), shared, uid_range)
        stack.callback(cluster.close)
        for node in NODES:
            cluster.start(node)
        cluster.front.start()
        clients = Clients(cluster, recorder)
        clients.prepare()
        play_sound(restarts_of(seed), cluster, clients, recorder)
        play(steps_of(seed), cluster, clients, recorder)
        recorder.add(history.Event("end_of_faults", recorder.now(), recorder.now(), None, {"seed": seed}))
        clients.wait_for_members()
        clients.read_until_settled()
        clients.repeat_uploads()
        clients.read_until_settled()
        play_sound([client("routine")] * 2, cluster, clients, recorder)
        clients.read_until_settled()


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m checker", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    recording = commands.add_parser("record")
    recording.add_argument("seed", type=int)
    recording.add_argument("folder", type=Path, help="a new folder for history.jsonl and the nodes")
    recording.add_argument(
        "shared", type=Path, help="a folder for all runs, with pytest and its dependencies in wheels/"
    )
    recording.add_argument("uid_range", type=int, help="0 to 15; different for runs at the same time")
    commands.add_parser("judge").add_argument("file", type=Path)
    options = parser.parse_args()
    if options.command == "record":
        signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that nodes and namespaces are removed
        record(options.seed, options.folder.resolve(), options.shared.resolve(), options.uid_range)
        return 0
    events = history.load(options.file)
    found = judge.violations(events)
    print(judge.summary(events), *found, sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
