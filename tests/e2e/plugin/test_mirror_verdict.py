"""Mirror mode ends as pytest does, and runs each test at most once on the caller's machine."""
from __future__ import annotations

import os
import re
import signal
import socket
import subprocess
from pathlib import Path
from typing import Any, Iterator

import pytest
from callers import Caller
from gate import Gate
from node import Node
from plugin_runs import write

pytestmark = pytest.mark.ci

HEAD = "import os, pathlib, shutil, socket, sys, time, pytest\n"
GOOD = "def test_good(): pass\n"
NO_TOOL = "def test_tool(): assert shutil.which('stamp-tool')\n"


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """With a slot for each module, they run in separate processes."""
    with Node(tmp_path_factory.mktemp("node"), "--slots", "6", is_warm=True) as started:
        yield started


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    made = Caller(tmp_path_factory.mktemp("caller"))
    made.install("pytest-xdist")
    return made


class Suite:
    def __init__(self, caller: Caller, node: Node, base: Path) -> None:
        self.caller, self.node, self.folder = caller, node, write(base / base.name, {"pytest.ini": "[pytest]\n"})
        self.home = write(base / "home", {"bin/stamp-tool": "#!/bin/sh\n", "shop.db": ""})
        (self.home / "bin/stamp-tool").chmod(0o755)
        self.variables = {"HOME": str(self.home), "PATH": f"{self.home}/bin:/usr/bin:/bin"}

    def write(self, **modules: str) -> Suite:
        write(self.folder, {name + ".py": HEAD + text for name, text in modules.items()})
        return self

    def run(self, totals: str, *words: str, **variables: str) -> str:
        done = self.caller.run(self.folder, f"--mesh={self.node.address}", *words, **self.variables, **variables)
        assert re.search(f"= {totals} in ", done.stdout), done.stdout + done.stderr
        assert "detect mode" not in done.stdout
        return done.stdout

    def listed(self) -> Any:
        return self.node.get_json("/evaluation?name=" + self.folder.name)["items"]


@pytest.fixture
def suite(caller: Caller, node: Node, tmp_path: Path) -> Suite:
    return Suite(caller, node, tmp_path)


def test_modules_that_miss_a_database_share_one_local_session(suite: Suite) -> None:
    uses = GOOD + "def test_db(db): print(__name__, file=db, flush=True)\n"
    text = suite.write(test_a=uses, test_b=uses, conftest="""
@pytest.fixture(scope="session")
def db():
    path = pathlib.Path.home() / "shop.db"
    path.exists() or pytest.skip()
    with path.open("a") as file:
        print("migrated", file=file)
        yield file
""").run("4 passed")
    assert (suite.home / "shop.db").read_text().split() == ["migrated", "test_a", "test_b"]
    assert "0 ran on the mesh, 4 here" in text and "~/shop.db is missing" in text and "only on the mesh" not in text


def test_a_lone_skip_counts_here_and_is_listed(suite: Suite) -> None:
    text = suite.write(test_a=GOOD + "def test_skip(): pytest.skip()\n").run("1 passed, 1 skipped")
    assert "attention" not in suite.listed()[0] and "because" not in text and "only on the mesh" not in text
    text = suite.write(test_a=f"""
def test_looks(): shutil.which('stamp-tool')
def test_red_once():
    os.path.exists('{suite.home}') or pytest.skip()
    with open('{suite.home}/runs', 'x'):
        assert False
""").run("1 failed, 1 passed")
    assert "FileExistsError" not in text and "mesh_local: test_a.py::test_red_once" in text and ", 1 here" in text
    item = suite.listed()[0]
    assert item["attention"] == suite.node.evaluation(item["id"])["attention"] == "1 handed back"


def test_a_path_that_the_caller_lacks_too_is_no_sign(suite: Suite) -> None:
    red = "def test_vat(): assert (pathlib.Path.home() / '.shoprc').exists()\n"
    text = suite.write(test_a=red, test_b=Gate().module).run("1 failed", "-x")
    assert "is missing" not in text and ", 0 here" in text and "0 nodes" not in text


