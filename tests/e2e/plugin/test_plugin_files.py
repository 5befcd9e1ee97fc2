"""In both modes and after each fallback, the mesh gets exactly the files that may leave the caller's machine."""

from __future__ import annotations

import contextlib
import http.server
import json
import os
import subprocess
import sys
import threading
from pathlib import Path
from typing import Any, Callable, Iterator, NamedTuple

import pytest
from callers import Caller
from plugin_runs import write
from tap import Tap

pytestmark = pytest.mark.ci

SECRET = "planted-90c1d47e2b"
FINE = {"pytest.ini": "[pytest]\n", "test_a.py": "def test_fine():\n    pass\n"}
STORES = (".env", ".pypirc", "cloud.tfstate", "id_rsa", "settings_local.py", "site.key")
LISTED = {"requirements.txt": "-e ../lib\nsix\n"}
ACCENT = "data/e\u0301vora.txt"


class Cause(NamedTuple):
    """Of detect mode."""

    reason: str
    files: dict[str, str] = {}
    words: tuple[str, ...] = ()
    variables: dict[str, str] = {}


CAUSES = {
    "option": Cause("--noconftest is given", words=("--noconftest", "--of-conftest")),
    "runner": Cause("this CI runner has only pytest", LISTED, variables={"CI": "true"}),
    "filter": Cause("the warning filter", words=("-Wignore::absent.Old",)),
    "plugin": Cause("required plugins are missing", {"pytest.ini": "[pytest]\nrequired_plugins = absent\n"}),
    "unknown option": Cause("the option --verbsoe is unknown", LISTED, ("--verbsoe",)),
    "coverage and xdist": Cause("--cov needs pytest-cov, which is not loaded here", words=("--cov=.", "-n2")),
    "xdist": Cause("-n needs pytest-xdist, which is not loaded here", words=("-n", "2")),
    "setting": Cause("a marker or setting is unknown", {**LISTED, "pytest.ini": "[pytest]\nabsent = 1\n"},
                     ("--strict-config",)),
    "module": Cause("six cannot be imported", {**LISTED, "test_b.py": "import six\n"}),
    "build": Cause("made cannot be imported here, where", {"setup.py": "", "test_b.py": "import made\n"}),
    "variable": Cause("KEY is not set", {".env.example": "KEY=1\n", "conftest.py": "import os\nos.environ['KEY']\n"},
                      ("--of-conftest",)),
    "package": Cause("the tests need speedup", {"test_b.py": "import speedup\n"}),
}


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("venv"))


def track(folder: Path) -> Path:
    subprocess.run("git init -q && git add .", shell=True, cwd=folder, check=True)
    return folder


def lines_of(done: subprocess.CompletedProcess[str]) -> list[str]:
    return [line[len("mesh: "):] for line in done.stdout.splitlines() if line.startswith("mesh: ")]


