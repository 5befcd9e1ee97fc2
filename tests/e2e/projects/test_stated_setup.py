"""A test job's packages are the last list that a node tries, and a namesake from the index is never silent."""
from __future__ import annotations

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


@pytest.mark.parametrize("other", ["xuser", ""])
def test_a_namesake_of_a_missing_folder_is_named(node: Node, other: str) -> None:
    document = run(node, {"requirements.txt": f"xlisted @ ./absent\n{other}\n", "test_a.py": "def test(): pass\n"})
    said = "requirements.txt line 1: the index's package xlisted takes the place of this requirement"
    assert (said in [each["why"] for each in document["caveats"]]) == bool(other)
