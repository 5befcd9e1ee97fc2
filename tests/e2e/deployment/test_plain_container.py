"""Runs the README's two commands as root in a Docker container with default options, which forbid a sandbox."""

import re
import shutil
import sys
from pathlib import Path

import container
import pytest
from node import ROOT, SANITIZED
from required_python import REQUIRED

pytestmark = [pytest.mark.soak, pytest.mark.skipif(SANITIZED, reason="builds its own program, without sanitizers")]


def test_both_commands_work_without_a_sandbox(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
    shutil.copytree(ROOT, tmp_path / "clone", symlinks=True,
                    ignore=shutil.ignore_patterns("build", ".testmesh", "__pycache__"))
    with container.fresh(tmp_path_factory, "--workdir=/srv", "--env=TESTMESH_PYTHON_VERSIONS=none") as debian:
        debian.put(tmp_path / "clone", "/srv/testmesh")
        said = debian.run("cd testmesh; ./boot.sh")
        print(said)
        assert "warning: there is no sandbox" in said
        assert re.search(r"^bank-failing +6 +3 +1 +0 +12\.00 ", said, re.M)
        assert re.search(r"^calculator +13 +0 +0 +0 +20\.00 ", said, re.M)

        # The commands of the README, except those that need GitHub.
        commands = debian.run("tail -n +2 testmesh/.testmesh/demo.txt").replace("\\\n", "")
        used = debian.run("cd testmesh\n" + re.sub(r".*(OWNER|/ID).*", "", commands))
        assert '"calculator":{"%passed":100,"%failed":0,"nota":20,' in used, used

        # As if it had been downloaded, which test_other_debian.py tries.
        prefix = Path(sys.base_prefix).resolve()
        debian.run(f"mkdir -p {prefix.parent}; ln -s {prefix}/bin/python{REQUIRED} /usr/local/bin")
        debian.put(prefix, str(prefix))
        said = debian.run("cd testmesh; ./boot.sh test; ./boot.sh stop")
        print(said)
        assert re.search(r"^\d{4} passed, 0 failed, \d+ skipped$", said, re.M)
