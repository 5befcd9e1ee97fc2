"""The rules for the choice between the plugin's two modes. No I/O.

In mirror mode, the default, pytest collects here and the mesh reproduces the local packages. In detect mode the mesh
installs the packages that the project declares, and collects itself. Each by_*() function returns a reason for detect
mode, or None if mirror mode may go on.
"""

from __future__ import annotations

import re
from typing import Any, Iterable, NamedTuple, Sequence

NAMES_MAX = 10  # the most names that a message lists
# The packages of an environment in which only pytest and this plugin were installed.
BARE_PACKAGES = frozenset(("pytest", "pluggy", "iniconfig", "packaging", "pygments", "colorama", "tomli",
                           "exceptiongroup", "typing-extensions", "attrs", "py", "testmesh", "uv", "pip", "setuptools",
                           "wheel"))
LACKS_PLUGIN = re.compile(r"not found in `markers`|Unknown config option|Unknown pytest\.mark")
READ_WITHOUT_DEFAULT = re.compile(r"""\b(?:getenv|environ\.get)\(\s*["'](\w+)["']\s*\)""")


class Fallback(Exception):
    """Mirror mode is impossible. The text completes "detect mode, because ..."."""


class Failure(NamedTuple):
    """An exception of the local collection."""

    text: str
    module: str = ""  # the module that an ImportError names
    is_found: bool = False  # the package of that module exists here
    source: str = ""  # the text of the project's files in the traceback


class Additions(NamedTuple):
    """An estimate of the things that detect mode would add. It may be generous: a real error recurs on the mesh."""

    absent: Sequence[str] = ()  # declared packages that are not installed
    lists: str = ""  # the text of all requirements and lock files, normalised like package names
    modules: frozenset[str] = frozenset()  # names of the project's modules and folders
    builds: bool = False  # a step on the mesh may generate modules
    variables: frozenset[str] = frozenset()  # variables that the mesh may set, and that are not set here


def normalise(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()


def join_names(names: Iterable[str], limit: int = NAMES_MAX) -> str:
    ordered = sorted(names)
    return ", ".join(ordered[:limit]) + (f" and {len(ordered) - limit} more" if ordered[limit:] else "")


def by_options(option: Any, python: str | None) -> str | None:
    """Finds an option that only detect mode supports. `python` is the local version of CPython, such as "3.12", or None
    on another implementation."""
    given = {"--mesh-mode=detect": option.mesh_mode == "detect", "--noconftest": option.noconftest,
             "--mesh-extra": option.mesh_extra, "--mesh-group": option.mesh_group,
             "--mesh-with": option.mesh_with, "--mesh-lenient": option.mesh_lenient,
             f"--mesh-python={option.mesh_python}": option.mesh_python and option.mesh_python != python}
    return next((f"{name} is given" for name, is_given in given.items() if is_given), None)


def by_runner(installed: frozenset[str], absent: Sequence[str]) -> str | None:
    """A bare CI runner leaves the installation to the mesh, even if its tests can be collected."""
    return f"this CI runner has only pytest, and lacks {join_names(absent)}" \
        if absent and installed <= BARE_PACKAGES else None


def by_failure(failure: Failure, additions: Additions) -> str | None:
    """Finds out whether an addition of detect mode could cure an error of the local collection."""
    top = failure.module.partition(".")[0]
    if top and not failure.is_found and (additions.absent or top in additions.modules
                                         or normalise(top) in additions.lists):
        return f"{failure.module} cannot be imported here, so plain pytest fails; the mesh sets the project up itself"
    if top and additions.builds and (top in additions.modules or not failure.is_found):
        return f"{failure.module} cannot be imported here, where the project is not built"
    if additions.absent and LACKS_PLUGIN.search(failure.text):
        return f"a marker or setting is unknown here without {join_names(additions.absent)}"
    words = re.findall(r"\w+", failure.text) + failure.text.upper().splitlines()  # pydantic has a line for each field
    if "None" in failure.text:
        words += READ_WITHOUT_DEFAULT.findall(failure.source)
    return next((f"{word} is not set here" for word in words if word in additions.variables), None)
