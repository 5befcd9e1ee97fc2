"""The program of the last release, built from this repository's history. Only the tests of --full use it."""

import fcntl
import os
import subprocess

from node import FULL, ROOT

V0_9 = "bdfc775464aff3671a9740acdf924d0a1a019bbf"
FOLDER = os.path.join(ROOT, "build", "released")
BUILD_S = 600


class NoHistory(Exception):
    """Says why the program cannot be had."""


def program() -> str:
    """Builds the program once, and returns its path."""
    assert FULL or not os.environ.get("TESTMESH_TEST_KINDS"), "this test needs the marker soak"
    path = os.path.join(FOLDER, V0_9, "build", "testmesh")
    os.makedirs(FOLDER, exist_ok=True)
    with open(os.path.join(FOLDER, "lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(path):
            build(V0_9, os.path.join(FOLDER, V0_9))
    return path


def build(commit: str, folder: str) -> None:
    known = subprocess.run(["git", "-C", ROOT, "cat-file", "-e", commit + "^{commit}"], stdin=subprocess.DEVNULL,
                           capture_output=True, text=True)
    if known.returncode != 0:
        raise NoHistory(f"the history of the release is not here: {known.stderr.strip()}")
    os.makedirs(folder, exist_ok=True)
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE, check=True)
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    compile_tree(folder)


def compile_tree(folder: str) -> None:
    """Builds folder/build/testmesh."""
    # Nobody waits for this program: the cheapest build will do, and its warnings are history.
    for command in (["cmake", "-G", "Ninja", "-B", "build", "-DTESTMESH_TESTS=OFF", "-DCMAKE_C_FLAGS=-O0 -w"],
                    ["cmake", "--build", "build", "--target", "testmesh"]):
        made = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=BUILD_S)
        assert made.returncode == 0, made.stdout[-4000:]
