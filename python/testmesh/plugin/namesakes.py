"""Guards against dependency confusion in detect mode, where the mesh installs the project's requirements itself.

A requirement that is installed here from a folder or a private index may have a namesake on the mesh's index: a
stranger's package with the same name. run.py calls check() before it submits.
"""

from __future__ import annotations

import re
import sys
from pathlib import Path

import pytest

from testmesh.plugin.declared import DEPENDENCY_FILE, read_text
from testmesh.plugin.layout import Layout, path_dependencies
from testmesh.plugin.mirror import markers
from testmesh.plugin.mirror.import_path import is_site
from testmesh.plugin.mirror.installed import Origin, Package, find_packages
from testmesh.plugin.mirror.rejected import DIFFERENT, Rejected
from testmesh.plugin.mode import normalise
from testmesh.plugin.tree import BUILD_FILES

NAME = r"(\w[\w.-]*)"
PROJECT_NAME = re.compile(rf"""\bname\s*=\s*["']?{NAME}""")
# This finds the requirements in every kind of dependency file, and some other words too.
REQUIRED = re.compile(rf"""(?:^[ \t-]*|["']|[=:][ \t]*){NAME}(?=[ \t]*(?:["'\[(<>=!~;#\r]|$))""", re.M)
WITH_SOURCE = re.compile(rf"""\b{NAME}(?:\[.*?\])?["']?[ \t]*"""
                         r"(?:@|=[\s\[]*\{.*\b(?:git|url|path|file|workspace|index|source)\s*=)")
FOLDER_LINE = re.compile(r"^[ \t]*(?:(?:-e|--editable)[ =]*(?:file:)?|(?=\.\.?/))([^\s\[;#]+)", re.M)


def find_names(pattern: re.Pattern[str], text: str) -> set[str]:
    return set(map(normalise, pattern.findall(text)))


def taken_from_index(lists: str, requires: dict[str, list[str]]) -> set[str]:
    """Returns the packages that the mesh may take from its index: the direct and indirect requirements without a stated
    source. `lists` is the text of the dependency files, and `requires` has each installed package's requirements."""
    required = find_names(REQUIRED, PROJECT_NAME.sub("", re.sub(r"(?m)(^|\s)#.*|#egg=\S*", "", lists)))
    sourced = find_names(WITH_SOURCE, lists)
    return markers.close_over(required | sourced, markers.find_dependencies(requires, markers.LINUX)) - sourced


def not_uploaded(packages: list[Package], layout: Layout, lists: str) -> list[Package]:
    """Returns the packages that are neither the project nor its path dependencies, which the node takes from the
    upload."""
    folders = [(layout.top / path).resolve() for path in (".", *FOLDER_LINE.findall(lists))]
    for folder in folders:  # the list grows by the dependencies of each
        folders += {found.resolve() for found in path_dependencies(folder)}.difference(folders)
    stated = {normalise(name) for folder in folders for file in BUILD_FILES
              for name in PROJECT_NAME.findall(read_text(folder / file))[:1]}
    return [package for package in packages if package.name not in stated
            and not any(place and place.resolve() in folders for place in (package.source, package.site))]


def is_local(package: Package, rejected: Rejected) -> bool:
    if package.origin in (Origin.LOCAL, Origin.EDITABLE):
        return bool(package.direct_url) or not is_site(package.site)  # the latter after `setup.py develop`
    return rejected.reason_of(package) == DIFFERENT


def check(config: pytest.Config, layout: Layout, is_chosen: bool) -> list[str]:
    """Raises UsageError if the node may install a namesake after a fallback. Returns notes instead if an option has
    chosen the mode, or if the origin of the package is unknown."""
    rejected = Rejected(config)
    installed = find_packages(Path(entry).absolute() for entry in sys.path if isinstance(entry, str))
    at_risk = [package for package in installed.values() if is_local(package, rejected)
               or (package.origin is Origin.INDEX and rejected.reason_of(package))]
    if not at_risk:
        return []
    lists = "\n".join(read_text(Path(path)) for name, path in layout.files.items()
                      if DEPENDENCY_FILE.search(name) and not name.endswith(".lock"))
    at_risk = not_uploaded(at_risk, layout, lists)
    taken = taken_from_index(lists, {name: each.requires for name, each in installed.items()}) if at_risk else set()
    names = [package.name for package in at_risk if package.name in taken]
    local = [name for name in names if is_local(installed[name], rejected)]
    notes = [f"{name} comes from the mesh's index, which lacks the wheel that is installed here"
             for name in names if name not in local]
    if local:
        notes.append(f"detect mode takes {', '.join(local)} from the mesh's index, but yours is from elsewhere; "
                     "state its source in the project's requirements, as in `-e ../lib` or [tool.uv.sources]")
        if not is_chosen:
            raise pytest.UsageError("--mesh: " + notes[-1])
    return notes
