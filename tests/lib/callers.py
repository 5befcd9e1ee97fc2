"""A developer's virtual environment for tests of mirror mode, made in milliseconds.

    caller = Caller(tmp_path / "venv")                 # pytest and its dependencies, as in our own environment
    caller.add("words", {"words.py": "X = 1\\n"})       # as if installed from a folder, so its files are sent
    done = caller.run(project, "--mesh", address)

All callers with the same wheels share one environment on a node.
"""

from __future__ import annotations

import base64
import hashlib
import importlib.metadata
import json
import os
import subprocess
import sys
import venv
from pathlib import Path
from typing import Any

import forked_pytest
from packaging.requirements import Requirement
from plugin_runs import command, write

FROM_FOLDER = {"url": "file:///somewhere", "dir_info": {}}


def with_metadata(name: str, files: dict[str, str], version: str = "1.0", tag: str = "py3-none-any") -> dict[str, str]:
    """The files of a wheel. A name in `files` that begins with "INFO/" is in the .dist-info folder."""
    info = f"{name.replace('-', '_')}-{version}.dist-info/"
    files = {"INFO/METADATA": f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n",
             "INFO/WHEEL": f"Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: {tag}\n", **files}
    files = {path.replace("INFO/", info): text for path, text in files.items()}
    record = ""
    for path, text in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(text.encode()).digest()).rstrip(b"=").decode()
        record += f"{path},sha256={digest},{len(text.encode())}\n"
    return {**files, info + "RECORD": f"{record}{info}RECORD,,\n"}


class Caller:
    def __init__(self, folder: Path, *packages: str) -> None:
        """With `packages`, pip installs these, which must include pytest. Without a version, pytest is borrowed."""
        venv.create(folder, symlinks=True)
        self.python = str(folder / "bin" / "python")
        self.site = folder / "lib" / ("python%d.%d" % sys.version_info[:2]) / "site-packages"
        if not packages or "pytest" in packages:
            self.borrow("pytest")
        if packages:
            self.install(*packages)

    def borrow(self, name: str) -> None:
        """Links a package of our own environment, with its dependencies."""
        package = importlib.metadata.distribution(name)
        tops = {line.partition(",")[0].partition("/")[0] for line in (package.read_text("RECORD") or "").splitlines()}
        for top in tops - {"..", "__pycache__", *os.listdir(self.site)}:
            (self.site / top).symlink_to(str(package.locate_file(top)))
        for needed in map(Requirement, package.requires or ()):
            if not needed.marker or needed.marker.evaluate({"extra": ""}):
                self.borrow(needed.name)

    def install(self, *words: str) -> None:
        """Runs `pip install`, which takes a second or more."""
        subprocess.run([sys.executable, "-m", "pip", "--python", self.python, "install", "-q", "--no-compile",
                        "--disable-pip-version-check", *words], check=True, timeout=120)

    def add(self, name: str, files: dict[str, str], origin: dict[str, Any] | None = FROM_FOLDER, **more: str) -> None:
        """Writes an installed package. Without `origin` it seems to come from an index, so a node asks its own."""
        direct = {"INFO/direct_url.json": json.dumps(origin)} if origin else {}
        write(self.site, with_metadata(name, {**files, **direct}, **more))

    def add_editable(self, name: str, folder: Path, files: dict[str, str] | None = None) -> None:
        """Without `files`, a .pth file puts the folder on the import path."""
        origin = {"url": folder.as_uri(), "dir_info": {"editable": True}}
        self.add(name, files or {name + ".pth": f"{folder}\n"}, origin)

    def command(self, *words: str, **variables: str) -> tuple[list[str], dict[str, str]]:
        argv, env = command(**variables)
        return [self.python, *argv[1:], *words], env

    def run(self, folder: Path, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
        """Runs `python -m pytest` with the plugin."""
        argv, env = self.command(*words, **variables)
        return forked_pytest.run(argv, folder, env, timeout=120)
