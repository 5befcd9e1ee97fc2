"""Decides whether the results of a scenario are right. No I/O.

These are the faults that it reports, each with the rule that was broken:

* wrong versions: A fresh installation on a fit node could have chosen them within the last day, or when the assignment
  was checked. A list that is new to the mesh gets the current versions. Older versions need the note of a slow or
  failed renewal. Beside an instructor's list, only the student's pins that count apply.
* wrong mark: The mark follows from the versions.
* wrong note on pins: The note "ignored-pins" quotes each pin that the versions violate, unless it is the version of the
  instructor's set. It quotes no == pin that they meet.
* wrong verdict: A project's own tests count as repaired exactly if pip refuses its list.
* no mark without a fault: Only an unfit node, an outage, a deletion or a release that breaks pytest excuses a missing
  mark. On a single node, an attempt must replace a deleted version if the instructor's list allows it.
* zero: A release that breaks pytest gives 0 only to a project that has added a package and has no earlier choice.
* no note: If the only node is unfit, its result counts but has a note.
* unequal marks: Equal projects get equal marks within an evaluation or assignment. On several nodes, a change of the
  index may separate attempts that list their own packages.
* unequal instructor's packages: All students start from one resolution of the instructor's list.

tests/it/tools/test_install_judge.py compares the resolver with uv, and tests the judge with small histories.
"""
from __future__ import annotations

import copy
import re
from typing import Iterator, NamedTuple

from .files import mark_for
from .model import (
    Installation, Line, Lines, Releases, choose_pins, closure, install, may_fail_to_build, pins_of, resolve,
    versions_of, visible,
)
from .scenario import BAD_FOR_PYTEST, Event, Project, Run, Scenario

MAX_AGE_H = 24
AGED = "may have newer versions"  # the note after a slow or failed renewal


class Result(NamedTuple):
    mark: float | None
    versions: dict[str, int]  # as the tests have seen them
    notes: str = ""
    ignored: tuple[str, ...] = ()  # the pins that the note "ignored-pins" quotes
    is_repaired: bool | None = None  # None with an instructor's tests


class Moment(NamedTuple):
    hour: int
    index: Releases
    cause: str = ""


def own_lists(project: Project, given: Lines, base: Releases, index: Releases) -> set[Lines]:
    """Returns the right readings of a project's list, beside the instructor's list and its resolved set."""
    decided = {*versions_of(base), *(line.name for line in given)}
    lines = tuple(line for line in project.lines if line.name not in decided)
    if not given or project.form != "requirements.txt" or project.dynamic:
        return {lines}
    imported = {line.name for line in lines} & set(project.imports)
    return {tuple(line for line in lines if line.name in names) for names in (imported, closure(index, imported))}


def own_pins(project: Project, base: Releases) -> Lines:
    """Returns the project's lines that ask for other versions of the packages in the instructor's set."""
    names = versions_of(base)
    same = pins_of(base, names)
    return tuple(line for line in project.lines if line.operator and line.name in names and line not in same)


def has_right_note(project: Project, result: Result, base: Releases) -> bool:
    """The note must quote each pin that the tests see violated, and no pin of a version that they see."""
    seen = result.versions
    violated = {str(pin) for pin in own_pins(project, base) if pin.name in seen and not pin.allows(seen[pin.name])}
    unmet = {str(line) for line in project.lines if line != Line(line.name, "==", seen.get(line.name, 0))}
    return violated <= set(result.ignored) <= unmet


def may_be_refused(project: Project, moments: list[Moment]) -> set[bool]:
    """Returns whether pip refuses the project's list, for each of the moments. A failed build allows either verdict."""
    if any(may_fail_to_build(each.index, project.lines) for each in moments):
        return {False, True}
    return {not resolve(each.index, project.lines) for each in moments}


