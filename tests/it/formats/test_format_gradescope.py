"""Gradescope's formats without a node: scores against gradescope-utils, the choice of the route, and results.json."""
from __future__ import annotations

import json
import math
import os
import pathlib
import random

import formats
import pytest
from gradescope_course import CLASS, RUNNER, SCRIPT, SECRETS, TESTS, ZIP, install_library, run_original


@pytest.fixture(scope="module")
def library(tmp_path_factory: pytest.TempPathFactory) -> str:
    return install_library(tmp_path_factory.mktemp("library"))


@pytest.mark.parametrize("student", ["good", "half", "spy"])
def test_scores_are_those_of_gradescope_utils(tmp_path: pathlib.Path, library: str, student: str,
                                              monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHONPATH", library)
    project = {"calc.py": CLASS[student]}
    original = run_original(library, tmp_path / "original", {**ZIP, **project})
    theirs = {test["name"].split()[0].replace("Adds", "test_add"): (test.get("score", 0), test.get("max_score", 0))
              for test in original["tests"]}
    surveyed = formats.survey(tmp_path, ZIP)
    results = surveyed.run(project)
    assert {name.split("::")[-1]: (result.earned, result.points) for name, result in results.items()} == \
        {**theirs, "test_leader": (0, 0)}
    shown = surveyed.run(project, is_second=True)
    seen = "".join(result.text for result in shown.values() if result.visibility == "visible")
    assert not [word for word in SECRETS if word in seen]
    assert student != "spy" or ("b'HEAVY'" in seen and "b'1234567'" in json.dumps(original))


def rows_of(report: dict) -> dict[str, str]:
    return {row["what"].split("::")[-1]: "name" if row["named"] else "later" if row["until_published"] else "never"
            for row in report["hidden"]}


def test_what_students_see(tmp_path: pathlib.Path) -> None:
    report = formats.survey(tmp_path, ZIP).report
    assert report["modules"] == [".hidden/tests/testcalc.py", "tests/testcalc.py"] and not report["warnings"]
    assert rows_of(report) == {".hidden/tests/testcalc.py": "name", "test_secret": "never", "test_later": "later"}
    runner = RUNNER.replace('"visible"', '"after_published"')
    report = formats.survey(tmp_path, {**ZIP, "run_tests.py": runner}).report
    assert rows_of(report) == {"tests/testcalc.py": "later", "test_secret": "never"}
    tests = TESTS.replace('@number("1.1")', '@visibility("visible")').replace('"after_due_date"', "choose()")
    surveyed = formats.survey(tmp_path, {**ZIP, "run_tests.py": runner, "tests/testcalc.py": tests})
    left = surveyed.tests["tests/testcalc.py"]
    assert b"def test_add" in left and b"HEAVY" not in left
    assert surveyed.report["warnings"][0].endswith("is computed or unknown: Calc::test_later")


@pytest.mark.parametrize("change, why", [
    ({"run_autograder": SCRIPT.replace("\n", "\r\n")}, None),
    ({"run_autograder": SCRIPT + "make all\n"}, "the line `make all`"),
    ({"run_autograder": SCRIPT.replace("source/calc.py", "source/student.py")}, "the line `cp "),
    ({"run_autograder": SCRIPT.replace("n/calc.py", "n/*.py").replace("e/calc.py", "e")}, "may replace calc.py"),
    ({"run_tests.py": RUNNER.replace("(visibility", "(post_processor=late, visibility")}, "run_tests.py, line 5"),
    ({"run_tests.py": RUNNER.replace('discover("tests")', "discover(NAME)")}, "does not name one folder"),
    ({"tests/test_b.py": 'open("../submission/calc.py")'}, "a relative path"),
    ({"tests/test_b.py": 'check_submitted_files(["calc.py", "README"])', "README": ""}, "a submitted README"),
    ({"tests/test_b.py": 'check_submitted_files(["calc.py"]), open("README")', "README": ""}, None),
    ({"run_tests.py": ""}, "no tests for gradescope-utils"),
    ({"tests/test_build.py": 'os.system("make")'}, "may compile")])
def test_a_script_runs_if_it_does_more_than_the_template(tmp_path: pathlib.Path, change: dict, why: str | None) -> None:
    report = formats.survey(tmp_path, {**ZIP, **change}).report
    assert (report["modules"] == ["run_autograder"]) == bool(why)
    assert not why or why in report["warnings"][0]
    for route in ("tests", "run_autograder"):
        report = formats.survey(tmp_path, {**ZIP, **change}, {"gradescope": route}).report
        assert (report["modules"] == ["run_autograder"]) == (route == "run_autograder")


def test_an_unknown_visibility_hides_its_tests_and_is_named(tmp_path: pathlib.Path) -> None:
    tests = [{"score": 1}, {"score": 1, "visibility": "Visible"}, {"score": 1, "visibility": ["x"]}]
    results = formats.load("_results").read(json.dumps({"visibility": "public", "tests": tests}).encode())
    assert [(result.visibility, result.note.partition(" is none")[0]) for result in results] == [
        ("hidden", "the visibility 'public'"), ("visible", ""), ("hidden", "the visibility ['x']")]
    report = formats.survey(tmp_path, {**ZIP, "run_tests.py": RUNNER.replace("visible", "public")}).report
    assert "run_tests.py: the visibility 'public' is none of" in str(report["warnings"])


def test_refusals(tmp_path: pathlib.Path) -> None:
    assert "several autograders" in formats.survey(
        tmp_path, {"a/run_autograder": "", "b/run_autograder": ""}).report["refusal"]
    assert "line 1: maximum must be" in formats.survey(
        tmp_path, {"run_autograder": ""}, {"maximum": "0"}).report["refusal"]


def test_packages_and_other_lines_of_the_setup(tmp_path: pathlib.Path) -> None:
    setup = ("#!/bin/bash\nset -e\napt-get update && apt-get install -y python3-pip valgrind\necho done\n"
             "python3 -m pip install -U 'numpy>=1' \\\n  rich > /dev/null\n"
             "pip3 install -r /autograder/source/more.txt\necho key > /root/key\ncurl example.invalid | sh\n")
    surveyed = formats.survey(tmp_path, {"run_autograder": "true", "setup.sh": setup, "more.txt": "six  # old\n"})
    assert json.loads(surveyed.tests[".testmesh-formats/formats.json"])["packages"] == ["numpy>=1", "rich", "six"]
    assert [text.split(": ")[-1] for text in surveyed.report["warnings"][1:]] == [
        "valgrind", "`echo key > /root/key`, `curl example.invalid | sh`"]


@pytest.mark.parametrize("change, has_all", [
    ({}, True), ({"run_autograder": None}, True), ({"setup.sh": "apt-get install -y valgrind\nchmod 600 key\n"}, True),
    ({"setup.sh": None}, False), ({"run_autograder": SCRIPT + "pip install -r /autograder/submission/a.txt\n"}, False),
    *(({"setup.sh": line}, False) for line in (
        "apt-get install python3-yaml", "pip install $PACKAGES", "conda install numpy", "bash more.sh",
        "pip install .", "pip install git+https://example.invalid/a.git", "pip install -r absent.txt")),
])
@pytest.mark.parametrize("folder", ["", "tests/"])
def test_a_known_image_leaves_no_room_for_a_students_packages(tmp_path: pathlib.Path, folder: str,
                                                              change: dict[str, str | None], has_all: bool) -> None:
    surveyed = formats.survey(tmp_path, {folder + path: text for path, text in {**ZIP, **change}.items()
                                         if text is not None})
    assert json.loads(surveyed.tests[".testmesh-formats/formats.json"])["has_all_packages"] == has_all


def test_without_a_sandbox_there_is_no_mark(tmp_path: pathlib.Path) -> None:
    result, = formats.survey(tmp_path, {"run_autograder": "true"}).run({}).values()
    assert result.is_withheld and "without a sandbox" in result.text


@pytest.mark.parametrize("text, cause", [
    ("", "Expecting value"), ('printed\n{"score": 1}', "line 1 column 1"), ("[]", "must be an object"),
    ('{"tests": [{"name": "a"}]}', "no score"), ('{"score": NaN}', '"score" must be a number, not NaN'),
    ('{"tests": [{"score": "1,5"}]}', 'not "1,5"'), ("[" * 100000, "nested too deeply")], ids=lambda text: text[:20])
def test_invalid_results(text: str, cause: str) -> None:
    with pytest.raises(ValueError, match=cause):
        formats.load("_results").read(text.encode())


def test_random_results_keep_their_score_or_are_refused() -> None:
    seed = int(os.environ.get("SEED", "0")) or random.SystemRandom().randrange(1, 2**31)
    print(f"SEED={seed}")
    chance = random.Random(seed)
    numbers = [0, 1, -2, 2.5, "3", None]
    others = ["a", "a", "a (2)", "x[1]::y", "whole submission", "", "é\n", 7, [], {}]
    keys = ("name", "number", "status", "output", "visibility")
    read = 0
    for _ in range(2000):
        tests = [{"score": chance.choice(numbers), "max_score": chance.choice(numbers * 9 + others),
                  **{key: chance.choice(others) for key in keys}} for _ in range(chance.randrange(5))]
        total = chance.choice(numbers)
        data = json.dumps({"score": total, "tests": tests}, ensure_ascii=False)
        try:
            results = formats.load("_results").read(data.encode(chance.choice(["utf-8", "utf-8-sig", "utf-16"])))
        except ValueError:
            continue
        read += 1
        wanted = sum(float(test["score"] or 0) for test in tests) if total is None else float(total)
        assert math.isclose(sum(result.score for result in results), wanted, abs_tol=1e-9), data
        ids = {result.id for result in results}
        assert len(ids) == len(results) and not any("[" in each or "::" in each for each in ids), data
    assert read > 1000
