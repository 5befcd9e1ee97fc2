"""`pytest --mesh` drops nothing: options, paths, variables, coverage, files and the verdict of the mesh."""

from __future__ import annotations

import http.server
import json
import os
import subprocess
import sys
import threading
import urllib.request
import xml.etree.ElementTree as ElementTree

import pytest
from plugin_runs import compare, run, write

pytestmark = pytest.mark.ci

FINE = "def test_fine():\n    pass\n"
BAD = "def test_bad():\n    assert 1 == 2\n"
OPTIONS = {
    "pytest.ini": "[pytest]\naddopts = -m 'not slow'\nmarkers = slow\ntestpaths = unit\n",
    "hard.ini": "[pytest]\nfilterwarnings = error::DeprecationWarning\nmarkers = slow\ntestpaths = unit\n",
    "conftest.py": "def pytest_addoption(parser):\n"
                   "    parser.getgroup('reporting').addoption('--level', type=int, default=0, nargs='?', const=2)\n",
    "unit/test_a.py": "import warnings\nimport pytest\n\n\n"
                      "def test_old():\n    warnings.warn('old', DeprecationWarning)\n"
                      "\n\n@pytest.mark.slow\ndef test_slow():\n    assert 0\n\n\n"
                      "def test_level(request):\n    assert request.config.getoption('level') < 2\n",
    "unit/calc.py": '"""\n>>> 1 + 1\n3\n"""\n',
    "unit/check_other.py": BAD,
    "far/test_b.py": BAD,
}
COVERED = {
    "calc.py": "def one():\n    return 1\n\n\ndef two():\n    return 2\n\n\ndef three():\n    return 3\n",
    **{f"test_{name}.py": f"import calc\n\n\ndef test_it():\n    assert calc.{name}()\n" for name in ("one", "two")},
}
WRITER = """import pathlib


def test_write():
    for name in ("out/new.txt", "out/old.txt", "other.txt", "linked/new.txt", ".git/config"):
        pathlib.Path(name).parent.mkdir(exist_ok=True)
        pathlib.Path(name).write_text("from the mesh")
"""


@pytest.mark.parametrize("words, code", [
    (["-W", "error::DeprecationWarning"], 1),
    (["-o", "filterwarnings=error::DeprecationWarning"], 1),
    (["-c", "hard.ini", "-qk", "old"], 1),
    (["-m", ""], 1),
    (["--level", "2"], 1),
    (["--level", "-q", "unit"], 1),
    (["unit", "--level"], 1),
    (["--doctest-modules", "-q"], 1),
    (["unit", "far"], 1),
    (["unit/check_other.py"], 1),
    ([".", "--ignore=far"], 0),
    ([".", "--deselect", "far/test_b.py::test_bad"], 0),
])
def test_options_and_paths_mean_what_they_mean_here(node, tmp_path, words, code):
    compare(node, write(tmp_path, OPTIONS), words, code)


def test_options_of_the_environment_and_absolute_paths(node, tmp_path):
    folder = write(tmp_path, OPTIONS)
    assert run(folder, f"--mesh={node.address}", PYTEST_ADDOPTS="-W error::DeprecationWarning").returncode == 1
    done = run(folder / "unit", f"--mesh={node.address}", str(folder / "far"), "test_a.py")
    assert done.returncode == 1 and "1 failed, 2 passed, 1 deselected" in done.stdout, done.stdout


@pytest.mark.parametrize("word", ["--pdb", "--stepwise", "--setup-only", "--no-such-option", "--mesh-nothing"])
def test_other_options_are_refused_by_name(node, tmp_path, word):
    done = run(write(tmp_path, {"test_a.py": FINE}), f"--mesh={node.address}", word)
    assert done.returncode == 4 and word in done.stdout + done.stderr, done


def test_tests_get_the_variables_that_are_named(node, tmp_path):
    folder = write(tmp_path, {"test_a.py": "import os\n\n\ndef test_a():\n    print(os.environ['KEY'])\n"
                                           "    assert [os.getenv(name) for name in ('CI', 'N', 'OTHER')] == "
                                           "['true', '1', None]\n"})
    words = [f"--mesh={node.address}", "--mesh-env", "KEY", "--mesh-env=N=1"]
    done = run(folder, *words, "-rA", CI="true", KEY="correct-horse", OTHER="x")
    assert done.returncode == 0 and "correct-horse" not in done.stdout, done.stdout
    done = run(folder, *words)
    assert done.returncode == 4 and "KEY is not set" in done.stderr


