"""Holds the grading data of each test besides its outcome: its points, the points earned, and what students may see.

The adapters for other graders' tests (runner/formats) set them with tell(). That only stores the values, so it also
works under plain pytest. plugin.py sends them to the node when the test is announced and before each of its reports.
The rules for marks are in node/score/weights.h.
"""
from __future__ import annotations

from typing import Any

# The order of the visibilities, and the number of units in a point, are those of proto/base/credit.h.
VISIBILITIES = VISIBLE, NO_MESSAGES, AFTER_PUBLISHED, HIDDEN = "visible", "no messages", "after published", "hidden"
POINT = 10**9
POINTS_MAX = 10**6


class Grade:
    """The grading data of one test. A field is None until tell() sets it. `is_sent` is False while a change is
    unsent."""

    def __init__(self) -> None:
        self.points: float | None = None
        self.fraction: float | None = None
        self.score: float | None = None
        self.visibility = VISIBLE
        self.name = ""
        self.number = ""
        self.hint = ""
        self.is_withheld = False
        self.is_sent = True

    def earned(self) -> float | None:
        """Returns the points earned, or None if the outcome decides. A test is worth one point by default."""
        if self.fraction is None:
            return self.score
        return self.fraction * (1 if self.points is None else self.points)

    def numbers(self) -> tuple[int | None, int | None, int, int]:
        """Returns points, earned points, visibility and whether the mark is withheld, as integers for the node."""
        points, earned = (None if value is None else round(max(-POINTS_MAX, min(value, POINTS_MAX)) * POINT)
                          for value in (self.points, self.earned()))
        return points, earned, VISIBILITIES.index(self.visibility), int(self.is_withheld)


def of(item: Any) -> Grade:
    """Returns the Grade of a pytest item, and creates it if necessary. Items with the same node id share it."""
    grades: dict[str, Grade] = vars(item.config).setdefault("testmesh_grades", {})
    return grades.setdefault(item.nodeid, Grade())


def _check_range(label: str, value: float, minimum: float = -POINTS_MAX) -> float:
    if not minimum <= value <= POINTS_MAX:  # this also rejects NaN
        raise ValueError("%s must be between %d and %d, not %r" % (label, minimum, POINTS_MAX, value))
    return float(value)


def tell(item: Any, points: float | None = None, fraction: float | None = None, visibility: str | None = None, *,
         score: float | None = None, name: str | None = None, number: str | None = None,
         hint: str | None = None) -> None:
    """Notes the values that are not None. May be called again, until the report of the test's teardown is logged.

    Tell points, visibility and names during collection: then they also hold for a test that crashes or never runs.
    Without `fraction` or `score`, a pass earns all points and any other outcome none. `score` is in points, and needs
    `points`, which may be 0. Both may be negative, or more than the whole. A pass that earns less than its points
    becomes a failure. `name` and `number` are for display. `hint` replaces the message of a failure for students who
    see NO_MESSAGES. Raises ValueError for a value out of range.
    """
    grade = of(item)
    grade.is_sent = False
    if visibility is not None:
        if visibility not in VISIBILITIES:
            raise ValueError("unknown visibility %r" % (visibility,))
        grade.visibility = visibility
    if name is not None:
        grade.name = str(name)
    if number is not None:
        grade.number = str(number)
    if hint is not None:
        grade.hint = str(hint)
    if points is not None:
        grade.points = _check_range("points", points, 0)
    if score is not None and (fraction is not None or grade.points is None):
        raise ValueError("a score needs points, and excludes a fraction")
    if score is not None:
        grade.fraction, grade.score = None, _check_range("a score", score)
    elif fraction is not None:
        grade.fraction, grade.score = _check_range("a fraction", fraction), None


def withhold(item: Any) -> None:
    """The test could not be graded, so the project gets no mark. The caller fails the test, with the reason."""
    grade = of(item)
    grade.is_withheld, grade.is_sent = True, False
