"""An absent file is a loss only if it cannot have been evicted and no peer has it."""

import re
from pathlib import Path

import damage
import pytest
import zips
from course import STAFF, Course, mesh_with_tokens
from node import Node

pytestmark = pytest.mark.ci


def sources(node: Node) -> dict[str, Path]:
    return {path.stem: path for path in Path(node.data).glob("blobs/??/*.zst")}


def lost(node: Node) -> set[str]:
    log = Path(node.log).read_text()
    ended = re.findall(r"loss_ended.*?\bid=(\d+)", log)
    found = re.findall(r"loss_found.*?\bid=(\d+) kind=blob file=blobs/../(\w+)", log)
    return {name for id, name in found if id not in ended}


def test_losses_last_until_a_peer_has_the_files(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 2, "--slots", "1", "--allow-single") as mesh:
        node, peer = mesh.nodes
        mesh.start()
        course = Course.create(node, STAFF, {"test_a.py": damage.TESTS}, "Ida\n")
        before = set(sources(node))
        course.hand_in("Ida", {"steps.py": damage.CLASS["ida/steps.py"]})
        assert course.wait_marked() == {"Ida": 20}
        handed_in = set(sources(node)) - before

        def upload(tests: int) -> tuple[str, str]:
            """Returns the id of an ordinary evaluation, and the hash of its sources."""
            known = set(sources(node))
            archive = zips.of_files({"p/test_a.py": zips.passing(tests)})
            id = node.submit(archive, headers={"Authorization": f"Bearer {STAFF}"})
            assert course.get(f"/evaluation/{id}?wait=180")["status"] == "done"
            (name,) = set(sources(node)) - known
            return id, name

        (id, damaged), (_, evictable) = upload(1), upload(2)
        node.stop()
        peer.stop()
        node.start()
        node.stop()
        files = sources(node)
        damage.truncate(files[damaged])
        for name in (*handed_in, evictable):
            files[name].unlink()

        node.start()
        node.wait_until(lambda: lost(node) == handed_in, "the loss of the hand-in")
        assert handed_in and course.ask("GET", f"/evaluation/{id}/sources/p").status == 410
        node.wait_until(lambda: damaged in lost(node), "the loss of the damaged file")
        assert lost(node) == {*handed_in, damaged}

        peer.start()
        node.wait_until(lambda: not lost(node) and sources(node) == files, "the files to be back")
        assert course.ask("GET", f"/evaluation/{id}/sources/p").status == 200
