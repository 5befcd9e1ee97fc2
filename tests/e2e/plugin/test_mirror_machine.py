"""In mirror mode, a module that needs something from the caller's machine runs there, whole and in order."""

from __future__ import annotations

import re
import socket
import struct
import subprocess
from pathlib import Path
from typing import Iterator

import pytest
import servers
from callers import Caller
from node import Node
from plugin_runs import counts, write

pytestmark = pytest.mark.ci

Done = subprocess.CompletedProcess[str]
# The second test passes only after the first, in the same process. The third is red wherever NEED succeeds.
ORDERED = """import os, pathlib, shutil, socket, subprocess, sys, pytest
SEEN = []
def test_first(): SEEN.append(1)
def test_needs():
    assert SEEN == [1]
    NEED
    SEEN.append(2)
def test_red(): assert SEEN == [1]
"""
CONNECT = "socket.create_connection(('127.0.0.1', PORT)).close()"
NEEDS = {
    "neighbour": ("assert len(list(pathlib.Path('../contracts').glob('*.json'))) == 1", "uses ../contracts/"),
    "way-back": ("open('../backend/pyproject.toml').close()", "uses ../backend/"),
    "variable": ("assert os.environ.get('COUNTRY', 'PT') == 'CH'", "--mesh-env COUNTRY"),
    "server": (CONNECT, "a connection failed"),
    "child": (f'assert subprocess.run([sys.executable, "-c", "import socket; {CONNECT}"]).returncode == 0',
              "a connection failed"),
    "program": ("assert os.system('true && stamp-tool') == 0", "the program stamp-tool is missing"),
    "which": ("assert shutil.which('stamp-tool')", "the program stamp-tool is missing"),
    "home": ("assert (pathlib.Path.home() / 'bin').exists()", "~/bin is missing"),
    "skip": ("shutil.which('stamp-tool') or pytest.skip()", "skipped itself on the mesh, where the program"),
    "no-server": ("socket.socket().connect_ex(('127.0.0.1', PORT)) and pytest.skip()",
                  "skipped itself on the mesh, where a connection failed"),
    "output": ("[os.write(1, b'x' * (1 << 20)) for _ in range(70)]", "--module-"),
    "limit": ("open(pathlib.Path.home() / 'large', 'wb').truncate(1 << 27)", "--module-file-size"),
}


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"))


@pytest.fixture
def port() -> Iterator[int]:
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server.getsockname()[1]


class Checkout:
    """Has the project in `folder`, and a machine with a variable and a program."""

    def __init__(self, caller: Caller, node: Node, base: Path, files: dict[str, str], folder: str = "backend") -> None:
        self.caller, self.option, self.project = caller, f"--mesh={node.address}", base / "top" / folder
        write(base, {"home/bin/stamp-tool": "#!/bin/sh\n", "top/contracts/order.json": "{}", "top/.gitignore": "*.xml"})
        write(self.project,
              {"pyproject.toml": "[tool.pytest.ini_options]\n", "test_ok.py": "def test_ok(): pass\n", **files})
        (base / "home/bin/stamp-tool").chmod(0o755)
        subprocess.run("git init -q && git add .", shell=True, cwd=base / "top", check=True)
        self.variables = {"HOME": f"{base}/home", "PATH": f"{base}/home/bin:/usr/bin:/bin", "COUNTRY": "CH"}

    def run(self, *words: str) -> Done:
        return self.caller.run(self.project, self.option, *words, **self.variables)

    def compare(self, *words: str) -> Done:
        plain = self.caller.run(self.project, "--junitxml=plain.xml", **self.variables)
        done = self.run("--junitxml=mesh.xml", *words)
        assert (done.returncode, counts(self.project / "mesh.xml")) == \
            (plain.returncode, counts(self.project / "plain.xml")), done.stdout + done.stderr
        return done


def with_need(name: str, port: int) -> dict[str, str]:
    return {"test_it.py": ORDERED.replace("NEED", NEEDS[name][0].replace("PORT", str(port)))}


@pytest.mark.parametrize("name", NEEDS)
def test_the_module_runs_here(node: Node, caller: Caller, tmp_path: Path, port: int, name: str) -> None:
    done = Checkout(caller, node, tmp_path, with_need(name, port)).compare()
    assert "1 failed, 3 passed" in done.stdout and "1 ran on 1 node, 3 here" in done.stdout, done.stdout
    assert re.search(f"ran here, because .*{re.escape(NEEDS[name][1])}.*: test_it.py\n", done.stdout), done.stdout


