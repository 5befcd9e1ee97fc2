"""Imports heavy packages, such as numpy, once in a server: a warm Python process from which jobs are forked.

Each fork must look as if it had imported them itself. So the server notes what the imports read (variables, names of
modules) and what they changed (variables, warning filters, files). A fork compares the former with its own state and
repeats the latter. If the imports did something that a fork cannot repeat, the server names that problem and gets no
jobs. preload.py decides which jobs come here.
"""
from __future__ import annotations

import contextlib
import ctypes
import functools
import glob
import io
import locale
import logging
import os
import pathlib
import random
import resource
import sys
import tempfile
import time
import types
import warnings
from importlib.machinery import PathFinder
from typing import Any, Callable, Iterator, Sequence, cast

from . import preload

HOME = "/tmp/home"  # a job's home folder in the sandbox: put_environment() in runner/job/wire.c
# The beginnings of variables that compiled code or fc-list reads, which os.environ does not see.
NATIVE = ("OMP_", "GOMP_", "KMP_", "MKL_", "OPENBLAS", "GOTO", "GFORTRAN_", "NPY_", "NUMPY_", "SCIPY_", "DUCC",
          "ARROW_", "FREETYPE_", "FONTCONFIG_", "FC_", "XDG_", "TZ", "LANG", "LC_")
# New threads of OpenBLAS spin for 2 to the power of this many cycles. The default costs each fork 0.1 s a thread.
SPIN_VARIABLE = "OPENBLAS_THREAD_TIMEOUT"
CLONE_VM = 0x100
FDS_CHECKED = 256


class NotPreloadable(Exception):
    """A fork could tell that the server did the imports."""


class Stream:
    """Stands for sys.stdout or sys.stderr, which an import may keep, for example as a default argument."""

    def __init__(self) -> None:
        self.target: Any = io.TextIOWrapper(io.BytesIO(), "utf-8")

    def __getattr__(self, name: str) -> Any:
        return getattr(self.target, name)


class Preloaded:
    """Does the imports. `request` lists variables ("NAME=value") and imports; it comes from a job, so it is not
    trusted. `problem` is "" if forks can use the imports."""

    def __init__(self, request: list[str]) -> None:
        self.request, self.problem = request, ""
        self.stdout: Any = Stream()
        self.stderr: Any = Stream()
        self.path = set(sys.path)
        self.read: set[str] = set()  # the variables that the imports have read
        # The modules that the imports looked for, which a project must not shadow. The whole standard library counts,
        # because a project's import of one part may load any other.
        self.sought = {name.partition(".")[0] for name in os.listdir(os.path.dirname(os.__file__))} - {"test"}
        modules, peak = set(sys.modules), peak_bytes()
        try:
            if not preload.is_possible() or not preload.is_valid(request):
                raise NotPreloadable("these imports are not allowed")
            self._import_packages()
        except (Exception, SystemExit) as error:
            self.problem = (str(error) if isinstance(error, NotPreloadable) else ascii(error))[:300]
        self.modules = frozenset(sys.modules.keys() - modules)
        self.bytes = peak_bytes() - peak

    # In the server

    def _import_packages(self) -> None:
        os.environ.update(dict(entry.split("=") for entry in self.request if "=" in entry), HOME=HOME, TMPDIR="/tmp")
        os.makedirs(HOME)
        time.tzset()
        locale.setlocale(locale.LC_CTYPE, "")
        self.variables, before = dict(os.environ), describe_process()
        os.putenv(SPIN_VARIABLE, "20")
        with self._note_reads(), self._note_filters(), self._forbid_output():
            for module, _, name in (entry.partition(":") for entry in self.request if "=" not in entry):
                __import__(module, fromlist=[name] if name else [])
        os.unsetenv(SPIN_VARIABLE)
        for name, value in describe_process().items():
            if value != before[name]:
                raise NotPreloadable("the imports change " + name)
        if keeps_threads():
            raise NotPreloadable("the imports start a thread")
        self.written = dict(os.environ.items() - self.variables.items())
        self.files = {path: path.read_bytes() if path.is_file() else None
                      for path in sorted(pathlib.Path("/tmp").rglob("*"))}
        self.pools = find_pools()
        vars(tempfile).update(tempdir=None, _name_sequence=None)

    @contextlib.contextmanager
    def _note_reads(self) -> Iterator[None]:
        environ_type: Any = type(os.environ)
        get = environ_type.__getitem__

        def note(environ: Any, name: str) -> str:
            self.read.add(os.fsdecode(name))
            return cast(str, get(environ, name))

        finder: Any = types.SimpleNamespace(find_spec=lambda name, path=None, target=None: self.sought.add(name))
        sys.meta_path.insert(0, finder)
        environ_type.__getitem__ = note
        try:
            yield
        finally:
            environ_type.__getitem__ = get
        sys.meta_path.remove(finder)

    @contextlib.contextmanager
    def _note_filters(self) -> Iterator[None]:
        """Records the warning filters that the imports add, and refuses imports that warn. Imports that never warn do
        the same under any filters of a job."""
        with warnings.catch_warnings(record=True) as caught:
            warnings.resetwarnings()
            warnings.simplefilter("always")
            own = warnings.filters[0]
            yield
            at = warnings.filters.index(own)
            self.filters = warnings.filters[:at], warnings.filters[at + 1:]
        if caught:
            raise NotPreloadable("the imports warn: " + ascii(caught[0].message))

    @contextlib.contextmanager
    def _forbid_output(self) -> Iterator[None]:
        """Refuses imports that print. It replaces the streams and adds a log handler, as pytest does for the
        collection."""
        handler = logging.NullHandler()
        logging.root.addHandler(handler)
        with contextlib.redirect_stdout(self.stdout), contextlib.redirect_stderr(self.stderr):
            yield
        logging.root.removeHandler(handler)
        if self.stdout.tell() or self.stderr.tell():
            raise NotPreloadable("the imports print")

    # In a fork

    def adopt(self, imports: Sequence[tuple[str, Sequence[str]]]) -> bool:
        """Repeats the effects of the server's imports in this fork, before the project runs `imports`, which are
        (module, names). Returns False if the result could differ from real imports; the process must then end."""
        try:
            if self._has_other_variables() or self._is_shadowed() or os.listdir(HOME) or os.path.exists("matplotlibrc"):
                return False
            self._repeat_changes()
            renew_state()
            for start in self.pools:
                start()
            return all_succeed(imports)
        except Exception:
            return False

    def _has_other_variables(self) -> bool:
        names = {name for name, _ in os.environ.items() ^ self.variables.items()} - {"PATH", "PYTHONHASHSEED"}
        return any(name in self.read or name.startswith(NATIVE) for name in names)

    def _is_shadowed(self) -> bool:
        """Whether a folder that the job added to sys.path would supply a module that the imports looked for. A folder
        without __init__.py counts only if no module has its name."""
        folders = [folder or "." for folder in sys.path if folder not in self.path and os.path.exists(folder or ".")]
        names = {name.partition(".")[0] for folder in folders for name in os.listdir(folder)} - {"__pycache__"}
        specs = ((PathFinder.find_spec(name), PathFinder.find_spec(name, folders)) for name in names & self.sought)
        return any(first and own and first.origin == own.origin for first, own in specs)

    def _repeat_changes(self) -> None:
        self.stdout.target, self.stderr.target = sys.stdout, sys.stderr
        os.environ.update(self.written)
        for path, content in self.files.items():
            if content is None:
                path.mkdir(exist_ok=True)
            else:
                path.write_bytes(content)
        first, last = self.filters
        filters: Any = warnings.filters
        filters[:] = dict.fromkeys([*first, *filters, *last])


