"""--mesh-local-parallel runs local tests on workers of pytest-xdist, with its oldest and newest supported releases."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Callable

import pytest
from callers import Caller
from node import Node
from plugin_runs import counts, write

pytestmark = pytest.mark.ci

OPTION = "--mesh-local-parallel"
# The oldest pytest that this Python can run. The old xdist needs py, which pytest has not required since 7.2.
OLDEST_PYTEST = ("pytest==7.0.1",) if sys.version_info < (3, 12) else ("pytest==7.3.2", "py")
VERSIONS = {"oldest": (*OLDEST_PYTEST, "pytest-xdist==2.5.0", "pytest-randomly==3.15.0"),
            "newest": ("pytest", "pytest-xdist==3.9.0", "pytest-randomly==5.1.0")}
COVERAGE = {"oldest": "pytest-cov==4.1.0", "newest": "pytest-cov==7.1.0"}
# Each local test appends a line to a file outside of the project.
TOOLS = """import os, time, pytest
LOG = {log!r}
local = pytest.mark.mesh_local
def note(name):
    with open(LOG, "a") as file:
        print(name, os.environ.get("PYTEST_XDIST_WORKER", "main"), os.getpid(), file=file)
def await_lines(count): await_true(lambda: len(open(LOG).readlines()) >= count)
def await_true(function):
    deadline = time.monotonic() + 30
    while not function():
        assert time.monotonic() < deadline
        time.sleep(0.02)
"""
HEAD = "from tools import *\n"
MARKED = HEAD + "pytestmark = local\n"
OK = {"test_ok.py": "def test_ok(): pass\n"}
ENDLESS = {"test_endless.py": "import time\ndef test_endless(): time.sleep(100)\n"}


@pytest.fixture(scope="module", params=VERSIONS)
def age(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture(scope="module")
def caller(age: str, tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"), *VERSIONS[age])


class Project:
    def __init__(self, caller: Caller, node: Node, folder: Path, files: dict[str, str]) -> None:
        self.caller, self.log = caller, write(folder, {"log": ""}) / "log"
        self.words = [f"--mesh={node.address}", "-p", "no:randomly"]
        self.folder = write(folder / "project", {
            "tools.py": TOOLS.format(log=str(self.log)), ".gitignore": "*.csv\n", "prices.csv": "", **files})
        subprocess.run(["git", "init", "-q"], cwd=self.folder, check=True)

    def run(self, *words: str, code: int = 0, option: str = OPTION) -> str:
        self.log.write_text("")
        done = self.caller.run(self.folder, *self.words, option, *words)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    def lines(self) -> list[list[str]]:
        return [line.split() for line in self.log.read_text().splitlines()]

    def workers(self) -> dict[str, str]:
        return {name: worker for name, worker, _ in self.lines()}

    def assert_no_process_left(self) -> None:
        assert self.lines() and not [pid for *_, pid in self.lines() if os.path.exists(f"/proc/{pid}")]


Make = Callable[[dict[str, str]], Project]


@pytest.fixture
def make(caller: Caller, node: Node, tmp_path: Path) -> Make:
    return lambda files: Project(caller, node, tmp_path, files)


def test_workers_run_at_once_and_make_one_report(make: Make) -> None:
    project = make({**OK, "test_skip.py": "import pytest\npytest.skip('all', allow_module_level=True)\n",
                    "test_a.py": MARKED + """import warnings
warnings.warn("at import")
os.environ.setdefault("DATABASE", "shop_" + os.environ.get("PYTEST_XDIST_WORKER", "main"))
@pytest.mark.parametrize("number", range(3))
def test_meets(number, worker_id, record_property):
    note(number)
    await_lines(3)
    record_property("size", 7)
    assert os.environ["DATABASE"] == "shop_" + worker_id and "TESTMESH_LOCAL_WORKER" not in os.environ
def test_red():
    warnings.warn("in a test")
    assert 1 == 2
