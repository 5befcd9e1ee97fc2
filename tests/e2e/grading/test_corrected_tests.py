"""An instructor corrects the tests of a stored class, and a student's files get the mark that they deserve."""
from __future__ import annotations

from pathlib import Path
from typing import Iterator

import pytest
from desk import FIXED, GOOD, HALF, WRONG, Desk
from front import Front, find_nginx
from node import Node

pytestmark = [pytest.mark.ci, pytest.mark.skipif(not find_nginx(), reason="needs nginx")]


@pytest.fixture(scope="module")
def front(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("mesh")
    with Node(folder / "node", is_warm=True) as node, Front(folder / "front", [node.address]) as proxy:
        yield proxy
        assert node.stop() == 0, node.tail()


@pytest.fixture
def desk(front: Node, tmp_path: Path) -> Desk:
    return Desk(front, tmp_path)


def test_late_students_and_adjustments_stay(desk: Desk) -> None:
    desk.write({"late/sven/plot.py": GOOD})
    desk.type("run class --tests first --name adjusted")
    desk.type("rerun ID --changed late")
    desk.type("adjust ID sven 15 --comment Agreed")
    text = desk.type("rerun ID --tests fixed")
    assert "changed marks: nora: 10.00 -> 20.00 sven: 10.00 -> 20.00; stays adjusted to 15.00" in text
    assert desk.marks == [20, 10, 15] and "Flaky" not in text
    desk.write({"late/ulla/plot.py": HALF})
    desk.type("rerun ID --tests first --changed late")
    assert desk.marks == [10, 10, 15, 10]


def test_the_seed_the_solution_the_options_and_the_settings_stay(desk: Desk) -> None:
    drawn = "import random\ndef test_drawn(): assert plot.B, random.random()\ndef test_slow(): assert 0\n"
    desk.write({"first/test_plot.py": WRONG + drawn, "fixed/test_plot.py": FIXED + drawn,
                "first/testmesh.ini": "scale = 10\n[points]\ntest_a = 2\n"})

    def find_drawn() -> list[str]:
        return [test["message"] for test in desk.node.tests(desk.id, outcome="failed") if "drawn" in test["test"]]

    assert "rerun NAME --tests" in desk.type("run class --tests first --solution solution --scale 100 -k not(slow)")
    before = find_drawn()
    assert "checked on the earlier solution" in desk.type("rerun ID --tests fixed")
    assert desk.marks == [100, 50] and find_drawn() == before != []
    desk.write({"fixed/testmesh.ini": "scale = 30\n"})
    text = desk.type("rerun ID --tests fixed")
    assert desk.marks == [30, 10] and "scale differs" in text and "is inherited" not in text


def test_withheld_marks_need_no_second_upload(desk: Desk) -> None:
    desk.write({"draft/plot.py": HALF})
    desk.type("run class --tests fixed")
    desk.type("rerun ID --solution draft")
    withheld = desk.id
    assert desk.marks == [None, None]
    for cure in "--trust-tests", "--solution solution":
        assert "nora: no mark -> 20.00" in desk.type(f"rerun {withheld} {cure}")


def test_what_would_give_other_files_or_mixed_marks_is_refused(desk: Desk) -> None:
    desk.type("run class")
    assert "had no instructor's tests" in desk.type("rerun ID --tests fixed")
    desk.type("run class --tests first")
    for limit in "--failed", "--project nora":
        assert "the whole class" in desk.type("rerun ID --tests fixed " + limit)
    assert "defines a test" in desk.type("rerun ID --tests solution")
    desk.write({"fixed/testmesh.ini": "folder = week2\n"})
    assert "cannot change `folder`" in desk.type("rerun ID --tests fixed")


@pytest.mark.soak
@pytest.mark.parametrize("file, check", [("sow.py", "import sow; assert sow.N"),
                                         ("sow.txt", "assert '1' in open('sow.txt').read()")])
def test_a_starter_file_leaves_only_its_authors_without_a_mark(desk: Desk, file: str, check: str) -> None:
    desk.write({"class/sven/plot.py": GOOD, "class/nora/" + file: "N = 1", "class/piet/" + file: "N = 0",
                "fixed/" + file: "N = 0", "first/" + file: "N = 0", "fixed/test_sow.py": "def test_it(): " + check})
    assert f"No mark for nora, because the instructor's file {file}" in desk.type("run class --tests fixed")
    assert desk.marks == [None, 6.67, 13.33]
    desk.type("rerun ID --trust-tests")
    assert desk.marks == [13.33, 6.67, 13.33]
    desk.type("run class --tests first")  # Nobody passes test_b, but its module does not use the file.
    assert desk.marks == [10, 10, 10]


def test_an_updated_helper_withholds_nothing(desk: Desk) -> None:
    desk.write({"class/sven/plot.py": GOOD, "fixed/units.py": "M = 1  # metre", "class/sven/units.py": "M = 2",
                **{folder + "/units.py": "M = 1" for folder in ("solution", "class/nora", "class/piet")}})
    assert "without their changes: sven." in desk.type("run class --tests fixed --solution solution")
    assert desk.marks == [20, 10, 20]
    desk.write({"solution/units.py": "M = 3"})
    desk.type("rerun ID --solution solution")
    assert desk.marks == [None] * 3


def test_a_script_is_executable(desk: Desk) -> None:
    desk.write({"class/nora/hello.py": "#!/usr/bin/env python3\n", "class/piet/hello.py": "#!/usr/bin/env python3\r\n",
                "fixed/test_plot.py": "import os\ndef test_it(): assert not os.system('./hello.py')\n"})
    assert "piet: hello.py has Windows line ends" in desk.type("run class --tests fixed")
    assert desk.marks == [20, 0]


def test_unread_points_are_named(desk: Desk) -> None:
    desk.write({"fixed/test_more.py": "max_score = lambda points: lambda test: test\n@max_score(3)\ndef test_c(): 1\n"})
    assert "line 2: @max_score is not read" in desk.type("run class --tests fixed")
    desk.write({"fixed/testmesh.ini": "[points]\ntest_c = 3\n"})
    assert "is not read" not in desk.type("rerun ID --tests fixed")


def test_identical_folders_count_as_one(desk: Desk) -> None:
    desk.write({"class/piet/mine/plot.py": GOOD, "class/sven/a/plot.py": GOOD, "class/sven/a - Copy/plot.py": GOOD,
                "class/ulla/a/plot.py": GOOD, "class/ulla/b/plot.py": HALF})
    desk.type("run class --tests fixed")
    assert desk.marks == [20, 10, 20, 0]
    assert desk.document["projects"]["piet"]["notes"] == ["plot.py was tested, and not mine/plot.py"]
