"""cmake/older_pythons.py, on a poetry-core that is newer than this machine's."""
from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from node import ROOT
from python_downloads import find_prefix

pytestmark = [pytest.mark.ci, pytest.mark.harmless]

PARSE = "from poetry.core.constraints.version import parse_constraint as parse; print(parse('^1.16 || ~3.9'))"


def adapt(staged: Path, *libraries: Path) -> str:
    return subprocess.check_output([sys.executable, f"{ROOT}/cmake/older_pythons.py", staged, *libraries], text=True)


@pytest.mark.skipif(not find_prefix("3.8"), reason="pyenv has no Python 3.8 here")
@pytest.mark.parametrize("version", ["2.1.2", "2.3.1"], ids=["Debian 13", "Debian testing"])
def test_poetry_core_runs_on_the_oldest_python(tmp_path: Path, version: str) -> None:
    subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--no-compile", "--target", tmp_path,
                    f"poetry-core=={version}", "packaging==24.2"], check=True)
    shutil.rmtree(tmp_path / "poetry/core/_vendor")
    for package in "poetry/core", "poetry/core/constraints":  # as runner/env/CMakeLists.txt does
        (tmp_path / package / "__init__.py").write_text("")
    command = [f"{find_prefix('3.8')}/bin/python", "-SBc", PARSE]
    assert subprocess.run(command, cwd=tmp_path, capture_output=True, check=False).returncode == 1
    assert adapt(tmp_path, tmp_path / "poetry/core") == ""
    assert subprocess.check_output(command, cwd=tmp_path, text=True) == ">=1.16,<2.0 || >=3.9,<3.10\n"


@pytest.mark.parametrize("folder, name, needs, warns", [
    ("poetry/core", "poetry_core", ">=3.10, <4.0", True), ("yaml", "PyYAML", ">=3.9", True),
    ("packaging", "packaging", ">=3.8", False)])
def test_a_library_without_rules_is_named(tmp_path: Path, folder: str, name: str, needs: str, warns: bool) -> None:
    (tmp_path / f"{name}-99.0.dist-info").mkdir()
    (tmp_path / f"{name}-99.0.dist-info/METADATA").write_text(f"Version: 99.0\nRequires-Python: {needs}\n")
    assert adapt(tmp_path, tmp_path / folder).startswith(f"warning: the bundled {name.lower()} 99.0 needs") == warns
