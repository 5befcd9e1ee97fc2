"""runner/formats/nbgrader.py under plain pytest."""
from __future__ import annotations

import json
import pathlib
import random

import formats
import ipynb
import pytest
from ipynb import answer, code, graded, managed, notebook, submission

pytestmark = pytest.mark.ci

TESTS = {"tests/" + path: content for path, content in ipynb.SOURCE.items()}


@pytest.fixture(scope="module")
def surveyed(tmp_path_factory: pytest.TempPathFactory) -> formats.Surveyed:
    return formats.survey(tmp_path_factory.mktemp("nbgrader"), TESTS)


def test_the_survey(surveyed: formats.Surveyed) -> None:
    assert {row["what"]: row["milli"] for row in surveyed.report["points"]} == {
        "hw1.ipynb::test_mean (visible part)": 0, "hw1.ipynb::test_draw": 1000, "hw1.ipynb::test_clip": 2500,
        ".hidden/hw1.ipynb::test_mean": 2000}
    assert surveyed.report["warnings"] == [
        "tests/hw1.ipynb: 4 points are graded manually, and are not part of the marks: why, style; "
        "to give them by hand, use `testmesh criteria`"]
    assert surveyed.solution == {"hw1.ipynb": ipynb.SOURCE["hw1.ipynb"].encode()}
    assert not any(b"SECRET_solution" in content for content in surveyed.tests.values())


@pytest.mark.parametrize("name", ipynb.NBGRADER_CLASS if ipynb.FULL else ["edited", "warns"])
def test_points_are_those_of_nbgrader(surveyed: formats.Surveyed, name: str) -> None:
    results = surveyed.run(ipynb.NBGRADER_CLASS[name][0])
    assert {test.partition("::")[2]: result.earned for test, result in results.items()
            if result.points} == ipynb.NBGRADER_POINTS[name]


def test_helper_notebooks_have_no_answers(tmp_path: pathlib.Path) -> None:
    helper = notebook(
        {**code("TWO = 2"), "outputs": [{"output_type": "stream", "name": "stdout", "text": "SECRET"}]},
        answer("part", "def f():\n    ### BEGIN SOLUTION\n    return 'SECRET'\n    ### END SOLUTION"),
        managed("whole", "SECRET", 1, ipynb.text, solution=True), code(ipynb.HIDDEN),
        ipynb.text("=== BEGIN MARK SCHEME ===\nSECRET\n=== END MARK SCHEME ==="), widgets="SECRET")
    files = {"a.ipynb": notebook(code("%run helpers.ipynb"), graded("two", "assert TWO == 2", 1),
                                 graded("f", "print('a hint')\nf()", 1))}
    surveyed = formats.survey(tmp_path, {**files, "helpers.ipynb": helper, "old/b.ipynb": notebook(code("SECRET"))})
    assert not any(b"SECRET" in content for content in surveyed.tests.values())
    assert surveyed.solution["helpers.ipynb"] == helper.encode()
    two, stub = surveyed.run(files).values()
    assert two.earned == 1 and "NotImplementedError" in stub.text and stub.text.endswith("a hint\n")


@pytest.mark.parametrize("module, more, cause", [
    ("nbclient", {}, ""),
    ("ipykernel", {"requirements.txt": ""}, " with the packages of the project's own requirements.txt")])
def test_no_kernel_no_mark(surveyed: formats.Surveyed, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch,
                           module: str, more: dict[str, str], cause: str) -> None:
    monkeypatch.setenv("PYTHONPATH", str(formats.write(tmp_path, {module + ".py": "raise ImportError('damaged')"})))
    (is_withheld, line), = {(result.is_withheld, result.text.partition("\n")[0])
                            for result in surveyed.run({**submission(), **more}).values()}
    assert is_withheld and line.startswith(f"the Jupyter kernel could not be started{cause}, ") and "damaged" in line


def test_deleted_duplicated_and_retyped_cells() -> None:
    """Only the last cell with an id gets the instructor's text; a cell with an unknown id is the student's."""
    cells = (graded("b", "first", 1), managed("a", "answer", kind=ipynb.text, solution=True), graded("b", "second", 1),
             graded("new", "own", 9), managed("note", "code", locked=True))
    student = formats.load("_notebook").parse(notebook(*cells).encode(), "")
    known = {"a": (True, None), "b": (True, "test"), "deleted": (True, "test"), "note": (False, None)}
    assert formats.load("nbgrader").merge_cells(student, known) == [
        (1, "", "first"), (2, "a", "answer"), (3, "b", "test"), (4, "", "own")]


def test_messages_name_the_cell_and_the_line(surveyed: formats.Surveyed) -> None:
    files = submission(mean=answer("mean", "\n\ndef mean(xs):\n    return xs[5]"), draw=answer("draw", "\ndrawn = ("),
                       test_clip=None)
    results = surveyed.run({"ps1/hw1.ipynb": files["hw1.ipynb"]})
    assert results["hw1.ipynb::test_mean (visible part)"].text.startswith(
        "ps1/hw1.ipynb, cell 2, line 4: IndexError: list index out of range\n")
    drawn = results["hw1.ipynb::test_draw"].text
    assert drawn.startswith("ps1/hw1.ipynb, cell 5, line 1: NameError") and "cell 4, line 2: SyntaxError" in drawn
    assert "cell 1," not in drawn  # which reads limit.txt
    assert surveyed.notes == ['ps1/hw1.ipynb has no test cell "test_clip": it was deleted, or has lost its metadata']


