"""Computes the digests of files and of a whole upload, exactly as a node does (runner/intake/bundle/listing.h).

The plugin finds changed files by the former, and verifies by the latter that the node has assembled the same tree.
"""

from __future__ import annotations

import hashlib
import io
import stat
import struct
import zipfile
from typing import IO, Any, Mapping

from testmesh.plugin import tree

Entry = list[Any]  # kind, size in bytes, digest; more items may follow
KINDS = {"file": b"f", "executable": b"x", "link": b"l"}
HEADER = struct.Struct("<cQ32s")
FOLDER_HEADER = HEADER.pack(b"d", 0, b"")


def describe(content: IO[bytes], mode: int) -> Entry:
    state, size = hashlib.blake2b(digest_size=32), 0
    while chunk := content.read(1 << 18):
        state.update(chunk)
        size += len(chunk)
    return ["link" if stat.S_ISLNK(mode) else "executable" if mode & 0o111 else "file", size, state.hexdigest()]


def read_file(path: str) -> Entry:
    mode = tree.mode_on_mesh(path)
    with io.BytesIO(tree.read_link(path)) if stat.S_ISLNK(mode) else open(path, "rb") as content:
        return describe(content, mode)


def read_zip(file: IO[bytes]) -> dict[str, Entry]:
    entries = {}
    with zipfile.ZipFile(file) as archive:
        for member in archive.infolist():
            with archive.open(member) as content:
                entries[member.filename] = describe(content, member.external_attr >> 16)
    return entries


def digest(entries: Mapping[str, Entry]) -> str:
    """Returns the digest of a tree. It covers the header and name of each file and folder, in depth-first order."""
    headers = {name: HEADER.pack(KINDS[entry[0]], entry[1], bytes.fromhex(entry[2])) for name, entry in entries.items()}
    for name in entries:
        folder = name
        while (folder := folder.rpartition("/")[0]) and folder not in headers:
            headers[folder] = FOLDER_HEADER
    names = sorted(headers, key=lambda name: name.replace("/", "\1"))
    return hashlib.blake2b(b"".join(headers[name] + name.encode() + b"\0" for name in names),
                           digest_size=32).hexdigest()
