"""The maximum of a whole Gradescope autograder, its repeated entries, and the first error of its script."""
from __future__ import annotations

import json
import pathlib

import pytest

import formats
from gradescope_course import HEAD, RUNNER, SCRIPT

pytestmark = pytest.mark.ci

TESTS = HEAD + """class T(unittest.TestCase):
    def tearDown(self): pass
    @weight(1)
    def test_a(self): "twice"
    @weight(1)
    def test_b(self): "twice"
    @partial_credit(3)
    def test_c(self, set_score): "once"
"""
ZIP = {"run_autograder": SCRIPT, "run_tests.py": RUNNER, "tests/test_a.py": TESTS}
WHOLE = {"gradescope": "run_autograder"}


@pytest.mark.parametrize("change, maximum", [
    ({}, 5), ({"other/test_b.py": TESTS}, 5), ({"tests/test_b.py": "from test_a import T"}, 10),
    ({"run_autograder": SCRIPT.replace("python3", "make all\npython3").replace("\n", "\r\n")}, 5),
    ({"run_autograder": SCRIPT + "python3 add_style_points.py\n"}, None),
    ({"run_autograder": SCRIPT + "echo '{\"score\": 9}' > ../results/results.json\n"}, None),
    ({"run_autograder": SCRIPT.replace("python3", "cp more/*.py tests\npython3")}, None),
    ({"run_autograder": SCRIPT.replace("run_tests", "grade")}, None),
    ({"run_tests.py": RUNNER.replace('visibility="visible"', "post_processor=scale")}, None),
    ({"tests/test_a.py": TESTS.replace("(3)", "(len(CASES))")}, None),
    ({"tests/test_a.py": TESTS + "setattr(T, 'test_d', make())\n"}, None),
    ({"tests/test_a.py": TESTS.replace("(3)", "(1000)")}, None),
])
def test_weights_are_the_maximum_only_if_nothing_else_gives_points(tmp_path: pathlib.Path, change: dict[str, str],
                                                                   maximum: int | None) -> None:
    rows = formats.survey(tmp_path, {**ZIP, **change}, WHOLE).report["points"]
    assert [row["milli"] / 1000 for row in rows] == [maximum] * bool(maximum)


def test_the_setting_overrides_the_weights(tmp_path: pathlib.Path) -> None:
    assert formats.survey(tmp_path, ZIP, {**WHOLE, "maximum": "4"}).report["points"][0]["milli"] == 4000


@pytest.mark.parametrize("name, more, points", [
    ("once", "", 3), ("test_d (test_a.T.test_d)", "", 3), ("twice", "", 6), ("of another tool", "", 6),
    ("once", "setattr(T, 'test_d', T.test_c)", 6), ("test_d (test_a.T)", "suite.addTest(T('test_d', 1))", 6)])
def test_only_entries_of_one_test_are_merged(tmp_path: pathlib.Path, name: str, more: str, points: int) -> None:
    tree = formats.load().Tree(str(formats.write(tmp_path, {**ZIP, "tests/test_a.py": TESTS + more})))
    reader = formats.load("_results")
    results = reader.read(json.dumps({"score": 2, "tests": [{"name": name, "score": 1, "max_score": 3}] * 2}).encode())
    merged = reader.merge_repeated(results, formats.load("_expected").Expected(tree).list_repeatable())
    assert (sum(each.points for each in merged), sum(each.score for each in merged)) == (points, points / 3)


@pytest.mark.parametrize("before, error", [
    ("gcc -Werror a.c\na.c:1: warning: cannot inline\n", "a.c:2:1: error: expected ';'"),
    ("Traceback (most recent call last):\n    raise KeyError\n", "KeyError"), ("", "run: 2: javac: not found")])
def test_the_first_error(before: str, error: str) -> None:
    done = formats.load("_shell").Result(1, "", before + error + "\nOSError: later\n")
    assert formats.load("autograder").find_first_error(done) == error


def test_a_stored_script_in_a_code_page_runs_only_if_that_changes_no_command() -> None:
    normalise = formats.load("autograder").normalise_script
    assert b"\nmake #" in normalise("# d'água\nmake # é só\n".encode("cp1252"))
    with pytest.raises(ValueError, match="run_autograder: line 2 is not UTF-8; save the file as UTF-8"):
        normalise('# é\r\ngrep "n # olá" out\r\n'.encode("cp1252"))
