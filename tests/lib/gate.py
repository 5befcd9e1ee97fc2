"""Holds code in a sandbox until the test lets it go on. A sleep would end too early on a busy machine.

    gate = Gate()
    id = node.submit(zips.of_files(zips.project("held", test_a=gate.module)))
    ...  # whatever must happen while the module runs
    gate.open(node)
"""
from __future__ import annotations

import pathlib
import secrets
import textwrap

import sandbox_probe
from node import Node

# Expressions for the folder `runtime`. Without a sandbox, the harness is started by its real path.
MOUNTED = "'/opt/harness'"
REAL = "os.path.dirname(open('/proc/self/cmdline').read().split(chr(0))[1])"


class Gate:
    """A file that appears in the nodes' folder `runtime`, which every sandbox can read."""

    def __init__(self, name: str = "") -> None:
        """Give a name only to open a gate at which stored code waits."""
        self.name = name or "gate-" + secrets.token_hex(8)
        folder = REAL if sandbox_probe.why_not() else MOUNTED
        self.is_open = f"os.path.exists({folder} + '/{self.name}')"  # an expression
        self.script = f"import os, time\nwhile not {self.is_open}:\n    time.sleep(0.1)\n"
        self.module = f"def test_{self.name[-8:]}():\n{textwrap.indent(self.script, '    ')}"

    def open(self, *nodes: Node) -> None:
        for node in nodes:
            pathlib.Path(node.data, "runtime", self.name).touch()
