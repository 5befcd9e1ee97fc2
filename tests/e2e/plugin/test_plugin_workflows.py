"""`pytest --mesh` in both modes: replays, properties, Allure, written files, signals and the limit for warnings."""

from __future__ import annotations

import json
import re
import signal
import subprocess
import xml.etree.ElementTree as ElementTree
from pathlib import Path

import pytest
from callers import Caller
from gate import Gate
from node import HANG_S, Node
from plugin_runs import write

pytestmark = pytest.mark.ci

SECRET = 'hush-"hush"-hush'
# Each run draws another seed and order, as with pytest-randomly.
SHUFFLING = """import random


def pytest_addoption(parser):
    parser.addoption("--dice-seed", type=int, default=random.getrandbits(32))


def pytest_collection_modifyitems(items):
    items.sort(key=lambda item: (item.path, random.random()))
"""
POLLUTING = """import os, pytest, state


@pytest.mark.parametrize("number", range(8), ids=[os.environ["KEY"], os.urandom(8).hex(), __file__, *"abcde"])
def test_a(number):
    state.seen.append(number)
"""
POLLUTED = """import state


def test_b(pytestconfig):
    if state.seen:
        raise ValueError(state.seen, hash("text"), pytestconfig.option.dice_seed)
"""
RECORDING = """import os, pathlib


def test_a(record_property):
    record_property("ticket", 17)
    record_property("key", os.environ["KEY"])
    pathlib.Path("__snapshots__").mkdir()
    for name in ("__snapshots__/new.ambr", "old.txt", "wanted.txt"):
        pathlib.Path(name).write_text("new")
"""
WARNING = "import warnings\n\n\ndef test_it():\n    for n in range({}):\n        warnings.warn(f'{{n:1000}}')\n"


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("venv"))


def find(pattern: str, done: subprocess.CompletedProcess[str]) -> str:
    found = re.search(pattern, done.stdout)
    assert found, done.stdout + done.stderr
    return found[1]


@pytest.mark.soak
@pytest.mark.parametrize("mode, more", [("detect", ["--mesh-env=PYTHONUTF8=1"]), ("mirror", [])],
                         ids=["fresh interpreter", "fork"])
def test_a_replay_has_the_same_tests_order_and_seeds(node: Node, caller: Caller, tmp_path: Path, mode: str,
                                                     more: list[str]) -> None:
    write(tmp_path, {"conftest.py": SHUFFLING, "state.py": "seen = []\n",
                     "test_a.py": POLLUTING, "test_b.py": POLLUTED})
    words = [f"--mesh={node.address}", f"--mesh-mode={mode}", "--mesh-dist=no", f"--mesh-env=KEY={SECRET}", *more]
    first = caller.run(tmp_path, *words)
    id = find(r"--mesh-replay (\S+)", first)
    assert ("once this command works without --mesh" in first.stdout) == (mode == "detect")
    write(tmp_path, {"test_0.py": "raise ImportError\n", "test_b.py": POLLUTED + "def test_new(): pass\n"})
    again = caller.run(tmp_path, *words, "--mesh-replay", id)
    assert find(r"E +ValueError: (.*)", again) == find(r"E +ValueError: (.*)", first)
    assert again.returncode == 1 and "1 failed, 8 passed" in again.stdout, again.stdout
    assert "warning" not in again.stdout
    other = caller.run(tmp_path, *words, "--mesh-replay", f"{id}:test_a.py")
    assert other.returncode == 4 and "no record of a process in which test_a.py failed" in other.stderr


@pytest.mark.parametrize("mode", ["detect", "mirror"])
def test_properties_arrive_and_written_files_are_named(node: Node, caller: Caller, tmp_path: Path, mode: str) -> None:
    write(tmp_path, {"test_a.py": RECORDING, "old.txt": "old",
                     "pytest.ini": "[pytest]\naddopts = --junitxml=report.xml\n"})
    done = caller.run(tmp_path, f"--mesh={node.address}", f"--mesh-mode={mode}", "--mesh-fetch=wanted.txt",
                      f"--mesh-env=KEY={SECRET}")
    assert find("the tests wrote (.*) on the mesh; --mesh-fetch", done) == "__snapshots__/new.ambr, old.txt"
    properties = [each.attrib for each in ElementTree.parse(tmp_path / "report.xml").iter("property")]
    assert properties == [{"name": "ticket", "value": "17"}, {"name": "key", "value": "***"}]
    assert done.returncode == 0 and "--mesh-replay" not in done.stdout
    assert "you are root here" not in done.stdout


def test_results_of_allure_arrive_without_secrets(node: Node, tmp_path: Path) -> None:
    caller, results = Caller(tmp_path / "venv"), tmp_path / "results"
    caller.install("allure-pytest")
    folder = write(tmp_path / "project", {
        "test_a.py": "import allure, os\n\n\ndef test_a():\n    allure.attach('attached')\n"
                     "    allure.dynamic.description(os.getenv('KEY'))\n"})
    words = [f"--mesh={node.address}", "--mesh-mode=mirror", "--alluredir", str(results), "--clean-alluredir"]
    done = caller.run(folder, *words)
    assert done.returncode == 0 and "wrote" not in done.stdout, done.stdout + done.stderr
    result, = (json.loads(path.read_text()) for path in results.glob("*-result.json"))
    assert result["status"] == "passed" and (results / result["attachments"][0]["source"]).read_text() == "attached"
    done = caller.run(folder, *words, f"--mesh-env=KEY={SECRET}")
    assert "contains the value of a secret" in done.stdout and not list(results.glob("*-result.json")), done.stdout


@pytest.mark.parametrize("mode, number", [("detect", signal.SIGHUP), ("mirror", signal.SIGTERM)])
def test_a_signal_cancels(node: Node, caller: Caller, tmp_path: Path, mode: str, number: signal.Signals) -> None:
    write(tmp_path, {"test_a.py": "def test_bad():\n    assert 0\n\n\n" + Gate().module})
    argv, env = caller.command(f"--mesh={node.address}", f"--mesh-mode={mode}")
    with subprocess.Popen(argv, cwd=tmp_path, env=env, stdout=subprocess.PIPE, text=True,
                          preexec_fn=lambda: signal.signal(number, signal.SIG_DFL)) as process:
        assert process.stdout and any(line.startswith("mesh: FAILED") for line in process.stdout)
        process.send_signal(number)
        rest = process.communicate(timeout=HANG_S)[0]
    assert process.returncode == 2 and "1 failed" in rest and number.name in rest, rest
    id = json.loads((tmp_path / ".pytest_cache/v/testmesh/sent").read_text())["evaluation"]
    assert node.wait_done(id)["status"] == "cancelled"


@pytest.mark.skipif(not hasattr(pytest.ExitCode, "MAX_WARNINGS_ERROR"), reason="this pytest has no --max-warnings")
@pytest.mark.parametrize("mode, limit, code",
                         [("detect", 300, 6), ("mirror", 300, 6), ("mirror", 301, 0), ("mirror", 0, 6)])
def test_max_warnings_counts_all_processes(node: Node, caller: Caller, tmp_path: Path, mode: str, limit: int,
                                           code: int) -> None:
    """The node keeps only some of the 300 long warnings."""
    write(tmp_path, {"test_a.py": WARNING.format(300), "test_b.py": WARNING.format(1)})
    done = caller.run(tmp_path, f"--mesh={node.address}", f"--mesh-mode={mode}", f"--max-warnings={limit}",
                      "--disable-warnings")
    assert done.returncode == code and "2 passed, 301 warnings" in done.stdout, done.stdout
    assert "ERROR" not in done.stdout
