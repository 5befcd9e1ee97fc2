"""runner/formats/otter.py under plain pytest."""
from __future__ import annotations

import pathlib
import re
from typing import Any

import formats
import ipynb
import pytest
from ipynb import code, notebook, ok_test


def by_question(results: dict[str, formats.Result]) -> dict[str, float]:
    points: dict[str, float] = {}
    for test, result in results.items():
        name = re.findall(r"::(\w+)", test)[0]
        points[name] = points.get(name, 0) + result.earned
    return points


def ok_file(test: object) -> str:
    return f"OK_FORMAT = True\ntest = {test!r}\n"


@pytest.fixture(scope="module")
def surveyed(tmp_path_factory: pytest.TempPathFactory) -> formats.Surveyed:
    return formats.survey(tmp_path_factory.mktemp("otter"), ipynb.AUTOGRADER)


def test_the_survey_of_a_zip(surveyed: formats.Surveyed) -> None:
    assert surveyed.report["formats"] == ["otter-grader"]
    assert {row["what"].partition("::")[2]: row["milli"] for row in surveyed.report["points"]} == {
        "q1": 2500, "q1 hidden": 1500, "q2": 1000, "q3": 0, "q3 hidden": 2000, "q4": 500, "q4 hidden": 1500}
    assert [path for path in surveyed.tests if not path.startswith(".")] == ["limit.txt"]
    assert not any(b"SECRET_course" in content for content in surveyed.tests.values())


@pytest.mark.parametrize("name", ipynb.OTTER_CLASS if ipynb.FULL else ["partly"])
def test_points_are_those_of_otter(surveyed: formats.Surveyed, name: str) -> None:
    assert by_question(surveyed.run(ipynb.OTTER_CLASS[name][0])) == ipynb.OTTER_POINTS[name]


@pytest.mark.ci
def test_helper_notebooks_the_seed_and_the_version(tmp_path: pathlib.Path) -> None:
    surveyed = formats.survey(tmp_path, {
        "run_otter.py": "", "otter_config.json": '{"seed": 3}', "files/helpers.ipynb": notebook(code("TWO = 2")),
        "files/solved.ipynb": notebook(code("SECRET # SOLUTION")), "tests/q1.py": ok_file(ok_test("q1", {
            "code": ">>> TWO, otter.__version__, random.random() == random.Random(3).random()\n(2, '7.0.0', True)"}))})
    assert "files/solved.ipynb has solutions" in surveyed.report["warnings"][0] and "solved.ipynb" not in surveyed.tests
    student = notebook(code("%run helpers.ipynb\nimport otter, random"))
    assert by_question(surveyed.run({"a.ipynb": student})) == {"q1": 1}


def test_messages(surveyed: formats.Surveyed) -> None:
    results = surveyed.run(ipynb.handed_in(code("def mean(xs):\n    return xs[5]"), code("x = 2\nclip = abs\ny")))
    raised, wrong, asserted = (results["otter.tests::" + name].text for name in ("q1[1]", "q2[1]", "q4[1]"))
    assert raised.startswith("mean([1, 3]) # SECRET_shown: IndexError: list index out of range\n")
    assert 'File "hw1.ipynb, cell 2", line 2' in raised and "doctest.py" not in raised
    assert wrong.startswith("x is 1 at first\nx: wrong output\n") and "Expected:\n    1\nGot:\n    2" in wrong
    assert 'assert clip(99) == env["LIMIT"]' in asserted and "hw1.ipynb, cell 3, line 3: NameError" in asserted


def test_tests_in_the_metadata(tmp_path: pathlib.Path) -> None:
    """The folder `autograder` of `otter assign`. The student's own metadata does not count."""
    source = notebook(code("x = 1 # SOLUTION"), otter={"OK_FORMAT": True, "tests": {"q2": ipynb.OK_TESTS["q2"]}})
    surveyed = formats.survey(tmp_path, {"tests/hw1.ipynb": source, "tests/hw1-autograder.zip": "", "tests/a.csv": ""})
    assert surveyed.solution == {"hw1.ipynb": source.encode()}
    assert [path for path in surveyed.tests if not path.startswith(".")] == ["a.csv"]
    own = notebook(code("x = 2"), otter={"OK_FORMAT": True, "tests": {"q2": ok_test("q2", {"code": ">>> x\n2"})}})
    assert by_question(surveyed.run({"hw1.ipynb": own, "draft.ipynb": source})) == {"q2": 0}


@pytest.mark.parametrize("total, own, shared", [
    (None, [None, None], [0.5, 0.5]), (None, [0, None], [0, 1]), (None, [2, None], [2, 0]), (None, [0, 0], [0, 0]),
    (5, [1, None, None], [1, 2, 2]), (5, [1, 2], [1, 2]), ([3, None], [1, 1], [3, 0]), (0, [None], [0])])
def test_points_rules(total: Any, own: list[Any], shared: list[float]) -> None:
    assert formats.load("_otter_tests").share_points(total, own) == shared


def test_packages_and_settings_of_a_zip(tmp_path: pathlib.Path) -> None:
    environment = "dependencies: [python=3.12, numpy=2, gdal, pip: [otter-grader==6.1.6, datascience==0.18]]"
    surveyed = formats.survey(tmp_path, {**ipynb.AUTOGRADER, "environment.yml": environment,
                                         "otter_config.json": '{"points_possible": 100}'})
    assert [re.findall(r"points_possible|gdal", text) for text in surveyed.report["warnings"]] == [
        ["points_possible"], ["gdal"]]
    root = surveyed.lay_out({"hw1.ipynb": notebook(code("import sympy"))})
    assert formats.load("_survey").survey_project(str(root))[1] == [
        "ipython", "ipykernel", "nbclient", "numpy", "datascience==0.18", "sympy"]


@pytest.mark.parametrize("tests, refusal", [
    ({"q1.py": "OK_FORMAT = True\ntest = make()"}, "q1.py cannot be read as a test of otter-grader: line 2 computes"),
    ({"q1.py": ok_file(ok_test("q1")) + "test['points'] = 2"}, "changes `test`"),
    ({"q1.py": ok_file({"name": "q1", "suites": [{}, {}]})}, "only one suite"),
    ({"q1.py": ok_file(ok_test("q1", {"code": "", "points": 2}, points=1))}, "more points than the question"),
    ({"q1.py": ipynb.EXCEPTION_TEST + "more = test_case()(print)"}, "must be the decorator"),
    (dict.fromkeys(("a.py", "b.py"), ipynb.EXCEPTION_TEST), "the same name"),
    ({"otter_config.json": '{"lang": "r"}', "tests/q1.R": ""}, "tests in r are not supported"),
    ({**ipynb.AUTOGRADER, "otter_config.json": '{"grade_from_log": true}'}, "grade_from_log"),
    ({**ipynb.AUTOGRADER, "otter_config.json": '{"seed": "1"}'}, "seed must be a whole number"),
    ({**ipynb.AUTOGRADER, "tests/q5.py": ""}, "q5.py cannot be read as a test of otter-grader: it has no 'OK_FORMAT'"),
    ({"hw.ipynb": notebook(ipynb.text("# BEGIN QUESTION\nname: q1"))}, "run `otter assign`")])
def test_refusals(tmp_path: pathlib.Path, tests: dict[str, str], refusal: str) -> None:
    assert refusal in formats.survey(tmp_path, tests).report["refusal"]
