"""The client, linked with conda-forge's libcurl, which is newer than Debian's."""
from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from node import PROGRAM, ROOT, SANITIZED, Node, environment

LIBRARY = Path(os.environ.get("TESTMESH_STATE") or f"{ROOT}/.testmesh", "conda-test/lib/libcurl.so.4")

pytestmark = [pytest.mark.ci, pytest.mark.skipif(SANITIZED, reason="the release build is enough"),
              pytest.mark.skipif(not LIBRARY.exists(), reason="needs libcurl (deps/conda-test.txt)")]


@pytest.fixture(scope="module")
def client(tmp_path_factory: pytest.TempPathFactory) -> str:
    """Repeats the build's last step. With LD_PRELOAD, the loader would print a warning at each start."""
    program, build = str(tmp_path_factory.mktemp("client") / "testmesh"), os.path.dirname(PROGRAM)
    link = subprocess.check_output(["ninja", "-C", build, "-t", "commands", "-s", "testmesh"], text=True)
    # It is the first library, or libgit2 would load Debian's libssh2, which is too old for it.
    words = ["-o", program, "-Wl,--no-as-needed", str(LIBRARY), "-Wl,--as-needed", f"-Wl,-rpath,{LIBRARY.parent}"]
    link = re.sub(r"\S*libcurl\.so|-Wl,--dependency-file=\S+", "", link).replace("-o testmesh", shlex.join(words))
    subprocess.run(link, shell=True, cwd=build, check=True)
    assert str(LIBRARY) in subprocess.check_output(["ldd", program], text=True)
    return program


def test_the_location_of_an_accepted_upload_is_no_redirect(client: str, node: Node) -> None:
    done = subprocess.run([client, "run", "--node", node.address, f"{ROOT}/examples/calculator"], env=environment(),
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0 and re.search(r"calculator +13 ", done.stdout), done


@pytest.mark.soak
def test_the_tests_of_the_client_pass(client: str, tmp_path: Path) -> None:
    done = subprocess.run([sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--import-mode=importlib",
                           f"--basetemp={tmp_path}", "tests/it/test_cli.py", "tests/it/client"], cwd=ROOT,
                          env={**os.environ, "TESTMESH_PROGRAM": client, "TESTMESH_BIN": client,
                               "TESTMESH_TEST_KINDS": "ci"}, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-6000:]
