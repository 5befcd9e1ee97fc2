"""An instructor is told when marks or feedback will not reach every student."""
from __future__ import annotations

from pathlib import Path

import pytest
from course import STAFF, token_options
from desk import GOOD, Desk
from gate import Gate
from node import Node, wait_for

pytestmark = pytest.mark.ci


def test_a_late_folder_without_the_platforms_id(node: Node, tmp_path: Path) -> None:
    desk = Desk(node, tmp_path)
    folders = ("moodle/Nora_11_assignsubmission_file", "moodle/Piet_12_assignsubmission_file", "Eva", "Piet",
               "late/Tom_13_assignsubmission_file")
    desk.write({f"{folder}/plot.py": f"{GOOD}# {folder}\n" for folder in folders})
    desk.type("run moodle --tests fixed")
    assert ["has no id from Moodle" in desk.type(f"rerun ID --changed {name}") for name in ("late", "Piet", "Eva")] == [
        False, False, True]
    desk.write({"canvas/langnora_1101_55001_plot.py": GOOD, "canvas/bospiet_1102_55002_plot.py": GOOD})
    desk.type("run canvas --tests fixed")
    assert "has no id from Canvas" in desk.type("rerun ID --changed Eva")
    desk.type("run class --tests fixed")
    assert "has no id" not in desk.type("rerun ID --changed Eva")


def test_marks_that_are_still_to_come(tmp_path: Path) -> None:
    with Node(tmp_path, *token_options(tmp_path), is_warm=True) as node:
        desk, gate = Desk(node, tmp_path / "desk", STAFF), Gate()
        desk.write({"class/piet/plot.py": gate.script + GOOD, "roster.csv": "name\nnora\npiet\n"})
        desk.output("assignment new plots --tests fixed --roster roster.csv")
        desk.output("assignment add plots class")
        desk.output("run class --tests fixed --name held --no-wait")
        assert "still being marked" in desk.output("export plots")
        assert "has not ended" in desk.output("export held")
        assert "has not ended" in desk.output("tests held --json")
        gate.open(node)
        wait_for(lambda: "testmesh:" not in desk.output("export plots") + desk.output("export held"), "the marks", 60,
                 node.tail)
