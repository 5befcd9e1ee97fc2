"""Records which files of a project a command reads, and later tells whether they have changed. migration.py uses it.

Access times show the reads of every process and language, but not a check for a file's existence. A record maps each
path to a digest: of a file's content, a link's target, or the names in a folder. Paths are relative to the project.
"""
from __future__ import annotations

import contextlib
import hashlib
import os
import re
import shutil
from typing import Dict, Iterator

import describe_places as places

Record = Dict[str, str]

# The metadata of an editable package may change with each commit, and run.json with each new test.
METADATA = re.compile(r"\.(dist|egg)-info(/|$)|\.testmesh(-mirror)?/site/(_+editable|[^/]*\.pth$)"
                      r"|^\.testmesh/run\.json$")
BYTE_CODE = "__pycache__"
CHUNK_BYTES = 1 << 20


def digest(path: str) -> str:
    """Returns "" for an entry that is absent or cannot be read."""
    state = hashlib.sha256()
    try:
        if os.path.islink(path):
            state.update(b"l" + os.fsencode(os.readlink(path)))
        elif os.path.isdir(path):
            names = (name for name in os.listdir(path) if name != BYTE_CODE and not METADATA.search(f"{path}/{name}"))
            state.update(b"d" + os.fsencode("/".join(sorted(names))))
        else:
            state.update(b"f")
            with open(path, "rb") as file:
                while chunk := file.read(CHUNK_BYTES):
                    state.update(chunk)
    except OSError:
        return ""
    return state.hexdigest()[:32]


def list_changes(root: str, record: Record) -> Iterator[str]:
    return (name for name, known in sorted(record.items()) if digest(os.path.join(root, name)) != known)


def stamp(path: str) -> tuple[int, int] | None:
    with contextlib.suppress(OSError):
        found = os.lstat(path)
        return found.st_atime_ns, found.st_ino
    return None


def clear_access_time(path: str) -> None:
    os.utime(path, ns=(0, os.lstat(path).st_mtime_ns), follow_symlinks=False)


def has_access_times(folder: str, file: str) -> bool:
    for path in folder, file:
        clear_access_time(path)
        digest(path)
    return all(os.lstat(path).st_atime_ns > 0 for path in (folder, file))


class Watch:
    """Create it just before the command. It deletes the byte code, with which Python would not read the sources. The
    digests are taken now, because the command may change a file that it reads."""

    def __init__(self, root: str) -> None:
        paths = [places.find_repository_top(root)]
        for folder, folders, files in os.walk(paths[0]):
            if BYTE_CODE in folders:
                folders.remove(BYTE_CODE)
                shutil.rmtree(os.path.join(folder, BYTE_CODE), ignore_errors=True)
            paths += (os.path.join(folder, name) for name in folders + files)
        self.root = root
        self.digests = {path: digest(path) for path in paths if not METADATA.search(os.path.relpath(path, root))}
        self.works = has_access_times(root, next(filter(os.path.isfile, paths)))
        for path in self.digests:
            clear_access_time(path)
        self.stamps = {path: stamp(path) for path in self.digests}

    def finish(self) -> Record:
        """An entry that was moved, replaced or deleted counts as read."""
        return {os.path.relpath(path, self.root): known for path, known in self.digests.items()
                if stamp(path) != self.stamps[path]}
