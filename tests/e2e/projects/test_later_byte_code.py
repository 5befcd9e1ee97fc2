"""A lone project's first run gets the byte code that its imports reach, and the node adds the rest when it is idle."""
from __future__ import annotations

import pathlib
from typing import Any, Iterator

import pytest
import zips
from gate import Gate
from mesh import Mesh
from node import Node
from packages import Index

pytestmark = pytest.mark.ci

PACKAGE = {"xbig/__init__.py": "from . import (first,\n    second)\nBACKEND = 'xbig.named.Engine'\n"
                               "def later():\n    from . import lazy\n",
           "xbig/first.py": "try:\n    import xbig.sub.deep\nexcept ImportError:\n    pass\n",
           "xbig/sub/deep.py": "from ..third import VALUE\n", "xbig/third.py": "VALUE = 1\n",
           "xbig/lazy.py": "# 4 MiB\n" * (1 << 19),
           **dict.fromkeys(["xbig/second.py", "xbig/named.py", "xbig/sub/__init__.py", "xbig/dotted.py"], "")}
REACHED = ["__init__", "__init__", "deep", "dotted", "first", "named", "second", "third"]
ALL = sorted([*REACHED, "lazy"])
LISTS = """import glob, os, time, xbig
SETTING = 'xbig.dotted.Thing'
def compiled():
    paths = glob.glob(xbig.__path__[0] + '/**/*.pyc', recursive=True)
    return sorted(os.path.basename(path).partition('.')[0] for path in paths if open(path, 'rb').read())
"""


@pytest.fixture(scope="module")
def env() -> Iterator[dict[str, str]]:
    with Index() as index:
        index.add_wheel("xlater", more=PACKAGE.items())
        yield {"PIP_EXTRA_INDEX_URL": index.url}


def submit(node: Node, check: str, more: str = "", projects: int = 1) -> Any:
    files = {"requirements.txt": "xlater\n", "test_a.py": f"{LISTS}{more}def test_compiled():\n    {check}\n"}
    return node.submit(zips.of_files({f"p{number}/{path}": text for number in range(projects)
                                      for path, text in files.items()}))


def check_passes(node: Node, id: str) -> None:
    assert node.wait_done(id)["verdict"] == "passed", list(node.tests(id))


def wait_for_event(node: Node, event: str) -> None:
    node.wait_until(lambda: event in pathlib.Path(node.log).read_text(), event)


def test_the_rest_is_added_between_runs_and_checked_for_damage(env: dict[str, str], tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, env=env, is_warm=True) as node:
        envs = pathlib.Path(node.data, "envs")
        check_passes(node, submit(node, f"assert compiled() == {REACHED}"))
        node.wait_until(lambda: list(envs.glob("tmp/*/pyc/*.pyc")), "the rest is compiled", pause=0.02)
        check_passes(node, submit(node, "before = compiled(); time.sleep(4); assert compiled() == before"))
        wait_for_event(node, "env_completed")
        check_passes(node, submit(node, f"assert compiled() == {ALL}"))
        node.stop()
        [added] = envs.glob("*/lib/*/site-packages/xbig/__pycache__/lazy.*")
        added.write_bytes(b"\0" * added.stat().st_size)
        check_passes(node.start(), submit(node, "xbig.later()"))
        wait_for_event(node, "env_damaged")


def test_a_new_manifest_hides_no_damage(env: dict[str, str], tmp_path: pathlib.Path) -> None:
    gate = Gate()
    with Node(tmp_path, env=env, is_warm=True) as node:
        id = submit(node, "pass", gate.module)
        node.wait_until(lambda: node.evaluation(id)["executing"], "the environment is in use")
        [source] = pathlib.Path(node.data).glob("envs/*/lib/*/site-packages/xbig/lazy.py")
        source.write_text("raise OSError\n")
        gate.open(node)
        wait_for_event(node, "env_not_completed")
        check_passes(node, submit(node, "xbig.later()"))


def test_a_class_gets_all_byte_code_from_a_peer_that_lacks_some(env: dict[str, str], tmp_path: pathlib.Path) -> None:
    gate = Gate()
    with Mesh(tmp_path, 2, ["--slots", "1", "--log-level", "debug"], start=False) as mesh:
        for node in mesh.nodes:
            node.env = env
        first = submit(mesh.start()[0], f"assert compiled() == {REACHED}", gate.module)
        try:
            mesh[0].wait_until(lambda: mesh[0].evaluation(first)["executing"], "one node is busy")
            check_passes(mesh[0], submit(mesh[0], f"assert compiled() == {ALL}", projects=2))
        finally:
            gate.open(*mesh.nodes)
        check_passes(mesh[0], first)
        assert any("step=unpack" in pathlib.Path(node.log).read_text() for node in mesh.nodes)
