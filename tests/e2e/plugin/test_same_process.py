"""A test sees the process that it would see under pytest, apart from the differences that the reference lists."""
from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Iterator

import process_probe
import pytest
from callers import Caller
from node import ROOT, Node
from plugin_runs import write
from red_runs import in_a_pipe

pytestmark = pytest.mark.ci

MODES = ("strict", "mirror")
FORGETS = "import unittest\ndef test(): unittest.mock\n"


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), "--python", os.path.realpath(sys.executable), is_warm=True) as started:
        yield started


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"))


def run(mode: str, caller: Caller, node: Node, folder: Path) -> tuple[int, str]:
    """Returns the exit code and the output. All modes have the pytest of our own environment, which is pinned."""
    write(folder, {"pytest.ini": "[pytest]\n", "requirements.txt": f"pytest=={pytest.__version__}\n"})
    if mode == "strict":
        done = in_a_pipe(node, "run", str(folder), "--strict", "--dist", "no")
    elif mode == "mirror":
        done = caller.run(folder, f"--mesh={node.address}", "--mesh-mode=mirror", "--mesh-no-local")
    else:
        # Under nohup or in the background, pytest would inherit ignored signals.
        done = subprocess.run(["env", "--default-signal", caller.python, "-m", "pytest"], cwd=folder, check=False,
                              env={"LANG": "C.UTF-8", "RECORD": "1"}, capture_output=True, text=True, timeout=120)
    return done.returncode, done.stdout + done.stderr


@pytest.mark.soak
@pytest.mark.parametrize("mode", MODES)
def test_there_is_no_new_difference(caller: Caller, node: Node, tmp_path: Path, mode: str) -> None:
    folder = write(tmp_path / "probe", {"test_probe.py": Path(process_probe.__file__).read_text()})
    for each in "plain", mode:
        code, output = run(each, caller, node, folder)
        assert code == 0, output


def test_the_reference_repeats_the_list() -> None:
    section = Path(ROOT, "docs/reference/running.md").read_text().partition("## Differences from pytest")[2]
    rows = re.findall(r"(?m)^\| ([a-z ]+) \| (.*) \|$", section.partition("\n## ")[0])
    assert rows == [(kind, reason) for kind, _, reason in process_probe.KNOWN]


@pytest.mark.parametrize("mode", ("plain", *MODES))
def test_a_forgotten_import_fails(caller: Caller, node: Node, tmp_path: Path, mode: str) -> None:
    code, output = run(mode, caller, node, write(tmp_path / "clock", {"test_clock.py": """
import concurrent, unittest
def test_mock(): unittest.mock
def test_futures(): concurrent.futures
def test_asyncio():
    import asyncio
    asyncio.run(asyncio.sleep(0))
"""}))
    failed = 2 if sys.version_info < (3, 14) else 1  # pytest imports pdb, which then imports concurrent.futures
    assert f"{failed} failed" in output and f"{3 - failed} passed" in output, output
    assert code == 1 and "has no attribute 'mock'" in output, output


@pytest.mark.parametrize("other, code", [("import unittest.mock", 0), ("", 1)])
def test_the_import_of_a_local_module_counts(caller: Caller, node: Node, tmp_path: Path, other: str, code: int) -> None:
    files = {"test_a.py": f"import pytest\n{other}\n@pytest.mark.mesh_local\ndef test(): pass\n", "test_b.py": FORGETS}
    found, output = run("mirror", caller, node, write(tmp_path / "local", files))
    assert found == code, output


def test_an_instructors_tests_keep_their_marks(node: Node, tmp_path: Path) -> None:
    write(tmp_path, {"class/ana/shop.py": "", "tests/test_shop.py": "import shop\n" + FORGETS})
    done = in_a_pipe(node, "run", str(tmp_path / "class"), "--tests", str(tmp_path / "tests"), "--strict", "--dist=no")
    assert done.returncode == 0, done.stdout + done.stderr
