"""Helpers for tests of what a user sees of a failing project."""
from __future__ import annotations

import contextlib
import json
import os
import pathlib
import pty
import subprocess
from typing import Any, Iterator

import zips
from front import Front
from mesh import Mesh
from node import PROGRAM, Node, environment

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
def distant_runner(folder: pathlib.Path, slots: int = 1) -> Iterator[tuple[Node, Node]]:
    """Yields nginx and the only node with slots. nginx leads to another node."""
    with Mesh(folder / "mesh", 2, start=False) as mesh:
        mesh[0].options += ["--no-tests"]
        mesh[1].options += ["--slots", str(slots)]
        with Front(folder / "front", [mesh.start()[0].home]) as front:
            yield front, mesh[1]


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
