"""The default limits leave room for ordinary suites, and a test that meets one is told which."""

import os

import pytest
import zips
from node import Node

pytestmark = pytest.mark.ci

ROOMY = """
import threading

def test_threads():
    together = threading.Barrier(513)
    for _ in range(512):
        threading.Thread(target=together.wait, daemon=True).start()
    together.wait()

def test_files():
    assert len([open(__file__) for _ in range(1024)]) == 1024
"""
OVER = """
import socket

def test_sockets():
    kept = []
    try:
        while True:
            kept.append(socket.socket())
    except OSError as error:
        raise ConnectionError("no socket") from error
    finally:
        kept.clear()

def test_rename(tmp_path):
    (tmp_path / "new").touch()
    (tmp_path / "new").rename("new")

def test_would_block():
    one, _other = socket.socketpair()
    one.setblocking(False)
    one.recv(1)
"""
CHILD = """
import subprocess, sys

def test_child():
    code = "import threading, time\\nwhile 1: threading.Thread(target=time.sleep, args=(99,), daemon=True).start()"
    assert subprocess.run([sys.executable, "-c", code]).returncode == 0
"""


def test_default_limits(node: Node) -> None:
    id = node.submit(zips.of_files(zips.project("limits", test_roomy=ROOMY, test_over=OVER, test_child=CHILD)))
    node.wait_done(id)
    tests = {item["test"].split("::")[1]: item for item in node.tests(id)}
    assert tests["test_threads"]["outcome"] == tests["test_files"]["outcome"] == "passed", tests
    assert tests["test_sockets"]["message"].endswith("limit on open files was reached (--module-files)")
    assert "the project and /tmp are on different file systems" in tests["test_rename"]["message"]
    assert "--module" not in tests["test_would_block"]["message"]
    if os.access("/sys/fs/cgroup/pids", os.W_OK):
        assert tests["test_child"]["message"].endswith("processes limit reached: 600 of 600 (--module-processes)")
