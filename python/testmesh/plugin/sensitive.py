"""Guesses from its name whether a file that git does not track may hold secrets, and so must not be uploaded.

A name is a relative path with slashes. Each of its folders counts as well, and letter case does not.
"""

from __future__ import annotations

import functools
import re
from pathlib import Path

TABLE = dict(line.split(" ", 1) for line in Path(__file__).with_name("secrets.txt").read_text("ascii").splitlines()
             if line and not line.startswith("#"))
SECRET_STORE = re.compile(TABLE["store"], re.I | re.S)
TEMPLATE, KEY_FILE = (re.compile(TABLE[key], re.S) for key in ("template", "key-file"))
PRIVATE_KEY = re.compile(TABLE["key"].encode())
IN_ANY_FILE = re.compile(r"setting|secret|credential", re.I)
# These words count only in the paths of Python files. __config__.py is exempt, because build tools generate it.
IN_SOURCE = re.compile(r"config(?!__)|passw|apikey|(?<![a-z])(conf|cfg|creds?|env|keys?|tokens?|local|private|prod"
                       r"|production)(?![a-z])", re.I)


def is_secret_store(name: str) -> bool:
    """Whether the name is a usual place for secrets. This narrow rule is for files that git does not ignore."""
    folder, _, last = name.rpartition("/")
    return bool(SECRET_STORE.fullmatch(last) and not TEMPLATE.fullmatch(last)) or is_store_folder(folder)


@functools.cache
def is_store_folder(name: str) -> bool:
    return bool(name) and is_secret_store(name)


def is_like_settings(name: str) -> bool:
    """Whether the name suggests settings or secrets. This wide rule is for ignored files, because the reason to ignore
    such a module is usually a secret in it."""
    is_source = name.lower().endswith(".py")
    return is_secret_store(name) or bool(IN_ANY_FILE.search(name) or (is_source and IN_SOURCE.search(name)))
