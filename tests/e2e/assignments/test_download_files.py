"""The files of a download that is repeated, or that fails halfway."""
from __future__ import annotations

import os
import random
import subprocess
from pathlib import Path
from typing import Iterator

import pytest
import zips
from course import STAFF, Course, token_options
from node import PROGRAM, Answer, Node

pytestmark = pytest.mark.ci

TESTS = {"test_calc.py": "import calc\ndef test_it(): assert calc.X\n"}
ROSTER = "Marta\nRui\nTiago"


@pytest.fixture
def course(tmp_path: Path) -> Iterator[Course]:
    with Node(tmp_path, *token_options(tmp_path), is_warm=True) as node:
        yield Course.create(node, STAFF, TESTS, ROSTER)


def add(course: Course, files: dict[str, str]) -> Answer:
    return course.ask("POST", course.path + "/download", [("file", "all.zip", zips.of_files(files))])


def bundles(course: Course) -> set[Path]:
    return set(Path(course.node.data).glob("blobs/*/*.zst"))


def delete(course: Course) -> None:
    course.wait_marked()
    assert course.ask("DELETE", course.path).status == 200
    course.node.wait_until(lambda: not bundles(course), "all bundles to be deleted")


def client(course: Course, *words: str | Path) -> str:
    variables = {**os.environ, "TESTMESH_NODE": str(course.node.address), "TESTMESH_TOKEN": STAFF}
    return subprocess.run([PROGRAM, "assignment", *words], env=variables, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False).stdout


def test_a_deletion_leaves_no_repeated_or_skipped_submission(course: Course) -> None:
    files = {"Marta_301_assignsubmission_file/calc.py": "X = 1", "Rui_302_assignsubmission_file/calc.py": "X = 1",
             "Tiago_303_assignsubmission_file/report.pdf": "%PDF-"}
    for _ in range(2):
        assert "Tiago was not added" in str(add(course, files).json()["notes"])
    assert course.wait_marked() == {"Marta": 20, "Rui": 20, "Tiago": None} and bundles(course)
    delete(course)


def test_new_tests_print_each_note_once(course: Course, tmp_path: Path) -> None:
    for files in {**TESTS, "testmesh.ini": "[points]\ntest_it = 2"}, TESTS:
        (tmp_path / "tests.zip").write_bytes(zips.of_files(files))
        said = client(course, "tests", course.id, tmp_path / "tests.zip")
    assert said.count("the previous one is inherited") == 1, said


def test_a_download_that_fails_halfway_names_its_attempts(course: Course, tmp_path: Path) -> None:
    large = {"Rui/calc.py": f"X = '{random.Random(0).randbytes(200_000).hex()}'"}  # too large for the store's log
    assert add(course, large).status == 200
    blocked = max(bundles(course), key=lambda path: path.stat().st_size)
    delete(course)
    course = Course.create(course.node, STAFF, TESTS, ROSTER)
    course.hand_in("Rui", {"calc.py": "X = 0"})
    course.wait_marked()
    (blocked / "in the way").mkdir(parents=True)
    response = add(course, {**large, "Marta/calc.py": "X = 1"})
    problem = response.json()
    assert response.status == 503 and "1 of 2 submissions were not added" in problem["detail"]
    assert [change["name"] for change in problem["changes"]] == ["Marta"]
    assert "Marta was added." in problem["notes"] and "Rui" not in str(problem["notes"])
    (tmp_path / "all.zip").write_bytes(zips.of_files({**large, "Tiago/calc.py": "X = 1"}))
    assert "note: Tiago was added." in client(course, "add", course.id, tmp_path / "all.zip")
    assert course.wait_marked() == {"Marta": 20, "Rui": 0, "Tiago": 20}
