"""Notices when the tests use a file, package, variable or git history that `pytest --mesh` has withheld from its
upload.

handback.py then returns the test to the user's machine. The observer has four sensors: an audit hook, wrappers around
os.stat() and its relatives, an import finder that comes last, and a dictionary under os.environ. Withheld things are
absent, so most checks run only after a lookup has failed. The call stack shows whether the tests need the thing, or a
tool is merely looking around. Compiled code is not observed, and of a child process only the command line is.
"""
from __future__ import annotations

import functools
import os
import sys
from _thread import get_ident
from os import access, fsdecode, getcwd, readlink  # bound now: a suite may replace these names in `os`
from os.path import basename, dirname, join, normpath
from types import BuiltinFunctionType, FrameType
from typing import Any, Callable, Iterator, Sequence

from . import withheld

__tracebackhide__ = True

STDLIB = dirname(os.__file__) + os.sep
PROGRAMS = ("/bin/", "/usr/bin/")  # shutil.which() gets to these last folders of PATH only if it has found nothing
# These packages look at the project's files for their own purposes.
TOOLS = ("_pytest.", "testmesh_", "coverage.", "pytest_cov.", "pkg_resources.", "importlib_metadata.",
         "importlib.metadata.", "linecache.", "inspect.", "site.", "glob.")
# These functions of the standard library do not depend on what they find, or have an audit event of their own.
INDIFFERENT = frozenset(("makedirs", "mkdir", "rmtree", "realpath", "resolve", "copyfile", "move", "_fill_cache",
                         "glob", "rglob"))
# These packages read variables for their caller, under names that need not be in the caller's source.
READERS = frozenset(("environ", "environs", "decouple", "dotenv", "configurations", "dj_database_url", "starlette"))


def exists(path: str) -> bool:
    return access(path, os.F_OK)


def list_callers() -> Iterator[FrameType]:
    frame: FrameType | None = sys._getframe()
    while frame:
        if frame.f_globals is not globals():
            yield frame
        frame = frame.f_back


def module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))


def is_standard(frame: FrameType) -> bool:
    path = frame.f_code.co_filename
    return path.startswith((STDLIB, "<frozen ")) and "-packages/" not in path


def is_deliberate(is_read: bool) -> bool:
    """Whether the code that touches a path now depends on the file. `is_read`: it opens the file or starts a search."""
    for frame in list_callers():
        module = module_of(frame) + "."
        if module.startswith("_pytest._py.") or (is_read and module == "glob."):  # py.path acts for its caller
            continue
        if module.startswith(TOOLS):
            return False
        if not is_standard(frame):
            break
        if not is_read and frame.f_code.co_name in INDIFFERENT:
            return False
    return True


class Probe:
    """Wraps a function such as os.stat(), which has no audit event. Like a built-in, it never becomes a method.

    It also passes for the built-in under inspection: flexmock checks calls against the signature, and pyfakefs replaces
    the name that `from os import stat` has bound only if inspect.isbuiltin() accepts it.
    """

    __class__ = BuiltinFunctionType  # type: ignore[assignment]

    def __init__(self, function: Any, on_miss: Callable[[Any, Any], None]) -> None:
        functools.update_wrapper(self, function)
        self.__module__, self.function, self.on_miss = "os", function, on_miss

    def __call__(self, *args: Any, **options: Any) -> Any:
        try:
            result = self.function(*args, **options)
        except FileNotFoundError:
            self.on_miss(args[0] if args else options["path"], options.get("dir_fd"))
            raise
        if result is False:
            self.on_miss(args[0] if args else options["path"], options.get("dir_fd"))
        return result

    def __getattr__(self, name: str) -> Any:
        return getattr(self.function, name)

    def __repr__(self) -> str:
        return repr(self.function)

    def __reduce__(self) -> str:
        return str(self.function.__name__)


