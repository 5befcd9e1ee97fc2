"""The Pythons that ./boot.sh and the container image install, from a mirror of uv's downloads on loopback."""
from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Iterator

import pytest
import zips
from booted import Boot, needs_nginx
from node import PROGRAM, ROOT, environment
from packages import Index
from python_downloads import find_prefix, list_downloads, serve_python

pytestmark = pytest.mark.ci

UV = os.environ.get("TESTMESH_UV") or shutil.which("uv") or ""

if not UV or not find_prefix("3.12") or shutil.which("python3.12", path=os.defpath):
    pytest.skip("needs uv, and a Python 3.12 that only pyenv has", allow_module_level=True)


@pytest.fixture
def mirror() -> Iterator[Index]:
    with Index() as server:
        yield server


@pytest.fixture
def env(mirror: Index, tmp_path: Path) -> Iterator[dict[str, str]]:
    """A machine without pyenv and conda."""
    (tmp_path / "downloads.json").write_text(list_downloads(mirror, "3.9", "3.12"))
    with tempfile.TemporaryDirectory(prefix=".testmesh-test-", dir=Path.home()) as data:  # sandboxes cover tmp_path
        os.chmod(data, 0o755)
        yield {"PATH": "/usr/bin:/usr/sbin", "PYENV_ROOT": "/none", "XDG_DATA_HOME": data, "TESTMESH_UV": UV,
               "UV_PYTHON_DOWNLOADS_JSON_URL": str(tmp_path / "downloads.json")}


def test_a_present_version_and_a_failed_one_are_not_downloaded(mirror: Index, env: dict[str, str]) -> None:
    def install(versions: str, **more: str) -> list[str]:
        command = [f"{ROOT}/deps/pythons.sh", env["XDG_DATA_HOME"], versions]
        return subprocess.check_output(command, env={**env, **more}, text=True).splitlines()

    assert install("none") == install("3.12", PYENV_ROOT=os.path.expanduser("~/.pyenv")) == mirror.asked == []
    failure = install("3.9 3.12")[-1]
    assert "Python 3.9 3.12 could not be installed" in failure and len(mirror.asked) == 2
    assert install("3.9 3.12") == [failure] and len(mirror.asked) == 2


@needs_nginx
@pytest.mark.soak
def test_the_nodes_use_an_installed_python(mirror: Index, env: dict[str, str], tmp_path: Path) -> None:
    serve_python(mirror, "3.12")
    test = f"import sys\ndef test_it(): assert sys.base_prefix.startswith({env['XDG_DATA_HOME']!r})\n"
    (tmp_path / "a.zip").write_bytes(zips.of_files({"a/.python-version": "3.12", "a/test_it.py": test}))
    boot = Boot(tmp_path / "state")
    try:
        said = boot.must("start", TESTMESH_NODES="1", TESTMESH_PYTHON_VERSIONS="3.9 3.12", **env)
        assert "Python 3.9 could not be installed" in said, said
        assert "python     3.12" not in (tmp_path / "state/node-1.log").read_text()  # the default comes first
        subprocess.run([PROGRAM, "run", "--node", boot.url, tmp_path / "a.zip"], env=environment(), check=True)
    finally:
        boot.close()
