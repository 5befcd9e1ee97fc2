"""runner/harness/caches.py fills a cache with the values that the standard library would compute."""
import pathlib
import subprocess
import sys

import harness

PROGRAM = """
import inspect, os, sys
import linked_folder.module, linked_file
sys.path.append(os.path.dirname(sys.argv[1]))
import harness
caches = harness.load("caches")
caches.index_modules()
ours = dict(inspect.modulesbyfile)
inspect.modulesbyfile.clear()
inspect._filesbymodname.clear()
inspect.getmodule(caches.fill.__code__)
assert ours == inspect.modulesbyfile and os.path.realpath("linked_file.py") in ours and inspect.os is os
"""


def test_modules_behind_links_have_their_real_paths(tmp_path: pathlib.Path) -> None:
    (tmp_path / "real").mkdir()
    for name in ("module.py", "file.py"):
        (tmp_path / "real" / name).touch()
    (tmp_path / "linked_folder").symlink_to("real")
    (tmp_path / "linked_file.py").symlink_to("real/file.py")
    subprocess.run([sys.executable, "-c", PROGRAM, harness.__file__], cwd=tmp_path, check=True)
