"""Finds syntax errors in an instructor's files. payload.py reports them before any code of the project runs.

Only the files that a test module needs are read: other files may be broken on purpose, as data for a test.
"""
from __future__ import annotations

import ast
import os
import warnings
from typing import Iterable, Iterator

from . import source


class Checker:
    """Reads each of the instructor's `files` at most once. Paths are relative to `root`."""

    def __init__(self, root: str, files: Iterable[str]) -> None:
        self.root = root
        self.files = set(files)
        self.trees: dict[str, ast.Module] = {}
        self.errors: dict[str, str] = {}
        self.imports: dict[str, list[str]] = {}  # the files that each file imports

    def list_needed(self, module: str) -> list[str]:
        """Returns `module`, the files that pytest loads for it, and their imports, the nearest first."""
        above = [folder + name for folder in folders_above(module) for name in ("conftest.py", "__init__.py")
                 if folder or name == "conftest.py"]
        queue = [path for path in [module] + above if path in self.files]
        seen = set(queue)
        for path in queue:
            if path not in self.imports:
                self._read(path)
            unseen = [other for other in self.imports[path] if other not in seen]
            seen.update(unseen)
            queue += unseen
        return queue

    def find_error(self, needed: Iterable[str]) -> str:
        """Returns the first error in a result of list_needed(), or ""."""
        return next((self.errors[path] for path in needed if path in self.errors), "")

    def _read(self, path: str) -> None:
        self.imports[path] = []
        try:
            with open(os.path.join(self.root, path), "rb") as file, warnings.catch_warnings():
                warnings.simplefilter("ignore")
                text = file.read()
                tree = self.trees[path] = ast.parse(text)
                compile(text, path, "exec", dont_inherit=True)  # the parser accepts a `return` outside of a function
        except (SyntaxError, ValueError) as error:  # a zero byte is a ValueError before Python 3.12
            self.errors[path] = describe_error(path, error)
        except (OSError, RecursionError, MemoryError):
            pass
        else:
            self.imports[path] = sorted(self.files.intersection(self._list_candidates(path, tree)))

    def _list_candidates(self, path: str, tree: ast.Module) -> Iterator[str]:
        """The files that the imports of `path` may load. A package's own folder is not on sys.path."""
        above = folders_above(path)
        tops = [folder for folder in above if not folder or folder + "__init__.py" not in self.files]
        for level, name in source.list_imported(tree):
            parts = name.split(".")
            for folder in above[level - 1:level] if level else tops:
                for count in range(1, len(parts) + 1):
                    stem = folder + "/".join(parts[:count])
                    yield from (stem + ".py", stem + "/__init__.py")


def folders_above(path: str) -> list[str]:
    """["a/b/", "a/", ""] for "a/b/c.py"."""
    return [path[:at + 1] for at in reversed(range(len(path))) if path[at] == "/"] + [""]


def describe_error(path: str, error: Exception) -> str:
    line = getattr(error, "lineno", None)
    kind = type(error).__name__ if isinstance(error, SyntaxError) else "SyntaxError"
    return "%s%s: %s: %s" % (path, ", line %d" % line if line else "", kind, getattr(error, "msg", error))