"""})
    text = project.run("-n3", "--junitxml=report.xml", code=1)
    assert sorted(project.workers().values()) == ["gw0", "gw1", "gw2"]
    assert "1 failed, 4 passed, 1 skipped, 2 warnings" in text and "E       assert 1 == 2" in text, text
    assert "5 collected, 1 ran on 1 node, 4 here" in text, text
    totals, cases = counts(project.folder / "report.xml")
    assert (totals["tests"], totals["failures"]) == ("6", "1") and ("test_a", "test_meets[2]", "properties") in cases
    project.assert_no_process_left()


CONTROLLED = {**OK, "test_a.py": MARKED + "def test_a(url): note(url)\n", "conftest.py": """
import pytest, xdist
URL = pytest.StashKey()
@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session):
    if xdist.is_xdist_controller(session):
        session.config.stash[URL] = f"{session.config.option.dist}-{session.config.option.numprocesses}"
def pytest_configure_node(node): node.workerinput["url"] = node.config.stash[URL]
@pytest.fixture(scope="session")
def url(request):
    assert not xdist.is_xdist_controller(request)
    return request.config.workerinput["url"] if xdist.is_xdist_worker(request) else "own"
"""}


@pytest.mark.soak
def test_plugins_see_a_controller(make: Make) -> None:
    project = make(CONTROLLED)
    assert "2 passed" in project.run("-n2") and project.workers() == {"load-2": "gw0"}


@pytest.mark.parametrize("branch", [
    "if not xdist.is_xdist_controller(session):",
    pytest.param("if xdist.is_xdist_master(session): pass\n    else:", marks=pytest.mark.soak),
    pytest.param("if xdist.is_xdist_controller(session): return\n    if True:", marks=pytest.mark.soak)])
def test_the_collection_gets_the_set_up_that_a_controller_skips(make: Make, branch: str) -> None:
    project = make({"state.py": "cases = [1]\n", "conftest.py": "import state, xdist\n"
                    f"def pytest_sessionstart(session):\n    {branch} state.cases.append(2)\n",
                    "test_a.py": HEAD + "import state\n@pytest.mark.parametrize('n', state.cases)\n"
                                        "def test_a(n): assert n == 1\n@local\ndef test_b(): pass\n"})
    text = project.run("-n2", code=1)
    assert "1 failed, 2 passed" in text and "has set-up that a controller skips" in text, text


@pytest.mark.soak
def test_no_test_runs_in_a_controller(make: Make) -> None:
    project = make(CONTROLLED)
    for word in ("--pdb", "--mesh-dist=no"):
        assert "2 passed" in project.run("-n2", word) and project.workers() == {"own": "main"}
    write(project.folder, {"conftest.py": CONTROLLED["conftest.py"] + "import testmesh.plugin.run\n"
                                                                      "testmesh.plugin.run.PYTHON = '3.30'\n"})
    text = project.run("-n2", "--dist=loadfile")
    assert "no node has Python 3.30" in text and "2 passed" in text and "has no effect" not in text, text
    assert list(project.workers()) == ["loadfile-2"]


@pytest.mark.soak
@pytest.mark.parametrize("code", [None, 0, 7])
def test_an_exit_in_a_worker_that_starts_after_the_mesh(make: Make, code: int | None) -> None:
    project = make({"test_a.py": HEAD + f"def test_1(): pass\n@local\ndef test_2(): pytest.exit('enough', {code})\n"
                                        "@local\ndef test_3(): note(3)\n"})
    text = project.run("-n1", code=2 if code is None else code)
    assert "1 passed" in text and "Exit: enough" in text and not project.lines(), text


@pytest.mark.soak
def test_the_number_of_workers_is_that_of_xdist(make: Make) -> None:
    project = make({"test_a.py": MARKED + "@pytest.mark.parametrize('n', range(9))\ndef test_a(n): note(n)\n",
                    "pytest.ini": "[pytest]\nmesh_local_parallel = true\n",
                    "conftest.py": "def pytest_xdist_auto_num_workers(): return 3\n"})
    for words, count in (("-nauto", 3), ("-nauto --maxprocesses=2", 2), ("-n1", 1)):
        project.run(*words.split(), option="-q")
        assert len(project.lines()) == 9 and set(project.workers().values()) == {f"gw{at}" for at in range(count)}


@pytest.mark.soak
@pytest.mark.parametrize("words, units", [
    ("", "a1 a2 a3 b1 b2"), ("--dist=loadfile", "a1,a2,a3 b1,b2"), ("--dist=loadscope", "a1,a2 a3 b1,b2"),
    ("--dist=loadgroup", "a1 a2 a3,b1 b2"), ("--dist=load --mesh-dist=loadfile", "a1,a2,a3 b1,b2"),
    ("--dist=loadgroup --mesh-dist=loadfile", "a1,a2,a3,b1,b2")])
def test_dist_says_which_tests_share_a_worker(make: Make, words: str, units: str) -> None:
    group = "@pytest.mark.xdist_group('shop')\n"
    project = make({"test_a.py": MARKED + "class TestA:\n def test_1(self): note('a1')\n def test_2(self): note('a2')\n"
                                          f"{group}def test_3(): note('a3')\n",
                    "test_b.py": MARKED + f"{group}def test_1(): note('b1')\ndef test_2(): note('b2')\n"})
    project.run("-n5", *words.split())
    found = project.workers()
    assert {",".join(name for name in found if found[name] == each) for each in found.values()} == set(units.split())


@pytest.mark.soak
def test_a_module_that_is_handed_back_stays_whole(make: Make) -> None:
    module = HEAD + """seen = []
