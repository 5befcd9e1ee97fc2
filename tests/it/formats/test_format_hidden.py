"""Hidden Python tests are absent from the files of visible ones, and everything else stays on its line."""
from __future__ import annotations

import ast
import os
import pathlib
import random
import textwrap

import formats
import pytest


def survey(tmp_path: pathlib.Path, rows: list[str], **files: str) -> formats.Surveyed:
    return formats.survey(tmp_path, {name + ".py": textwrap.dedent(text) for name, text in files.items()},
                          {"conceal": "yes"}, dict.fromkeys(rows, "name"))


@pytest.mark.parametrize("path", ["test_a.py", "checks.py"])
def test_concealing_is_the_default_and_no_format(tmp_path: pathlib.Path, path: str) -> None:
    files = {path: "def test_a(): 1\ndef test_b(): 'SECRET'"}
    surveyed = formats.survey(tmp_path, files, {}, {"test_b": "name"})
    assert (surveyed.report["modules"], surveyed.report["formats"]) == ([".hidden/" + path, path], [])
    assert "SECRET" not in visible_text(surveyed) and surveyed.tests[path].decode() == files[path]
    assert formats.survey(tmp_path, files, {"conceal": "no"}, {"test_b": "name"}).report["modules"] == [path]


@pytest.mark.parametrize("head, hidden, is_refused", [
    ("class Test:", "test_b", True), ("class Test:", "test_a", False),
    ("class T(TestCase):", "test_b", False), ("class T(TestCase):", "test_a", True)])
def test_a_hidden_test_before_a_visible_one_needs_a_decision(tmp_path: pathlib.Path, head: str, hidden: str,
                                                             is_refused: bool) -> None:
    files = {"test_a.py": head + "\n def test_b(_): 1\n def test_a(_): 2"}
    for options in {}, {"conceal": "yes"}, {"conceal": "no"}:
        report = formats.survey(tmp_path, files, options, {hidden: "name"}).report
        assert ("`conceal = no`" in report.get("refusal", "")) == (is_refused and not options)


@pytest.mark.soak
@pytest.mark.parametrize("more", [
    {"1.in": "1", "1.out": "1"},
    {"pytest.ini": "[pytest]\naddopts = --doctest-modules"},
    {"test_a.py": "def load_tests(loader, tests, pattern): return tests\n"},
    {"test_a.py": "if __name__ == '__main__': unittest.main(buffer=True)\n"},
    {".github/classroom/autograding.json": '{"tests": [{"name": "all", "run": "grep -q test_b test_a.py"}]}'},
], ids=["pairs", "doctests", "load_tests", "buffered", "classroom"])
def test_other_formats_keep_their_tests(tmp_path: pathlib.Path, more: dict[str, str]) -> None:
    module = '">>> 1\\n1"\nimport unittest\nclass T(unittest.TestCase):\n def test_a(_): 1\n def test_b(_): 1 / 0\n'
    files = {**more, "test_a.py": module + more.get("test_a.py", "")}
    concealed, plain = ({name.replace(".hidden/", ""): result.outcome for name, result in formats.survey(
        tmp_path, files, options, {"test_b": "name"}).run({"main.py": "print(1)"}).items()}
        for options in ({}, {"conceal": "no"}))
    assert concealed == plain != {}


@pytest.mark.parametrize("hidden", [{}, {"test_a": "name"}], ids=len)
def test_the_key_takes_only_yes_or_no(tmp_path: pathlib.Path, hidden: dict[str, str]) -> None:
    report = formats.survey(tmp_path, {"test_a.py": "def test_a(): 1"}, {"conceal": "maybe"}, hidden).report
    assert report["refusal"] == "testmesh.ini, line 1: conceal must be yes or no"


def read_visible(surveyed: formats.Surveyed) -> dict[str, bytes]:
    """The Python files as a job of visible tests has them."""
    root = surveyed.lay_out({})
    formats.load("_job").read_vault(str(root), ["test_a.py"], "formats" in surveyed.report, ())
    return {path: (root / path).read_bytes() for path in surveyed.tests if path.endswith(".py")}


def visible_text(surveyed: formats.Surveyed) -> str:
    return b"".join(read_visible(surveyed).values()).decode()


@pytest.mark.parametrize("row, is_named", [
    ("tests/test_a.py", True), ("test_a.py", True), ("a.py", False), ("test_a.py::Calc", True), ("Calc", True),
    ("test_x", True), ("Calc::test_x", True), ("test_x[2]", False), ("test_", False), ("test_b.py::test_x", False),
    ("Other::test_x", False)])
def test_what_a_row_names(row: str, is_named: bool) -> None:
    assert bool(formats.load("_blank").find_visibility({row: "hidden"}, "tests/test_a.py", "Calc::test_x")) == is_named


