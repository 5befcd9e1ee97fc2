"""The digest of an installed wheel, which is the same whichever installer wrote its RECORD. Pure.

The node compares its wheels with this same file, so it needs only the standard library of Python 3.8.
"""

from __future__ import annotations

import csv
import hashlib
from typing import Iterable, NamedTuple

COMPARED_METADATA = ("METADATA", "entry_points.txt")  # installers add and change other files of .dist-info


class Row(NamedTuple):
    path: str  # relative to site-packages, with slashes
    hash: str  # "sha256=...", or empty
    size: str


def read_rows(text: str) -> list[Row]:
    """The rows of a RECORD, without cached byte code."""
    lines = (line for line in text.splitlines() if "__pycache__" not in line)
    return [Row(row[0].replace("\\", "/"), row[1].rstrip("="), row[2]) for row in csv.reader(lines) if len(row) == 3]


def is_in_site(path: str) -> bool:
    """Commands, headers and shared data are installed elsewhere."""
    return not path.startswith(("../", "/")) and path[1:3] != ":/"


def is_compared(path: str) -> bool:
    folder, _, name = path.partition("/")
    if folder.endswith(".dist-info"):
        return name in COMPARED_METADATA
    return is_in_site(path) and not path.endswith(("/", ".virtualenv"))  # virtualenv marks its pip with an empty file


def digest(rows: Iterable[Row]) -> str:
    lines = sorted({f"{path},{hashed}\n" for path, hashed, _ in rows if is_compared(path)})
    return hashlib.sha256("".join(lines).encode("utf-8", "replace")).hexdigest()
