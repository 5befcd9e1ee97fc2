"""A test job's packages are the last lists that a node tries, and a namesake from the index is never silent."""
from __future__ import annotations

import re
from typing import Any, Iterator

import pytest
from node import Node
from packages import Index
from red_runs import submit

pytestmark = pytest.mark.ci

JOB = "jobs:\n  test:\n    steps:\n      - run: pip install -r ci.txt %s\n      - run: PYTHONPATH=lib pytest\n"
FILES = {"ci.txt": "xlisted\n", "lib/calc.py": "",
         "test_a.py": "import calc, xlisted\nfrom importlib.metadata import version\n"
                      "def test_old(): assert version('xlisted') == '1.0'\ndef test_any(): pass\n"}


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Index() as index:
        index.add_wheel("xlisted", "1.0")
        index.add_wheel("xlisted", "2.0")
        index.add_wheel("xuser", requires=["xlisted"])
        with Node(tmp_path_factory.mktemp("node"), env={"PIP_EXTRA_INDEX_URL": index.url}, is_warm=True) as started:
            yield started


def run(node: Node, files: dict[str, str]) -> Any:
    return node.wait_done(submit(node, "shop", files))


@pytest.mark.parametrize("named, passed", [("'xlisted<2'", 2), ("'xlisted<2' xabsent", 1)])
def test_the_packages_of_the_job(node: Node, named: str, passed: int) -> None:
    document = run(node, {**FILES, ".github/workflows/ci.yml": JOB % named})
    assert document["projects"]["shop"]["passed"] == passed
    assert ["of .github/workflows/ci.yml could not be installed" in each["why"]
            for each in document["caveats"]] == [True] * (2 - passed)


@pytest.mark.parametrize("listed, passed", [("xuser", 3), ("xuser\nxabsent", 2)])
def test_a_failure_of_the_jobs_whole_list_drops_nothing_else(node: Node, listed: str, passed: int) -> None:
    document = run(node, {**FILES, ".github/workflows/ci.yml": JOB % "'xlisted<2'", "ci.txt": "xlisted\n" + listed,
                          "test_b.py": "def test_unseen(): __import__('xus' + 'er')\n"})
    assert (document["projects"]["shop"]["passed"], len(document["caveats"])) == (passed, 3 - passed)


def test_a_note_names_the_untested_pythons(node: Node) -> None:
    versions = [f"3.{minor}" for minor in range(8, 20)]
    step = "      - with: {python-version: '${{ matrix.py }}'}\n    strategy: {matrix: {py: %s}}\n" % versions
    project = run(node, {**FILES, ".github/workflows/ci.yml": JOB % "" + step})["projects"]["shop"]
    note, = (note for note in project["notes"] if "were not tested" in note)
    assert re.findall(r"3\.\d+", note) == [each for each in versions if f"Python {each};" not in project["recipe"]]


@pytest.mark.parametrize("other", ["xuser", ""])
def test_a_namesake_of_a_missing_folder_is_named(node: Node, other: str) -> None:
    document = run(node, {"requirements.txt": f"xlisted @ ./absent\n{other}\n", "test_a.py": "def test(): pass\n"})
    said = "requirements.txt line 1: the index's package xlisted takes the place of this requirement"
    assert (said in [each["why"] for each in document["caveats"]]) == bool(other)
