"""The interpreters that a node is given or finds: each alone, and the choice between them."""

import glob
import os
import re
import shutil
import subprocess

import pytest
import zips
from node import PROGRAM, Node, environment
from pythons import find_python

pytestmark = pytest.mark.ci

SYSTEM = "/usr/bin/python3"
OTHER = shutil.which("python3")


def facts_of(python):
    """(version, executable) of what a command called `python` really starts."""
    said = subprocess.run([python, "-c", "import sys; print('%d.%d.%d' % sys.version_info[:3]);"
                           "print(sys.executable)"], capture_output=True, text=True, check=True)
    return tuple(said.stdout.split("\n")[:2])


def both():
    """The system's, and a version manager's, which is another one first on PATH."""
    if not os.path.exists(SYSTEM) or not OTHER:
        pytest.skip("there is no second Python here")
    system, managed = facts_of(SYSTEM), facts_of(OTHER)
    if system[0] == managed[0]:
        pytest.skip("both Pythons have one version")
    return system[0], managed[0], managed[1]


def saying(name, version, requires=None):
    """A project that passes on exactly one version of Python."""
    files = zips.project(name, test_version=(
        "import subprocess\nimport sys\n\n\n"
        "def test_version():\n"
        f"    assert '%d.%d.%d' % sys.version_info[:3] == '{version}'\n\n\n"
        "def test_children_have_it_too():\n"
        "    code = 'import sys; print(sys.version_info[:3] == %r)' % (tuple(sys.version_info[:3]),)\n"
        "    assert subprocess.check_output([sys.executable, '-c', code]) == b'True\\n'\n\n\n"
        "def test_compiled_modules():\n"
        "    import ctypes, sqlite3, ssl, zlib\n"))
    if requires:
        files[f"{name}/pyproject.toml"] = (f'[project]\nname = "{name}"\nversion = "1"\n'
                                           f'requires-python = "{requires}"\n')
    return files


def check_passed(document, *names):
    for name in names:
        row = document["module_results"][name]["tests/test_version.py"]
        assert (row["outcome"], row["passed"]) == ("passed", 3), (name, row)


@pytest.mark.parametrize("which", ["system", "managed"])
def test_one_python(tmp_path, which):
    system, managed, path = both()
    version, python = (system, SYSTEM) if which == "system" else (managed, path)
    with Node(tmp_path, "--python", python, is_warm=True) as node:
        assert version in node.tail()
        check_passed(node.wait_done(node.submit(zips.of_files(saying("any", version)))), "any")


def test_the_command_of_a_version_manager(tmp_path):
    """It may be a shell script: what it starts is what counts."""
    _, managed, path = both()
    command = tmp_path / "python3"
    command.write_text(f'#!/bin/sh\nexec {path} "$@"\n')
    command.chmod(0o755)
    with Node(tmp_path, "--python", str(command)) as node:
        check_passed(node.wait_done(node.submit(zips.of_files(saying("any", managed)))), "any")


def test_requires_python_chooses(tmp_path):
    """The first that satisfies it; if it is above all, the newest."""
    system, managed, path = both()
    newest = max(system, managed, key=lambda version: int(version.split(".")[1]))
    with Node(tmp_path, "--python", SYSTEM, "--python", path, is_warm=True) as node:
        files = {**saying("old", system, f"=={system}"), **saying("new", managed, f"=={managed}"),
                 **saying("any", system), **saying("none", newest, ">=3.99")}
        document = node.wait_done(node.submit(zips.of_files(files)))
        check_passed(document, "old", "new", "any", "none")
        notes = {name: "\n".join(row["notes"]) for name, row in document["projects"].items()}
        assert "asks for Python >=3.99" in notes["none"] and newest in notes["none"]
        assert not any("asks for Python" in notes[name] for name in ("old", "new", "any"))


@pytest.mark.soak
def test_the_python_that_a_project_names_is_a_wish(tmp_path):
    """Where its packages can be had for the node's first one only, that is used."""
    _, first, path = both()
    older = find_python(9)
    if not older or int(first.split(".")[1]) < 11:
        pytest.skip("there is no Python 3.9 beside a newer one here")
    older_version = facts_of(older)[0]
    named = f"python-{older_version}\n"
    files = {**saying("lucky", older_version), **saying("unlucky", first), "lucky/runtime.txt": named,
             "unlucky/runtime.txt": named, "unlucky/requirements.txt": "networkx==3.5\n"}  # for 3.11 and newer
    with Node(tmp_path, "--python", path, "--python", older) as node:
        document = node.wait_done(node.submit(zips.of_files(files)))
        check_passed(document, "lucky", "unlucky")
        assert document["projects"]["lucky"]["notes"] == []
        (note,) = document["projects"]["unlucky"]["notes"]
        assert note.startswith(f"Python {first} is used: ") and older_version in note


