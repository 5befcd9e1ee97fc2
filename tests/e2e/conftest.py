import json
import os
import sys

import pytest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "lib"))

import wrong  # noqa: E402
import zips  # noqa: E402
from browser import Browser  # noqa: E402
from installs.index import download_tools  # noqa: E402
from node import Node, Process  # noqa: E402


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.import_plugin("sizes")


@pytest.fixture(autouse=True)
def no_node_ends_unexpectedly():
    yield
    Process.check_all()


@pytest.fixture(scope="session")
def tool_wheels(tmp_path_factory: pytest.TempPathFactory) -> "dict[str, bytes]":
    return download_tools(tmp_path_factory.mktemp("wheels"))


@pytest.fixture(scope="session")
def node(tmp_path_factory):
    """One node for all tests that leave it as it was: nobody may stop it or upload much."""
    oldest = json.loads(os.environ.get("TESTMESH_TEST_NODE_ENV", "{}"))  # of grading/test_oldest_versions.py
    with Node(tmp_path_factory.mktemp("node"), is_warm=not oldest, env=oldest) as running:
        yield running
        assert running.is_alive(), running.tail()


@pytest.fixture
def own_node(tmp_path):
    """A node of the test's own, to be hurt."""
    with Node(tmp_path, is_warm=True) as running:
        yield running


@pytest.fixture(scope="session")
def examples(node):
    """The finished document of all example projects."""
    document = node.wait_done(node.submit(zips.of_examples()))
    assert document["status"] == "done", document
    return document


@pytest.fixture(scope="session")
def search(node):
    """A finished search that found something."""
    return node.stress(wrong.WRONG[0].request("py", rounds=10))


@pytest.fixture(scope="session")
def started_browser():
    with Browser() as started:
        yield started


@pytest.fixture
def chromium(started_browser):
    """A browser without pages."""
    yield started_browser
    started_browser.close_pages()
