"""Installs the same wheels that the caller of `pytest --mesh` has, and compares them before their code can run.

    python -E -S IN/mirror.py TEMP ROOT COMMAND…

The folder IN has requirements.txt, constraints.txt, index-errors.txt (phrases that show a failure of the index), and
mirror.json: {"wheels": {name: [tags, digest]}, "sent": [name]}. A requirement that is not among these wheels was added
for Linux. Only such requirements get their dependencies installed, except for packages that the caller has sent.
COMMAND installs wheels into the environment ROOT, from the list TEMP/requirements.txt.

The result of compare.py goes to ROOT/.compared, or to standard output with the exit code DIFFERS. After any other
failure the exit code is 1, and blame.c finds the cause in the installer's output on standard error.

An installer starts the environment's Python, which runs .pth files. So all runs but the last one are dry runs."""
from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Callable

from compare import Wheel, compare, normalise

DIFFERS = 98  # the exit code that build_inner.h calls BUILD_EXIT_DIFFERS
INPUTS = Path(__file__).parent
# uv and pip print these phrases if the index has responded, but has no fitting wheel.
NO_WHEEL = re.compile("No solution found|No matching distribution|ResolutionImpossible|requires a different Python")
# The log names requests that succeeded on a retry, which blame.c would take for an outage.
UV_LOG = re.compile(r"(?m)^DEBUG .*\n(  Caused by: .*\n)*")


def package_name(line: str) -> str:
    return normalise(re.split(r"[^\w.-]", line)[0])


def read_lines(name: str) -> list[str]:
    return (INPUTS / name).read_text("utf-8").splitlines()


def find_missing(lines: list[str], can_install: Callable[[list[str]], bool]) -> list[str]:
    """Bisects the list, because an installer names only the first line that fails."""
    if not lines or can_install(lines):
        return []
    half = len(lines) // 2
    return find_missing(lines[:half], can_install) + find_missing(lines[half:], can_install) if half else lines


def read_chosen(output: str) -> list[str]:
    """The pins in the output of a dry run."""
    pip_packages = " ".join(re.findall(r"(?m)^Would install (?!\d+ package)(.*)", output)).split()
    return re.findall(r"(?m)^ \+ (\S+==\S+)", output) + ["==".join(word.rsplit("-", 1)) for word in pip_packages]


class Installer:
    def __init__(self, temp: Path, command: list[str], constraints: list[str]) -> None:
        self.temp = temp
        self.command = [*command, "-c", str(temp / "constraints.txt")]
        (temp / "constraints.txt").write_text("\n".join(constraints), "utf-8")

    def run(self, lines: list[str], *flags: str, may_lack: bool = False) -> str | None:
        """Returns the output; with `may_lack`, None if a wheel is missing. Any other failure ends the program."""
        (self.temp / "requirements.txt").write_text("\n".join(lines), "utf-8")
        done = subprocess.run([*self.command, *flags], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, encoding="utf-8", errors="replace", check=False)
        is_conclusive = done.returncode == 0 or may_lack and NO_WHEEL.search(done.stdout)
        if not is_conclusive or any(phrase in done.stdout for phrase in read_lines("index-errors.txt")):
            sys.exit(done.stdout)
        if done.returncode != 0 and len(lines) == 1:
            sys.stderr.write(UV_LOG.sub("", done.stdout))
        return done.stdout if done.returncode == 0 else None

    def find_missing(self, lines: list[str], *flags: str) -> list[str]:
        return find_missing(lines, lambda some: self.run(some, "--dry-run", *flags, may_lack=True) is not None)


def main(temp: Path, root: Path, command: list[str]) -> int:
    callers = json.loads((INPUTS / "mirror.json").read_bytes())
    wheels = {name: Wheel(*wheel) for name, wheel in callers["wheels"].items()}
    lines = read_lines("requirements.txt")
    pins = [line for line in lines if package_name(line) in wheels]
    added = [line for line in lines if package_name(line) not in wheels]
    installer = Installer(temp, command, (pins + read_lines("constraints.txt")) if added else [])
    missing = installer.find_missing(pins, "--no-deps") + installer.find_missing(added)
    chosen = [line for line in pins if line not in missing]
    if added and not missing:
        chosen += [pin for pin in read_chosen(installer.run(added, "--dry-run") or "")
                   if package_name(pin) not in {*wheels, *callers["sent"]}]
    if chosen:
        installer.run(chosen, "--no-deps")
    found = compare(wheels, set(map(package_name, missing)), root)
    if "reason" in found:
        json.dump(found, sys.stdout)
        return DIFFERS
    (root / ".compared").write_text(json.dumps(found), "utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3:]))
