"""Builds pytest's report objects from records, the JSON in which the mesh lists each test's outcome and traceback.

remote.py uses them wherever the original reports are not available, which in detect mode is always.
"""

from __future__ import annotations

import builtins
import os
import re
import warnings
from typing import Any, Iterator

import pytest
from _pytest.junitxml import LogXML, bin_xml_escape

SKIPPED_AT = re.compile(r"(?P<path>.*?):(?P<line>\d+): (?P<reason>.*)", re.S)
CRASHED_AT = re.compile(r"^(?P<path>\S.*?):(?P<line>\d+): ", re.M)
CODE = re.compile(r"(@|def |async def |class )")
# Matches the styles of --tb that pytest writes without an empty line before them.
SHORT_STYLE = re.compile(r"\S.*:\d+: in |Traceback ")
PHASES = ("setup", "call", "teardown")
PYTEST_OUTCOMES = {"passed": "passed", "xpassed": "passed", "failed": "failed", "error": "failed", "skipped": "skipped",
                   "xfailed": "skipped"}


class Crash:
    """The location and message of a failure, as pytest expects them in `longrepr.reprcrash`."""

    def __init__(self, path: str, lineno: int, message: str) -> None:
        self.path, self.lineno, self.message = path, lineno, message

    def __str__(self) -> str:
        return f"{self.path}:{self.lineno}: {self.message}"


class Text:
    """The text of a failure that has no location: of a collector or a doctest."""

    def __init__(self, text: str) -> None:
        self.text = text

    def __str__(self) -> str:
        return self.text.strip()

    def toterminal(self, tw: Any) -> None:
        for line in self.text.split("\n"):
            tw.line(line, red=True)


class Traceback(Text):
    """A traceback that was formatted on the mesh. pytest prints and summarises it like one of its own."""

    def __init__(self, text: str, message: str, location: re.Match[str]) -> None:
        super().__init__("    " + text if CODE.match(text) else text)  # pytest has stripped the first indentation
        self.reprcrash = Crash(location["path"], int(location["line"]), message)

    def toterminal(self, tw: Any) -> None:
        if not SHORT_STYLE.match(self.text):
            tw.line()
        for line in self.text.split("\n"):
            marks = {"red": True, "bold": True} if line.startswith("E  ") else {}
            tw.line(line, **marks)


def is_doctest(nodeid: str) -> bool:
    """Guesses from the id: a doctest is named after the documented object with its module, or after a text file.

    An ordinary function may be named after its module too, as is test_x() in test_x.py."""
    path, _, name = nodeid.partition("::")
    module = path[:-len("/__init__.py")] if path.endswith("/__init__.py") else os.path.splitext(path)[0]
    return "." in name.partition("[")[0] or (name == os.path.basename(module) and not name.startswith("test"))


def headline(nodeid: str) -> str:
    """Returns the title of a test in the report, such as `TestRing.test_turn[1::2]`."""
    if is_doctest(nodeid):
        return "[doctest] " + nodeid.partition("::")[2]
    name, bracket, values = nodeid.partition("::")[2].partition("[")
    return name.replace("::", ".") + bracket + values or nodeid


