"""Loads the data of the formats for one job, a sandboxed process that runs tests. It does not need pytest.

At the upload, expected answers and hidden tests were moved into the vault, a folder among the instructor's files. The
harness calls read_vault(), delete_vault() and prepare() before any code of the project runs. A module may have a
visible and a hidden part. The hidden part is called its twin, and is named TWIN + path.
"""
from __future__ import annotations

import base64
import glob
import importlib
import json
import os
import shutil
from types import SimpleNamespace
from typing import Any, Callable, Iterator, Sequence

from . import PACKAGE, TWIN, VAULT, Job, Module, Test

# The result of read_vault(). It must be plain data, because a fresh interpreter gets it through marshal.
State = Any
Callback = Callable[..., None]

PR_SET_DUMPABLE = 4


def read_vault(root: str, modules: Sequence[str], has_vault: bool, project_formats: Sequence[str],
               is_complete: bool = False, folder: str = "") -> State:
    """Reads the stored data of `modules`, writes their concealed files into the tree, and returns the job's state.

    `project_formats` are formats that the project's own files call for. With `is_complete`, it also reads the hidden
    parts of the modules' complete run, the group of modules that share a process. The instructor's files are in
    `folder`, which the paths in the state include, and those in `modules` and in the vault do not.

    In the state, "formats" has the data of each active format, and "parts" the pairs (format, module). "own" names the
    format of each module that is not an ordinary Python file. "hidden" has the tests of each path's hidden part, and
    "given" the instructor's files.
    """
    def read(name: object) -> Any:
        with open(os.path.join(root, folder, VAULT, "%s.json" % name), "rb") as file:
            return json.load(file)

    def from_top(path: str) -> str:
        return TWIN * path.startswith(TWIN) + os.path.join(folder, untwin(path))

    index = read("formats") if has_vault else {"formats": {}, "modules": {}, "given": []}
    paths = {from_top(untwin(module)) for module in modules}
    run = [module for module in find_run(index, modules[0]) if is_complete or module in modules]
    stored = {from_top(path): read(index["modules"][path]) for path in run or modules if path in index["modules"]}
    parts = [(name, part) for each in stored.values() for name, part in each["parts"].items()]
    files = dict(index.get("masks", {}))
    for _, part in parts:
        part["path"] = from_top(part["path"])
        files.update(part.pop("files"))
    for path, content in files.items():
        write_file(os.path.join(root, folder, path), base64.b64decode(content))
        delete_byte_code(os.path.join(root, folder, path))
    parts = join_parts([(name, part) for name, part in parts if part["path"] in paths])
    own = {part["path"]: name for name, part in parts if not part["is_ordinary"]}
    is_isolated = len(own) == len(paths) and all(index["formats"][name]["is_isolated"] for name in own.values())
    active = {**dict.fromkeys(project_formats), **{name: each["data"] for name, each in index["formats"].items()}}
    return {"formats": {name: data for name, data in active.items() if not is_isolated or name in own.values()},
            "parts": parts, "own": own, "given": list(map(from_top, index["given"])), "notes": [],
            "hidden": {untwin(path): each["hidden"] for path, each in stored.items()},
            "modules": list(map(from_top, modules)),
            "run": [path for path in dict.fromkeys(map(untwin, run)) if path in paths],
            "is_twin": all(module.startswith(TWIN) for module in modules) and bool(stored),
            "is_isolated": is_isolated}


def find_run(index: Any, module: str) -> list[str]:
    """Returns the modules of the complete run that includes `module`, or []. `index` is the vault's formats.json."""
    return next((run for run in index.get("runs", ()) if module in run), [])


def join_parts(parts: Sequence[tuple[str, Any]]) -> list[tuple[str, Any]]:
    """Merges the parts with the same format and path. The hidden part, which comes second, replaces the visible one and
    takes over its tests."""
    joined: dict[tuple[str, str], Any] = {}
    for name, part in parts:
        earlier = joined.get((name, part["path"]), {"tests": []})
        joined[name, part["path"]] = dict(part, tests=earlier["tests"] + part["tests"])
    return [(name, part) for (name, _), part in joined.items()]


def delete_vault(root: str) -> None:
    if os.path.isdir(os.path.join(root, VAULT)):
        shutil.rmtree(os.path.join(root, VAULT))


def delete_byte_code(path: str) -> None:
    """Deletes what the node has compiled of a Python file, since that has the tests which its mask lacks."""
    folder, name = os.path.split(os.path.splitext(path)[0])
    for cached in glob.glob(glob.escape(os.path.join(folder, "__pycache__", name)) + ".*.pyc"):
        os.unlink(cached)


def untwin(path: str) -> str:
    """Returns the file path of a module, without the prefix of a hidden part."""
    return path[len(TWIN):] if path.startswith(TWIN) else path


def write_file(path: str, content: bytes) -> None:
    """Writes a file, and creates its folder. An existing link is replaced, and not followed."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    if os.path.lexists(path):
        os.unlink(path)
    with open(path, "wb") as file:
        file.write(content)


def list_jobs(root: str, state: State, grades: Any, restart_clock: Callback) -> Iterator[tuple[str, Any, Job]]:
    """Yields the name, the Python module and the Job of each active format. `grades` is the harness module that records
    points."""
    for name, data in state["formats"].items():
        modules = [Module(**part)._replace(tests=[Test(*test) for test in part["tests"]])
                   for owner, part in state["parts"] if owner == name]
        yield name, importlib.import_module("." + name, PACKAGE), Job(
            root, data, modules, state["given"], state["notes"].append, grades.tell, grades.withhold, restart_clock)


def prepare(root: str, state: State) -> None:
    """Calls prepare() of each active format that has one."""
    def too_early(*arguments: Any, **kwargs: Any) -> None:
        raise RuntimeError("there are no tests yet")

    for _, code, job in list_jobs(root, state, SimpleNamespace(tell=too_early, withhold=too_early), too_early):
        if hasattr(code, "prepare"):
            code.prepare(job)


def name_module(state: State, path: str, name: str) -> str:
    """Returns the name of the module that has the test `name` of the file `path`: that path, or its hidden part."""
    is_hidden = any(name == other or name.startswith((other + "[", other + "::"))
                    for other in state["hidden"].get(path, ()))
    return TWIN + path if is_hidden else path


def is_in_part(state: State, path: str, name: str) -> bool:
    """Whether the test `name` of the module at `path` belongs to a part of it that runs in this job."""
    return name_module(state, path, name) in state["modules"] if path in state["hidden"] else not state["is_twin"]


def list_tests(state: State, path: str) -> list[str]:
    """Returns the test functions of the file `path` that were listed at the upload and that run in this job."""
    return [test[0] for _, part in state["parts"] if part["path"] == path for test in part["tests"]
            if "[" not in test[0] and is_in_part(state, path, test[0])]


def close_memory() -> None:
    """Stops child processes from reading this process's memory through /proc or ptrace, until the next exec."""
    import ctypes

    if ctypes.CDLL(None).prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) != 0:
        raise OSError("the memory of the test process cannot be protected")
