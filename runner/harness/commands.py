"""Runs a project's set-up commands, and stores the whole tree that they leave (node/prepare/stage_setup.c).

The commands run in a child that has neither the record socket nor the output folder. The files of testmesh and of
the instructor are stored before they start, so they cannot change those. The instructor's test modules and answers are
absent while they run. The node puts the task into the output folder:

    {"title": str, "commands": [str], "folder": str, "bytes_max": int,
     "is_of_job": bool,                                          the steps of a workflow run instead (steps.py)
     "modules": [str], "files": [str], "has_formats": bool}      of the instructor's tests
"""
from __future__ import annotations

import contextlib
import ctypes
import errno
import json
import os
import re
import stat
import subprocess
import traceback
from typing import Any, Callable, Iterator

import describe_places as places
import describe_skip as skip

from . import hidden, installed, migration, payload, repository, steps

TASK = ".testmesh-task"
RESERVED_FOLDER = ".testmesh"
FAILED_STEP = "failed-step"  # in RESERVED_FOLDER: the note for the node, or nothing
REPORT_MAX = 1 << 20  # characters
DEPTH_MAX = 100  # of nested folders; copying takes two descriptors for each level
# The longest path of a folder. The node must be able to open each file when it lists the stored tree.
FOLDER_BYTES_MAX = 2048
ENTRY_BYTES = 1024  # each file or folder counts at least this much against bytes_max
PR_SET_DUMPABLE = 4
NOT_FOUND = 127  # the shell's status for a missing program
LAUNCHER = re.compile(r"\b(uv|poetry|pipenv|pdm|hatch) run\b")
NODE_ERRNOS = (errno.ENOSPC, errno.EDQUOT, errno.EIO, errno.EROFS, errno.ENFILE)
SETTINGS = ("conftest.py", *places.PYTEST_SETTINGS)
# Matches a package or a compiled module, which Python imports in preference to NAME.py. The first group is NAME.
IMPORTED_FIRST = re.compile(r"(.*?)(/__init__\.pyc?|(/__init__)?(\.[\w-]+)?\.so)")
TESTS = re.compile(r"(?i)(.*[-_ ]|unit|py)?(test|prueba).*")  # a folder of tests
MODULE = re.compile(r"test_.*\.py|.*_test\.py")


def run(root: str, job: dict[str, Any], record_fd: int) -> dict[str, Any]:
    """Returns {} for success, {"error": text} for the project's fault, or {"fault": text} for the node's."""
    ctypes.CDLL(None).prctl(PR_SET_DUMPABLE, 0, 0, 0, 0)  # otherwise the commands could open our descriptors in /proc
    output = job["output_fd"]
    with open(os.open(TASK, os.O_RDONLY, dir_fd=output), "rb") as file:
        task = json.load(file)
    os.unlink(TASK, dir_fd=output)
    try:
        return (migration.run if "step" in task else set_up)(root, job, task, record_fd)
    except OSError as why:
        blame = "fault" if why.errno in NODE_ERRNOS else "error"
        return {blame: "the files of %s cannot be kept: %.300s" % (task["title"], why)}


def set_up(root: str, job: dict[str, Any], task: dict[str, Any], record_fd: int) -> dict[str, Any]:
    output, given = job["output_fd"], list_given(root, task)
    folders = {folder for path in given for folder in folders_above(path)}
    settings, before = installed.read_run(root), set(list_files(root, ""))
    reserved = RESERVED_FOLDER + "/", os.path.join(task.get("given_folder", ""), payload.VAULT, "")

    def is_protected(path: str) -> bool:
        """Whether the path is stored before the commands run. payload.VAULT is the private folder of the test
        formats."""
        return (path + "/").startswith((*reserved, payload.VAULT + "/")) or path in given or \
            overrides(root, path, given, folders)

    copy, linked = TreeCopier(task["bytes_max"]), places.find_linked_folder(root)
    with opened(root, os.O_DIRECTORY) as top:
        copy.folder(top, output, "", lambda path: path in folders or is_protected(path))
        if job["absent"]:
            hidden.remove_tests(root, job["absent"])
        report = report_from_child(root, task, (output, record_fd), lambda: steps.run(root, settings)) \
            if task["is_of_job"] else {"error": run_in_child(root, task, (output, record_fd))}
        if report.get("error"):
            return {"error": report["error"]}
        copy.folder(top, output, "", lambda path: not is_protected(path))
    if linked:
        with opened(places.find_repository_top(root), os.O_DIRECTORY) as top, \
                opened(repository.stored_path(linked), os.O_DIRECTORY, output) as stored:
            copy.folder(top, stored, "", lambda path: path != linked)
    created = set(list_files(root, "")) - before
    if task["is_of_job"]:
        settings["copies"] = find_copied_tests(before, created)
        created = {path for path in created if not any(places.is_within(path, top) for top in settings["copies"])}
        settings["env"].update(report["env"])
        store_note(report["note"], output)
    if settings and not given:
        update_lists(root, settings, {path for path in created if MODULE.fullmatch(os.path.basename(path))}, output)
    return {}


