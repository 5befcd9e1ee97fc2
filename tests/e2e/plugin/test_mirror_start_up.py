"""If pytest's start-up uses a variable or a file that is not sent, no test runs, and the error names the ways out."""

from __future__ import annotations

import re
import shlex
import subprocess
from pathlib import Path

import pytest
from callers import Caller
from node import Node
from plugin_runs import write

pytestmark = pytest.mark.ci

SECRET = "planted-7c41e09b52"
# The test is red where the start-up finds what it looks for, and so with plain pytest.
RED = {"test_a.py": "from conftest import FOUND\ndef test_it(): assert not FOUND\n"}
IMPORTS = "import glob, os, subprocess\n"
MODEL = """import types, pydantic_settings
class Settings(pydantic_settings.BaseSettings):
    model_config = {"env_prefix": "app_"}
    model_fields = {"url": types.SimpleNamespace(validation_alias=None)}
FOUND = 'APP_URL' in dict(os.environ)
"""
# The text of conftest.py, and the options that send what it uses.
USES = {
    "variable": ("FOUND = os.environ.get('DATABASE_URL')", "--mesh-env=DATABASE_URL"),
    "several": ("FOUND = all([os.path.exists('.env'), os.getenv('URL'), os.getenv('DATABASE_URL')])",
                "--mesh-env=DATABASE_URL --mesh-env=URL --mesh-include=.env"),
    "odd name": ("FOUND = os.path.exists('my data[1].db')", "'--mesh-include=my data[[]1].db'"),
    "folder": ("FOUND = glob.glob('vectors/*')", "--mesh-include=vectors/"),
    "folder of secrets": ("FOUND = os.path.exists('keys/a.pem')", "--mesh-include=keys/a.pem"),
    "model": (MODEL, "--mesh-env=APP_URL"),
}
VARIABLES = dict.fromkeys(("DATABASE_URL", "URL", "APP_URL"), SECRET)


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"))


def check_out(folder: Path, conftest: str, files: dict[str, str] = RED) -> Path:
    write(folder, {"pytest.ini": "[pytest]\n", ".gitignore": ".env\n*.db\nvectors/\nkeys/\nscratch/\n",
                   "pydantic_settings.py": "class BaseSettings: pass\n", "conftest.py": IMPORTS + conftest,
                   **dict.fromkeys((".env", "my data[1].db", "vectors/a", "keys/a.pem"), SECRET), **files})
    subprocess.run("git init -q && git add .", shell=True, cwd=folder, check=True)
    return folder


def ways_out(done: subprocess.CompletedProcess[str]) -> list[str]:
    """The indented blocks of the error: the options and the settings that send, and then those that declare."""
    assert done.returncode == 4 and "no tests ran" in done.stdout, done.stdout + done.stderr
    assert SECRET not in done.stdout + done.stderr
    return [block.replace("    ", "").strip() for block in re.findall(r"(?:^    .*\n)+", done.stderr, re.M)]


@pytest.mark.soak
@pytest.mark.parametrize("name", USES)
def test_the_options_can_be_pasted(node: Node, caller: Caller, tmp_path: Path, name: str) -> None:
    folder, mesh = check_out(tmp_path, USES[name][0]), f"--mesh={node.address}"
    send, _, declare, _ = ways_out(caller.run(folder, mesh, **VARIABLES))
    assert send == USES[name][1]
    for options, code in ((send, 1), (declare, 0)):
        done = caller.run(folder, mesh, *shlex.split(options), **VARIABLES)
        assert done.returncode == code and "1 ran on 1 node, 0 here" in done.stdout, done.stdout + done.stderr


@pytest.mark.soak
@pytest.mark.parametrize("file, head", [("pytest.ini", "[pytest]"), ("pyproject.toml", "[tool.pytest.ini_options]")])
def test_the_settings_can_be_pasted(node: Node, caller: Caller, tmp_path: Path, file: str, head: str) -> None:
    folder = check_out(tmp_path, "FOUND = all([os.path.exists('my data[1].db'), os.getenv('URL')])")
    (folder / "pytest.ini").unlink()
    _, send, _, declare = ways_out(caller.run(write(folder, {file: head}), f"--mesh={node.address}", **VARIABLES))
    for settings, code in ((send, 1), (declare, 0)):
        done = caller.run(write(folder, {file: f"{head}\n{settings}\n"}), f"--mesh={node.address}", **VARIABLES)
        assert done.returncode == code and "1 ran on 1 node, 0 here" in done.stdout, done.stdout + done.stderr


