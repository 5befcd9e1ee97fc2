"""In mirror mode, local plugins get pytest's own reports, and each process on the mesh ends as a worker."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path

import pytest
from callers import Caller
from gate import Gate
from node import ROOT, Node
from plugin_runs import compare, write

pytestmark = pytest.mark.ci

FINE = "def test_fine():\n    pass\n"
SECRET, LONG_SECRET = 'hush-"hush"-hush', "beginning-" + "x" * 900 + "-the-very-end"
KINDS = '''"""
>>> 1
2
"""
import pytest

def test_parity(subtests):
    for number in (0, 1, "3"):
        with subtests.test(number=number):
            assert int(number) % 2 == 0

def test_chain(request, record_property):
    request.applymarker("late")
    record_property("ticket", 17)
    print("printed")
    try:
        {}[1]
    except KeyError as error:
        raise ValueError(__file__) from error

@pytest.mark.skip(reason="no")
def test_skipped(): pass

@pytest.mark.xfail(reason="known")
def test_known(): assert 0
'''
FIELDS = """import os, pytest

seen = []

@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    (yield).get_result().extra = getattr(item, "extra", {1: (b"\\xff", {2.5})})

def pytest_runtest_logreport(report):
    seen.append((report.location, report.when, getattr(report, "extra", "rebuilt"), sorted(report.keywords),
                 report.user_properties))

def pytest_terminal_summary(terminalreporter):
    terminalreporter.write_line("\\n".join(map(str, seen)))
"""
TROUBLE = """import os

def test_secret(request):
    request.node.extra = {os.environ["KEY"]: os.environ["KEY"].encode()}
    print(os.environ["KEY"], os.environ["LONG"] * 40)
    assert os.environ["LONG"] is None

def test_large(request):
    request.node.extra = "x" * (5 << 20)

def test_crash():
    os._exit(9)
"""
GUARDED = """import os, threading

ran, total, stop = [], [], threading.Event()

def pytest_sessionstart(session):
    if not hasattr(session.config, "workerinput"):
        threading.Thread(target=stop.wait, name="server").start()

def pytest_runtest_call(item):
    assert "server" in [thread.name for thread in threading.enumerate()]
    ran.append(item.path.name)

def pytest_testnodedown(node):
    assert node.gateway.id == node.workerinput["workerid"]
    total.extend(node.workeroutput["ran"])

def pytest_sessionfinish(session):
    if hasattr(session.config, "workerinput"):
        session.config.workeroutput["ran"] = {*ran, os.environ["KEY"]}
    else:
        stop.set()
        session.exitstatus = 7

def pytest_terminal_summary(config):
    if not hasattr(config, "workerinput"):
        with open(os.environ["STEP_SUMMARY"], "a") as file:
            print(*sorted(set(total)), file=file)
"""
EDITOR = """import os

FILES = {}

def pytest_addoption(parser):
    parser.addoption("--editor-port")

def pytest_runtest_protocol(item):
    FILES[item.nodeid] = item.path.name

def pytest_runtest_logreport(report):
    if report.when == "call":
        with open(os.environ["CHANNEL"], "a") as channel:
            print(FILES[report.nodeid], report.head_line, report.outcome, file=channel)
