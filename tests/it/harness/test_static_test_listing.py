"""What the source of an instructor's module says before any of it runs."""
import ast
import pathlib
import textwrap

import harness
import pytest

source = harness.load("source")


def listed(text, *patterns):
    return dict(source.list_functions(ast.parse(textwrap.dedent(text)), *patterns))


def test_functions_classes_and_unittest():
    assert list(listed("""
        import unittest
        from unittest import TestCase as Case
        def test_a(): pass
        async def test_b(): pass
        def helper(): pass
        class TestOuter:
            def test_c(self): pass
            class TestInner:
                def test_d(self): pass
        class Helper:
            def test_no(self): pass
        class Unit(unittest.TestCase):
            def test_e(self): pass
            def check(self): pass
        class Lower(Unit):
            def test_f(self): pass
    """)) == ["test_a", "test_b", "TestOuter::test_c", "TestOuter::TestInner::test_d", "Unit::test_e",
              "Lower::test_e", "Lower::test_f"]


@pytest.mark.parametrize("text", [
    "if here:\n    def test(): pass",
    "@pytest.fixture\ndef test_client(): pass",
    "@parameterized.expand([1])\ndef test(): pass",
    "def test(): pass\ntest = None",
    "def test(): pass\ndel test",
    "def test(): pass\ntest.__test__ = False",
    "__test__ = False\ndef test(): pass",
    "class TestA:\n    def __init__(self): pass\n    def test(self): pass",
    "class TestA:\n    __test__ = False\n    def test(self): pass",
    "class TestA(Imported):\n    def test(self): pass",
    "@ddt\nclass TestA(unittest.TestCase):\n    def test(self): pass",
    "class TestA(TestA):\n    def test(self): pass",
])
def test_what_is_not_certain_is_not_listed(text):
    assert listed(text) == {}


def test_markers():
    assert listed("""
        import pytest
        from pytest import mark
        from unittest.mock import patch
        pytestmark = [pytest.mark.all]
        slow = pytest.mark.slow(1)
        @slow
        @patch("os.getcwd")
        def test_a(cwd): pass
        @mark.parametrize("x", [1])
        class TestA:
            pytestmark = mark.inner
            @pytest.mark.hard
            def test_b(self, x): pass
    """) == {"test_a": ["all", "slow"], "TestA::test_b": ["all", "hard", "inner", "parametrize"]}


def test_patterns_of_settings():
    text = "def check_a(): pass\ndef test_b(): pass\nclass SpecA:\n    def check_c(self): pass"
    assert list(listed(text, ["check_*"], ["Spec"])) == ["check_a", "SpecA::check_c"]


def make(root, *names):
    for name in names:
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()


def find(root, *names):
    found = source.find_code(str(root), names, lambda path: path == str(root / "tests"))
    return [str(pathlib.Path(path).relative_to(root)) for path in found]


def test_code_in_a_folder(tmp_path):
    make(tmp_path, "app/calc.py", "docs/conf.py", "tests/calc.py", "venv/lib/calc.py")
    assert find(tmp_path, "calc", "pytest", "json", "numpy") == ["app"]
    make(tmp_path, "old/calc.py")  # which of the two?
    assert find(tmp_path, "calc") == []
    make(tmp_path, "calc.py")
    assert find(tmp_path, "calc") == []


def test_imports():
    tree = ast.parse("import a.b, c as d\nfrom e.f import g\nfrom . import h\nfrom .i import j\n"
                     "def test():\n    k = pytest.importorskip('l.m')\n    importlib.import_module(n)")
    assert source.list_imports(tree) == {"a", "c", "e", "l"}


def test_a_file_that_is_no_python(tmp_path):
    (tmp_path / "test_a.py").write_bytes(b"def test(:")
    assert source.parse(str(tmp_path / "test_a.py")) is None
    assert source.parse(str(tmp_path / "test_b.py")) is None
