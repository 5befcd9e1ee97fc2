"""Generated classes get the same points from a node as from gradescope-utils, nbgrader and otter-grader.

The folder of a failed test has the assignment, the submissions and the real tool's results.
"""
from __future__ import annotations

import json
import os
import pathlib
import re
import shutil
import sqlite3
import subprocess
import sys
from typing import Any

import formats
import generated_classes
import ipynb
import pytest
import zips
from generated_classes import Files
from node import FULL, Node

pytestmark = pytest.mark.ci
UV = os.environ.get("TESTMESH_UV") or shutil.which("uv")


def install(factory: pytest.TempPathFactory, *packages: str) -> str:
    """Returns the interpreter of a new environment."""
    folder = factory.mktemp("grader")
    python = str(folder / "bin/python")
    subprocess.run([sys.executable, "-m", "venv", *(["--without-pip"] if UV else []), str(folder)], check=True)
    installer = [UV, "pip", "install", "--python", python] if UV else [python, "-m", "pip", "install", "--no-compile"]
    subprocess.run([*installer, "-q", *packages], cwd=folder, check=True)
    return python


@pytest.fixture(scope="module")
def gradescope(tmp_path_factory: pytest.TempPathFactory) -> str:
    return install(tmp_path_factory, generated_classes.GRADESCOPE_UTILS)


@pytest.fixture(scope="module")
def nbgrader(tmp_path_factory: pytest.TempPathFactory) -> str:
    return install(tmp_path_factory, ipynb.NBGRADER)


@pytest.fixture(scope="module")
def otter(tmp_path_factory: pytest.TempPathFactory) -> str:
    return install(tmp_path_factory, ipynb.OTTER, "ipykernel")


def short_name(name: str) -> str:
    """Turns unittest's `METHOD (MODULE.CLASS…)` into CLASS::METHOD."""
    return re.sub(r"(\w+) \(\w+\.(\w+).*", r"\2::\1", name)


def run_autograder(python: str, folder: pathlib.Path, tests: Files, files: Files) -> dict[str, Any]:
    """The scored entries of results.json, by CLASS::METHOD. A repeated entry counts once, unlike on Gradescope."""
    for name, content in (("source", tests), ("submission", files), ("results", {})):
        formats.write(folder / name, content)
    subprocess.run(["bash", "-c", tests["run_autograder"].replace("/autograder", '"$HOME"')], stdin=subprocess.DEVNULL,
                   env={"PATH": f"{os.path.dirname(python)}:/usr/bin:/bin", "HOME": str(folder)}, check=True)
    return {short_name(entry["name"]): entry
            for entry in json.loads((folder / "results/results.json").read_text())["tests"] if "score" in entry}


def compare(document: dict[str, Any], ours: ipynb.Points, real: ipynb.Points, maximum: float) -> None:
    """Compares the points of each test, and the marks. A test that is not listed earns 0."""
    assert len({tuple(points.items()) for points in real.values()}) > 1, "the class tells no students apart"
    differences = [f"{name}, {test}: {ours[name].get(test)} instead of {points.get(test)}"
                   for name, points in real.items() for test in sorted({*points, *ours[name]})
                   if abs(ours[name].get(test, 0) - points.get(test, 0)) > 0.002]
    assert not differences, "\n".join(differences)
    assert {name: project.get("nota") for name, project in document["projects"].items()} == pytest.approx(
        {name: max(0, 20 * sum(points.values()) / maximum) for name, points in real.items()}, abs=0.01)


@pytest.mark.parametrize("seed", range(12 if FULL else 1))
@pytest.mark.parametrize("mode", ["tests", pytest.param("run_autograder", marks=pytest.mark.soak)])
def test_gradescope(node: Node, gradescope: str, tmp_path: pathlib.Path, mode: str, seed: int) -> None:
    tests, students = generated_classes.for_gradescope(seed)
    entries = {name: run_autograder(gradescope, tmp_path / name, tests, files) for name, files in students.items()}
    real = {name: {test: entry["score"] for test, entry in own.items()} for name, own in entries.items()}
    maximum = sum(entry["max_score"] for entry in entries["right"].values())
    tests["testmesh.ini"] = f"[testmesh]\ngradescope = {mode}\n"
    document = node.wait_done(ipynb.submit(node, students, tests))
    ours: ipynb.Points = {name: {} for name in students}
    for test in node.tests(document["id"], detail=0):
        own, name = ours[test["project"]], short_name(test["test"].partition("::")[2])
        own[name] = own.get(name, 0) + test.get("earned", 0)
    compare(document, ours, real, maximum)


@pytest.mark.soak
@pytest.mark.parametrize("seed", range(6 if FULL else 1))
def test_nbgrader(node: Node, nbgrader: str, tmp_path: pathlib.Path, seed: int) -> None:
    tests, students = generated_classes.for_nbgrader(seed)
    ipynb.make_course(nbgrader, tmp_path, tests, students)
    real = ipynb.autograde(nbgrader, tmp_path)
    [(maximum,)] = sqlite3.connect(tmp_path / "gradebook.db").execute("SELECT sum(max_score) FROM grade_cells")
    document = node.wait_done(ipynb.submit(node, students, tests))
    compare(document, ipynb.points_on(node, document["id"]), real, maximum)


@pytest.mark.soak
@pytest.mark.parametrize("seed", range(4))
def test_otter(node: Node, otter: str, tmp_path: pathlib.Path, seed: int) -> None:
    tests, students = generated_classes.for_otter(seed)
    real = {name: ipynb.otter_run(otter, tmp_path / name, zips.of_files(tests), files)
            for name, files in students.items()}
    entries = json.loads((tmp_path / "student0/results.json").read_text())["tests"]
    maximum = sum(entry.get("max_score", 0) for entry in entries)
    document = node.wait_done(ipynb.submit(node, students, tests))
    compare(document, ipynb.points_on(node, document["id"]), real, maximum)
