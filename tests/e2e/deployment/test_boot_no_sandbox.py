"""./boot.sh on a machine without namespaces. Under root, only root can reach the state folder, as below /root."""
from __future__ import annotations

import os
import re
import subprocess
import urllib.error
from pathlib import Path
from typing import Iterator

import no_namespaces
import pytest
from booted import Boot, needs_nginx
from node import HANG_S, PROGRAM, ROOT, environment

MARKS = {"bank-failing": "12.00", "calculator": "20.00", "shapes": "20.00"}

pytestmark = needs_nginx


@pytest.fixture
def boot(tmp_path: Path) -> Iterator[Boot]:
    made = Boot(tmp_path / "state")
    made.prefix = no_namespaces.prefix()
    yield made
    made.close()


@pytest.mark.soak
@pytest.mark.harmless
def test_the_demonstration(boot: Boot, tmp_path: Path) -> None:
    said = boot.must(TESTMESH_NODES="1")
    # Without root, the warning also names the files of a state folder in /dev/shm, where a user has none.
    usual = re.sub(r",\s+not\s+for\s+/dev/shm/[^,\s]+", "", said)
    boot.check_brevity(usual + "the line of the third and fourth node\n")
    first, _, last = said.partition("\nwarning: there is no sandbox")
    assert "there is no sandbox" in first.splitlines()[0] and last.endswith(f"{PROGRAM} doctor\n"), said
    assert "p2p-sudoku is left out" in said and said.count("p2p-sudoku") == 1, said
    for name, mark in MARKS.items():
        assert re.search(rf"^{name} .* {mark}\b", said, re.M), said
    if os.geteuid() == 0:
        assert "tests: separate user" in last and "installers: separate user" in last, said

    with pytest.raises(urllib.error.HTTPError, match="401"):
        boot.get("/evaluation")
    assert Path(boot.state, "demo.tokens").read_text().split()[0] not in said
    (tmp_path / "examples").symlink_to(Path(ROOT, "examples"))
    printed = Path(boot.state, "demo.txt").read_text().replace("\\\n", "").splitlines()[1:]
    commands = [line for line in printed if "OWNER" not in line and "/ID" not in line]
    script = ['curl() { command curl -fsS --noproxy "*" "$@"; }', *commands, '"$0" ls --node $URL']
    done = subprocess.run(["bash", "-ec", "\n".join(script), PROGRAM], cwd=tmp_path, env=environment(),
                          capture_output=True, text=True, timeout=HANG_S, check=False)
    assert done.returncode == 0 and '"nota"' in done.stdout, done

    pids = boot.pids()
    assert "no sandbox" in boot.must("start", TESTMESH_NODES="1", TESTMESH_ALLOW_UNSANDBOXED="1")
    assert boot.run("assignment")[0] == 1
    assert boot.pids() == pids and "sees 1 nodes" in boot.must("status")


@pytest.mark.harmless
@pytest.mark.parametrize(("words", "variables"), [
    (["assignment"], {}),
    (["join", "127.0.0.1:1"], {"TESTMESH_CLUSTER_KEY": "0" * 64}),
    (["start"], {"TESTMESH_ADDRESS": "0.0.0.0"}),
    (["start"], {"TESTMESH_REGISTER": "1"}),
    (["start"], {"TESTMESH_ALLOW_UNSANDBOXED": "no"})])
def test_nothing_else_falls_back(boot: Boot, words: list[str], variables: dict[str, str]) -> None:
    code, said = boot.run(*words, **variables)
    assert code == 1 and "the sandbox cannot be created" in said and "--security-opt" in said, said
    assert "nothing is running" in boot.run("status")[1] and not list(Path(boot.state).glob("*tokens"))


@pytest.mark.ci
def test_the_demonstration_ends_when_the_sandbox_works(boot: Boot) -> None:
    boot.must("start", TESTMESH_NODES="2")
    boot.prefix = []
    assert "no sandbox" not in boot.must("start", TESTMESH_NODES="1")
    assert [node["sandbox"][0] for node in boot.get("/nodes")["nodes"]] == ["A"]
