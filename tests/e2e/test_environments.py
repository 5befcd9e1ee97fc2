"""Environments come and go under a node that runs."""

import glob
import json
import os

import pytest
import zips
from node import FULL, OLDEST_PYTEST, Node

pytestmark = pytest.mark.ci

LARGE = 100 << 20  # more than the node is allowed


def markers(node):
    return glob.glob(os.path.join(node.data, "envs", "*", ".testmesh.json"))


def check_passed(node, body):
    document = node.wait_done(node.submit(zips.of_files(zips.project("only", test_it=body))))
    row = document["module_results"]["only"]["tests/test_it.py"]
    assert row["outcome"] == "passed", (row, node.tail())


@pytest.mark.soak
def test_a_removed_environment_serves_nobody(tmp_path):
    """Its warm server would have a folder that is gone, while one of the same key is built anew."""
    node = Node(tmp_path)
    with node:
        check_passed(node, "def test_first():\n    pass\n")
    (marker,) = markers(node)
    with open(marker) as file:
        said = json.load(file)
    os.chmod(marker, 0o644)  # As an earlier release left it, so that the change is no damage.
    os.unlink(os.path.dirname(marker) + ".manifest")
    with open(marker, "w") as file:
        json.dump({**said, "bytes": LARGE}, file)
    node.options += ["--envs-max-bytes", "64M"]
    with node.start():
        check_passed(node, "def test_second():\n    pass\n")
        node.wait_until(lambda: not markers(node), "the environment is evicted")
        assert "env_evict" in node.tail()
        # Imports for the first time what the old folder would not have any more.
        check_passed(node, "import _pytest.pastebin\n\n\ndef test_third():\n    pass\n")
        assert len(markers(node)) == 1


PLUGINS = """
import sys

import pytest
from _pytest.assertion import rewrite


def test_asserts_of_a_plugin_explain_themselves(mocker):
    assert "@pytest_ar" in vars(sys.modules["pytest_mock.plugin"])
    stub = mocker.stub()
    stub(1)
    with pytest.raises(AssertionError, match="At index 0 diff: 1 != 2"):
        stub.assert_called_with(2)


def test_nothing_of_it_is_rewritten_here(monkeypatch):
    monkeypatch.setattr(rewrite, "_rewrite_test", None)
    for name in [name for name in sys.modules if name.startswith("pytest_mock")]:
        monkeypatch.delitem(sys.modules, name)
    import pytest_mock
    assert isinstance(pytest_mock.__loader__, rewrite.AssertionRewritingHook)
"""


@pytest.mark.parametrize("version", ["", "==7.4.4", "==" + OLDEST_PYTEST] if FULL else [""])
def test_plugins_are_rewritten_once_for_their_environment(own_node, version):
    files = {**zips.project("a", test_it=PLUGINS), "a/requirements.txt": f"pytest{version}\npytest-mock\n"}
    id = own_node.submit(zips.of_files(files))
    own_node.wait_done(id)
    tests = list(own_node.tests(id))
    assert [test["outcome"] for test in tests] == ["passed"] * 2, tests


@pytest.mark.soak
def test_what_cannot_be_installed_costs_no_mark(tmp_path):
    """It is told, in the notes and by the test that misses it; who wants all or nothing says so."""
    missing = "testmesh-there-is-no-such-package"
    files = zips.project("a", test_it="import six\n\n\ndef test_one():\n    pass\n\n\ndef test_two():\n    import "
                         + missing.replace("-", "_") + "\n")
    files.update({**zips.project("b", test_it="def test_one():\n    pass\n"),
                  "b/pyproject.toml": f"[tool.poetry.dependencies]\n{missing} = '^1.0'\n"})
    data = zips.of_files({**files, "a/requirements.txt": missing + "==1.0\nsix==0.0.99\npylint>*\n"})
    with Node(tmp_path) as node:
        for _ in range(2):  # by who installs it and by who finds it
            id = node.submit(data)
            row = node.wait_done(id)["projects"]["a"]
            assert (row["passed"], row["failed"], row["errors"]) == (1, 1, 0), (row, node.tail())
            assert len(row["notes"]) == 3
            assert row["notes"][0].startswith("requirements.txt line 3: left out: ")
            assert row["notes"][1].startswith("six==0.0.99 is taken in another version: ")
            assert row["notes"][2].startswith(missing + "==1.0 is left out: ")
            (failed,) = [item for item in node.tests(id) if item["outcome"] == "failed"]
            assert missing + "==1.0 is left out: " in failed["message"]
        strict = ("options", None, None, b'{"strict_requirements": true}')
        for row in node.wait_done(node.submit(data, fields=[strict]))["projects"].values():
            assert (row["outcome"], row["blame"]) == ("setup_failed", "project") and row["notes"] == [], row
