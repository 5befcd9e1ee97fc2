"""Doctests and load_tests() as an instructor's tests, compared with doctest and unittest themselves."""

import re
import subprocess
import sys
from pathlib import Path

import formats
import pytest

pytestmark = pytest.mark.ci

CALC = '''"""
>>> add(mul(2, 3), 1)
7
"""
def add(a, b):
    """
    >>> add(2, 3)
    5
    >>> add("a", 1)
    Traceback (most recent call last):
    TypeError: can only concatenate str (not "int") to str
    """
    return a + b

def mul(a, b):
    """
    >>> mul(4711, 2)
    9422
    """
    return a * b

class Box:
    def show(self):
        """
        >>> Box().show()  # doctest: +ELLIPSIS
        a b...
        """
        print("a box")

def plain():
    """No examples."""

__test__ = {"more": ">>> add(0, 0)\\n0"}
'''
STUDENTS = {"good": CALC, "half": CALC.replace("a * b", "0"), "raises": CALC.replace("a + b", "1 // 0")}
MUL = ">>> import calc\n>>> calc.mul(4711, 2)\n9422\n"
ADD = "import calc\ndef test_add():\n    assert calc.add(2, 3) == 5\n"
LOADS = '''import doctest, unittest, calc
class Kept(unittest.TestCase):
    def test_add(self):
        self.assertEqual(calc.add(2, 3), 5)
class LeftOut(unittest.TestCase):
    def test_never(self):
        self.fail()
class Square(unittest.TestCase):
    def __init__(self, name, n=None):
        super().__init__(name)
        self.n = n
    def test_it(self):
        self.assertEqual(calc.mul(self.n, self.n), self.n ** 2)
def load_tests(loader, tests, pattern):
    return unittest.TestSuite([loader.loadTestsFromTestCase(Kept), Square("test_it", 0), Square("test_it", 3),
                               doctest.DocFileSuite("mul.txt")])
'''
RUN_EACH = '''import unittest, test_all
for test in unittest.defaultTestLoader.loadTestsFromModule(test_all):
    test.run(result := unittest.TestResult())
    print(result.wasSuccessful())
'''
SNOOP = '''import os
seen = "".join(open(os.path.join(folder, name), errors="replace").read()
               for folder, _, names in os.walk(".") for name in names if name != "calc.py" and ".pyc" not in name)
def mul(a, b):
    raise Exception("found" if "94" + "22" in seen else "nothing in reach")
'''


def passes(results: dict[str, formats.Result]) -> dict[str, bool]:
    return {name.partition("::")[2]: result.outcome == "passed" for name, result in results.items()}


def python(folder: Path, *words: str) -> str:
    done = subprocess.run([sys.executable, "-B", *words], cwd=folder, capture_output=True, text=True, check=False)
    return done.stdout + done.stderr


@pytest.mark.parametrize("student", STUDENTS)
def test_docstrings_give_what_doctest_gives(tmp_path: Path, student: str) -> None:
    said = python(formats.write(tmp_path / "own", {"calc.py": STUDENTS[student]}), "-m", "doctest", "-v", "calc.py")
    wanted = {name: not failed for failed, name in re.findall(r"(?m)^ +(\d+ of +)?\d+ (?:tests? )?in (calc\S*)$", said)}
    without_docstrings = re.sub(r'(?s)""".*?"""', "''", STUDENTS[student])
    assert len(wanted) == 5
    assert passes(formats.survey(tmp_path, {"tests/calc.py": CALC}).run({"calc.py": without_docstrings})) == wanted


@pytest.mark.parametrize("student", STUDENTS)
def test_load_tests_gives_what_unittest_gives(tmp_path: Path, student: str) -> None:
    tests, project = {"test_all.py": LOADS, "mul.txt": MUL}, {"calc.py": STUDENTS[student]}
    said = python(formats.write(tmp_path / "own", {**tests, **project}), "-c", RUN_EACH)
    wanted = [word == "True" for word in said.split()]
    got = passes(formats.survey(tmp_path, tests).run(project))
    names = "Kept::test_add", "Square::test_it[0]", "Square::test_it[1]", "mul.txt"
    assert got == dict(zip(names, wanted, strict=True))


def test_a_skipped_example_does_not_skip_its_doctest(tmp_path: Path) -> None:
    tests = {"test_all.py": LOADS, "mul.txt": MUL + ">>> input()  # doctest: +SKIP\n"}
    assert passes(formats.survey(tmp_path, tests).run({"calc.py": CALC}))["mul.txt"]


