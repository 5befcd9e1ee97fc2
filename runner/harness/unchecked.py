"""Picks those of pytest's warnings that reveal a test which checks nothing, and sends them to the node.

They are about a class with test methods that is not collected, a test that returns a value, a test that is never
awaited, and an assertion that is always true. A warning that the project filters out is not sent.
"""
from __future__ import annotations

import re
from typing import Any

import pytest

from . import records

CODE = "checks-nothing"  # as in proto/base/messages.tbl
# The lines share VERDICT_MESSAGE bytes with codes that decide about a result, and must leave room for those.
WARNINGS_MAX = 3
WARNING_BYTES = 190

UNCOLLECTED = r"(cannot collect test class '(\w+)' because it has a \w+ constructor) \(from: (.*)\)"
NEVER_AWAITED = r"coroutine '(?:[\w.<>]+\.)?(test\w*)' was never awaited"
RETURNS = ("Expected None, but ", "Test functions should return None", "It is deprecated to return a value")
ALWAYS_TRUE = "assertion is always true"
PARAMETERS = r"(::[^\[]*)\[.*"


class Finder:
    """A plugin. `recorder` is the plugin that sends the outcomes to the node."""

    def __init__(self, recorder: Any) -> None:
        self.recorder = recorder
        self.classes: set[tuple[str, str]] = set()  # the parent's id and the name of each class with test methods
        self.places: set[str] = set()               # of the warnings that were sent

    @pytest.hookimpl(tryfirst=True)
    def pytest_make_collect_report(self, collector: Any) -> None:
        """pytest also warns of imported classes such as TestClient, which have no tests."""
        if isinstance(collector, pytest.Class) and has_test_methods(collector):
            self.classes.add((collector.nodeid.rpartition("::")[0], collector.name))

    def pytest_warning_recorded(self, warning_message: Any, nodeid: str) -> None:
        if len(self.places) == WARNINGS_MAX:
            return
        try:
            place, words = self._classify(warning_message, re.sub(PARAMETERS, r"\1", nodeid))
        except Exception:  # the str() of a project's warning may raise
            return
        if place and place not in self.places:
            self.places.add(place)
            line = f"{place}: {words}".encode("utf-8", "backslashreplace")
            shortened = "..." + line[-WARNING_BYTES:].decode("utf-8", "ignore")
            self.recorder.stream.send(records.CODED,
                                      f"{CODE} {shortened if len(line) > WARNING_BYTES else line.decode()}")

    def _classify(self, warning: Any, test: str) -> tuple[str, str]:
        """Returns the place and the words for a warning of one of the four kinds, or two empty texts. The words never
        quote a value, which may be a secret."""
        text, ids = str(warning.message), self.recorder.ids
        uncollected, unawaited = re.match(UNCOLLECTED, text), re.match(NEVER_AWAITED, text)
        if uncollected and (uncollected[3], uncollected[2]) in self.classes:
            return ids.of(f"{uncollected[3]}::{uncollected[2]}", ""), uncollected[1]
        is_return = bool(test) and text.startswith(RETURNS)
        if unawaited and test.endswith("::" + unawaited[1]) or is_return and "returned 'coroutine'" in text:
            return ids.of(test, ""), "the test was never awaited, so its body did not run"
        if is_return:
            return ids.of(test, ""), "the test returned a value, which pytest ignores; use assert instead of return"
        path = str(warning.filename)
        is_test_code = path in self.recorder.paths or self.recorder.is_own and path.startswith(ids.root + "/")
        if text.startswith(ALWAYS_TRUE) and is_test_code:
            return f"{path[len(ids.root) + 1:]}:{warning.lineno}", ALWAYS_TRUE + "; remove its outer parentheses"
        return "", ""


def has_test_methods(collector: Any) -> bool:
    try:
        return any(collector.funcnamefilter(name) and
                   (callable(value) or isinstance(value, (staticmethod, classmethod)))
                   for base in collector.obj.__mro__[:-1] for name, value in vars(base).items())
    except Exception:  # pytest reports the error of a class that cannot be read
        return False
