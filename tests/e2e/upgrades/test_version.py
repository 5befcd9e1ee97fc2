"""A version stands for one data format and one protocol."""

import re
import subprocess
from pathlib import Path

import pytest
from node import PROGRAM, ROOT

pytestmark = [pytest.mark.quick, pytest.mark.harmless]


def test_format_and_protocol_are_those_recorded_for_the_version() -> None:
    """The record is the table on the page on upgrading. The row of a released version never changes."""
    printed = subprocess.check_output([PROGRAM, "--version"], text=True)
    found = re.fullmatch(r"testmesh (\S+)\ndata format (\d+)\nprotocol (\d+ to \d+)\n(?:commit \S+\n)?", printed)
    assert found, printed
    page = Path(ROOT, "docs", "operators", "upgrading.md").read_text()
    assert re.findall(rf"^\| ({re.escape(found[1])})[^|]* \| (\d+) \| ([^|]+) \|", page, re.M) == [found.groups()]