@pytest.mark.parametrize("files, message", [
    ({"hw1 (1).ipynb": notebook()}, "hw1.ipynb was not submitted; the notebooks are: hw1 (1).ipynb"),
    ({"hw1.ipynb": "{\n<<<<<<< HEAD\n"}, "hw1.ipynb is not a notebook: it has the markers of a merge conflict")])
def test_a_missing_or_broken_notebook(tmp_path: pathlib.Path, files: dict[str, str], message: str) -> None:
    root = str(formats.write(tmp_path, files))
    with pytest.raises(formats.load().Failure) as raised:
        formats.load("_notebook").read(root, formats.load("nbgrader").find_notebook(root, "hw1.ipynb"))
    assert str(raised.value) == message


@pytest.mark.parametrize("value, score", [("0", 0), ("1.5", 1.5), ("-1", None), ("True", None), ("nan", None),
                                          ("'1'", None), (None, None)])
def test_partial_credit(value: str | None, score: float | None) -> None:
    assert formats.load("nbgrader").read_score(value) == score


@pytest.mark.parametrize("tests, refusal", [
    ({"a.ipynb": notebook(graded("a", "### BEGIN HIDDEN TESTS\nx", 1))}, "a.ipynb, cell 1: BEGIN HIDDEN TESTS has no"),
    ({"a.ipynb": notebook(graded("a", "", 1), graded("a", "", 1))}, 'cell 2: another cell has the id "a"'),
    ({"a.ipynb": notebook(graded("", "", 1))}, "needs an id"),
    ({"a.ipynb": notebook(graded("a", "### AUTOTEST x", 1))}, "AUTOTEST"),
    ({"a.ipynb": notebook(graded("a", "### BEGIN SOLUTION", 1))}, "in a locked cell"),
    ({"a.ipynb": notebook(graded("a", "", 1), kernelspec={"language": "R"})}, "an nbgrader notebook in R"),
    ({"a.ipynb": notebook(managed("a", "", 1, solution=True))}, "only manually graded cells"),
    ({"a.ipynb": notebook(graded("a", "", 1))[:-9]}, "a.ipynb is not a notebook: it is not valid JSON"),
    ({"a.ipynb": notebook(graded("a", "", 1)), "b.ipynb": ""}, "b.ipynb is not a notebook: the file is empty"),
    (dict.fromkeys(("source/a.ipynb", "release/a.ipynb"), notebook(graded("a", "", 1))), "release/ and source/")])
def test_refusals(tmp_path: pathlib.Path, tests: dict[str, str], refusal: str) -> None:
    assert refusal in formats.survey(tmp_path, tests).report["refusal"]


def test_the_version_for_students_is_no_solution(tmp_path: pathlib.Path) -> None:
    stub = answer("a", ipynb.STUB)
    stub["metadata"]["nbgrader"]["checksum"] = "0"
    surveyed = formats.survey(tmp_path, {"a.ipynb": notebook(stub, graded("b", "pass", 1))})
    assert not surveyed.solution and "is the version for students" in surveyed.report["warnings"][0]


@pytest.mark.parametrize("more, packages", [({}, ["numpy", "pynose", "scipy"]), ({"tests/requirements.txt": ""}, [])])
def test_usual_packages_are_installed_without_a_list(tmp_path: pathlib.Path, more: dict[str, str],
                                                     packages: list[str]) -> None:
    source = notebook(code("import os, numpy as np, unheard_of\nimport tests"),
                      graded("a", "from nose.tools import *", 1))
    surveyed = formats.survey(tmp_path, {"tests/a.ipynb": source, "tests/tests.py": "", **more})
    assert surveyed.report["modules"] == ["a.ipynb"] and "tests.py" in surveyed.tests
    assert [text.split(";")[0] for text in surveyed.report["warnings"]] == ["the tests import unheard_of"] * (not more)
    root = surveyed.lay_out({"a.ipynb": notebook(code("from scipy import stats"))})
    assert formats.load("_survey").survey_project(str(root))[1] == ["ipython", "ipykernel", "nbclient", *packages]


def damage(value: object, chance: random.Random) -> object:
    """`value` with a few of its parts replaced."""
    if chance.random() < 0.02:
        return chance.choice([None, True, -1, 1e999, "", "x[", [], [[]], {}, {"a": 1}])
    if isinstance(value, dict):
        return {key: damage(item, chance) for key, item in value.items()}
    return [damage(item, chance) for item in value] if isinstance(value, list) else value


def test_a_damaged_notebook_is_read_or_refused(tmp_path: pathlib.Path) -> None:
    """By every format, as the instructor's and as a student's."""
    package, reader, chance = formats.load(), formats.load("_notebook"), random.Random(1)
    samples = [ipynb.SOURCE["hw1.ipynb"], notebook(code("x"), otter={"OK_FORMAT": True, "tests": ipynb.OK_TESTS})]
    refused = 0
    for number in range(600):
        (tmp_path / "a.ipynb").write_text(json.dumps(damage(json.loads(samples[number % 2]), chance)))
        try:
            formats.load("_survey").run_surveys(package.Tree(str(tmp_path)))
            formats.load("nbgrader").merge_cells(reader.read(str(tmp_path), "a.ipynb"), {"mean": (True, None)})
        except (package.Refusal, package.Failure):
            refused += 1
    assert 60 < refused < 540
