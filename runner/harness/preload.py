"""Chooses the server for a process of tests: the ordinary one, or one that has imported heavy packages (preloaded.py).

Each job starts on the ordinary server, and pytest runs until it reaches the first line of the project. Its settings,
plugins, path and variables are then in force, so none of them has to be predicted. If the leading imports of that file
are heavy, the process asks the node for a new start on their server (runner/job/job_preload.c). There the process
reaches the same line and decides again. Any doubt sends the job back to the ordinary server for good.

A process does its own imports if:
* a file of the project has the name of a standard module, or of one that the packages look for, or is a matplotlibrc;
* a leading import fails or names a private module, or a plugin has imported one of the packages;
* coverage is measured, services run, or the process continues a module after a crash or a timeout;
* the packages read a variable of the run that VARIABLE does not match;
* their import warns, prints or leaves a thread running;
* a package of the environment came from a URL or was compiled on the node.

A request is a list of words: "NAME=value" for each variable, then the imports as leading.py lists them.
"""
from __future__ import annotations

import os
import re
import sys
from sys import gettrace
from types import FrameType
from typing import Any, NoReturn, Sequence

from . import leading

HEAVY = ("numpy", "pandas", "scipy", "sklearn", "matplotlib", "sympy")
# The imports that a request may name. It excludes private modules and the packages' own tests and scripts.
IMPORT = r"(%s)([.:](?!(tests|benchmarks|conftest|setup|distutils|f2py)\b)[A-Za-z]\w*)*(:\*)?" % "|".join(HEAVY)
VARIABLE = r"[A-Z]+_NUM_THREADS=\d{1,2}|MPLBACKEND=\w+|TZ=\w[\w/+-]*|(LANG|LC_[A-Z]+)=\w[\w.-]*"
REQUEST_MAX = 2000  # bytes: WIRE_PRELOAD_MAX in runner/job/wire.h
# The beginnings of file names of code that is not the project's.
INSTALLED = (sys.prefix + os.sep, os.path.dirname(os.__file__) + os.sep, os.path.dirname(__file__) + os.sep,
             "<frozen ", "<string>", "<attrs ")
# If the collection runs no code of the project, the tracing ends at this hook of plugin.py.
LAST_HOOK, WITH_LAST_HOOK = "pytest_collection_finish", os.path.join(os.path.dirname(__file__), "plugin.py")


def is_possible() -> bool:
    """Called in the server: whether the environment has a heavy package, and only wheels from an index."""
    specs = [spec for spec in map(leading.find_spec, HEAVY) if spec and spec.origin]
    if not specs:
        return False
    site = os.path.dirname(os.path.dirname(str(specs[0].origin)))
    return all(is_index_wheel(os.path.join(site, name)) for name in os.listdir(site)
               if name.endswith((".dist-info", ".egg-info")))


def is_index_wheel(info: str) -> bool:
    """Whether the .dist-info is that of a wheel from an index, which accepts none with a local build's platform tag."""
    try:
        with open(os.path.join(info, "WHEEL"), "rb") as file:
            return b"-linux_" not in file.read() and {"direct_url.json", "uv_build.json"}.isdisjoint(os.listdir(info))
    except OSError:
        return False


def is_valid(request: Sequence[str]) -> bool:
    return len(" ".join(request)) <= REQUEST_MAX and all(
        re.fullmatch(VARIABLE if "=" in entry else IMPORT, entry, re.A) for entry in request)


def is_measured() -> bool:
    """Whether a profiler or coverage.py would see the imports. A tool that uses sys.settrace() displaces Chooser."""
    monitoring = getattr(sys, "monitoring", None)
    return bool(sys.getprofile() or (monitoring and any(map(monitoring.get_tool, range(6)))))


def move(record: int, request: Sequence[str] = ()) -> NoReturn:
    """Ends the process. The node restarts the job on the server for `request`, or on the ordinary one if that is
    empty."""
    os.write(record, b"preload " + " ".join(request).encode())
    os._exit(0)


class Chooser:
    """Decides at the project's first line whether the job must move. `record` is the socket to the node. `preloaded`
    describes this server's heavy imports, and is None in the ordinary server."""

    def __init__(self, job: dict[str, Any], root: str, record: int, preloaded: Any) -> None:
        self.secrets, self.root, self.record, self.preloaded = job["secrets"], root, record, preloaded
        self.installed: set[str] = set()  # file names that are known not to be the project's

    def watch(self) -> None:
        """Starts to wait for the project's first line. A trace function sees code however it was loaded, and leaves no
        frame in tracebacks. It is hidden from plugins, which would take it for a debugger, or put it back after their
        own."""
        installed = self.installed

        def trace(frame: FrameType, event: str, argument: object) -> None:
            if frame.f_code.co_filename not in installed:
                self._on_new_file(frame)

        if not gettrace():
            sys.gettrace = lambda: None if gettrace() is trace else gettrace()
            sys.settrace(trace)

    def _on_new_file(self, frame: FrameType) -> None:
        code = frame.f_code
        places = code.co_filename, str(frame.f_globals.get("__file__"))  # byte code may name another place
        if code.co_name != LAST_HOOK and any(place.startswith(INSTALLED) for place in places):
            if code.co_filename != WITH_LAST_HOOK:
                self.installed.add(code.co_filename)
            return
        scanner = leading.ImportScanner(self.root, HEAVY)
        is_import = code.co_name == "<module>" and frame.f_globals.get("__file__") == code.co_filename
        if is_import and scanner.follow(code.co_filename, frame.f_globals.get("__package__") or "") and \
                not scanner.heavy_imports:
            return  # the file has no effect, like an empty __init__.py, so keep tracing
        sys.settrace(None)
        sys.gettrace = gettrace
        request = self._make_request(scanner.heavy_imports)
        if self.preloaded:
            if request != self.preloaded.request or not self.preloaded.adopt(scanner.outside):
                move(self.record)
        elif request and sys.modules.keys().isdisjoint(HEAVY):
            move(self.record, request)

    def _make_request(self, imports: list[str]) -> list[str]:
        if not imports or is_measured():
            return []
        variables = sorted(f"{name}={value}" for name, value in os.environ.items() if name not in self.secrets)
        request = [entry for entry in variables if is_valid([entry])] + imports
        return request if is_valid(request) else []
