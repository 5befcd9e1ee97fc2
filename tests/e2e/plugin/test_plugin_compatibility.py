"""Widely used plugins give the same results with plain pytest, with `-n 2` and with `--mesh`."""

from __future__ import annotations

import functools
import re
import shutil
import subprocess
import textwrap
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable

import exposition
import pytest
from callers import Caller
from gate import Gate
from node import ROOT, Node
from plugin_cases import CASES, ambr
from plugin_runs import write

pytestmark = pytest.mark.ci

IN_CI = ("html", "json-report", "metadata", "rerunfailures", "syrupy")
# The plugins of each environment, and its pytest. pytest 9 has subtests itself, and blocks that plugin.
GROUPS = {IN_CI: "9.2.0", ("subtests",): "8.4.2", tuple(sorted(CASES.keys() - {*IN_CI, "subtests"})): "9.2.0"}
CACHES = {"__pycache__", ".pytest_cache", ".hypothesis"}
OUTCOME = re.compile(r"^(?:PASSED|FAILED|ERROR) \S+", re.M)
TOTALS = re.compile(r"^=+ (.*?)(?:, \d+ warnings?(.*))? in [0-9.]+s", re.M)
SNAPSHOT = "def test_it(snapshot):\n    assert snapshot == {}\n"
SKIPPED = "mesh: the final checks of syrupy were skipped"

Run = Callable[..., "subprocess.CompletedProcess[str]"]


@pytest.fixture(scope="module")
def run(tmp_path_factory: pytest.TempPathFactory) -> Run:
    """Runs pytest with one plugin and pytest-xdist. The others of its environment are turned off."""
    @functools.cache
    def install(group: tuple[str, ...]) -> Caller:
        return Caller(tmp_path_factory.mktemp("venv"), "pytest==" + GROUPS[group], "pytest-xdist==3.9.0",
                      *(package for name in group for package in CASES[name].packages.split()))

    def run_with(name: str, folder: Path, *words: str) -> subprocess.CompletedProcess[str]:
        group = next(group for group in GROUPS if name in group)
        off = {point for other in group for point in CASES[other].points.split()} - set(CASES[name].points.split())
        write(folder, {"pytest.ini": "[pytest]\naddopts = " + " ".join(f"-p no:{point}" for point in sorted(off))})
        return install(group).run(folder, *words)

    return run_with


def observe(run: Run, name: str, folder: Path, *words: str) -> tuple[dict[str, Any], str]:
    """Runs a case in a new checkout, and returns the things to compare and the output."""
    case = CASES[name]
    files = {"test_a.py": "import pytest\n" + textwrap.dedent(case.source), "test_b.py": "def test_b():\n    pass\n",
             **case.files}
    shutil.rmtree(folder, ignore_errors=True)
    done = run(name, write(folder, files), "-rA", *case.words.split(), *words)
    assert done.returncode in (0, 1), done.stdout + done.stderr
    after = [str(path.relative_to(folder)) for path in folder.rglob("*")
             if path.is_file() and not CACHES & {*path.parts}]
    return {"outcomes": sorted(OUTCOME.findall(done.stdout)), "totals": "".join(TOTALS.findall(done.stdout)[-1]),
            "exit code": done.returncode, "report": case.read(folder, done.stdout),
            "files": sorted((re.sub(r"[0-9a-f-]{36}", "", path), path in files and (folder / path).read_text())
                            for path in after)}, done.stdout


@pytest.mark.parametrize("name",
                         [pytest.param(name, marks=() if name in IN_CI else pytest.mark.soak) for name in CASES])
def test_a_plugin(run: Run, node: Node, tmp_path: Path, name: str) -> None:
    case, mesh = CASES[name], (f"--mesh={node.address}", "--mesh-mode=mirror")
    plain, output = observe(run, name, tmp_path)
    assert plain["totals"].startswith(case.totals) and plain["report"], output
    xdist, output = observe(run, name, tmp_path, "-n", "2", "--dist=loadfile")
    assert {key for key in plain if xdist[key] != plain[key]} == set(case.with_xdist), output
    meshed, output = observe(run, name, tmp_path, *mesh)
    assert f" {case.local} here;" in output and "lack subtests" not in output and case.loss in output, output
    if case.note and case.note in output:
        assert meshed == {**plain, "report": []}, output
        meshed, output = observe(run, name, tmp_path, *mesh, "--mesh-dist=no")
    assert meshed == (xdist if case.is_like_xdist else plain), output