@pytest.mark.parametrize("python", ["/nonexistent/python3", "/bin/true"])
def test_a_python_that_is_none(tmp_path, python):
    """The system's is taken in its place, and the banner says so."""
    if not os.path.exists(SYSTEM):
        pytest.skip("there is no system Python here")
    with Node(tmp_path, "--python", python) as node:
        (note,) = [line for line in node.tail().splitlines() if line.startswith("  note ")]
        assert python in note and SYSTEM in note, note


def other_prefixes():
    """{version: prefix} of pyenv's Pythons with a minor version other than the system's, the newest first."""
    system, manager = both()[0], os.path.expanduser("~/.pyenv/versions")
    names = [name for name in glob.glob("*", root_dir=manager) if re.fullmatch(r"3\.([89]|\d\d)\.\d+", name)]
    minors = {int(name.split(".")[1]): name for name in names if name.split(".")[1] != system.split(".")[1]}
    if len(minors) < 4:
        pytest.skip("pyenv has too few versions here")
    return {minors[minor]: os.path.join(manager, minors[minor]) for minor in sorted(minors, reverse=True)}


@pytest.mark.soak
def test_a_node_finds_the_installed_pythons(tmp_path):
    """On PATH, of uv and of pyenv; not one that is broken, nor one that would show a private file to tests."""
    system = both()[0]
    (on_path, first), (of_uv, second), (of_pyenv, third), (private, fourth) = list(other_prefixes().items())[:4]
    command, uv, pyenv = tmp_path / "bin", tmp_path / ".local/share/uv/python", tmp_path / ".pyenv/versions"
    copy, broken = pyenv / private, pyenv / (of_pyenv.rpartition(".")[0] + ".99")
    for folder in (command, uv, copy / "bin", broken / "bin"):
        folder.mkdir(parents=True)
    (command / ("python" + on_path.rpartition(".")[0])).symlink_to(f"{first}/bin/python3")
    (uv / f"cpython-{of_uv}-linux-x86_64-gnu").symlink_to(second)
    (pyenv / of_pyenv).symlink_to(third)
    shutil.copy("/bin/false", broken / "bin/python3")
    shutil.copy(f"{fourth}/bin/python3", copy / "bin")
    (copy / "lib").symlink_to(f"{fourth}/lib")
    key = copy / "key"
    key.write_text("0123456789abcdef" * 4 + "\n")
    key.chmod(0o600)
    (command / "python3").symlink_to(SYSTEM)
    env = {"HOME": str(tmp_path), "PATH": f"{command}:/usr/bin", "TESTMESH_PYTHON": None, "PYENV_ROOT": None,
           "XDG_DATA_HOME": None, "UV_PYTHON_INSTALL_DIR": None}
    found = [system, on_path, of_uv, of_pyenv]
    reasons = [f"tests would see all of {copy}, which contains the key file {key}",
               f"{broken}/bin/python3 cannot be run"]

    def versions_of(node):
        return re.findall(r"([\d.]+) \(", re.search(r"^  python .*", node.tail(), re.M)[0])

    with Node(tmp_path / "finds", "--key-file", str(key), env=env) as node:
        assert versions_of(node) == found
        assert all(reason in node.tail() for reason in reasons), node.tail()
        check_passed(node.wait_done(node.submit(zips.of_files(saying("uv", of_uv, f"=={of_uv}")))), "uv")
    (command / "bwrap").symlink_to("/bin/false")  # a sandbox cannot use a Python in a temporary folder
    with Node(tmp_path / "told", "--key-file", str(key), "--python", str(copy / "bin/python3"), "--allow-unsandboxed",
              env=env) as node:
        assert versions_of(node) == [private] and reasons[0] in node.tail()
        doctor = subprocess.run([PROGRAM, "doctor", "--key-file", key, "--node", f"http://{node.address}"], text=True,
                                env={name: value for name, value in {**environment(), **env}.items() if value},
                                capture_output=True, check=False)
    assert all(text in doctor.stdout for text in [", ".join(found), *reasons]), doctor.stdout
