"""Helpers for tests of what a user sees of a failing project."""
from __future__ import annotations

import contextlib
import json
import os
import pathlib
import pty
import signal
import subprocess
import time
from typing import Any, Iterator

import processes
import zips
from front import Front
from gate import Gate
from mesh import Mesh
from node import PROGRAM, Node, environment

REPEATS = {"TESTMESH_NO_REPEAT": None}  # for a node that repeats after load
# A handler that logs its exception and returns 500, as web frameworks do.
LOGS = """import json, logging
def handle():
    try:
        return json.loads('{}', object_hook=lambda prices: prices['TEA'])
    except KeyError:
        logging.exception('on /price')
        return 500
def test_price():
    for number in range(100):
        print(f'line {number}.')
    assert handle() == 200
"""
# All of these pass, and three of them check nothing.
SILENT = """import unittest, warnings
class TestClient:
    def __init__(self): pass
class TestReceipt:
    def __init__(self): pass
    def test_line(self): assert False
def test_other(): warnings.warn('of another kind')
def test_change(): return 'a-secret'
class TestDrawer(unittest.TestCase):
    async def test_opens(self): self.fail()
"""


@contextlib.contextmanager
def distant_runner(folder: pathlib.Path, slots: int = 1, repeats: bool = False) -> Iterator[tuple[Node, Node]]:
    """Yields nginx and the only node with slots. nginx leads to another node."""
    with Mesh(folder / "mesh", 2, start=False) as mesh:
        mesh[0].options += ["--no-tests"]
        mesh[1].options += ["--slots", str(slots)]
        if repeats:
            mesh[1].env = REPEATS
        with Front(folder / "front", [mesh.start()[0].home]) as front:
            yield front, mesh[1]


def find_dozers(node: Node, name: str = "dozes") -> set[int]:
    """The node's processes that have given themselves this name."""
    found = set()
    for pid in processes.descendants(node.pid):
        with contextlib.suppress(OSError):
            if pathlib.Path(f"/proc/{pid}/comm").read_text() == name + "\n":
                found.add(pid)
    return found


def freeze(node: Node, seconds: float) -> None:
    """Stops the node and all its descendants for a while."""
    stopped = [node.pid, *processes.descendants(node.pid)]
    for number, wait_s in (signal.SIGSTOP, seconds), (signal.SIGCONT, 0):
        for pid in stopped:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        time.sleep(wait_s)


class Disturbed:
    """`module` has test_b(), whose first run fails with `message` after a pause of its node. A repeat passes."""

    def __init__(self, message: str = "too slow") -> None:
        self.gate = Gate()
        self.module = (f"import os, time\ndef doze():\n    was_open = {self.gate.is_open}\n"
                       "    with open('/proc/self/comm', 'w') as file: file.write('dozes')\n"
                       f"    while not {self.gate.is_open}: time.sleep(0.05)\n    return was_open\n"
                       f"def test_b(): assert doze(), {message!r}\n")

    def pause(self, node: Node) -> None:
        node.wait_until(lambda: find_dozers(node), "the test runs", pause=0.02)
        freeze(node, 2)
        self.gate.open(node)


def apart(text: str) -> str:
    """A module of this size is expected to take long, and gets a slot of its own."""
    return text + "#" * 600_000 + "\n"


def submit(node: Node, name: str, files: dict[str, str], **options: Any) -> Any:
    data = zips.of_files({f"{name}/{path}": text for path, text in files.items()})
    return node.submit(data, fields=[("options", None, None, json.dumps(options).encode())])


def in_a_pipe(node: Node, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, *words, "--node", str(node.address)], env=environment(), text=True,
                          capture_output=True, check=False, timeout=300)


def on_a_terminal(node: Node, *words: str, kind: str = "dumb") -> str:
    ours, theirs = pty.openpty()
    printed = b""
    with subprocess.Popen([PROGRAM, *words, "--node", str(node.address)], stdout=theirs,
                          env={**environment(), "TERM": kind}):
        os.close(theirs)
        with open(ours, "rb", buffering=0) as screen, contextlib.suppress(OSError):  # EIO once the client has exited
            while chunk := screen.read(4096):
                printed += chunk
    return printed.decode()


class Watcher:
    """`testmesh watch`, whose output is read while the evaluation runs."""

    def __init__(self, node: Node, id: str) -> None:
        self.printed = ""
        self.process = subprocess.Popen([PROGRAM, "watch", id, "--timeout", "120s", "--node", str(node.address)],
                                        env=environment(), text=True, stdout=subprocess.PIPE)

    def wait_for(self, text: str) -> None:
        assert self.process.stdout
        while text not in self.printed:
            line = self.process.stdout.readline()
            assert line, f"{text!r} is not in:\n{self.printed}"
            self.printed += line

    def finish(self) -> int:
        with self.process:
            assert self.process.stdout
            self.printed += self.process.stdout.read()
        return self.process.returncode