class Observer:
    """Calls `on_use` with the kind ("file", "package", "git", "variable") and the name of each use. An exception from
    `on_use` aborts the use. `signs` is the collector of signs.py. `listed` is the content of withheld.json."""

    def __init__(self, root: str, listed: dict[str, Any], on_use: Callable[[str, str], None], signs: Any) -> None:
        self.root, self.on_use, self.signs = root, on_use, signs
        self.home = os.environ.get("HOME", "/home") + "/"
        self.has_git = bool(listed.get("git"))
        # The rest of the checkout would lie around the project, where the sandbox has folders of its own.
        outer = [name for name in listed.get("outer", ()) if not exists(normpath(join(root, name)))]
        self.top = "" if outer else root  # all withheld paths lie below it
        self.files = withheld.Files(
            root, [*listed.get("files", ()), *outer, *([withheld.GIT] if self.has_git else [])])
        self.modules = frozenset(listed.get("modules", ()))
        self.variables = frozenset(map(os.fsencode, listed.get("variables", ())))
        self.replaced: set[str] = set()  # withheld paths that this process wrote or removed
        self.unset: set[bytes] = set()  # variables that the current test has removed
        self.busy: set[int] = set()  # threads that are inside of the observer

    def install(self) -> None:
        """Observes until the process ends."""
        sys.meta_path.append(self)
        self._watch_variables()
        self._watch_probes()
        self._watch_events()

    def is_project_frame(self, frame: FrameType) -> bool:
        return frame.f_code.co_filename.startswith(self.root + "/")

    def _check_use(self, find: Callable[..., str | None], *arguments: Any) -> None:
        """Calls `find`, which returns the withheld file that an operation needs or None, and reports that use. The
        observer's own file operations are not checked."""
        thread = get_ident()
        if thread in self.busy:
            return
        self.busy.add(thread)
        try:
            name = find(*arguments)
        except Exception:  # the operation itself rejects bad arguments
            name = None
        finally:
            self.busy.discard(thread)
        if name == withheld.GIT:
            if any(map(self.is_project_frame, list_callers())):  # plugins ask git for labels of their reports
                self.on_use("git", "")
        elif name:
            self.on_use("file", name)

    # Files

    def _watch_probes(self) -> None:
        accessor = getattr(sys.modules.get("pathlib"), "_NormalAccessor", None)  # before Python 3.11
        for name in ("stat", "lstat", "access"):
            probe = Probe(getattr(os, name), functools.partial(self._check_use, self._find_probed))
            for supported in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks,
                              os.supports_effective_ids):
                if probe.function in supported:
                    supported.add(probe)
            for owner in (os, accessor):
                if hasattr(owner, name):
                    setattr(owner, name, probe)

    def _watch_events(self) -> None:
        finders: dict[str, Callable[..., str | None]] = {
            "open": self._find_opened,
            "sqlite3.connect": self._find_read, "ctypes.dlopen": self._find_read, "os.chdir": self._find_read,
            "socket.connect": lambda _, address: self._check_socket(address),
            "socket.getaddrinfo": lambda *_: self._check_socket(None),
            "os.remove": self._mark_replaced,
            "shutil.rmtree": self._mark_replaced,
            "os.rename": self._find_moved,
            "os.listdir": self._find_listed, "os.scandir": self._find_listed,
            "glob.glob/2" if sys.version_info >= (3, 10) else "glob.glob":
                lambda pattern, _, folder=None, fd=None: self._find_matched(self._locate(folder, fd), pattern),
            "pathlib.Path.glob": self._find_matched,
            "pathlib.Path.rglob": lambda folder, pattern: self._find_matched(folder, join("**", pattern)),
            "subprocess.Popen": lambda program, argv, folder, env: self._find_run([program, *argv[1:]], folder, env),
            "os.posix_spawn": lambda program, argv, env: self._find_run([program, *argv[1:]], None, env),
            "os.system": lambda text: self._find_run(["sh", "-c", text], None, None),
        }

        def hook(event: str, arguments: tuple[Any, ...]) -> None:
            if event in finders:
                self._check_use(finders[event], *arguments)

        sys.addaudithook(hook)

    @staticmethod
    def _locate(path: Any, fd: int | None = None) -> str:
        """Makes a path absolute. `fd` is the `dir_fd` of the operation."""
        if isinstance(path, int):
            path, fd = "", path
        text = fsdecode(path or "")
        if not text.startswith("/"):
            text = join(getcwd() if fd is None or fd < 0 else readlink("/proc/self/fd/%d" % fd), text)
        return normpath(text)

    def _is_replaced(self, path: str) -> bool:
        while path and path not in self.replaced:
            path = path.rpartition("/")[0]
        return bool(path)

    def _is_missed(self, path: str) -> bool:
        return not exists(path) and not self._is_replaced(path)

    def _mark_replaced(self, path: Any, fd: int | None = None) -> None:
        path = self._locate(path, fd)
        if self.files.find(path):
            self.replaced.add(path)

    def _find_probed(self, path: Any, fd: int | None = None, is_read: bool = False) -> str | None:
        path = self._locate(path, fd)
        name = self.files.find(path) if path.startswith(self.top) else None
        if path.startswith((self.home, *PROGRAMS)) and not exists(path) and is_deliberate(is_read):
            self._miss(path if path.startswith(self.home) else basename(path))
        return name if name and self._is_missed(path) and is_deliberate(is_read) else None

    def _miss(self, name: str) -> None:
        self.signs.miss("~/" + name[len(self.home):] if name.startswith(self.home) else name)

    def _check_socket(self, address: object) -> None:
        self.signs.note_connection(address)
        if isinstance(address, str) and address[:1] != "\0" and not exists(address):
            self.signs.add("the socket %s is missing" % address)

    def _find_read(self, path: Any) -> str | None:
        return self._find_probed(path, is_read=True)

    def _find_opened(self, path: Any, mode: str | None, flags: int) -> str | None:
        if isinstance(path, int):
            return None
        if flags & os.O_CREAT and flags & (os.O_WRONLY | os.O_TRUNC | os.O_EXCL):
            needed = self._find_read(dirname(self._locate(path)))  # the file is new, but its folder must exist
            if not needed:
                self._mark_replaced(path)
            return needed
        return self._find_probed(path, is_read=mode is not None)  # rmtree() uses os.open(), whose event lacks `dir_fd`

    def _find_moved(self, source: Any, target: Any, source_fd: int, target_fd: int) -> str | None:
        self._mark_replaced(target, target_fd)
        return self._find_probed(source, source_fd, is_read=True)

    def _find_listed(self, folder: Any) -> str | None:
        return self._find_matched(folder, "*", is_read=False) or self._find_probed(folder)

    def _find_matched(self, folder: Any, pattern: Any, is_read: bool = True) -> str | None:
        path = normpath(join(self._locate(folder), fsdecode(pattern)))
        start = self.root if path.startswith(self.root + "/") else self.top
        if not path.startswith(start + "/") or self._is_replaced(path):
            return None
        matches = self.files.match(start or "/", path[len(start) + 1:].split("/"))
        name = next((name for match, name in matches if self._is_missed(match)), None)
        return name if name and is_deliberate(is_read) else None

    # Child processes

    def _find_run(self, arguments: Sequence[Any], start: Any, env: Any) -> str | None:
        variables = dict(os.environ if env is None else env)
        git_dir = variables.get("GIT_DIR", "")
        for argv, folder in withheld.split_commands(list(map(fsdecode, arguments)), self._locate(start)):
            places = [""] if "/" in argv[0] else variables.get("PATH", os.defpath).split(":")
            if withheld.is_program(argv[0]) and not any(exists(join(folder, place, argv[0])) for place in places):
                self._miss(normpath(join(folder, argv[0])) if "/" in argv[0] else argv[0])
            if self.has_git and any(map(self._is_in_checkout, withheld.list_repositories(argv, folder, git_dir))):
                return withheld.GIT
            for arg in (".", *argv):
                name = ("/" in arg or "." in arg) and self._find_read(join(folder, arg.rpartition("=")[2]))
                if name:
                    return name
        return None

    def _is_in_checkout(self, folder: str) -> bool:
        """Whether git would find the caller's repository from this folder, and not one that a test has made."""
        while (folder + "/").startswith(self.root + "/"):
            if exists(folder + "/.git") or (exists(folder + "/HEAD") and exists(folder + "/objects")):
                return False
            if folder == self.root:
                return True
            folder = dirname(folder)
        return not self.top and folder == dirname(self.root)

    # Imports

    def find_spec(self, module: str, path: Sequence[str] | None = None, target: object = None) -> None:
        """Reports the import of a withheld module. Python calls this last finder only if the others have failed."""
        if module in self.modules:
            self.on_use("package", module)
        self._check_use(self._find_imported, module.rpartition(".")[2], sys.path if path is None else path)

    def invalidate_caches(self) -> None:
        """Some libraries expect this method of every finder."""

    def _find_imported(self, module: str, folders: Sequence[str]) -> str | None:
        return next(filter(None, (self.files.find_module(self._locate(folder), module) for folder in folders)), None)

    # Variables

    def _watch_variables(self) -> None:
        """Observes the lookups of absent names in os.environ. Lookups in a copy of the environment are not seen."""
        observer = self

        class Variables(dict):  # type: ignore[type-arg]
            def __missing__(self, key: bytes) -> bytes:
                # An environment without PATH has been cleared, as by mock.patch.dict(clear=True).
                if key in observer.variables and key not in observer.unset and b"PATH" in self:
                    observer._miss_variable(key)
                raise KeyError(key)

        os.environ._data = os.environb._data = Variables(os.environ._data)  # type: ignore[attr-defined]

    def _miss_variable(self, key: bytes) -> None:
        """Reports a withheld variable if the project reads it: directly, through READERS, or by passing its name to a
        library."""
        name, is_direct = fsdecode(key), True
        for frame in list_callers():
            module, function = module_of(frame), frame.f_code.co_name
            if module == "_pytest.monkeypatch" or (function == "pop" and is_standard(frame)):
                self.unset.add(key)
                return
            if self.is_project_frame(frame):
                if is_direct or name in frame.f_code.co_consts:
                    self.on_use("variable", name)
                return
            is_direct &= module.partition(".")[0] in READERS or module in ("os", "collections.abc", "posixpath")
