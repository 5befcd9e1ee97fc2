"""Runs uv so that it chooses the package versions of a past date. Builds of environments use it as their resolver.

    python -I -S dated.py DATE LISTS TEMP COMMAND…

COMMAND resolves requirements.txt and constraints.txt of the folder LISTS. It runs with --exclude-newer, and is repeated
with relaxed limits for as long as a limit causes its failure. The output and the exit code are those of the last run.
The exit code is UNABLE if uv or the index does not support dates."""
import os
import re
import subprocess
import sys
import time
from typing import Dict, List, Set

UNABLE = 99  # BUILD_EXIT_NO_DATES in build_inner.h
# The oldest pytest that the harness supports (describe_reader.py), and the earliest dates for it and its dependencies.
PYTEST_CONSTRAINT = "pytest>=6.2.5\n"
EARLIEST = {"pytest": "2021-08-31", "py": "2021-11-05", "pluggy": "2019-11-22", "attrs": "2019-10-16",
            "iniconfig": "2020-10-17", "toml": "2018-10-05", "packaging": "2019-01-21", "pyparsing": "2019-04-08",
            "six": "2018-12-11"}
UNDATED: Set[str] = set()
if sys.version_info >= (3, 12):  # Before 7.3.2, pytest uses names of `ast` that warn here, and are gone in 3.14.
    EARLIEST.update(pytest="2023-06-11", six="2021-05-06")
    # A coverage that is older than its Python miscounts lines, and an old pytest-cov cannot use a new coverage.
    EARLIEST["pytest-cov"] = EARLIEST["pytest"]
    UNDATED.add("coverage")
BUILD_TOOLS = {"setuptools", "wheel", "pip", "setuptools-scm", "cython", "flit-core", "poetry-core", "hatchling"}

# A pin with a marker may not apply, so its package keeps the date until that fails.
PIN = re.compile(r"(?m)^([a-z0-9-]+)(?:\[[^\]]*\])?(?:\S*,)?===?[^\s,*]+(?![^\s,]|.*;)")
FILTERED = re.compile(r"(?m)^hint: `([a-z0-9-]+)` was filtered by `exclude-newer(.*)")
NO_WHEEL = re.compile(r"(?m)^hint: Wheels are required for `([a-z0-9-]+)`")
PUBLISHED = re.compile(r"published at (\d{4}-\d\d-\d\d)")
UNKNOWN_OPTION = re.compile(r"error: (unexpected argument|invalid value).*--exclude-newer")
BUILD_FAILED = re.compile(r"Failed to (download and )?build")
SCRIPT_OUTPUT = re.compile(r"\[std(?:out|err)\]")  # A package's build script may print anything after this.
NOT_IN_INDEX = re.compile(r"was not found in the package registry|there is no version of")


class DatesUnsupported(Exception):
    """The text says why no date can be applied."""


class Limits:
    """The date that applies to each package."""

    def __init__(self, date: str, lists: str, has_links: bool) -> None:
        self.date = date
        self.later: Dict[str, str] = {name: day for name, day in EARLIEST.items() if day > date}
        self.year = int(date[:4])  # Packages without a fitting release by `date` may be as new as the end of this year.
        self.exempt: Set[str] = UNDATED.union(PIN.findall(lists))
        self.hides_links = has_links  # uv takes the files of --find-links whatever their age.

    def options(self) -> List[str]:
        limits = {**{name: end_of_day(day) for name, day in self.later.items()}, **dict.fromkeys(self.exempt, "false")}
        return ["--exclude-newer=" + end_of_day(self.date)] + [
            "--exclude-newer-package=%s=%s" % pair for pair in sorted(limits.items())]

    def relax(self, output: str) -> bool:
        """Lifts a limit that may have caused the failure with this output. Returns False if there is none."""
        if UNKNOWN_OPTION.match(output):
            raise DatesUnsupported("the node's uv is too old")
        if BUILD_FAILED.search(output) and self.exempt_build_tools():
            return True
        output = SCRIPT_OUTPUT.split(output)[0]
        if self.postpone(output):
            return True
        if self.hides_links and NOT_IN_INDEX.search(output):
            self.hides_links = False
            return True
        return False

    def exempt_build_tools(self) -> bool:
        """uv has one limit for builds and for tests, and old code needs the pkg_resources of an old setuptools. So
        these tools keep the date until a build fails."""
        is_new = not BUILD_TOOLS <= self.exempt
        self.exempt |= BUILD_TOOLS
        return is_new

    def postpone(self, output: str) -> bool:
        """Moves the limit of packages that have no usable release yet, and returns whether there were any. It moves by
        whole years: an early release fits the other packages best, and the choice stays the same in future."""
        late = {}
        for name, hint in FILTERED.findall(output):
            published, limit = PUBLISHED.search(hint), self.later.get(name, self.date)
            if not published:
                raise DatesUnsupported("the package index does not say when the files of %s were uploaded" % name)
            if published.group(1) > limit:
                late[name] = limit
        # These packages failed to build, and may have got wheels at a later date.
        for name in set(NO_WHEEL.findall(output)) - self.exempt:
            limit = self.later.get(name, self.date)
            if limit < time.strftime("%Y-%m-%d"):
                late[name] = limit
        while late and min(late.values()) >= "%d-12-31" % self.year:
            self.year += 1
        self.later.update({name: max(limit, "%d-12-31" % self.year) for name, limit in late.items()})
        return bool(late)


def end_of_day(day: str) -> str:
    return day + "T23:59:59Z"


def read_file(folder: str, name: str) -> str:
    with open(os.path.join(folder, name), encoding="utf-8") as file:
        return file.read()


def run_resolver(command: List[str], limits: Limits) -> "subprocess.CompletedProcess[bytes]":
    while True:
        env = {name: value for name, value in os.environ.items() if name != "UV_FIND_LINKS" or not limits.hides_links}
        done = subprocess.run(command + limits.options(), env=env, capture_output=True, check=False)
        if done.returncode == 0 or not limits.relax(done.stderr.decode("utf-8", "replace")):
            return done


def main(date: str, lists: str, temp: str, *command: str) -> int:
    least = os.path.join(temp, "least.txt")
    with open(least, "w", encoding="utf-8") as file:
        file.write(PYTEST_CONSTRAINT)
    limits = Limits(date, read_file(lists, "requirements.txt") + read_file(lists, "constraints.txt"),
                    "UV_FIND_LINKS" in os.environ)
    try:
        done = run_resolver([*command, "-c", least], limits)
    except DatesUnsupported as error:
        sys.stderr.write("packages as of %s cannot be chosen: %s" % (date, error))
        return UNABLE
    sys.stdout.buffer.write(done.stdout)
    sys.stderr.buffer.write(done.stderr)
    return done.returncode if done.returncode >= 0 else 128 - done.returncode


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
