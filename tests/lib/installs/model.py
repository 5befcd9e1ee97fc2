"""Which versions an installation may choose, by brute force over a tiny index. It shares no code with the product."""
from __future__ import annotations

import itertools
from functools import lru_cache
from typing import FrozenSet, Iterable, Iterator, NamedTuple, Tuple

UNBUILDABLE = ("fails-in-metadata", "fails-in-build")  # the other forms are "wheel" and "source"


class Line(NamedTuple):
    name: str
    operator: str = ""
    version: int = 0

    def allows(self, version: int) -> bool:
        return {"": True, "==": version == self.version, ">=": version >= self.version,
                "<": version < self.version}[self.operator]

    def __repr__(self) -> str:
        return f"{self.name}{self.operator}{self.version}.0" if self.operator else self.name


class Release(NamedTuple):
    """All releases of a package need the same packages, but in different versions."""
    name: str
    version: int
    needs: Lines = ()
    form: str = "wheel"
    is_broken: bool = False  # it installs, but cannot be imported
    is_yanked: bool = False

    def __repr__(self) -> str:
        return (f"{self.name} {self.version}.0 ({self.form}{', broken' * self.is_broken}{', yanked' * self.is_yanked}"
                + "".join(f", needs {line}" for line in self.needs) + ")")


Lines = Tuple[Line, ...]
Releases = FrozenSet[Release]


class Installation(NamedTuple):
    releases: Releases = frozenset()
    is_complete: bool = True  # nothing was left out or replaced
    lines: Lines = ()  # those that were installed


def closure(index: Releases, names: Iterable[str]) -> set[str]:
    found = set(names)
    more = {line.name for release in index if release.name in found for line in release.needs}
    return found if more <= found else closure(index, found | more)


def versions_of(releases: Iterable[Release]) -> dict[str, int]:
    return {release.name: release.version for release in releases}


def pins_of(releases: Releases, names: Iterable[str]) -> Lines:
    return tuple(Line(name, "==", version) for name, version in sorted(versions_of(releases).items()) if name in names)


def solutions(index: Releases, lines: Lines, earlier: Releases = frozenset()) -> Iterator[Releases]:
    """Yields every consistent set. A yanked release needs a pin, or must have been chosen `earlier`."""
    def is_candidate(release: Release) -> bool:
        is_wanted = (Line(release.name, "==", release.version) in lines
                     or versions_of(earlier).get(release.name) == release.version)
        return (is_wanted or not release.is_yanked) and all(
            line.allows(release.version) for line in lines if line.name == release.name)

    names = sorted(closure(index, (line.name for line in lines)))
    for chosen in itertools.product(*([each for each in sorted(index) if each.name == name and is_candidate(each)]
                                      for name in names)):
        versions = versions_of(chosen)
        if all(line.allows(versions[line.name]) for release in chosen for line in release.needs):
            yield frozenset(chosen)


def resolve(index: Releases, lines: Lines, earlier: Releases = frozenset()) -> list[Releases]:
    """Returns the solutions that no other one beats in every package. An earlier version is best, then the newest."""
    kept = versions_of(earlier)
    ranks = {found: [(kept.get(each.name) == each.version, each.version) for each in sorted(found)]
             for found in solutions(index, lines, earlier)}
    best: list[Releases] = []
    for found in sorted(ranks, key=ranks.__getitem__, reverse=True):
        if not any(all(a >= b for a, b in zip(ranks[other], ranks[found])) for other in best):
            best.append(found)
    return best


def sift(index: Releases, lines: Lines, fixed: Lines, earlier: Releases) -> Iterator[Lines]:
    """Yields the lists that unpin or drop some of `lines`, and in which no such change is needless."""
    def apply(changes: tuple[int, ...]) -> Lines:
        return fixed + tuple(Line(line.name) if change else line for line, change in zip(lines, changes) if change < 2)

    working: list[tuple[int, ...]] = []
    for changes in itertools.product(*((0, 1, 2) if line.operator else (0, 2) for line in lines)):
        is_needless = any(all(a <= b for a, b in zip(other, changes)) for other in working)
        if not is_needless and next(solutions(index, apply(changes), earlier), None) is not None:
            working.append(changes)
            yield apply(changes)


def may_fail_to_build(index: Releases, lines: Lines) -> set[str]:
    """Returns the packages of which a resolver may try a release that cannot be built."""
    usable = frozenset(each for each in index if each.form not in UNBUILDABLE)
    may_unpin = next(solutions(usable, lines), None) is None
    needed = closure(index, (line.name for line in lines))
    return {each.name for each in index - usable if each.name in needed and (
        may_unpin or all(line.allows(each.version) for line in lines if line.name == each.name))}


def put_back(index: Releases, pins: Lines, fixed: Lines, earlier: Releases) -> Iterator[Lines]:
    """Yields the one list with each of `pins` that can be installed beside those before it."""
    for pin in pins:
        if next(solutions(index, (*fixed, pin), earlier), None) is not None:
            fixed += (pin,)
    yield fixed


@lru_cache(maxsize=4096)
def install(index: Releases, lines: Lines, fixed: Lines = (), earlier: Releases = frozenset(),
            are_pins: bool = False) -> set[Installation]:
    """Returns each right outcome. After a failed build, a node may take only wheels of that package."""
    failing = sorted(may_fail_to_build(index, fixed + lines))
    found = set()
    for count in range(len(failing) + 1):
        for names in itertools.combinations(failing, count):
            usable = frozenset(each for each in index if each.form == "wheel"
                               or each.form == "source" and each.name not in names)
            found |= {Installation(releases, kept == fixed + lines, kept)
                      for kept in (put_back if are_pins else sift)(usable, lines, fixed, earlier)
                      for releases in resolve(usable, kept, earlier)}
    return found


def choose_pins(pins: Lines, base: Releases, imports: set[str], named: set[str], tested: set[str]) -> Lines:
    """Returns the student's pins that count, imported ones first. The instructor lists the packages `named`, and the
    instructor's tests import those `tested`."""
    needed = closure(frozenset(each for each in base if each.name not in named), imports)
    counting = (needed & set(versions_of(base))) - named - tested
    return tuple(sorted((pin for pin in pins if pin.name in counting), key=lambda pin: pin.name not in imports))


def visible(releases: Releases, imports: Iterable[str]) -> dict[str, int]:
    """Returns the versions that code can see through the imports that work."""
    seen: dict[str, int] = {}
    for name in set(imports) & set(versions_of(releases)):
        loaded = [each for each in releases if each.name in closure(releases, [name])]
        if not any(each.is_broken for each in loaded):
            seen.update(versions_of(loaded))
    return dict(sorted(seen.items()))
