"""The client on a machine where no node runs."""

import fcntl
import os
import pathlib
import re
import shutil
import subprocess

import netns
import pytest
import warm
import zips
from node import PROGRAM, build_environment, environment

RUN = 'mount --bind "$0" /var/lib && exec "$@"'


@pytest.fixture
def place():
    """A network in which nobody has taken the default port."""
    try:
        with netns.Network(1) as network:
            yield network.places[0]
    except netns.NoNamespaces as error:
        pytest.skip(str(error))


def start(place: netns.Place, folder: pathlib.Path, *words: str, **env: str) -> "subprocess.Popen[str]":
    """/var/lib, where root's nodes keep their data, is `folder`."""
    return subprocess.Popen([*place.prefix, "unshare", "-m", "sh", "-c", RUN, str(folder), PROGRAM, *words],
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                            cwd=folder / "class", env={**environment(), **env})


def test_a_class_is_graded_without_a_node(place: netns.Place, tmp_path: pathlib.Path) -> None:
    def client(*words: str, **env: str) -> "tuple[int, str, str]":
        process = start(place, tmp_path, *words, **env)
        out, errors = process.communicate(timeout=300)
        return process.returncode, out, errors

    def after_another(*words: str) -> "tuple[int, str, str]":
        lock = os.open(tmp_path / "testmesh-run", os.O_RDONLY)
        fcntl.flock(lock, fcntl.LOCK_EX)
        process = start(place, tmp_path, *words)
        assert process.stderr is not None and "waiting for another command" in process.stderr.readline()
        os.close(lock)
        out, errors = process.communicate(timeout=300)
        return process.returncode, out, errors

    tmp_path.chmod(0o755)
    shutil.copytree(os.path.join(zips.EXAMPLES, "class"), tmp_path / "class")
    assert client("export")[0] == 8 and not (tmp_path / "testmesh-run").exists()
    warm.plant(str(tmp_path / "testmesh-run"), PROGRAM, build_environment)
    (tmp_path / "testmesh").mkdir()  # as a package leaves it
    code, out, errors = after_another("run", "submissions", "--tests", "tests", "--name", "week 3")
    assert code == 1 and "starting a temporary one" in errors and "the results are stored" in errors, out + errors
    assert client("adjust", "week", "Rui Costa", "3.5", "--comment", "copied")[0] == 0

    code, _, errors = after_another("export", "--into", "grades.csv", "--as", "feedback")
    assert code == 0, errors
    assert re.search(r'^using the stored evaluation "week 3" of 2\d{3}-\d\d-\d\d \d\d:\d\d$', errors, re.M)
    assert "17.50" in (tmp_path / "class" / "grades.csv").read_text(encoding="utf-8")

    default = "http://127.0.0.1:5001"
    assert client("export", "--node", default)[0] == client("export", TESTMESH_NODE=default)[0] == 8
    assert client("mesh")[0] == 8
    (tmp_path / "testmesh" / "node.a.json").touch()
    assert client("export")[0] == 8
    code, out, errors = client("run", os.path.join(zips.EXAMPLES, "calculator"))
    assert code == 0 and "20.00" in out and "testmesh node --data /var/lib/testmesh-run" in errors, out + errors


def test_results_that_cannot_be_stored(place: netns.Place, tmp_path: pathlib.Path) -> None:
    tmp_path.chmod(0o755)
    shutil.copytree(os.path.join(zips.EXAMPLES, "calculator"), tmp_path / "class")
    (tmp_path / "testmesh-run").touch()
    _, errors = start(place, tmp_path, "run", ".", "--timeout", "1s").communicate(timeout=300)
    assert "will not be stored: /var/lib/testmesh-run" in errors and "the results are not stored" in errors, errors