@contextlib.contextmanager
def mock_node(respond: Callable[[bytes], tuple[int, Any]]) -> Iterator[Tap]:
    """`respond` gets the body of each upload. All other requests get an empty listing."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def reply(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, value = respond(body) if body else (200, {"files": [], "items": []})
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(value).encode())

        do_GET = do_POST = do_DELETE = reply

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server, Tap(f":{server.server_port}") as tap:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield tap
        finally:
            server.shutdown()


@pytest.mark.parametrize(("name", "has_git"), [
    pytest.param(name, has_git, marks=pytest.mark.soak if has_git == number % 2 else ())
    for number, name in enumerate(CAUSES) for has_git in (True, False)])
def test_no_fallback_sends_a_planted_secret(caller, tmp_path, name, has_git):
    cause = CAUSES[name]
    if name == "package":
        caller = Caller(tmp_path / "venv")
        caller.add_editable("speedup", tmp_path / "speedup", {"speedup.py": "", "_speedup_editable_loader.py": ""})
    project = write(tmp_path / "project", {**FINE, "requirements.txt": "-e ../lib\n", **cause.files})
    for folder in (project, write(tmp_path / "lib", {"shelf.py": ""})):
        write(folder, {".gitignore": "*.sql\n"})
        write(track(folder) if has_git else folder, dict.fromkeys((*STORES, "dump.sql"), f"KEY = '{SECRET}'\n"))
    (project / "shared").symlink_to("../lib/dump.sql")

    with mock_node(lambda body: (422, {"code": "unprocessable", "title": "enough"})) as tap:
        done = caller.run(project, "-q", f"--mesh={tap.address}", *cause.words, **cause.variables)
    assert f"detect mode, because {cause.reason}" in done.stdout, done.stdout + done.stderr
    assert {"test_a.py", ".testmesh-outside/_/lib/shelf.py"} <= dict(tap.files()).keys()
    assert [name for name, content in tap.files() if SECRET.encode() in content] == []
    assert not any(SECRET.encode() in request for request in tap.requests)
    withheld = ", ".join(sorted(("shared", *STORES, *("../lib/" + name for name in STORES))))
    assert f"are not sent: {withheld}; --mesh-include" in done.stdout


def test_a_mistyped_option_sends_nothing(caller, tmp_path):
    with mock_node(lambda body: (500, {})) as tap:
        done = caller.run(write(tmp_path, FINE), f"--mesh={tap.address}", "--cov=.", "--verbsoe")
    assert done.returncode == 4 and "unrecognized arguments: --verbsoe;" in done.stderr and not tap.files(), done


@pytest.mark.parametrize(("option", "advice"), [
    ("--test-timeout=2s", "install pytest-timeout"), ("--timeout=2", "install pytest-timeout"),
    ("--include=.env", "write --mesh-include")])
def test_an_option_of_the_client_gets_its_counterpart(caller, tmp_path, option, advice):
    with mock_node(lambda body: (500, {})) as tap:
        done = caller.run(write(tmp_path, FINE), f"--mesh={tap.address}", option)
    assert done.returncode == 4 and advice in done.stderr and "detect" not in done.stderr, done


def test_a_tree_that_differs_twice_is_a_fault_of_the_mesh(caller, tmp_path):
    with mock_node(lambda body: (202, {"id": "1", "tree": "0" * 64})) as tap:
        done = caller.run(write(tmp_path, FINE), f"--mesh={tap.address}", "--mesh-mode=detect")
    assert done.returncode == 3 and "that were sent: pytest.ini, test_a.py" in done.stdout, done
    assert [request.split()[0] for request in tap.requests[1:5]] == [b"POST", b"DELETE"] * 2


def test_the_mesh_follows_each_edit_and_says_little(node, caller, tmp_path):
    data = {ACCENT: "", "data/rate": "19", "data/node_modules/pad/a.js": "", "data/.DS_Store": "", "data/a.b": "",
            "data/a/b": ""}
    test = ("import pathlib\n\ndef test_data():\n"
            "    files = filter(pathlib.Path.is_file, pathlib.Path('data').rglob('*'))"
            f"\n    assert sorted(map(str, files)) == {sorted(data)}\n\n"
            "def test_rate():\n    assert open('data/rate').read() == '19'\n")
    project = track(write(tmp_path, {**FINE, **data, "test_a.py": test, "requirements.txt": "six\n"}))
    write(project, {".env": SECRET, "new.txt": ""})
    os.utime(project / "data/rate", (0, 0))

    def run(totals: str, uploads: int = 1) -> list[str]:
        with Tap(node.address) as tap:
            done = caller.run(project, "-q", f"--mesh={tap.address}")
        assert f"\n{totals} in " in done.stdout and "2 ran on 1 node" in done.stdout, done.stdout + done.stderr
        assert sum(request.startswith(b"POST") for request in tap.requests) == uploads
        assert "you are root here" not in done.stdout
        return lines_of(done)

    sent, withheld, proof = run("2 passed")
    assert sent == "these untracked files are sent: new.txt" and ": .env; --mesh-include" in withheld
    assert run("2 passed") == [proof]

    (project / ACCENT).unlink()
    os.utime(write(project, {"data/rate": "21"}) / "data/rate", (0, 0))
    assert withheld in run("2 failed")

    note = project / ".pytest_cache/v/testmesh/sent"  # now it claims that the mesh has the deleted file
    memory = json.loads(note.read_text())
    rows = json.loads(memory["rows"])
    note.write_text(json.dumps({**memory, "rows": json.dumps({**rows, ACCENT: rows["new.txt"]})}))
    write(project, data)
    run("2 passed", uploads=2)


def test_messages_for_names_output_breakpoints_and_secret_options(node, caller, tmp_path):
    write(tmp_path, {
        **FINE, "data/caf\udce9": "", "data/a\\b": "",
        "conftest.py": "def pytest_addoption(parser):\n    parser.addoption('--api-token')\n",
        "test_a.py": "import os\n\ndef test_names():\n    assert len(os.listdir('data')) == 2\n\n"
                     "def test_file():\n    assert os.path.exists(b'data/caf\\xe9')\n",
        "test_b.py": "def test_token(pytestconfig):\n    token = pytestconfig.option.api_token\n"
                     "    print('token', token, len(token))\n\ndef test_stop():\n    breakpoint()\n"})
    done = caller.run(tmp_path, f"--mesh={node.address}", "-s", PYTEST_ADDOPTS=f"--api-token={SECRET}")
    ending = "1 failed, 3 passed" if sys.version_info < (3, 14) else "Exit: Quitting debugger"  # as in plain pytest
    for text in (ending, r"drive letter: 'data/caf\xe9', data/a\b", "arrives with the report",
                 f"token *** {len(SECRET)}", "to run the tests here, add --pdb"):
        assert text in done.stdout, done.stdout + done.stderr
    id = json.loads((tmp_path / ".pytest_cache/v/testmesh/sent").read_text())["evaluation"]
    stored = node.wait_until(lambda: list(Path(node.data).glob(f"evals/*/{id}.*.json")), "the document's file")
    assert SECRET not in stored[0].read_text() + done.stdout


@pytest.mark.parametrize("mode", ["mirror", "detect"])
def test_a_password_on_the_command_line_is_masked(node, caller, tmp_path, mode):
    write(tmp_path, {
        "conftest.py": "def pytest_addoption(parser):\n    parser.addoption('--db-password')\n",
        "test_a.py": "def test_it(pytestconfig):\n    word = pytestconfig.option.db_password\n"
                     "    raise ValueError(word, len(word))\n"})
    done = caller.run(tmp_path, f"--mesh={node.address}", f"--mesh-mode={mode}", "test_a.py", "--db-password", SECRET)
    assert f"ValueError: ('***', {len(SECRET)})" in done.stdout, done.stdout + done.stderr
    id = json.loads((tmp_path / ".pytest_cache/v/testmesh/sent").read_text())["evaluation"]
    stored = node.wait_until(lambda: list(Path(node.data).glob(f"evals/*/{id}.*.json")), "the document's file")
    assert SECRET not in stored[0].read_text() + done.stdout


@pytest.mark.parametrize("mode", ["mirror", "detect"])
def test_a_child_process_inherits_no_secret_of_the_command_line(node, caller, tmp_path, mode):
    write(tmp_path, {
        "conftest.py": "def pytest_addoption(parser):\n    parser.addoption('--api-key')\n",
        "test_a.py": "import subprocess, sys\n\ndef test_it(pytestconfig, tmp_path):\n"
                     f"    assert len(pytestconfig.option.api_key) == {len(SECRET)}\n"
                     "    (tmp_path / 'test_b.py').write_text('def test(): pass')\n"
                     "    subprocess.run([sys.executable, '-m', 'pytest'], cwd=tmp_path, check=True)\n"})
    done = caller.run(tmp_path, f"--mesh={node.address}", f"--mesh-mode={mode}", f"--api-key={SECRET}")
    assert done.returncode == 0 and "1 passed" in done.stdout, done.stdout + done.stderr


def test_projects_are_counted_by_their_folders(node, caller, tmp_path):
    before = node.get_json("/stats")["all"]["projects"]
    for name in ("billing", "shop"):
        done = caller.run(write(tmp_path / f"{name}_counted", FINE), "-q", f"--mesh={node.address}", "--noconftest")
        assert lines_of(done) == ["detect mode, because --noconftest is given"], done
    node.wait_until(lambda: node.get_json("/stats")["all"]["projects"] == before + 2, "two more projects")
