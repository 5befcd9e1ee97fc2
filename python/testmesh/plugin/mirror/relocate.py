"""Rewrites installed files that contain paths or passwords of this machine, before they are uploaded. No I/O."""

from __future__ import annotations

import ast
import configparser
import re
from typing import Callable

SHEBANG = b"#!python\n"  # as in a wheel; runner/harness/import_path.py inserts the interpreter
# The first lines of an installed script. Installers use the form with /bin/sh if the interpreter's path is long.
PYTHON_SHEBANG = re.compile(rb"#!(.*(python|pypy).*|/bin/sh\n'''exec' .*\n' ''')\n")
ABSOLUTE = re.compile(r"([A-Za-z]:)?[/\\]+[^/\\]+[/\\].+")
TARGET = re.compile(r"([\w.]+)\s*:\s*(\w+)([\w.]*)")
COMMAND = 'import sys\nfrom {0} import {1}\nif __name__ == "__main__":\n    sys.exit({1}{2}())\n'


def relocate_pth(content: bytes) -> bytes:
    """Drops the lines that name folders outside of site-packages: they travel as entries of the import path."""
    return b"".join(line for line in content.splitlines(True) if not re.match(rb"([A-Za-z]:)?[/\\]|\.\.", line))


def relocate_finder(source: bytes, translate: Callable[[str], str | None]) -> bytes:
    """Rewrites a module that maps the names of an editable package to its files. `translate` turns an absolute path
    into one that is relative to the module's folder on the mesh, or returns None to keep the string."""

    class Paths(ast.NodeTransformer):
        is_changed = False

        def visit_JoinedStr(self, node: ast.JoinedStr) -> ast.AST:
            return node

        def visit_Constant(self, node: ast.Constant) -> ast.AST:
            translated = isinstance(node.value, str) and ABSOLUTE.fullmatch(node.value) and translate(node.value)
            if not translated:
                return node
            self.is_changed = True
            return ast.parse(f"__import__('os').path.normpath(__file__ + {'/../' + translated!r})", mode="eval").body

    paths = Paths()
    module = paths.visit(ast.parse(source))
    return ast.unparse(module).encode() if paths.is_changed else source


def without_passwords(metadata: bytes) -> bytes:
    """Removes the credentials from URLs, since a requirement may have a token in its URL."""
    return re.sub(rb"://[^\s/]+@", b"://", metadata)


def relocate_script(content: bytes) -> bytes:
    found = PYTHON_SHEBANG.match(content)
    return SHEBANG + content[found.end():] if found else content


def make_commands(entry_points: str) -> dict[str, bytes]:
    """Returns the scripts for an entry_points.txt, by name. On Windows the installed ones are .exe files."""
    groups = configparser.RawConfigParser(delimiters=("=",), strict=False)
    groups.optionxform = str  # type: ignore[assignment,method-assign]
    groups.read_string("\n".join(map(str.strip, entry_points.splitlines())))
    targets = {name: TARGET.match(target) for group in ("console_scripts", "gui_scripts") if group in groups
               for name, target in groups[group].items()}
    return {name: SHEBANG + COMMAND.format(*found.groups()).encode() for name, found in targets.items() if found}
