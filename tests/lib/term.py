"""A model of one assignment's marks. It follows docs/instructors/assignments.md, and shares nothing with the node."""
from __future__ import annotations

import math
from dataclasses import dataclass, field
from datetime import datetime, timedelta

SCALE = 20


@dataclass
class Attempt:
    number: int
    work: int  # identifies the files, which pass that many tests
    at: datetime | None  # None for a download
    is_discarded: bool = False


@dataclass
class Student:
    attempts: list[Attempt] = field(default_factory=list)
    extension: datetime | None = None
    adjusted: float | None = None
    adjusted_from: float | None = None

    def add(self, work: int, at: datetime | None) -> None:
        self.attempts.append(Attempt(len(self.attempts) + 1, work, at))

    def extend(self, time: datetime | None) -> datetime | None:
        return time and max(time, self.extension or time)


@dataclass
class Rules:
    points: list[int]  # of each test
    deadline: datetime | None = None
    closes: datetime | None = None
    late: int | str = "refuse"
    attempts: int = 0
    counts: str = "last"
    published: bool = False

    def late_days(self, student: Student, at: datetime | None) -> int:
        deadline = student.extend(self.deadline)
        return max(0, math.ceil((at - deadline) / timedelta(days=1))) if at and deadline else 0

    def is_too_late(self, student: Student, at: datetime | None) -> bool:
        return self.late == "refuse" and self.late_days(student, at) > 0

    def permitted(self, student: Student) -> list[Attempt]:
        kept = [each for each in student.attempts if not each.is_discarded and not self.is_too_late(student, each.at)]
        within_limit = [each for each in kept if each.at][:self.attempts or None]
        return [each for each in kept if not each.at or each in within_limit]

    def attempts_left(self, student: Student) -> int | None:
        return self.attempts - sum(bool(each.at) for each in self.permitted(student)) if self.attempts else None

    def refusals(self, student: Student, now: datetime) -> set[str]:
        """All reasons to refuse a hand-in."""
        closes = student.extend(self.closes)
        reasons = {"hand-ins-closed": closes and now > closes, "deadline-passed": self.is_too_late(student, now),
                   "no-attempts-left": self.attempts_left(student) == 0}
        return {code for code, applies in reasons.items() if applies}

    def takes_download(self, student: Student, work: int) -> bool:
        """Known files come back only to displace another download, and not if staff have discarded them."""
        permitted = self.permitted(student)
        same = [each for each in student.attempts if each.work == work and (
            not each.at or each in permitted and not self.late_days(student, each.at))]
        return not same or not (same[-1].is_discarded or permitted[-1].at or permitted[-1].work == work)

    def mark_of(self, student: Student, attempt: Attempt) -> float:
        percent = self.late_days(student, attempt.at) * (self.late if isinstance(self.late, int) else 0)
        return round(max(0, SCALE * (sum(self.points[:attempt.work]) / sum(self.points) - percent / 100)), 2)

    def automatic(self, student: Student) -> float | None:
        marks = [self.mark_of(student, each) for each in self.permitted(student)]
        return max(marks if self.counts == "best" else marks[-1:], default=None)

    def mark(self, student: Student) -> float | None:
        return self.automatic(student) if student.adjusted is None else student.adjusted

    def attention(self, student: Student) -> set[str]:
        """Staff have already looked at a student whose mark they adjusted."""
        mark = self.automatic(student)
        if student.adjusted is not None:
            return {"outdated-adjustment"} if mark != student.adjusted_from else set()
        best = max((self.mark_of(student, each) for each in self.permitted(student)), default=None)
        return {code for code, applies in (("zero", mark == 0), ("earlier-better", mark != best)) if applies}