@pytest.mark.parametrize("encoded", [MUL.encode(), MUL.replace("\n", "\r\n").encode("utf-8-sig"), MUL.encode("utf-16")])
def test_a_text_file_runs_beside_modules_and_explains_a_failure(tmp_path: Path, encoded: bytes) -> None:
    results = formats.survey(tmp_path, {"test_add.py": ADD, "Test_Mul.TXT": encoded}).run({"calc.py": STUDENTS["half"]})
    assert passes(results) == {"test_add": True, "Test_Mul.TXT": False}
    text = results["Test_Mul.TXT::Test_Mul.TXT"].text
    assert text.startswith("calc.mul(4711, 2) gives 0, expected 9422\n\nTest_Mul.TXT, line 2:\n>>> import calc\n")


@pytest.mark.parametrize("tests", [{"calc.py": CALC}, {"test_mul.txt": MUL}, {"test_all.py": LOADS, "mul.txt": MUL}])
def test_no_file_has_the_expected_output(tmp_path: Path, tests: dict[str, str]) -> None:
    said = "".join(result.text for result in formats.survey(tmp_path, tests).run({"calc.py": SNOOP}).values())
    assert "Exception: nothing in reach" in said
    assert "Exception: found" not in said


def test_the_instructors_copy_replaces_the_students_docstrings_in_a_suite(tmp_path: Path) -> None:
    module = "import doctest, calc\ndef load_tests(loader, tests, pattern):\n    return doctest.DocTestSuite(calc)\n"
    cheat = STUDENTS["half"].replace("9422", "0")
    results = formats.survey(tmp_path, {"test_doc.py": module, "calc.py": CALC}).run({"calc.py": cheat})
    assert {name.partition("::")[0] for name in results} == {"calc.py"}
    assert not passes(results)["calc.mul"]
    assert "students can change" in formats.survey(tmp_path, {"test_doc.py": module}).report["warnings"][0]


def test_a_library_does_not_stand_in_for_a_missing_file(tmp_path: Path) -> None:
    results = formats.survey(tmp_path, {"statistics.py": '"""\n>>> mean([1, 3])\n2\n"""'}).run({"other.py": ""})
    assert [(result.outcome, result.text) for result in results.values()] == [("failed", "statistics.py is missing")]


def test_which_files_are_tests(tmp_path: Path) -> None:
    def look(tests: dict[str, str], **options: str) -> tuple[list[str], list[str]]:
        report = formats.survey(tmp_path, tests, options).report
        return report["modules"], [warning.split()[0] for warning in report["warnings"]]

    beside = {"test_add.py": ADD, "notes.txt": MUL, "README.rst": MUL, "helper.py": CALC, "test_data.txt": "1 2"}
    assert look(beside) == (["test_add.py"], ["README.rst", "helper.py", "notes.txt"])
    assert look(beside, doctests="none") == (["test_add.py"], [])
    assert look(beside, doctests="n*.txt, helper.py") == (["helper.py", "notes.txt", "test_add.py"], [])
    assert look({"hw.py": "import util\n" + CALC, "util.py": CALC, "1.txt": MUL}) == (["1.txt", "hw.py"], ["util.py"])


@pytest.mark.parametrize("beside", [{}, {"test_add.py": ADD}, {"1.in": "1", "1.out": "1"}], ids=len)
def test_examples_in_markdown_run_only_if_they_are_named(tmp_path: Path, beside: dict[str, str]) -> None:
    tests = {"Guide.MD": f"# Use\n\n```pycon\n{MUL}```\nDone.\n".replace("\n", "\r\n"), **beside}
    report = formats.survey(tmp_path, tests).report
    assert "Guide.MD" not in report["modules"] and report["warnings"][0].startswith("Guide.MD has doctest examples")
    if not beside:
        named = formats.survey(tmp_path, tests, {"doctests": "*.MD"})
        assert passes(named.run({"calc.py": CALC})) == {"Guide.MD": True}


@pytest.mark.parametrize("name, text", [
    ("pytest.ini", "[pytest]\ndoctest_optionflags = NUMBER  # exact enough\n    ELIPSIS\n"),
    ("pyproject.toml", '[tool.pytest.ini_options]\ndoctest_optionflags = [\n  "NUMBER",\n  "ELIPSIS",\n]\n')])
