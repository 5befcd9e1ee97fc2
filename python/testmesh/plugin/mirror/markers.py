"""Works out how the packages of a macOS or Windows machine must change for Linux, on which the nodes run. No I/O.

It evaluates the environment markers of all dependencies for both systems, and compares the two dependency graphs.
"""

from __future__ import annotations

import functools
import re
from typing import Callable, Mapping, NamedTuple

from packaging.markers import Marker

from testmesh.plugin.mode import normalise

# Markers are evaluated for x86-64, whatever the architecture of the nodes.
LINUX = {"os_name": "posix", "sys_platform": "linux", "platform_system": "Linux", "platform_machine": "x86_64",
         "platform_release": "6.0", "platform_version": ""}
REQUIREMENT = re.compile(r"\s*([\w.-]+)\s*(?:\[(.*?)\])?([^;]*);?(.*)")  # packaging's parser is too slow for thousands


class Dependency(NamedTuple):
    parent: str
    name: str
    line: str  # the requirement without its marker


class Difference(NamedTuple):
    added: list[str]  # requirements that only Linux has
    dropped: list[str]  # names of installed packages that Linux does not need


def find_dependencies(requires: Mapping[str, list[str]], system: dict[str, str]) -> set[Dependency]:
    """The requirements that hold on a system, with those of each extra that a package asks for."""

    @functools.lru_cache(maxsize=None)
    def holds(marker: str, extra: str) -> bool:
        try:
            return not marker or Marker(marker).evaluate({**system, "extra": extra})
        except ValueError:  # an invalid marker counts on neither system
            return False

    needs = set()
    wanted = [(name, "") for name in requires]
    for parent, extra in wanted:  # requested extras are appended during the loop
        for found in filter(None, map(REQUIREMENT.match, requires.get(parent, ()))):
            name, extras = normalise(found[1]), re.findall(r"[\w.-]+", found[2] or "")
            if holds(found[4].strip(), extra):
                line = name + (f"[{','.join(extras)}]" if extras else "") + re.sub(r"[\s()]", "", found[3])
                needs.add(Dependency(parent, name, line))
                wanted += [(name, each) for each in extras if (name, each) not in wanted]
    return needs


def compare_with_linux(requires: Mapping[str, list[str]], system: dict[str, str],
                       is_pure: Callable[[str], bool]) -> Difference:
    """`requires` has the Requires-Dist lines of each installed package. `system` overrides the marker variables of this
    machine. A package is dropped if only requirements for the caller's system lead to it, and if it is or needs
    compiled code that Linux may lack. Any other stays, because the project may import it too."""
    here, on_linux = find_dependencies(requires, system), find_dependencies(requires, LINUX)
    doubtful = close_over({need.name for need in here - on_linux}, here)
    kept = close_over(set(requires) - doubtful, on_linux)
    for name in set(requires) - kept:
        needed = close_over({name}, on_linux).intersection(requires) - kept
        if all(map(is_pure, needed)):
            kept |= needed
    known = set(requires) | {need.name for need in here}  # a package that is missing here stays missing
    added = {need.line for need in on_linux if need.parent in kept and need.name not in known and "@" not in need.line}
    return Difference(sorted(added), sorted(set(requires) - kept))


def close_over(names: set[str], needs: set[Dependency]) -> set[str]:
    """Returns these packages with all that they need, directly or not."""
    more = {need.name for need in needs if need.parent in names} - names
    return close_over(names | more, needs) if more else names
