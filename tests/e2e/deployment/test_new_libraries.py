"""./boot.sh test in a copy of the tree that is built against conda-forge's newest libraries."""
from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile

import pytest
from node import ROOT, SANITIZED, environment

CONDA = shutil.which("micromamba") or shutil.which("mamba") or shutil.which("conda")
LIBRARIES = ("libcurl", "libgit2", "libzip", "cmocka")
# Sandboxes load libraries only from below /usr.
SCRIPT = """
mkdir conda
mount --bind conda /usr/src
"$0" create --yes --quiet --prefix /usr/src/new --override-channels --channel conda-forge "$@"
export PKG_CONFIG_PATH=/usr/src/new/lib/pkgconfig
tree/boot.sh test
tree/boot.sh test --only unit it test_cli test_intake test_git.py test_export.py  # the users of these libraries
ldd tree/build/release/testmesh tree/build/debug/tests/unit_base_buf
"""

pytestmark = [pytest.mark.soak, pytest.mark.skipif(SANITIZED, reason="builds its own programs"),
              pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount the libraries"),
              pytest.mark.skipif(not CONDA, reason="needs micromamba, mamba or conda")]


def test_the_quick_tests_pass() -> None:
    with tempfile.TemporaryDirectory(prefix="libraries-", dir=f"{ROOT}/build") as folder:
        os.chmod(folder, 0o755)
        shutil.copytree(ROOT, f"{folder}/tree", symlinks=True, ignore=shutil.ignore_patterns("build", ".testmesh"))
        done = subprocess.run(["unshare", "--mount", "sh", "-ec", SCRIPT, str(CONDA), *LIBRARIES], cwd=folder,
                              env={**environment(), "TMPDIR": "/tmp"}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    print(done.stdout)
    assert done.returncode == 0 and re.search(r"^\d{4} passed, 0 failed", done.stdout, re.M), done.stdout[-20000:]
    for name in LIBRARIES:
        assert f"=> /usr/src/new/lib/lib{name.removeprefix('lib')}.so" in done.stdout
