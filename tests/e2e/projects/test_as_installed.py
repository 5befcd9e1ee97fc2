"""The sandbox looks like a machine on which the project and its local packages were installed."""
from __future__ import annotations

import json
from typing import Any

import pytest
import zips
from node import Node

pytestmark = pytest.mark.ci

Files = dict[str, str]
PACKAGE = '[project]\nname = "%s"\nversion = "1.2"\n[project.scripts]\n%s = "%s:main"\n'
BUILD = '[build-system]\nrequires = ["setuptools"]\nbuild-backend = "setuptools.build_meta"\n'
MAIN = "def main(): print('hello')\n"
CALLS = """import importlib.metadata, os, pathlib, subprocess, sys, pytest
BIN = pathlib.Path(sys.executable).parent
def test_command(): assert subprocess.check_output([BIN / 'greet']) == b'hello\\n'
def test_version(): assert importlib.metadata.version('kiln') == '1.2'
def test_other_commands(): subprocess.run([BIN / 'pytest', '--version'], check=True)
def test_python():
    assert subprocess.check_output([sys.executable, '-c', 'import sys; print(sys.prefix)']).strip() == b'/env'
@pytest.mark.parametrize('path', [BIN / 'new', (BIN / 'pytest').resolve()])
def test_read_only(path):
    with pytest.raises(OSError, match='Read-only'): open(path, 'w')
"""
KILN = {"pyproject.toml": PACKAGE % ("kiln", "greet", "kiln"), "kiln/__init__.py": MAIN}
MEMBER = {f"lib/{path}": text for path, text in KILN.items()}


def run(node: Node, files: Files, **options: Any) -> Any:
    upload = zips.of_files({f"shop/{path}": text for path, text in files.items()})
    fields = [("options", None, None, json.dumps({"layout": "one", **options}).encode())]
    document = node.wait_done(node.submit(upload, fields=fields))
    return {**document["projects"]["shop"], "failures": node.tests(document["id"], outcome="failed")}


@pytest.mark.soak
@pytest.mark.parametrize("files", [
    KILN, {**KILN, "pyproject.toml": KILN["pyproject.toml"] + BUILD}, {**MEMBER, "requirements.txt": "-e ./lib\n"},
    {**MEMBER,
     "pyproject.toml": '[project]\nname = "top"\nversion = "1"\n[tool.uv.workspace]\nmembers = ["lib"]\n' + BUILD +
     "[tool.setuptools]\npackages = []\n"}], ids=["own", "built", "path", "member"])
def test_commands_and_metadata(node: Node, files: Files) -> None:
    project = run(node, {**files, "test_it.py": CALLS})
    assert project["nota"] == 20, project


def test_a_builds_changes_are_tested(node: Node) -> None:
    setup = \
        "import setuptools\nopen('table.py', 'w').write('SIZE = 2')\nsetuptools.setup(name='t', py_modules=['table'])\n"
    files = {"setup.py": setup, "table.py": "SIZE = 1\n",
             "test_it.py": "import table\ndef test_it(): assert table.SIZE == 2\n"}
    assert run(node, files)["nota"] == 20


def test_there_is_one_home(node: Node) -> None:
    test = "import os, pwd\ndef test_it(): assert pwd.getpwuid(os.getuid()).pw_dir == os.environ['HOME']\n"
    test += "def test_root(): assert os.path.expanduser('~root') == '/root'\n"
    assert run(node, {"test_it.py": test})["nota"] == 20


NEEDS_PLUGIN = {
    "pytest-mock": {"test_it.py": "def test_it(mocker): pass\n"},
    "pytest-timeout": {"test_it.py": "def test_it(): pass\n", "pytest.ini": "[pytest]\naddopts = --timeout=900\n"},
    "pytest-asyncio": {"test_it.py": "import pytest\n@pytest.mark.asyncio\nasync def test_it(): pass\n"}}


@pytest.mark.soak
@pytest.mark.parametrize("plugin", NEEDS_PLUGIN)
def test_a_missing_plugin_names_the_option_that_installs_it(node: Node, plugin: str) -> None:
    assert f"--with {plugin}" in str(run(node, NEEDS_PLUGIN[plugin])["notes"])
    assert run(node, NEEDS_PLUGIN[plugin], **{"with": [plugin + ">=1"]})["nota"] == 20


@pytest.mark.parametrize("options", [{"with": ["-r other.txt"]}, {"with": ["six"], "mirror": True, "layout": "whole"}])
def test_with_is_refused_by_name(node: Node, options: Any) -> None:
    answer = node.post_zip(zips.of_files({"test_it.py": ""}),
                           fields=[("options", None, None, json.dumps(options).encode())])
    assert answer.status == 422 and "options: with" in answer.json()["detail"]


def test_the_stack_of_a_test_begins_in_main(node: Node) -> None:
    test = ("import sys, traceback\ndef test():\n"
            "    assert '__main__' in [frame.f_globals.get('__name__') for frame, _ in traceback.walk_stack(None)]\n")
    assert node.wait_done(node.submit(zips.of_files({"p/test_a.py": test})))["projects"]["p"]["passed"] == 1
