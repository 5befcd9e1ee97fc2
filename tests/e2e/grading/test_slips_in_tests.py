"""Tests with a slip are refused unless they are forced, and sound tests are never refused."""
from __future__ import annotations

from pathlib import Path
from typing import Iterator

import pytest
from course import STAFF, token_options
from data_folders import WITH_ITS_PYTHON, unpack
from desk import Desk
from node import Node

pytestmark = pytest.mark.ci

A, B, IT = (f"import plot\ndef test_{name}(): assert plot.{check}\n"
            for name, check in (("a", "A == 1"), ("b", "B == 2"), ("it", "A")))
MADE = "import plot\nfor n in 'xy': globals()['test_' + n] = lambda: None\n"
RETURNS = "import plot\ndef test_b(): return plot.B == 2\n"
DOCTEST = ">>> import plot\n>>> plot.A\n1\n"
TYPO = "[points]\ntest_plot.py::test_c = 9\n"


def hide(*lines: str) -> dict[str, str]:
    return {"testmesh.ini": "[hidden]\n" + "".join(f"{line} = count\n" for line in lines)}


@pytest.fixture(scope="module")
def school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


def write(desk: Desk, **folders: dict[str, str]) -> None:
    desk.write({f"{folder}/{path}": text for folder, files in folders.items() for path, text in files.items()})
    desk.write({"roster.csv": "name\nnora\npiet\n"})


def test_one_refusal_names_every_slip(school: Node, tmp_path: Path) -> None:
    desk = Desk(school, tmp_path, STAFF)
    write(desk, slips={"test_plot.py": RETURNS, "testmesh.ini": TYPO})
    for command in "check slips", "run class --tests slips", "assignment new slips --tests slips --roster roster.csv":
        said = " ".join(desk.output(command).split())
        assert "test_plot.py::test_c (line 2)" in said and "test_plot.py::test_b; write assert" in said, said
        assert desk.exit_code > 1 and "Nothing has changed" in said
        assert "Nothing has changed" not in desk.output(command + " --force") and desk.exit_code < 2


@pytest.mark.parametrize("before, now, slip", [
    ({"test_a.py": A, "test_b.py": B}, {"test_a.py": A, "test_c.py": IT}, "nowhere else: test_b.py;"),
    ({"test_all.py": A + B}, {"test_a.py": A}, "nowhere else: test_all.py;"),
    ({"test_1.py": IT, "test_2.py": IT}, {"test_1.py": IT}, "nowhere else: test_2.py;"),
    ({"test_a.py": A, "test_made.py": MADE}, {"test_a.py": A}, "nowhere else: test_made.py;"),
    ({"test_a.py": A, "test_b.py": B, **hide("test_b.py")}, {"test_a.py": A + B, **hide()}, "test_a.py::test_b;"),
    ({"test_all.py": A + B}, {"test_a.py": A, "test_b.py": B}, ""),
    ({"test_a.py": A, "test_b.py": B}, {"test_all.py": A + B}, ""),
    ({"test_a.py": A + IT, "test_b.py": B + IT}, {"test_a.py": A + B + IT}, ""),
    ({"test_a.py": A, "test_old.txt": DOCTEST}, {"test_a.py": A, "test_new.txt": DOCTEST}, ""),
    ({"test_all.py": A + B}, {"test_all.py": A}, ""),
    ({"test_a.py": A, "test_made.py": MADE}, {"test_a.py": A, "test_new.py": MADE}, ""),
    ({"test_a.py": A + MADE}, {"test_new.py": A + MADE}, ""),
    ({"test_a.py": A, "test_later.py": "# none yet\n"}, {"test_a.py": A}, ""),
    ({"test_1.py": IT, "test_2.py": IT, **hide("test_1.py")}, {"test_3.py": IT, "test_4.py": IT, **hide("test_4.py")},
     ""),
    ({"test_a.py": A + B, **hide("test_a.py::typo")}, {"test_a.py": A + B + IT}, ""),
], ids=["forgotten", "half", "namesake", "generated", "revealed", "split", "merged", "merged namesakes",
        "renamed doctests", "removed", "renamed generated", "renamed mixed",
        "empty", "renamed namesakes", "mistyped line stays"])
def test_corrected_tests(school: Node, tmp_path: Path, before: dict[str, str], now: dict[str, str], slip: str) -> None:
    desk, name = Desk(school, tmp_path, STAFF), tmp_path.name
    write(desk, before=before, now=now)
    desk.output(f"run class/nora --tests before --name {name}")
    said = " ".join(desk.output(f"rerun {name} --tests now").split())
    assert (slip in said and desk.exit_code > 1) if slip else desk.exit_code == 0 and "are gone" not in said, said


def test_an_assignment_keeps_its_hidden_tests_solution_and_limit(school: Node, tmp_path: Path) -> None:
    desk, tests = Desk(school, tmp_path, STAFF), {"test_a.py": A, "test_b.py": B}
    write(desk, before={**tests, **hide("test_b.py")}, now={**tests, "test_c.py": IT, **hide("test_c.py")})
    desk.output("assignment new lab --tests before --solution solution --roster roster.csv --test-timeout 5s")
    assert "test_b.py::test_b" in desk.output("assignment tests lab now") and desk.exit_code > 1
    for options in "--force", "":
        said = " ".join(desk.output(f"assignment tests lab now {options}").split())
        assert "the earlier solution" in said and "test_timeout stays 5 s" in said, said
        assert "solution: 20.00 of 20" in said, said
    said = desk.output("assignment tests lab now --solution class/piet --test-timeout 7s")
    assert "earlier solution" not in said and "stays" not in said and "--trust-tests" in said


def test_a_list_beside_the_settings_comes_before_the_students(node: Node, tmp_path: Path) -> None:
    desk = Desk(node, tmp_path)
    write(desk, tests={"test_a.py": "import six\n" + A, "course.txt": "six\n",
                       "testmesh.ini": "requirements = course.txt"})
    desk.write({"class/piet/course.txt": "My notes on the course\n"})
    desk.type("run class --tests tests")
    assert desk.marks == [20, 20]


@pytest.mark.soak
def test_stored_tests_with_slips_keep_marking(tmp_path: Path) -> None:
    """0.8.0 has stored the class `week` and the assignment `lab`, with RETURNS, TYPO, and A as test_a.py."""
    unpack("cases/format-10-slips", tmp_path)
    with Node(tmp_path, *token_options(tmp_path), env=WITH_ITS_PYTHON) as node:
        desk = Desk(node, tmp_path / "desk", STAFF)
        write(desk, less={"test_plot.py": B, **hide()}, renamed={"test_b.py": B, "test_a.py": A, **hide()})
        assert "20.00" in desk.output("rerun week --changed class/piet") and desk.exit_code < 2
        desk.output("assignment add lab class")
        assert "20.00" in desk.output("watch lab")
        for command in "rerun week --tests", "assignment tests lab":
            assert "test_a.py" in desk.output(f"{command} less") and desk.exit_code > 1
            desk.output(f"{command} renamed")
            assert desk.exit_code < 2
