"""Scores tests for _unittest.py with the class JSONTestResult of the installed gradescope-utils.

That class reads weights and scores from attributes of the test's function, which a submission can set, too. Here it
gets only the values of the instructor's code.
"""
from __future__ import annotations

import importlib
import io
import numbers
import sys
import unittest
from typing import Any, Callable, Sequence

from ._decorators import StaticFacts

RUNNER = "gradescope_utils.autograder_utils.json_test_runner"


class Events:
    """The reports of unittest during one test, or during the fixtures before or after it."""

    def __init__(self) -> None:
        self.errors: list[BaseException] = []
        self.subtests: list[str] = []  # one line for each failed subtest
        self.skip: BaseException | None = None
        self.is_expected_failure = False
        self.output = ["", ""]  # the buffers of stdout and stderr


class Listener(unittest.TestResult):
    """A mixin that records each outcome in `events`, and then passes it on to JSONTestResult."""
    events: Events

    def addError(self, test: Any, err: Any) -> None:
        self.events.errors.append(err[1])
        if isinstance(test, unittest.TestCase):  # JSONTestResult raises for an error in setUpClass() and the like
            super().addError(test, err)

    def addFailure(self, test: Any, err: Any) -> None:
        self.events.errors.append(err[1])
        super().addFailure(test, err)

    def addSubTest(self, test: Any, subtest: Any, err: Any) -> None:
        if err:
            self.events.errors.append(err[1])
            self.events.subtests.append("failed subTest %s: %s\n" % (subtest._subDescription(), err[1]))
        super().addSubTest(test, subtest, err)

    def addSkip(self, test: Any, reason: str) -> None:
        raised = sys.exc_info()[1]  # its traceback tells whether the submission skips the test
        self.events.skip = raised if isinstance(raised, unittest.SkipTest) else unittest.SkipTest(reason)
        super().addSkip(test, reason)

    def addExpectedFailure(self, test: Any, err: Any) -> None:
        self.events.is_expected_failure = True
        super().addExpectedFailure(test, err)

    def addUnexpectedSuccess(self, test: Any) -> None:
        self.events.errors.append(AssertionError("unexpected success"))
        super().addUnexpectedSuccess(test)

    def _restoreStdout(self: Any) -> None:
        """Takes the text out of the buffers. A buffer that the test has closed must not fail later tests."""
        if self.buffer:
            for at, name in enumerate(("_stdout_buffer", "_stderr_buffer")):
                if getattr(self, name).closed:
                    setattr(self, name, io.StringIO())
                self.events.output[at] += getattr(self, name).getvalue()
        self._mirrorOutput = False
        super()._restoreStdout()  # type: ignore[misc]


def function_of(test: Any) -> Any:
    method = getattr(test, test._testMethodName)
    return getattr(method, "__func__", method)


class Scorer:
    """Computes weights and scores. It must be created before any code of the submission runs.

    `is_submitted(path)` says whether a file is the student's. `set_directly` names the attributes, such as __score__,
    that the instructor's code sets without a decorator. Their values are trusted as they are.
    """

    def __init__(self, is_submitted: Callable[[str], bool], set_directly: Sequence[str],
                 note: Callable[[str], None]) -> None:
        self.is_submitted, self.set_directly, self.note = is_submitted, set_directly, note
        self.facts_by_id: dict[int, StaticFacts] = {}  # by id() of the test
        self.scores: dict[Any, Any] = {}    # by function with @partial_credit: the last argument of its set_score()
        self.runner = importlib.import_module(RUNNER).JSONTestRunner(stream=io.StringIO())
        installed = self.runner.resultclass
        self.copy: Any = type("Copy", (installed,), dict(vars(installed)))  # the submission may patch the original
        self.runner.resultclass = type("Result", (Listener, self.copy), {
            "getWeight": self.weight_of, "getScore": self._get_score})
        self.result = self.runner._makeResult()

    def register_test(self, test: Any, facts: StaticFacts) -> None:
        """Freezes the weight of a test that has just been loaded; a weight from its source (`facts`) wins. Also wraps
        the set_score() of @partial_credit, so that calls from the submission do not count."""
        weight = self._read_weight(test) if facts.weight is None else facts.weight
        self.facts_by_id[id(test)] = facts._replace(weight=weight)
        function = function_of(test)
        names = getattr(getattr(function, "__code__", None), "co_freevars", ())
        if "set_score" not in names or function in self.scores:
            return
        cell = function.__closure__[names.index("set_score")]
        original = cell.cell_contents

        def set_score(*arguments: Any, **kwargs: Any) -> None:
            original(*arguments, **kwargs)
            if not self.is_submitted(sys._getframe(1).f_code.co_filename):
                self.scores[function] = getattr(function, "__score__", None)

        self.scores[function], cell.cell_contents = None, set_score

    def weight_of(self, test: Any) -> Any:
        if "__weight__" in self.set_directly or id(test) not in self.facts_by_id:
            return self._read_weight(test)
        return self.facts_by_id[id(test)].weight

    def take_points(self, test: Any) -> tuple[Any, Any]:
        """Returns the weight and the score of the test that has just run, and clears the runner's entries.

        A repeated entry counts once, and a test without an entry earns 0. The values may not be numbers, in which case
        JSONTestResult has raised.
        """
        entries = self.runner.json_data["tests"]
        entry = entries[-1] if entries else {}
        entries.clear()
        score = self._get_score(test)
        return (entry.get("max_score", self.weight_of(test)),
                entry.get("score", 0 if score is None or isinstance(score, numbers.Number) else score))

    def _read_weight(self, test: Any) -> Any:
        is_leaderboard = getattr(function_of(test), "__leaderboard_column__", None)
        return 0 if is_leaderboard else self.copy.getWeight(self.result, test)

    def _get_score(self, test: Any) -> Any:
        found = self.copy.getScore(self.result, test)
        if "__score__" in self.set_directly:
            return found
        score = self.scores.get(function_of(test),
                                found if self.facts_by_id.get(id(test), StaticFacts()).may_score else None)
        if score is not found:
            self.note("a score that the instructor's code did not set is ignored")
        return score