def list_given(root: str, task: dict[str, Any]) -> set[str]:
    """Returns the instructor's files. Only tests in another grader's format come with a complete list. Otherwise these
    are the task's files and everything in their folder of tests."""
    if task["has_formats"]:
        with open(os.path.join(root, payload.VAULT, "formats.json"), "rb") as file:
            paths = set(json.load(file)["given"])
    else:
        folder, named = task.get("given_folder", ""), {*task["modules"], *task["files"]}
        paths = {os.path.join(folder, path) for path in named}
        for top in filter(TESTS.fullmatch, {path.split("/")[0] for path in named}):
            paths.update(list_files(root, os.path.join(folder, top)))
    return {path for path in paths if os.path.isfile(os.path.join(root, path))}


def folders_above(path: str) -> list[str]:
    return [path[:at] for at, letter in enumerate(path) if letter == "/"]


def overrides(root: str, path: str, given: set[str], folders: set[str]) -> bool:
    """Whether pytest would take the entry as settings for the instructor's tests, or Python would import it in place
    of a file of the instructor."""
    folder, name = os.path.split(path)
    if name in SETTINGS:
        return bool(given) and (not folder or folder in folders)
    code = IMPORTED_FIRST.fullmatch(path)
    if code:
        return code[1] + ".py" in given
    return path + ".py" in given and os.path.islink(os.path.join(root, path))


def store_note(text: str, output: int) -> None:
    """The node reads the file, so it replaces any entry of the upload."""
    with opened(RESERVED_FOLDER, os.O_DIRECTORY, output) as folder:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(FAILED_STEP, dir_fd=folder)
        with opened(FAILED_STEP, os.O_WRONLY | os.O_CREAT | os.O_EXCL, folder) as file:
            os.write(file, text.encode("utf-8", "replace"))


def run_in_child(root: str, task: dict[str, Any], private_fds: tuple[int, int]) -> str:
    """Runs the commands, and returns why one failed, or ""."""
    return str(report_from_child(root, task, private_fds, lambda: {
        "error": run_commands(os.path.join(root, task["folder"]), task)})["error"])


def report_from_child(root: str, task: dict[str, Any], private_fds: tuple[int, int],
                      work: Callable[[], dict[str, Any]]) -> dict[str, Any]:
    """Returns the result of `work`, or {"error": text}. The child closes `private_fds` first, because even setting up
    the import path may run code of the project, in a .pth file."""
    reader, writer = os.pipe()
    child = os.fork()
    if child == 0:
        status = 1
        try:
            for fd in private_fds:
                os.close(fd)
            payload.pose_as_pytest(root, [])
            with open(writer, "w", encoding="utf-8") as file:
                json.dump(work(), file)
            status = 0
        except Exception:
            traceback.print_exc()
        finally:
            os._exit(status)
    os.close(writer)
    with open(reader, encoding="utf-8", errors="replace") as file:
        text = file.read(REPORT_MAX)
    with contextlib.suppress(ValueError):
        if not os.waitpid(child, 0)[1]:
            return dict(json.loads(text))
    return {"error": "%s did not finish" % task["title"]}


def run_commands(folder: str, task: dict[str, Any]) -> str:
    os.makedirs(folder, exist_ok=True)  # an empty folder is not sent
    for command in task["commands"]:
        # In a session of its own, `kill 0` ends only the command. A waiting user is shown its last line of output.
        status = subprocess.call(["/bin/sh", "-ec", command], cwd=folder, stdin=subprocess.DEVNULL,
                                 start_new_session=True, env={"PYTHONUNBUFFERED": "1", **os.environ})
        if status != 0:
            launcher = LAUNCHER.search(command) if status == NOT_FOUND else None
            hint = " (the packages are installed: leave out `%s run`)" % launcher[1] if launcher else ""
            return "%s `%.300s` ended with %s %d%s" % (
                task["title"], command, "status" if status > 0 else "signal", abs(status), hint)
    return ""


