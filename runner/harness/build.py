"""A sandboxed job that compiles one program of a stress test, which rounds.py runs later.

It stores the binary as FOLDER/NAME in the job's output folder, or the compiler's messages as FOLDER/NAME.errors. If the
job names a service, such as PostgreSQL, it makes that service's initial data instead.
"""
from __future__ import annotations

import os
import subprocess
import typing

from . import services

FOLDER = ".built"
MESSAGES_MAX = 65536


def build(job: dict[str, typing.Any]) -> typing.Any:
    """Runs the job. job["args"] has the program's name, then the compiler's command, with {program} for the output."""
    if job["services"]:
        return services.make_template(job)
    name, *argv = job["args"]
    binary = os.path.join(os.environ["TMPDIR"], "program")
    argv = [binary if arg == "{program}" else arg for arg in argv]
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    os.mkdir(FOLDER, 0o755, dir_fd=job["output_fd"])
    is_built = done.returncode == 0 and os.path.exists(binary)
    if is_built:
        with open(binary, "rb") as program:
            store_file(job["output_fd"], name, program.read(), 0o755)
    else:
        messages = done.stdout[:MESSAGES_MAX] or b"the compiler ended with status %d and no message" % done.returncode
        store_file(job["output_fd"], name + ".errors", messages, 0o644)
    return {"built": is_built}


def store_file(folder: int, name: str, data: bytes, mode: int) -> None:
    flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL
    with os.fdopen(os.open(os.path.join(FOLDER, name), flags, mode, dir_fd=folder), "wb") as out:
        out.write(data)
