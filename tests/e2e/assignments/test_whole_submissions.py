"""A submission is stored whole, and the tests get the files beside the code that they name."""
from __future__ import annotations

import io
import subprocess
import zipfile
from pathlib import Path
from typing import Any, Iterator

import pytest
import zips
from course import STAFF, Course, ask, mesh_with_tokens
from node import PROGRAM, Node, environment

pytestmark = pytest.mark.ci

SUMS = "def add(a, b):\n    return a + b\n"
TEST = "import sums\n\ndef test_add():\n    assert sums.add(1, 2) == 3\n"
ANSWER = TEST + "\ndef test_answer():\n    assert open('answers.txt').read() == 'linear'\n"
WORK = {"code/sums.py": SUMS, "answers.txt": "linear", "figures/plot.svg": "<svg/>"}
VIDEO = {"demo.mp4": "v" * (2 << 20)}
AUTOGRADER = {"run_autograder": """#!/bin/bash
test -f /autograder/submission/sums.py && test -f /autograder/submission/lab1/sums.py && score=5
echo '{"tests": [{"name": "add", "max_score": 5, "score": '${score:-0}'}]}' > /autograder/results/results.json
""", "setup.sh": "#!/bin/bash\n"}


@pytest.fixture(name="school", scope="module")
def fixture_school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with mesh_with_tokens(tmp_path_factory.mktemp("school"), 1, "--archive-file-size", "1M") as mesh:
        mesh.start()
        yield mesh.nodes[0]


def upload(files: dict[str, str], folder: str = "") -> tuple[str, str, bytes]:
    return "file", "work.zip", zips.of_files({folder + path: text for path, text in files.items()})


def evaluate(node: Node, path: str, *fields: Any) -> Any:
    response = ask(node, STAFF, "POST", path + "?wait=180", list(fields))
    assert response.status == 200, response
    return response.json()


@pytest.mark.soak
def test_the_export_has_all_and_corrected_tests_get_what_they_name(school: Node, tmp_path: Path) -> None:
    course = Course.create(school, STAFF, {"test_sums.py": TEST}, "Ole\nTom\n")
    receipts = [course.ask("POST", "/attempts", [upload(files, "hand-in/")], student).json()
                for student, files in (("Ole", WORK), ("Tom", {**WORK, "answers.txt": "cubic"}))]
    assert receipts[0]["hash"] != receipts[1]["hash"]
    assert course.wait_marked() == {"Ole": 20, "Tom": 20}
    hidden = {"test_sums.py": ANSWER, "testmesh.ini": "[testmesh]\nconceal = yes\n[hidden]\ntest_answer = name\n"}
    assert course.ask("POST", course.path + "/tests", [("tests", "tests.zip", zips.of_files(hidden))]).status == 200
    assert course.wait_marked() == {"Ole": 20, "Tom": 10}
    subprocess.run([PROGRAM, "export", course.id, "--as", "sources", "--node", f"http://{school.address}"],
                   env={**environment(), "TESTMESH_TOKEN": STAFF}, cwd=tmp_path, check=True)
    top = tmp_path / "sources" / "Ole"
    assert {str(path.relative_to(top)): path.read_text() for path in top.rglob("*") if path.is_file()} == WORK
    with zipfile.ZipFile(io.BytesIO(course.ask("GET", f"/evaluation/{course.id}/sources.zip").body)) as archive:
        assert {path: archive.read("sources/Ole/" + path).decode() for path in WORK} == WORK


def test_a_large_file_refuses_a_hand_in_but_no_download_or_class(school: Node) -> None:
    course = Course.create(school, STAFF, {"test_sums.py": ANSWER}, "Ole\n")
    refusal = course.ask("POST", "/attempts", [upload({**WORK, **VIDEO})], "Ole")
    assert refusal.status == 422 and "demo.mp4 has 2 MiB; a file may have 1" in refusal.body.decode()
    download = upload({**WORK, **VIDEO}, "Ole/")
    assert "without demo.mp4" in str(course.ask("POST", course.path + "/download", [download]).json()["notes"])
    assert course.wait_marked() == {"Ole": 20}
    assert course.get(f"/evaluation/{course.id}/code/Ole")["left_out"] == "demo.mp4"
    result = evaluate(school, "/evaluation", download, ("layout", "class"),
                      ("tests", "tests.zip", zips.of_files({"test_sums.py": ANSWER})))
    assert result["projects"]["Ole"]["nota"] == 20
    assert "files-left-out" in [warning["kind"] for warning in result["warnings"]]


def test_a_download_completes_stored_code_but_displaces_no_newer_hand_in(school: Node) -> None:
    def add(files: dict[str, str]) -> None:
        both = {f"{student}/{path}": text for student in ("Ole", "Tom") for path, text in files.items()}
        assert course.ask("POST", course.path + "/download", [upload(both)]).status == 200
        course.wait_marked()

    course = Course.create(school, STAFF, {"test_sums.py": ANSWER}, "Ole\nTom\n")
    add({"code/sums.py": SUMS})  # as 0.8.0 stored WORK
    course.hand_in("Tom", {"sums.py": "add = max", "answers.txt": ""})
    course.wait_marked()
    add(WORK)
    assert course.wait_marked() == {"Ole": 20, "Tom": 0}


def test_a_download_that_completes_late_code_says_that_it_counts_in_full(school: Node) -> None:
    course = Course.create(school, STAFF, {"test_sums.py": TEST}, "Ole\n", late=10, deadline="2020-01-01T00:00:00Z")
    course.hand_in("Ole", {"sums.py": SUMS})  # as 0.8.0 stored WORK
    course.wait_marked()
    assert "which is late" in str(course.ask("POST", course.path + "/download", [upload(WORK, "Ole/")]).json()["notes"])


def test_an_autograder_finds_the_folder_as_it_was_handed_in(school: Node) -> None:
    work, tests = {"lab1/sums.py": SUMS}, ("tests", "tests.zip", zips.of_files(AUTOGRADER))
    solution = ("solution", "solution.zip", upload(work, "solution/")[2])
    both = upload({"ida/lab1/sums.py": SUMS, "tom/sums.py": SUMS})
    first = evaluate(school, "/evaluation", both, ("layout", "class"), tests, solution)
    late = evaluate(school, f"/evaluation/{first['id']}/rerun", upload(work, "ole/"))
    assert {name: project["nota"] for name, project in late["projects"].items()} == {"ida": 20, "ole": 20, "tom": 0}
    course = Course.create(school, STAFF, AUTOGRADER, "Ida\nTom\n", solution)
    for student, files in ("Ida", work), ("Tom", {"sums.py": SUMS}):
        assert course.ask("POST", "/attempts", [upload(files)], student).status == 202
    assert course.wait_marked() == {"Ida": 20, "Tom": 0}