def list_files(root: str, top: str) -> Iterator[str]:
    for folder, folders, files in os.walk(os.path.join(root, top)):
        folders[:] = filter(skip.is_searched, folders) if folder.count("/") < DEPTH_MAX else []
        yield from (os.path.relpath(os.path.join(folder, name), root) for name in files)


def find_copied_tests(before: set[str], created: set[str]) -> list[str]:
    """Returns the new files that have the name of an older test module, or else their outermost new folders."""
    names = {name for name in map(os.path.basename, before) if MODULE.fullmatch(name) or name == "tests.py"}
    folders = {folder for path in before for folder in folders_above(path)}
    return sorted({next((folder for folder in folders_above(path) if folder not in folders), path)
                   for path in created if os.path.basename(path) in names})


def update_lists(root: str, settings: dict[str, Any], created: set[str], output: int) -> None:
    """Updates the lists of test files in run.json, which were made before the commands created or removed some."""
    def updated(paths: list[str], more: set[str]) -> list[str]:
        return [path for path in paths if os.path.exists(os.path.join(root, path))] + sorted(more)

    home = settings.get("home")
    if home:
        home["outside"] = updated(home["outside"],
                                  {path for path in created if not path.startswith(home["folder"] + "/")})
    if settings.get("tests"):
        settings["tests"] = updated(settings["tests"], created)
    with opened(RESERVED_FOLDER, os.O_DIRECTORY, output) as reserved_fd, \
            open(os.open("run.json", os.O_WRONLY | os.O_TRUNC | os.O_NOFOLLOW, dir_fd=reserved_fd), "w") as file:
        json.dump(settings, file)


@contextlib.contextmanager
def opened(name: str, flags: int, folder: int | None = None, mode: int = 0o644) -> Iterator[int]:
    fd = os.open(name, flags | os.O_NOFOLLOW | os.O_NONBLOCK, mode, dir_fd=folder)
    try:
        yield fd
    finally:
        os.close(fd)


class TreeCopier:
    """Copies files, folders and links, but no byte code. A process of the commands may still change the tree, so no
    link is followed and no entry is replaced."""

    def __init__(self, bytes_max: int) -> None:
        self.bytes_left = bytes_max

    def folder(self, source: int, target: int, prefix: str, is_wanted: Callable[[str], bool]) -> None:
        if prefix.count("/") >= DEPTH_MAX or len(os.fsencode(prefix)) > FOLDER_BYTES_MAX:
            raise OSError("their folders are nested too deeply")
        for name in os.listdir(source):
            if name != "__pycache__" and is_wanted(prefix + name):
                self.entry(source, target, prefix + name, is_wanted)

    def entry(self, source: int, target: int, path: str, is_wanted: Callable[[str], bool]) -> None:
        name = os.path.basename(path)
        found = os.lstat(name, dir_fd=source)
        self.bytes_left -= max(found.st_size, ENTRY_BYTES)
        if self.bytes_left < 0:
            raise OSError("they are too large (see the node's option --module-disk)")
        if stat.S_ISLNK(found.st_mode):
            os.symlink(os.readlink(name, dir_fd=source), name, dir_fd=target)
        elif stat.S_ISDIR(found.st_mode):
            with contextlib.suppress(FileExistsError):
                os.mkdir(name, 0o755, dir_fd=target)
            with opened(name, os.O_DIRECTORY, source) as old, opened(name, os.O_DIRECTORY, target) as new:
                self.folder(old, new, path + "/", is_wanted)
        elif stat.S_ISREG(found.st_mode):
            mode = 0o755 if found.st_mode & stat.S_IXUSR else 0o644
            with opened(name, os.O_RDONLY, source) as old, \
                    opened(name, os.O_WRONLY | os.O_CREAT | os.O_EXCL, target, mode) as new:
                left = found.st_size
                while sent := os.sendfile(new, old, None, left):
                    left -= sent
                os.utime(new, ns=(found.st_mtime_ns, found.st_mtime_ns))
