"""Ten uploads of five small real projects to a node of two slots, against plain pytest, two projects at a time.

One of them is semver, whose doctests pass only behind its other tests: a session that lacks those must not cost more
than one run of the suite. The node has the environments; the first measured upload is its second one.
"""
from __future__ import annotations

import argparse
import statistics
import sys

import rivals
import warm_xdist
from node import Node
from rivals import corpus, fetch

ABOUT = "ten uploads of semver and four small projects on 2 slots / plain pytest, two projects at a time"
GOAL = 0.9
GOAL_OF_WORST = 1.2

OTHERS = ["iniconfig", "pluggy", "toolz", "python-slugify"]
SEMVER = {
    "name": "semver",
    "version": "3.0.4",
    "file": "semver-3.0.4.tar.gz",
    "sha256": "afc7d8c584a5ed0a11033af086e8af226a9c0b206f313e0301f8dd7b6b589602",
    "requirements": ["coverage==7.2.7", "iniconfig==2.0.0", "packaging==24.0", "pluggy==1.2.0", "pytest==7.4.4",
                     "pytest-cov==4.1.0"],
    "shows": "doctests that need the namespace which a fixture of earlier files fills",
}


def fetch_projects() -> list[corpus.Project]:
    semver = corpus.Project(SEMVER)
    fetch.download([semver])
    fetch.unpack(semver)
    return [semver, *rivals.corpus_projects(OTHERS)]


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run again", description=__doc__)
    parser.add_argument("--uploads", type=int, default=10)
    parser.add_argument("--python", default=sys.executable)
    options = parser.parse_args(arguments)
    projects = fetch_projects()
    ours, theirs = [], []
    with rivals.Scratch() as folder, Node(f"{folder}/node", "--python", options.python, "--slots", "2") as node:
        plain = [rivals.Rival(project, options.python, f"{folder}/plain") for project in projects]
        data = rivals.zip_of(projects, folder)
        for number in range(options.uploads + 1):
            seconds, counts = warm_xdist.evaluate(node, data)
            plain_seconds, plain_counts = rivals.two_at_a_time(plain, [])
            rivals.check_equal(counts, plain_counts, "plain pytest")
            label = f"upload {number}" if number else "warm-up"
            print(f"{label}: node {seconds:.2f} s, plain {plain_seconds:.2f} s", flush=True)
            if number:
                ours.append(seconds)
                theirs.append(plain_seconds)
    usual = statistics.median(theirs)
    return {"median": (statistics.median(ours) / usual, GOAL), "worst": (max(ours) / usual, GOAL_OF_WORST)}
