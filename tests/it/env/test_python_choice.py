"""The choice of a Python by its wheels (runner/env/fit.py) is the same on a slow node as on a fast one."""
from __future__ import annotations

import itertools
import runpy
import time
from pathlib import Path

import pytest

pytestmark = pytest.mark.harmless

FIT = Path(__file__).parents[3] / "runner/env/fit.py"
# Its arguments are: --only-binary=:all: --python-version VERSION --override FILE
RESOLVER = """[ "$3" = 3.8.1 ] || grep -q oldlib "$5" && exit
echo 'No solution found. Wheels are required for `oldlib`' >&2
exit 1"""


def test_the_last_python_is_found_however_long_it_takes(tmp_path: Path) -> None:
    choose = runpy.run_path(str(FIT))["choose"]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(time, "monotonic", itertools.count(step=3600).__next__)
        answer = choose(["sh", "-c", RESOLVER, "uv"], str(tmp_path), ["3.11.1", "3.14.1", "3.8.1"])
    assert answer == "3.8.1 the required version of oldlib has no wheel that fits 3.11"
