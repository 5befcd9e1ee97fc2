"""Classifies the entries of sys.path, so that packages.py can reproduce the import path on the mesh.

An entry is a part of Python, a folder of installed packages, a folder to upload, or a folder that stays here.
"""

from __future__ import annotations

import os
import sys
import sysconfig
from pathlib import Path
from typing import NamedTuple

import pytest

from testmesh.plugin.mirror.installed import list_folder

OWN_FOLDER = Path(__file__).resolve().parents[2]
SITE_NAMES = ("site-packages", "dist-packages")
LINK_TREE = "__editable__."  # setuptools' strict mode installs into a folder of links (contents.py)


class InitialPath(NamedTuple):
    """The import path before a conftest.py or a test has changed it; they do that again on the mesh."""

    entries: list[Path]
    inherited: list[Path]  # PYTHONPATH
    configured: list[Path]  # pytest's setting `pythonpath`


class ImportPath(NamedTuple):
    sites: list[Path]  # folders with installed packages
    first: list[Path]  # folders that are sent, and precede the standard library
    last: list[Path]  # folders that are sent, and follow site-packages
    unsent: list[Path]  # such as a current folder outside of the project


def read_initial_path(config: pytest.Config) -> InitialPath:
    configured = config.getini("pythonpath")
    entries = [entry for entry in sys.path if isinstance(entry, str)]
    if hasattr(config, "_configure_python_path"):  # since 8.4, pytest has inserted them by now
        for entry in map(str, configured):
            if entry in entries:
                entries.remove(entry)
    inherited = os.environ["PYTHONPATH"].split(os.pathsep) if os.environ.get("PYTHONPATH") else []
    return InitialPath(*([Path(path).resolve() for path in paths] for paths in (entries, inherited, configured)))


def resolve_below(path: Path, top: Path) -> Path:
    """Resolves the links in a path, except for those that lead to the project's top."""
    path = path.resolve()
    return top / path.relative_to(top.resolve()) if path.is_relative_to(top.resolve()) else path


def is_site(folder: Path) -> bool:
    """Also recognises the result of `pip install --target`."""
    return folder.name in SITE_NAMES or any(
        name.endswith(".dist-info") and (folder / name / "INSTALLER").exists() for name in list_folder(folder))


def is_provided(entry: Path, sites: list[Path]) -> bool:
    """Whether the entry is a part of Python or of an installed package."""
    owners = [*sites, *(Path(sysconfig.get_path(name)).resolve() for name in ("stdlib", "scripts"))]
    return (entry.name in ("lib-dynload", "DLLs") or entry.name.startswith(LINK_TREE)
            or entry in (Path(sys.prefix).resolve(), Path(sys.base_prefix).resolve())
            or (entry.suffix != ".egg" and any(map(entry.is_relative_to, owners))))


def sort_entries(start: InitialPath, top: Path) -> ImportPath:
    """Classifies the entries for the project whose folder is `top`."""
    top, library = top.resolve(), Path(os.__file__).parent.resolve()
    # On the mesh these folders have other paths, so pytest's own setting would not find them.
    outside = [folder for folder in start.configured if not folder.is_relative_to(top)]
    entries = [entry for entry in dict.fromkeys(outside + start.entries) if os.path.exists(entry)]
    early = entries[:entries.index(library)] if library in entries else []
    found = ImportPath([entry for entry in entries if entry != top and is_site(entry)], [], [], [])
    for entry in entries:
        if entry != top and is_provided(entry, found.sites):
            continue
        is_explicit = entry not in early or entry in start.inherited + outside
        if entry.is_relative_to(top) or (is_explicit and entry != OWN_FOLDER.parent):
            (found.first if entry in early else found.last).append(entry)
        else:
            found.unsent.append(entry)
    return found
