"""Machines on which a node cannot start as it is: the cause is named once, with a remedy that works."""

import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

import netns
import pytest
import zips
from node import FULL, PROGRAM, Node, environment

UBUNTU = "bwrap: loopback: Failed RTM_NEWADDR: Operation not permitted"
PYTHON = os.path.realpath("/usr/bin/python3")
CALCULATOR = os.path.join(zips.EXAMPLES, "calculator")


def failing_bwrap(folder: pathlib.Path, message: str) -> dict[str, str]:
    script = folder / "bwrap"
    script.write_text(f'#!/bin/sh\n[ "$1" = --version ] && exec echo bubblewrap 0.9.0\necho "{message}" >&2\nexit 1\n')
    script.chmod(0o755)
    return {"PATH": f"{folder}:{os.environ['PATH']}"}


@pytest.fixture
def public() -> Iterator[pathlib.Path]:
    """A folder that the users of sandboxes can read."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        os.chmod(folder, 0o755)
        yield pathlib.Path(folder)


def say(*argv: str, **variables: str) -> tuple[int, str]:
    env = {**environment(), "TESTMESH_PYTHON": PYTHON, "TESTMESH_NODE": "127.0.0.1:1", **variables}
    env.pop("KUBERNETES_SERVICE_HOST", None)
    done = subprocess.run(argv, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=180, check=False)
    return done.returncode, done.stdout


@pytest.mark.parametrize("words", [("doctor",), ("dev", "--once")])
def test_the_message_of_ubuntu_gets_a_command_that_prints_the_profile(public: pathlib.Path,
                                                                      words: tuple[str, ...]) -> None:
    code, said = say(PROGRAM, *words, **failing_bwrap(public, UBUNTU))
    assert code != 0 and said.count(UBUNTU) == 1 and "AppArmor" in said and "docs/" not in said, said
    assert "on the host" in said and "sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0" in said
    found = re.search(r"^ +(.*) \| sudo tee /etc/apparmor.d/(\S+)\n +sudo apparmor_parser -r /etc/apparmor.d/\2$", said,
                      re.M)
    assert found, said
    code, profile = say(*shlex.split(found[1]))
    assert code == 0 and f"profile {found[2]} " in profile and "\n  userns,\n" in profile


@pytest.mark.parametrize(("message", "remedy"), [
    ("bwrap: No permissions to create new namespace", "--security-opt seccomp="),
    ("bwrap: Failed to make / slave: Permission denied", "--security-opt apparmor=unconfined"),
    ("bwrap: Unknown option --size", "bubblewrap 0.7")])
def test_other_messages_get_their_remedies(public: pathlib.Path, message: str, remedy: str) -> None:
    code, said = say(PROGRAM, "doctor", **failing_bwrap(public, message))
    assert code == 7 and message in said and remedy in said and "doctor --apparmor" not in said, said


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_in_a_container_is_told_to_be_another_user() -> None:
    """Docker takes this capability from root, and none of its security options gives it back."""
    code, said = say("setpriv", "--bounding-set=-sys_admin", PROGRAM, "doctor")
    assert code == 7 and "a user other than root" in said and "--security-opt seccomp=" in said, said


def test_a_bubblewrap_whose_children_have_no_capabilities(public: pathlib.Path) -> None:
    """Imitates the AppArmor profile bwrap-userns-restrict."""
    (public / "bwrap").write_text(f'#!/bin/bash\nexec {shutil.which("bwrap")} "${{@/#--cap-add/--cap-drop}}"\n')
    (public / "bwrap").chmod(0o755)
    code, said = say(PROGRAM, "doctor", PATH=f"{public}:{os.environ['PATH']}")
    assert code == 7 and "sysctl" not in said and "--security-opt" not in said, said
    for words in ("bwrap-userns-restrict", "untested", "sudo install -D /usr/bin/bwrap", "doctor --apparmor"):
        assert words in said, said


def test_doctor_creates_a_sandbox_and_leaves_nothing(tmp_path: pathlib.Path) -> None:
    assert re.search(r"^ok +sandbox ", say(PROGRAM, "doctor", TMPDIR=str(tmp_path))[1], re.M)
    assert not list(tmp_path.iterdir())


def test_run_names_the_cause_once(public: pathlib.Path, tmp_path: pathlib.Path) -> None:
    """In a network where the default port is free, and with a /var/lib of its own."""
    env = failing_bwrap(public, UBUNTU)
    try:
        with netns.Network(1) as network:
            code, said = say(*network.places[0].prefix, "unshare", "-m", "sh", "-c",
                             'unset TESTMESH_NODE; mount --bind "$0" /var/lib && exec "$@"', str(tmp_path), PROGRAM,
                             "run", CALCULATOR, **env)
    except netns.NoNamespaces as error:
        pytest.skip(str(error))
    assert code == 3 and said.count(UBUNTU) == 1 and "TESTMESH_ALLOW_UNSANDBOXED=1" in said, said
    assert said.endswith("the node did not start\n") and "warning" not in said, said
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("data", ["new", "new/below/", "old", "old/new", "new/../old"])
def test_a_node_that_cannot_start_removes_only_a_new_folder(public: pathlib.Path, tmp_path: pathlib.Path,
                                                            data: str) -> None:
    (tmp_path / "old").mkdir()
    (tmp_path / "old/kept").touch()
    code, said = say(PROGRAM, "node", "--listen", "127.0.0.1:0", "--data", f"{tmp_path}/{data}",
                     **failing_bwrap(public, UBUNTU))
    assert code == 1 and UBUNTU in said, said
    assert (tmp_path / "old/kept").exists() and not list(tmp_path.rglob("new"))


def test_the_variable_of_the_advice_starts_a_node(public: pathlib.Path) -> None:
    code, said = say(PROGRAM, "dev", "--once", "--no-samples", TESTMESH_ALLOW_UNSANDBOXED="1",
                     **failing_bwrap(public, UBUNTU))
    assert code == 0, said


def test_a_python_below_tmp_is_refused_or_skipped(public: pathlib.Path, tmp_path: pathlib.Path) -> None:
    (public / "bin").mkdir()
    python = shutil.copy(PYTHON, public / "bin/python3")
    reason = f"{python}: tests cannot use a Python below /tmp"
    code, said = say(PROGRAM, "node", "--listen", "127.0.0.1:0", "--data", str(tmp_path / "refused"), "--python",
                     str(python))
    assert code == 4 and reason in said, said
    with Node(tmp_path, env={"TESTMESH_PYTHON": None, "PATH": f"{public}/bin:/usr/bin", "HOME": str(tmp_path),
                             "PYENV_ROOT": None}) as node:
        assert reason in node.tail() and re.search(rf"^  python +[\d.]+ \({PYTHON}\)", node.tail(), re.M)


def test_a_relative_path_of_uv(tmp_path: pathlib.Path) -> None:
    uv = shutil.which("uv")
    if not uv:
        pytest.skip("uv is not installed")
    with Node(tmp_path, "--uv", os.path.relpath(uv, "/"), env={"PATH": "/usr/bin"}) as node:  # it starts in /
        assert re.search(r"^  installer +uv ", node.tail(), re.M)
        if FULL:  # the sandbox of the installer gets the file too
            assert node.wait_done(node.submit(zips.of_examples("calculator")))["projects"]["calculator"]["passed"] == 13
