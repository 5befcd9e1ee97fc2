"""Rewrites the asserts of the pytest plugins in an environment, as a step of its build. Argument: its root folder.

pytest rewrites every file of a package that has a plugin, and caches the result beside the file. Environments are
read-only, so it would repeat the work in each process. This script prints {path: byte code} in the format of marshal,
for runner/harness/rewritten.py. The value is None for a file without asserts, whose ordinary byte code can be used."""
from __future__ import annotations

import ast
import glob
import importlib.metadata
import marshal
import pathlib
import sys
import warnings

SOURCES_MAX = 4 << 20  # bytes that are rewritten, some seconds of work; the rest is left to pytest


def list_plugin_files(folders: list[str]) -> list[pathlib.Path]:
    """Lists the Python files of packages with a plugin, except their tests. Files near the top come first, because they
    are the most likely to be imported."""
    files = [pathlib.Path(file.locate()) for package in importlib.metadata.distributions(path=folders)
             if any(point.group == "pytest11" for point in package.entry_points)
             for file in package.files or () if file.suffix == ".py" and not {"..", "tests"} & set(file.parts)]
    return sorted(files, key=lambda path: (len(path.parts), path))


def rewrite(source: bytes, path: str) -> bytes:
    from _pytest.assertion.rewrite import rewrite_asserts

    with warnings.catch_warnings():
        warnings.simplefilter("error")
        tree = ast.parse(source, filename=path)
        rewrite_asserts(tree, source, path, None)
        return marshal.dumps(compile(tree, path, "exec", dont_inherit=True))


def main(root: str) -> None:
    folders = glob.glob(root + "/lib/python*/site-packages")
    sys.path += folders
    codes: dict[str, bytes | None] = {}
    bytes_left = SOURCES_MAX
    for path in list_plugin_files(folders):
        try:
            source = path.read_bytes()
            if b"assert" not in source:
                codes[str(path)] = None
            elif len(source) <= bytes_left:
                bytes_left -= len(source)
                codes[str(path)] = rewrite(source, str(path))
        except (OSError, SyntaxError, ValueError, Warning, RecursionError):
            pass  # pytest reports the problem if the file is imported
    marshal.dump(codes, sys.stdout.buffer)


main(*sys.argv[1:])
