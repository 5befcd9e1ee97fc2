"""Draws a scenario from a seed: the index, the nodes, and a sequence of events and runs. No I/O."""
from __future__ import annotations

import random
from typing import NamedTuple

from .files import FORMS, LOCKS, PACKAGES
from .model import UNBUILDABLE, Line, Lines, Release, Releases, closure, solutions

BAD_FOR_PYTEST = Release("iniconfig", 99, is_broken=True)


class Project(NamedTuple):
    imports: tuple[str, ...]
    form: str
    lines: Lines
    dynamic: tuple[str, ...] = ()  # those of `imports` that have no import statement

    @property
    def static(self) -> set[str]:
        return set(self.imports) - set(self.dynamic)


class Event(NamedTuple):
    kind: str  # "release", "yank", "deletion", "hours" or "outage"
    release: Release | None = None
    count: int = 0  # hours, or requests that fail

    def apply(self, index: Releases) -> Releases:
        if not self.release:
            return index
        rest = index - {self.release, self.release._replace(is_yanked=True)}
        return rest if self.kind == "deletion" else rest | {self.release._replace(is_yanked=self.kind == "yank")}

    def __repr__(self) -> str:
        return f"{self.kind}: {self.release or self.count}"


class Run(NamedTuple):
    """An evaluation, the creation of the assignment (no projects), or some attempts."""
    node: int
    projects: dict[str, Project]
    event: Event | None = None
    after_requests: int = 0  # the event happens after so many requests to the index, or at the end of the run


class Unfit(NamedTuple):
    """On this node, the releases of a package from a version on have another form, or are "missing"."""
    node: int
    name: str
    version: int
    form: str

    def view(self, index: Releases) -> Releases:
        hit = {each for each in index if each.name == self.name and each.version >= self.version}
        return index - hit | {each._replace(form=self.form) for each in hit if self.form != "missing"}


