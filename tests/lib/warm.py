"""The environment of projects without requirements, made once for each build of the program and copied into the
data folders of new nodes: most tests are about something else than installing pytest."""
import fcntl
import os
import pathlib
import shutil
import subprocess
from typing import Callable

# Under tests/run.py beside the folders of the nodes: links do not cross file systems.
FOLDER = pathlib.Path(os.environ.get("TESTMESH_TEST_FOLDER") or pathlib.Path(__file__).resolve().parents[2] / "build")


def mark_of(program: str) -> str:
    """What it depends on: the program, and the tools that it finds."""
    info = os.stat(program)
    tools = [shutil.which(name) for name in ("python3", "uv")]
    return repr((program, info.st_ino, info.st_size, info.st_mtime_ns, tools))


def plant(data: str, program: str, build: Callable[[pathlib.Path], str], cache: pathlib.Path = FOLDER) -> None:
    """Gives a new data folder the environment. `build` runs a node below the folder that it is told until it has
    made the environment, and returns the node's data folder. Nodes with another package index need another `cache`."""
    place, mark = cache / "test-envs" / f"node-{pathlib.Path(program).parent.name}", mark_of(program)
    place.mkdir(parents=True, exist_ok=True)
    with open(place / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (place / "mark").exists() or (place / "mark").read_text() != mark:
            for old in ("mark", "made", "envs"):
                subprocess.run(["rm", "-rf", str(place / old)], check=True)
            made = pathlib.Path(build(place / "made"), "envs")
            shutil.rmtree(made / "cache")  # the installer's own; under another node it has another user
            remove_languages(made)
            made.rename(place / "envs")
            shutil.rmtree(place / "made")
            (place / "mark").write_text(mark)
        os.makedirs(data, mode=0o700, exist_ok=True)
        copy(str(place / "envs"), data)


def remove_languages(envs: pathlib.Path) -> None:
    """Those that have no byte code, since hardly anybody highlights them, are a quarter of all files."""
    for source in envs.glob("*/lib/python*/site-packages/pygments/lexers/*.py"):
        if not list(source.parent.glob(f"__pycache__/{source.stem}.*.pyc")):
            source.unlink()
    for manifest in envs.glob("?" * 64 + ".manifest"):
        *lines, end = manifest.read_text().splitlines(keepends=True)
        kept = [line for line in lines if os.path.lexists(manifest.with_suffix("") / line.rstrip().split(" ", 3)[3])]
        manifest.write_text("".join([*kept, end]))


def copy(envs: str, data: str) -> None:
    """By links where the file system is the same: nobody writes into the files of an environment."""
    if subprocess.run(["cp", "-al", envs, data], stderr=subprocess.DEVNULL, check=False).returncode != 0:
        subprocess.run(["cp", "-a", envs, data], check=True)
