"""Projects that a benchmark writes itself: a node evaluates them, and plain pytest runs in their folders.

Both sides have the same interpreter, the same pytest and a warm-up, and Python writes its byte code. The rival has no
sandbox and nothing to record.
"""
from __future__ import annotations

import concurrent.futures
import itertools
import os
import re
import statistics
import subprocess
import sys
import time
from typing import Callable, Dict, List, Mapping, Sequence, Tuple

import plain_venv

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(ROOT, "tests", "lib"))

import zips  # noqa: E402
from node import Node  # noqa: E402

Files = Mapping[str, str]  # the texts of one project by their paths
Projects = Mapping[str, Files]  # by name
Counts = Dict[str, Dict[str, int]]  # by project and outcome
Side = Callable[[], Tuple[float, Counts]]  # runs everything once; gives seconds and outcomes

# Where a file does not import, the tests of the others run nevertheless.
PYTEST = ["-m", "pytest", "-q", "--continue-on-collection-errors"]
SUMMARY = re.compile(r"(\d+) (passed|failed|error)s?\b")
LIMIT_S = 900
WARM_UP_PROJECTS = 6


def evaluate(node: Node, data: bytes, tests: Files | None = None,
             solution: Files | None = None) -> tuple[float, Counts]:
    """From the first byte of an upload to the last result."""
    fields = [(name, f"{name}.zip", "application/zip", zips.of_files(files))
              for name, files in (("tests", tests), ("solution", solution)) if files]
    started = time.perf_counter()
    evaluation = node.submit(data, fields=fields)
    while node.get_json(f"/evaluation/{evaluation}?wait=30")["status"] != "done":
        assert time.perf_counter() - started < LIMIT_S, node.tail()
    seconds = time.perf_counter() - started
    counts: Counts = {}
    for test in node.tests(evaluation, detail=0):
        found = counts.setdefault(test["project"], {})
        found[test["outcome"]] = found.get(test["outcome"], 0) + 1
    return seconds, counts


def run_pytest(python: str, folder: str) -> dict[str, int]:
    """One `python -m pytest` in a project's folder; how often each outcome came."""
    done = subprocess.run([python, *PYTEST], cwd=folder, env=plain_venv.environment(), stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    summary = done.stdout.rstrip().rsplit("\n", 1)[-1]
    return {outcome: int(count) for count, outcome in SUMMARY.findall(summary)}


def run_plain(python: str, folder: str, names: list[str], width: int) -> tuple[float, Counts]:
    """pytest in the folder of each project, `width` of them at a time."""
    started = time.perf_counter()
    with concurrent.futures.ThreadPoolExecutor(width) as pool:
        found = list(pool.map(lambda name: run_pytest(python, os.path.join(folder, name)), names))
    return time.perf_counter() - started, dict(zip(names, found))


def write(folder: str, projects: Mapping[str, Files]) -> None:
    for name, files in projects.items():
        for path, text in files.items():
            place = os.path.join(folder, name, path)
            os.makedirs(os.path.dirname(place), exist_ok=True)
            with open(place, "w", encoding="utf-8") as file:
                file.write(text)


def measure(sides: Mapping[str, Side], rounds: int) -> dict[str, float]:
    """The median seconds of each side, which take turns after a warm-up; their outcomes must be equal."""
    times: dict[str, list[float]] = {name: [] for name in sides}
    for number in range(rounds + 1):
        first: Counts | None = None
        for name, side in sides.items():
            seconds, counts = side()
            print(f"{f'round {number}' if number else 'warm-up'}: {name} {seconds:.2f} s", flush=True)
            if number:
                times[name].append(seconds)
            first = first or counts
            wrong = [f"  {project}: {first.get(project)}, {name} {counts.get(project)}"
                     for project in sorted({*first, *counts}) if first.get(project) != counts.get(project)]
            if wrong:
                raise SystemExit("\n".join(["not the same outcomes:", *wrong]))
    return {name: statistics.median(values) for name, values in times.items()}


def pin(projects: Projects, packages: Sequence[str]) -> Projects:
    requirements = "\n".join([plain_venv.PYTEST, *packages, ""])
    return {name: {"requirements.txt": requirements, **files} for name, files in projects.items()}


def pack(projects: Projects) -> bytes:
    return zips.of_files({f"{name}/{path}": text for name, files in projects.items() for path, text in files.items()})


def make_classes(project_of: Callable[[int], Files], count: int, rounds: int) -> list[Projects]:
    """A small class for the warm-up, and one of `count` projects for each round. No number occurs twice."""
    numbers = itertools.count()
    return [{f"s{number:03}": project_of(number) for number in itertools.islice(numbers, size)}
            for size in [min(count, WARM_UP_PROJECTS)] + [count] * rounds]


def compare(classes: Sequence[Projects], width: int, options: List[str],
            tests: Files | None = None, packages: Sequence[str] = ()) -> float:
    """The time of a node with `options` over that of plain pytest, `width` projects at a time. `classes` has the
    projects of the warm-up and of each round; both sides keep their caches of a project that occurs again. `tests` are
    those of an instructor."""
    pinned = [pin(projects, packages) for projects in classes]
    uploads, names = map(pack, pinned), map(sorted, pinned)
    with plain_venv.made(packages) as (folder, python):
        os.chmod(folder, 0o755)
        write(f"{folder}/plain", {name: {**files, **(tests or {})} for each in pinned for name, files in each.items()})
        # The interpreter itself: a version manager's script would cost each start some 30 ms.
        with Node(f"{folder}/node", "--python", sys.executable, *options) as node:
            best = measure({"node": lambda: evaluate(node, next(uploads), tests),
                            "pytest": lambda: run_plain(python, f"{folder}/plain", next(names), width)},
                           len(classes) - 1)
    return best["node"] / best["pytest"]
