"""A node dies at the very moment that a module shows as done: what was shown stays so, and every survivor
goes on to say what its tests said and what was printed. SEED=… repeats a choice of victims."""

import os
import random
import urllib.parse
from collections.abc import Iterator
from typing import Any

import pytest
import zips
from mesh import Member, Mesh
from node import FULL

pytestmark = pytest.mark.ci

MODULES = 12
KILLS = 40 if FULL else 3
PROJECT = "steady"
MODULE = '''import time


def test_one():
    time.sleep(0.05)


def test_two():
    pass
'''
PATHS = [f"tests/test_{number:02}.py" for number in range(MODULES)]
WHO = ("executor", "asked", "owner")

Rows = dict[str, dict[str, Any]]


def work() -> bytes:
    return zips.of_files({f"{PROJECT}/{path}": MODULE for path in PATHS})


@pytest.fixture(scope="module")
def mesh(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mesh]:
    made = Mesh(tmp_path_factory.mktemp("mesh"), 4, ["--slots", "2"], start=False)
    with made.start():
        yield made


def shown(node: Member, id: int) -> Rows:
    """What a node says of the modules that it shows as done."""
    document = node.try_json(f"/evaluation/{id}") or {"module_results": {}}
    rows = document["module_results"].get(PROJECT, {})
    return {path: row for path, row in rows.items() if row["outcome"] == "passed"}


def wait_more(mesh: Mesh, node: Member, id: int, count: int) -> Rows:
    """Until more than so many modules are done, and not a moment longer."""
    def more() -> Rows | None:
        rows = shown(node, id)
        return rows if len(rows) > count else None

    return mesh.wait(more, f"more than {count} modules done", 60, pause=0.002)


def check_evidence(node: Member, id: int) -> None:
    found = {(item["module"], item["test"].rpartition("::")[2]): item["outcome"] for item in node.tests(id)}
    assert found == {(path, test): "passed" for path in PATHS for test in ("test_one", "test_two")}, \
        f"{node} lacks {sorted(set(PATHS) - {path for path, _ in found})}"
    for path in PATHS:
        said = node.get(f"/evaluation/{id}/logs/{PROJECT}/{urllib.parse.quote(path)}")
        assert said.status == 200 and path in said.body.decode(), (node, path, said)


def test_what_was_shown_is_there_whoever_dies(mesh: Mesh) -> None:
    seed = int(os.environ.get("SEED", "0")) or random.SystemRandom().randrange(1, 2**31)
    print(f"SEED={seed}")
    rng = random.Random(seed)
    for number in range(KILLS):
        owner, asked = rng.sample(mesh.nodes, 2)
        id = owner.submit(work())
        before = wait_more(mesh, asked, id, rng.randrange(MODULES - 1))
        rows = wait_more(mesh, asked, id, len(before)) if len(before) < MODULES else before
        newest = rows[next(iter(rows.keys() - before.keys()), PATHS[0])]
        victim = {"executor": next(node for node in mesh.nodes if node.home == newest["node"]),
                  "asked": asked, "owner": owner}[WHO[number % len(WHO)]]
        victim.kill()
        document = mesh.wait_same(id)
        assert document["executed"] == MODULES
        after = document["module_results"][PROJECT]
        assert {path: after[path] for path in rows} == rows
        for node in mesh.alive():
            check_evidence(node, id)
        mesh.start()
        assert mesh.wait_same(id) == document
        check_evidence(victim, id)
