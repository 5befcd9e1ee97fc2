"""Notebooks on a real node: nbgrader, otter-grader, and tests that import a notebook."""
from __future__ import annotations

import pathlib
import re
import subprocess
import sys

import ipynb
import pytest
import zips
from ipynb import code, notebook
from node import Node

pytestmark = pytest.mark.ci


def feedback(node: Node, evaluation: str, project: str) -> str:
    response = node.get(f"/evaluation/{evaluation}/feedback.txt?project={project}")
    assert response.status == 200
    return str(response.body.decode())


def secrets_seen(node: Node, evaluation: str) -> set[str]:
    """In all that students get to see."""
    tests = str(list(node.tests(evaluation, **{"for": "students"})))
    return set(re.findall(r"SECRET_[a-z]+", tests + feedback(node, evaluation, "spy")))


def test_nbgrader(node: Node) -> None:
    """The spy's visible test fails with all the secrets that its process can find."""
    spy = ipynb.submission(mean=ipynb.answer("mean", ipynb.SPY + "def mean(xs):\n    raise ValueError(spy())"))
    evaluation = ipynb.submit(node, {"partly": ipynb.NBGRADER_CLASS["partly"][0], "spy": spy}, ipynb.SOURCE)
    document = node.wait_done(evaluation)
    assert ipynb.points_on(node, evaluation) == {"partly": ipynb.NBGRADER_POINTS["partly"],
                                                 "spy": {"test_mean": 0, "test_draw": 1, "test_clip": 2.5}}
    assert document["projects"]["partly"]["nota"] == pytest.approx(20 * 2.5 / 5.5, abs=0.01)
    assert secrets_seen(node, evaluation) == {"SECRET_shown"}
    assert "SECRET_hidden" in str(list(node.tests(evaluation, project="spy")))


def test_otter(node: Node) -> None:
    spy = ipynb.handed_in(code(ipynb.SPY + "def mean(xs):\n    raise ValueError(spy())"))
    evaluation = ipynb.submit(node, {"partly": ipynb.OTTER_CLASS["partly"][0], "spy": spy}, ipynb.AUTOGRADER)
    document = node.wait_done(evaluation)
    assert ipynb.points_on(node, evaluation) == {"partly": ipynb.OTTER_POINTS["partly"],
                                                 "spy": ipynb.OTTER_POINTS["untouched"]}
    assert document["projects"]["partly"]["nota"] == pytest.approx(20 * 3 / 9, abs=0.01)
    assert secrets_seen(node, evaluation) == {"SECRET_shown"}
    assert "SECRET_function" in str(list(node.tests(evaluation, project="spy")))


def test_a_cell_is_interrupted_at_the_time_limit(node: Node) -> None:
    """Each cell has the whole limit, and the later cells keep the variables of the earlier ones."""
    cells = [ipynb.graded("endless", "wait()", 1), ipynb.graded("later", "assert x == 1", 3)]
    student = notebook(code("import time\nx = 1\ndef wait():\n    time.sleep(1000)"), code("wait()"), *cells)
    evaluation = ipynb.submit(node, {"ana": {"hw.ipynb": student}},
                              {"hw.ipynb": notebook(code("x = 1\nwait = print"), *cells),
                               "testmesh.ini": "[testmesh]\ntest_timeout = 3s\n"})
    document = node.wait_done(evaluation)
    assert document["projects"]["ana"]["nota"] == 15, document["warnings"]
    assert next(node.tests(evaluation))["message"].startswith(
        "hw.ipynb, cell 1, line 4: TimeLimit: interrupted at the time limit")


def test_tests_import_a_notebook(node: Node) -> None:
    students = {"eva": {"stats.ipynb": notebook(code("%time x = 1\n!echo hello"), code(ipynb.MEAN), code("undefined"))}}
    evaluation = ipynb.submit(node, students, {
        "tests/test_stats.py": "from stats import mean\n\n\ndef test_mean():\n    assert mean([1, 3]) == 2\n"})
    assert node.wait_done(evaluation)["projects"]["eva"]["nota"] == 20
    assert "stats.ipynb, cell 3, line 1: NameError" in feedback(node, evaluation, "eva")


def install(folder: pathlib.Path, *packages: str) -> str:
    """Returns the interpreter of a new environment."""
    subprocess.run([sys.executable, "-m", "venv", str(folder / "venv")], check=True)
    subprocess.run([str(folder / "venv/bin/pip"), "install", "-q", *packages], check=True)
    return str(folder / "venv/bin/python")


def grade(node: Node, students: dict[str, dict[str, str]], tests: dict[str, str]) -> ipynb.Points:
    return ipynb.points_on(node, node.wait_done(ipynb.submit(node, students, tests))["id"])


@pytest.mark.soak
def test_the_same_points_as_nbgrader(node: Node) -> None:
    students = {name: files for name, (files, _) in ipynb.NBGRADER_CLASS.items()}
    assert grade(node, students, ipynb.SOURCE) == ipynb.NBGRADER_POINTS


@pytest.mark.soak
def test_nbgrader_gives_the_expected_points(tmp_path: pathlib.Path) -> None:
    """nbgrader 0.9.6 lets the last copy of a cell count, but then stops at the metadata that it gave the others."""
    python = install(tmp_path, ipynb.NBGRADER)
    students = {name: files for name, (files, _) in ipynb.NBGRADER_CLASS.items()}
    accepted = [name for name in students if name != "duplicated"]
    ipynb.make_course(python, tmp_path / "course", ipynb.SOURCE, {name: students[name] for name in accepted})
    assert ipynb.autograde(python, tmp_path / "course") == {name: ipynb.NBGRADER_POINTS[name] for name in accepted}
    ipynb.make_course(python, tmp_path / "kernel", ipynb.KERNEL_SOURCE, {"ana": ipynb.KERNEL_STUDENT})
    assert ipynb.autograde(python, tmp_path / "kernel") == {"ana": ipynb.KERNEL_POINTS}


@pytest.mark.soak
def test_the_same_points_as_otter(node: Node, tmp_path: pathlib.Path) -> None:
    python = install(tmp_path, ipynb.OTTER, "ipykernel")
    students = {name: files for name, (files, _) in ipynb.OTTER_CLASS.items()}
    assert {name: ipynb.otter_run(python, tmp_path / name, zips.of_files(ipynb.AUTOGRADER), files)
            for name, files in students.items()} == ipynb.OTTER_POINTS
    assert grade(node, students, ipynb.AUTOGRADER) == ipynb.OTTER_POINTS
