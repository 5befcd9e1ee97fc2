"""Parses and corrects the results.json of a Gradescope autograder, for autograder.py. It does no I/O."""
from __future__ import annotations

import json
import math
import re
from typing import Any, NamedTuple, Sequence

from . import AFTER_PUBLISHED, VISIBLE, decode
from ._gradescope import explain_visibility, to_visibility

POINTS_MAX = 10**6  # as in runner/harness/grades.py
ID_MAX = 100
# The names of the two results that this module may add to those of the file.
TOTAL = "whole submission"
UNREPORTED = "tests without a result"


class Result(NamedTuple):
    """One test of results.json. It has earned `score` out of `points`."""
    id: str  # the name, made unique and without the separators of pytest's ids
    name: str
    points: float
    score: float
    has_passed: bool
    output: str
    visibility: str
    number: str | None = None
    note: str = ""  # a warning about a visibility that was not understood


def read(data: bytes) -> list[Result]:
    """Returns the tests of a results.json. An added result TOTAL carries the top-level output, and any difference
    between the top-level score and the sum of the tests. Raises ValueError with the cause."""
    try:
        top = json.loads(decode(data), strict=False)
    except RecursionError:
        raise ValueError("it is nested too deeply") from None
    tests = top.get("tests") or [] if isinstance(top, dict) else None
    if not isinstance(tests, list) or not all(isinstance(test, dict) for test in tests):
        raise ValueError('it must be an object, and its "tests" a list of objects')
    total = read_number(top, "score")
    if total is None and all(test.get("score") is None for test in tests):
        raise ValueError("it has no score")
    default = to_visibility(top.get("visibility"), VISIBLE)
    results, ids = [], {TOTAL}
    for position, test in enumerate(tests, 1):
        name = str(test.get("name") or "test %s" % (test.get("number") or position))
        stem = each = " ".join(re.sub(r"[\0-\x1f\[\]]|::+", " ", name).split())[:ID_MAX] or "test"
        while each in ids:
            each = "%s (%d)" % (stem if each == stem else each, position)
        ids.add(each)
        points, score = max(read_number(test, "max_score") or 0, 0), read_number(test, "score")
        has_passed = test["status"] == "passed" if test.get("status") else (score or 0) >= points
        results.append(Result(each, name, points, score or 0, has_passed, str(test.get("output") or ""),
                              to_visibility(test.get("visibility"), default),
                              None if test.get("number") is None else str(test["number"]),
                              explain_visibility(test.get("visibility") or top.get("visibility"))))
    rest = 0 if total is None else round(total - math.fsum(result.score for result in results), 9)
    if abs(rest) > POINTS_MAX:
        raise ValueError("its score is too far from the sum of its tests")
    if rest or top.get("output") or not tests:
        results.append(Result(TOTAL, TOTAL, 0, rest, rest > 0 or (rest == 0 and bool(tests)),
                              str(top.get("output") or "the autograder sets the score to %g" % (total or 0)), default,
                              note=explain_visibility(top.get("visibility"))))
    return results


def merge_repeated(results: Sequence[Result], names: Sequence[str]) -> list[Result]:
    """Merges consecutive failures of one test, so that its points count once. JSONTestRunner lists a test again if its
    tearDown fails too. Different tests may have equal names, so a name must match one of the patterns `names`."""
    merged: list[Result] = []
    for result in results:
        last = merged[-1] if merged else None
        if (last and (last.name, last.points, last.visibility) == (result.name, result.points, result.visibility)
                and not (last.has_passed or result.has_passed)
                and any(re.fullmatch(each, last.name) for each in names)):
            merged[-1] = last._replace(output=last.output + result.output)
        else:
            merged.append(result)
    return merged


def add_unreported(results: Sequence[Result], maximum: float) -> list[Result]:
    """Adds one failed test with the points by which the results fall short of the weights' sum `maximum`."""
    rest = maximum - math.fsum(result.points for result in results)
    if round(rest, 6) <= 0 or any(result.id == UNREPORTED for result in results):
        return list(results)
    text = ("tests worth %g points have no result, and earn 0. Gradescope does not report a test that cannot be "
            "imported, is skipped, or fails in a subtest" % rest)
    return [*results, Result(UNREPORTED, UNREPORTED, rest, 0, False, text, AFTER_PUBLISHED)]


def read_number(table: dict[str, Any], key: str) -> float | None:
    """Returns a numeric field, or None if it is missing. Accepts numbers in quotes, which scripts often write."""
    value = table.get(key)
    if value is None:
        return None
    try:
        if abs(float(value)) <= POINTS_MAX:
            return float(value)
    except (TypeError, ValueError, OverflowError):
        pass
    raise ValueError('"%s" must be a number, not %.40s' % (key, json.dumps(value)))
