"""Sessions through whole nodes: several modules of a project in one process, whatever happens meanwhile."""
from __future__ import annotations

import contextlib
import os
import pathlib
import signal
import time
from typing import Any, Iterator

import pytest
import zips
from gate import Gate
from node import Node

pytestmark = pytest.mark.ci

MODULES = 12


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), "--slots", "2", is_warm=True) as running:
        yield running


def rows_of(document: dict[str, Any]) -> dict[str, dict[str, Any]]:
    return {name: row for name, row in document["module_results"].get("steady", {}).items() if row["status"] == "done"}


def test_a_node_that_is_killed_in_mid_session_repeats_only_what_had_no_record(tmp_path: pathlib.Path) -> None:
    files = zips.project("steady", **{f"test_{n:02}": zips.sleeping(0.3, 1) for n in range(MODULES)})
    gate = Gate()
    files[max(files)] = gate.module
    with Node(tmp_path, "--slots", "1", is_warm=True) as node:
        id = node.submit(zips.of_files(files))
        node.wait_until(lambda: len(rows_of(node.evaluation(id))) >= 3, "three modules")
        before = rows_of(node.evaluation(id))
        node.kill()
        gate.open(node)
        node.start()
        after = rows_of(node.wait_done(id))
    assert 3 <= len(before) < MODULES == len(after)
    assert {name: after[name] for name in before} == before
    assert {(row["outcome"], row["passed"]) for row in after.values()} == {("passed", 1)}


def test_what_a_module_leaves_behind_serves_the_next(node: Node) -> None:
    files = zips.project("shop", test_1="def test(): open('made.txt', 'w').close()",
                         test_2="def test(): open('made.txt').close()",
                         test_3="def test(): raise SystemExit(3)",
                         test_4="import nothing_like_that")
    rows = node.wait_done(node.submit(zips.of_files(files)))["module_results"]["shop"]
    assert [rows[name]["outcome"] for name in sorted(rows)] == ["passed", "passed", "failed", "error"]


def wait_for_pid(words: list[str], timeout: float = 60) -> int:
    """Of a process with just these words, which only a test of ours has started."""
    wanted = b"\0".join(word.encode() for word in words) + b"\0"
    deadline = time.monotonic() + timeout
    while time.monotonic() < deadline:
        for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
            with contextlib.suppress(OSError):
                if path.read_bytes() == wanted:
                    return int(path.parent.name)
        time.sleep(0.02)
    raise AssertionError(f"nobody runs {words}")


def test_a_free_slot_takes_over_what_a_session_has_not_begun(node: Node) -> None:
    """The first module ends when the others have: in one session they would wait for it."""
    words = ["sleep", f"{3600 + os.getpid()}.5"]
    files = zips.project("steady", test_1=f"import subprocess\ndef test(): subprocess.run({words})",
                         test_2="def test(): pass", test_3="def test(): pass")
    id = node.submit(zips.of_files(files))
    sleeper = wait_for_pid(words)
    node.wait_until(lambda: len(rows_of(node.evaluation(id))) == 2, "the other modules")
    os.kill(sleeper, signal.SIGKILL)
    rows = node.wait_done(id)["module_results"]["steady"]
    assert {row["outcome"] for row in rows.values()} == {"passed"}


@pytest.mark.soak
def test_a_costly_start_does_not_keep_a_session_beyond_the_drain(tmp_path: pathlib.Path) -> None:
    """Five times the start is more than the drain timeout, and so are the modules."""
    words = ["sleep", f"15.{os.getpid()}"]
    files = zips.project("steady", **{f"test_{n:02}": zips.sleeping(1, 1) for n in range(90)})
    files["steady/conftest.py"] = ("import pytest, subprocess\n@pytest.fixture(scope='session', autouse=True)\n"
                                   f"def database(): subprocess.run({words})")
    with Node(tmp_path, "--slots", "1", "--drain-timeout", "70s", is_warm=True) as node:
        node.submit(zips.of_files(files))
        wait_for_pid(words)
        assert node.stop(timeout=120) == 0
    log = pathlib.Path(node.log).read_text()
    assert "node_drained" in log and "drain_timeout" not in log
