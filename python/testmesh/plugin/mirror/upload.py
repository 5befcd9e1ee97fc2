"""Adds files to FOLDER, the part of an upload in which mirror mode describes this machine to the mesh.

Generated content is kept in temporary files until pytest ends.
"""

from __future__ import annotations

import json
import os
import tempfile
from typing import Any

import pytest

FOLDER = ".testmesh-mirror"


class Upload:
    """Adds to `files`, which maps the names in the upload to local paths. The methods take names relative to FOLDER,
    and a second file with the same name replaces the first."""

    def __init__(self, config: pytest.Config, files: dict[str, str]) -> None:
        self.files = files
        self.scratch = tempfile.TemporaryDirectory(prefix="testmesh-")
        config.add_cleanup(self.scratch.cleanup)

    def add_file(self, name: str, path: str) -> None:
        self.files[f"{FOLDER}/{name}"] = path

    def add_bytes(self, name: str, content: bytes) -> None:
        self.add_file(name, self.store(content))

    def store(self, content: bytes) -> str:
        """Returns the path of a new temporary file."""
        handle, path = tempfile.mkstemp(dir=self.scratch.name)
        with os.fdopen(handle, "wb") as file:
            file.write(content)
        os.chmod(path, 0o644)
        return path

    def add_json(self, name: str, value: Any) -> None:
        self.add_bytes(name, json.dumps(value, separators=(",", ":")).encode())