def test_1(): seen.append(1)
@local
def test_2(): seen.append(2)
def test_3(): open("prices.csv").close(); note(__name__); assert seen == [1, 2]
"""
    project = make({"test_a.py": module, "test_b.py": module, "test_c.py": MARKED + "def test_c(): note('c')\n"})
    assert "7 passed" in project.run("-n4")
    assert project.workers() == {"c": "gw0", "test_a": "gw0", "test_b": "gw1"}
    text = project.run("-n4", "--mesh-no-local", code=1)
    assert project.workers() == {"c": "gw0"} and "3 here, 2 refused" in text, text


@pytest.mark.soak
def test_later_workers_share_no_temporary_folder_with_the_first(make: Make) -> None:
    """The fixture follows the recipe in the manual of pytest-xdist for data that one worker makes for all."""
    test = "@local\ndef test_it(model): note(__name__); assert model.exists()\n"
    project = make({"test_a.py": HEAD + test, "test_b.py": HEAD + test + "def test_ok(): pass\n", "conftest.py": """
import pathlib, pytest
@pytest.fixture(scope="session")
def model(tmp_path_factory):
    shared = tmp_path_factory.getbasetemp().parent / "model.txt"
    if not shared.exists():
        shared.write_text(str(tmp_path_factory.mktemp("model")))
    return pathlib.Path(shared.read_text())
"""})
    assert "3 passed" in project.run("-n2")
    assert len({pid for *_, pid in project.lines()}) == 2


@pytest.mark.soak
def test_ids_may_differ_between_processes(make: Make) -> None:
    project = make({"test_a.py": MARKED + """
@pytest.mark.parametrize("word", set("abcdefgh"))
def test_set(word): note(word); assert word != "c"
@pytest.mark.parametrize("pid", [os.getpid()])
def test_pid(pid): note("pid")
if "PYTEST_XDIST_WORKER" not in os.environ:
    def test_only_in_main(): pass