@pytest.mark.parametrize("dist", ["no", "loadfile", "load"])
def test_no_test_runs_on_either_side(node: Node, caller: Caller, tmp_path: Path, dist: str) -> None:
    test = f"def test_it(): open({str(tmp_path / 'ran')!r}, 'w')\n"  # it would fail on the mesh
    folder = check_out(tmp_path / "project", "", {
        "test_a.py": test, "test_b.py": "import pytest\n@pytest.mark.mesh_local\n" + test, "unit/test_c.py": test,
        "unit/conftest.py": "import os\ndef pytest_collection_modifyitems(): os.getenv('URL')\n"})
    done = caller.run(folder, f"--mesh={node.address}", f"--mesh-dist={dist}", **VARIABLES)
    assert ways_out(done)[0] == "--mesh-env=URL" and not (tmp_path / "ran").exists()
    evaluation = node.get("/evaluation?limit=1").json()["items"][0]["id"]
    assert node.get(f"/evaluation/{evaluation}/tests").json()["items"] == []


@pytest.mark.parametrize("use, send, name", [("os.environ['URL']", "--mesh-env", "URL"),
                                             ("open('.env')", "--mesh-include", ".env")])
def test_a_start_up_that_crashes_names_the_option(node: Node, caller: Caller, tmp_path: Path, use: str, send: str,
                                                  name: str) -> None:
    done = caller.run(check_out(tmp_path, "FOUND = not " + use), f"--mesh={node.address}", **VARIABLES)
    assert done.returncode == 4 and f"{send}={name} sends it" in done.stdout, done.stdout + done.stderr
    assert SECRET not in done.stdout + done.stderr


def test_a_conftest_that_is_not_sent_matters_only_above_sent_files(node: Node, caller: Caller, tmp_path: Path) -> None:
    folder = check_out(tmp_path, "FOUND = False", {
        **RED, ".gitignore": "*settings/conftest.py\nscratch/\n", "settings/test_b.py": "def test_it(): pass\n",
        "test_a.py": "def test_it(): pass\n", "settings/conftest.py": "def pytest_runtest_call(): assert False\n",
        "scratch/secrets/conftest.py": "", "scratch/secrets/test_c.py": "def test_it(): pass\n"})
    assert ways_out(caller.run(folder, f"--mesh={node.address}"))[0] == "--mesh-include=settings/conftest.py"
    done = caller.run(folder, f"--mesh={node.address}", "--mesh-include=settings/conftest.py")
    assert done.returncode == 1 and "1 failed, 2 passed" in done.stdout, done.stdout + done.stderr


def test_harmless_uses_are_no_error(node: Node, caller: Caller, tmp_path: Path) -> None:
    """The node lacks this shell and terminal, git's history cannot be sent, and the last hook follows the tests."""
    folder = check_out(tmp_path, """import getpass, shutil, tempfile, urllib.request
getpass.getuser(), shutil.get_terminal_size(), tempfile.gettempdir(), urllib.request.getproxies(), os.environ.copy()
[os.getenv(name) for name in ('HOME', 'PATH', 'USER', 'SHELL', 'TERM', 'LANG', 'CI', 'FORCE_COLOR', 'NOT_SET_HERE')]
subprocess.run(['sh', '-c', 'git status'])
FOUND = False
def pytest_runtest_logfinish(): os.getenv('URL')
""")
    done = caller.run(folder, f"--mesh={node.address}", "--mesh-mode=mirror", SHELL="/opt/fish", TERM="xterm-unheard",
                      PWD=str(folder), TEMP="/tmp", GITHUB_ACTIONS="true", CI="true", FORCE_COLOR="1", **VARIABLES)
    assert done.returncode == 0 and "1 ran on 1 node, 0 here" in done.stdout, done.stdout + done.stderr
    assert "mesh: the suite reads the variable URL, which is not sent" in done.stdout