def test_a_sign_counts_from_the_import_on_and_in_fixtures(node: Node, caller: Caller, tmp_path: Path,
                                                          port: int) -> None:
    probe = f"socket.socket().connect_ex(('127.0.0.1', {port})) == 0"
    done = Checkout(caller, node, tmp_path, {
        "conftest.py": f"import socket, pytest\n@pytest.fixture(scope='session')\ndef is_up(): return {probe}\n",
        "test_a.py": f"import socket\nIS_UP = {probe}\ndef test_it(): assert IS_UP\n",
        "test_b.py": "def test_it(is_up): pass\n", "test_c.py": "def test_it(is_up): assert is_up\n",
        "test_d.py": "def test_red(): assert False\n"}).compare()
    assert "3 ran on 1 node, 2 here" in done.stdout and ": test_a.py, test_c.py\n" in done.stdout, done.stdout


OWN_SERVER = """import socket, pytest
def is_up(port):
    with socket.socket() as client:
        return client.connect_ex(('127.0.0.1', port)) == 0
@pytest.fixture(scope='SCOPE')
def server():
    with socket.socket() as listener:
        listener.bind(('127.0.0.1', 0))
        port = listener.getsockname()[1]
        assert not is_up(port) and not is_up(port)
        listener.listen()
        NEED
        assert is_up(port)
        yield
def test_first(server): pass
def test_skips(server): pytest.skip()
"""


def beside_own_server(scope: str, need: str = "") -> str:
    return OWN_SERVER.replace("SCOPE", scope).replace("NEED", need)


def test_waiting_for_the_suites_own_server_is_no_sign(node: Node, caller: Caller, tmp_path: Path, port: int) -> None:
    """The kernel counts a connection of compiled code, but Python does not report it."""
    address = struct.pack("=H", socket.AF_INET) + struct.pack("!H4B8x", port, 127, 0, 0, 1)
    compiled = f"import ctypes; c = ctypes.CDLL(None); c.connect(c.socket(2, 1, 0), {address!r}, 16)"
    checkout = Checkout(caller, node, tmp_path, {
        "test_a.py": beside_own_server("module"), "test_b.py": beside_own_server("function"),
        "test_c.py": beside_own_server("module", f"is_up({port})"), "test_d.py": beside_own_server("module", compiled),
        "test_e.py": beside_own_server("module", "is_up(port); " + compiled)})
    done = checkout.run()
    assert "6 passed, 5 skipped" in done.stdout and ": test_c.py, test_d.py, test_e.py\n" in done.stdout, done.stdout
    done = checkout.run("--mesh-no-local")
    assert "6 passed, 2 skipped, 3 errors" in done.stdout, done.stdout


@pytest.mark.soak
@pytest.mark.parametrize("files, words", [({"testmesh.ini": "[testmesh]\ndist = no\n"}, []), ({}, ["--mesh-dist=no"]),
                                          ({"pytest.ini": "[pytest]\nmesh_dist = no\n"}, [])])
def test_a_module_that_leaves_the_one_process_is_an_error(node: Node, caller: Caller, tmp_path: Path,
                                                          files: dict[str, str], words: list[str]) -> None:
    moves = "import os, pytest\ndef test_it(): os.environ['COUNTRY']\n"
    checkout = Checkout(caller, node, tmp_path, {
        **files, "test_moves.py": moves, "test_marked.py": moves + "pytestmark = pytest.mark.mesh_local\n",
        "test_skips.py": "import os, pytest\ndef test_it(): pytest.skip(os.environ['COUNTRY'])\n"})
    done = checkout.run(*words)
    assert done.returncode == 1 and "3 passed, 1 skipped" in done.stdout, done.stdout
    assert re.search("ERROR: the suite did not run in one process.*--mesh-include or --mesh-env.*mesh_local: "
                     "test_moves.py\n", done.stdout), done.stdout
    done = checkout.run(*words, "test_marked.py", "test_moves.py")
    assert done.returncode == 0 and "0 ran on the mesh, 2 here" in done.stdout, done.stdout


def test_otherwise_only_a_skip_runs_here(node: Node, caller: Caller, tmp_path: Path) -> None:
    tests = "import pytest\ndef test_red(tmp_path): assert (tmp_path / 'a').exists()\ndef test_skips(): pytest.skip()\n"
    done = Checkout(caller, node, tmp_path, {"test_it.py": tests}, "apps/shop").compare()
    assert "3 collected, 2 ran on 1 node, 1 here" in done.stdout and "not tried" not in done.stdout, done.stdout


