"""Nodes give each other what they have installed; where that fails, each installs by itself."""
from __future__ import annotations

import pathlib
import shutil
import subprocess
import threading
from collections.abc import Iterator

import pytest
import zips
from mesh import Member, Mesh
from node import PROGRAM
from packages import Index

pytestmark = [pytest.mark.ci,
              pytest.mark.skipif(not shutil.which("uv"), reason="only uv names the packages before it installs them")]

USES = """
import os, subprocess, {name}

def test():
    assert os.path.exists({name}.__spec__.cached)
    assert hasattr({name}, "RESULTS") or subprocess.check_output(["{name}"]) == b"{name}\\n"
"""


class SlowIndex(Index):
    """Gives wheels only while `is_open` is set."""

    def __init__(self) -> None:
        super().__init__()
        self.is_open = threading.Event()
        self.is_open.set()

    def page(self, path: str) -> bytes | None:
        if path.endswith(".whl"):
            self.is_open.wait(120)
        return super().page(path)

    def downloads(self, name: str) -> int:
        return sum(line.startswith(f"GET /files/{name}-") and ".whl " in line for line in self.asked)


@pytest.fixture(scope="module")
def index() -> Iterator[SlowIndex]:
    with SlowIndex() as running:
        yield running


@pytest.fixture(scope="module")
def common(tmp_path_factory: pytest.TempPathFactory, index: SlowIndex) -> Iterator[Mesh]:
    with Mesh(tmp_path_factory.mktemp("mesh"), 3, ["--slots", "1", "--log-level", "debug"], start=False) as nodes:
        for node in nodes.nodes:
            node.env = {"PIP_EXTRA_INDEX_URL": index.url}
        yield nodes


@pytest.fixture
def mesh(common: Mesh) -> Mesh:
    return common.start()


def logged(node: Member, words: str) -> int:
    return pathlib.Path(node.log).read_text().count(words)


def having(mesh: Mesh, name: str) -> list[Member]:
    """The nodes that have a finished environment with this package."""
    return [node for node in mesh.nodes for marker in pathlib.Path(node.data).glob("envs/*/.testmesh.json")
            if list(marker.parent.glob(f"lib/*/site-packages/{name}.py"))]


def submit(node: Member, name: str, count: int = 1, wait_s: int = 0) -> str:
    text = USES.format(name=name) + f"    __import__('time').sleep({wait_s})\n"
    return node.submit(zips.of_files({f"p{number}/{path}": f"{content}\n# {number}\n" for number in range(count)
                                      for path, content in (("requirements.txt", name), ("test_it.py", text))}))


def check_passes(node: Member, id: str) -> None:
    assert node.wait_done(id)["_run_info"]["nota"] == 20, list(node.tests(id))


def spread(mesh: Mesh, name: str) -> None:
    """Keeps all nodes busy with a class until each has its environment."""
    id = submit(mesh[0], name, count=30, wait_s=600)
    mesh.wait(lambda: len(set(having(mesh, name))) == len(mesh.nodes), "all have the environment", 200)
    assert mesh[0].request("DELETE", f"/evaluation/{id}").status == 202
    check_passes(mesh[0], submit(mesh[0], name, count=6))


def test_a_wheel_is_downloaded_once(mesh: Mesh, index: SlowIndex, tmp_path: pathlib.Path) -> None:
    index.add_wheel("xparcelonce")
    spread(mesh, "xparcelonce")
    assert index.downloads("xparcelonce") == 1
    assert sorted(logged(node, "step=compile") for node in mesh.nodes) == [0, 0, 1]
    giver = next(node for node in mesh.nodes if list(pathlib.Path(node.data).glob("blobs/**/*.env")))
    subprocess.run([PROGRAM, "backup", "--data", giver.data, tmp_path / "backup"], check=True)
    assert not list(tmp_path.rglob("*.env")), "a backup leaves out what can be installed again"


@pytest.mark.soak
def test_what_was_built_stays_on_its_machine(mesh: Mesh, index: SlowIndex) -> None:
    index.add("xparcelbuilt")
    spread(mesh, "xparcelbuilt")
    assert all(logged(node, "step=builds") for node in mesh.nodes)


@pytest.mark.soak
def test_an_environment_is_given_after_a_restart(mesh: Mesh, index: SlowIndex) -> None:
    index.add_wheel("xparcelkept")
    check_passes(mesh[0], submit(mesh[0], "xparcelkept"))
    for node in having(mesh, "xparcelkept"):
        node.stop()
        node.restart()
        mesh.wait(lambda node=node: not list(pathlib.Path(node.data).glob("blobs/*/*.env")), "old parcels are gone", 60)
    spread(mesh.wait_agree(), "xparcelkept")
    assert index.downloads("xparcelkept") == 1


@pytest.mark.soak
def test_a_parcel_that_cannot_be_unpacked_costs_a_download(mesh: Mesh, index: SlowIndex) -> None:
    index.add_wheel("xparcelodd")
    for node in mesh.nodes[1:]:  # a second node might help to prepare, and get the parcel before it is spoilt
        node.stop()
    check_passes(mesh.wait_agree()[0], submit(mesh[0], "xparcelodd"))
    (module,) = pathlib.Path(mesh[0].data).glob("envs/*/lib/*/site-packages/xparcelodd.py")
    (module.parent / "__pycache__" / "no\\bundle has this name").touch()  # elsewhere it would count as damage
    spread(mesh.start(), "xparcelodd")
    assert index.downloads("xparcelodd") > 1 and any(logged(node, "env_not_unpacked") for node in mesh.nodes)


@pytest.mark.soak
def test_a_damaged_environment_is_not_passed_on(mesh: Mesh, index: SlowIndex) -> None:
    def modules() -> list[pathlib.Path]:
        pattern = "envs/" + "?" * 64 + "/lib/*/site-packages/xparcelbad.py"
        return [path for node in mesh.nodes for path in pathlib.Path(node.data).glob(pattern)]

    index.add_wheel("xparcelbad")
    for node in mesh.nodes[1:]:
        node.stop()
    check_passes(mesh.wait_agree()[0], submit(mesh[0], "xparcelbad"))
    (module,) = modules()
    module.write_text("")
    spread(mesh.start(), "xparcelbad")
    mesh.wait(lambda: logged(mesh[0], "env_evict"), "the damaged environment is removed", 60)
    assert logged(mesh[0], "env_damaged") == 1
    assert all(path.read_text() for path in modules() if not path.is_relative_to(mesh[0].data))


@pytest.mark.soak
def test_the_node_that_installs_for_all_is_killed(mesh: Mesh, index: SlowIndex) -> None:
    index.add_wheel("xparcellost")
    index.is_open.clear()
    before = {node: (logged(node, "step=resolve"), set(pathlib.Path(node.data).glob("envs/*/bin")))
              for node in mesh.nodes}
    id = submit(mesh[0], "xparcellost", count=18)
    mesh.wait(lambda: all(logged(node, "step=resolve") > before[node][0] for node in mesh.nodes)
              and index.downloads("xparcellost"), "one installs, the others wait", 100)
    (installer,) = [node for node in mesh.nodes if set(pathlib.Path(node.data).glob("envs/*/bin")) - before[node][1]]
    installer.kill()
    index.is_open.set()
    check_passes(mesh.alive()[0], id)