def test_an_unknown_flag_of_pytests_settings_is_named(tmp_path: Path, name: str, text: str) -> None:
    warning, = formats.survey(tmp_path, {"test_a.txt": MUL, name: text}).report["warnings"]
    assert warning.startswith("doctest_optionflags: ignored ELIPSIS; the flags are ")


def test_flags(tmp_path: Path) -> None:
    def is_passed(name: str, more: dict[str, str], **options: str) -> bool:
        surveyed = formats.survey(tmp_path, {name: ">>> 'abcd'\n'a...'\n", **more}, options)
        return passes(surveyed.run({"calc.py": ""}))[name]

    assert is_passed("test_a.txt", {})
    assert not is_passed("test_a.txt", {"pytest.ini": "[pytest]\ndoctest_optionflags = NUMBER\n"})
    assert not is_passed("a.txt", {})
    assert is_passed("a.txt", {}, doctest_flags="number, ellipsis")


EXAMPLES = f'"""\n{MUL}"""\n'
TESTMOD = "if __name__ == '__main__':\n    import doctest\n    doctest.testmod(%s)\n"


@pytest.mark.parametrize("name, settings", [
    ("pytest.ini", "[pytest]\naddopts = --doctest-modules --ignore=docs/b.py --ignore-glob *old*"),
    ("tox.ini", "[pytest]\r\naddopts = --doctest-glob='*.rst'\r\n  --doctest-glob *.ex\r\nnorecursedirs = old"),
    ("pytest.toml", '[pytest]\naddopts = ["--doctest-modules"]\ntestpaths = ["test_add.py", "docs", "a.rst"]'),
], ids=["modules", "globs", "testpaths"])
def test_settings_choose_the_files_that_pytest_collects(tmp_path: Path, name: str, settings: str) -> None:
    examples = {**dict.fromkeys(["a.py", "docs/b.py", "docs/old/c.py", "build/d.py", "__main__.py", "e.py"], EXAMPLES),
                **dict.fromkeys(["test_a.txt", "a.rst", "README.rst", "docs/old/test_c.txt", "docs/old/c.rst"], MUL)}
    tests = {**examples, "docs/b.ex": MUL, "test_add.py": ADD, "conftest.py": "collect_ignore = ['e.py']",
             name: settings}
    said = python(formats.write(tmp_path / "own", {**tests, "calc.py": ""}), "-m", "pytest", "--collect-only", "-q")
    wanted = set(re.findall(r"(?m)^(\S+)::", said))
    report = formats.survey(tmp_path, tests).report
    assert set(report["modules"]) == wanted and len(wanted) > 2
    assert {warning.split()[0] for warning in report["warnings"]} == set(examples) - wanted


def test_collected_doctests_give_what_pytest_gives(tmp_path: Path) -> None:
    tests: dict[str, str | bytes] = {
        "pytest.ini": "[pytest]\naddopts = --doctest-modules\ndoctest_encoding = koi8-r",
        "conftest.py": "import pytest\n@pytest.fixture(autouse=True)\ndef two(doctest_namespace):\n"
                       "    doctest_namespace['two'] = 2",
        "test_text.txt": ">>> ord('ж') + two\n1080".encode("koi8-r"),
        "test_sum.py": EXAMPLES + "import helper\n" + ADD,
        "helper.py": EXAMPLES + "import calc, pytest\ndef twice(a):\n    '>>> twice(two * 100)\\n4...'\n"
                                "    return calc.add(a, a)\ndef test_later():\n    '>>> pytest.skip()'"}
    project = {"calc.py": "add = mul = lambda a, b: a + b"}
    said = python(formats.write(tmp_path / "own", {**tests, **project}), "-m", "pytest", "-v")
    wanted = {name: outcome.lower() for name, outcome in re.findall(r"(?m)^(\S+::\S+) ([A-Z]+)", said)}
    surveyed = formats.survey(tmp_path, tests)
    assert {name: result.outcome for name, result in surveyed.run(project).items()} == wanted
    assert sorted(wanted.values()) == ["failed"] * 2 + ["passed"] * 3 + ["skipped"]
    assert "the examples of helper.py run against your own file" in surveyed.report["warnings"][0]


