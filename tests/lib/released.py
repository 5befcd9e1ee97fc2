"""The programs of earlier releases, built from this repository's own history: what today's has to live with."""

import contextlib
import fcntl
import os
import subprocess

import pytest
from node import FULL, ROOT

COMMIT = "e463c74d35e7a0f5ff452d78557295a4e1300930"  # the first release
PREVIOUS = "a4f71426544a131dc41569024e842714177f0d95"  # the last one without strict mode
ASSIGNMENTS = "3fc932f707e5a7375ee983cf9b6604f1ab076130"  # the first one with assignments and adjusted marks
RECIPES = "cb011e49beca099683087b7c7132c4ca39a19f9b"  # the first one with recipes, and the last 0.2.0
LATEST = "130d947043e7f46e428973723e258436ff897216"  # 0.3.0
V0_4 = "8458bf612c4f212807411268d1d3d22f9c54ab9f"
V0_5 = "18eea87a59ab79d28971dff21e162d1cfe1c4a2d"
V0_6 = "08d29051de5541a83ae9114fc9d5d24f9c823ca6"
V0_7 = "a80c1d1f6d9f09056702a1c7e6e508a77eea2a84"
V0_8 = "a741bab5b16d653461b901041ed26730d9ecc430"
ALL = [COMMIT, PREVIOUS, ASSIGNMENTS, RECIPES, LATEST, V0_4, V0_5, V0_6, V0_7]  # of the data formats 1, 2, …
IN_CI = ALL[-1]  # the older programs run only with --full, apart from one test of the first
BUILT_IN_CI = [COMMIT, IN_CI, V0_8]
FOLDER = os.path.join(ROOT, "build", "released")
BUILD_S = 600


class NoHistory(Exception):
    """Says why the program cannot be had."""


def cases(*older: str) -> list:
    """Parameters for a test that runs the last release in CI, and these with --full."""
    return [pytest.param(commit, id=commit[:7], marks=() if commit == IN_CI else pytest.mark.soak)
            for commit in (*older, IN_CI)]


def program(commit: str = COMMIT) -> str:
    """Its path. What is built already is not built again; who comes while another one builds it waits."""
    assert commit in BUILT_IN_CI or FULL or not os.environ.get("TESTMESH_TEST_KINDS"), "this test needs the marker soak"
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
    # e463c74 and a4f7142 wait only 5 s for a sandbox to start, which is too short on a machine busy with tests.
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
        for release in ALL if FULL else BUILT_IN_CI:
            program(release)
