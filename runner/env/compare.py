"""Compares the wheels that mirror.py has installed with those of the caller, the user of `pytest --mesh`.

It reads only their metadata, and imports none of them. The result lists each wanted package once, and has a `reason` if
the environment must not be used:

    {"equal": [name], "uncompared": [name], "different": [name], "missing": [name], "reason": "packages-differ"}"""
from __future__ import annotations

import csv
import os
import re
from pathlib import Path
from typing import Any, NamedTuple

import record


class Wheel(NamedTuple):
    tags: list[str]
    digest: str | None  # None if the caller's package is not from a wheel


def normalise(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()


def read_wheel(info: Path) -> Wheel:
    wheel, rows = ((info / name).read_text("utf-8", "replace") for name in ("WHEEL", "RECORD"))
    return Wheel(re.findall(r"(?mi)^Tag:[ \t]*(\S+)", wheel), record.digest(record.read_rows(rows)))


def judge(callers: Wheel, own: Wheel, machine: str) -> str:
    """Returns "equal", "different" or "uncompared". Different wheel tags excuse a different digest only if the
    platforms explain them. Otherwise a public namesake of a private package would escape the comparison by its tags."""
    if callers.digest is None:
        return "uncompared"
    if callers.digest == own.digest:
        return "equal"
    if set(callers.tags) == set(own.tags):
        return "different"
    if all(any("manylinux" in tag for tag in wheel.tags) for wheel in (callers, own)):  # for two versions of glibc
        return "uncompared"
    runs_here = any(re.search(r"-(any|(many)?linux\w*_%s)$" % re.escape(machine), tag) for tag in callers.tags)
    return "different" if runs_here else "uncompared"


def compare(wanted: dict[str, Wheel], missing: set[str], root: Path) -> dict[str, Any]:
    """`root` is the environment. `missing` are the names that were not given to the installer."""
    infos: dict[str, list[Path]] = {}
    for info in root.glob("lib/python*/site-packages/*.dist-info"):
        infos.setdefault(normalise(info.stem.rpartition("-")[0]), []).append(info)
    found: dict[str, Any] = {"equal": [], "uncompared": [], "different": [], "missing": sorted(missing)}
    for name in sorted(wanted.keys() - missing):
        try:
            (info,) = infos.get(name, [])
            found[judge(wanted[name], read_wheel(info), os.uname().machine)].append(name)
        except (OSError, ValueError, csv.Error):  # The wheel has no single, readable folder of metadata.
            found["different"].append(name)
    return dict(found, reason="packages-differ") if found["different"] or missing else found
