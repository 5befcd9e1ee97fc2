"""Tries the operations that tests and installers need, and prints a line for each failure.

restrictions_probe.c runs it with and without restrictions, and compares the lines. The first argument is a program to
run, or empty. The others are paths to read."""
from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from typing import Callable


def attempt(action: Callable[[str], object], verb: str, subject: str) -> None:
    try:
        action(subject)
    except Exception as error:
        print(f"cannot {verb} {subject}: {getattr(error, 'strerror', None) or error}")


def open_path(path: str) -> None:
    os.close(os.open(path, os.O_RDONLY))


def write_to_folder(folder: str) -> None:
    os.rmdir(tempfile.mkdtemp(dir=folder))


def run_program(program: str) -> None:
    subprocess.run([program, "--version"], stdout=subprocess.DEVNULL, check=True)


def main(program: str, *paths: str) -> None:
    for path in paths:
        attempt(open_path, "read", path)
    for module in ("_bz2", "_ctypes", "_lzma", "_sqlite3", "_ssl", "zlib"):  # their libraries may be anywhere
        attempt(__import__, "import", module)
    attempt(write_to_folder, "write to", "/tmp")
    if program:
        attempt(run_program, "run", program)


main(*sys.argv[1:])
