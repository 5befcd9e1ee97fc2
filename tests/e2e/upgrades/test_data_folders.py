"""Opens the committed data folder of each release. This needs none of their programs."""
from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
import released
from course import token_options
from data_folders import archive_of, assert_kept, evaluate, read
from node import PROGRAM, Node


def marks(document: Any) -> dict[str, float | None]:
    return {name: project["nota"] for name, project in document["projects"].items()}


@pytest.mark.parametrize("release", released.ALL, ids=lambda commit: commit[:7])
def test_it_reads_the_same_and_reruns_give_the_same_marks(release: str, tmp_path: Path) -> None:
    subprocess.run(["tar", "--no-same-owner", "-xf", archive_of(release)], cwd=tmp_path, check=True)
    responses = json.loads((tmp_path / "responses.json").read_text())
    evaluations = {path: before for path, before in responses.items() if path.rpartition("/")[0] == "/evaluation"}
    assert evaluations
    with Node(tmp_path, *token_options(tmp_path), is_warm=True) as node:
        for path, before in responses.items():
            assert_kept(before, read(node, path), path)
        for path, before in evaluations.items():
            assert marks(evaluate(node, path + "/rerun", {"options": {}})) == marks(before)
    assert not list(tmp_path.glob("data/quarantine/*"))
    subprocess.run([PROGRAM, "verify", node.data], check=True)
