"""Recognises the tests that the caller (`pytest --mesh`) has collected among those that a process on the mesh collects.

The plugin and the node's harness both run this file, so it needs only pytest and works with Python 3.8. Ids may contain
secrets, and therefore only their digests are sent. They are in tests.json, with paths relative to the project:

    {"modules": {path: [[rank, flags, function, parameters, position, cases]]},   in the order of their first tests
     "alike": {rank: digest},    the field `alike` of each Identity that has one
     "units": {rank: number},    the tests that an xdist_group ties to other modules, with their number in "together"
     "read": [path],             other files that the caller collected, with whatever result
     "imported": [path],         the Python modules that every process imports
     "local": [path],            the modules whose tests all have the marker mesh_local
     "loaded": [name],           those of SUBMODULES that the caller's collection has imported
     "selected": count,          all tests of the caller, including those that run on its own machine
     "fixtures": [name],         the used fixtures of plugins that check something at the session's end
     "seeds": {option: value}}

The rank is the index of a test in the caller's order, and the flags say whether a skip or xfail mark applies. The last
four fields are its Identity.
"""

from __future__ import annotations

import collections
import itertools
import re
from _blake2 import blake2b  # a project may have a hashlib.py
from operator import attrgetter
from typing import Any, Generator, Iterable, Iterator, NamedTuple, Sequence

import pytest

SUBMODULES = ("concurrent.futures", "unittest.mock")  # a file may use them after another file has imported them
SECRET_MIN = 8  # a node does not mask shorter secrets (VARIABLES_MASK_MIN in node/prepare/variables.h)
SECRET = "?"  # stands for parameters that contain one; real ones begin with a bracket
PLAIN_MAX = 8000  # characters; the harness may shorten a longer id
# This suffix gives the rank of a test whose name is not the caller's id, and says how the test was matched.
RANKED = re.compile(r" (?P<how>[#~])(?P<rank>[0-9]{1,9})\Z")
BY_DIGEST, BY_POSITION = "#", "~"


class Identity(NamedTuple):
    function: str  # a digest
    parameters: str  # a digest, or "" if they contain a secret, which could be guessed from a digest
    position: int  # among the cases of the function, before any selection
    cases: int  # the number of those cases; 0 for a test that a hook added
    alike: str = ""  # a digest of the parameters' portable form; "" if that is no other

    @property
    def row(self) -> tuple[str, str, int, int]:
        """The fields of a row in a list of tests or in a journal."""
        return self.function, self.parameters, self.position, self.cases

    @property
    def portable(self) -> str:
        return self.alike or self.parameters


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


def strip_indexes(item: pytest.Item, text: str) -> str:
    """pytest names an object or a very long text by its argument and its index: "given7" becomes "given"."""
    values = getattr(getattr(item, "callspec", None), "params", {})
    for name, value in values.items():
        if name in text and not (isinstance(value, str) and value in text):
            text = re.sub(r"(?<=[-\[])%s[0-9]+(?=[-\]])" % re.escape(name), name, text)
    return text


def make_portable(cases: Sequence[pytest.Item], texts: Sequence[str], top: str) -> list[str]:
    """Rewrites the parameters of all cases of a function, so that they depend neither on the system's slashes nor on
    the order of a folder's listing. A form without indexes matches only if both sides have the same cases; otherwise
    random values would match by chance."""
    slashed_top = to_slashes(top)
    slashed = [to_slashes(text).replace(slashed_top, "\0") for text in texts]
    stripped = list(map(strip_indexes, cases, slashed))
    if stripped == slashed:
        return slashed
    whole = digest("\n".join(sorted(stripped)))
    repeats: dict[str, Iterator[int]] = collections.defaultdict(itertools.count)
    return [f"{whole}{text}{next(repeats[text])}" for text in stripped]


class CaseCounter:
    """A plugin that numbers the cases of each function, before --lf, an argument or a hook selects among them."""

    def __init__(self) -> None:
        # All cases of an item's function, by the id() of the item, whose hash a hook may change.
        self.cases_of: dict[int, list[pytest.Item]] = {}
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
            self.cases_of.update(dict.fromkeys(map(id, cases), cases))

    def identify(self, items: Sequence[pytest.Item], top: str, secrets: Iterable[str] = ()) -> list[Identity]:
        """Returns the identity of each item. The project's folder `top` is removed from the parameters, so that a path
        below it has the same digest on both sides."""
        escaped, plain = id_forms(top)
        groups = [self.cases_of.get(id(item), [item]) for item in items]
        groups = list({id(cases): cases for cases in groups}.values())
        texts = [[split(item.nodeid)[1].replace(escaped, "\0").replace(plain, "\0") for item in cases]
                 for cases in groups]
        whole = "\n".join(itertools.chain.from_iterable(texts))
        used = {form for secret in secrets if len(secret) >= SECRET_MIN for form in id_forms(secret) if form in whole}
        identities = {}
        for cases, own in zip(groups, texts):
            public = [SECRET if any(form in text for form in used) else text for text in own]
            for at, (item, text, portable) in enumerate(zip(cases, public, make_portable(cases, public, escaped))):
                identities[id(item)] = Identity(
                    digest(split(item.nodeid)[0]), "" if text == SECRET else digest(text), at,
                    len(self.cases_of.get(id(item), ())), "" if text in (SECRET, portable) else digest(portable))
        return [identities[id(item)] for item in items]


def pair(wanted: Sequence[Identity], found: Sequence[Identity]) -> dict[int, int]:
    """Maps indexes of `wanted` to distinct indexes of `found`, within one module.

    Equal ids come first, because the parameters from a set have another order in each process. Next come equal
    portable forms. A test that is left over takes the case at its position, if its function has the same number of
    cases on both sides."""
    pairs: dict[int, int] = {}
    for key in (attrgetter("function", "parameters"), attrgetter("function", "portable"),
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
        """The caller's id `is_equal` to `nodeid`, or `is_alike` in its portable form, or neither."""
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