def test_a_function_goes_with_its_decorators_comments_and_private_helpers(tmp_path: pathlib.Path) -> None:
    surveyed = survey(tmp_path, ["test_b"], test_a='''
        import pytest
        CASES = ["SECRET"]
        TEXT = """
        # of the text"""
        def reference(): return "SECRET" + TEXT
        # SECRET
        @pytest.mark.parametrize("x", CASES)
        def test_b(x):
            assert x + TEXT == reference()
            # SECRET

        # of test_c
        def test_c(): assert TEXT
        ''')
    assert visible_text(surveyed) == '\nimport pytest\npass\nTEXT = """\n# of the text"""\npass\n\npass\n\n\n\n\n' \
        "# of test_c\ndef test_c(): assert TEXT\n"
    assert {name: result.outcome for name, result in surveyed.run({}).items()} == {
        "test_a.py::test_c": "passed", ".hidden/test_a.py::test_b[SECRET]": "passed"}


def test_what_visible_tests_need_stays(tmp_path: pathlib.Path) -> None:
    surveyed = survey(tmp_path, ["test_b.py", "test_called", "test_first", "test_many"], test_a="""
        from test_b import Base
        class TestA(Base):
            def test_first(self): TestA.state = 1
            def test_a(self): self.test_called()
            def test_called(self): "CALLED"
            @parameterized.expand([1, 2])
            def test_many(self, x): pass
        """, test_b="""
        class Base:
            def setup_method(self): "SETUP"
            def test_inherited(self): "INHERITED"
        @pytest.fixture
        def test_data(): "FIXTURE"
        def test_b(): "SECRET"
        class TestB(Base):
            DATA = "SECRET"
        """)
    text = visible_text(surveyed)
    assert "SECRET" not in text and all(word in text for word in ("CALLED", "SETUP", "INHERITED", "FIXTURE"))
    warning, = surveyed.report["warnings"]
    assert warning.endswith(": TestA::test_called, TestA::test_first, TestA::test_many")


def test_an_inherited_test_goes_if_all_classes_hide_it(tmp_path: pathlib.Path) -> None:
    surveyed = survey(tmp_path, ["test_all", "One::test_one"], helper="""
        class Mixin:
            def test_all(self): "SECRET"
            def test_one(self): "SHARED"
        """, test_a="""
        import unittest, helper
        class One(helper.Mixin, unittest.TestCase): pass
        class Two(One): pass
        """)
    assert "SECRET" not in visible_text(surveyed) and "SHARED" in visible_text(surveyed)
    assert set(surveyed.run({})) == {"test_a.py::Two::test_one", ".hidden/test_a.py::One::test_all",
                                     ".hidden/test_a.py::One::test_one", ".hidden/test_a.py::Two::test_all"}


def test_whole_files_need_no_format(tmp_path: pathlib.Path) -> None:
    assert "formats" not in survey(tmp_path, ["test_b.py"], test_a="def test(): 1", test_b="def test(): 2").report


def test_random_modules_keep_their_other_lines(tmp_path: pathlib.Path) -> None:
    seed = int(os.environ.get("SEED", "0")) or random.SystemRandom().randrange(1, 2**31)
    print(f"SEED={seed}")
    chance = random.Random(seed)
    shapes = ["def N(): 'Wé'", "@a\n@b('W',\n 1)\nasync def N():\n>return '''\nW\n# W'''", "# W\ndef N():\n>'W'\n>#W",
              "def N(x=(\n'W')):\n>if x: \\\n 'W'\n\n", "def N():\n>'W\x0c\x85'  # W"]
    for _ in range(100):
        step, text, rows = chance.choice(["  ", "\t"]), "def test(): pass\n", []
        for number in range(chance.randrange(1, 6)):
            head = chance.choice(["", f"class Test{number}:\n"])
            is_secret = chance.random() < 0.5
            rows += [f"test_{number}"] * is_secret
            body = chance.choice(shapes).replace("N", f"test_{number}").replace("W", "SECRET" if is_secret else "open")
            text += head + "".join(step * bool(head) + line + "\n" for line in body.replace(">", step).split("\n"))
        encoding = chance.choice(["utf-8", "utf-8-sig", "latin-1"])
        text = f"# coding: {encoding.replace('-sig', '')}\n" + text[:chance.choice([-1, None])]
        before = text.replace("\n", chance.choice(["\n", "\r\n", "\r"])).encode(encoding)
        left = read_visible(formats.survey(tmp_path, {"test_a.py": before}, {"conceal": "yes"},
                                           dict.fromkeys(rows, "count")))["test_a.py"]
        assert b"SECRET" not in left, text
        old, new = ([ast.dump(node, include_attributes=True) for node in ast.walk(ast.parse(data))
                     if getattr(node, "name", "").startswith("test") and getattr(node, "name", "") not in rows]
                    for data in (before, left))
        assert old == new, text
