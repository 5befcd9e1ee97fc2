"""In mirror mode, a test that the mesh cannot run faithfully runs on the caller's machine."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
from callers import Caller
from node import Node
from plugin_runs import counts, write

pytestmark = pytest.mark.ci

OK = {"test_ok.py": "def test_ok(): pass\n"}
# Each test with "red" in its name fails here, and would not fail on the mesh.
RED = {
    **OK,
    "notes.py": "x = 1  # DO NOT MERGE\n",
    "test_tracked.py": """
import pathlib, subprocess
def test_red():
    names = subprocess.run(["git", "ls-files", "*.py"], capture_output=True, text=True).stdout.split()
    assert [name for name in names if "DO NOT " + "MERGE" in pathlib.Path(name).read_text()] == []
""",
    "test_full.py": """
import os, unittest, pytest
@pytest.mark.skipif(not os.environ.get("RUN_SLOW"), reason="slow")
def test_red(): assert False
@pytest.mark.xfail(not os.environ.get("RUN_SLOW"), reason="slow")
def test_red_unexpectedly(): assert False
@unittest.skipUnless(os.getenv("RUN_SLOW"), "slow")
class TestOld(unittest.TestCase):
    def test_red(self): assert False
@pytest.mark.skip
def test_skipped_everywhere(): pass
def test_skips_itself(): pytest.skip()
""",
    "test_marks.py": """
import os, pytest
@pytest.mark.skipif(os.getcwd().startswith("/work/project"), reason="elsewhere")
def test_red(): assert False
def test_stays(): pass
""",
    "vectors/sum.txt": "2 2 5",
    "test_generated.py": "def test_red(): assert False\n",
    "test_vectors.py": """
import pathlib, pytest
@pytest.mark.parametrize("path", sorted(pathlib.Path("vectors").glob("*.txt")), ids=str)
def test_red(path):
    a, b, total = map(int, path.read_text().split())
    assert a + b == total
""",
    "flags.py": "import os\nIS_SET = os.path.exists('.env')\n",
    "test_first_importer.py": "import flags\ndef test_red(): assert not flags.IS_SET\n",
    "test_second_importer.py": "import flags\ndef test_red(): assert not flags.IS_SET\n",
    "test_shared.py": """
import functools, os, pytest
from concurrent.futures import ThreadPoolExecutor
@functools.cache
def is_set(): return os.path.exists(".env")
@pytest.fixture(scope="session")
def shared():
    yield is_set()
    raise ValueError("torn down once, after the last test")
@pytest.fixture(scope="module")
def threaded(): return ThreadPoolExecutor().submit(os.path.exists, ".env").result()
@pytest.fixture
def late():
    yield
    assert not os.path.exists(".env")
twice = pytest.mark.parametrize("n", [1, 2])
@twice
def test_red_by_cache(n): assert not is_set()
@twice
def test_red_by_fixture(n, shared): assert not shared
@twice
def test_red_by_thread(n, request): assert not request.getfixturevalue("threaded")
def test_red_in_teardown(late): pass
def test_unaffected(monkeypatch):
    monkeypatch.delenv("UNRELATED", raising=False)
    assert "UNRELATED" not in os.environ
""",
}
# These tests pass only here.
GREEN = {
    "test_a.py": """
import pytest
def test_reads():
    try:
        open(".env").close()
    except BaseException:
        assert False
