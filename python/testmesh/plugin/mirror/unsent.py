"""Words the error for the variables and files that pytest's start-up uses, but that are not sent.

The mesh notices most of them, and then runs no test (runner/harness/handback.py). files.py finds the others here.
"""

from __future__ import annotations

import glob
import json
import os
import shlex
from typing import Iterable, Iterator

import pytest

from testmesh.plugin import tree
from testmesh.plugin.layout import Layout, expand_include

INDENT = "    "


def list_patterns(layout: Layout, name: str) -> list[str]:
    """Returns the patterns of --mesh-include that send a file or folder. A folder's pattern omits secret files."""
    pattern, path = glob.escape(name), str(layout.top / name)
    if os.path.isdir(path) and not any(expand_include(layout.top, pattern)):
        return sorted(glob.escape(layout.name(layout.top / name / file)) for file in tree.walk(path)) or [pattern]
    return [pattern]


def format_choice(config: pytest.Config, options: dict[str, list[str]]) -> Iterator[str]:
    """Yields the options as a command line, and as lines of pytest's settings file."""
    file = config.inipath.name if config.inipath else "pytest.ini"
    yield INDENT + shlex.join(f"--mesh-{key}={value}" for key, values in options.items() for value in values)
    yield f"or to pytest's settings in {file}:"
    for key, values in options.items():
        if values:
            text = json.dumps(values, ensure_ascii=False) if file.endswith(".toml") else shlex.join(values)
            yield f"{INDENT}mesh_{key} = {text}"


def refuse(config: pytest.Config, layout: Layout, variables: Iterable[str], files: Iterable[str]) -> None:
    """Raises UsageError if there is a variable or a file. The files are relative to the project."""
    variables, files = sorted(set(variables)), sorted(set(files))
    names = variables + files
    if not names:
        return
    verb, pronoun = ("are", "them") if names[1:] else ("is", "it")
    patterns = [pattern for name in files for pattern in list_patterns(layout, name)]
    raise pytest.UsageError("\n".join([
        f"--mesh: pytest's start-up uses {', '.join([f'the variable {name}' for name in variables] + files)}, "
        f"which {verb} not sent, so the tests could end differently on the mesh.",
        f"To send {pronoun}, add this to the command:",
        *format_choice(config, {"env": variables, "include": patterns}),
        f"If the tests do not need {pronoun}, add this to the command:",
        *format_choice(config, {"unneeded": names})]))
