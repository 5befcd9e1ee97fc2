"""The plugin does not trust serialised reports."""

from __future__ import annotations

import json
import random
import re
import sys
from pathlib import Path
from typing import Any

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "python"))

from testmesh.plugin.mirror import serial
from testmesh.plugin.mirror.restore import restore

pytestmark = pytest.mark.harmless


def line(**fields: Any) -> str:
    return json.dumps(["call", 0.5, 1, 2, serial.encode(fields, str)]) + "\n"


def test_builtin_values_survive_and_are_masked() -> None:
    value = {"a": [None, True, 1.5, 1 << 70, b"\xff"], "b": {(1, 2): {frozenset("x")}}, "c": {"$tuple": 1}}
    assert serial.decode(json.loads(json.dumps(serial.encode(value, str))), str) == value
    masked = serial.encode({"1234": [1234, b"1234", Path("1234")]}, lambda text: text.replace("1234", "*"))
    assert serial.decode(masked, str) == {"*": ["*", b"*", "*"]}


def test_a_report_cannot_choose_its_test_or_hide_a_failure(request: pytest.FixtureRequest) -> None:
    text = line(nodeid="other", _id="other", node=1, toterminal=1)
    report, = restore(request.node, {"outcome": "passed", "reports": text}, str) or ()
    assert report.nodeid == request.node.nodeid and callable(report.toterminal) and not hasattr(report, "node")
    assert restore(request.node, {"outcome": "failed", "reports": text}, str) is None
    for damaged in ("", text[:-1], text + "null\n", line(outcome="skipped", longrepr=["a", 1, "b"]), line(when=1)):
        assert restore(request.node, {"outcome": "passed", "reports": damaged}, str) is None


def test_a_randomly_damaged_report_is_refused_or_can_be_shown(request: pytest.FixtureRequest) -> None:
    failure = pytest.TestReport.from_item_and_call(request.node, pytest.CallInfo.from_call(lambda: 1 / 0, "call"))
    whole = line(**{**failure._to_json(), "sections": [("Captured stdout", "a")], "user_properties": [("a", 1)]})
    values = list(re.finditer(r'"(?:[^"\\]|\\.)*"|null|[0-9.]+|\[\]', whole))
    dice, accepted = random.Random(1), 0
    for _ in range(1000):
        old, new = dice.choice(values), dice.choice(["null", "-1", "NaN", "[]", "{}", '"x"', '{"$set":1}', "[" * 2000])
        text = whole[:old.start()] + new + whole[old.end():]
        for report in (restore(request.node, {"outcome": "failed", "reports": text}, str) or [])[:1]:
            accepted += 1
            assert report.failed and report.duration < 1 and isinstance(report.longreprtext + report.capstdout, str)
    assert 0 < accepted < 1000
