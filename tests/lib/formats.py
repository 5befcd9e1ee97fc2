"""Drives the formats of runner/formats under plain pytest, without a node and without a sandbox.

    surveyed = survey(tmp_path, {"tests/1.in": "1 2", "tests/1.out": "3"}, options={"program": "add.py"})
    results = surveyed.run({"add.py": "print(3)"})
    assert results["tests/1.in::output"].outcome == "passed"

Each module, or complete run, has a process and a tree of its own. Time limits and `Found.submission` need a node.
"""
from __future__ import annotations

import importlib.util
import json
import os
import pathlib
import runpy
import shutil
import subprocess
import sys
import tarfile
import tempfile
import types
from typing import Any, Mapping, NamedTuple, Union

RUNNER = pathlib.Path(__file__).resolve().parents[2] / "runner"
PACKAGE = "testmesh_formats"
Files = Union[Mapping[str, Union[str, bytes]], pathlib.Path]  # contents by path, or a folder


def load(name: str = "") -> Any:
    """A module of runner/formats, or the package itself."""
    if PACKAGE not in sys.modules:
        sys.path.append(str(RUNNER / "describe"))  # beside the package in describe.zip
        spec = importlib.util.spec_from_file_location(PACKAGE, RUNNER / "formats" / "__init__.py")
        sys.modules[PACKAGE] = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(sys.modules[PACKAGE])
    return importlib.import_module(PACKAGE + "." * bool(name) + name)


def write(folder: pathlib.Path, files: Files) -> pathlib.Path:
    folder.mkdir(parents=True, exist_ok=True)
    if isinstance(files, pathlib.Path):
        shutil.copytree(files, folder, dirs_exist_ok=True)
        return folder
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
    return folder


def read_tar(path: pathlib.Path) -> dict[str, bytes]:
    if not path.exists():
        return {}
    with tarfile.open(path) as tar:
        return {info.name: tar.extractfile(info).read() for info in tar if info.isfile()}


class Result(NamedTuple):
    outcome: str  # passed, failed or skipped; failed, too, for a module that cannot be collected
    text: str     # the message and the captured output
    points: float | None  # those of the survey, else those that were told
    earned: float
    visibility: str  # as it was told
    is_withheld: bool


class Surveyed:
    def __init__(self, folder: pathlib.Path, report: dict[str, Any], tests: dict[str, bytes]) -> None:
        self.folder = folder
        self.report = report  # as the node gets it
        self.tests = tests    # as the projects get them, with the vault
        self.solution = read_tar(folder / "solution.tar")
        self.notes: list[str] = []     # of the last run
        self.packages: list[str] = []  # likewise

    def lay_out(self, project: Files) -> pathlib.Path:
        root = write(write(pathlib.Path(tempfile.mkdtemp(dir=self.folder)) / "project", project), self.tests)
        for name, content in self.tests.items():
            if content.startswith(b"#!"):
                (root / name).chmod(0o755)
        return root

    def run(self, project: Files, python: object = sys.executable, is_second: bool = False) -> dict[str, Result]:
        """By test id. `python` has pytest, and the packages of the formats. `is_second`: only the visible modules."""
        _, self.packages, self.notes, _ = load("_survey").survey_project(str(self.lay_out(project)))
        rows = {row["what"]: row["milli"] / 1000 for row in self.report.get("points", ())}
        results = {}
        left_out = [row["what"] for row in self.report.get("hidden", ()) if is_second]
        runs = {self.report.get("runs", {}).get(module, module): module
                for module in self.report["modules"] if module not in left_out}
        for module in runs.values():
            root = self.lay_out(project)
            out = root.parent / "results.json"
            done = subprocess.run([str(python), __file__, module, str(out), *left_out],
                                  cwd=root, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600)
            assert out.exists(), done.stdout + done.stderr
            tests, notes = json.loads(out.read_text())
            self.notes += notes
            for nodeid, (outcome, text, told, earned, visibility, is_withheld) in tests.items():
                points = rows.get(nodeid, told)
                if earned is None:
                    earned = (outcome == "passed") * (1 if points is None else points)
                elif nodeid in rows and told != 0:
                    earned *= points / (told or 1)
                results[nodeid] = Result(outcome, text, points, earned, visibility, is_withheld)
        return results


def survey(tmp_path: pathlib.Path, tests: Files, options: Mapping[str, str] = {}, hidden: Mapping[str, str] = {},
           test_timeout: float | None = None, points: Mapping[str, str] = {}) -> Surveyed:
    """`options`, `hidden` and `points` stand for those sections of testmesh.ini."""
    folder = pathlib.Path(tempfile.mkdtemp(dir=tmp_path))
    root = write(folder / "tests", tests)
    paths = load().Tree(str(root)).paths
    modules = [path for path in paths if any(map(pathlib.PurePath(path).match, ("test_*.py", "*_test.py", "tests.py")))]
    sections = {"testmesh": options, "hidden": hidden, "points": points}
    rows = [(section, *row) for section, keys in sections.items() for row in keys.items()]
    question = {"modules": modules, "rows": [(*row, line) for line, row in enumerate(rows, 1)],
                "settings_path": "testmesh.ini", "test_timeout": test_timeout}
    out = os.open(folder, os.O_RDONLY)
    try:
        report = json.loads(json.dumps(load("_survey").survey(str(root), question, out)))
    finally:
        os.close(out)
    return Surveyed(folder, {"modules": modules, **report},
                    read_tar(folder / "tests.tar") or {path: (root / path).read_bytes() for path in paths})


def run_module(module: str, out: str, *left_out: str) -> None:
    """In a process of its own."""
    import pytest

    grades = types.SimpleNamespace(**runpy.run_path(str(RUNNER / "harness" / "grades.py")))
    tests, items = {}, {}

    class Listener:
        def pytest_configure(self, config):
            self.frame, = (each for each in config.pluginmanager.get_plugins() if type(each) is load("_plugin").Frame)

        @pytest.hookimpl(trylast=True)
        def pytest_collection_finish(self, session):
            items.update((item.nodeid, item) for item in session.items)

        def pytest_collectreport(self, report):
            if report.failed:
                modules, path = self.frame.state["modules"], report.nodeid.partition("::")[0]
                for name in [name for name in modules if load("_job").untwin(name) == path] or modules:
                    tests[name] = ["failed", str(report.longrepr), None, 0, "visible", False]

        def pytest_runtest_logreport(self, report):
            if report.nodeid not in items:
                return
            grade = grades.of(items[report.nodeid])
            name = self.frame.name_module(items[report.nodeid]) + "::" + report.nodeid.partition("::")[2]
            test = tests.setdefault(name, ["passed", ""])
            if not report.passed:
                test[:2] = report.outcome, report.longreprtext + report.capstdout + report.capstderr
            test[2:] = grade.points, grade.earned(), grade.visibility, grade.is_withheld

    del sys.path[0]
    _, notes = load("__main__").run(module, ["-p", "no:cacheprovider"], grades, [Listener()], keeps_vault=False,
                                    left_out=left_out)
    pathlib.Path(out).write_text(json.dumps([tests, notes]))


if __name__ == "__main__":
    run_module(*sys.argv[1:])
