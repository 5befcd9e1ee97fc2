"""Jobs on a Python that is built like conda-forge's: for an old kernel and C library, so without their newer calls."""
import pathlib
import shutil

import pytest
from jobrun import Runner

pytestmark = pytest.mark.ci

LACKING = """
import fcntl, os, posix, signal
for module in (fcntl, os, posix, signal):
    for name in dir(module):
        if name.startswith(("memfd_", "MFD_", "pidfd_", "P_PIDFD", "copy_file_range", "RWF_")) or "_SEAL" in name:
            delattr(module, name)
"""


def test_a_job_restarts_for_a_variable(runner: Runner, tmp_path: pathlib.Path) -> None:
    runner.env = shutil.copytree(runner.env, tmp_path / "env", symlinks=True)
    site, = runner.env.glob("lib/python*/site-packages")
    (site / "lacking.py").write_text(LACKING)
    (site / "lacking.pth").write_text("import lacking\n")
    result = runner.module("""
        import os, time
        def test_it():
            assert not hasattr(os, "memfd_create") and time.timezone == 5 * 3600
    """, "--variable", "TZ=EST5")
    assert result["outcome"] == "passed", result