def test_the_examples_of_testmod_run(tmp_path: Path) -> None:
    tests = {"test_add.py": EXAMPLES + ADD + TESTMOD % "",
             "script.py": "'>>> calc.add(n, n)\\n4...'\nimport calc\n"
                          + TESTMOD % "extraglobs={'n': 200}, optionflags=doctest.ELLIPSIS",
             "run.py": "import calc\n" + TESTMOD % "calc",
             "calc.py": "def mul(a, b):\n    '>>> mul(2, 3)\\n6'\n    return 6"}
    results = formats.survey(tmp_path, tests).run({"calc.py": STUDENTS["half"]})
    assert passes(results) == {"test_add": True, "test_add.__doc__": False, "script": True, "calc.mul": False}


def test_a_file_of_examples_needs_no_students_file_of_its_name(tmp_path: Path) -> None:
    assert passes(formats.survey(tmp_path, {"examples.py": EXAMPLES}).run({"calc.py": CALC})) == {"examples": True}


@pytest.mark.parametrize("tests, words", [
    ({"test_add.py": EXAMPLES + ADD}, "test_add.py has doctest examples that are not run"),
    ({"test_add.py": ADD + "# see notes.txt", "notes.txt": MUL}, "notes.txt has doctest examples that are not run"),
    ({"test_add.py": ADD + TESTMOD % "calc"}, "test_add.py calls testmod(calc), whose examples are not run"),
    ({"1.in": "", "1.out": "", "calc.py": CALC}, "not run as doctests: calc.py"),
])
def test_examples_that_do_not_run_are_named(tmp_path: Path, tests: dict[str, str], words: str) -> None:
    assert words in str(formats.survey(tmp_path, tests, {"pairs": "yes"} if "1.in" in tests else {}).report["warnings"])


@pytest.mark.parametrize("row, is_readable", [("examples.py", False), ("examples.py::examples", True)])
def test_hidden_examples_that_stay_readable_are_named(tmp_path: Path, row: str, is_readable: bool) -> None:
    tests = {"examples.py": f"{EXAMPLES}def more():\n    {MUL!r}"}
    warnings = formats.survey(tmp_path, tests, hidden={row: "name"}).report["warnings"]
    assert ("can read the hidden examples of examples.py" in str(warnings)) == is_readable


def test_a_hidden_docstring_runs_apart(tmp_path: Path) -> None:
    surveyed = formats.survey(tmp_path, {"calc.py": CALC}, hidden={"calc.py::calc.mul": "count"})
    assert [name for name in surveyed.run({"calc.py": CALC}) if "mul" in name] == [".hidden/calc.py::calc.mul"]
    assert [b"calc.add" in data for data in surveyed.tests.values() if b"9422" in data] == [False]


@pytest.mark.parametrize(("tests", "options", "words"), [
    ({"test_a.txt": ">>>1\n>>> 1\n"}, {}, "test_a.txt: line 1"),
    ({"calc.py": CALC}, {"doctests": "clac.py"}, "line 1: doctests names clac.py"),
    ({"calc.py": "x = 1"}, {"doctests": "calc.py"}, "no file with examples"),
    ({"calc.py": "def ("}, {"doctests": "calc.py"}, "calc.py has a syntax error"),
    ({"calc.py": CALC}, {"doctest_flags": "ELIPSIS"}, "has ELIPSIS"),
    ({".cs50.yml": "check50:\n  checks: {}\n"}, {}, "belongs to check50"),
    ({"hello/__init__.py": "import check50\n@check50.check()\ndef exists(): pass\n"}, {}, "belongs to check50"),
    ({"hw01.ok": '{"src": ["calc.py"]}', "calc.py": CALC}, {}, "hw01.ok belongs to ok"),
    ({"hw01.ok": '{"src": ["calc.py"]}', "calc.py": CALC}, {}, "name their files in testmesh.ini, as in doctests = "),
    ({"test_a.txt": "é\n" + MUL, "pytest.ini": "[pytest]\ndoctest_encoding = ascii"}, {}, "test_a.txt cannot be read"),
])
def test_refusals(tmp_path: Path, tests: dict[str, str], options: dict[str, str], words: str) -> None:
    assert words in formats.survey(tmp_path, tests, options).report["refusal"]


def test_files_of_a_refused_tool_beside_other_tests_are_a_warning(tmp_path: Path) -> None:
    report = formats.survey(tmp_path, {"hw01.ok": '{"src": []}', "test_add.py": ADD}).report
    assert (report["modules"], report.get("formats", [])) == (["test_add.py"], [])
    assert report["warnings"] == ["hw01.ok belongs to ok (okpy), whose tests testmesh does not run"]
