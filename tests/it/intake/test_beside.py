"""Files beside the code: what the real helpers store, and which of it the tests get."""
from __future__ import annotations

import base64
import itertools
import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
from intake import PROGRAM, Entry, files_below, link, make_zip, plain, raw_zip

pytestmark = pytest.mark.ci

WORK = ["code/calc.py", "answers.txt", "my notes.md", "figures/plot.svg", "linear", ".old/calc.py"]
AUTOGRADER = "submission=gradescope.submission\n"


class Helpers:
    def __init__(self, folder: Path) -> None:
        self.paths = (folder / str(number) for number in itertools.count())

    def run(self, *words: Any) -> Any:
        return json.loads(subprocess.run([PROGRAM, "--helper", *map(str, words)], stdout=subprocess.PIPE,
                                         check=False).stdout)

    def store(self, files: Any, *options: str) -> Any:
        """`files` is a zip, or names of files that contain their own names. Returns the helper's manifest."""
        upload, out = next(self.paths), next(self.paths)
        upload.write_bytes(files if isinstance(files, bytes) else make_zip({name: name for name in files}))
        manifest = self.run("intake", "--has-tests", *options, upload, out)
        for project in manifest.get("projects", []):
            project["layer"] = [out / f"{project['bundle']}.zst", project["bundle"]]
        return manifest

    def one(self, files: Any, *options: str) -> Any:
        [project] = self.store(files, "--layout", "one", *options)["projects"]
        return project

    def whole(self, project: Any) -> dict[str, Any]:
        tree = next(self.paths)
        assert self.run("materialise", "--whole", tree, *project["layer"]) == {"done": True}
        return dict(files_below(tree))

    def tested(self, project: Any, tests: dict[str, str], rules: str = "") -> set[str]:
        """Returns the student's files in the tree of the tests."""
        [overlay] = self.store(make_zip({**tests, "t.cfg": ""}), "--overlay")["projects"]
        tree = next(self.paths)
        assert self.run("materialise", "--placement", rules, tree, *project["layer"], *overlay["layer"])["done"]
        return {path.replace("gradescope.submission/", "") for path in files_below(tree)} - {*tests, "t.cfg"}


@pytest.fixture(name="helpers")
def fixture_helpers(tmp_path: Path) -> Helpers:
    return Helpers(tmp_path)


def test_all_is_stored_but_wrappers_and_caches(helpers: Helpers) -> None:
    project = helpers.one([f"hw/{name}" for name in [*WORK, "figures/.DS_Store", "node_modules/a.js"]])
    assert helpers.whole(project) == {name: f"hw/{name}".encode() for name in WORK}
    assert project["file_count"] == len(WORK)


def test_the_hash_changes_only_with_files_beside_the_code(helpers: Helpers) -> None:
    def tree_of(files: dict[str, str]) -> str:
        return str(helpers.one(make_zip(files))["tree"])

    code = {"code/calc.py": "x"}
    assert tree_of({"calc.py": "x"}) == tree_of(code) == tree_of({**code, "empty/": "", ".DS_Store": ""})
    assert len({tree_of(code), tree_of({**code, "r.txt": "1"}), tree_of({**code, "r.txt": "2"})}) == 3


@pytest.mark.parametrize("text, added", [
    ("import calc", []),
    ("open('answers.txt')", ["answers.txt"]),
    ("NOTES = 'my notes.md'", ["my notes.md"]),
    ("Path('figures').glob('*')", ["figures/plot.svg"]),
    ("HERE / name / 'plot.svg'", ["figures/plot.svg"]),
    ("# answers.txt\nold_answers.txt\nassert calc.kind() == 'linear'\nopen('.old/calc.py')", []),
    ("if not exists('answers.txt'): fail('create(it)')\nwriteup = read_writeup('answers.txt')", ["answers.txt"]),
    ("text = open('answers.txt').read()\nsave(text)\nassert not '?' in open('answers.txt').read()", ["answers.txt"]),
    ("calc.save_all('answers.txt')\nopen('answers.txt')", []),
    ("LOG = 'answers.txt'\nwith open(LOG, 'a') as file: pass", []),
    ("os.mkdir('figures')\nopen('figures/plot.svg')", []),
    ("assert not exists('answers.txt')", []),
    ("with pytest.raises(OSError):\n    calc.load('answers.txt')\nopen('my notes.md')", ["my notes.md"]),
])
def test_the_tests_get_what_they_name(helpers: Helpers, text: str, added: list[str]) -> None:
    project = helpers.one(WORK)
    assert helpers.tested(project, {"test_a.py": text}) == {"calc.py", *added}
    vault = json.dumps({"parts": [{"a.py": base64.b64encode(text.encode()).decode()}]})
    assert helpers.tested(project, {".testmesh-formats/0.json": vault}) == {"calc.py", *added}


