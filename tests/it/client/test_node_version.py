"""The client and the plugin against a fake node: which versions they accept, and when they ask."""
from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from typing import Callable

import plugin_runs
import pytest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from fake_node import FakeNode
from test_cli import PROGRAM, client

OWN = subprocess.check_output([PROGRAM, "--version"], text=True).split()[1]
MAJOR, MINOR, _ = map(int, OWN.split("."))
OLDER = f"{MAJOR}.{MINOR - 1}.99" if MINOR else f"{MAJOR - 1}.99.0"

Submit = Callable[[FakeNode], "subprocess.CompletedProcess[str]"]


@pytest.fixture(params=["client", "plugin"])
def submit(request: pytest.FixtureRequest, tmp_path: Path) -> Submit:
    plugin_runs.write(tmp_path, {"test_a.py": "def test_a(): pass\n"})
    if request.param == "client":
        return lambda node: client("run", str(tmp_path), node=node)
    return lambda node: plugin_runs.run(tmp_path, f"--mesh={node.url}")


def list_requests(node: FakeNode) -> list[str]:
    return [f"{method} {path}" for method, path, _, _ in node.requests]


@pytest.mark.parametrize("version", [f"{MAJOR}.{MINOR}.0", f"{MAJOR}.{MINOR + 100}.0", f"{MAJOR + 1}.0.0"])
def test_the_same_or_a_newer_release_is_asked_once(submit: Submit, version: str) -> None:
    with FakeNode(answers={"/evaluation": (401, {"code": "unauthorized"})}, version=version) as node:
        done = submit(node)
    assert "TESTMESH_TOKEN" in done.stderr and list_requests(node) == ["GET /ping", "POST /evaluation"], done


def test_an_older_release_is_refused(submit: Submit) -> None:
    """It also shows that the plugin's version is the program's."""
    with FakeNode(version=OLDER) as node:
        done = submit(node)
    assert done.returncode == 4 and f"runs testmesh {OLDER}," in done.stderr and f"({OWN})" in done.stderr, done
    assert list_requests(node) == ["GET /ping"]


def test_a_busy_node_is_checked_before_the_upload(submit: Submit) -> None:
    with FakeNode(version=OLDER) as node:
        handler = node.server.RequestHandlerClass

        def refuse_once(self):
            handler.do_GET = handler.handle_any
            self.reply(503, {"detail": "busy"}, **{"Retry-After": "1"})

        handler.do_GET = refuse_once
        done = submit(node)
    assert done.returncode == 4 and "upgrade the nodes" in done.stderr and list_requests(node) == ["GET /ping"], done


def test_a_proxy_without_a_node_is_no_matter_of_versions(submit: Submit) -> None:
    with FakeNode(answers={"/ping": (502, {"code": "no-node-answers", "detail": "No node answers"})}) as node:
        done = submit(node)
    assert "No node answers" in done.stderr and "upgrade" not in done.stderr, done
    assert list_requests(node) == ["GET /ping"]
