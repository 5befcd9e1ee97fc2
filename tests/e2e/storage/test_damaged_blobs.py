"""Each reader of a blob treats a damaged file like a missing one."""

from __future__ import annotations

import io
import json
import shutil
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import damage
import pytest
import wrong
import zips
from gate import Gate
from mesh import Mesh
from node import Answer, Node

pytestmark = pytest.mark.harmless

TESTS = damage.TESTS + "    print('a line')\nopen('made', 'w').write('a file')\n"
MODULE = "tom/tests/test_a.py"
READERS = {  # a route, and the kind of blob that it reads
    "tests": "jsonl",
    "sources/ida": "zst",
    "sources.zip": "zst",
    "code/ida/steps.py": "zst",
    f"logs/{MODULE}": "log",
    f"logs/{MODULE}?from=0": "log",
    "logs/ida": "txt",
    "recipes/ida": "txt",
    f"files/{MODULE}": "zip",
}
WAYS = {**damage.WAYS, "unreadable": damage.make_unreadable}


def blobs(node: Node, ext: str = "*") -> list[Path]:
    return list(Path(node.data).glob(f"blobs/??/*.{ext}"))


def spoil(node: Node, ext: str, way: str) -> list[Path]:
    files = blobs(node, ext)
    assert files
    for file in files:
        WAYS[way](file)
    return files


def content(response: Answer) -> object:
    """Leaves out the dates of a zip."""
    assert response.status == 200 and "missing-details" not in response.headers, response
    if response.headers["content-type"] != "application/zip":
        return response.body
    archive = zipfile.ZipFile(io.BytesIO(response.body))
    return {name: archive.read(name) for name in archive.namelist()}


def marks(document: dict[str, Any]) -> dict[str, float | None]:
    return {name: project["nota"] for name, project in document["projects"].items()}


def rerun(node: Node, id: str) -> Answer:
    body = json.dumps({"projects": list(damage.MARKS)})
    return node.request("POST", f"/evaluation/{id}/rerun", body, {"Content-Type": "application/json"})


class Graded:
    """A node with the graded class and all of its blobs."""

    def __init__(self, node: Node, *peers: Node) -> None:
        self.node = node
        self.id = damage.grade(node, TESTS, {"fetch": ["made"]})
        for reader in (*peers, node):
            reader.wait_done(self.id)
            self.sound = {route: content(reader.get(f"/evaluation/{self.id}/{route}")) for route in READERS}
        self.files = {file: file.read_bytes() for file in blobs(node)}

    def get(self, route: str) -> Answer:
        return self.node.get(f"/evaluation/{self.id}/{route}")

    def restore(self) -> Graded:
        fresh = Path(self.node.data).with_name("fresh")
        for file, sound in self.files.items():
            fresh.write_bytes(sound)
            fresh.rename(file)
        return self


@pytest.fixture(scope="module")
def single(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Graded]:
    with Node(tmp_path_factory.mktemp("single"), is_warm=True) as node:
        yield Graded(node)


@pytest.fixture(scope="module")
def member(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Graded]:
    with Mesh(tmp_path_factory.mktemp("mesh"), 3, ["--slots", "1"]) as mesh:
        yield Graded(*mesh.nodes)


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("route", READERS)
def test_a_peer_repairs_the_file(member: Graded, route: str, way: str) -> None:
    files = spoil(member.restore().node, READERS[route], way)
    assert content(member.get(route)) == member.sound[route]
    assert any(not file.is_symlink() and file.exists() and file.read_bytes() == member.files[file] for file in files)


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("route", READERS)
def test_a_single_node_admits_the_gap(single: Graded, route: str, way: str) -> None:
    files = spoil(single.restore().node, READERS[route], way)
    response = single.get(route)
    gone = [file.name for file in files if not file.exists()]
    assert gone
    if READERS[route] == "jsonl":
        assert response.headers["missing-details"] == "2" and b"test_0" not in response.body
    else:
        assert response.status in (404, 410), response
        assert any(name in response.json()["detail"] for name in gone), response
    if way != "removed":
        assert all(Path(single.node.data, "quarantine", name).exists() for name in gone)
    assert marks(single.node.evaluation(single.id)) == damage.MARKS


def test_an_upload_replaces_damaged_sources(single: Graded) -> None:
    node = single.restore().node
    files = spoil(node, "zst", "truncated")
    assert marks(node.evaluation(damage.grade(node, TESTS))) == damage.MARKS
    assert all(file.read_bytes() == single.files[file] for file in files)


@pytest.mark.ci
def test_deleted_sources_leave_the_quarantine(own_node: Node) -> None:
    id = damage.grade(own_node)
    quarantine = Path(own_node.data, "quarantine")
    spoil(own_node, "zst", "changed")
    assert own_node.get(f"/evaluation/{id}/sources/ida").status == 410 and any(quarantine.iterdir())
    assert own_node.request("DELETE", f"/evaluation/{id}?purge=1").status < 300
    own_node.wait_until(lambda: not any(quarantine.iterdir()), "an empty quarantine", 120)


def test_a_rerun_fetches_or_names_the_file(single: Graded, member: Graded) -> None:
    spoil(member.restore().node, "zst", "changed")
    assert marks(member.node.wait_done(rerun(member.node, member.id).json()["id"])) == damage.MARKS
    files = spoil(single.restore().node, "zst", "changed")
    response = rerun(single.node, single.id)
    assert response.status == 410 and any(file.name in response.json()["detail"] for file in files), response


@pytest.mark.ci
def test_a_counterexample_is_repaired(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2, ["--slots", "1"]) as mesh:
        found = mesh[0].stress(wrong.WRONG[0].request("py", rounds=10))
        assert mesh[1].get_json(f"/stress/{found['id']}?wait=120")["counterexample"] == found["counterexample"]
        spoil(mesh[0], "jsonl", "zeroed")
        assert mesh[0].get_json(f"/stress/{found['id']}")["counterexample"] == found["counterexample"]


@pytest.mark.parametrize("count", [1, 3])
@pytest.mark.parametrize("ext", ["zst", "sealed"])
@pytest.mark.parametrize(
    "way", [pytest.param(w, marks=pytest.mark.ci if w == "changed" else pytest.mark.soak) for w in WAYS]
)
def test_an_unfinished_evaluation(tmp_path: Path, way: str, ext: str, count: int) -> None:
    """Only the last node of three keeps its files."""
    gate = Gate()
    module = gate.module + "    assert len(os.environ['KEY']) == 12\n"
    secret = ("env", None, "application/json", b'{"KEY": "twelve bytes"}')
    with Mesh(tmp_path, count, ["--slots", "1", *["--allow-single"] * (count == 1)]) as mesh:
        id = mesh[0].submit(zips.of_files(zips.project("ida", test_a=module)), fields=[secret])
        mesh.wait(lambda: all(blobs(node, ext) for node in mesh.nodes), "all copies", 120)
        mesh.kill_all()
        mesh.start()  # empties the logs, which would rebuild the files
        mesh.kill_all()
        for node in mesh.nodes[:2]:
            (file,) = spoil(node, ext, way)
            shutil.rmtree(Path(node.data, "cache"), ignore_errors=True)
        gate.open(*mesh.start().nodes)
        document = mesh[0].wait_done(id)
        assert marks(document) == {"ida": 20 if count > 1 else None}, document
        assert count > 1 or f"{file.stem} is missing or damaged" in json.dumps(document)
        assert not list(tmp_path.glob("*/data/quarantine/*.sealed"))
