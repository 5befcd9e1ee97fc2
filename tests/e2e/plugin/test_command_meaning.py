"""With --mesh, a command means what it means without."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
from callers import Caller
from node import Node
from plugin_runs import write

pytestmark = pytest.mark.ci

TWO = {f"test_{name}.py": f"import logging, shop\ndef test_it():\n    logging.warning('done')\n    shop.{name}()\n"
       for name in "ab"} | {"shop.py": "def a():\n    return 1\ndef b():\n    return 2\n", "pytest.ini": "[pytest]\n"}


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"), "pytest", "pytest-xdist", "coverage")


@pytest.fixture(scope="module")
def bare(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("bare"))


def evaluation(node: Node, done: subprocess.CompletedProcess[str]) -> Any:
    found = re.search(r"mesh: evaluation (\w+) took", done.stdout)
    assert found, done.stdout + done.stderr
    return node.evaluation(found[1])


@pytest.mark.soak
def test_options_that_a_plugin_adds_are_kept(node: Node, caller: Caller, tmp_path: Path) -> None:
    write(tmp_path,
          {"pytest.ini": "[pytest]\naddopts = -p rules\n", "shop.py": "'>>> 1'\n", "test_a.py": "def test_a(): pass\n",
                     "rules.py": "def pytest_load_initial_conftests(args): args.append('--doctest-modules')\n"})
    done = caller.run(tmp_path, f"--mesh={node.address}")
    assert "1 failed, 1 passed" in done.stdout and "2 collected, 2 ran on 1 node, 0 here" in done.stdout, done.stdout


@pytest.mark.soak
@pytest.mark.parametrize("words, is_divided", [
    ("-n 2", True), ("-nauto --dist worksteal", True), ("-n 1", False), ("-n 2 --dist=loadfile", False),
    ("-n 2 --mesh-dist=loadfile", False), ("-n 2 --dist=loadgroup", True), ("--dist=loadgroup", False)])
def test_the_options_of_xdist_divide_modules(caller: Caller, tmp_path: Path, words: str, is_divided: bool) -> None:
    folder = write(tmp_path / "shop", {"test_a.py": "".join(f"def test_{n}(): pass\n" for n in range(20))})
    with Node(tmp_path, "--slots", "2", is_warm=True) as node:  # It has measured no module, so it divides any.
        done = caller.run(folder, f"--mesh={node.address}", *words.split())
        assert ("parts" in evaluation(node, done)["module_results"]["project"]["test_a.py"]) == is_divided


@pytest.mark.soak
@pytest.mark.parametrize("mode, settings", [("mirror", ""), ("detect", ""), ("mirror", "patch = subprocess\n")])
def test_coverage_run_measures_the_tests(node: Node, caller: Caller, tmp_path: Path, mode: str, settings: str) -> None:
    def coverage(*words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([caller.python, "-m", "coverage", *words], cwd=tmp_path, env=env, capture_output=True,
                              text=True, check=False)

    write(tmp_path, {**TWO, ".coveragerc": "[run]\n" + settings})
    argv, env = caller.command(f"--mesh={node.address}", f"--mesh-mode={mode}")
    done = coverage("run", "--branch", "--source=shop", *argv[1:])
    assert done.returncode == 0 and "arning" not in done.stdout + done.stderr, done.stdout + done.stderr
    assert not settings or coverage("combine").returncode == 0
    assert re.search(r"shop.py +4 +0 +0 +0 +100%\n-+\nTOTAL +4 ", coverage("report").stdout), coverage("report")


@pytest.mark.parametrize("mode", ["mirror", "detect"])
def test_the_log_file_has_the_lines_of_all_processes(node: Node, bare: Caller, tmp_path: Path, mode: str) -> None:
    write(tmp_path, {**TWO, "test_c.py": "import logging, os\ndef test_it(): logging.warning(os.environ['KEY'])\n"})
    done = bare.run(tmp_path, f"--mesh={node.address}", f"--mesh-mode={mode}", "--log-file=run.log",
                    "--log-file-format=%(message)s", "--mesh-env=KEY=made-up-5512")
    assert done.returncode == 0 and "wrote" not in done.stdout, done.stdout
    assert sorted((tmp_path / "run.log").read_text().split()) == ["***", "done", "done"]