def test_the_manual_has_each_plugin() -> None:
    rows = " ".join(re.findall(r"^\| (.*?) \|", Path(ROOT, "docs/teams/pytest.md").read_text(), re.M))
    assert len(CASES) == 25 and [name for name in CASES if name not in rows] == []


@pytest.mark.parametrize("words, line", [
    ((), "the tests run here, because --snapshot-update rewrites this checkout"),
    (("--mesh-no-local",), "fetched __snapshots__/test_a.ambr"),
    pytest.param(("--mesh-mode=detect",), "fetched __snapshots__/test_a.ambr", marks=pytest.mark.soak)])
def test_an_update_deletes_no_snapshot(run: Run, node: Node, tmp_path: Path, words: tuple[str, ...], line: str) -> None:
    write(tmp_path, {"test_a.py": SNAPSHOT.format(2), "test_b.py": SNAPSHOT.format(1), "requirements.txt": "syrupy\n",
                     "__snapshots__/test_a.ambr": ambr(test_it=1), "__snapshots__/test_b.ambr": ambr(test_it=1)})
    done = run("syrupy", tmp_path, f"--mesh={node.address}", "--snapshot-update", "--mesh-fetch=**/__snapshots__",
               *words)
    assert done.returncode == 0 and line in done.stdout and "1 snapshot updated" in done.stdout, done
    assert [path.read_text() for path in sorted(tmp_path.glob("__snapshots__/*"))] == [ambr(test_it=2), ambr(test_it=1)]


def test_snapshots_with_a_local_test(run: Run, node: Node, tmp_path: Path) -> None:
    write(tmp_path, {"test_a.py": SNAPSHOT.format(1), "__snapshots__/test_a.ambr": ambr(test_it=1),
                     "test_b.py": "import pytest\n@pytest.mark.mesh_local\ndef test_b(): pass\n"})
    done = run("syrupy", tmp_path, f"--mesh={node.address}")
    assert done.returncode == 0 and SKIPPED + ", because no process ran all tests" in done.stdout, done.stdout
    done = run("syrupy", tmp_path, f"--mesh={node.address}", "--mesh-no-local", "--snapshot-update")
    assert done.returncode == 1 and "--snapshot-update may have had no effect" in done.stdout, done.stdout
    assert (tmp_path / "__snapshots__/test_a.ambr").read_text() == ambr(test_it=1)


@pytest.mark.soak
@pytest.mark.parametrize("mode", ["mirror", "detect"])
def test_only_one_process_finds_an_obsolete_snapshot(run: Run, tmp_path: Path, mode: str) -> None:
    gate = Gate()
    folder = write(tmp_path / "project", {
        "test_a.py": gate.module + SNAPSHOT.format(1), "test_b.py": gate.module, "requirements.txt": "syrupy\n",
        "__snapshots__/test_a.ambr": ambr(test_gone=1, test_it=1)})
    with ThreadPoolExecutor() as pool, Node(tmp_path / "node", "--slots", "2") as node:
        words = (f"--mesh={node.address}", f"--mesh-mode={mode}")
        running = pool.submit(run, "syrupy", folder, *words)
        node.wait_until(lambda: exposition.read(node.get("/metrics").body).value("testmesh_slots", state="busy") == 2,
                        "each slot runs a module")
        gate.open(node)
        done = running.result()
        assert done.returncode == 0 and SKIPPED + "; --mesh-dist=no runs them on the mesh" in done.stdout, done.stdout
        done = run("syrupy", folder, *words, "--mesh-dist=no")
        assert done.returncode == 1 and "1 snapshot unused" in done.stdout and SKIPPED not in done.stdout, done.stdout


@pytest.mark.soak
@pytest.mark.parametrize("name, word, path, text", [
    ("inline-snapshot", "--inline-snapshot=fix", "test_a.py", "snapshot(2)"),
    ("regressions", "--regen-all", "test_a/test_bad.yml", "n: 1")])
@pytest.mark.parametrize("more", [(), ("--mesh-no-local", "--mesh-fetch=test_a*")], ids=["here", "on the mesh"])
def test_other_updates(run: Run, node: Node, tmp_path: Path, name: str, word: str, path: str, text: str,
                       more: tuple[str, ...]) -> None:
    _, output = observe(run, name, tmp_path, f"--mesh={node.address}", word, *more)
    assert text not in (tmp_path / path).read_text() and ("the tests run here" in output) != bool(more), output
