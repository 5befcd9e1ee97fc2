"""Two meshes with one key stay apart when an address passes from one to the other."""

import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import zips
from mesh import AGREE_S, Member, Mesh
from node import PROGRAM, environment

pytestmark = pytest.mark.ci


@pytest.fixture
def mesh(tmp_path: Path) -> Iterator[Mesh]:
    """The second node has joined the first. The third does not run, and no node has a lasting --join."""
    with Mesh(tmp_path, 3, start=False) as nodes:
        for node in nodes.nodes:
            node.forget(nodes.nodes)
        nodes[0].start()
        nodes[1].start("--join", nodes[0].home)
        yield nodes.wait_agree()


def evaluate(node: Member, name: str) -> str:
    return str(node.wait_done(node.submit(zips.of_files(zips.project(name, test_a=zips.passing(1)))))["id"])


def wipe(node: Member) -> None:
    node.kill()
    shutil.rmtree(node.data)


def expect_ignored(node: Member, stranger: Member, times: int = 1) -> None:
    def is_logged() -> bool:
        assert stranger.home not in node.members()
        lines = Path(node.log).read_text().splitlines()
        return sum("stranger_ignored" in line and stranger.home in line for line in lines) >= times

    node.wait_until(is_logged, "the log to name the stranger", AGREE_S)


def test_only_an_explicit_join_merges_two_meshes(mesh: Mesh) -> None:
    first, reused, second = mesh.nodes
    exam, trial = evaluate(first, "exam"), evaluate(second.start(), "trial")
    wipe(reused)
    reused.start("--join", second.home)
    expect_ignored(reused, first)
    mesh.wait_agree([first])

    first.stop()  # From here on it has the address only from peers.txt.
    reused.stop()
    times = Path(reused.log).read_text().count("stranger_ignored")
    reused.restart()
    first.restart()
    expect_ignored(reused, first, times + 1)
    assert [node.get_json("/evaluation")["evaluations"] for node in mesh.nodes] == [[exam], [trial], [trial]]

    subprocess.run([PROGRAM, "join", reused.home, "--data", first.data], check=True,
                   env={**environment(), "TESTMESH_NODE": f"http://{first.home}"})
    mesh.wait_agree().wait_same(exam)


def test_an_empty_node_is_adopted_unless_it_waits_for_another_mesh(mesh: Mesh) -> None:
    first, reused, absent = mesh.nodes
    wipe(reused)
    reused.launch("--join", absent.home)  # It never becomes ready.
    reused.address = reused.home
    expect_ignored(reused, first)
    wipe(reused)
    reused.start()
    mesh.wait_agree()


def test_a_single_node_with_results_is_not_adopted(mesh: Mesh) -> None:
    first, reused, single = mesh.nodes
    evaluate(single.start(), "trial")
    single.stop()
    reused.kill()
    single.home = reused.home
    expect_ignored(single.restart(), first)
