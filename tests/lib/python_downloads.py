"""Stands in for the host from which uv downloads Pythons, with those of pyenv."""
from __future__ import annotations

import glob
import io
import json
import os
import platform
import tarfile
from pathlib import Path

from packages import Index

UNUSED = {"test", "site-packages", "__pycache__", "idlelib", "lib2to3", "ensurepip", "pydoc_data", "tkinter"}


def find_prefix(version: str) -> str | None:
    return next(iter(glob.glob(os.path.expanduser(f"~/.pyenv/versions/{version}.*"))), None)


def list_downloads(mirror: Index, *versions: str) -> str:
    """The file for UV_PYTHON_DOWNLOADS_JSON_URL. uv's own list has checksums, so it gets another."""
    return json.dumps({f"cpython-{version}.1-linux-{platform.machine()}-gnu": {
        "name": "cpython", "arch": {"family": platform.machine(), "variant": None}, "os": "linux", "libc": "gnu",
        "major": 3, "minor": int(version[2:]), "patch": 1, "url": f"http://{mirror.host}/1/{version}.tar.gz"}
        for version in versions})


def serve_python(mirror: Index, version: str) -> None:
    """pyenv's Python, changed so that it finds its library in any folder."""
    def keep(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
        return None if os.path.basename(entry.name) in UNUSED or entry.name.endswith(".a") else entry

    out, prefix = io.BytesIO(), find_prefix(version)
    with tarfile.open(fileobj=out, mode="w:gz", compresslevel=0) as archive:
        program, library = Path(f"{prefix}/bin/python{version}"), f"{prefix}/lib\0".encode()
        moved = program.read_bytes().replace(library, b"$ORIGIN/../lib".ljust(len(library), b"\0"))
        archive.addfile(archive.gettarinfo(program, f"python/bin/python{version}"), io.BytesIO(moved))
        for folder in "lib", "include":
            archive.add(f"{prefix}/{folder}", f"python/{folder}", filter=keep)
    mirror.files[f"/1/{version}.tar.gz"] = out.getvalue()