@pytest.mark.soak
@pytest.mark.parametrize("dist", ["loadfile", "no"])
def test_a_failure_with_a_sign_stops_nothing(suite: Suite, dist: str) -> None:
    suite.write(test_a=NO_TOOL, test_b="def test_slow(): time.sleep(1)\n")
    for _ in range(2):
        text = suite.run("2 passed", "-x", "--mesh-dist=" + dist)
        assert "FAILED" not in text and "1 ran on 1 node, 1 here" in text, text
        assert suite.listed()[0]["attention"] == "1 handed back"
    assert suite.listed()[0]["failed"] == 0
    (suite.home / "bin/stamp-tool").unlink()
    assert ", 0 here" in suite.run("1 failed, 1 passed")


@pytest.mark.soak
@pytest.mark.parametrize("name, value, here", [("TERM", "dumb", 0), ("TERM", "none-such", 1), ("SHELL", "/bin/sh", 0),
                                               ("SHELL", "/opt/none/fish", 1), ("NO_COLOR", "1", 0)])
def test_the_terminal_is_forwarded(suite: Suite, name: str, value: str, here: int) -> None:
    suite.write(test_a=f"def test_it(): assert os.environ.get({name!r}) == {value!r}\n")
    assert f", {here} here" in suite.run("1 passed", **{name: value})


def test_a_missing_linter_does_not_excuse_a_typo(suite: Suite) -> None:
    write(suite.folder, {"requirements-dev.txt": "pytest\nruff\nflake8_bugbear\ntypes-requests\n"})
    suite.write(test_a="import datetiem\n", test_b=GOOD).run("1 error")
    assert not suite.listed()


def test_neighbours_are_imported_in_the_callers_order(suite: Suite) -> None:
    seen = "import state\nstate.seen += __name__[-1]\n"
    suite.write(state="seen = ''\n", test_a=seen + GOOD, test_c=seen + GOOD,
                test_b=seen + "def test_it(): assert state.seen == 'cba'\n",
                test_local=seen + "pytestmark = pytest.mark.mesh_local\n" + GOOD,
                test_secret="os.environ['COUNTRY']\n" + seen + GOOD)
    words = ["-k", "test_it", *(f"test_{name}.py" for name in ("c", "secret", "b", "local", "a"))]
    assert "the suite reads" not in suite.run("1 passed, 4 deselected", *words, COUNTRY="CH")
    suite.run("1 failed, 4 deselected", *words, "--mesh-independent", COUNTRY="CH")


def test_each_importer_of_a_helper_gets_its_sign(suite: Suite) -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        suite.write(helper=f"IS_UP = socket.socket().connect_ex({server.getsockname()}) == 0\n",
                    shop="from helper import IS_UP\n", test_a="import helper\ndef test_up(): assert helper.IS_UP\n",
                    test_b="def test_up():\n    from shop import IS_UP\n    assert IS_UP\n",
                    test_c="def test_red(): assert False\n")
        assert ": test_a.py, test_b.py\n" in suite.run("1 failed, 2 passed")


def check_bad_neighbour(suite: Suite, end: str) -> None:
    text = suite.write(test_a=f"os.path.exists('{suite.home}') or {end}\n", test_b=GOOD, test_c=GOOD).run("2 passed")
    assert ", 0 here" in text and "did not import all" in text, text


def test_a_neighbour_that_ends_the_process(suite: Suite) -> None:
    check_bad_neighbour(suite, "os.abort()")


@pytest.mark.soak
def test_a_neighbour_that_hangs(caller: Caller, tmp_path: Path) -> None:
    with Node(tmp_path / "node", "--module-timeout", "20s", is_warm=True) as node:
        check_bad_neighbour(Suite(caller, node, tmp_path), "time.sleep(999)")


