"""`pytest --mesh` prints a failure while its file still runs, and -x stops there.

Most projects here sleep after their failure, for longer than any time limit.
"""

from __future__ import annotations

import json
import pathlib
import signal
import subprocess
import threading

import pytest
import zips
from mesh import Mesh
from node import Node
from plugin_runs import command, compare, run, write

pytestmark = pytest.mark.ci

SLEEPS = "\n\ndef test_sleeps():\n    import time\n    time.sleep(3600)\n"
FAILS = "import os\n\n\ndef test_fine():\n    pass\n\n\ndef test_bad():\n    assert 1 == 2, os.environ.get('KEY')\n"


def until_line(folder: pathlib.Path, start: str, *words: str) -> tuple[str, str]:
    """The first line with that start; then Ctrl-C, and all that follows."""
    argv, env = command(*words)
    with subprocess.Popen(argv, cwd=folder, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as process:
        assert process.stdout
        limit = threading.Timer(200, process.kill)
        limit.start()
        line = next((line for line in process.stdout if line.startswith(start)), "")
        process.send_signal(signal.SIGINT)
        rest = process.stdout.read()
        limit.cancel()
    return line, rest


def test_a_failure_is_printed_at_once_without_secrets(node, tmp_path):
    folder = write(tmp_path, {"test_a.py": FAILS + SLEEPS})
    line, rest = until_line(folder, "mesh: FAILED", "-q", f"--mesh={node.address}", "--mesh-env=KEY=hush-hush-hush")
    assert line.startswith("mesh: FAILED test_a.py::test_bad - AssertionError: ") and "hush" not in line + rest
    assert "1 failed" in rest and "does not count" not in rest, rest


def test_x_stops_at_once_with_the_report_of_pytest(node, tmp_path):
    compare(node, write(tmp_path, {"test_a.py": FAILS + SLEEPS}), ["-x"], 1)
    assert " 1 failed, 1 passed in " in run(tmp_path, "-x", f"--mesh={node.address}", "--mesh-lenient").stdout


def test_maxfail_counts_the_tests_of_all_files(node, tmp_path):
    folder = write(tmp_path, {"test_a.py": FAILS, "test_b.py": FAILS + SLEEPS})
    done = run(folder, "--maxfail=2", f"--mesh={node.address}")
    assert done.returncode == 1 and " 2 failed, 2 passed in " in done.stdout, done


@pytest.mark.soak
def test_failures_come_from_other_nodes(tmp_path):
    """Each of the two slots is blocked by the first file that it runs. Large tracebacks travel in several pieces."""
    loud = "def test_bad():\n    print('x' * 20000)\n    assert 0, 'é' * 20000\n" + SLEEPS + "#" * 200_000
    folder = write(tmp_path / "project", {"test_a.py": loud, "test_b.py": loud})
    with Node(tmp_path / "warm", is_warm=True) as warm:
        pass
    with Mesh(tmp_path / "mesh", 2, ["--slots", "1"], start=False).take_environments(warm) as mesh:
        mesh.start()
        done = run(folder, "--maxfail=2", f"--mesh={mesh[0].address}")
    assert done.returncode == 1 and " 2 failed in " in done.stdout, done
    assert done.stdout.count("use --mesh-dist=no") == 1


def test_only_a_stream_that_asks_has_them(node):
    id = node.submit(zips.of_files({"project/test_a.py": FAILS + SLEEPS}))
    streams = [node.connection(200) for _ in range(2)]
    for stream, query in zip(streams, ("", "?early=1")):
        stream.request("GET", f"/evaluation/{id}/events{query}")
    plain, early = (stream.getresponse() for stream in streams)
    assert b"event: test\n" in iter(early.readline, b"")
    event = json.loads(early.readline()[len("data: "):])
    assert node.request("DELETE", f"/evaluation/{id}").status == 202
    assert event.keys() == {"module", "divided", "result"}
    assert (event["module"], event["result"]["test"]) == ("test_a.py", "test_a.py::test_bad")
    assert b"event: test" not in plain.read()
    assert node.get(f"/evaluation/{id}/events?early=x").status == 400
    for stream in streams:
        stream.close()


@pytest.mark.soak
def test_failed_and_changed_files_start_first(tmp_path):
    """In their order, no slot would come to the last two files. Their sizes make the suite look long."""
    fails = "import os\n\n\ndef test_bad():\n    assert 'TESTMESH_FIRST' in os.environ\n" + "#" * 50_000
    folder = write(tmp_path / "project", {
        **{f"test_{number}.py": SLEEPS + "#" * 50_000 for number in range(10)}, "test_changed.py": "",
        "test_failed.py": fails})
    with Node(tmp_path / "node", "--slots", "2", is_warm=True) as own:
        assert run(folder, "test_failed.py", f"--mesh={own.address}").returncode == 1
        done = run(write(folder, {"test_changed.py": fails}), "--maxfail=2", f"--mesh={own.address}",
                   "--mesh-dist=loadfile")
    assert done.returncode == 1 and " 2 failed in " in done.stdout, done


def test_the_report_does_not_wait_until_the_cancellation_has_taken_effect(node, tmp_path):
    late = ("import sys\n\nif 'testmesh.plugin.client' in sys.modules:\n"
            "    Node = sys.modules['testmesh.plugin.client'].Node\n    ask = Node.request\n"
            "    Node.request = lambda self, method, *rest: method == 'DELETE' or ask(self, method, *rest)\n")
    done = run(write(tmp_path, {"conftest.py": late, "test_a.py": FAILS + SLEEPS}), "-x", f"--mesh={node.address}")
    id = done.stdout.partition("mesh: evaluation ")[2].split()[0]
    assert node.request("DELETE", f"/evaluation/{id}").status == 202
    assert done.returncode == 1 and " 1 failed, 1 passed in " in done.stdout and "ERROR" not in done.stdout, done