def test_a_program_under_another_name_is_not_missing(node: Node, caller: Caller, tmp_path: Path) -> None:
    test = "import subprocess\ndef test_red(): assert subprocess.run(['title'], executable='true').returncode\n"
    done = Checkout(caller, node, tmp_path, {"test_it.py": test}).compare()
    assert "2 ran on 1 node, 0 here" in done.stdout, done.stdout


@pytest.mark.parametrize("folder, up, here", [("backend", "..", ", 0 here"), ("apps/shop", "../..", ", 1 here")])
def test_files_beside_the_project_can_be_included(node: Node, caller: Caller, tmp_path: Path, folder: str, up: str,
                                                  here: str) -> None:
    test = f"import glob\ndef test_red(): assert not glob.glob('{up}/contracts/*.json')\n"
    done = Checkout(caller, node, tmp_path, {"test_it.py": test}, folder).compare(f"--mesh-include={up}/contracts/*")
    assert f"ran on 1 node{here};" in done.stdout, done.stdout
    assert ("only one folder above" in done.stdout) == (up != ".."), done.stdout


@pytest.mark.parametrize("name, outcome, words", [
    ("variable", "3 passed, 1 error", "reads the variable COUNTRY"),
    ("skip", "3 passed, 1 error", "stamp-tool is missing"),
    ("server", "1 failed, 3 passed", "Before this failure, a connection failed")])
def test_without_local_runs(node: Node, caller: Caller, tmp_path: Path, port: int, name: str, outcome: str,
                            words: str) -> None:
    done = Checkout(caller, node, tmp_path, with_need(name, port)).run("--mesh-no-local")
    assert done.returncode == 1 and outcome in done.stdout and words in done.stdout, done.stdout


def test_a_local_skip_for_another_reason_is_noted(node: Node, caller: Caller, tmp_path: Path) -> None:
    tests = ("import pytest, socket\nSEEN = []\n"
             "def test_first(): SEEN.append(socket.socket().connect_ex(('127.0.0.1', 0)))\n"
             "def test_other(): pytest.skip('late' if SEEN else 'early')\n"
             "def test_same(tmp_path): pytest.skip(f'no {__file__} in {tmp_path}')\n"
             "def test_home(tmp_path): pytest.skip(f'nothing in {tmp_path.home()}')\n"
             "def test_folder(): pytest.skip('nothing in ' + ('/tmp/pytest-0/a' if SEEN else '/var/a'))\n"
             "def test_bare(): pytest.skip()\n")
    done = Checkout(caller, node, tmp_path, {"test_it.py": tests}).compare()
    assert re.search(r"mesh: the.* another reason, .* mesh_local: test_it.py::test_other\n", done.stdout), done.stdout


@pytest.mark.parametrize("files, fixture", [
    ({"testmesh.ini": "[testmesh]\nmigrate = touch db\nmigrate_outputs = db\n"}, "open('db').close()"),
    pytest.param({"compose.yaml": 'services:\n  db:\n    image: postgres:16\n    ports: ["23433:5432"]\n'},
                 "socket.create_connection(('localhost', 23433)).close()",
                 marks=pytest.mark.skipif(bool(servers.missing()), reason=servers.missing()))],
    ids=["migrate", "service"])
def test_a_skip_stands_beside_a_database(node: Node, caller: Caller, tmp_path: Path, files: dict[str, str],
                                         fixture: str) -> None:
    tests = (f"import pytest, socket\n@pytest.fixture(scope='session')\ndef db(): {fixture}\n"
             "@pytest.mark.parametrize('why', 'aab')\ndef test_it(db, why): pytest.skip('no ' + why)\n")
    done = Checkout(caller, node, tmp_path, {**files, "test_it.py": tests}).run()
    assert done.returncode == 0 and ", 0 here" in done.stdout, done.stdout
    assert "     2 no a\n     1 no b\n" in done.stdout


