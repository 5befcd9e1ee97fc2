"""The verbs exec and eval against a fake node: what they send, what they show and save."""
from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from fake_node import FakeNode  # noqa: E402
from test_cli import PROGRAM, environment  # noqa: E402

GOOD = {"output": "out\n", "error": "\n", "files": [], "exit_code": 0, "time": 0.1, "outcome": "passed"}


def client(node: FakeNode, *words: object, stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
    return subprocess.run([PROGRAM, *map(str, words)], input=stdin, capture_output=True, timeout=30, check=False,
                          env=environment(TESTMESH_NODE=node.url))


def answering(**more: Any) -> FakeNode:
    return FakeNode(answers={"/execute": (200, {**GOOD, **more})})


def test_a_script_travels_with_its_words_and_its_input(tmp_path: Path) -> None:
    script = tmp_path / "été.py"
    script.write_bytes(b"print(1)\r\n")
    with answering() as node:
        done = client(node, "exec", "--time-limit", "2500ms", script, "-n", "3", "--help", "é", stdin=b"a\0b")
        assert (done.stdout, done.stderr, done.returncode) == (b"out\n", b"", 0)
        texts = {name: part[-1] for name, part in node.parts.items()}
        assert texts["file"] == b"print(1)\r\n" and texts["stdin"] == b"a\0b"
        assert json.loads(texts["args"]) == ["-n", "3", "--help", "é"] and float(texts["timeout_s"]) == 2.5
        assert client(node, "eval", "print(2)").returncode == 0
        assert node.parts["file"][-1] == b"print(2)"


@pytest.mark.parametrize("more, code, errors", [
    ({"outcome": "failed", "error": "ValueError\n"}, 1, b"ValueError\n"),
    ({"outcome": "timeout", "error": "Execution time out, code 500\n\n"}, 1, b"Execution time out, code 500\n\n"),
    ({"outcome": "oom"}, 1, b"testmesh: the script used too much memory\n"),
    ({"files": [{"filename": "a", "content": ""}]}, 0, b"testmesh: the script wrote 1 file; --out FOLDER saves them\n"),
    ({"files_left_out": 2}, 0, b"testmesh: 2 of the script's files were left out: too many or too large\n"),
])
def test_how_it_ends(more: dict[str, Any], code: int, errors: bytes) -> None:
    with answering(**more) as node:
        done = client(node, "eval", "1")
        assert (done.returncode, done.stderr) == (code, errors)


def test_files_are_saved(tmp_path: Path) -> None:
    files = [{"filename": "a.txt", "content": "é"}, {"filename": "b/c", "content": "/wA=", "encoding": "base64"}]
    with answering(files=files) as node:
        assert client(node, "eval", "--out", tmp_path / "new" / "out", "1").returncode == 0
    assert (tmp_path / "new/out/a.txt").read_text() == "é"
    assert (tmp_path / "new/out/b/c").read_bytes() == b"\xff\0"


@pytest.mark.parametrize("name", ["../out", "/tmp/testmesh-out", "a/../../out", "", "a//b", ".", "link/out"])
def test_no_file_leads_out_of_the_folder(tmp_path: Path, name: str) -> None:
    folder = tmp_path / "folder"
    folder.mkdir()
    (folder / "link").symlink_to(tmp_path)
    with answering(files=[{"filename": name, "content": "x"}]) as node:
        done = client(node, "eval", "-o", folder, "1")
    assert done.returncode == 3 and done.stderr, done
    assert [path.name for path in tmp_path.iterdir()] == ["folder"]


def test_refusals_and_json() -> None:
    with answering() as node:
        assert json.loads(client(node, "eval", "--json", "1").stdout) == GOOD
        node.answers["/execute"] = (429, {"detail": "too many scripts are waiting on this node"})
        done = client(node, "eval", "1")
        assert done.returncode == 3 and b"too many scripts" in done.stderr
