"""One-line faults of the product, each with the seed of a generated test that catches it. CI runs these seeds.

tests/it/tools/test_mutants.py is the gate: it builds each fault and expects its seed to fail.
"""
from __future__ import annotations

from typing import NamedTuple

UPLOADS = "tests/e2e/running/test_differential_uploads.py::test_an_upload_is_judged_as_promised"
INSTALLS = "tests/e2e/projects/test_random_installs.py::test_marks_follow_the_model"


class Mutant(NamedTuple):
    name: str
    file: str
    old: str  # occurs once in the file
    new: str
    test: str  # its only parameter is the seed
    seed: int
    symptom: str  # part of the assertion or message with which the seed must fail


MUTANTS = [
    Mutant("name-clash-by-path", "runner/describe/describe_places.py",
           "os.path.splitext(os.path.basename(top))[0]", "os.path.splitext(top)[0]",
           UPLOADS, 26, "found == expected"),
    Mutant("collects-outside-the-paths", "runner/harness/chosen.py",
           "None if self.includes(place) or (self.keeps_folders and os.path.isdir(place)) else True", "None",
           UPLOADS, 116, "assert sent.returncode != 5"),
    Mutant("first-slice-lost", "runner/harness/slices.py",
           "if start <= own_slice < end", "if start < own_slice < end",
           UPLOADS, 81, "assert (sent.returncode == 0) == is_green"),
    Mutant("error-outside-the-tests-lost", "runner/job/session.c",
           "if (!member->fault_ending && ending->fault", "if (member->fault_ending && ending->fault",
           UPLOADS, 940, "assert (sent.returncode == 0) == is_green"),
    Mutant("dist-no-ignored", "node/eval/project.c",
           "fits && (is_asked || own->is_undivided)", "fits && own->is_undivided",
           UPLOADS, 280, "assert found == expected"),
    Mutant("no-second-node-after-a-failed-build", "node/prepare/stage_packages.c",
           "env->has_missing_from_index || env->has_failed_build", "env->has_missing_from_index",
           INSTALLS, 21, "wrong versions: s0a"),
    Mutant("lock-as-lower-bounds", "runner/describe/describe_locks.py",
           'join_marker("%s==%s"', 'join_marker("%s>=%s"',
           INSTALLS, 57, "wrong versions: s1a"),
    Mutant("outage-blamed-on-the-project", "runner/env/build.c",
           "fail(self, BLAME_CLUSTER, blame->reason)", "fail(self, BLAME_PROJECT, blame->reason)",
           INSTALLS, 364, "zero: s0a"),
    Mutant("deleted-version-not-replaced", "node/prepare/fallbacks.c",
           "report->failure != SETUP_LOST_PIN", "true",
           INSTALLS, 1133, "no mark without a fault: s0a"),
    Mutant("pip-prefers-nothing-after-a-deletion", "runner/env/prefer.py",
           "lines.remove(absent[1])", "return",
           INSTALLS, 194, "wrong versions: s1a"),
    Mutant("pip-builds-what-the-set-has-avoided", "runner/env/sift.py",
           "if not more or len(must_stay) == 1:", "if True:",
           INSTALLS, 226, "no mark without a fault"),
    Mutant("pin-counts-through-a-named-package", "runner/env/given_pins.c",
           "named, &needed", '"", &needed',
           INSTALLS, 25, "wrong versions: s0a"),
    Mutant("pin-counts-although-the-tests-import-it", "runner/env/given_pins.c",
           "uses->given_imports", '""',
           INSTALLS, 103, "wrong versions: s0a"),
    Mutant("pin-of-a-needed-package-ignored", "runner/env/given_pins.c",
           "buf_str(&needed)", "buf_str(&imported)",
           INSTALLS, 79, "wrong versions: s0c"),
]


def seeds_of(test: str) -> list[int]:
    return sorted({mutant.seed for mutant in MUTANTS if mutant.test == test})
