"""A version stands for one data format, and for a protocol that no other release has."""

import re
import subprocess
from pathlib import Path

import pytest
from node import PROGRAM, ROOT

pytestmark = [pytest.mark.quick, pytest.mark.harmless]


def test_format_and_protocol_are_those_recorded_for_the_version() -> None:
    """The record is the table on the page on upgrading. The row of a released version never changes."""
    printed = subprocess.check_output([PROGRAM, "--version"], text=True)
    found = re.fullmatch(r"testmesh (\S+)\ndata format (\d+)\nprotocol (\d+)\n(?:commit \S+\n)?", printed)
    assert found, printed
    page = Path(ROOT, "docs", "operators", "upgrading.md").read_text()
    assert re.findall(rf"^\| ({re.escape(found[1])})[^|]* \| (\d+) \| ([^|]+) \|", page, re.M) == [found.groups()]
    others = re.findall(rf"^\| (?!{re.escape(found[1])} )\d[^|]* \| \d+ \| (?:\d+ to )?(\d+) \|", page, re.M)
    assert int(found[3]) > max(map(int, others)), "raise WIRE_VERSION, so that other releases are refused"
