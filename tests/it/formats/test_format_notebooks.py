"""runner/formats/notebooks.py under plain pytest: tests import a submitted notebook."""
from __future__ import annotations

import json
import pathlib

import formats
import pytest
from ipynb import MEAN, code, notebook, text

TESTS = """from unittest import mock

import pytest
import stats
from more import twice


def test_cells():
    assert (stats.mean([1, 3]), stats.x, stats.said, twice(2)) == (2, 1, ["hello"], 4)
    assert not hasattr(stats, "is_main")


def test_mock():
    with mock.patch("builtins.open", mock.mock_open(read_data="a")):
        assert stats.read() == "a"


def test_fails():
    stats.mean([])


def test_broken():
    with pytest.raises(ImportError, match="broken.ipynb is not a notebook: the file is empty"):
        import broken
"""


def test_import(tmp_path: pathlib.Path) -> None:
    surveyed = formats.survey(tmp_path, {"tests/test_stats.py": TESTS})
    results = surveyed.run({
        "stats.ipynb": notebook(text("# Stats"), code("%time x = 1\nsaid = !echo hello"), code("\n" + MEAN),
                                code("pass\nundefined_name"), code("exit()"), code("%nonsense"),
                                code("def read():\n    return open('x').read()"),
                                code("if __name__ == '__main__':\n    is_main = True")),
        "work/more.ipynb": notebook(code("from stats import mean\ndef twice(x):\n    return 2 * mean([x])")),
        "broken.ipynb": ""})
    assert [test for test, result in results.items() if result.outcome != "passed"] == [
        "tests/test_stats.py::test_fails"], results
    assert "stats.ipynb, cell 3:3: ZeroDivisionError" in results["tests/test_stats.py::test_fails"].text
    assert [note.split(": ")[:2] for note in surveyed.notes[:1]] == [["stats.ipynb, cell 4, line 2", "NameError"]]
    assert "cell 5, line 1: SystemExit" in surveyed.notes[1] and "cell 6, line 1: UsageError" in surveyed.notes[2]


@pytest.mark.parametrize("files, packages", [
    ({"stats.ipynb": notebook(code("import numpy"))}, ["ipython", "numpy"]),
    ({"stats.ipynb": notebook(code("import numpy")), "requirements.txt": ""}, ["ipython"]),
    ({"stats.ipynb": notebook(), "stats.py": ""}, []),
    ({"report.ipynb": notebook(code("import numpy")), "stats.py": ""}, [])])
def test_only_imported_notebooks_cost_packages(tmp_path: pathlib.Path, files: dict[str, str],
                                               packages: list[str]) -> None:
    root = formats.write(tmp_path, {**files, "tests/test_stats.py": "from stats import mean\n"})
    assert formats.load("_survey").survey_project(str(root))[1] == packages


SAMPLE = notebook(code("a = 'é'\nb = 2"))
OLD = {"nbformat": 3, "worksheets": [{"cells": [{"cell_type": "code", "input": "a = 'é'\r\nb = 2"}]}]}


@pytest.mark.parametrize("data", [SAMPLE.encode("utf-8-sig"), SAMPLE.encode("utf-16"),
                                  SAMPLE.replace("\n", "\r\n").encode(), json.dumps(OLD).encode()],
                         ids=["bom", "utf-16", "crlf", "version 3"])
def test_other_encodings_and_versions(data: bytes) -> None:
    assert formats.load("_notebook").parse(data, "a.ipynb").code == ["a = 'é'\nb = 2"]


def test_invalid_bytes_are_replaced() -> None:
    assert formats.load("_notebook").parse(SAMPLE.encode("cp1252"), "a.ipynb").code == ["a = '\ufffd'\nb = 2"]
