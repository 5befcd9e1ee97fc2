"""An instructor who marks a small class with the command-line client."""
from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

from node import PROGRAM, Node, environment

GOOD, HALF = "A, B = 1, 2\n", "A, B = 1, 0\n"
FIXED = "import plot\ndef test_a(): assert plot.A == 1\ndef test_b(): assert plot.B == 2\n"
WRONG = FIXED.replace("== 2", "== 3")
CLASS = {"class/nora/plot.py": GOOD, "class/piet/plot.py": HALF, "solution/plot.py": GOOD,
         "first/test_plot.py": WRONG, "fixed/test_plot.py": FIXED}


class Desk:
    """An instructor's folder. `marks` and `document` are those of the last evaluation that a command has started."""

    def __init__(self, node: Node, folder: Path, token: str = "") -> None:
        self.env = {**environment(), "TESTMESH_TOKEN": token} if token else environment()
        self.node, self.folder, self.id = node, folder, ""
        self.document: Any = None
        self.exit_code = 0  # of the last command
        self.write(CLASS)

    def write(self, files: dict[str, str]) -> None:
        for path, text in files.items():
            (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / path).write_text(text)

    def output(self, command: str) -> str:
        done = subprocess.run([PROGRAM, *command.replace("ID", self.id).split(), "--node", self.node.address],
                              cwd=self.folder, env=self.env, capture_output=True, text=True, check=False)
        self.exit_code = done.returncode
        print("$ testmesh", command, "\n" + done.stdout + done.stderr)
        return done.stdout + done.stderr

    def type(self, command: str) -> str:
        """Also reads the evaluation that the command has started. Returns the output as one line."""
        text = self.output(command)
        for line in text.splitlines():
            if line.startswith("evaluation "):
                self.id = line.split()[1]
                self.document = self.node.wait_done(self.id)
        return " ".join(text.split())

    def refusal(self, command: str) -> str:
        """Like type(), for a command that the node must refuse as a slip."""
        before = self.id
        text = self.type(command)
        assert self.id == before and self.exit_code >= 2 and "--force" in text, text
        return text

    @property
    def marks(self) -> list[float | None]:
        marks = (project.get("mark", project["nota"]) for project in self.document["projects"].values())
        return [mark and round(mark, 2) for mark in marks]

    def warnings(self, kind: str) -> list[str]:
        return [warning["why"] for warning in self.document["warnings"] if warning["kind"] == kind]
