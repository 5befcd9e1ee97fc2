"""A job in an interpreter of its own, where the server's would show.

The server has imported many modules of the standard library, and pytest with what it needs. `python -m pytest`
finds a project's own queue.py before Python's, and so does pytest itself: a process that has the other one
already never looks. So a job whose project has a file of such a name begins anew, as that command does, and
whatever comes of the name there comes of it here. So does a job with a variable such as PYTHONHASHSEED. All others keep
what the server has read for them.

Folders that pytest or the project put on the path come too late for what pytest itself imports.
"""
import marshal
import os
import sys
from typing import AbstractSet, Any, Dict, List, Tuple

STDLIB = os.path.dirname(os.__file__) + os.sep
# Variables that Python, or a library that the server has loaded, reads only once.
READ_AT_START = ("PYTHON", "LANG", "LC_", "TZ", "LD_", "OPENSSL_")


def begin_anew(job: Dict[str, Any], fds: Tuple[int, ...], root: str, folders: List[str], parts: Dict[str, Any]) -> None:
    """Becomes `server.py --anew` where that is needed; else returns. `folders` are on the path from the start."""
    pending = set(job["variables"]).difference(job.get("adopted", ()))  # see locales.py
    if "plugin" not in parts or not (any(name.startswith(READ_AT_START) for name in pending) or
                                     has_shadowing_module(root, folders, parts)):
        return
    if "preloaded" in parts:
        parts["preload"].move(fds[0])
    data = marshal.dumps((job, fds, root, parts["codes"]))
    file = os.memfd_create("job", 0)
    os.write(file, data)
    for fd in fds:
        os.set_inheritable(fd, True)
    server = os.path.join(os.path.dirname(__file__), "server.py")
    variables = {"PYTHONHASHSEED": parts["hash_seed"], **os.environ}  # the job removes the server's seed again
    os.execve(sys.executable, [sys.executable, server, str(file), "--anew"], variables)


def has_shadowing_module(root: str, first: List[str], parts: Dict[str, Any]) -> bool:
    """Whether the server has imported, or tried to import, a name that an import would find in the tree. Any folder may
    come onto the path, but what is in a package is not imported by its bare name."""
    folders = [root, *(folder for folder in first if "." in folder[len(root):])]  # the walk skips names with a dot
    while folders:
        folder = folders.pop()
        exempt, missed = (parts["started"], parts["missed"]) if folder in first else (parts["of_pytest"], ())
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
    """A module of the standard library, or of a package that pytest needs, that would still be looked for on the
    path, not being `taken`: the project may be that package. A pytest.py takes nobody's place here."""
    spec = getattr(sys.modules.get(name), "__spec__", None)
    origin = getattr(spec, "origin", None) or ""
    is_exempt = name in exempt or name == "pytest"
    return not is_exempt and (origin.startswith(STDLIB) or "-packages" in origin)
