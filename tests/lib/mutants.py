"""One-line faults of the product, each with the seed of a generated test that catches it. CI runs these seeds.

tests/it/tools/test_mutants.py is the gate: it builds each fault and expects its seed to fail.
"""
from __future__ import annotations

from typing import NamedTuple

UPLOADS = "tests/e2e/running/test_differential_uploads.py::test_an_upload_is_judged_as_promised"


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
           UPLOADS, 47, "if upload.is_strict else caveats"),
    Mutant("collects-outside-the-paths", "runner/harness/chosen.py",
           "None if self.includes(place) or (self.keeps_folders and os.path.isdir(place)) else True", "None",
           UPLOADS, 116, "assert sent.returncode != 5"),
    Mutant("first-slice-lost", "runner/harness/slices.py",
           "if start <= own_slice < end", "if start < own_slice < end",
           UPLOADS, 81, 'if "::" in test} <= set(found)'),
    Mutant("error-outside-the-tests-lost", "runner/job/session.c",
           "if (!member->fault_ending && ending->fault", "if (member->fault_ending && ending->fault",
           UPLOADS, 135, "assert (sent.returncode == 0) == is_green"),
    Mutant("dist-no-ignored", "node/eval/project.c",
           "fits && (is_asked || own->is_undivided)", "fits && own->is_undivided",
           UPLOADS, 141, "assert found == expected"),
]


def seeds_of(test: str) -> list[int]:
    return sorted({mutant.seed for mutant in MUTANTS if mutant.test == test})
