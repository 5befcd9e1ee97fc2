"""How the tests of a file are distributed over slices (runner/harness/slices.py)."""

from __future__ import annotations

import random

import harness
import pytest

SLICES = vars(harness.load("slices"))
assign = SLICES["assign"]
Test = tuple[str, str, list[str]]


def make_file(dice: random.Random) -> list[list[Test]]:
    """The cases of each function."""
    functions = []
    for number in range(dice.randint(1, 30)):
        home = [f"Class{number // 4}"] * (number // 4 % 3 == 1)
        cases = []
        for case in range(dice.choice((1, 1, 3, 40))):
            name = f"test_{number}[{case}]"
            groups = sorted({f"@{dice.randrange(4)}" for _ in range(dice.choices((0, 1, 2), (30, 2, 1))[0])})
            cases.append((f"test_{number}", name, home + groups or [name]))
        functions.append(cases)
    return functions


@pytest.mark.parametrize("dealt", [0, 7])
@pytest.mark.parametrize("seed", range(30))
def test_labels_stay_together_in_any_order_of_parameters(seed: int, dealt: int) -> None:
    dice = random.Random(seed)
    functions = make_file(dice)
    tests = [test for cases in functions for test in cases]
    shuffled = [test for cases in functions for test in dice.sample(cases, len(cases))]
    slices = dict(zip((test[1] for test in tests), assign(tests, dealt)))
    assert dict(zip((test[1] for test in shuffled), assign(shuffled, dealt))) == slices
    assert set(slices.values()) <= set(range(SLICES["SLICES"]))
    found: dict[str, int] = {}
    for _, name, labels in tests:
        assert {found.setdefault(label, slices[name]) for label in labels} == {slices[name]}


def test_neighbours_are_dealt_to_different_parts() -> None:
    slices = assign([("test", f"test[{number}]", [f"test[{number}]"]) for number in range(300)], 3)
    assert sorted(slices[:3]) == [0, 21, 42] and slices == slices[:3] * 100


def test_files_begin_at_different_parts() -> None:
    assert {assign([("test", "test", [f"{file}.py::Test"])], 4)[0] for file in range(30)} == {0, 16, 32, 48}


def test_single_tests_are_spread_evenly_in_their_order() -> None:
    names = [f"test[{number}]" for number in range(128)]
    assert assign([("test", name, [name]) for name in names]) == [number // 2 for number in range(128)]
