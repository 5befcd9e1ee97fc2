"""A class that is sent again keeps its adjustments and points, and a preview says what late submissions change."""
from __future__ import annotations

import json
from pathlib import Path

import pytest
import zips
from described import check, described
from desk import FIXED, GOOD, HALF, Desk
from node import Node, form

pytestmark = pytest.mark.ci

BLANK = "A = B = None\n"


@pytest.fixture
def desk(node: Node, tmp_path: Path) -> Desk:
    return Desk(node, tmp_path)


def test_a_second_run_would_drop_an_adjustment(desk: Desk) -> None:
    run = "run class --tests fixed --name oral"
    desk.type(run)
    first = desk.id
    desk.type(run)
    assert desk.id != first
    desk.output("adjust oral piet 18 --comment oral")
    assert f"`testmesh rerun {desk.id}`" in desk.refusal(run)
    assert ",18.00," in desk.output("export oral")
    desk.write({"class/piet/plot.py": GOOD, "class/ulla/plot.py": HALF})
    assert "submission of nora" in desk.refusal("run class --tests first --name oral")
    desk.type("run class --tests fixed --name another")
    assert desk.marks == [20, 20, 10]
    desk.type(run + " --force")
    assert desk.exit_code < 2 and ",18.00," not in desk.output("export oral")


def test_points_count_in_a_class_that_was_rerun_and_renamed(desk: Desk) -> None:
    desk.write({"late/nora/plot.py": HALF, "late/piet/plot.py": GOOD})
    desk.type("run class --tests fixed --name draft")
    desk.type("rerun ID --changed late")
    latest = desk.id
    desk.output("criteria ID tests=10 style=10")
    desk.output("adjust ID nora --points style=3")
    assert desk.node.request("PUT", f"/evaluation/{latest}/name", json.dumps({"name": "essay"}).encode(),
                             {"Content-Type": "application/json"}).status == 200
    for folder in "class", "late":
        assert f"`testmesh rerun {latest}`" in desk.refusal(f"run {folder} --tests fixed --name essay")
    desk.output(f"adjust {latest} nora --points style=")
    desk.type("run class --tests fixed --name essay")
    assert desk.id != latest


@pytest.mark.parametrize("idle", [{"ulla/plot.py": ""}, {"ulla/plot.py": BLANK},
                                  {"ulla/plot.py": "A = B = 1\n", "veit/plot.py": "A = B = 1\n"}])
def test_next_weeks_class_may_have_the_name(desk: Desk, idle: dict[str, str]) -> None:
    run = f"run class --tests fixed --name {desk.folder.name}"
    desk.write({f"class/{path}": text for path, text in idle.items()})
    desk.type(run)
    desk.output("adjust ID piet 18 --comment oral")
    desk.write({"class/nora/plot.py": GOOD + "C = 3\n", "class/piet/plot.py": GOOD})  # as nora's was
    desk.type(run)
    assert desk.marks[:2] == [20, 20]


def test_a_class_in_which_no_test_passed_is_recognised(desk: Desk) -> None:
    desk.write({"class/nora/plot.py": BLANK, "class/piet/plot.py": BLANK})
    desk.type("run class --tests fixed --name blank")
    desk.output("adjust ID piet 18 --comment oral")
    desk.refusal("run class --tests fixed --name blank")


def test_a_retry_is_no_second_run(node: Node) -> None:
    kind, body = form([("file", "retried.zip", None, zips.of_files({"nora/plot.py": GOOD, "piet/plot.py": HALF})),
                       ("tests", "tests.zip", None, zips.of_files({"test_plot.py": FIXED}))])
    keyed = {"Content-Type": kind, "Idempotency-Key": "retried"}
    id = node.request("POST", "/evaluation?wait=180", body, keyed).json()["id"]
    node.request("PUT", f"/evaluation/{id}/marks/piet", b'{"mark": 18, "comment": "oral"}',
                 {"Content-Type": "application/json"})
    assert node.request("POST", "/evaluation", body, keyed).json()["id"] == id
    refused = node.request("POST", "/evaluation", body, {"Content-Type": kind})
    assert (refused.status, refused.json()["code"]) == (409, "slip")


def test_the_preview_of_late_submissions(desk: Desk) -> None:
    desk.type("run class --tests fixed --name previewed")
    desk.output("criteria ID tests=10 style=10")
    desk.output("adjust ID piet --points style=3")
    late = {"nora/plot.py": GOOD, "piet/plot.py": GOOD, "ulla/report.pdf": "%PDF"}
    found = desk.node.request("POST", f"/evaluation/{desk.id}/preview/rerun", zips.of_files(late),
                              {"Content-Type": "application/zip"}).json()
    check(described(), {"$ref": "#/RerunPreview"}, found)
    assert {name: (row["change"], row["has_points"]) for name, row in found["projects"].items()} == {
        "piet": ("replaced", True), "ulla": ("added", False)}
    assert [row["code"] for row in found["remarks"] if row["path"] == "ulla"] == ["late-submission", "no-python"]
    assert desk.node.get_json("/evaluation?name=previewed")["evaluations"] == [desk.id]