class Translator:
    """Turns the records of one project into reports. `remote` is its folder on the mesh, `local` the one here.
    `files` has the local paths of the sent files, by their names."""

    def __init__(self, remote: str, local: str, files: dict[str, str]) -> None:
        self.files = files
        self.from_outside = re.compile(rf"(?:{re.escape(remote)}/|(?:\.\./)*)(\.testmesh-[^\s:\"']+)")
        self.remote, self.local = remote.rstrip("/") + "/", local.rstrip(os.sep) + os.sep

    def localise(self, text: str) -> str:
        """Replaces the mesh's paths in a text with local ones."""
        if ".testmesh-" in text:
            text = self.from_outside.sub(lambda found: self.files.get(found[1], found[0]), text)
        return text.replace(self.remote, self.local)

    def _longrepr(self, outcome: str, record: dict[str, Any], has_location: bool = True) -> Any:
        message, text = (self.localise(record.get(key, "")) for key in ("message", "longrepr"))
        if outcome == "skipped":
            location = SKIPPED_AT.fullmatch(text)
            return (location["path"], int(location["line"]), location["reason"]) if location else \
                ("", 0, message or "Skipped")
        if not text and not message:
            return None
        if not has_location:
            return Text(text or message)
        locations = list(CRASHED_AT.finditer(text))
        return Traceback(text, message, locations[-1]) if locations else text or message

    def _make_report(self, record: dict[str, Any], when: str, outcome: str, details: dict[str, Any],
                     time: float) -> Any:
        nodeid = record["test"]
        sections = [(f"Captured {name} {when}", self.localise(record[key]))
                    for key, name in (("stdout", "stdout"), ("stderr", "stderr"), ("log", "log"))
                    if record.get(key)] if details is record or (when == "call" and "phase" not in record) else []
        report = pytest.TestReport(
            nodeid, (record["module"], None, headline(nodeid)), {}, PYTEST_OUTCOMES[outcome],  # type: ignore[arg-type]
            self._longrepr(outcome, details, not is_doctest(nodeid)) if details else None, when, sections, time)  # type: ignore[arg-type]
        if outcome in ("xfailed", "xpassed"):
            report.wasxfail = details.get("message", "")  # type: ignore[attr-defined]
        return report

    def tests(self, record: dict[str, Any]) -> Iterator[Any]:
        """Yields the reports of one test, for each of set-up, call and teardown that it reached."""
        times = record.get("times") or [0.0, record["time"], 0.0]
        deciding_phase = record.get("phase", "call")
        other = record.get("other") or {}
        for when, time in zip(PHASES, times):
            if when == deciding_phase:
                yield self._make_report(record, when, record["outcome"], record, time or 0.0)
            elif when == other.get("phase"):
                yield self._make_report(record, when, other["outcome"], other, time or 0.0)
            elif time is not None:
                yield self._make_report(record, when, "passed", {}, time)

    def collector(self, record: dict[str, Any]) -> pytest.CollectReport:
        """Returns the report of a file or a class that could not be collected, or that skips itself."""
        outcome = "skipped" if record["outcome"] == "skipped" else "failed"
        longrepr = self._longrepr(outcome, record, has_location=False)
        return pytest.CollectReport(record["test"], outcome, longrepr, [])  # type: ignore[arg-type]

    def warning(self, record: dict[str, Any]) -> warnings.WarningMessage:
        name = record["category"]
        known = getattr(builtins, name, None) or getattr(pytest, name, None)
        category = known if isinstance(known, type) and issubclass(known, Warning) else type(name, (Warning,), {})
        return warnings.WarningMessage(UserWarning(self.localise(record["message"])), category,
                                       self.localise(record["path"]), record["line"])


def is_collector(record: dict[str, Any]) -> bool:
    return record.get("phase") == "collect" or record["test"] == record["module"]


def add_faults_to_junit(config: pytest.Config, faults: list[tuple[str, str]]) -> None:
    """Each (message, detail) becomes a test case in error. Other plugins do not see it, so the totals stay pytest's."""
    for xml in config.pluginmanager.get_plugins():
        if isinstance(xml, LogXML):
            for number, (message, detail) in enumerate(faults, 1):
                case = xml.node_reporter(f"testmesh::fault{number}")
                case.attrs.update(classname="testmesh", name=f"error outside of the tests {number}")
                case._add_simple("error", bin_xml_escape(message), detail)


def add_repeats_to_junit(config: pytest.Config, modules: list[str]) -> None:
    """The suite gets a property for each of the modules in which a test failed and then passed in a repeat."""
    for xml in config.pluginmanager.get_plugins():
        if isinstance(xml, LogXML):
            for module in modules:
                xml.add_global_property("passed_in_repeat", module)
