"""A short simulation with the objects of the release build, which cannot break rules on purpose."""

import os
import sys

import pytest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from simulator import as_released, seeds

pytestmark = [pytest.mark.quick, pytest.mark.harmless]


@pytest.mark.parametrize("workers", [0, 3])
def test_no_seed_violates_a_rule(workers: int) -> None:
    assert seeds("--workers", workers, "--count", 12, program=as_released())[0] == 12


def test_it_has_no_deliberate_bugs() -> None:
    with pytest.raises(AssertionError, match="this build cannot break rules"):
        seeds("--mutation", "no-quorum", program=as_released())
