"""Seeds with workers, and the cost of many workers."""

import os
import re
import sys

import pytest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from simulator import FULL, fast, run, seeds

pytestmark = pytest.mark.ci


def test_what_must_hold_holds_with_workers() -> None:
    count = 1200 if FULL else 12
    assert seeds("--workers", 3, "--count", count)[0] == count


def scale(workers: int) -> tuple[int, float]:
    """(per cent of linear throughput, KB for each module)"""
    code, output = run("--workers", workers, "--class", program=os.path.join(os.path.dirname(fast()), "mesh-scale"))
    found = re.search(r"linear (\d+)% KB/module (\S+)", output)
    assert code == 0 and found, output
    return int(found[1]), float(found[2])


def test_more_workers_cost_little_more_traffic_for_each_module() -> None:
    (_, small), (linear, large) = scale(4), scale(64)
    assert linear >= 80 and large <= 1.5 * small
