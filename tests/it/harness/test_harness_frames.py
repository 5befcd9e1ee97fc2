"""A traceback through the harness causes no warning, which `-W error` would turn into an internal error of pytest.
Python warns from 3.15 on."""
import subprocess
import sys
from pathlib import Path

from node import ROOT

SERVER = """
import traceback
def main():
    try:
        from . import broken
    except ZeroDivisionError:
        traceback.print_exc()
"""


def test_a_traceback_through_the_loader_and_its_modules(tmp_path: Path) -> None:
    files = {"loader.py": Path(ROOT, "runner", "harness", "loader.py").read_text(), "server.py": SERVER,
             "broken.py": "1 / 0\n", "codes": ""}
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    done = subprocess.run([sys.executable, "-W", "error", tmp_path / "loader.py"], capture_output=True, text=True,
                          check=False)
    assert done.returncode == 0 and "1 / 0" in done.stderr and "Warning" not in done.stderr, done.stderr
