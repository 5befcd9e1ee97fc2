"""The list of tests that travels in mirror mode: its secrecy, the matching, and the node's reader."""

from __future__ import annotations

import json
import random
import runpy
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

pytestmark = pytest.mark.harmless

ROOT = Path(__file__).resolve().parents[3]
identity = SimpleNamespace(**runpy.run_path(str(ROOT / "python/testmesh/plugin/mirror/identity.py")))
listed = SimpleNamespace(**runpy.run_path(str(ROOT / "runner/describe/describe_listed.py")))
LIST = {"modules": {"b.py": [[0, "", "f", "p", 0, 1]], "../a.py": [], "gone.py": [], "a.py": []}, "read": ["c.py"],
        "seeds": {}}


def cases(letters: str) -> list[Any]:
    """One function, with a case for each letter. A blank is a case that is not selected."""
    return [identity.Identity("f", letter, at, len(letters)) for at, letter in enumerate(letters) if letter != " "]


@pytest.mark.parametrize("wanted, found, pairs", [
    ("abc", "cab", {0: 1, 1: 2, 2: 0}), (" b ", "xyz", {0: 1}), ("abc", "cxa", {0: 2, 1: 1, 2: 0}),
    ("ab", "axy", {0: 0}), ("ab", "xa", {0: 1}), ("aa", "aa", {0: 0, 1: 1}), ("aa", "a", {0: 0}), ("a", "", {})])
def test_ids_match_before_positions(wanted: str, found: str, pairs: dict[int, int]) -> None:
    assert identity.pair(cases(wanted), cases(found)) == pairs


def identify(parameter: str, top: str, *secrets: str) -> Any:
    return identity.CaseCounter().identify([SimpleNamespace(nodeid=f"a.py::test[{parameter}]")], top, secrets)


def test_a_secret_cannot_be_guessed_from_the_list() -> None:
    assert identify("x-password", "/top", "password") == identify("x-p\\xe4ssword", "/top", "pässword")
    assert identify("x-password", "/top") != identify("x-p\\xe4ssword", "/top")


def test_a_path_in_the_project_is_no_secret() -> None:
    assert identify("/top/j\\xf6rg/shop/a", "/top/jörg/shop", "/top/jörg") == identify("/mesh/a", "/mesh")


@pytest.mark.parametrize("rest, is_plain", [("t[a b]", True), ("t[/mesh/a]", False), ("t[a\0]", False),
                                            ("step #1", False), ("t[a-part-of]", False), ("t[part-of]", True)])
def test_a_name_that_may_change_on_its_way_has_a_rank(rest: str, is_plain: bool) -> None:
    name = identity.Namer("/mesh", ["a-part-of\na secret"]).name("sub/a.py", "a.py::" + rest, 7, True)
    assert name == "sub/a.py::" + rest + ("" if is_plain else " #7")


def describe(root: Path, data: bytes) -> Any:
    (root / listed.LIST_PATH).parent.mkdir(parents=True, exist_ok=True)
    (root / listed.LIST_PATH).write_bytes(data)
    for name in ("a.py", "b.py", "../a.py"):
        (root / name).touch()
    return listed.describe_listed(str(root))


def test_the_modules_are_the_listed_files_of_the_project(tmp_path: Path) -> None:
    assert describe(tmp_path / "top", json.dumps(LIST).encode())["candidates"] == ["b.py", "a.py"]


def test_a_damaged_list_is_refused_or_harmless(tmp_path: Path) -> None:
    dice, whole = random.Random(1), json.dumps(LIST).encode()
    for data in (b"", b"[]", b"[" * 100000, whole.replace(b"[0, ", b"["), whole.replace(b'"c.py"', b"1")):
        assert "refusal" in describe(tmp_path / "top", data)
    for _ in range(500):
        at = dice.randrange(len(whole))
        piece = dice.choice((b"", b"null", b"[]", b"\\u0000", b"\\ud800", b"/", b"\xff"))
        found = describe(tmp_path / "top", whole[:at] + piece + whole[at + dice.randrange(7):])
        assert "refusal" in found or set(found["candidates"]) <= {"a.py", "b.py"}


def test_ids_that_differ_in_their_slashes_pair_after_equal_ones() -> None:
    def side(top: str, *texts: str) -> Any:
        return [identify(identity.id_forms(text)[0], top)[0] for text in texts]

    windows = side(r"C:\shop", r"cases/sub\even", r"C:\shop\odd", "C:/shop/zero", r"a\b", "a/b")
    linux = side("/mesh", "a/b", r"a\b", "/mesh/zero", "/mesh/odd", "cases/sub/even")
    assert identity.pair(windows, linux) == {0: 4, 1: 3, 2: 2, 3: 1, 4: 0}