def peak_bytes() -> int:
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024


def describe_process() -> dict[str, object]:
    """The state that a fork loses, sets anew, or would share with other jobs."""
    maps = pathlib.Path("/proc/self/maps")  # absent in some containers
    return {"the open files": [fd for fd in range(FDS_CHECKED) if os.path.exists(fd)],
            "the shared memory": maps.exists() and [maps.read_text().count(mode) for mode in (" rw-s ", " rwxs ")],
            "the random state": random.getstate(), "sys.path": sys.path[:],
            "the root logger": logging.root.handlers[:]}


def keeps_threads() -> bool:
    """Whether other threads remain after a fork, before which OpenBLAS ends its own. unshare(CLONE_VM) does nothing,
    but fails while there are threads."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        os.waitpid(os.fork() or os._exit(0), 0)
    for _ in range(200):  # the kernel needs a moment to remove a thread that has ended
        if ctypes.CDLL(None).unshare(CLONE_VM) == 0:
            return False
        time.sleep(0.01)
    return True


def find_pools() -> list[Callable[[], object]]:
    """For each loaded copy of OpenBLAS, a function that starts its threads. OpenBLAS would do that on demand, but
    the threads count against the limit of processes, and a late start can deadlock."""
    pools = []
    for folder in ("*.libs", "*/.libs"):
        for path in glob.glob(f"{sys.prefix}/lib/*/site-packages/{folder}/*openblas*"):
            with contextlib.suppress(OSError):  # not loaded
                pools.append(find_start(ctypes.CDLL(path, os.RTLD_NOLOAD)))
    return pools


def find_start(library: ctypes.CDLL) -> Callable[[], object]:
    """Returns a function that starts the library's threads, by setting their number. Wheels add a prefix and a suffix
    to the names of the symbols."""
    for name in (f"{prefix}openblas_%s_num_threads{suffix}" for prefix in ("scipy_", "") for suffix in ("64_", "")):
        if hasattr(library, name % "set"):
            return functools.partial(library[name % "set"], library[name % "get"]())
    raise NotPreloadable("this build of OpenBLAS is not known")


def renew_state() -> None:
    """Replaces the values that an import takes from its process or from the system's entropy."""
    modules = sys.modules
    if "numpy.random" in modules and not hasattr(modules["numpy.random"].seed, "__wrapped__"):  # else seeds.py seeds it
        modules["numpy.random"].seed()
    if "sympy.core.random" in modules:
        modules["sympy.core.random"].seed()
    if "multiprocessing" in modules:
        modules["__mp_main__"] = modules["__main__"]
        vars(modules["multiprocessing.process"])["ORIGINAL_DIR"] = os.getcwd()
        modules["multiprocessing"].current_process().authkey = os.urandom(32)


def all_succeed(imports: Sequence[tuple[str, Sequence[str]]]) -> bool:
    """Whether the imports succeed without a warning; it may also raise. If one fails, the project would never have
    reached the later ones, which the server has done."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        for name, names in imports:
            module = __import__(name, fromlist=names)
            if not all(each == "*" or hasattr(module, each) for each in names):
                return False
    return not caught
