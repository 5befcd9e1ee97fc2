"""Looks for a Python on which fewer of a project's packages must be built, or cannot be installed at all.

    python -I -S fit.py VERSIONS TEMP COMMAND…

VERSIONS are separated by spaces, in the order of preference. COMMAND is uv's resolver for the project's lists. For each
Python, it is run with wheels only, and each package that it names is left out until the rest resolves. A package that
has no wheels at all counts for every Python, and so decides nothing.

If the first version with the fewest such packages is not the first of all, it is printed with the reason, as
ENV_OTHER_PYTHON in env.h has it. The resolver's errors go to standard error, where the node looks for those of the
index.

The only time limit is that of the whole installation. An early answer would let a node's load choose the Python.
"""
import os
import re
import subprocess
import sys
from typing import List, NamedTuple, Optional, Sequence

UNSOLVED = "No solution found"
MISFIT = re.compile(r"(?:Wheels are required for|only found wheels for|Wheels are available for) `([\w.-]+)`"
                    r"|\(e\.g\., ([\w.-]+)\S*(?: \S+)* only supports|([\w.-]+)[=<>]\S+ (?:depends on|requires) Python")
ABSENT = re.compile(r"([\w.-]+) was not found in the|there is no version of ([\w.-]+)")


class Misfits(NamedTuple):
    names: List[str]
    is_solved: bool  # Otherwise the rest has a conflict, which may hide more of them.

    @property
    def size(self) -> int:
        return len(self.names) + (not self.is_solved)


def find_name(pattern: "re.Pattern[str]", error: str, dropped: Sequence[str]) -> Optional[str]:
    """Prefers a package that is required in one version. Others may be named only because the resolver has tried their
    earliest releases."""
    names = [name for name in map("".join, pattern.findall(error)) if name not in dropped]
    return min(names, key=lambda name: "you require %s==" % name not in error, default=None)


def count(command: List[str], temp: str, version: str, enough: int) -> Misfits:
    """Stops at `enough` packages."""
    path = os.path.join(temp, "misfits.txt")
    names: List[str] = []
    dropped: List[str] = []
    while len(names) < enough:
        with open(path, "w", encoding="utf-8") as file:
            file.writelines("%s ; sys_platform == 'none'\n" % name for name in dropped)
        done = subprocess.run([*command, "--only-binary=:all:", "--python-version", version, "--override", path],
                              stdin=subprocess.DEVNULL, capture_output=True, check=False)
        sys.stderr.buffer.write(done.stderr)
        error = " ".join(done.stderr.decode("utf-8", "replace").split())
        misfit = find_name(MISFIT, error, dropped)
        name = misfit or find_name(ABSENT, error, dropped)
        if done.returncode == 0 or UNSOLVED not in error or not name:
            return Misfits(names, done.returncode == 0)
        dropped.append(name)
        names += [misfit] if misfit else []
    return Misfits(names, True)


def choose(command: List[str], temp: str, versions: List[str]) -> str:
    answer = ""
    best = first = count(command, temp, versions[0], sys.maxsize)
    for version in versions[1:]:
        found = count(command, temp, version, best.size) if best.names else best
        gained = [name for name in first.names if name not in found.names]
        if found.size < best.size and gained:
            best, answer = found, "%s the required %s of %s %s no wheel that fits %s" % (
                version, "versions" if gained[1:] else "version", ", ".join(gained[:5]),
                "have" if gained[1:] else "has", versions[0].rpartition(".")[0])
    return answer


if __name__ == "__main__":
    sys.stdout.write(choose(sys.argv[3:], sys.argv[2], sys.argv[1].split()))
