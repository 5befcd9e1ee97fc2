"""All nodes agree on the attempts, adjustments and marks of an assignment after a partition."""

import os
import sys

import pytest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from simulator import FULL, seeds

pytestmark = pytest.mark.ci


@pytest.mark.parametrize("workers", [0, 3])  # they reach both sides, so no node is declared dead
def test_all_nodes_agree(workers: int) -> None:
    count = 100 if FULL else 4
    assert seeds("--scenario", "assignment", "--workers", workers, "--count", count)[0] == count