class Judge:
    """Takes the steps of a scenario in order."""

    def __init__(self, scenario: Scenario) -> None:
        self.kind, self.given, self.unfit = scenario.kind, scenario.given, scenario.unfit
        self.named, self.tested = {line.name for line in self.given}, scenario.tests.static
        self.is_alone = len(scenario.installers) == 1
        self.moments = [Moment(0, scenario.first)]
        self.first_use: dict[frozenset[Line], int] = {frozenset(): 0}  # no node has a choice from an earlier moment
        self.begin = 0  # the first moment of this run, or of the assignment
        self.checked = 0  # the last moment at which the instructor's list can have been resolved
        self.working: set[Project] = set()  # these have had a mark, and needed no note
        self.results: dict[str, tuple[Project, Result]] = {}  # of this evaluation or assignment

    def note(self, event: Event) -> None:
        hour, index, _ = self.moments[-1]
        self.moments.append(Moment(hour + event.count * (event.kind == "hours"), event.apply(index), event.kind))

    def window(self, lines: Lines, is_aged: bool) -> range:
        """Returns the moments at which a node may have chosen the versions for a list."""
        first = self.first_use.setdefault(frozenset(lines), self.begin)
        oldest = next(at for at, each in enumerate(self.moments)
                      if is_aged or each.hour + MAX_AGE_H >= self.moments[self.begin].hour)
        return range(max(first, oldest), len(self.moments))

    def installations(self, at: int, lines: Lines, fixed: Lines = (), earlier: Releases = frozenset(),
                      are_pins: bool = False) -> set[Installation]:
        """An unfit node counts if it is alone, or if the other nodes may be sick or fail to build too."""
        index, unfit, is_alone = self.moments[at].index, self.unfit, self.is_alone
        may_be_alone = is_alone or any(BAD_FOR_PYTEST in each.index for each in self.moments[self.begin:])
        views = [unfit.view(index)] if unfit and (may_be_alone or may_fail_to_build(index, fixed + lines)) else []
        views += [] if unfit and is_alone else [index]
        is_recent = self.moments[at].hour >= self.moments[self.begin].hour  # omissions expire within the hour
        return {each for view in views for each in install(view, lines, fixed, earlier, are_pins)
                if each.is_complete or is_recent}

    def bases(self, window: range) -> set[Releases]:
        """Returns the right sets for the instructor's list, including those that follow a loss of versions."""
        found = {each for at in window if at <= self.checked for each in self.installations(at, self.given)}
        for at in window:
            for base in list(found):
                if not base.is_complete or self.moments[at].cause == "deletion":
                    found |= {each for later in range(at, window.stop)
                              for each in self.installations(later, self.given, (), base.releases)}
        return {each.releases for each in found}

    def pinned(self, project: Project, base: Releases, added: Installation, window: range) -> Iterator[Releases]:
        """Yields the right outcomes of the project's pins. `added` has its packages beside the instructor's set."""
        def count_imports(releases: Releases) -> int:
            return len(project.static & set(visible(releases, project.static)))

        before = added.releases
        pins = choose_pins(own_pins(project, base), before, project.static, self.named, self.tested)
        if set(pins) <= set(pins_of(before, versions_of(before))):
            yield before
            return
        for at in window:
            for each in self.installations(at, pins, added.lines + pins_of(before, self.tested), before, True):
                yield before if count_imports(before) > count_imports(each.releases) else each.releases

    def expected(self, project: Project, base: Releases, window: range) -> Iterator[dict[str, int]]:
        fixed = pins_of(base, self.named)
        for at in window:
            for lines in own_lists(project, self.given, base, self.moments[at].index):
                for added in self.installations(at, lines, fixed, base) if lines else [Installation(base, True, fixed)]:
                    yield from (visible(each, project.imports) for each in self.pinned(project, base, added, window))

    def check(self, run: Run, results: dict[str, Result]) -> Iterator[str]:
        """Yields the faults of a run. Each begins with its kind."""
        is_attempt = self.kind == "assignment" and bool(run.projects)
        if not is_attempt:
            self.begin, self.results = len(self.moments) - 1, {}
        if run.event:
            self.note(run.event)
        if not is_attempt:
            self.checked = len(self.moments) - 1
        is_aged = any(AGED in result.notes for result in results.values())
        window = self.window(self.given, is_aged)
        if any(BAD_FOR_PYTEST in self.moments[at].index for at in window):
            is_aged, self.checked = True, len(self.moments) - 1  # such a choice does not count
            window = self.window(self.given, is_aged)
        self.results.update({name: (project, results[name]) for name, project in run.projects.items()})
        bases = self.bases(window)
        shared = set(bases)
        for name, (project, result) in self.results.items():
            own = window if self.given else self.window(project.lines, is_aged)
            fitting = {base for base in bases if result.versions in self.expected(project, base, own)}
            if result.mark:  # otherwise no test has seen any versions
                shared &= fitting or shared
            fault = name in run.projects and self.check_project(run, project, result, own, fitting)
            if fault:
                right = {str(each) for base in bases for each in self.expected(project, base, own)}
                yield f"{fault}: {name} has {result}; right: {' or '.join(sorted(right))}"
        self.working |= {project for project, result in self.results.values() if result.mark and not result.notes}
        yield from self.check_equality(bool(shared))

    def check_project(self, run: Run, project: Project, result: Result, window: range, fitting: set[Releases]) -> str:
        unfit = self.unfit
        moments = [self.moments[at] for at in window]
        breaks_pytest = any(BAD_FOR_PYTEST in each.index for each in moments)
        if result.mark is None:
            # An attempt replaces a deleted version, unless the instructor's list has no other solution.
            may_lack_version = not self.is_alone or self.kind == "class" or not resolve(moments[-1].index, self.given)
            has_lost = "deletion" in [each.cause for each in moments[1:]]
            has_fault = run.event and run.event.kind in ("outage", "deletion") or has_lost and may_lack_version
            return "" if has_fault or unfit or breaks_pytest else "no mark without a fault"
        if result.mark == 0:
            has_added = any(any(own_lists(project, self.given, base, moments[-1].index)) for base in self.bases(window))
            has_earlier_choice = self.is_alone and project in self.working and self.kind != "assignment"
            return "" if breaks_pytest and has_added and not has_earlier_choice else "zero"
        if not fitting:
            return "wrong versions"
        if abs(result.mark - mark_for(result.versions, project.imports)) > 0.01:
            return "wrong mark"
        if not any(has_right_note(project, result, base) for base in fitting):
            return "wrong note on pins"
        if result.is_repaired is not None and not unfit and result.is_repaired not in may_be_refused(project, moments):
            return "wrong verdict"
        if unfit and self.is_alone and not re.search(f"{unfit.name}|left out|another version", result.notes):
            fit = copy.copy(self)
            fit.unfit = None
            if not any(result.versions in fit.expected(project, base, window) for base in fit.bases(window)):
                return "no note"
        return ""

    def check_equality(self, has_shared_base: bool) -> Iterator[str]:
        """The index can force attempts apart: by losing a version, or by gaining one that was missing. Each node
        chooses the versions of an attempt's own packages when it first needs them."""
        later = self.moments[self.begin + 1:] if self.kind == "assignment" else []
        if any(each.cause == "deletion" for each in later):
            return
        marked = {name: row for name, row in self.results.items() if row[1].mark}
        if not has_shared_base:
            yield f"unequal instructor's packages: { {name: row[1].versions for name, row in marked.items()} }"
        for name, (project, result) in marked.items():
            if later and not self.is_alone and not {line.name for line in project.lines} <= self.named:
                continue
            for other, (same, its) in marked.items():
                if name < other and project == same and result.versions != its.versions:
                    yield f"unequal marks: {name} has {result}, but {other} has {its}"
