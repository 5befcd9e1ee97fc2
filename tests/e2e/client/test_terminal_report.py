"""The client's report has each cause once, and fits the terminal."""

from __future__ import annotations

from typing import Any

import pytest
import zips
from node import Node
from red_runs import on_a_terminal

COLUMNS = 80  # the client's default for a terminal without a size
SHARED_ERROR = """
import pytest

@pytest.fixture
def database():
    raise OSError(" ".join(["no", "database"]))

def test_one(): assert False
def test_two(): assert False
""" + "".join(f"def test_query_{n}(database): pass\n" for n in range(30))


@pytest.mark.parametrize("command", ["watch", "show"])
def test_a_missing_package(node: Node, examples: dict[str, Any], command: str) -> None:
    printed = on_a_terminal(node, command, examples["id"])
    text = " ".join(printed.split())
    assert "as declared: testmesh-there-is-no-such-package==1.0 is left out" in text, printed
    assert text.count("is left out") == 1 and "(see Notes)" not in text, printed
    assert max(map(len, printed.splitlines())) <= COLUMNS, printed


def test_an_error_of_many_tests(node: Node) -> None:
    printed = on_a_terminal(node, "watch", node.submit(zips.of_files(zips.project("shop", test_a=SHARED_ERROR))))
    progress, summary = printed.split("Failures:")
    assert progress.count("no database") == 1 and "test_one" in progress and "test_two" in progress, printed
    assert summary.count("no database") == 1 and "30 tests: shop, OSError: no database" in summary, printed
    titles, newest = on_a_terminal(node, "ls", "--limit", "1").splitlines()
    assert (titles.split()[1], newest.split()[1]) == ("verdict", "failed") and len(newest) <= COLUMNS
