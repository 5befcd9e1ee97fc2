"""The programs of earlier releases, built from this repository's history. CI builds only the last one."""

import contextlib
import fcntl
import os
import subprocess

from node import FULL, ROOT

V0_1 = "a4f71426544a131dc41569024e842714177f0d95"
V0_2A = "3fc932f707e5a7375ee983cf9b6604f1ab076130"  # the first one with assignments
V0_2B = "cb011e49beca099683087b7c7132c4ca39a19f9b"  # the first one with the real runners of other graders
V0_3 = "130d947043e7f46e428973723e258436ff897216"
V0_8 = "a741bab5b16d653461b901041ed26730d9ecc430"
V0_9 = "bdfc775464aff3671a9740acdf924d0a1a019bbf"
FOLDER = os.path.join(ROOT, "build", "released")
BUILD_S = 600


class NoHistory(Exception):
    """Says why the program cannot be had."""


def program(commit: str = V0_8) -> str:
    """Builds the program once, and returns its path."""
    assert commit == V0_8 or FULL or not os.environ.get("TESTMESH_TEST_KINDS"), "this test needs the marker soak"
    path = os.path.join(FOLDER, commit, "build", "testmesh")
    os.makedirs(FOLDER, exist_ok=True)
    with open(os.path.join(FOLDER, "lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(path):
            build(commit, os.path.join(FOLDER, commit))
    return path


def build(commit: str, folder: str) -> None:
    known = subprocess.run(["git", "-C", ROOT, "cat-file", "-e", commit + "^{commit}"], stdin=subprocess.DEVNULL,
                           capture_output=True, text=True)
    if known.returncode != 0:
        raise NoHistory(f"the history of the release is not here: {known.stderr.strip()}")
    os.makedirs(folder, exist_ok=True)
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE, check=True)
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    # Debian 12's libgit2 has this option only after a security update, and no test of an old release needs it.
    subprocess.run(["sed", "-i", "/GIT_OPT_SET_PACK_MAX_OBJECT_SIZE/d", "runner/git/objects.c"], cwd=folder, check=True)
    # a4f7142 waits only 5 s for a sandbox to start, which is too short on a machine busy with tests.
    subprocess.run(["sed", "-i", "/define PROBE_WALL_MS/s/5000/60000/", "runner/jail/jail_probe.c"], cwd=folder,
                   check=True)
    compile_tree(folder)


def compile_tree(folder: str) -> None:
    """Builds folder/build/testmesh."""
    # Nobody waits for this program: the cheapest build will do, and its warnings are history.
    # Debian 13's msgpack-c names a relative include folder, which the oldest release does not expect.
    for command in (["cmake", "-G", "Ninja", "-B", "build", "-DTESTMESH_TESTS=OFF", "-DCMAKE_C_FLAGS=-O0 -w",
                     "-DPKG_CONFIG_ARGN=--define-variable=includedir=/usr/include"],
                    ["cmake", "--build", "build", "--target", "testmesh"]):
        made = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=BUILD_S)
        assert made.returncode == 0, made.stdout[-4000:]


if __name__ == "__main__":
    with contextlib.suppress(NoHistory):  # the tests are skipped with that reason
        program()
