"""A node whose files are damaged while it runs costs nobody a mark, and no project makes a sound node sick."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import zips
from mesh import Mesh
from node import HANG_S, PROGRAM, Node, environment
from packages import Index
from workers import new_worker

pytestmark = pytest.mark.ci

TESTS = "import time, fare\ndef test():\n    time.sleep({})\n    assert fare.of(2) == 4\n"
PASSING = {"p/test_a.py": "def test():\n    pass\n"}


def mark_class(node: Node, name: str, count: int = 10) -> list[float | None]:
    """The tests of a class take time, so that all nodes get some."""
    files = {f"{name}{i}/fare.py": f"# {name} {i}\ndef of(zones):\n    return 2 * zones\n" for i in range(count)}
    tests = zips.of_files({"tests/test_fare.py": TESTS.format(3 if count > 1 else 0)})
    done = node.wait_done(node.submit(zips.of_files(files), fields=[("tests", "tests.zip", "application/zip", tests)]))
    return [project["nota"] for project in done["projects"].values()]


def run(node: Node, files: dict[str, str]) -> dict[str, Any]:
    done: dict[str, Any] = node.wait_done(node.submit(zips.of_files(files)))
    return done


def logged(node: Node, event: str) -> int:
    return Path(node.log).read_text().count(event)


def clean(folder: Path) -> None:
    for path in list(folder.rglob("*")):
        if path.is_symlink() or path.is_file():
            path.unlink(missing_ok=True)


def break_pytest(node: Node) -> None:
    (folder,) = Path(node.data).glob("envs/*/lib/*/site-packages/_pytest/assertion")
    shutil.rmtree(folder)


@pytest.mark.soak
def test_a_worker_with_a_cleaned_folder_costs_no_mark(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2, ["--slots", "1"]) as mesh:
        worker = new_worker(mesh, "--slots", "2").start()
        assert mark_class(mesh[0], "first") == [20] * 10
        worker.wait_until(lambda: logged(worker, "env_built"), "its environment", HANG_S)
        clean(Path(worker.data))
        assert mark_class(mesh[0], "second") == [20] * 10
        worker.wait_until(lambda: logged(worker, "rebuild_passed"), "the rebuild", HANG_S)


@pytest.mark.soak
def test_a_worker_without_its_folders_says_so_and_restarts(tmp_path: Path) -> None:
    with Mesh(tmp_path, 1, ["--slots", "1"]) as mesh:
        worker = new_worker(mesh, "--slots", "2").start()
        (blobs,) = Path(worker.data).glob("*/blobs")
        shutil.rmtree(blobs)
        assert mark_class(mesh[0], "eva", 4) == [20] * 4
        assert logged(worker, "data folder was deleted")
        worker.wait_until(lambda: logged(worker, "node_ready") == 2 and worker.get("/readyz").status == 200,
                          "the restart", HANG_S)


def test_a_full_node_with_a_damaged_pytest_costs_no_mark(tmp_path: Path) -> None:
    with Mesh(tmp_path, 3, ["--slots", "2"], start=False) as mesh:
        sick = mesh[0]
        mesh.start(sick)
        run(sick, PASSING)  # its environment is trusted now, and a class needs another Python server
        mesh.start()
        break_pytest(sick)
        assert mark_class(sick, "eva") == [20] * 10
        sick.wait_until(lambda: logged(sick, "rebuild_passed"), "the rebuild", HANG_S)
        assert [logged(node, "self_check_failed") for node in mesh.nodes] == [1, 0, 0]


@pytest.mark.soak
def test_damage_soon_after_a_passed_check_is_found(tmp_path: Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        assert run(node, {**PASSING, "p/conftest.py": "import absent\n"})["projects"]["p"]["nota"] == 0
        break_pytest(node)
        assert mark_class(node, "eva", 1) == [20]
        assert logged(node, "self_check_passed") == logged(node, "self_check_failed") == 1


@pytest.mark.soak
def test_a_sick_node_does_not_list_the_modules(tmp_path: Path) -> None:
    files = {**PASSING, "p/conftest.py": "collect_ignore = ['test_b.py']\n", "p/test_b.py": "assert False\n"}
    with Node(tmp_path, "--no-fork-server", is_warm=True) as node:
        run(node, PASSING)
        break_pytest(node)
        done = run(node, files)
        assert done["projects"]["p"]["nota"] == 20 and len(done["module_results"]["p"]) == 1


def test_a_cleaned_tree_is_unpacked_again(tmp_path: Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        mark_class(node, "eva", 1)
        clean(Path(node.data, "cache"))
        assert mark_class(node, "eva", 1) == [20]
        assert logged(node, "tree_damaged") and not logged(node, "self_check_failed")


@pytest.mark.soak
def test_a_package_that_breaks_pytest_leaves_the_node_in_service(tmp_path: Path) -> None:
    with Index() as index, Node(tmp_path, env={"PIP_EXTRA_INDEX_URL": index.url}) as node:
        entry = {"tmbreaker-1.0.dist-info/entry_points.txt": "[pytest11]\ntmbreaker = tmbreaker\n"}
        index.add_wheel("tmbreaker", more={**entry, "tmbreaker.py": "raise RuntimeError('broken plugin')\n"})
        done = run(node, {**PASSING, "p/requirements.txt": "tmbreaker\n"})
        assert done["projects"]["p"]["nota"] == 0 and "broken plugin" in str(done)
        assert logged(node, "self_check_passed") and not logged(node, "self_check_failed")


def test_ordinary_failures_need_no_check(tmp_path: Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        run(node, {**PASSING, "p/test_b.py": "import absent\n", "p/test_c.py": "def test():\n    assert False\n"})
        assert not logged(node, "self_check_")


@pytest.mark.soak
def test_without_a_sound_node_there_is_no_mark_until_a_rebuild_passes(tmp_path: Path) -> None:
    with Mesh(tmp_path, 1, ["--no-tests"]) as mesh:
        full, worker = mesh[0], new_worker(mesh).start()
        run(full, PASSING)
        (loader,) = Path(worker.data).glob("*/runtime/loader.py")
        loader.unlink()
        loader.mkdir()  # so it cannot be written again
        assert mark_class(full, "eva", 1) == [None]
        assert "failed its self-check" in str(run(full, PASSING))
        ready = worker.get("/readyz")
        assert ready.status == 503 and ready.json()["type"].endswith("sick")
        shown = subprocess.run([PROGRAM, "mesh", "--node", full.home], env=environment(), capture_output=True,
                               text=True, timeout=HANG_S, check=False).stdout
        assert "worker-1 has failed its self-check" in shown

        loader.rmdir()
        worker.wait_until(lambda: worker.get("/readyz").status == 200, "the rebuild", HANG_S)
        assert mark_class(full, "eva", 1) == [20]
