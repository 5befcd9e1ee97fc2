"""Recognises the tests that the caller (`pytest --mesh`) has collected among those that a process on the mesh collects.

The plugin and the node's harness both run this file, so it needs only pytest and works with Python 3.8. Ids may contain
secrets, and therefore only their digests are sent. They are in tests.json, with paths relative to the project:

    {"modules": {path: [[rank, flags, function, parameters, position, cases]]},   in the order of their first tests
     "slashed": {rank: digest},  the field `slashed` of each Identity that has one
     "read": [path],             other files that the caller collected, with whatever result
     "imported": [path],         the Python modules that every process imports
     "local": [path],            the modules whose tests all have the marker mesh_local
     "selected": count,          all tests of the caller, including those that run on its own machine
     "fixtures": [name],         the used fixtures of plugins that check something at the session's end
     "seeds": {option: value}}

The rank is the index of a test in the caller's order, and the flags say whether a skip or xfail mark applies. The last
four fields are its Identity.
"""

from __future__ import annotations

import collections
import re
from _blake2 import blake2b  # a project may have a hashlib.py
from operator import attrgetter
from typing import Any, Generator, Iterable, NamedTuple, Sequence

import pytest

SECRET_MIN = 8  # a node does not mask shorter secrets (VARIABLES_MASK_MIN in node/prepare/variables.h)
PLAIN_MAX = 8000  # characters; the harness may shorten a longer id
# This suffix gives the rank of a test whose name is not the caller's id, and says how the test was matched.
RANKED = re.compile(r" (?P<how>[#~])(?P<rank>[0-9]{1,9})\Z")
BY_DIGEST, BY_POSITION = "#", "~"


class Identity(NamedTuple):
    function: str  # a digest
    parameters: str  # a digest, or "" if they contain a secret, which could be guessed from a digest
    position: int  # among the cases of the function, before any selection
    cases: int  # the number of those cases; 0 for a test that a hook added
    slashed: str = ""  # like `parameters`, with slashes for backslashes; "" if that makes no difference

    @property
    def row(self) -> tuple[str, str, int, int]:
        """The fields that all releases know."""
        return self.function, self.parameters, self.position, self.cases

    @property
    def any_slashes(self) -> str:
        return self.slashed or self.parameters


def digest(text: str) -> str:
    return blake2b(text.encode("utf-8", "backslashreplace"), digest_size=8).hexdigest()


def split(nodeid: str) -> tuple[str, str]:
    """The function and the parameters, such as ("TestA::test_b", "[1]")."""
    function, bracket, rest = nodeid.partition("::")[2].partition("[")
    return function, bracket + rest


def id_forms(text: str) -> list[str]:
    """The forms that a text has in an id: pytest escapes it unless a setting says otherwise."""
    return [text.encode("unicode_escape").decode("ascii"), text]


def to_slashes(text: str) -> str:
    return text.replace("\\\\", "/").replace("\\", "/")


class CaseCounter:
    """A plugin that numbers the cases of each function, before --lf, an argument or a hook selects among them."""

    def __init__(self) -> None:
        self.positions: dict[int, tuple[int, int]] = {}  # by the id() of an item, whose hash a hook may change
        self.items: list[pytest.Item] = []

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_make_collect_report(self) -> Generator[None, Any, None]:
        outcome = yield
        if outcome.excinfo:
            return
        functions = collections.defaultdict(list)
        for node in outcome.get_result().result:
            if isinstance(node, pytest.Item):
                functions[split(node.nodeid)[0]].append(node)
        for cases in functions.values():
            self.items += cases
            self.positions.update((id(item), (at, len(cases))) for at, item in enumerate(cases))

    def identify(self, items: Sequence[pytest.Item], top: str, secrets: Iterable[str] = ()) -> list[Identity]:
        """Returns the identity of each item. The project's folder `top` is removed from the parameters, so that a path
        below it has the same digest on both sides."""
        escaped, plain = id_forms(top)
        parts = [(function, text.replace(escaped, "\0").replace(plain, "\0"))
                 for function, text in (split(item.nodeid) for item in items)]
        whole = "\n".join(text for _, text in parts)
        used = {form for secret in secrets if len(secret) >= SECRET_MIN for form in id_forms(secret) if form in whole}
        slashed_top = to_slashes(escaped)
        identities = []
        for item, (function, text) in zip(items, parts):
            is_secret = any(form in text for form in used)
            slashed = to_slashes(text).replace(slashed_top, "\0")
            identities.append(Identity(digest(function), "" if is_secret else digest(text),
                                       *self.positions.get(id(item), (0, 0)),
                                       "" if is_secret or slashed == text else digest(slashed)))
        return identities


def pair(wanted: Sequence[Identity], found: Sequence[Identity]) -> dict[int, int]:
    """Maps indexes of `wanted` to distinct indexes of `found`, within one module.

    Equal ids come first, because the parameters from a set have another order in each process. Next come ids that
    differ only in their slashes, as the paths of Windows do. A test that is left over takes the case at its position,
    if its function has the same number of cases on both sides."""
    pairs: dict[int, int] = {}
    for key in (attrgetter("function", "parameters"), attrgetter("function", "any_slashes"),
                attrgetter("function", "position", "cases")):
        taken, free = set(pairs.values()), collections.defaultdict(list)
        for at in reversed(range(len(found))):
            if at not in taken:
                free[key(found[at])].append(at)
        for at, test in enumerate(wanted):
            if at not in pairs and free.get(key(test)):
                pairs[at] = free[key(test)].pop()
    return pairs


def plain_name(module: str, nodeid: str) -> str:
    return module + "::" + nodeid.partition("::")[2]


def substrings_of(text: str) -> Iterable[bytes]:
    """Yields all substrings of SECRET_MIN bytes. The node masks nothing in a text that shares none with a secret."""
    data = text.encode("utf-8", "backslashreplace")
    return (data[at:at + SECRET_MIN] for at in range(len(data) - SECRET_MIN + 1))


class Namer:
    """Names the tests in the results. A name is the same in every process, and leads the caller to one id."""

    def __init__(self, top: str, secrets: Iterable[str]) -> None:
        self.tops = id_forms(top)
        self.masked = {piece for secret in secrets for piece in substrings_of(secret)}

    def name(self, module: str, nodeid: str, rank: int, is_equal: bool, is_alike: bool = False) -> str:
        """The caller's id `is_equal` to `nodeid`, or `is_alike` apart from its slashes, or neither."""
        if not is_equal and not is_alike:
            return f"{module}::{split(nodeid)[0]}[...] {BY_POSITION}{rank}"
        name = plain_name(module, nodeid)
        return name if is_equal and self._is_usable_unchanged(name) else f"{name} {BY_DIGEST}{rank}"

    def _is_usable_unchanged(self, name: str) -> bool:
        """Whether the name will reach the caller as its own id: not shortened, not masked, and without a mesh path."""
        if len(name) > PLAIN_MAX or not name.isprintable() or RANKED.search(name):
            return False
        parameters = name.partition("[")[2]
        is_masked = self.masked and not self.masked.isdisjoint(substrings_of(parameters))
        return not is_masked and not any(top in parameters for top in self.tops)
