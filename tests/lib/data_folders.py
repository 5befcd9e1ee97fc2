"""A small data folder of each release, with the responses that the release gave for it.

To add that of a new release, list it in released.py, and run:

    build/test-venv/bin/python tests/lib/data_folders.py

Never make an existing archive again. Each has the folder `data`, without caches and the node's identity, and
`responses.json`.
"""
from __future__ import annotations

import json
import tarfile
import tempfile
from pathlib import Path
from typing import Any

import calculators
import released
import zips
from course import STAFF, Course, ask, token_options
from node import ROOT, Node

LEFT_OUT = ("envs", "cache", "runtime", "node.a.json", "node.b.json", "operator.token", "peers.txt")
PROJECTS = {"good/test_a.py": "def test_a():\n    print('from a')\n",
            "bad/test_a.py": "import pytest\ndef test_fails(): assert 1 == 2\ndef test_skips(): pytest.skip('why')\n",
            "bad/test_b.py": zips.passing(2), "empty/readme.txt": "nothing to see\n"}
# The rules for skipped tests, and for a student's conftest.py, have changed between releases.
TESTS = {calculators.MODULE: calculators.TESTS + "\n\ndef test_more():\n    pytest.importorskip('more')\n",
         "testmesh.ini": "[testmesh]\nscale = 100\n\n[points]\ntest_add = 3\ntest_mul = 2\ntest_div = 5\n"}
CLASS = {"Ana/calc.py": calculators.LOOKS_UP, "Ana/more.py": "", "Rui/calc.py": calculators.SUM,
         "Eva/calc.py": calculators.SUM, "Eva/conftest.py": "import calc\ncalc.mul = lambda a, b: a * b\n"}


def archive_of(commit: str) -> Path:
    return Path(ROOT, "tests", "e2e", "upgrades", "data", f"format-{released.ALL.index(commit) + 1}.tar.xz")


def read(node: Node, path: str) -> Any:
    response = ask(node, STAFF, "GET", path)
    assert response.status == 200, (path, response)
    return response.json() if "json" in response.headers["content-type"] else response.body.decode()


def evaluate(node: Node, path: str, body: Any) -> Any:
    document = ask(node, STAFF, "POST", path + "?wait=180", body).json()
    assert document["status"] == "done", document
    return document


def assert_kept(before: object, now: object, where: str = "") -> None:
    """Each field of an earlier response still has its value. There may be further fields."""
    if isinstance(before, dict) and isinstance(now, dict):
        for key, value in before.items():
            assert key in now, f"{where}/{key} is gone"
            assert_kept(value, now[key], f"{where}/{key}")
    elif isinstance(before, list) and isinstance(now, list) and len(before) == len(now):
        for number, pair in enumerate(zip(before, now)):
            assert_kept(*pair, f"{where}/{number}")
    else:
        assert before == now, f"{where}: {before!r} has become {now!r}"


def fill(node: Node, commit: str) -> list[str]:
    """Stores one of each thing that the release knows. Returns the paths at which to read them."""
    run = "/evaluation/" + evaluate(node, "/evaluation", [("file", "projects.zip", zips.of_files(PROJECTS))])["id"]
    paths = [run, run + "/tests", run + "/logs/bad/test_a.py"]
    if commit != released.COMMIT:
        form = [("file", "class.zip", zips.of_files(CLASS)), ("tests", "tests.zip", zips.of_files(TESTS))]
        run = "/evaluation/" + evaluate(node, "/evaluation", form)["id"]
        paths += [run, run + "/tests"]
    if commit not in (released.COMMIT, released.PREVIOUS):
        course = Course.create(node, STAFF, TESTS, "Ana\nRui\nZoé\n")
        course.hand_in("Ana", {"calc.py": calculators.LOOKS_UP})
        course.hand_in("Rui", {"calc.py": calculators.SUM})
        course.wait_marked()
        run = f"/evaluation/{course.id}"
        assert course.ask("PUT", run + "/marks/Rui", {"mark": 87.5, "comment": "oral exam"}).status == 200
        paths += [course.path, run + "/results.csv?tests=1", run + "/code/Rui/calc.py"]
    return paths


def make(commit: str, folder: Path) -> None:
    """The node is killed, so that the next start has to read its log."""
    with Node(folder, *token_options(folder), "--python", "/usr/bin/python3", "--name", "node-1",
              program=released.program(commit)) as node:
        (folder / "responses.json").write_text(json.dumps({path: read(node, path) for path in fill(node, commit)}))
        node.kill()
    with tarfile.open(archive_of(commit), "x:xz") as archive:
        for name in "responses.json", "data":
            archive.add(folder / name, name, filter=lambda entry: None if Path(entry.name).name in LEFT_OUT else entry)


if __name__ == "__main__":
    for release in released.ALL:
        if not archive_of(release).exists():
            with tempfile.TemporaryDirectory() as scratch:
                make(release, Path(scratch))