"""})
    text = project.run("-n2", code=1)
    assert sorted(line[0] for line in project.lines()) == [*"abcdefgh", "pid"]
    assert "FAILED test_a.py::test_set[c]" in text and "1 failed, 8 passed, 1 error" in text, text
    assert "ERROR test_a.py::test_only_in_main" in text and "has not collected this test" in text, text


def test_workers_have_the_seed_of_the_header(make: Make) -> None:
    project = make({"test_a.py": MARKED + "def test_a(pytestconfig): note(pytestconfig.option.randomly_seed)\n"})
    del project.words[1:]
    seed = re.findall(r"--randomly-seed=(\d+)", project.run("-n2"))[0]
    assert project.workers() == {seed: "gw0"}


COVERED = {"shop.py": "".join(f"def {name}():\n    return 1\n" for name in ("mesh", "early", "late", "never")),
           "test_a.py": "import shop\ndef test_a(): shop.mesh()\n",
           "test_b.py": MARKED + "import shop\ndef test_b(): shop.early()\n",
           "test_c.py": HEAD + "import shop\ndef test_c(): pass\n@local\ndef test_d(): shop.late()\n"}


@pytest.mark.soak
def test_coverage_has_one_total(age: str, node: Node, tmp_path: Path) -> None:
    caller = Caller(tmp_path / "venv", *VERSIONS[age], COVERAGE[age])
    project = Project(caller, node, tmp_path, COVERED)
    row = r"shop.py +8 +1 +88% +8\n"
    text = project.run("-n2", "--cov=shop", "--cov-report=term-missing")
    assert re.search(row, text), text
    argv, env = caller.command(*project.words, OPTION, "-n2")
    coverage = [caller.python, "-m", "coverage"]
    subprocess.run([*coverage, "run", "--source=shop", *argv[1:]], cwd=project.folder, env=env, check=True)
    text = subprocess.check_output([*coverage, "report", "-m"], cwd=project.folder, text=True)
    assert re.search(row, text) and [path.name for path in project.folder.glob(".coverage*")] == [".coverage"], text


@pytest.mark.soak
def test_a_crash_fails_one_test(make: Make) -> None:
    project = make({"test_a.py": MARKED + "def test_1(): pass\ndef test_2(): os._exit(1)\ndef test_3(): note(3)\n"})
    text = project.run("-n1", code=1)
    assert "1 failed, 2 passed" in text and "crashed while running 'test_a.py::test_2'" in text, text
    assert project.workers() == {"3": "gw1"}
    assert "1 failed, 1 passed" in project.run("-n1", "--max-worker-restart=0", code=1)
    write(project.folder, {"conftest.py": "import os\nassert 'PYTEST_XDIST_WORKER' not in os.environ, 'no worker'\n"})
    assert re.search("(?s)the local worker gw0 has failed.*no worker", project.run("-n1", code=3))


@pytest.mark.soak
def test_the_hooks_of_xdist_follow_the_workers_and_may_repeat_a_crashed_test(make: Make) -> None:
    project = make({"conftest.py": HEAD + """
def pytest_testnodeready(node): note("ready-" + node.workerinfo["id"])
def pytest_xdist_node_collection_finished(ids): note(len(ids))
def pytest_handlecrashitem(crashitem, report, sched):
    assert sched.config.option.mesh_local_parallel
    sched.mark_test_pending(crashitem)
    report.outcome = "rerun"
def pytest_report_teststatus(report): return ("rerun", "R", "RERUN") if report.outcome == "rerun" else None
""", "test_a.py": MARKED + """
def test_1(worker_id): note("first"); worker_id == "gw0" and os._exit(1)
def test_2(): note("second")
"""})
    text = project.run("-n1")
    assert "2 passed, 1 rerun" in text and "2 here" in text, text
    assert [line[0] for line in project.lines()] == "ready-gw0 2 first ready-gw1 2 first second".split()
    write(project.folder, {"test_a.py": MARKED + "def test_1(): os._exit(1)\n"})
    assert "5 rerun" in project.run("-n1", code=1)


@pytest.mark.soak
@pytest.mark.parametrize("body, words, code, totals", [
    ("assert 0", ["-x"], 1, "1 failed"), ("pytest.exit('enough', 7)", [], 7, "enough")])
def test_a_stop_here_ends_the_other_workers_and_the_mesh(make: Make, body: str, words: list[str], code: int,
                                                         totals: str) -> None:
    project = make({**ENDLESS, "test_a.py": MARKED + f"def test_1(): await_lines(1); note('a1'); {body}\n"
                                                     "def test_2(): note('a2')\n",
                    "test_b.py": MARKED + """
