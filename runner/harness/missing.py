"""Reports the imports in an instructor's files that fail because no such module exists. given.py calls it on failures.

The node withholds the marks if one import fails for all students (node/score/symptoms.h).
"""
from __future__ import annotations

import os
import re
from typing import Any, Iterator

from . import cause, records

# Matches a path in the folder of a Gradescope autograder, through the link in a sandbox or through its target.
AUTOGRADER = r"(?:/|/work/\.)autograder/source/(.*)"
IMPORTLIB = ("<frozen importlib", os.path.join(os.path.dirname(os.__file__), "importlib", ""))
# A frame of a printed traceback, in the styles of Python and of pytest; or the error, behind which pytest may name
# the last frame.
TRACEBACK_LINE = (r"(?m)^(?:[E ]*File \"(?P<path>[^\"\n]+)\", line (?P<line>\d{1,9})"
                  r"| *(?P<short>\S+\.py):(?P<row>\d{1,9}): in "
                  r"|[E ]*ModuleNotFoundError: No module named '(?P<name>[\w.]+)'"
                  r"(?:\n *\n *(?P<last>\S+\.py):(?P<at>\d{1,9}): ModuleNotFoundError)?)")


def list_imports(error: BaseException) -> Iterator[tuple[str, str, int]]:
    """The missing module, the file and the line of each import that has caused `error`. Child processes and the loader
    of unittest pass their errors on only as text."""
    for each in cause.chain(cause.unwrap(error)):
        if isinstance(each, ModuleNotFoundError) and isinstance(each.name, str):
            frames = [frame for frame in cause.walk_frames(each.__traceback__) if not frame[0].startswith(IMPORTLIB)]
            if frames:
                yield (each.name, *frames[-1])
        elif isinstance(each.args, tuple) and each.args and isinstance(each.args[0], str):
            yield from list_printed(each.args[0])


def list_printed(*texts: str) -> Iterator[tuple[str, str, int]]:
    frame = None
    for found in (found for text in texts if "No module named" in text for found in re.finditer(TRACEBACK_LINE, text)):
        path = found["path"] or found["short"] or found["last"]
        if path and not path.startswith(IMPORTLIB):
            frame = path, int(found["line"] or found["row"] or found["at"])
        if frame and found["name"]:
            yield (found["name"], *frame)
            frame = None


def report_imports(stream: Any, owner: Any, module: str, error: BaseException) -> None:
    """Sends the failed imports behind `error` to the node, while the failed test `module` is current. `owner` tells the
    instructor's files from the project's. Paths of an autograder are relative to the folder of `module`."""
    # A Failure of runner/formats may carry `earlier` tracebacks, and a pattern `given_code` for the instructor's code.
    details = vars(error) if type(error).__module__ == "testmesh_formats" else {}
    for name, file, line in [*list_imports(error), *list_printed(*details.get("earlier", ()))]:
        inside = re.fullmatch(AUTOGRADER, file)
        path = os.path.normpath(os.path.join(owner.root, *(os.path.dirname(module), inside[1]) if inside else [file]))
        text = "%s %s, line %d" % (name, path[len(owner.root):], line)
        is_given = owner.is_given(path) or re.fullmatch(details.get("given_code", ""), file)
        if is_given and " " not in name and text.isprintable():
            stream.send(records.MISSING, text.encode()[:records.BROKEN_MAX].decode(errors="ignore"))


def find_sought(root: str, error: BaseException) -> str:
    """Describes a missing file behind `error` that lies elsewhere in the project, as `doc_function.sought` in
    node/doc/doc_function.h; "" if there is none."""
    try:
        for each in cause.chain(cause.unwrap(error)):
            path, found = cause.find_elsewhere(root, each)
            if found:
                starts = [os.path.dirname(file) for file, _ in cause.walk_frames(each.__traceback__)][::-1]
                starts += [os.path.join(root, os.path.dirname(file)) for file in cause.walk_files(root)]
                start = next((folder for folder in starts if folder.startswith(root + os.sep) and
                              os.path.isfile(os.path.join(folder, path))), "")
                lines = [path.replace(root + os.sep, ""), found[0], start[len(root) + 1:].rstrip("/")]
                return "\n".join(records.cut(line.replace("\n", " "), 300).replace("\n", " ") for line in lines)
    except Exception:  # a test may have replaced the functions for files
        pass
    return ""