def test_a_test_that_ends_its_process_has_the_last_output(suite: Suite) -> None:
    ends = "def deep_down(): os.abort()\ndef test_ends(): deep_down()\n"
    text = suite.write(test_a=ends + GOOD, test_b=GOOD).run("(1 failed, 2 passed|2 passed, 1 error)")
    assert "line 2 in deep_down" in text


def test_ctrl_c_names_the_running_test(suite: Suite) -> None:
    """The failure is printed well after the hanging test has begun."""
    gate = Gate()
    suite.write(test_a="def test_slow(): time.sleep(1.5)\ndef test_hangs(): time.sleep(999)\n",
                test_b=gate.module + "    assert False\n")
    argv, env = suite.caller.command(f"--mesh={suite.node.address}", **suite.variables)
    with subprocess.Popen(argv, cwd=suite.folder, env=env, stdout=subprocess.PIPE, text=True,
                          preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as process:
        id = suite.node.wait_until(suite.listed, "the evaluation")[0]["id"]
        events = suite.node.connection(120)
        events.request("GET", f"/evaluation/{id}/events?early=1&turns=1")
        assert any(b"test_hangs" in line for line in events.getresponse())
        events.close()
        gate.open(suite.node)
        assert process.stdout and any("FAILED" in line for line in process.stdout)
        process.send_signal(signal.SIGINT)
        text = process.stdout.read()
    assert "still running: test_a.py::test_hangs" in text and "test_slow" not in text, text


@pytest.mark.soak
def test_a_long_test_is_named_while_it_runs(suite: Suite) -> None:
    suite.write(test_a="def test_slow(): time.sleep(1)\ndef test_hangs(): time.sleep(30)\n")
    argv, env = suite.caller.command(f"--mesh={suite.node.address}", "-q", **suite.variables)
    with subprocess.Popen(argv, cwd=suite.folder, env=env, stdout=subprocess.PIPE, text=True) as process:
        line = next((line for line in process.stdout or () if "for over 10 s" in line), "")
        process.terminate()
    assert "test_a.py::test_hangs" in line and "pytest-timeout" in line


def test_a_missing_package_must_be_installed_here(suite: Suite) -> None:
    suite.write(test_a="def test_it(): import made_up\n")
    text = suite.run("1 failed")
    assert "install that package" in text.partition("= FAILURES =")[2] and "requirements.txt" not in text, text


@pytest.mark.parametrize("mode", ["mirror", "detect"])
def test_advice_follows_the_report(suite: Suite, mode: str) -> None:
    """pytest cuts the message in its summary, and the last failure of a run has no early line."""
    suite.write(test_a="def test_url(): os.environ['SHOP_URL']\ndef test_sum(): assert 1 + 1 == 3\n")
    done = suite.caller.run(suite.folder, f"--mesh={suite.node.address}", f"--mesh-mode={mode}", **suite.variables)
    notes = re.findall(r"^mesh: (test_a\S+): (.*?):", done.stdout, re.M)
    assert notes == [("test_a.py::test_url", "the environment variable SHOP_URL is not set")], done.stdout + done.stderr


def test_a_path_after_the_address_of_a_node(suite: Suite) -> None:
    done = suite.caller.run(suite.folder, f"--mesh={suite.node.address}/api")
    assert done.returncode == 4 and f"{suite.node.address}/api is not a testmesh node" in done.stderr, done


def test_notes_appear_where_they_help(suite: Suite) -> None:
    suite.write(test_a=GOOD, test_b="def test_denied(): raise PermissionError\n",
                test_c="@pytest.mark.mesh_local\ndef test_slow(): time.sleep(3)\n")
    assert len(suite.run("1 passed", "test_a.py").rpartition("=\n")[2].splitlines()) == 1
    text = suite.run("1 failed, 2 passed")
    assert ("you are root here" in text) == (os.geteuid() == 0) and "mainly because it has the marker" in text
