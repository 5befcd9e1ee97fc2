"""The jobs of a project's `migrate` command (node/prepare/stage_migrate.c). commands.py reads the task:

    {"title": str, "commands": [str], "folder": str, "inputs": [pattern], "outputs": [pattern], "bytes_max": int,
     "step": "digest", "check" or "run", "records": {name of kept data: JSON, newest first}}

The first step hashes the declared inputs. The second compares the project with the records of the files that earlier
runs of the command have read (reads.py). The third runs the command, and stores a layer for the project's later jobs,
with the outputs, the data of the servers and such a record.
"""
from __future__ import annotations

import glob
import hashlib
import json
import os
from typing import Any, Iterable

from . import commands, reads, services

SITE = ".testmesh-mirror/site"  # the packages that mirror mode uploads
OUTSIDE = ".testmesh-outside"  # in detect mode, its path dependencies
RECORD = services.KEPT + "/reads.json"  # as in stage_migrate.c
NAMES_MAX = 5  # in a remark
NEEDS_INPUTS = "testmesh.ini: migrate needs migrate_inputs, the files after whose change it must run again, because "


class Mistake(Exception):
    """A fault of the project."""


def expand(root: str, paths: Iterable[str]) -> set[str]:
    """Returns the entries at or below absolute `paths`, relative to `root`. Byte code is left out."""
    found = set()
    for path in paths:
        found.add(os.path.relpath(path, root))
        found.update(os.path.relpath(os.path.join(folder, name), root)
                     for folder, folders, files in os.walk(path) for name in folders + files)
    return {path for path in found if not {"__pycache__", "..", commands.RESERVED_FOLDER} & set(path.split("/"))}


def match(root: str, task: dict[str, Any], key: str, may_be_absent: bool = False) -> set[str]:
    folder, found = glob.escape(os.path.join(root, task["folder"])), set()
    for pattern in task[key]:
        paths = expand(root, glob.glob(os.path.join(folder, pattern.lstrip("/")), recursive=True))
        if not paths and not may_be_absent:
            raise Mistake("testmesh.ini: migrate_%s has %.200s, which matches no file of the project" % (key, pattern))
        found |= paths
    return found


def list_uploaded_packages(root: str, is_mirror: bool) -> set[str]:
    """Metadata does not count, because an editable package's version may change with each commit."""
    paths = expand(root, [os.path.join(root, SITE if is_mirror else OUTSIDE)])
    return {path for path in paths if not reads.METADATA.search(path)}


def digest(root: str, job: dict[str, Any], task: dict[str, Any]) -> str:
    """An output that exists before the command is an input, too."""
    paths = match(root, task, "inputs") | match(root, task, "outputs", may_be_absent=True)
    state = hashlib.sha256()
    for path in sorted(paths | list_uploaded_packages(root, job["asked"]["is_mirror"])):
        if os.path.isfile(os.path.join(root, path)):
            with open(os.path.join(root, path), "rb") as file:
                state.update(b"%s\0%d\0" % (os.fsencode(path), os.fstat(file.fileno()).st_size))
                while chunk := file.read(reads.CHUNK_BYTES):
                    state.update(chunk)
    return state.hexdigest()


def name_files(topic: str, paths: Iterable[str]) -> str:
    """Returns a clause for the note on the data, or "" if `paths` is empty."""
    names = sorted(os.fsencode(path).decode(errors="replace")[:200] for path in paths)
    more = " and %d more" % (len(names) - NAMES_MAX) if names[NAMES_MAX:] else ""
    return "; %s: %s%s" % (topic, ", ".join(names[:NAMES_MAX]), more) if names else ""


def may_hold_imports(root: str, path: str) -> bool:
    """Python lists each folder from which it imports, so a new name there is no reason for a remark."""
    return path == "." or bool(glob.glob(os.path.join(glob.escape(os.path.join(root, path)), "*.py")))


def check(root: str, task: dict[str, Any]) -> dict[str, Any]:
    for name, text in task["records"].items():
        changes = reads.list_changes(root, json.loads(text))
        if task["inputs"]:
            topic = "the command read files that have changed since, and are not in migrate_inputs"
            return {"remark": name_files(topic, (path for path in changes if not may_hold_imports(root, path)))}
        if not any(changes):
            return {"data": name}
    return {}


def store(root: str, job: dict[str, Any], task: dict[str, Any], record: reads.Record) -> None:
    stopped, made = services.stop_durable(job), match(root, task, "outputs")
    if not stopped and not made:
        raise Mistake("testmesh.ini: migrate has nothing to keep; set services = postgresql, or name its files in "
                      "migrate_outputs")
    # An SQLite database that was not closed has its last changes in NAME-wal.
    wanted = {each for path in made for each in (path, path + "-wal", *commands.folders_above(path))}
    copy, output = commands.TreeCopier(task["bytes_max"]), job["output_fd"]
    for folder in (commands.RESERVED_FOLDER, services.KEPT):
        os.mkdir(folder, 0o755, dir_fd=output)
    with open(os.open(RECORD, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644, dir_fd=output), "w") as file:
        json.dump(record, file)
    with commands.opened(root, os.O_DIRECTORY) as top:
        copy.folder(top, output, "", wanted.__contains__)
    for name in stopped:
        with commands.opened(services.DATA, os.O_DIRECTORY) as data, \
                commands.opened(services.KEPT, os.O_DIRECTORY, output) as kept:
            copy.entry(data, kept, name, lambda path: True)


def run(root: str, job: dict[str, Any], task: dict[str, Any], record_fd: int) -> dict[str, Any]:
    """Returns a report as commands.run() does; it may also have "digest", the name of reusable "data", and a
    "remark"."""
    if job["asked"]["is_mirror"]:
        from . import handback  # it imports pytest, which set-up commands do not need

        handback.complete_project(root)
    try:
        if task["step"] == "digest":
            outputs = (path for path in match(root, task, "outputs", may_be_absent=True)
                       if not os.path.isdir(os.path.join(root, path)))
            return {"digest": digest(root, job, task),
                    "remark": name_files("these outputs existed before the command", outputs)}
        if task["step"] == "check":
            return check(root, task)
        watch = reads.Watch(root)
        if not task["inputs"] and not watch.works:
            raise Mistake(NEEDS_INPUTS + "the file system of this node keeps no access times")
        error = commands.run_in_child(root, task, (job["output_fd"], record_fd))
        if error:
            return {"error": error}
        store(root, job, task, watch.finish())
    except Mistake as why:
        return {"error": str(why)}
    return {}
