"""A large first upload proceeds while pytest collects."""

from __future__ import annotations

import random
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from callers import Caller
from front import Front
from node import Node
from plugin_runs import said, write
from tap import Tap

pytestmark = pytest.mark.ci

MIB = 1 << 20
MODULE = """import pathlib, time

GATE = pathlib.Path({gate!r})  # absent in a sandbox
if GATE.exists():
    while not GATE.read_text():
        time.sleep(0.02)
    {then}

def test_files():
    raise ValueError(pathlib.Path("a.txt").read_text(), pathlib.Path("z.bin").stat().st_size >> 20)
"""


def run(node: Node, folder: Path, then: str) -> tuple[subprocess.CompletedProcess[str], list[bytearray]]:
    """The collection runs `then` after most of the project has arrived. Also returns the uploads."""
    gate = write(folder, {"gate": ""}) / "gate"
    root = folder / folder.name  # a namesake of an earlier evaluation would send only its changes
    project = write(root, {"pytest.ini": "[pytest]\n", "a.txt": "old", ".env": "KEY=secret\n",
                             "test_a.py": MODULE.format(gate=str(gate), then=then)})
    (project / "z.bin").write_bytes(random.Random(1).randbytes(5 * MIB))
    time.sleep(2)  # only settled files are sent ahead, and nothing can set a ctime
    with Tap(node.address) as tap, ThreadPoolExecutor() as pool:
        running = pool.submit(Caller(folder / "venv").run, project, "--mesh", tap.address)
        node.wait_until(lambda: sum(map(len, tap.requests)) > 4 * MIB, "the upload")
        gate.write_text("open")
        return running.result(), [request for request in tap.requests if request.startswith(b"POST")]


def test_the_project_is_sent_once_through_nginx_and_without_its_secrets(node, tmp_path):
    with Front(tmp_path / "front", [node.address]) as front:
        done, uploads = run(front, tmp_path, "pass")
    assert "ValueError: ('old', 5)" in done.stdout and "1 ran on 1 node, 0 here" in done.stdout, said(done)
    assert len(uploads) == 1 and b"a.txt" in uploads[0] and b".env" not in uploads[0]


def test_a_file_that_the_collection_changes_arrives_changed(node, tmp_path):
    done, uploads = run(node, tmp_path, "pathlib.Path('a.txt').write_text('new')")
    assert "ValueError: ('new', 5)" in done.stdout and "1 ran on 1 node, 0 here" in done.stdout, said(done)
    assert len(uploads) == 2


def test_a_failed_collection_leaves_no_evaluation(node, tmp_path):
    before = node.get_json("/evaluation")
    done, uploads = run(node, tmp_path, "1 / 0")
    assert done.returncode == pytest.ExitCode.INTERRUPTED, said(done)
    assert len(uploads) == 1 and not uploads[0].endswith(b"\r\n0\r\n\r\n")
    assert node.get_json("/evaluation") == before