def test_a_fault_gives_its_exit_code(node, tmp_path):
    folder = write(tmp_path, {"test_a.py": FINE,
                              "conftest.py": "def pytest_sessionfinish(session):\n    session.exitstatus = 7\n"})
    done = run(folder, f"--mesh={node.address}", "--noconftest", "--junitxml=report.xml")
    assert done.returncode == 7 and "mesh: ERROR: a hook or a plugin set the exit status" in done.stdout, done
    suite = ElementTree.parse(folder / "report.xml").getroot()[0]
    assert (suite.get("tests"), suite.get("errors")) == ("2", "1")
    assert "set the exit status" in suite.find("testcase/error").get("message")


def test_a_failure_stands_in_lenient_mode_too(node, tmp_path):
    folder = write(tmp_path, {"state.py": "seen = []\n", "test_a.py": "import state\n\nstate.seen.append(1)\n" + FINE,
                              "test_b.py": "import state\n\n\ndef test_b():\n    assert not state.seen\n"})
    assert run(folder, f"--mesh={node.address}", "--mesh-lenient").returncode == 1


def test_last_failures_that_are_gone_run_all(node, tmp_path):
    folder = write(tmp_path, {"test_a.py": FINE, "test_b.py": BAD,
                              ".pytest_cache/v/cache/lastfailed": json.dumps({"test_a.py::test_old": True})})
    assert "1 failed, 1 passed" in run(folder, f"--mesh={node.address}", "--lf").stdout


def test_a_python_that_no_node_has_is_refused(node, tmp_path):
    done = run(write(tmp_path, {"test_a.py": FINE}), f"--mesh={node.address}", "--mesh-python=3.99")
    assert done.returncode in (3, 4) and "3.99" in done.stdout + done.stderr, done


def test_the_project_above_its_tests_and_what_lies_outside(node, tmp_path):
    write(tmp_path, {"LICENSE": "free", "app/app.py": "", "app/requirements.txt": "-e ../lib\n",
                     "lib/pyproject.toml": "[project]\nname = 'shelf'\nversion = '1'\n", "lib/shelf/__init__.py": "",
                     "app/tests/pytest.ini": "[pytest]\n",
                     "app/tests/test_a.py": "import app, shelf\n\n\ndef test_a():\n"
                                            "    assert open('LICENSE').read() == 'free'\n"})
    (tmp_path / "app/LICENSE").symlink_to("../LICENSE")
    done = run(tmp_path / "app", f"--mesh={node.address}", "tests", "-v")
    assert done.returncode == 0 and "tests/test_a.py::test_a PASSED" in done.stdout, done.stdout + done.stderr
    assert "the link LICENSE leads out of the project" in done.stdout
    (tmp_path / "app/more").symlink_to("../lib")
    done = run(tmp_path / "app", f"--mesh={node.address}", "tests")
    assert done.returncode == 4 and "app/more" in done.stderr


def test_files_come_back_only_where_they_may(node, tmp_path):
    folder = write(tmp_path / "project", {"test_a.py": WRITER, "out/old.txt": "old", ".gitignore": "linked\n"})
    subprocess.run(["git", "init", "-q", folder], check=True)
    (tmp_path / "elsewhere").mkdir()
    (folder / "linked").symlink_to("../elsewhere")
    assert run(folder, f"--mesh={node.address}", "--mesh-fetch=out/*.txt").returncode == 0
    assert [(folder / "out" / name).read_text() for name in ("new.txt", "old.txt")] == ["from the mesh"] * 2
    assert not (folder / "other.txt").exists()
    done = run(folder, f"--mesh={node.address}", "--mesh-fetch=linked", "--mesh-fetch=.git")
    assert done.returncode == 1 and "through a link" in done.stdout and "it is in .git" in done.stdout, done.stdout
    assert not os.listdir(tmp_path / "elsewhere") and "mesh" not in (folder / ".git/config").read_text()
    assert run(folder, f"--mesh={node.address}", "--mesh-fetch=../*").returncode == 4


