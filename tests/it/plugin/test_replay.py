"""The plugin does not trust the journal of a process."""

from __future__ import annotations

import contextlib
import itertools
import json
import random
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "python"))

from testmesh.plugin import journals
from testmesh.plugin.replay import Process, read_process

pytestmark = pytest.mark.harmless

TOP = Path("/project")
FIELDS = {"failed": ["tests/test_a.py::test_a"], "modules": ["tests/test_a.py"],
          "tests": [["tests/test_a.py", "f", "p", 0, 1]], "seeds": {"randomly_seed": 3}, "hash_seed": "7"}


def read(**fields: object) -> Process | None:
    return read_process(json.dumps({"replay": {**FIELDS, **fields}}).encode(), TOP, TOP / "tests")


def test_a_journal_names_only_seeds_and_files_of_the_project() -> None:
    process = read(modules=["../a.py", "/a.py", ".git/a.py", "a.py"], seeds={"basetemp": 1, "randomly_seed": 3})
    assert process and process.failed == ["test_a.py::test_a"]
    assert (process.modules, process.seeds, process.hash_seed) == ([TOP / "a.py"], {"randomly_seed": 3}, 7)


def test_damage_raises_nothing_but_a_usage_error() -> None:
    values: list[object] = [None, 1, "x", float("inf"), [], {}]
    for field, value in itertools.product(FIELDS, values):
        for nested in (value, [value], [[value] * 5], {"a_seed": value}):
            with contextlib.suppress(pytest.UsageError):
                read(**{field: nested})
    for text in (b"", b"\xff", b"[]", b"[" * 100000, b'{"replay": 1}'):
        with pytest.raises(pytest.UsageError, match="damaged"):
            read_process(text, TOP, TOP)


def test_a_randomly_damaged_journal_is_refused_or_has_the_right_types() -> None:
    whole = json.dumps({"properties": {"t": [["a", "b"]]}, "warnings": {"t": 2}, "written": ["x"], "replay": FIELDS,
                        "checks": {"c": None}, "worker": [{}, {"k": {"$set": [1]}}, 3],
                        "exit": ["t", "enough", 7, False], "advice": {"t": "set it"}})
    assert journals.parse(whole.encode()) == ({"t": [["a", "b"]]}, {"t": 2}, ["x"], True, {"c": None},
                                              ({}, {"k": {"$set": [1]}}, 3), ("t", "enough", 7, False),
                                              {"t": "set it"})
    dice, accepted = random.Random(1), 0
    for _ in range(20000):
        start = dice.randrange(len(whole))
        value = dice.choice(["", "null", "-1", "1e999", "1e30", "[]", "{}", '"x"', "[[1]]", "[" * 2000])
        text = (whole[:start] + value + whole[start + dice.randrange(24):]).encode()
        with contextlib.suppress(pytest.UsageError):
            read_process(text, TOP, TOP)
        if journal := journals.parse(text):
            accepted += 1
            assert all(list(map(type, pair)) == [str, str] for pairs in journal.properties.values() for pair in pairs)
            assert all(count in range(journals.WARNINGS_MAX + 1) for count in journal.warnings.values())
            assert all(isinstance(name, str) for name in journal.written)
    assert 0 < accepted < 20000
