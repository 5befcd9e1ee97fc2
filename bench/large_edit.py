"""`pytest --mesh` after an edit of one line in a tree of 5,000 files and 100 MB, against the same edit in a small tree.

Three nodes with two slots each run on this machine. The test passes only with the latest edit. The growth of a node's
data folder is measured in allocated blocks, and a file with several names counts once.
"""
from __future__ import annotations

import argparse
import os
import pathlib
import random
import subprocess
import time

import made
import plain_venv
import pytest_mesh
from mesh import Mesh

ABOUT = "pytest --mesh after a one-line edit in a tree of 100 MB / the same edit in a small tree"
GOAL = 2.0
DISK_GOAL_BYTES = 2_000_000
EDITED = "app/p0/m0.py"
TEST = """\
import os

from app.p0 import m0


def test_has_the_edit():
    assert m0.EDIT == os.environ["EDIT"]


def test_fails():
    assert m0.rule_0(0) == 1
"""


def write_tree(tree: pathlib.Path, modules: int, tables: int, pictures: int) -> None:
    chance = random.Random(1)
    files = {"pytest.ini": b"[pytest]\ntestpaths = tests\n", "tests/test_one.py": TEST.encode()}
    for k in range(modules):
        rules = (f"def rule_{n}(x):\n    return x * {chance.randrange(10**6)} + {k}\n\n\n" for n in range(100))
        files[f"app/p{k % 50}/m{k}.py"] = "".join(rules).encode()
    files.update({f"tables/t{k % 50}/{k}.csv": chance.randbytes(7500).hex(",", 4).encode() for k in range(tables)})
    files.update({f"pictures/{k}.bin": chance.randbytes(10**6) for k in range(pictures)})
    for name, data in files.items():
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_bytes(data)


def disk_bytes(mesh: Mesh) -> list[int]:
    time.sleep(1)  # replicas and manifests may follow the result
    return [int(subprocess.run(["du", "-sB1", node.data], capture_output=True, check=False).stdout.split()[0])
            for node in mesh.nodes]


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run large-edit", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="measured rounds after the warm-up")
    parser.add_argument("--nodes", type=int, default=3)
    options = parser.parse_args(arguments)
    growth: dict[str, list[list[int]]] = {"small": [], "large": []}

    def edit_and_run(name: str) -> tuple[float, made.Counts]:
        edit = time.time_ns()
        with open(f"{folder}/{name}/{EDITED}", "a", encoding="utf-8") as file:
            file.write(f"EDIT = '{edit}'\n")
        before = disk_bytes(mesh)
        seconds, counts = pytest_mesh.run_side(python, f"{folder}/{name}",
                                               [f"--mesh={mesh[0].address}", f"--mesh-env=EDIT={edit}"])
        assert counts == {"project": {"passed": 1, "failed": 1}}, counts
        growth[name].append([now - then for then, now in zip(before, disk_bytes(mesh))])
        return seconds, counts

    with plain_venv.made([]) as (folder, python):
        os.chmod(folder, 0o755)
        # A distribution's patched copies of these would be sent along, and the small tree would not be small.
        subprocess.run([python, "-m", "pip", "uninstall", "-qy", "pip", "setuptools"], check=True)
        write_tree(pathlib.Path(folder, "small"), modules=20, tables=0, pictures=0)
        write_tree(pathlib.Path(folder, "large"), modules=2000, tables=3000, pictures=40)
        with Mesh(f"{folder}/mesh", options.nodes, ["--slots", "2"]) as mesh:
            best = made.measure({"small": lambda: edit_and_run("small"), "large": lambda: edit_and_run("large")},
                                options.rounds)
    edits = growth["large"][1:]
    for number, sizes in enumerate(edits, 1):
        print(f"round {number}: the nodes grew by " + ", ".join(f"{size / 1e6:.2f} MB" for size in sizes))
    return {"time": (best["large"] / best["small"], GOAL),
            "most disk on a node / 2 MB": (max(map(max, edits)) / DISK_GOAL_BYTES, 1.0)}
