"""The client withholds the secrets of a checkout by the plugin's rule."""
from __future__ import annotations

import io
import json
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from node import PROGRAM, ROOT, Node
from plugin_runs import write

sys.path.insert(0, f"{ROOT}/python")
from testmesh.plugin.unignored import Selection  # noqa: E402

KEY = "-----BEGIN OPENSSH PRIVATE KEY-----\n"
TRACKED = {"test_a.py": "def test_a(): pass\n", ".gitignore": ".env\n*.csv\n", "fixtures/server.pem": KEY}
SECRETS = {".env": "", ".pypirc": "", "infra/Cloud.TFSTATE": "", "deploy_key": KEY, ".aws/config": ""}
OTHERS = {".env.example": "", "prices.csv": "", "notes.txt": "", "keys.py": KEY}


def send(node: Node, *words: str | Path) -> tuple[set[str], str]:
    """Returns the secrets that the node has got, and what the client has said."""
    done = subprocess.run([PROGRAM, *words, "--json", "--node", str(node.address)], capture_output=True,
                          text=True, check=False)
    archive = zipfile.ZipFile(io.BytesIO(node.get(f"/evaluation/{json.loads(done.stdout)['id']}/sources.zip").body))
    names = {name.rpartition("shop/")[2] for name in archive.namelist()}
    assert names >= {*TRACKED, *OTHERS}
    return names & set(SECRETS), done.stderr


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    subprocess.run("git init -q && git add .", shell=True, cwd=write(tmp_path / "shop", TRACKED), check=True)
    return write(tmp_path / "shop", SECRETS | OTHERS)


def test_untracked_secrets_stay_and_are_named(node: Node, folder: Path) -> None:
    sent, said = send(node, "run", folder)
    assert not sent and all(name in said for name in (*SECRETS, "--include"))
    assert set(Selection(folder).withheld) == set(SECRETS) - {".env"}  # The plugin sends no ignored file anyway.
    assert send(node, "run", folder, "--include", ".env", "--include", "infra")[0] == {".env", "infra/Cloud.TFSTATE"}


def test_a_folder_without_tracked_files_is_sent_whole(node: Node, folder: Path) -> None:
    (folder / ".git/index").unlink()
    assert send(node, "run", folder) == (set(SECRETS), "")


def test_a_rerun_has_the_rule_of_its_evaluation(node: Node, folder: Path, tmp_path: Path) -> None:
    send(node, "run", folder, "--name", "a suite")
    write(folder, {"notes.txt": "changed"})
    sent, said = send(node, "rerun", "a suite", "--changed", folder, "--include", ".env")
    assert sent == {".env"} and ".pypirc" in said
    tests = write(tmp_path / "tests", {"test_given.py": "def test(): pass\n"})
    send(node, "run", folder, "--name", "a class", "--tests", tests)
    write(folder, {"notes.txt": "changed again"})
    assert send(node, "rerun", "a class", "--changed", folder)[0] == set(SECRETS)
