"""The key `preload` and the servers with heavy packages, through a whole node. See also it/job/test_job_preload.py."""
from __future__ import annotations

import json
import pathlib

import pytest
import zips
from callers import Caller
from node import Node
from plugin_runs import write
from preloading import IMPORT, SETTINGS, WITNESS

pytestmark = pytest.mark.soak

GRADESCOPE = f"""import unittest
from gradescope_utils.autograder_utils.decorators import visibility, weight
import calc
{WITNESS.replace("test_preloaded", "check").replace("pytest.skip", "pytest.fail")}
class T(unittest.TestCase):
    @weight(1)
    def test_open(self):
        check()

    @weight(1)
    @visibility("hidden")
    def test_hidden(self):
        check()
"""


@pytest.mark.parametrize("is_strict", [False, True])
def test_the_key(node: Node, is_strict: bool) -> None:
    values = {"on": "Yes", "off": "false", "invalid": "numpy", "unset": ""}
    files = {f"{name}/{path}": text for name, value in values.items() for path, text in {
        **SETTINGS, "testmesh.ini": f"preload = {value}\n", "test_a.py": IMPORT + WITNESS}.items()}
    options = json.dumps({"strict": is_strict}).encode()
    document = node.wait_done(node.submit(zips.of_files(files), fields=[("options", None, None, options)]))
    preloaded = {name for name, project in document["projects"].items() if project["passed"]}
    assert preloaded == ({"on"} if is_strict else {"on", "invalid", "unset"})
    assert "preload = numpy is not valid" in json.dumps(document)


@pytest.mark.parametrize("text, count", [("import calc\n" + WITNESS, 1), (GRADESCOPE, 2)], ids=["pytest", "gradescope"])
@pytest.mark.parametrize("value", ["yes", "no"])
def test_an_instructors_tests(node: Node, text: str, count: int, value: str) -> None:
    students = {"ana/calc.py": IMPORT, "ana/conftest.py": "UNUSED = 1\n", "bo/calc.py": "FIRST = 1\n" + IMPORT}
    tests = {"tests/test_a.py": text, "testmesh.ini": f"dependencies = numpy\npreload = {value}\n"}
    document = node.wait_done(node.submit(zips.of_files(students), fields=[
        ("tests", "tests.zip", "application/zip", zips.of_files(tests))]))
    assert {name: project["passed"] for name, project in document["projects"].items()} == \
        {"ana": count * (value == "yes"), "bo": 0}, node.tests(document["id"])


def test_the_plugin(node: Node, tmp_path: pathlib.Path) -> None:
    caller = Caller(tmp_path / "venv")
    caller.install("numpy")
    folder = write(tmp_path / "suite", {**SETTINGS, "test_a.py": IMPORT + WITNESS})
    for mode in ("detect", "mirror"):
        done = caller.run(folder, f"--mesh={node.address}", f"--mesh-mode={mode}")
        assert "1 passed" in done.stdout, done.stdout + node.tail()
