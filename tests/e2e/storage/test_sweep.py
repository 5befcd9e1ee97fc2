"""Backup, restore, `verify` and the sweep find damage, and only files that nobody needs are removed."""

from __future__ import annotations

import hashlib
import os
import pty
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import damage
import exposition
import pytest
import zips
from course import STAFF, Course, token_options
from node import PROGRAM, Node, environment

RESULT, RECORDS, BLOB, TREE = "evals/2*/*.json", "snap/*.jsonl", "blobs/*/*.zst", "cache/*/src/steps.py"
LONG_AGO = (1_000_000_000, 1_000_000_000)


def command(*words: str | Path, code: int = 0) -> str:
    done = subprocess.run([PROGRAM, *words], capture_output=True, text=True, check=False, env=environment())
    assert done.returncode == code, done
    return done.stdout + done.stderr


def grade_and_adjust(node: Node) -> None:
    id = damage.grade(node)
    assert node.request("PUT", f"/evaluation/{id}/marks/tom", b'{"mark": 15, "comment": "oral"}').status == 200


@pytest.fixture(scope="module")
def graded(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A settled data folder without environments, and its backup."""
    folder = tmp_path_factory.mktemp("graded")
    with Node(folder, is_warm=True) as node:
        grade_and_adjust(node)
        damage.settle(node)
    for name in ("envs", "runtime"):
        shutil.rmtree(folder / "data" / name)
    command("backup", folder / "backup", "--data", folder / "data")
    return folder


@pytest.fixture
def data(graded: Path, tmp_path: Path) -> Path:
    return Path(shutil.copytree(graded / "data", tmp_path / "data", symlinks=True))


@pytest.fixture
def backup(graded: Path, tmp_path: Path) -> Path:
    return Path(shutil.copytree(graded / "backup", tmp_path / "backup"))


@pytest.fixture
def node(data: Path) -> Iterator[Node]:
    with Node(data.parent, start=False) as stopped:
        yield stopped


def contents(folder: Path) -> dict[Path, bytes]:
    return {path.relative_to(folder): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def stored(data: Path) -> set[Path]:
    return {*data.glob("blobs/??/*"), *data.glob("cache/*")}


def id_in(data: Path) -> str:
    return min(data.glob(RESULT)).name.partition(".")[0]


def wait_logged(node: Node, event: str) -> None:
    node.wait_until(lambda: event in Path(node.log).read_text(), event)


def plant(data: Path, content: bytes) -> Path:
    name = hashlib.blake2b(content, digest_size=32).hexdigest()
    path = data / "blobs" / name[:2] / f"{name}.log"
    path.write_bytes(content)
    return path


def assert_restores(backup: Path, folder: Path) -> None:
    command("restore", backup, "--data", folder / "data")
    with Node(folder) as node:
        projects = node.evaluation(id_in(backup))["projects"]
        assert (projects["ida"]["nota"], projects["tom"]["mark"]) == (20, 15)


@pytest.mark.parametrize("way", damage.WAYS)
@pytest.mark.parametrize("kind", [RESULT, RECORDS, BLOB])
def test_a_backup_keeps_its_good_copy(data: Path, backup: Path, kind: str, way: str) -> None:
    before, id, victim = contents(backup), id_in(data), min(data.glob(kind))
    damage.WAYS[way](victim)
    sound = plant(data, b"new")
    may_be_evicted = way == "removed" and kind == BLOB
    said = command("backup", backup, "--data", data, code=0 if may_be_evicted else 3)
    assert may_be_evicted or (id if kind == RESULT else victim.name) in said
    assert contents(backup) == {**before, sound.relative_to(data): b"new"}


def test_a_damaged_backup_is_named_and_repaired(data: Path, backup: Path, tmp_path: Path) -> None:
    before = contents(backup)
    victims = [min(backup.glob(kind)) for kind in (RESULT, BLOB, "nodes/*/*", "backup.json")]
    for victim in victims:
        damage.zero(victim)
    for said in (command("verify", backup, code=3), command("restore", backup, "--data", tmp_path / "part", code=3)):
        assert all(str(victim) in said for victim in victims)
    command("verify", tmp_path / "part")
    command("backup", backup, "--data", data)
    assert contents(backup) == before
    assert_restores(backup, tmp_path / "new")


@pytest.mark.parametrize("kind", [RESULT, RECORDS, BLOB, TREE, "node.a.json"])
def test_verify_names_damage_and_changes_nothing(data: Path, kind: str) -> None:
    victim = min(data.glob(kind))
    damage.truncate(victim)
    before = contents(data)
    assert victim.name in command("verify", data, code=3)
    assert contents(data) == before


def test_verify_passes_absent_blobs_and_a_torn_log(data: Path) -> None:
    assert "absent sources" not in command("verify", data)
    min(data.glob(BLOB)).unlink()
    (data / "log" / "000099.jsonl").write_bytes(min(data.glob(RECORDS)).read_bytes()[:30])
    assert "absent sources and outputs: 1;" in command("verify", data)
    assert "neither a data folder nor a backup" in command("verify", data / "blobs", code=4)


def test_verify_shows_its_progress(backup: Path) -> None:
    screen, terminal = pty.openpty()
    with open(screen, "rb") as shown, open(terminal, "wb") as stderr:
        subprocess.run([PROGRAM, "verify", backup], stderr=stderr, check=True, env={**environment(), "TERM": "xterm"})
        os.write(terminal, b"\n")
        assert b"#####] " in shown.readline()


def test_the_sweep_removes_only_garbage(node: Node, data: Path, tmp_path: Path) -> None:
    needed, blobs = stored(data), list(data.glob("blobs/??/*"))
    old, young = plant(data, b"old"), plant(data, b"young")
    tree = shutil.copytree(min(data.glob("cache/*")), data / "cache" / ("0" * 64), symlinks=True)
    for path in (old, *blobs):
        os.utime(path, LONG_AGO)
    command("verify", data)
    command("backup", tmp_path / "backup", "--data", data)
    (data / "SWEEP").write_text("log\n")
    node.start()
    node.wait_until(lambda: not old.exists() and not tree.exists(), "the garbage to be removed")
    node.stop()
    assert stored(data) == needed | {young}
    assert {path.stat().st_atime for path in blobs} == {LONG_AGO[0]}
    assert (data / "SWEEP").read_text() == ""


def test_the_sweep_continues_at_its_cursor(node: Node, data: Path) -> None:
    first, *_, last = sorted(data.glob(BLOB))
    source = min(data.glob(TREE))
    for path in (first, last, source):
        damage.change_byte(path)
    (data / "SWEEP").write_text(str(first.relative_to(data)))
    node.start()
    wait_logged(node, "sweep_ended")
    node.wait_until((data / "quarantine" / last.name).exists, "the quarantine")
    assert first.exists() and not source.exists()
    assert node.request("DELETE", f"/evaluation/{id_in(data)}?purge=1").status == 200
    node.stop()
    assert not stored(data) and not contents(data / "quarantine")


@pytest.mark.ci
def test_the_sweep_finds_a_damaged_environment(tmp_path: Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        node.stop()
        min(Path(node.data).glob("envs/*/lib/*/site-packages/_pytest/python.py")).unlink()
        Path(node.data, "SWEEP").write_text("log\n")
        wait_logged(node.start(), "env_damaged")


@pytest.mark.parametrize("way", ["truncated", "removed"])
def test_the_files_of_a_lost_result_stay(node: Node, data: Path, way: str) -> None:
    before = stored(data)
    for path in before:
        os.utime(path, LONG_AGO)
    damage.WAYS[way](min(data.glob(RESULT)))
    (data / "SWEEP").write_text("log\n")
    node.start_waiting()
    node.wait_until(lambda: "sweep_held" in node.tail() or stored(data) != before, "a verdict")
    node.stop()
    assert stored(data) == before


def test_a_deletion_survives_a_crash_and_a_restore(node: Node, data: Path, backup: Path, tmp_path: Path) -> None:
    id = id_in(data)
    node.start()
    assert node.request("DELETE", f"/evaluation/{id}?purge=1").status == 200
    node.kill()
    node.start()
    node.wait_until(lambda: not stored(data) and not os.listdir(data / "deleted"), "the files to be removed")
    node.stop()
    assert not any(b"k < 3" in text for text in contents(data).values())
    command("backup", backup, "--data", data)
    command("restore", backup, "--data", tmp_path / "new" / "data")
    with Node(tmp_path / "new") as new:
        assert new.get(f"/evaluation/{id}").status == 404


@pytest.mark.ci
def test_a_deletion_spares_shared_files(tmp_path: Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        data = Path(node.data)
        damage.grade(node)
        needed = stored(data)
        node.stop()
        node.start()
        other = damage.grade(node, damage.TESTS + "# other tests\n")
        assert stored(data) > needed
        assert node.request("DELETE", f"/evaluation/{other}?purge=1").status == 200
        wait_logged(node, "eval_deleted")
        assert stored(data) == needed
        command("verify", data)


@pytest.mark.ci
def test_hand_ins_do_not_evict_other_sources(tmp_path: Path) -> None:
    with Node(tmp_path, *token_options(tmp_path), "--keep-bytes", "64M", is_warm=True) as node:
        data = Path(node.data)
        course = Course.create(node, STAFF, {"test_a.py": zips.passing(1)}, "Ana\n")
        before = set(data.glob(BLOB))
        course.hand_in("Ana", {"steps.py": "k = 1\n"})
        course.wait_marked()
        node.stop()
        subprocess.run(["fallocate", "--keep-size", "--length=72M", min(set(data.glob(BLOB)) - before)], check=True)
        other = plant(data, b"an exam")
        os.utime(other, (time.time() + 86400,) * 2)
        node.start("--keep", "1s")  # the node then checks its limits at once
        wait_logged(node, "kept_over_limit")
        metrics = exposition.read(course.ask("GET", "/metrics").body)
        assert metrics.value("testmesh_store_blobs_needed_bytes") >= 72 << 20
    assert other.exists()
