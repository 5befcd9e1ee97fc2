"""A class of two students, and ways to damage the files that a node keeps of it."""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from pathlib import Path

import pytest
import zips
from node import Node

CLASS = {"ida/steps.py": "def done(k):\n    return k < 5\n", "tom/steps.py": "def done(k):\n    return k < 3\n"}
TESTS = "import steps\n" + "".join(f"def test_{k}():\n    assert steps.done({k})\n" for k in range(5))
MARKS = {"ida": 20, "tom": 12}


def grade(node: Node, tests: str = TESTS, options: dict[str, object] | None = None) -> str:
    """Returns the id of a finished evaluation of the class."""
    field = ("tests", "tests.zip", "application/zip", zips.of_files({"tests/test_a.py": tests}))
    asked = ("options", None, "application/json", json.dumps(options or {}).encode())
    id: str = node.submit(zips.of_files(CLASS), fields=[field, asked])
    node.wait_done(id)
    return id


def settle(node: Node) -> None:
    """Leaves the node stopped, with a log that can no longer rebuild recent files."""
    node.stop()
    node.start()
    node.stop()


def truncate(path: Path) -> None:
    path.write_bytes(path.read_bytes()[: path.stat().st_size // 2])


def zero(path: Path) -> None:
    path.write_bytes(bytes(path.stat().st_size))


def change_byte(path: Path) -> None:
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.write_bytes(content)


def make_unreadable(path: Path) -> None:
    """A read then fails with EIO, because the reader has no memory at address 0."""
    if os.geteuid() != 0:
        pytest.skip("a node that is not root may not open its own memory")
    link = path.with_name("unreadable")
    link.symlink_to("/proc/self/mem")
    link.rename(path)


WAYS: dict[str, Callable[[Path], None]] = {
    "truncated": truncate,
    "zeroed": zero,
    "changed": change_byte,
    "removed": Path.unlink,
}