def test_a_named_file_replaces_nothing_and_follows_the_code(helpers: Helpers) -> None:
    tests = {"test_a.py": "open('a.txt'), open('b/c.txt'), glob('cases/*')", "cases/1": ""}
    project = helpers.one(["code/calc.py", "code/a.txt", "code/b", "a.txt", "b/c.txt", "cases/2"])
    assert helpers.tested(project, tests) == {"calc.py", "a.txt", "b"}
    project = helpers.one(["code/calc.py", "a.txt"])
    assert helpers.tested(project, tests, "submission=src\n") == {"src/calc.py", "src/a.txt"}
    assert helpers.tested(project, tests, "submission=code\n") == {"code/calc.py", "a.txt"}


def test_leftovers_of_a_students_own_run_stay_out(helpers: Helpers) -> None:
    project = helpers.one(["code/calc.py", "bank.db", "nums.txt"])
    tests = {"test_a.py": "calc.Bank('bank.db'), find('nums.txt')", "data/nums.txt": ""}
    assert helpers.tested(project, tests) == {"calc.py"}
    assert helpers.tested(project, {**tests, "run_autograder": ""}, AUTOGRADER) == {"calc.py"}


@pytest.mark.parametrize("script, added", [
    ("cp /autograder/submission/lab1/sums.py .", ["lab1/sums.py"]),
    ("cd /autograder/submission; cd lab1", ["lab1/sums.py"]),
    ("cp /autograder/submission/*/sums.py .", ["lab1/sums.py"]),
    ("echo Grading lab1\ncp /autograder/submission/* .", []),
    ("mkdir lab1\ncp -f /autograder/submission/* lab1/", []),
    ("cp $(find /autograder/submission -name sums.py) lab1/", []),
    ("cp -rf /autograder/submission/* .\ncd lab1", ["lab1/sums.py"]),
    ("find /autograder/submission\ncp /autograder/submission/lab1 -r .", ["lab1/sums.py"]),
])
def test_an_autograder_finds_the_folder_that_it_asks_for(helpers: Helpers, script: str, added: list[str]) -> None:
    project = helpers.one(["submission/lab1/sums.py", "submission/report.pdf"], "--keep-folder")
    assert helpers.tested(project, {"run_autograder": script}, AUTOGRADER) == {"sums.py", "report.pdf", *added}


def test_a_student_cannot_write_the_record(helpers: Helpers) -> None:
    forged = [link("code/.testmesh-beside/root", "x"), plain("code/.testmesh-beside/files/a.txt")]
    project = helpers.one(raw_zip([plain("code/calc.py"), *forged]))
    assert list(helpers.whole(project)) == ["calc.py"]


def test_unreadable_files_cost_only_themselves(helpers: Helpers) -> None:
    upload = raw_zip([plain("code/calc.py"), Entry("bad.pdf", b"x", crc=1), link("far", "../x"), plain("good.txt"),
                      link("near", "good.txt"), Entry("locked.pdf", b"x", flags=1)])
    project = helpers.one(upload, "--need-all")
    assert sorted(helpers.whole(project)) == ["code/calc.py", "good.txt", "near"]
    assert project["left_out"] == "locked.pdf, bad.pdf, far"


# The limits are: entries, entries of a project, and bytes of a file, a project, all projects and all names; the depth.
@pytest.mark.parametrize("limits, cause", [
    ("99,99,50,999,999,999,9", "a file may have"), ("99,99,999,50,999,999,9", "MiB that a submission may have"),
    ("99,99,999,999,50,999,9", "all submissions together"), ("99,2,999,999,999,999,9", "2 entries"),
])
def test_a_limit_refuses_a_hand_in_but_fails_nobody_in_a_class(helpers: Helpers, limits: str, cause: str) -> None:
    files = {"ana/code/a.py": "a", "ana/clips/v.mp4": "v" * 49 + "..", "ana/r.pdf": "r"}
    refusal = helpers.store(make_zip(files), "--layout", "one", "--need-all", "--limits", limits)["error"]
    assert "clips/v.mp4" in refusal["text"] and cause in refusal["text"]
    manifest = helpers.store(make_zip({**files, "rui/a.py": "a"}), "--layout", "class", "--limits", limits)
    assert [sorted(helpers.whole(project)) for project in manifest["projects"]] == [["code/a.py", "r.pdf"], ["a.py"]]
    [warning] = [row["why"] for row in manifest["remarks"]["rows"] if row.get("code") == "files-left-out"]
    assert warning.startswith("ana is tested and stored without clips/v.mp4 (") and cause in warning
