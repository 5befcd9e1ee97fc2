"""Restarts a job in a new interpreter if a fork of the server would behave differently from `python -m pytest`.

Jobs are forked from a server that has imported pytest and much of the standard library. `python -m pytest` would find a
project's queue.py before Python's own, but a process that has already imported `queue` never looks. So a job whose
project shadows a loaded module starts again through exec. So does a job with a variable that is read only at the start,
such as PYTHONHASHSEED. payload.py calls begin_anew() before pytest runs.

Folders that pytest or the project add to the path later cannot shadow the modules that pytest itself imports.
"""
import marshal
import os
import sys
from typing import AbstractSet, Any, Dict, List, Tuple

from . import loader, warm

STDLIB = os.path.dirname(os.__file__) + os.sep
# Variables that Python, or a library that the server has loaded, reads only once.
READ_AT_START = ("PYTHON", "LANG", "LC_", "TZ", "LD_", "OPENSSL_")


def begin_anew(job: Dict[str, Any], fds: Tuple[int, ...], root: str, folders: List[str]) -> None:
    """Replaces the process with `loader.py --anew` if that is needed, and otherwise returns. `folders` are on sys.path
    from the start."""
    # locales.py has put the adopted variables into effect without a restart.
    pending = set(job["variables"]).difference(job.get("adopted", ()))
    if warm.has_plugins and (any(name.startswith(READ_AT_START) for name in pending) or
                             has_shadowing_module(root, folders)):
        restart(job, fds, root)


def restart(job: Dict[str, Any], fds: Tuple[int, ...], root: str) -> None:
    """Does not return."""
    if warm.preloaded:
        from . import preload

        preload.move(fds[0])
    data = marshal.dumps((job, fds, root, loader.compiled))
    file = os.memfd_create("job", 0) if hasattr(os, "memfd_create") else memfd_create(b"job")
    os.write(file, data)
    for fd in fds:
        os.set_inheritable(fd, True)
    variables = {"PYTHONHASHSEED": warm.HASH_SEED, **os.environ}  # the job removes the server's seed again
    os.execve(sys.executable, [sys.executable, loader.__file__, str(file), "--anew"], variables)


def memfd_create(name: bytes) -> int:
    """For a Python that was built for an old C library, as conda-forge's are. The descriptor survives exec."""
    import ctypes

    fd: int = ctypes.CDLL(None, use_errno=True).memfd_create(name, 0)
    if fd < 0:
        raise OSError("memfd_create: " + os.strerror(ctypes.get_errno()))
    return fd


def has_shadowing_module(root: str, first: List[str]) -> bool:
    """Whether the project has a module whose name the server has imported, or tried to import. `first` are the folders
    on sys.path. Any other folder may be added later, except a package, whose modules have dotted names."""
    folders = [root, *(folder for folder in first if "." in folder[len(root):])]  # the walk skips names with a dot
    while folders:
        folder = folders.pop()
        exempt, missed = (loader.STARTED, warm.missed) if folder in first else (warm.of_pytest, ())
        for entry in entries_of(folder):
            name = entry.name
            if name.endswith(".py"):
                if is_loaded(name[:-3], exempt) or name[:-3] in missed:
                    return True
            elif "." not in name and name != "node_modules" and entry.is_dir(follow_symlinks=False):
                if not os.path.exists(os.path.join(entry.path, "__init__.py")):
                    folders.append(entry.path)
                elif is_loaded(name, exempt) or name in missed:
                    return True
    return False


def entries_of(folder: str) -> List["os.DirEntry[str]"]:
    try:
        with os.scandir(folder) as entries:
            return list(entries)
    except OSError:
        return []


def is_loaded(name: str, exempt: AbstractSet[str]) -> bool:
    """Whether `name` is loaded from the standard library or from an installed package, which the project itself may be.
    Names in `exempt` do not count, because they are imported before the folder is searched. Nor does a pytest.py."""
    spec = getattr(sys.modules.get(name), "__spec__", None)
    origin = getattr(spec, "origin", None) or ""
    is_exempt = name in exempt or name == "pytest"
    return not is_exempt and (origin.startswith(STDLIB) or "-packages" in origin)
