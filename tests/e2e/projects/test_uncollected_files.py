"""Each file with tests runs or is named, and tests get the variables that a project's files give them."""
import pathlib

import zips
from node import Node

TEST = "def test():\n    pass\n"
CASE = "import unittest\nclass Sums(unittest.TestCase):\n    def test(self):\n        assert %s\n"
NOT_RUN = "files with tests that were not run, because pytest does not collect them by their name, their folder or " \
          "its settings (python_files, testpaths, collect_ignore): "
PROJECTS = {
    "beside": {"test_calc.py": CASE % True, "tests.py": CASE % False},
    "names": {"test_a[1].py": TEST, "@x_test.py": CASE % False, "tests.py": CASE % True},
    "simple": {"test_calc.py": TEST, "tests.py": TEST},
    "ignored": {"test_calc.py": TEST, "test_old.py": TEST, "conftest.py": "collect_ignore = ['test_old.py']\n"},
    "variable": {"test_key.py": "import os\n" + CASE % "os.getenv('KEY') == 'abc'",
                 ".github/workflows/ci.yml": "jobs: {unit: {steps: [{run: pytest, env: {KEY: abc}}]}}\n"},
}


def test_each_file_runs_or_is_named(tmp_path: pathlib.Path) -> None:
    files = {f"{name}/{path}": text for name, project in PROJECTS.items() for path, text in project.items()}
    with Node(tmp_path, is_warm=True) as node:
        rows = node.wait_done(node.submit(zips.of_files(files)))["projects"]
    assert {name: (row["passed"], row["failed"], row["notes"]) for name, row in rows.items()} == {
        "beside": (1, 1, []), "names": (2, 1, []), "simple": (1, 0, [NOT_RUN + "tests.py"]),
        "ignored": (1, 0, [NOT_RUN + "test_old.py"]),
        "variable": (1, 0, ["KEY is from the job unit of .github/workflows/ci.yml"])}