def test_a_failed_connection_takes_no_module_from_its_database(node: Node, caller: Caller, tmp_path: Path) -> None:
    tests = ("import pytest, socket\ndef probe(): return socket.socket().connect_ex(('127.0.0.1', 0))\n"
             "@pytest.fixture(scope='session')\ndef db(): probe(); open('db').close()\n"
             "def test_import(db): pytest.importorskip('absent')\ndef test_query(db): pass\n"
             "def test_cache(): probe() and pytest.skip('no cache')\n")
    ini = "[testmesh]\nmigrate = touch db\nmigrate_outputs = db\n"
    done = Checkout(caller, node, tmp_path, {"testmesh.ini": ini, "test_it.py": tests}).run()
    assert done.returncode == 0 and "2 passed, 2 skipped" in done.stdout and ", 1 here" in done.stdout, done.stdout


def test_the_metadata_of_editable_installations_is_sent(node: Node, caller: Caller, tmp_path: Path) -> None:
    """Only the first folder is on the import path, and setuptools writes all these files."""
    test = """import glob, os
def test_it():
    assert len([name for _, _, names in os.walk(".") for name in names if name == "not-zip-safe"]) == 2
    assert [open(path).read() for path in glob.glob("**/requires.txt", recursive=True)] == ["x @ https://host/x"] * 2
"""
    checkout = Checkout(caller, node, tmp_path, {".gitignore": "*.egg-info", "test_it.py": test, "lib/src/b.py": ""})
    files = {"PKG-INFO": "", "dependency_links.txt": "", "not-zip-safe": "", "requires.txt": "x @ https://me:pw@host/x"}
    for folder in ("a.egg-info", "lib/src/b.egg-info"):
        write(checkout.project / folder, files)
    done = checkout.run()
    assert done.returncode == 0 and ", 0 here" in done.stdout, done.stdout


def test_other_files_beside_that_metadata_are_withheld(node: Node, caller: Caller, tmp_path: Path) -> None:
    test = "def test_it(): open('a.egg-info/tokens.txt').close()\n"
    checkout = Checkout(caller, node, tmp_path, {".gitignore": "*.egg-info", "test_it.py": test})
    write(checkout.project / "a.egg-info", {"PKG-INFO": "", "tokens.txt": ""})
    assert "tokens.txt, which is not sent" in checkout.run().stdout


def test_an_ignored_folder_without_files_exists_on_the_mesh(node: Node, caller: Caller, tmp_path: Path) -> None:
    test = "import os\ndef test_it(): assert os.listdir('media') == ['a'] and not os.path.exists('media/a/b')\n"
    checkout = Checkout(caller, node, tmp_path, {".gitignore": "media/", "test_it.py": test})
    (checkout.project / "media/a").mkdir(parents=True)
    assert ", 0 here" in checkout.compare().stdout
    (checkout.project / "media/a/b").touch()
    assert ", 1 here" in checkout.compare().stdout


def test_a_failure_that_recurs_here_is_not_retracted(node: Node, caller: Caller, tmp_path: Path) -> None:
    tests = "import os, time\ndef test_red(): assert False\ndef test_moves(): time.sleep(2); os.environ['COUNTRY']\n"
    assert "does not count" not in Checkout(caller, node, tmp_path, {"test_it.py": tests}).compare().stdout


@pytest.mark.parametrize("need", ["os.getenv('COUNTRY')", CONNECT], ids=["variable", "server"])
def test_a_failure_names_an_import_that_was_cut_short(node: Node, caller: Caller, tmp_path: Path, port: int,
                                                      need: str) -> None:
    done = Checkout(caller, node, tmp_path, {
        "test_csv.py": f"import os, socket\nPORT = {port}\n{need}\nos.csv = 1\ndef test_it(): pass\n",
        "test_optional.py": "import pytest\npytest.importorskip('absent')\n",
        "test_menu.py": "import os\ndef test_it(): os.csv\n"}).run()
    assert re.findall(r"the import of (\S+) was cut short", done.stdout) == ["test_csv.py"], done.stdout


@pytest.mark.soak
@pytest.mark.parametrize("method", ["mirror.packages.Packages.__init__", "mirror.tests.Tests.describe",
                                    "evaluation.Evaluation.submit", "evaluation.Evaluation.follow",
                                    "evaluation.Evaluation.fetch", "remote.Remote.finish"])
def test_ctrl_c_is_an_interruption_at_any_step(node: Node, caller: Caller, tmp_path: Path, method: str) -> None:
    presser = f"import testmesh.plugin.run\ndef press(*_): raise KeyboardInterrupt\ntestmesh.plugin.{method} = press\n"
    done = Checkout(caller, node, tmp_path, {"conftest.py": presser}).run()
    assert (done.returncode, done.stderr) == (2, "") and "INTERNALERROR" not in done.stdout, done.stdout
