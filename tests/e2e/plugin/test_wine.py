"""`pytest --mesh` from a Python for Windows, which runs under Wine."""

from __future__ import annotations

import pty
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from generated_suites import IndependentSuite, observe, outcomes
from node import ROOT, Node, environment
from plugin_runs import write

pytestmark = [pytest.mark.soak, pytest.mark.skipif(not all(map(shutil.which, ("wine", "micromamba"))),
                                                   reason="needs wine and micromamba")]

DEBIANS = "/usr/bin/python3"  # Both sides have this version, because conda-forge may lack the newest for Windows.
PYTHON = r"C:\v\Scripts\python.exe"
# Wine's services keep the output of the first command open, and its Python needs pipes.
SET_UP = r"""
micromamba create -qy -p "$PWD/win" --platform win-64 --override-channels -c conda-forge "python=$1"
rm -rf win/lib  # it differs from Lib only in case
{ wineboot -i; wine winecfg -v win10; wineserver -w; wineserver -p; wine cmd /c exit; } </dev/null >/dev/null 2>&1
true | wine win/python.exe -m venv 'C:\v' 2>&1 | cat
true | wine "$2" -m pip install -q pytest coverage pywin32 2>&1 | cat
"""


class Windows:
    def __init__(self, folder: Path) -> None:
        self.env = {**environment(), "WINEPREFIX": f"{folder}/prefix", "WINEDEBUG": "-all", "LANG": "C.UTF-8",
                    "WINEPATH": f"Z:{folder}/win/Library/bin", "PYTHONPATH": f"Z:{ROOT}/python"}

    def python(self, folder: Path, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["wine", PYTHON, *words], cwd=folder, env={**self.env, **variables}, input="",
                              capture_output=True, text=True, errors="replace", timeout=300, check=False)

    def run(self, folder: Path, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
        return self.python(folder, "-m", "pytest", *words, **variables)


def on_mesh(node: Node) -> list[str]:
    return ["-p", "testmesh.plugin", f"--mesh={node.address}", "--mesh-mode=mirror"]


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), "--python", DEBIANS) as started:
        yield started


@pytest.fixture(scope="module")
def windows(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Windows]:
    folder = tmp_path_factory.mktemp("wine")
    made = Windows(folder)
    version = subprocess.check_output([DEBIANS, "-c", "import sys; print('%d.%d' % sys.version_info[:2])"], text=True)
    try:
        subprocess.run(["bash", "-eo", "pipefail", "-c", SET_UP, "set-up", version.strip(), PYTHON],
                       cwd=folder, env=made.env, check=True, timeout=900)
        yield made
    finally:
        subprocess.run(["wineserver", "-k"], env=made.env, check=False)


def test_ids_with_paths(windows: Windows, node: Node, tmp_path: Path) -> None:
    tests = ("import pathlib, pytest\n"
             "@pytest.mark.parametrize('path', sorted(pathlib.Path('cases').iterdir()), ids=str)\n"
             "def test_sum(path): assert path.name != 'even'\n"
             "@pytest.mark.parametrize('text', ['a/b', 'a\\\\b'])\ndef test_text(text): assert '/' in text\n")
    write(tmp_path, {"pytest.ini": "", "test_it.py": tests, "cases/even": "", "cases/odd": "", "cases/Zero": ""})
    done = windows.run(tmp_path, *on_mesh(node), "-k", "even or text")
    assert "2 failed, 1 passed" in done.stdout and ", 0 here" in done.stdout, done.stdout + done.stderr
    assert r"FAILED test_it.py::test_text[a\\b]" in done.stdout and "by position" not in done.stdout


def test_a_pure_package_stays_and_one_for_windows_stops_nothing(windows: Windows, node: Node, tmp_path: Path) -> None:
    write(tmp_path, {"pytest.ini": "", "conftest.py": "import colorama", "test_it.py": "def test_it(): pass"})
    done = windows.run(tmp_path, *on_mesh(node))
    assert done.returncode == 0 and "1 ran on 1 node" in done.stdout, done.stdout + done.stderr


@pytest.mark.parametrize("is_relative", [True, False])
def test_coverage_run(windows: Windows, node: Node, tmp_path: Path, is_relative: bool) -> None:
    write(tmp_path, {"pytest.ini": "[pytest]\npythonpath = src\n", "src/shop/__init__.py": "",
                     "src/shop/cart.py": "def total():\n    return 1\n",
                     ".coveragerc": f"[run]\nrelative_files = {is_relative}\nsource = src\\shop\n",
                     "test_it.py": "from shop import cart\ndef test_it(): cart.total()\n"})
    done = windows.python(tmp_path, "-m", "coverage", "run", "-m", "pytest", *on_mesh(node))
    assert "1 ran on 1 node" in done.stdout, done.stdout + done.stderr
    rows = windows.python(tmp_path, "-m", "coverage", "report").stdout.splitlines()
    assert [row.split() for row in rows if "cart" in row] == [[r"src\shop\cart.py", "2", "0", "100%"]]


def test_ctrl_c_does_not_wait_for_the_next_event(windows: Windows, tmp_path: Path) -> None:
    """The node is frozen, so no event can end the read."""
    folder = write(tmp_path / "p", {"pytest.ini": "", "test_it.py": "import time\ndef test_red(): assert False\n"
                                                                   "def test_slow(): time.sleep(200)\n"})
    keyboard, terminal = pty.openpty()
    with Node(tmp_path, "--python", DEBIANS) as node, open(keyboard, "wb", buffering=0) as keys, \
            open(terminal) as stdin, subprocess.Popen(
            ["setsid", "--ctty", "wine", PYTHON, "-m", "pytest", *on_mesh(node)], cwd=folder, env=windows.env,
            stdin=stdin, stdout=subprocess.PIPE, stderr=stdin) as process:
        assert process.stdout and any(b"FAILED" in line for line in process.stdout)
        node.process.send_signal(signal.SIGSTOP)
        try:
            keys.write(b"\x03")
            output = process.communicate(timeout=20)[0]  # a read times out after 30 s
            assert process.returncode == pytest.ExitCode.INTERRUPTED, output.decode()
        finally:
            node.process.send_signal(signal.SIGCONT)
            process.kill()
        id = node.get_json("/evaluation")["evaluations"][0]
        assert f"has not confirmed that evaluation {id} is cancelled" in output.decode()
        assert node.wait_done(id)["status"] == "cancelled"


@pytest.mark.parametrize("seed", range(6))
def test_a_generated_suite_ends_as_with_pytest(windows: Windows, node: Node, tmp_path: Path, seed: int) -> None:
    suite = IndependentSuite(seed)
    folder = write(tmp_path / "suite", suite.files)
    plain, expected = observe(folder, *suite.words, run=windows.run)
    meshed, found = observe(folder, *suite.words, *on_mesh(node), run=windows.run)
    assert (meshed.returncode, outcomes(found)) == (plain.returncode, outcomes(expected)), meshed.stdout + meshed.stderr
