"""The projects that the clients send. The mark of each is known in advance. Its other tests fail or end in an error at
random, so that two runs of a class hardly ever have the same outcomes."""

from __future__ import annotations

import zips

TESTS = 20  # each is worth one point of the mark
MARK_MAX = 10

FIXTURE = """import pytest, work
@pytest.fixture
def luck(request):
    if int(request.node.name[5:]) >= work.PASSES + work.FAILS:
        pytest.fail('no luck', pytrace=False)
"""
TEST = "def test_{0}(luck):\n    if work.PASSES <= {0}:\n        pytest.fail('wrong', pytrace=False)\n"
MODULE = FIXTURE + "".join(map(TEST.format, range(TESTS)))
TESTS_FIELD = ("tests", "tests.zip", None, zips.of_files({"test_work.py": MODULE}))


def mark_of(number: int) -> int:
    return 2 + number % (MARK_MAX - 1)


def source(mark: int, seconds: int, label: object) -> str:
    """Returns a work.py whose import takes so many seconds."""
    return (
        f"import os, time\ntime.sleep({seconds})\n"
        f"PASSES, FAILS = {mark}, os.urandom(1)[0] % {TESTS - mark + 1}  # {label}\n"
    )
