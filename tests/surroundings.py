"""What all tests of a run find around them: which Python is `python3`, and where temporary files go."""
from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from pathlib import Path

MEMORY = "/dev/shm"
ROOM_BYTES = 6 << 30  # for the files of the tests that run at a time, and for their processes


def put_python_first() -> None:
    """Makes this interpreter the `python3` of nodes and programs, which then start no version manager's script.
    Call make_temporary_folder() first."""
    program = Path(sys.executable).resolve()
    folders = [program.parent]
    if program.with_name("python3").resolve() != program:  # as for /usr/bin/python3.15 beside an older default
        folders.insert(0, Path(tempfile.gettempdir(), "bin"))
        folders[0].mkdir()
        (folders[0] / "python3").symlink_to(program)
    os.environ["PATH"] = os.pathsep.join([*map(str, folders), os.environ.get("PATH", "")])


def has_room_in_memory() -> bool:
    if not os.access(MEMORY, os.W_OK):
        return False
    place = os.statvfs(MEMORY)
    with open("/proc/meminfo", encoding="ascii") as file:
        free_bytes = next(int(line.split()[1]) << 10 for line in file if line.startswith("MemAvailable:"))
    return not place.f_flag & os.ST_NOEXEC and min(free_bytes, place.f_bavail * place.f_frsize) >= ROOM_BYTES


def make_temporary_folder(may_be_in_memory: bool) -> None:
    """Gives the run a TMPDIR of its own, below the caller's if there is one. Nodes make, sync and delete so many files
    that a disk costs much of the time."""
    in_memory = may_be_in_memory and "TMPDIR" not in os.environ and has_room_in_memory()
    folder = tempfile.mkdtemp(prefix="testmesh-", dir=MEMORY if in_memory else None)
    os.chmod(folder, 0o1777)  # some tests run as other users
    os.environ["TMPDIR"] = os.environ["TESTMESH_TEST_FOLDER"] = tempfile.tempdir = folder


def remove_temporary_folder() -> None:
    remove(os.environ["TESTMESH_TEST_FOLDER"])


def remove(folder: str) -> None:
    subprocess.run(["rm", "-rf", "--one-file-system", folder], stderr=subprocess.DEVNULL, check=False)


def keep(folder: str, place: str) -> None:
    """Moves what a failed test has left to where it outlasts the run."""
    remove(place)
    subprocess.run(["mv", folder, place], stderr=subprocess.DEVNULL, check=False)
