"""Pairs of input and output files, under plain pytest."""

import random
import types

import pytest

import formats

pairs = formats.load("pairs")
PAIR = {"tests/1.in": "1\n2\n", "tests/1.out": "sum\n3\n"}
ADD = "print('sum')\nprint(int(input()) + int(input()))\n"


@pytest.mark.parametrize("expected, actual, rules, difference", [
    ("a\nb\n", "a  \r\nb\n\n\n", {}, None),
    ("a\nb\n", "a\n b", {}, "line 2: expected 'b', got ' b'"),
    ("a\nb\n", "a\n", {}, "line 2: expected 'b', got the end of the output"),
    ("", "a", {}, "line 1: expected the end of the output, got 'a'"),
    ("x" * 500 + "a", "x" * 500 + "b", {}, "line 1: expected ...'%sa', got ...'%sb'" % ("x" * 30, "x" * 30)),
    ("1 2\n3", "1\n\n2   3", {"by_words": True}, None),
    ("1 2 3", "1\n2\n4", {"by_words": True}, "line 3: expected '3', got '4'"),
    ("Yes", "YES", {}, "line 1: expected 'Yes', got 'YES'"),
    ("Yes", "YES", {"ignores_case": True}, None),
    ("1.0", "1", {}, "line 1: expected '1.0', got '1'"),
    ("x=(0.4, 2000).", "x=(0.3, 2.1e3).", {"tolerance": 0.1}, None),
    ("0.4", "0.29", {"tolerance": 0.1}, "line 1: expected '0.4', got '0.29'"),
    ("1", "nan", {"tolerance": 0.1}, "line 1: expected '1', got 'nan'"),
    ("1e999", "5", {"tolerance": 0.1}, "line 1: expected '1e999', got '5'"),
])
def test_outputs_are_compared_by_the_rules(expected, actual, rules, difference):
    assert pairs.find_difference(expected, actual, pairs.Rules(**rules)) == difference


def test_the_first_changed_line_is_found_whatever_the_line_ends():
    rng = random.Random(39)
    for _ in range(300):
        lines = [" ".join(rng.choices(["a", "7", "é", "-2.5"], k=rng.randint(1, 3))) for _ in range(rng.randint(1, 6))]
        rules = pairs.Rules(by_words=rng.random() < 0.5, tolerance=rng.choice([None, 0.01]))
        expected = "\n".join(lines)
        ends = [rng.choice(["\n", "\r\n", " \t\n"]) for _ in lines]
        assert pairs.find_difference(expected, "".join(map(str.__add__, lines, ends)), rules) is None
        at = rng.randrange(len(lines))
        lines[at] = "x" + lines[at]
        difference = pairs.find_difference(expected, "".join(map(str.__add__, lines, ends)), rules)
        assert difference.startswith("line %d:" % (at + 1))


@pytest.mark.parametrize("names, option, chosen", [
    (["sum.py", "test_sum.py", "given.py", ".old/a.py"], "", "sum.py"),
    (["src/main.py", "src/util.py"], "", "src/main.py"),
    (["main.py", "src/sum.py"], "sum.py", "src/sum.py"),
    (["main.py", "given.py"], "given.py", "given.py"),
    (["a.py", "b.py"], "", "the submission has several Python files, and none is named main.py: a.py, b.py"),
    (["a/main.py", "b/main.py"], "", "several files are named main.py: a/main.py, b/main.py"),
    (["main.py"], "sum.py", "the submission has no sum.py"),
    (["given.py"], "", "the submission has no Python file"),
])
def test_the_program_is_chosen_or_the_reason_given(tmp_path, names, option, chosen):
    formats.write(tmp_path, dict.fromkeys(names, ""))
    try:
        found = pairs.find_program(types.SimpleNamespace(root=str(tmp_path), given=["given.py"]), option)
    except formats.load().Failure as failure:
        found = str(failure)
    assert found == chosen


def test_a_failure_shows_the_input_and_the_first_difference(tmp_path):
    surveyed = formats.survey(tmp_path,
                              {**PAIR, "tests/b.IN": "5\r\n0\r\n".encode("utf-16"), "tests/b.ans": "\ufeffsum\r\n50",
                                         "tests/3.in": "", "tests/4.out": "", "MANIFEST.in": ""})
    assert surveyed.report["warnings"] == [
        "no test is made of tests/3.in, tests/4.out: a test needs NAME.in, and NAME.out or NAME.ans"]
    assert [path for path in surveyed.tests if path.startswith("tests/")] == ["tests/3.in"]
    results = surveyed.run({"a.py": "print('sum')\nprint(input() + input())"})
    assert results["tests/b.IN::output"].outcome == "passed"
    assert results["tests/1.in::output"].text == ("input '1\\n2': line 2: expected '3', got '12'\n"
                                                  "input:\n    1\n    2\noutput:\n    sum\n    12")


@pytest.mark.parametrize("ending, message", [("1 / 0", "a.py exits with 1: ZeroDivisionError: division by zero"),
                                             ("while True: print('x' * 99999)", "the program prints more than 16 MiB")])
def test_a_program_must_end_well(tmp_path, ending, message):
    assert message in formats.survey(tmp_path, PAIR).run({"a.py": ADD + ending})["tests/1.in::output"].text


@pytest.mark.parametrize("source, options, is_test, is_noted", [
    ("glob('*.in')", {}, False, False), ("", {}, False, True), ("", {"pairs": "yes"}, True, False),
    ("", {"program": "a.py"}, True, False)])
def test_pairs_beside_test_modules_are_data(tmp_path, source, options, is_test, is_noted):
    surveyed = formats.survey(tmp_path, {**PAIR, "tests/test_a.py": source}, options)
    assert surveyed.report["modules"] == ["tests/1.in"] * is_test + ["tests/test_a.py"]
    assert ("tests/1.out" in surveyed.tests) != is_test and bool(surveyed.report["warnings"]) == is_noted


@pytest.mark.parametrize("key, value", [("program", "a.c"), ("compare", "bytes"), ("ignore_case", "maybe"),
                                        ("tolerance", "-1"), ("tolerance", "1e999")])
def test_a_wrong_option_is_refused(tmp_path, key, value):
    refusal = formats.survey(tmp_path, PAIR, {key: value}).report["refusal"]
    assert refusal.startswith("testmesh.ini, line 1: %s must" % key)


def test_zeros_in_a_pair_are_data(tmp_path):
    surveyed = formats.survey(tmp_path, {"tests/1.in": "a\0b\n", "tests/1.out": "b\0a\n"})
    result, = surveyed.run({"main.py": "print(input()[::-1])\n"}).values()
    wrong, = surveyed.run({"main.py": "print('ba')\n"}).values()
    assert (result.outcome, wrong.outcome) == ("passed", "failed")