"""


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("venv"))


def test_reports_are_those_of_plain_pytest(caller: Caller, node: Node, tmp_path: Path) -> None:
    write(tmp_path, {"conftest.py": FIELDS, "test_parity.py": KINDS,
                     "pytest.ini": "[pytest]\nmarkers = late\njunit_family = xunit1\n"})
    compare(node, tmp_path, ["-rA", "--doctest-modules"], 1, caller.run)


def test_secrets_limits_and_crashes(caller: Caller, node: Node, tmp_path: Path) -> None:
    write(tmp_path, {"conftest.py": FIELDS, "test_a.py": TROUBLE})
    done = caller.run(tmp_path, f"--mesh={node.address}", "--mesh-env=KEY", "--mesh-env=LONG",
                      KEY=SECRET, LONG=LONG_SECRET)
    assert "2 failed, 1 passed" in done.stdout and "'test_secret'), 'call', {'***': b'***'}" in done.stdout, done.stdout
    assert all(f"'{test}'), 'call', 'rebuilt'" in done.stdout for test in ("test_large", "test_crash"))
    assert re.search(r"lack subtests .*: test_a.py::test_large$", done.stdout, re.M)
    id = re.findall(r"mesh: evaluation (\S+)", done.stdout)[0]
    stored = json.dumps([test.get("reports") for test in node.tests(id, reports=1)])
    assert "reprcrash" in stored and not re.search("hush|beginning|very-end|::test_", stored)
    assert not any("reports" in test for test in node.tests(id))


def test_x_keeps_the_report_of_a_test_whose_teardown_hangs(caller: Caller, node: Node, tmp_path: Path) -> None:
    source = f"def test_bad(request):\n    request.addfinalizer(lambda: exec({Gate().script!r}))\n    assert 0\n"
    write(tmp_path, {"conftest.py": FIELDS, "test_a.py": FINE + source})
    done = caller.run(tmp_path, f"--mesh={node.address}", "-x")
    assert done.returncode == 1 and "1 failed, 1 passed" in done.stdout, done.stdout
    assert done.stdout.count("{1: (b'\\xff', {2.5})}") == 6, done.stdout


def test_a_process_ends_as_a_worker(node: Node, tmp_path: Path) -> None:
    caller, summary = Caller(tmp_path / "venv"), tmp_path / "summary.md"
    caller.add("trusting", {"trusting.py": "def pytest_testnodedown():\n    raise SystemExit(9)\n"})
    folder = write(tmp_path / "project", {"conftest.py": GUARDED, "test_a.py": FINE, "test_b.py": FINE})
    done = caller.run(folder, f"--mesh={node.address}", "-p", "trusting", "--mesh-env=KEY", KEY=SECRET,
                      STEP_SUMMARY=str(summary))
    assert done.returncode == 7 and "2 passed" in done.stdout, done.stdout + done.stderr
    assert not re.search("ERROR|warning|stay here", done.stdout), done.stdout
    assert summary.read_text() == "*** test_a.py test_b.py\n"


def test_the_plugin_of_an_editor_stays_here(caller: Caller, node: Node, tmp_path: Path) -> None:
    write(tmp_path, {"editor/editor_plugin.py": EDITOR, "editor/pyproject.toml": "", "project/pytest.ini": "[pytest]\n",
                     "editor/giving.py": "import pytest\n\n@pytest.fixture\ndef two():\n    return 2\n",
                     "project/test_sum.py": "def test_right(two): pass\ndef test_wrong(): assert 0\n"})
    done = caller.run(tmp_path / "project", f"--mesh={node.address}", "-p", "editor_plugin", "-pgiving",
                      "--editor-port=1", CHANNEL="../channel.txt",
                      PYTHONPATH=os.pathsep.join(("../editor", os.path.join(ROOT, "python"))))
    assert done.returncode == 1 and "2 ran on" in done.stdout and "stay here: editor_plugin\n" in done.stdout, done
    assert (tmp_path / "channel.txt").read_text() == "test_sum.py test_right passed\ntest_sum.py test_wrong failed\n"


def test_an_option_that_needs_the_terminal_runs_here(caller: Caller, node: Node, tmp_path: Path) -> None:
    write(tmp_path, {"test_a.py": f"def test_a():\n    assert __file__.startswith({str(tmp_path)!r})\n"})
    words = ("-q", f"--mesh={node.address}", "--pdb")
    done = caller.run(tmp_path, *words)
    assert done.returncode == 0, done
    assert re.findall("^mesh: (.*)", done.stdout, re.M) == ["the tests run here, because --pdb needs this terminal"]
    refused = [caller.run(tmp_path, *words, more) for more in ("--mesh-no-local", "--mesh-service=redis")]
    refused.append(caller.run(write(tmp_path, {"test_b.py": "import six\n", "requirements.txt": "six\n"}), *words))
    assert all(done.returncode == 4 and "--pdb does not work on a mesh" in done.stderr for done in refused), refused
