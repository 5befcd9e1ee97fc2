"""The survey finds slips in an instructor's tests, and none in sound ones."""
from __future__ import annotations

from pathlib import Path

import pytest
from formats import survey

ADD = "def test_add():\n    assert add(1, 2) == 3\n"


def find_slips(tmp_path: Path, source: str, *points: str) -> str:
    files = {"test_a.py": source, "helpers.py": "def same(a, b): compare(a, b)\ndef compare(a, b): assert a == b\n"
                                                "class Base:\n    def test_base(self): assert 1\n"}
    return " ".join(survey(tmp_path, files, points=dict.fromkeys(points, "1")).report["slips"])


@pytest.mark.parametrize("source", [
    "def test_x(): return mul(6, 7) == 42",
    "def test_x(): return mul(6, 7) == 42, 'wrong'",
    "def test_x(): return check_password('a') is True and not score(1) < 2",
    "def test_x(): return all(mul(n, 1) == n for n in range(3))",
    "async def test_x():\n    with open('a') as file:\n        return 'a' in file.read()",
    "@pytest.mark.parametrize('n', [1])\ndef test_x(n): return n == pytest.approx(1)",
    "class T(unittest.TestCase):\n    def test_x(self): return mul(6, 7) == 42",
])
def test_a_returned_comparison(tmp_path: Path, source: str) -> None:
    assert "test_x; write assert" in find_slips(tmp_path, source)


@pytest.mark.parametrize("source", [
    "def test_x():\n    assert f()\n    return f() == 1",
    "def test_x():\n    with pytest.raises(ValueError):\n        return f() == 1",
    "class T(unittest.TestCase):\n    def test_x(self):\n        self.assertTrue(f())\n        return f() == 1",
    "def test_x():\n    mock.assert_called_once()\n    return f() == 1",
    "def test_x():\n    if f(): pytest.fail('no')\n    return f() == 1",
    "def test_x():\n    if f(): raise ValueError\n    return f() == 1",
    "def test_x():\n    helpers.same(f(), 1)\n    return f() == 1",
    "def test_x():\n    def is_even(n): return n % 2 == 0\n    run(is_even, lambda n: n > 1)",
    "@must_be_true\ndef test_x(): return f() == 1",
    "@pytest.mark.skip\ndef test_x(): return f() == 1",
    "@pytest.fixture\ndef test_x(): return f() == 1",
    "def test_x(): return f()",
    "def is_one(n): return n == 1\n" + ADD,
    "class Fake(Base):\n    def test_connection(self): return self.port == 1\n" + ADD,
])
def test_sound_returns(tmp_path: Path, source: str) -> None:
    assert find_slips(tmp_path, source) == ""


@pytest.mark.parametrize("line", ["test_ad", "test_a.py::test_ad", "test_a.py::TestAd::test_add", "test_ad[1]",
                                  "test_a"])
def test_points_for_an_unknown_function(tmp_path: Path, line: str) -> None:
    source = "from calc import *\nfrom pytest import *\n" + ADD + "    setattr(add, 'a', vars(add))\n"
    assert find_slips(tmp_path, source, "test_add", line).endswith(f"nowhere in the tests: {line} (line 2)")


@pytest.mark.parametrize("source, line", [
    (ADD, "test_a.py"), (ADD, "test_add[a::b-1]"), (ADD, "@slow"), (ADD, "test_z*"),
    ("import helpers\nclass TestA(helpers.Base): pass", "test_a.py::TestA::test_base"),
    ("import library\nclass TestA(library.Suite): pass\n" + ADD, "TestA::test_get"),
    ("from library.tests import *\n" + ADD, "test_get"),
    (ADD + "for n in range(3): globals()[f'test_{n}'] = make(n)", "test_1"),
    (ADD + "class TestA: pass\nfor n in range(3): setattr(TestA, f'test_{n}', make(n))", "TestA::test_1"),
    ("class T(unittest.TestCase):\n    @parameterized.expand([1])\n    def test_x(self, n): assert n", "test_x_0"),
    ("scenarios('a.feature')\n" + ADD, "test_buying"),
])
def test_sound_points(tmp_path: Path, source: str, line: str) -> None:
    assert find_slips(tmp_path, source, line) == ""


def test_a_format_names_its_own_tests(tmp_path: Path) -> None:
    report = survey(tmp_path, {"1.in": "1", "1.out": "1"}, points={"output": "2", "1.in::output": "1"}).report
    assert report["slips"] == []
