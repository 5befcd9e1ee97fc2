"""Compiles one program. What the compiler makes goes to the output folder, or what it says of it. A job with a service
makes that service's initial data instead."""
from __future__ import annotations

import os
import subprocess
import typing

if typing.TYPE_CHECKING:  # server.py supplies it at run time
    import services

FOLDER = ".built"
SAID_MAX = 65536


def build(job: dict[str, typing.Any]) -> typing.Any:
    """`args`: the program's name, the folder that it is made in, then the compiler's words."""
    if job["services"]:
        return services.make_template(job)
    name, *words = job["args"]
    made = os.path.join(os.environ["TMPDIR"], "program")
    words = [made if word == "{program}" else word for word in words]
    done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    os.mkdir(FOLDER, 0o755, dir_fd=job["output_fd"])
    is_good = done.returncode == 0 and os.path.exists(made)
    if is_good:
        with open(made, "rb") as program:
            store(job["output_fd"], name, program.read(), 0o755)
    else:
        said = done.stdout[:SAID_MAX] or b"the compiler ended with status %d and no message" % done.returncode
        store(job["output_fd"], name + ".errors", said, 0o644)
    return {"built": is_good}


def store(folder: int, name: str, data: bytes, mode: int) -> None:
    flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL
    with os.fdopen(os.open(os.path.join(FOLDER, name), flags, mode, dir_fd=folder), "wb") as out:
        out.write(data)
