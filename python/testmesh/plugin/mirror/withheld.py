"""Lists the names of the files that stay on this machine, so that the mesh notices a test that needs one.

The list is part of the upload. It must not change from one run to the next, or no cache of the mesh would hit.
"""

from __future__ import annotations

import os
from collections import Counter
from pathlib import Path
from typing import Iterable, Iterator

import pytest

from testmesh.plugin import tree
from testmesh.plugin.mirror.ignored import Folder, is_environment, list_entries
from testmesh.plugin.paths import join
from testmesh.plugin.request import REPORTS
from testmesh.plugin.unignored import TEMPORARY_FILE

NAMES_MAX = 5000
CACHES = (tree.FOLDERS | tree.FILES | {".benchmarks", ".idea", ".vscode"}) - {"node_modules"}
OUTPUT_OPTIONS = ("xmlpath", "htmlpath", "log_file", "debug", "basetemp", "report_log", "json_report_file",
                  "allure_report_dir")


def parents(name: str) -> Iterator[str]:
    """Yields the folders above a name, from the nearest to the top, which is ""."""
    name = name.rstrip("/")
    while name:
        name = name.rpartition("/")[0]
        yield name


def list_outputs(config: pytest.Config) -> set[Path]:
    """Returns the reports and caches that this run of pytest writes."""
    paths = [getattr(config.option, name, None) for name in OUTPUT_OPTIONS]
    reports = getattr(config.option, "cov_report", None)
    if isinstance(reports, dict):
        paths += [path or REPORTS.get(kind) for kind, path in reports.items()]
    if config.pluginmanager.hasplugin("logging"):
        paths.append(config.getini("log_file"))
    if config.pluginmanager.hasplugin("cacheprovider"):
        paths.append(config.rootpath / config.getini("cache_dir"))
    return {join(config.invocation_params.dir, str(path)) for path in paths if path}


def has_only_outputs(path: str, outputs: set[str]) -> bool:
    """Whether the path is an output, or a folder that was made for outputs."""
    return path in outputs or (any(output.startswith(path + os.sep) for output in outputs)
                               and all(has_only_outputs(entry.path, outputs) for entry in list_entries(path)))


def list_unsent(folder: Folder, sent: set[str], outputs: set[Path]) -> Iterator[str]:
    """Yields the names in `folder` that are not in `sent`, except caches, environments and pytest's `outputs`. A folder
    from which nothing is sent is one name with a final slash, and is not searched."""
    nearest = {name.rpartition("/")[0] for name in sent}
    entered = nearest.union([""], *map(parents, nearest))
    written = set(map(str, outputs))
    for parent in entered:
        for entry in list_entries(folder.locate(parent)):
            name = f"{parent}/{entry.name}".lstrip("/")
            if name in sent or name in entered or entry.name in CACHES or TEMPORARY_FILE.fullmatch(entry.name):
                continue
            is_folder = os.path.isdir(entry.path)
            if not has_only_outputs(entry.path, written) and not (is_folder and is_environment(entry.path)):
                yield name + "/" if is_folder else name


def list_empty(folder: Folder, name: str) -> list[str]:
    """Returns an unsent folder and all below it, with final slashes, if they have no files or links. Else nothing."""
    names = [name] if name.endswith("/") and not os.path.islink(folder.locate(name[:-1])) else []
    for parent in names:  # the list grows
        try:
            with os.scandir(folder.locate(parent)) as entries:
                for entry in entries:
                    if not entry.is_dir(follow_symlinks=False) or len(names) == NAMES_MAX:
                        return []
                    names.append(f"{parent}{entry.name}/")
        except OSError:
            return []
    return sorted(names)


def shorten(names: Iterable[str], limit: int = NAMES_MAX) -> list[str]:
    """Replaces the names in the most crowded folders with these folders, until at most `limit` are left.

    The project's folder, "./", is the last resort, because every file that is absent on the mesh then seems
    withheld."""
    left = set(names)
    while len(left) > limit:
        counts = Counter(next(parents(name)) for name in left)
        if counts.pop("", 0) > limit:
            return ["./"]
        excess, folded = len(left) - limit, set()
        for folder, size in sorted(counts.items(), key=lambda pair: (-pair[1], pair[0])):
            if excess > 0:
                folded.add(folder)
                excess -= size - 1
        left = {name for name in left.union(folder + "/" for folder in folded) if folded.isdisjoint(parents(name))}
    return sorted(left)