def test_1(pytestconfig):
    note("b1")
    await_true(pytestconfig.pluginmanager.get_plugin("mesh-worker").orders["running"].isclosed)
    note("end")
def test_2(): note("b2")
"""})
    text = project.run("-n2", "--dist=loadfile", *words, code=code)
    assert list(project.workers()) == ["b1", "a1", "end"] and totals in text and "0 ran on the mesh" in text, text
    project.assert_no_process_left()


@pytest.mark.soak
@pytest.mark.parametrize("send, number, more", [
    (os.killpg, signal.SIGINT, ENDLESS), (os.killpg, signal.SIGINT, {}), (os.kill, signal.SIGTERM, {})],
    ids=["Ctrl-C beside the mesh", "Ctrl-C", "SIGTERM"])
def test_an_interruption_leaves_no_worker(make: Make, caller: Caller, send: Callable[[int, int], None], number: int,
                                          more: dict[str, str]) -> None:
    module = MARKED + """
@pytest.fixture(scope="session")
def server():
    yield
    note("stopped")
def test_long(server): note("long"); time.sleep(100)
"""
    project = make({**more, "test_a.py": "def test_quick(): pass\n" + module, "test_b.py": module})
    argv, env = caller.command(*project.words, OPTION, "-n2", "--dist=loadfile")
    with subprocess.Popen(argv, cwd=project.folder, env=env, stdout=subprocess.PIPE, text=True, start_new_session=True,
                          preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as process:  # noqa: PLW1509
        while len(project.lines()) < 2 and process.poll() is None:
            time.sleep(0.05)
        send(process.pid, number)
        text = process.communicate(timeout=30)[0]
    assert process.returncode == 2 and "KeyboardInterrupt" in text, text
    assert not more or "1 passed" in text, text
    assert [line[0] for line in project.lines()[2:]] == ["stopped"] * 2
    project.assert_no_process_left()


@pytest.mark.soak
@pytest.mark.parametrize("words, files, reason", [
    ("", {}, "-n asks for no workers"), ("-p no:xdist", {}, "pytest-xdist is not installed here"),
    ("-n2 --mesh-dist=no", {}, "dist is no"), ("-n2", {"testmesh.ini": "[testmesh]\ndist = no\n"}, "dist is no"),
    ("-n2", {"conftest.py": "def pytest_xdist_make_scheduler(): pass\n"}, "it cannot follow the scheduler"),
    ("-n2 --setup-only", {}, "the whole run is local"), ("-n2 --mesh-mode=detect", {}, "detect mode runs no test")])
def test_the_option_says_when_it_has_no_effect(make: Make, words: str, files: dict[str, str], reason: str) -> None:
    project = make({**files, "test_a.py": "import os, pytest\n@pytest.mark.mesh_local\n"
                                          "def test_a(): assert 'PYTEST_XDIST_WORKER' not in os.environ\n"})
    assert f"mesh: {OPTION} has no effect, because {reason}" in project.run(*words.split())


def test_without_the_option_long_local_tests_get_advice(node: Node, tmp_path: Path) -> None:
    project = Project(Caller(tmp_path / "venv"), node, tmp_path, {"test_a.py": MARKED + """
@pytest.mark.parametrize("seconds", [0, 1, 10])
def test_a(seconds): time.sleep(seconds)
"""})
    assert project.run(option="-q").count(OPTION) == 1
    assert OPTION not in project.run("-k", "not 10", option="-q")
