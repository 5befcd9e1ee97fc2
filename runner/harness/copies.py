"""Handles a student's module that lies in several folders, as after a second hand-in or a copy for safety."""
from __future__ import annotations

import os
import sys
from typing import Callable, Iterable

from . import cause, source


def read_files(path: str) -> dict[str, bytes]:
    """The content of a file, or of the files in a folder."""
    found = {}
    for end in ["/" + name for name in cause.walk_files(path)] or [""]:
        if os.path.isfile(path + end):
            with open(path + end, "rb") as file:
                found[end] = file.read()
    return found


def path_of(folder: str, name: str) -> str:
    path = os.path.join(folder, name)
    return path + ".py" if os.path.isfile(path + ".py") else path


def choose(root: str, names: Iterable[str], is_given: Callable[[str], bool], note: Callable[[str], None]) -> list[str]:
    """Returns one folder for sys.path for each imported name that only identical folders have. If the path already has
    the module, a note names its other versions. `is_given` recognises the instructor's files."""
    standard = getattr(sys, "stdlib_module_names", sys.builtin_module_names)
    chosen = []
    wanted = sorted(name for name in names if name not in standard and name != "pytest")
    for name, folders in source.find_places(root, wanted, is_given).items():
        if len(folders) < 2:
            continue
        used = next((path_of(folder, name) for folder in sys.path if folder in folders), None)
        if used is None:
            chosen += folders[:1] if all(read_files(each) == read_files(folders[0]) for each in folders[1:]) else []
            continue
        others = [path for path in (path_of(folder, name) for folder in folders)
                  if not is_given(path) and not path.startswith(used + "/") and read_files(path) != read_files(used)]
        if others and not is_given(used):
            note("%s was tested, and not %s" % (os.path.relpath(used, root),
                                                " or ".join(os.path.relpath(path, root) for path in others[:3])))
    return chosen
