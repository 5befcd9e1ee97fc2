"""Turns the serialised reports of a test on the mesh (serial.py) back into pytest's objects, for playback.py.

The data comes from the process that ran the tests, so it is not trusted. It is checked for its form, and against the
node's own record of the outcome.
"""

from __future__ import annotations

import copy
import json
import math
from typing import Any, Callable

import pytest

from testmesh.plugin.early_failures import is_failure
from testmesh.plugin.mirror import serial
from testmesh.plugin.reports import PHASES, Text
from testmesh.plugin.verdict import Record

# A field must not hide a method, replace the id, or pose as a worker of pytest-xdist.
RESERVED = frozenset((*dir(pytest.TestReport), *serial.ITEM_FIELDS, serial.MISSED, "_id", "node", "self"))
SUBTEST = "_subtest.context"


def is_well_formed(report: Any) -> bool:
    """Whether pytest's own plugins can show the report. A malformed one may also raise."""
    longrepr, crash = report.longrepr, getattr(report.longrepr, "reprcrash", None)
    texts = [report.outcome, report.head_line, getattr(report, "wasxfail", ""), crash.message if crash else "",
             str(longrepr), *(part for title, text in report.sections for part in (title, text))]
    is_location = isinstance(longrepr, tuple) and list(map(type, longrepr)) in ([str, int, str], [str, type(None), str])
    if report.skipped and not hasattr(report, "wasxfail") and not is_location:
        return False
    return (isinstance(report, pytest.TestReport) and report.when in PHASES
            and all(map(math.isfinite, (report.duration, report.start, report.stop)))  # type: ignore[attr-defined]
            and all(isinstance(text, str) for text in texts) and all(len(pair) == 2 for pair in report.user_properties))


def restore_one(item: pytest.Item, keywords: list[str], line: str, localise: Callable[[str], str]) -> Any:
    *row, fields = json.loads(line)
    data = {**serial.DEFAULTS, **dict(zip(serial.COLUMNS, row))}
    if fields:
        data.update((key, value) for key, value in serial.decode(fields, localise).items() if key not in RESERVED)
    data.update(nodeid=item.nodeid, location=item.location,
                keywords=dict.fromkeys([*map(str, data.pop(serial.NEW_KEYWORDS, ())), *keywords], 1))
    is_text = data.pop(serial.IS_TEXT, False)
    report = item.config.hook.pytest_report_from_serializable(config=item.config, data=data)
    if is_text:
        report.longrepr = Text(report.longrepr)
    if SUBTEST in data:  # pytest has applied repr() to the values a second time
        object.__setattr__(report.context, "kwargs", data[SUBTEST]["kwargs"])
    return report


def make_teardown_report(first: Any) -> Any:
    """Makes a passed teardown for a failed test. Under -x the real one may not arrive, and pytest-html shows a test
    only after its teardown."""
    report = copy.copy(first)
    vars(report).update(when="teardown", outcome="passed", longrepr=None, duration=0.0)
    vars(report).pop("wasxfail", None)
    return report


def restore(item: pytest.Item, record: Record, localise: Callable[[str], str]) -> list[Any] | None:
    """Returns the reports of a test, or None if they are missing, damaged, or contradict the node's `record`.
    `localise` replaces the mesh's paths in a text with local ones."""
    keywords = list(item.keywords)
    try:
        *lines, rest = record["reports"].split("\n")
        reports = [restore_one(item, keywords, line, localise) for line in lines]
        if rest or not reports or not all(map(is_well_formed, reports)):
            return None
    except Exception:  # pytest and the hooks of plugins may raise anything
        return None
    if any(report.failed for report in reports) != is_failure(record):
        return None
    message = localise(record.get("message", ""))
    crash = next((getattr(report.longrepr, "reprcrash", None) for report in reports if report.failed), None)
    if crash and message.startswith(crash.message):  # the harness appends the cause, such as a limit of the sandbox
        crash.message = message
    if is_failure(record) and all(report.when != "teardown" for report in reports):
        reports.append(make_teardown_report(reports[0]))
    return reports
