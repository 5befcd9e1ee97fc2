"""Five full nodes, a worker and nginx, each in a network namespace, and their faults. Each node has its own clock."""

from __future__ import annotations

import contextlib
import glob
import http.client
import os
import time
from pathlib import Path
from typing import Callable

import warm
from course import token_options
from front import Front
from mesh import Mesh
from netns import Network, Place
from node import PROGRAM, UID_BASE, build_environment
from slow_disk import SlowDisk
from workers import new_worker

from .schedule import FRONT, FULL_NODES, NODES, WORKER

FAKETIME = next(iter(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")), None)
CLOCK_CACHE_S = 1
NODE_UIDS = 1024
UID_RANGES = 16  # so many clusters fit into the user ids of one lane
NO_INDEX = {"PIP_NO_INDEX": None, "PIP_FIND_LINKS": None, "PIP_INDEX_URL": "http://127.0.0.1:9/simple",  # a closed port
            "PIP_RETRIES": "0"}


class PlacedFront(Front):
    """nginx in a namespace that no partition affects."""

    def __init__(self, folder: Path, nodes: list[str], place: Place) -> None:
        self.place = place
        super().__init__(folder, nodes, start=False)

    def command(self, *more: str) -> list[str]:
        return [*self.place.prefix, *super().command(*more)]

    def connection(self, timeout: float) -> http.client.HTTPConnection:
        connection = super().connection(timeout)
        connection._create_connection = self.place.connect
        return connection


class Cluster:
    def __init__(self, folder: Path, network: Network, shared: Path, uid_range: int) -> None:
        """`shared` has the package index in wheels/, and keeps the installed environment for other clusters. Clusters
        that run at the same time differ in `uid_range`."""
        assert FAKETIME and 0 <= uid_range < UID_RANGES
        self.folder, self.network, self.shared = folder, network, shared
        self.first_uid = UID_BASE + uid_range * len(NODES) * NODE_UIDS
        self.index = {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(shared / "wheels")}
        options = ["--slots", "1", "--no-repeat", "--shared-envs", str(shared / "envs"), *token_options(folder)]
        self.mesh = Mesh(folder, len(FULL_NODES), options, network, start=False)
        new_worker(self.mesh, *options, "--join", self.mesh[1].home, place=network.places[WORKER])
        self.front = PlacedFront(folder / "front", list(map(self.address, FULL_NODES)), network.places[FRONT])
        self.disks = [SlowDisk(folder / str(node), FAKETIME) for node in NODES]
        for member in self.mesh.nodes:
            member.options[member.options.index("--uid-base") + 1] = str(self.first_uid + member.number * NODE_UIDS)
            member.options = [word for word in member.options if word != "--open"]
            member.is_warm = False  # that environment comes from another index
            self.clock_file(member.number).write_text("+0\n")

    def build_environment(self, folder: Path) -> str:
        return build_environment(folder, "--uid-base", str(self.first_uid), env=self.index)

    def clock_file(self, node: int) -> Path:
        return self.folder / str(node) / "clock"

    def clock_variables(self, node: int) -> dict[str, str | None]:
        return {
            "FAKETIME_TIMESTAMP_FILE": str(self.clock_file(node)),
            "FAKETIME_CACHE_DURATION": str(CLOCK_CACHE_S),
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "NO_FAKE_STAT": "1",
        }

    def address(self, node: int) -> str:
        return self.mesh[node].home

    def connection(self, node: int, timeout_s: float) -> http.client.HTTPConnection:
        """Starts inside the node's namespace, so that no partition affects it."""
        if node == FRONT:
            return self.front.connection(timeout_s)
        connection = http.client.HTTPConnection(self.address(node), timeout=timeout_s)
        connection._create_connection = self.network.places[node].connect
        return connection

    def check(self) -> None:
        """Raises NodeFailed if a node has ended by itself."""
        for member in self.mesh.nodes:
            if member.process:
                member.process.check()

    def close(self) -> None:
        with contextlib.ExitStack() as stack:  # a node that crashed does not keep the others running
            stack.callback(self.front.stop)
            for member in self.mesh.nodes:
                if member.process:
                    stack.callback(self.kill, member.number)

    # ---- steps ----

    def start(self, node: int, has_index: bool = True) -> None:
        """Does not wait: whether a node can become ready depends on the other faults."""
        if node != WORKER and not os.path.exists(self.mesh[node].data):
            warm.plant(self.mesh[node].data, PROGRAM, self.build_environment, self.shared)
        index = self.index if has_index else NO_INDEX
        self.mesh[node].env = {**index, **self.clock_variables(node), **self.disks[node].variables}
        self.mesh[node].address = self.address(node)
        self.mesh[node].launch()

    def kill(self, node: int) -> None:
        self.end(node, self.mesh[node].kill)

    def stop(self, node: int) -> None:
        """Sends SIGTERM, and waits for the node's end."""
        self.end(node, self.mesh[node].stop)

    def end(self, node: int, how: Callable[[], object]) -> None:
        pid = self.mesh[node].pid
        try:
            how()
        finally:
            for name in (f"faketime_shm_{pid}", f"sem.faketime_sem_{pid}"):  # libfaketime removes them only at exit
                Path("/dev/shm", name).unlink(missing_ok=True)

    def pause(self, node: int) -> None:
        self.mesh[node].pause()

    def resume(self, node: int) -> None:
        self.mesh[node].resume()

    def delay_syncs(self, node: int, ms: int) -> None:
        self.disks[node].delay(ms)

    def wipe(self, node: int) -> None:
        """Moves the data folder of a dead node away; it may help to explain a violation."""
        assert not self.mesh[node].is_alive()
        os.rename(self.mesh[node].data, self.folder / "wiped")

    def partition(self, groups: list[list[int]], rejects: bool) -> None:
        """Replaces the current partition. Two nodes reach each other if some group has both."""
        for node in NODES:
            reached = {other for group in groups if node in group for other in group}
            self.network.block(node, sorted(set(NODES) - reached), rejects)

    def heal(self) -> None:
        self.partition([list(NODES)], rejects=False)

    def shift_clock(self, node: int, seconds: int) -> None:
        """Sets the node's distance from the true time."""
        new = self.clock_file(node).with_suffix(".new")
        new.write_text(f"{seconds:+d}\n")
        new.rename(self.clock_file(node))
        time.sleep(CLOCK_CACHE_S + 1)

    def break_cache(self, node: int) -> None:
        """Deletes files as a cleaner of /tmp does: all of the worker's, or the installed packages of a full node."""
        data = Path(self.mesh[node].data)
        tops = [data] if node == WORKER else list(data.glob("envs/*/lib"))
        paths = [Path(folder, name) for top in tops for folder, _, names in os.walk(top) for name in names]
        assert paths, f"node {node} has no environment"
        for path in paths:
            path.unlink(missing_ok=True)
