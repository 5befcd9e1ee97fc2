"""Opens the committed data folders and backups of each release. This needs none of their programs."""
from __future__ import annotations

import contextlib
import csv
import io
import json
import re
import subprocess
from pathlib import Path
from typing import Any, Iterable, Iterator

import calculators
import pytest
import zips
from course import STAFF, Course, ask, token_options
from data_folders import CLASSES, FOLDER, WITH_BACKUP, WITH_ITS_PYTHON, assert_kept, evaluate, format_of, read, unpack
from node import PROGRAM, Node

ARCHIVES = sorted(path.name.partition(".")[0] for path in FOLDER.glob("*.tar.xz"))
# The first format whose tests run today as they did then, and whose warnings give today's advice.
SAME_MARKING = 10
IN_CI = ("format-1", WITH_BACKUP[-1])
OLDER_TESTS = "An older release has stored the tests"

Responses = dict[str, Any]


@contextlib.contextmanager
def start(folder: Path, is_warm: bool = False) -> Iterator[Node]:
    with Node(folder, *token_options(folder), "--allow-single", is_warm=is_warm, env=WITH_ITS_PYTHON) as node:
        yield node
    assert not list(folder.glob("data/quarantine/*"))
    subprocess.run([PROGRAM, "verify", node.data], check=True)


def sized(archives: Iterable[str]) -> list[Any]:
    """Returns parameters of which CI takes only the oldest and the newest format."""
    return [pytest.param(name, marks=() if name in IN_CI else pytest.mark.soak) for name in archives]


def without_advice(value: Any) -> Any:
    """Keeps only the reason for which marks are withheld, and drops the advice to send older tests again."""
    if isinstance(value, dict):
        return {key: without_advice(item) for key, item in value.items()}
    if isinstance(value, list):
        return [without_advice(item) for item in value if not (isinstance(item, str) and item.startswith(OLDER_TESTS))]
    return re.sub(r"(Nobody gets a mark, because .*?\.) [A-Z].*", r"\1", value) if isinstance(value, str) else value


def evaluations(responses: Responses) -> Responses:
    return {path: document for path, document in responses.items() if re.fullmatch(r"/evaluation/\d+", path)}


def marks(document: Any) -> dict[str, float | None]:
    return {name: project["nota"] for name, project in document["projects"].items()}


def assert_reads_the_same(node: Node, archive: str, responses: Responses) -> None:
    for path, before in responses.items():
        pair = [before, read(node, path)]
        if ".csv" in path:  # A table may gain columns, as a document may gain fields.
            pair = [list(csv.DictReader(io.StringIO(table, newline=""))) for table in pair]
            for row in pair[0]:
                row.pop("seen", None)  # Each export has its own.
        assert_kept(*(pair if format_of(archive) >= SAME_MARKING else without_advice(pair)), path)


def assert_claims_no_more(node: Node, archive: str, responses: Responses) -> None:
    """A field that was added later must not state anything that the release did not record."""
    for path, before in evaluations(responses).items():
        now = read(node, path)
        assert ("caveats" in now) == ("caveats" in before)
        assert read(node, path + "/timeline")["knows_redone"] == (format_of(archive) >= 5)
        if "marking_rules" in now:
            assert now["marking_rules"] == (format_of(archive) >= 4)
        if format_of(archive) < 3:  # without control runs
            assert not now.get("warnings")


@pytest.mark.parametrize("archive", ARCHIVES)
def test_a_data_folder_reads_the_same(archive: str, tmp_path: Path) -> None:
    responses = unpack(archive, tmp_path)
    assert evaluations(responses)
    with start(tmp_path) as node:
        assert_reads_the_same(node, archive, responses)
        assert_claims_no_more(node, archive, responses)


@pytest.mark.parametrize("archive", WITH_BACKUP)
def test_a_restored_backup_reads_the_same(archive: str, tmp_path: Path) -> None:
    responses = unpack(archive, tmp_path)
    subprocess.run([PROGRAM, "restore", "--data", tmp_path / "new" / "data", tmp_path / "backup"], check=True)
    with start(tmp_path / "new") as node:
        assert_reads_the_same(node, archive, responses)


@pytest.mark.parametrize("archive", sized(WITH_BACKUP))
def test_a_backup_of_an_earlier_release_can_be_updated(archive: str, tmp_path: Path) -> None:
    responses = unpack(archive, tmp_path)
    data, backup, restored = tmp_path / "data", tmp_path / "backup", tmp_path / "new" / "data"
    subprocess.run([PROGRAM, "verify", data], check=True)
    [records] = (backup / "nodes").iterdir()  # named after the node's id, which the archive's data folder lacks
    (data / "node.a.json").write_text(json.dumps({"nid": records.name}))
    subprocess.run([PROGRAM, "backup", "--data", data, backup], check=True)
    subprocess.run([PROGRAM, "restore", "--data", restored, backup], check=True)
    with start(restored.parent) as node:
        assert_reads_the_same(node, archive, responses)


@pytest.mark.parametrize("archive", sized(ARCHIVES))
def test_a_rerun_ends_and_the_earlier_evaluation_keeps_its_marks(archive: str, tmp_path: Path) -> None:
    responses = unpack(archive, tmp_path)
    with start(tmp_path, is_warm=True) as node:
        for path, before in evaluations(responses).items():
            if before.get("formats") and format_of(archive) < 4:  # stored for an imitated grader
                assert "send the tests again" in ask(node, STAFF, "POST", path + "/rerun").json()["detail"]
                continue
            rerun = evaluate(node, path + "/rerun", {"options": {}})
            assert marks(read(node, path)) == marks(before)
            assert marks(rerun).keys() == marks(before).keys()
            if format_of(archive) >= SAME_MARKING:
                assert marks(rerun) == marks(before), before["name"]


@pytest.mark.soak
@pytest.mark.parametrize("name", ["points", "skips"])
def test_a_rerun_of_tests_without_control_runs_gives_the_marks_of_a_new_upload(name: str, tmp_path: Path) -> None:
    stored = evaluations(unpack("format-2-classes", tmp_path))
    [path] = [path for path, document in stored.items() if document["name"] == name]
    with start(tmp_path, is_warm=True) as node:
        tests = [("tests", "tests.zip", zips.of_files(CLASSES[name].tests))]
        assert marks(evaluate(node, path + "/rerun", {})) == marks(evaluate(node, path + "/rerun", tests))


@pytest.mark.parametrize("archive", sized(name for name in ARCHIVES if format_of(name) >= SAME_MARKING))
def test_an_open_assignment_goes_on(archive: str, tmp_path: Path) -> None:
    [assignment] = [found for path, found in unpack(archive, tmp_path).items() if path.startswith("/assignments/")]
    with start(tmp_path, is_warm=True) as node:
        course = Course(node, STAFF, assignment["id"])
        before = course.students()
        course.hand_in("Zoé", {"calc.py": calculators.SUM})
        course.wait_marked()
        after = course.students()
        assert (after["Ana"], after["Rui"]) == (before["Ana"], before["Rui"])
        assert after["Zoé"]["counted"]["tests_mark"] == before["Rui"]["counted"]["tests_mark"] > 0
        assert after["Zoé"]["criteria"] == before["Rui"]["criteria"]
