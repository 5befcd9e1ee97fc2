"""Sends pytest's complete reports of each test to the node, for `pytest --mesh` in mirror mode.

The node passes them on unread, and the user's pytest gives them to its plugins. plugin/mirror/serial.py has the
format.
"""
from __future__ import annotations

import json
from typing import Any, Iterator

import pytest

from testmesh.plugin.mirror import serial

from . import records

LOST = "null\n"  # replaces a report that cannot be sent; the client then rebuilds all reports of that test

_dumps = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode  # a suite may replace json.dumps


class Reporter:
    """A pytest plugin. It passes each report on to `recorder`, the plugin that sends the outcomes to the node. The
    recorder must have a journal, whose mask() hides secrets."""

    def __init__(self, recorder: Any) -> None:
        self.recorder = recorder
        self.mask = recorder.ending.journal.mask
        self.lines: dict[int, list[str]] = {}  # serialised reports that are not sent yet, by the index of their test
        self.keywords: set[str] = set()  # the keywords that the running test had at its start

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Iterator[None]:
        self.keywords = set(item.keywords)
        yield
        self._send()  # a plugin's protocol may have no teardown

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_logreport(self, report: Any) -> Iterator[None]:
        """The client gets the report as the other hooks leave it, since they fail the parent of a failed subtest. The
        recorder gets it as it was before them, and gets it last, because a failure may stop the evaluation."""
        original = object.__new__(type(report))
        vars(original).update(vars(report))
        yield
        if original.nodeid == self.recorder.withdrawn:
            return
        index = self.recorder._index(original.nodeid, self.recorder.phase_of(original))
        self.lines.setdefault(index, []).append(self._serialise(report))
        if report.failed or report.when == "teardown":
            self._send(report.failed)
        self.recorder.record(original)

    def _serialise(self, report: Any) -> str:
        config = self.recorder.config
        try:
            data = config.hook.pytest_report_to_serializable(config=config, report=report)
            row = [data.pop("when"), *(round(data.pop(key, 0), 6) for key in serial.COLUMNS[1:])]
            data["sections"] = [(title, records.cut(self.mask(str(text)), records.CAPTURED_MAX))
                                for title, text in data["sections"]]
            if isinstance(data["longrepr"], str) and hasattr(report.longrepr, "toterminal"):
                data[serial.IS_TEXT] = True
            if not self.keywords.issuperset(report.keywords):
                data[serial.NEW_KEYWORDS] = [keyword for keyword in report.keywords if keyword not in self.keywords]
            fields = {key: value for key, value in data.items()
                      if key not in serial.ITEM_FIELDS
                      and (key not in serial.DEFAULTS or value != serial.DEFAULTS[key])}
            return _dumps([*row, fields and serial.encode(fields, self.mask)]) + "\n"
        except Exception:  # a hook may attach any object, and the patches of a test are still in force
            return LOST

    def _send(self, is_failure: bool = False) -> None:
        while self.lines:
            index, lines = self.lines.popitem()
            data = "".join(lines).encode("utf-8", "backslashreplace")
            if len(data) > records.REPORTS_MAX:
                data = LOST.encode()
            for at in range(0, len(data), records.PIECE_MAX):
                self.recorder.stream.send(records.REPORTS, index, int(is_failure), data[at:at + records.PIECE_MAX])
