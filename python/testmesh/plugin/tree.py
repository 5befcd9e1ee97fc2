"""Lists the files of a folder with their status in git, and writes the zip for an upload.

unignored.py chooses which of the listed files are sent.
"""

from __future__ import annotations

import enum
import os
import stat
import subprocess
import tempfile
import zipfile
from pathlib import Path
from typing import IO, Iterable, Iterator

from testmesh.plugin import gitignore

# Names that walk() skips. A test compares them with the lists in proto/base/folders.c and cli/skip.c.
FOLDERS = frozenset((".git", ".hg", ".svn", ".bzr", "__pycache__", ".tox", ".nox", ".pytest_cache", ".mypy_cache",
                     ".ruff_cache", ".hypothesis", ".ipynb_checkpoints", ".eggs", "node_modules", "__MACOSX"))
FILES = frozenset((".DS_Store", "Thumbs.db", ".git"))
BUILD_FILES = ("pyproject.toml", "setup.py", "setup.cfg")
# All entries get the earliest date that a zip can have, so that the same files give the same archive.
ZIP_EPOCH = (1980, 1, 1, 0, 0, 0)
ZIP_NAME = "project.zip"
UNIX = 3  # a zip entry's `create_system`; the node reads modes and links only for this value


class Status(enum.Enum):
    TRACKED = enum.auto()
    UNTRACKED = enum.auto()  # in a checkout, and not ignored
    LOOSE = enum.auto()  # in no checkout
    IGNORED = enum.auto()  # in no checkout, and named by a .gitignore


def walk(root: str, folder: str = "") -> Iterator[str]:
    """The files below a folder, without version control, virtual environments and caches."""
    entries = sorted(os.scandir(os.path.join(root, folder)), key=lambda entry: entry.name)
    if folder and any(entry.name == "pyvenv.cfg" for entry in entries):
        return
    prefix = os.path.join(folder, "")
    for entry in entries:
        path = prefix + entry.name
        if entry.is_dir(follow_symlinks=False):
            if entry.name not in FOLDERS:
                yield from walk(root, path)
        elif entry.name not in FILES and not entry.name.endswith(".pyc"):
            yield path


def run_git(folder: str, *args: str) -> bytes | None:
    """Returns git's output; None if git fails or is not installed."""
    # In a git hook, these variables would make every folder the top of the hook's repository.
    env = {name: value for name, value in os.environ.items() if name not in ("GIT_DIR", "GIT_INDEX_FILE")}
    try:
        done = subprocess.run(["git", "-C", folder, *args], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, env=None if "GIT_WORK_TREE" in env else env, check=False)
    except OSError:
        return None
    return done.stdout if done.returncode == 0 else None


def list_with_git(root: str) -> dict[str, Status] | None:
    """The files that git tracks, and new ones that it does not ignore; None where there is no checkout."""
    lines = run_git(root, "ls-files", "-z", "-t", "--cached", "--others", "--exclude-standard")
    return None if lines is None else {line[2:]: Status.UNTRACKED if line[0] == "?" else Status.TRACKED
                                       for line in os.fsdecode(lines).split("\0") if line}


def list_without_git(root: str) -> dict[str, Status]:
    names = [name.replace(os.sep, "/") for name in walk(root)]
    return {**dict.fromkeys(names, Status.LOOSE), **dict.fromkeys(gitignore.select(Path(root), names), Status.IGNORED)}


def list_files(root: str) -> dict[str, tuple[Status, bool]]:
    """Gives each name, relative to `root` and with slashes, its status and whether it is a link. A nested repository,
    which git lists only as a folder, is walked through."""
    prefix = os.path.join(root, "")
    files: dict[str, tuple[Status, bool]] = {}
    # git lists nothing if it ignores the whole folder, which is then treated like a folder outside of a checkout.
    for name, status in sorted((list_with_git(root) or list_without_git(root)).items()):
        try:
            kind = stat.S_IFMT(os.lstat(prefix + name).st_mode)
        except OSError:
            continue  # the file is in git's index, but has been deleted
        if kind == stat.S_IFDIR:
            files.update({f"{name.rstrip('/')}/{below}": facts for below, facts in list_files(prefix + name).items()})
        # Byte code may have the secrets of an ignored module.
        elif kind in (stat.S_IFREG, stat.S_IFLNK) and "__pycache__" not in name.split("/"):
            files[name] = status, kind == stat.S_IFLNK
    return files


def read_link(path: str) -> bytes:
    return os.fsencode(os.readlink(path).replace(os.sep, "/"))


def mode_on_mesh(path: str) -> int:
    """Returns a file's mode for the zip. Windows has no executable bit, so there a file with "#!" gets it."""
    mode = os.lstat(path).st_mode
    if os.name != "nt" or not stat.S_ISREG(mode):
        return mode
    with open(path, "rb") as file:
        return stat.S_IFREG | (0o755 if file.read(2) == b"#!" else 0o644)


def pack(files: dict[str, str]) -> IO[bytes]:
    """Returns an anonymous temporary file with a zip of `files`, which are local paths by name."""
    file = tempfile.TemporaryFile()
    write_zip(file, files.items())
    return file


def write_zip(file: IO[bytes], files: Iterable[tuple[str, str]]) -> None:
    """Writes a zip of (name, local path) pairs. `file` may be a pipe."""
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        for name, path in files:
            mode = mode_on_mesh(path)
            entry = zipfile.ZipInfo(name, ZIP_EPOCH)
            entry.create_system, entry.external_attr = UNIX, mode << 16
            entry.compress_type = zipfile.ZIP_DEFLATED
            if stat.S_ISLNK(mode):
                archive.writestr(entry, read_link(path))
                continue
            entry.file_size = os.path.getsize(path)
            with open(path, "rb") as source, archive.open(entry, "w") as target:
                for chunk in iter(lambda: source.read(1 << 16), b""):
                    target.write(chunk)
