"""The keys `submission` and `accept`, and starter files: the tree that the real helper makes of a project and tests."""

import json
import subprocess

import pytest

from intake import PROGRAM, call, files_below, make_zip  # noqa: F401

pytestmark = pytest.mark.ci

TESTS = {"tests/test_calc.py": "given"}


@pytest.fixture
def place(call, tmp_path):  # noqa: F811
    def run(rules, names, tests=TESTS):
        """Each file of the project contains its first path. Returns the tree's files, and the answer."""
        [project] = call(make_zip({"p/" + name: name for name in [*names, "setup.cfg"]})).by_name.values()
        overlay = call(make_zip({"t/" + name: text for name, text in tests.items()}), "overlay").by_name["overlay"]
        done = subprocess.run([PROGRAM, "--helper", "materialise", "--placement", rules, "--compare", "--replace-tests",
                               str(tmp_path / "tree"), project["path"], project["bundle"], overlay["path"],
                               overlay["bundle"]], stdout=subprocess.PIPE, check=True)
        files = {path: text.decode() for path, text in files_below(tmp_path / "tree").items()}
        assert files.pop("tests/test_calc.py") == "given"
        return {path: text for path, text in files.items() if text != "setup.cfg"}, json.loads(done.stdout)

    return run


@pytest.mark.parametrize("folder, moves", [
    ("src", {"calc.py": "src/calc.py", "a/b.txt": "src/a/b.txt", "requirements.txt": "requirements.txt"}),
    ("src", {"src/calc.py": "src/calc.py", "notes.txt": "notes.txt"}),
    ("src", {"src": "src/src"}),
    ("src/pkg", {"pkg/calc.py": "src/pkg/calc.py"}),
    ("src/mypkg", {"pkg/calc.py": "src/mypkg/pkg/calc.py"}),
    ("tests", {"calc.py": "tests/calc.py", "tests/own.py": "tests/tests/own.py"}),
])
def test_submission_moves_the_files_unless_they_are_there(place, folder, moves):
    files, answer = place("submission=%s\n" % folder, moves)
    assert files == {new: old for old, new in moves.items()}
    assert answer == {"done": True, "notes": []}


@pytest.mark.parametrize("name", ["Calc.py", "CALC.PY", "calc (1).py", "calc(12).py", "calc.py.txt", "calc.py.py",
                                  "calc-1.py", "calc - Copy (2).py", "calc copy 2.py", "calc.py (1).txt",
                                  "calc-Copy1.py", "calc.py.json", "calc-3f2b8c1e-7d4a-4e9b-a1c6-5b0e9d2f7a48.py",
                                  "calc-3F2B8C1E-7D4A-4E9B-A1C6-501293847561 (1).py"])
def test_accept_takes_the_only_similar_name(place, name):
    files, answer = place("accept=calc.py\n", [name, "calc2.py", "calc.txt", "mycalc.py", ".old/Calc.py"])
    assert files["calc.py"] == name and name not in files
    assert answer["notes"] == [name + " is taken for calc.py"]


def test_accept_does_not_choose_between_two(place):
    files, answer = place("accept=calc.py\n", ["Calc.py", "calc (1).py"])
    assert sorted(files) == ["Calc.py", "calc (1).py"]
    assert answer["notes"] == ["calc.py is missing, and no file is taken for it, because 2 could be meant: "
                               "Calc.py, calc (1).py"]


def test_accept_leaves_the_right_names_alone(place):
    names = ["calc.py", "calc (1).py", "ex-1.py"]
    files, answer = place("accept=calc.py\naccept=ex.py\naccept=ex-1.py\n", names)
    assert files == {name: name for name in names} and answer["notes"] == []


def test_a_clash_is_found_at_the_new_path(place):
    files, answer = place("submission=src\naccept=calc.py\n", ["Calc.py"], {**TESTS, "src/calc.py": "solution"})
    assert files == {"src/calc.py": "solution"} and answer["replacing"] == ["src/calc.py"]


def test_starter_files_only_fill_gaps(place):
    tests = {**TESTS, "calc.py": "starter", "util.py": "starter", "data/a": "starter", "data/b": "starter",
             "lib/c": "starter", "run.sh": "given"}
    files, answer = place("starter=calc.py\nstarter=util.py\nstarter=data\nstarter=lib\n",
                          ["calc.py", "data/a", "lib", "run.sh"], tests)
    assert files == {"calc.py": "calc.py", "util.py": "starter", "data/a": "data/a", "data/b": "starter", "lib": "lib",
                     "run.sh": "given"}
    assert answer["replacing"] == ["run.sh"]