class Scenario:
    def __init__(self, seed: int) -> None:
        self.random = draw = random.Random(seed)
        # These seeds have more indirect packages and more pins of them, which seldom count in the other seeds.
        self.has_pins = has_pins = seed % 7 in (2, 5)
        self.kind = draw.choice(["lone", "class", "class", "assignment"][has_pins:])
        usual = "pip" if draw.random() < 0.08 else "uv"  # pip costs several times more
        self.installers = [usual, *(draw.choice([usual, "uv"]) for _ in range(draw.choice([0, 0, 0, 0, 1, 1, 1, 2])))]
        self.needs = {name: [other for other in PACKAGES[at + 1:] if draw.random() < (0.7 if has_pins else 0.4)]
                      for at, name in enumerate(PACKAGES)}
        self.newest = dict.fromkeys(PACKAGES, 0)
        self.first = self.index = frozenset(self.draw_release(name) for name in reversed(PACKAGES)
                                            for _ in range(draw.choice([1, 2, 2, 3][has_pins:])))
        self.topic = tuple(sorted(draw.sample(PACKAGES[:3], draw.choice([1, 1, 2]))))  # what most projects import
        if has_pins:
            self.topic = (draw.choice(["alder", "alder", "birch"]),)
        self.given: Lines = ()
        if self.kind != "lone" and (has_pins or draw.random() < 0.75):
            self.given = self.draw_lines(self.topic, draw.choice(["unpinned", "unpinned", "unpinned", "pinned"]))
        self.tests = Project((), "requirements.txt", self.given)  # the instructor's
        if has_pins:
            self.first = self.index = frozenset(map(self.spoil, sorted(self.first)))
            imports = tuple(draw.sample(PACKAGES[1:], draw.choice([0, 1, 1])))
            self.tests = self.tests._replace(imports=imports, dynamic=imports * (draw.random() < 0.3))
        self.unfit = self.draw_unfit() if draw.random() < (0.6 if len(self.installers) > 1 else 0.15) else None
        self.projects: list[Project] = []
        self.steps: list[Event | Run] = [Run(0, {})] if self.kind == "assignment" else []
        for number in range(draw.choice([2, 3]) if self.kind == "lone" else 2):
            is_first = not self.steps
            for _ in range(draw.choice([0, 0, 0, 1] if is_first else [1, 1, 2])):
                self.steps.append(self.draw_event())
            if not is_first and draw.random() < (0.8 if BAD_FOR_PYTEST in self.index else 0.4):
                self.steps.append(Event("hours", count=draw.choice([2, 25, 25])))
            self.steps.append(self.draw_run(number))
        if BAD_FOR_PYTEST in self.index and self.kind != "assignment":  # it may come with a renewal in the background
            self.steps += [Event("hours", count=25), self.draw_run(3)][draw.random() < 0.5:]

    def draw_release(self, name: str, form: str = "", is_broken: bool = False) -> Release:
        def need(other: str) -> Line:
            newest = self.newest[other]
            if self.has_pins and self.random.random() < 0.7:  # leaves the student a choice, but lets pins conflict
                return Line(other, "<", 2) if self.newest[name] == 1 else Line(other)
            return self.random.choice([Line(other), Line(other, ">=", newest), Line(other, ">=", newest),
                                       Line(other, "<", max(newest, 2))] if self.newest[name] > 1 else [Line(other)])

        self.newest[name] += 1
        form = form or ("source" if self.random.random() < 0.1 else "wheel")
        return Release(name, self.newest[name], tuple(map(need, self.needs[name])), form, is_broken)

    def spoil(self, release: Release) -> Release:
        """An old release may not work with today's Python."""
        if release.name in self.topic or release.version == self.newest[release.name] or self.random.random() < 0.75:
            return release
        return self.random.choice([release._replace(is_broken=True),
                                   release._replace(form=self.random.choice(UNBUILDABLE))])

    def draw_used(self) -> str:
        return self.random.choice(sorted(closure(self.first, self.topic)))

    def draw_unfit(self) -> Unfit:
        name, form = self.draw_used(), self.random.choice([*UNBUILDABLE, "missing"])
        version = 1 if form == "missing" else self.random.choice([1, self.newest[name]])
        return Unfit(self.random.randrange(len(self.installers)), name, version, form)

    def draw_event(self) -> Event:
        draw, name = self.random, self.draw_used()
        kind = draw.choice(["release"] * 5 + ["broken", "unbuildable", "pytest", "yank", "deletion"])
        present = sorted(each for each in self.index if each.name == name)
        if BAD_FOR_PYTEST in self.index and (kind == "pytest" or draw.random() < 0.5):
            event = Event(draw.choice(["yank", "deletion"]), BAD_FOR_PYTEST)
        elif kind == "pytest":
            event = Event("release", BAD_FOR_PYTEST)
        elif present and kind in ("yank", "deletion"):
            event = Event(kind, present[-1])
        else:
            form = draw.choice(UNBUILDABLE) if kind == "unbuildable" else ""
            event = Event("release", self.draw_release(name, form, kind == "broken"))
        self.index = event.apply(self.index)
        return event

    def draw_lines(self, imports: tuple[str, ...], style: str) -> Lines:
        draw = self.random
        names = sorted({*imports, *draw.sample(PACKAGES, style == "frozen")})
        plain = tuple(map(Line, names))
        possible = list(solutions(self.index, plain))
        if style == "unpinned" or not possible:
            return plain
        pins = tuple(Line(each.name, "==", each.version)
                     for each in sorted(draw.choice([possible[-1], draw.choice(possible)]))
                     if style == "frozen" or each.name in names)
        if style != "wrong":
            return pins
        name, other = draw.choice(names), draw.choice(PACKAGES)
        rest = tuple(line for line in draw.choice([plain, pins]) if line.name != name)
        return draw.choice([rest, (*rest, Line(name, "==", self.newest[name] + 1)), (*plain, Line("aldre")),
                            (*(line for line in pins if line.name != other), Line(other, "<", 2))])

    def draw_pinning_project(self) -> Project:
        """Each version is drawn by itself, so the pins may conflict, and the index may lack one."""
        draw = self.random
        others = draw.sample([name for name in PACKAGES if name not in self.topic], draw.choice([0, 1, 1, 2, 2, 3]))
        imports = tuple(sorted({*self.topic, *others}))
        operators = draw.choice([["=="], ["==", "==", "<", ">="]])
        indirect = closure(self.first, self.topic)
        lines = tuple(Line(name, draw.choice(operators), draw.randint(1, self.newest[name] + (draw.random() < 0.15)))
                      if name in indirect else Line(name) for name in sorted(closure(self.first, imports)))
        if draw.random() < 0.25:
            lines = self.draw_lines(imports, "frozen")
        is_locked = all(line.operator == "==" for line in lines)
        form = "requirements.txt" if draw.random() < 0.35 else draw.choice(FORMS + LOCKS * 2 * is_locked)
        return Project(imports, form, lines, tuple(others[:draw.random() < 0.2]))

    def draw_project(self) -> Project:
        draw = self.random
        if self.projects and draw.random() < 0.35:
            return draw.choice(self.projects)
        if self.has_pins:
            self.projects.append(self.draw_pinning_project())
            return self.projects[-1]
        imports = tuple(sorted({*self.topic, *draw.sample(PACKAGES, draw.random() < 0.4)}))
        style = draw.choice(["none", "unpinned", "pinned", "frozen", "frozen", "wrong"])
        if style == "none" and not self.given:
            imports = ()
        lines = () if style == "none" else self.draw_lines(imports, style)
        is_locked = style == "frozen" and all(line.operator for line in lines)
        form = "requirements.txt" if draw.random() < 0.35 else draw.choice(FORMS + LOCKS * 2 * is_locked)
        self.projects.append(Project(imports, form, lines))
        return self.projects[-1]

    def draw_run(self, number: int) -> Run:
        draw = self.random
        count = {"lone": 1, "class": draw.choice([2, 2, 3]), "assignment": draw.choice([1, 2])}[self.kind]
        projects = {f"s{number}{letter}": self.draw_project() for letter in "abc"[:count]}
        chance = draw.random()
        event = (self.draw_event() if chance < 0.15 else
                 Event("outage", count=draw.choice([1, 1, 2, 1000])) if chance < 0.22 else None)
        return Run(draw.randrange(len(self.installers)), projects, event, draw.randrange(12) if event else 0)

    def __str__(self) -> str:
        return "\n".join([f"{self.kind} on {self.installers}, {self.unfit}, instructor's tests: {self.tests}",
                          f"index: {sorted(self.first)}", *map(str, self.steps)])
