"""Reads the results.json of a Gradescope autograder. Pure."""
from __future__ import annotations

import json
import math
import re
from typing import Any, NamedTuple

from . import VISIBLE, decode
from ._gradescope import explain_visibility, to_visibility

POINTS_MAX = 10**6  # as in runner/harness/grades.py
ID_MAX = 100
TOTAL = "whole submission"


class Result(NamedTuple):
    id: str  # unique, and without the characters that divide a test's id
    name: str
    points: float
    score: float
    has_passed: bool
    output: str
    visibility: str
    number: str | None = None
    note: str = ""  # on a value that was not understood


def read(data: bytes) -> list[Result]:
    """The tests, and TOTAL for the file's own output, and for the difference if its score is not their sum. Raises
    ValueError with the cause."""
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
    for place, test in enumerate(tests, 1):
        name = str(test.get("name") or "test %s" % (test.get("number") or place))
        stem = each = " ".join(re.sub(r"[\0-\x1f\[\]]|::+", " ", name).split())[:ID_MAX] or "test"
        while each in ids:
            each = "%s (%d)" % (stem if each == stem else each, place)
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


def read_number(of: dict[str, Any], key: str) -> float | None:
    """Scripts often write numbers in quotes."""
    value = of.get(key)
    if value is None:
        return None
    try:
        if abs(float(value)) <= POINTS_MAX:
            return float(value)
    except (TypeError, ValueError, OverflowError):
        pass
    raise ValueError('"%s" must be a number, not %.40s' % (key, json.dumps(value)))