@pytest.mark.mesh_local
def test_marked(): open(".env").close()
def test_plain(): pass
"""}


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"))


def checkout(folder: Path, files: dict[str, str]) -> Path:
    write(folder, {"pytest.ini": "[pytest]\naddopts = --strict-markers\n", ".env": "KEY=1\n",
                   ".gitignore": ".env\nvectors/\ntest_generated.py\n*.xml\n", **files})
    subprocess.run("git init -q && git add .", shell=True, cwd=folder, check=True)
    return folder


def stored(node: Node, output: str) -> dict[str, Any]:
    evaluation = re.findall(r"mesh: evaluation (\w+) took", output)[0]
    project, = node.get(f"/evaluation/{evaluation}").json()["projects"].values()
    return {key: project[key] for key in ("passed", "failed", "errors", "skipped", "elsewhere") if project.get(key)}


@pytest.mark.parametrize("dist", ["loadfile", "no"])
def test_red_tests_stay_red(node: Node, caller: Caller, tmp_path: Path, dist: str) -> None:
    folder, variables = checkout(tmp_path, RED), {"RUN_SLOW": "1", "UNRELATED": "1"}
    caller.run(folder, "--junitxml=plain.xml", **variables)
    done = caller.run(folder, "--junitxml=mesh.xml", f"--mesh={node.address}", f"--mesh-dist={dist}", **variables)
    assert done.returncode == 1, done.stdout + done.stderr
    order = [("testmesh", "error outside of the tests 1", "error")] * (dist == "no")
    assert counts(folder / "mesh.xml")[1] == counts(folder / "plain.xml")[1] + order, done.stdout
    for text in ("because it uses the project's git history, which is not sent: test_tracked.py\n",
                 "because it reads the variable RUN_SLOW, which is not sent (--mesh-env RUN_SLOW sends it): "
                 "test_full.py\n",
                 "because it is skipped by a mark only on the mesh: test_marks.py::test_red\n",
                 "because it uses vectors/, which is not sent (--mesh-include sends it): test_vectors.py\n",
                 "21 collected, 3 ran on 1 node, 18 here;"):
        assert text in done.stdout, done.stdout
    assert done.stdout.count("mesh: ERROR") == done.stdout.count("did not run in one process") == (dist == "no")
    assert stored(node, done.stdout) == {"passed": 2, "failed": 1, "elsewhere": 18}


@pytest.mark.parametrize("dist", ["loadfile", "no"])
def test_the_outcome_on_the_mesh_counts_nowhere(node: Node, caller: Caller, tmp_path: Path, dist: str) -> None:
    done = caller.run(checkout(tmp_path, GREEN), "-xv", f"--mesh={node.address}", f"--mesh-dist={dist}",
                      "--mesh-mode=mirror")
    assert done.returncode == 0 and "FAILED" not in done.stdout and " 3 passed in " in done.stdout, done.stdout
    assert "ran here, because it has the marker mesh_local: test_a.py::test_marked\n" in done.stdout
    assert "caller's machine" not in done.stdout
    assert stored(node, done.stdout) == {"elsewhere": 3}


def test_an_option_forbids_local_runs_without_the_marker(node: Node, caller: Caller, tmp_path: Path) -> None:
    done = caller.run(checkout(tmp_path, GREEN), f"--mesh={node.address}", "--mesh-no-local")
    assert done.returncode == 1 and " 2 passed, 1 error in " in done.stdout, done.stdout
    assert "cannot run on the mesh, because it uses .env" in done.stdout
    assert "1 ran on 1 node, 1 here, 1 refused;" in done.stdout


@pytest.mark.parametrize(("setting", "words", "code"), [
    ("redis", [], 1), ("none", ["--mesh-service=redis"], 1), ("None  # not redis", [], 0)])
def test_a_named_service_forbids_them_too(node: Node, caller: Caller, tmp_path: Path, setting: str, words: list[str],
                                          code: int) -> None:
    """The only test is never sent, so the mesh is not asked and needs no server."""
    folder = checkout(tmp_path, {".gitignore": "secrets/\n", "secrets/test_it.py": "def test_it(): pass\n",
                                 "testmesh.ini": f"[testmesh]\nservices = {setting}\n"})
    done = caller.run(folder, f"--mesh={node.address}", *words)
    assert (done.returncode, "names a service" in done.stdout) == (code, bool(code)), done.stdout + done.stderr
    assert "its file is not sent" in done.stdout and "mesh: evaluation" not in done.stdout


def test_a_shared_teardown_does_not_fail_unseen(node: Node, caller: Caller, tmp_path: Path) -> None:
    folder = checkout(tmp_path, {"test_a.py": """
import pytest
@pytest.fixture(scope="module")
def leaky():
    yield
    raise ValueError("a leak")
def test_first(leaky): pass
def test_last(): open(".env").close()
"""})
    done = caller.run(folder, f"--mesh={node.address}")
    assert "shared fixture's teardown may have failed on the mesh: ValueError: a leak" in done.stdout


def test_the_marker_has_no_effect_without_mirror_mode(node: Node, caller: Caller, tmp_path: Path) -> None:
    folder = checkout(tmp_path, GREEN)
    assert " 3 passed in " in caller.run(folder).stdout
    assert " 2 failed, 1 passed in " in caller.run(folder, f"--mesh={node.address}", "--mesh-mode=detect").stdout


@pytest.mark.soak
def test_coverage_has_the_lines_of_a_local_run(node: Node, tmp_path: Path) -> None:
    caller = Caller(tmp_path / "venv")
    caller.install("pytest-cov")
    folder = checkout(tmp_path / "project", {
        "calc.py": "import os\ndef one():\n    return 1\ndef key():\n    if os.path.exists('.env'):\n        return 1\n"
                   "    return 2\n",
        "late.py": "x = 1\n",
        "test_one.py": "import calc\ndef test_one(): import late; calc.one()\n",
        "test_key.py": "import calc\ndef test_key(): calc.key()\n"})
    done = caller.run(folder, f"--mesh={node.address}", "--cov=calc", "--cov=late", "--cov-report=term-missing")
    assert "never imported" not in done.stdout + done.stderr
    assert re.search(r"calc.py +7 +1 +86% +7\n", done.stdout) and "1 ran on 1 node, 1 here;" in done.stdout, done.stdout


def test_a_file_may_move_into_a_temporary_folder(node: Node, caller: Caller, tmp_path: Path) -> None:
    folder = write(tmp_path / "project", {
        "data": "", "test_a.py": "import os\ndef test_a(tmp_path): os.rename('data', tmp_path / 'data')\n"})
    done = caller.run(folder, f"--mesh={node.address}", TMPDIR=str(tmp_path))
    assert done.returncode == 0 and "between two file systems of the sandbox: test_a.py" in done.stdout, done.stdout