def test_a_bare_runner_gets_coverage_from_the_mesh(node, tmp_path):
    folder = write(tmp_path, {**COVERED, "requirements.txt": "pytest-cov\npytest-xdist\n",
                              "pytest.ini": "[pytest]\naddopts = -n auto --cov=calc --cov-report xml"
                                            " --cov-report=term\nrequired_plugins = pytest-xdist\n"})
    done = run(folder, f"--mesh={node.address}", "--noconftest", "--cov-fail-under=80")
    assert done.returncode == 0 and "2 passed" in done.stdout and "83%" in done.stdout, done.stdout + done.stderr
    assert ElementTree.parse(folder / "coverage.xml").getroot().get("lines-covered") == "5"
    assert run(folder, f"--mesh={node.address}", "--noconftest", "--cov-fail-under=90").returncode == 1


def test_coverage_is_combined_here(node, tmp_path):
    packages = tmp_path / "packages"
    subprocess.run([sys.executable, "-m", "pip", "install", "-q", "--no-deps", "--target", packages, "pytest-cov",
                    "coverage"], check=True)
    folder = write(tmp_path / "project", COVERED)
    path = os.pathsep.join((str(packages), os.path.join(os.path.dirname(__file__), "../../../python")))
    reports = []
    for words in ([], [f"--mesh={node.address}"]):
        done = run(folder, "--cov=.", "--cov-branch", "--cov-report=json", "--cov-fail-under=95", *words,
                   PYTHONPATH=path)
        assert done.returncode == 1 and "2 passed" in done.stdout, done.stdout + done.stderr
        reports.append(json.loads((folder / "coverage.json").read_text())["files"])
        (folder / "coverage.json").unlink()
    assert reports[0] == reports[1]


def test_a_stream_that_breaks_is_asked_for_again(node, tmp_path):
    faults = ["cut", 502, 503]

    class Proxy(http.server.BaseHTTPRequestHandler):
        def answer(self):
            fault = faults.pop(0) if faults and "/events" in self.path else None
            body = b'event: progress\ndata: {"proj'
            if not fault:
                data = self.rfile.read(int(self.headers.get("Content-Length", 0))) or None
                headers = {"Content-Type": self.headers.get("Content-Type", "")} if data else {}
                request = urllib.request.Request(f"http://{node.address}{self.path}", data, headers)
                body = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).read()
            self.send_response(fault if isinstance(fault, int) else 200)
            self.send_header("Content-Length", str(len(body) + 100 * (fault == "cut")))
            if fault == 503:
                self.send_header("Retry-After", "1")
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = answer

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        done = run(write(tmp_path, {"test_a.py": FINE}), f"--mesh=127.0.0.1:{proxy.server_port}")
        proxy.shutdown()
    assert done.returncode == 0 and not faults, done.stdout + done.stderr


def test_a_failure_that_lf_leaves_out_stops_nothing(node, tmp_path):
    failed = json.dumps({f"test_a.py::test_{name}": True for name in ("fixed", "old", "older")})
    text = "".join(f"def test_{name}():\n    assert {name == 'fixed'}\n"
                   for name in ("fixed", "new", "old", "older"))
    folder = write(tmp_path, {"test_a.py": text, ".pytest_cache/v/cache/lastfailed": failed})
    done = run(folder, f"--mesh={node.address}", "--mesh-dist=no", "--lf", "-x")
    assert done.returncode == 1 and "FAILED test_a.py::test_old " in done.stdout, done
    assert " 1 failed, 1 passed" in done.stdout


def test_options_without_an_effect_are_named(node, tmp_path):
    folder = write(tmp_path, {"test_a.py": FINE})
    words = ["-qq", "--mesh-env", "KEY=hush", "--mesh-dist=no"]
    for more in ([], ["--mesh=http://127.0.0.1:1", "--mesh-or-local"]):
        done = run(folder, *words, *more)
        assert done.returncode == 0 and "no effect when the tests run here: --mesh-env, --mesh-dist" in done.stdout
        assert "hush" not in done.stdout and ("no node answers" in done.stdout) == bool(more)
    assert "mesh: warning: --nf has no effect" in run(folder, "-qq", "--nf", f"--mesh={node.address}").stdout
