"""An edited project is stored as a base and one patch, and behaves as if it had been sent whole."""

from __future__ import annotations

import ctypes
import io
import json
import os
import random
import shutil
import stat
import subprocess
import sys
import time
import zipfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import damage
import plugin_runs
import pytest
from mesh import Mesh
from node import PROGRAM, ROOT, Answer, Node, environment, form
from tap import Tap
from workers import new_worker

sys.path.insert(0, os.path.join(ROOT, "python"))

from testmesh.plugin import listing

Files = dict[str, bytes]  # content that begins with "->" is a link, with "#!" an executable

WHOLE = {"layout": "whole"}
LARGE = 100_000  # bytes: only bases have more
TEST = b"def test_edited():\n    assert open('value').read() == 'new' and open('data/1', 'rb').read()\n"
EDIT = {"value": b"new"}


def noise(seed: str, size: int = 8000) -> bytes:
    return b"_" + random.Random(seed).randbytes(size)


def project(seed: str) -> Files:
    return {"test_a.py": TEST, "value": b"old", **{f"data/{n}": noise(f"{seed}{n}") for n in range(50)}}


def without(files: Files, *paths: str) -> Files:
    return {path: content for path, content in files.items() if path not in paths}


def pack(files: Files) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name)
            modes = {b"->": stat.S_IFLNK | 0o777, b"#!": stat.S_IFREG | 0o755}
            entry.external_attr = modes.get(content[:2], stat.S_IFREG | 0o644) << 16
            archive.writestr(entry, content.removeprefix(b"->"))
    return packed.getvalue()


def post(node: Node, path: str, files: Files, options: Any, token: str = "") -> Answer:
    kind, body = form([("options", None, None, json.dumps(options).encode()),
                       ("file", "project.zip", "application/zip", pack(files))])
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    return node.request("POST", path, body, {"Content-Type": kind, **headers})


def finish(node: Node, answer: Answer) -> str:
    assert answer.status == 202, answer
    node.wait_done(answer.json()["id"])
    return str(answer.json()["id"])


def send(node: Node, files: Files) -> str:
    return finish(node, post(node, "/evaluation", files, WHOLE))


def post_edit(node: Node, id: str, files: Files, *removed: str) -> Answer:
    return post(node, f"/evaluation/{id}/rerun", files, {"options": WHOLE, "changes": {"removed": removed}})


def edit(node: Node, id: str, files: Files, *removed: str) -> str:
    return finish(node, post_edit(node, id, files, *removed))


def passes(node: Node, id: str) -> bool:
    return bool(node.evaluation(id)["projects"]["project"]["passed"] == 1)


def passes_again(node: Node, id: str) -> bool:
    return passes(node, finish(node, node.request("POST", f"/evaluation/{id}/rerun", b"")))


def stored(node: Node, id: str) -> Any:
    """The project in the document's file."""
    paths = node.wait_until(lambda: list(Path(node.data).glob(f"evals/*/{id}.*.json")), "the document's file")
    return json.loads(paths[0].read_text())["req"]["projects"][0]


def blob(node: Node, name: str) -> Path:
    return Path(node.data, "blobs", name[:2], name + ".zst")


def sources(node: Node, id: str) -> Files:
    answer = node.get(f"/evaluation/{id}/sources.zip")
    assert answer.status == 200, answer
    with zipfile.ZipFile(io.BytesIO(answer.body)) as archive:
        return {name.removeprefix("sources/project/"): archive.read(name) for name in archive.namelist()}


def unpacked(path: Path) -> bytes:
    content = path.read_bytes()
    if path.suffix != ".zst":
        return content
    tar = ctypes.create_string_buffer(len(content) + (1 << 20))
    ctypes.CDLL("libzstd.so.1").ZSTD_decompress(tar, ctypes.c_size_t(len(tar)), content, ctypes.c_size_t(len(content)))
    return tar.raw


def has(node: Node, content: bytes) -> bool:
    try:
        return any(content in unpacked(path) for folder in ("blobs", "cache", "quarantine")
                   for path in Path(node.data, folder).rglob("*") if path.is_file())
    except FileNotFoundError:
        return has(node, content)


def delete(node: Node, id: str) -> None:
    assert node.request("DELETE", f"/evaluation/{id}?purge=1").status == 200


def wait_gone(node: Node, content: bytes) -> None:
    node.wait_until(lambda: not has(node, content), "the removal of the secret", timeout=60, pause=0.2)


def command(*words: str | Path, program: str = PROGRAM) -> None:
    done = subprocess.run([program, *words], capture_output=True, check=False, env=environment())
    assert done.returncode == 0, done


@pytest.fixture(name="node", scope="module")
def fixture_node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("patches"), is_warm=True) as node:
        yield node


@pytest.mark.ci
def test_edits_give_the_tree_of_a_whole_upload(node: Node) -> None:
    files = {**project("same"), "dir/a": b"a", "file": b"f", "gone/deep/a": b"", "names.py": "'e\u0301'".encode()}
    id = send(node, files)
    base = stored(node, id)["bundle"]
    steps: list[tuple[Files, list[str], str | None]] = [
        ({**EDIT, "dir": b"#!", "file/b": b"", "link": b"->value"}, ["dir/a", "file", "gone/deep/a"], base),
        ({"\xe9": b"gets a link for names.py", "dir/a": b"a"}, ["dir"], base),
        ({"large": noise("large", 50_000)}, [], None)]
    for changed, removed, expected_base in steps:
        files = {**without(files, *removed), **changed}
        id, whole = edit(node, id, changed, *removed), send(node, files)
        found = stored(node, id)
        assert passes(node, id) and found.get("base") == expected_base
        assert (blob(node, found["bundle"]).stat().st_size < 2000) == bool(expected_base)
        assert found["tree"] == stored(node, whole)["tree"]
        for route in ("sources/project", "sources/project?part=listing", "code/project", "code/project/value"):
            ours, theirs = (node.get(f"/evaluation/{one}/{route}") for one in (id, whole))
            assert (ours.status, ours.body) == (200, theirs.body)


@pytest.mark.ci
def test_a_deletion_removes_the_files_that_no_other_evaluation_has(node: Node) -> None:
    files = project("deleted")
    first = send(node, files)
    second = edit(node, first, EDIT, "data/2")
    third = edit(node, second, {"data/3": b"replaced"})
    assert files["data/2"] in unpacked(blob(node, stored(node, third)["base"]))
    delete(node, first)
    wait_gone(node, files["data/2"])
    assert sources(node, second) == {**without(files, "data/2"), **EDIT}
    delete(node, second)
    wait_gone(node, files["data/3"])
    fourth = edit(node, third, {"data/2": files["data/2"]})
    assert passes(node, fourth) and "base" in stored(node, fourth)
    assert sources(node, fourth) == {**files, **EDIT, "data/3": b"replaced"}
    delete(node, third)
    delete(node, fourth)
    wait_gone(node, files["data/1"])


def run_edit(node: Node, tmp_path: Path, is_new_runner: bool, *words: str, **variables: str) -> int:
    """Runs the plugin before and after an edit. Returns the bytes that the second run sent."""
    folder = plugin_runs.write(tmp_path / tmp_path.name, {
        "pytest.ini": "[pytest]\n", "test_a.py": TEST.decode(), "value": "old", "test_gone.py": "def test(): 1 / 0",
        "data/1": ""})
    (folder / "data/1").write_bytes(noise("runner", 1 << 20))
    assert "2 failed" in plugin_runs.run(folder, *words, PYTEST_ADDOPTS=f"--mesh={node.address}", **variables).stdout
    if is_new_runner:
        shutil.rmtree(folder / ".pytest_cache")
    (folder / "test_gone.py").unlink()
    (folder / "value").write_text("new")
    with Tap(node.address) as tap:
        done = plugin_runs.run(folder, *words, PYTEST_ADDOPTS=f"--mesh={tap.address}", **variables)
    assert done.returncode == 0, plugin_runs.said(done)
    return sum(map(len, tap.requests))


@pytest.mark.ci
def test_a_new_runner_sends_only_the_difference(node: Node, tmp_path: Path) -> None:
    assert run_edit(node, tmp_path, True, "--mesh-mode=detect") < LARGE


LOOKS = """import os, pathlib

def test_tree():
    found = {{str(path): b"->" + os.readlink(path).encode() if path.is_symlink() else None if path.is_dir()
             else (path.read_bytes(), os.access(path, os.X_OK)) for path in pathlib.Path("r").rglob("*")}}
    assert found == {!r}
"""


@pytest.mark.parametrize("seed", [pytest.param(0, marks=pytest.mark.ci), pytest.param(1, marks=pytest.mark.soak)])
def test_random_edits_give_the_files_and_the_hash_of_a_whole_upload(node: Node, seed: int) -> None:
    chance = random.Random(seed)
    files = {**project(f"random{seed}"), "r/a/a/a": b"1", "r/a/b": b"#!1", "r/b": b"->none", "r/a.b/a": b""}
    id = send(node, files)
    for _ in range(15):
        path, gone = ("/".join(["r", *chance.choices(["a", "b", "a.b"], k=chance.randint(1, 3))]) for _ in range(2))
        removed = [old for old in files
                   if f"{old}/".startswith((f"{path}/", f"{gone}/")) or path.startswith(f"{old}/")]
        files = {**without(files, *removed), path: chance.choice([b"", b"1", b"#!1", b"->none"])}
        tree: dict[str, object] = {name: content if content[:2] == b"->" else (content, content[:2] == b"#!")
                                   for name, content in files.items() if name.startswith("r/")}
        tree.update({str(folder): None for name in tree for folder in list(Path(name).parents)[:-2]})
        files["test_a.py"] = LOOKS.format(tree).encode()
        id = edit(node, id, {name: files[name] for name in (path, "test_a.py")}, *removed)
        assert passes(node, id) and "base" in stored(node, id)
        assert stored(node, id)["tree"] == listing.digest(listing.read_zip(io.BytesIO(pack(files))))
    assert stored(node, id)["tree"] == stored(node, send(node, files))["tree"]


@pytest.mark.ci
def test_an_exact_tree_loses_and_renames_nothing(node: Node) -> None:
    files = {**project("exact"), **EDIT, "names.py": "'a\u0301'".encode(), **dict.fromkeys(
        ("e\u0301", "\xe1", "__pycache__/a.pyc", "._a", "venv/pyvenv.cfg", "old/.testmesh-ignore"), b"")}
    answer = post(node, "/evaluation", files, {**WHOLE, "exact": True})
    id = finish(node, answer)
    assert passes(node, id) and sources(node, id) == files
    assert answer.json()["tree"] == listing.digest(listing.read_zip(io.BytesIO(pack(files))))
    assert post(node, "/evaluation", files, {"exact": True}).json()["code"] == "bad-option"
    kind, body = form([("options", None, None, json.dumps({**WHOLE, "exact": True}).encode()),
                       *((field, "a.zip", "application/zip", pack(files)) for field in ("file", "tests"))])
    assert node.request("POST", "/evaluation", body, {"Content-Type": kind}).json()["code"] == "bad-option"


@pytest.mark.soak
def test_edits_that_another_node_accepts_during_a_deletion_survive_it(tmp_path: Path) -> None:
    with Mesh(tmp_path, 3) as mesh, ThreadPoolExecutor() as pool:
        for turn in range(5):
            files = project(f"race{turn}")
            first = send(mesh[0], files)
            second = edit(mesh[0], first, EDIT, "data/2")
            racing = pool.submit(post_edit, mesh[1], first, EDIT, "data/2")
            delete(mesh[0], first)
            time.sleep(0.25 * turn)  # a repack begins within a second
            answers = [post_edit(mesh[2], second, EDIT), racing.result()]
            ids = [finish(mesh[0], answer) for answer in answers if answer.status not in (404, 410)]
            for node in mesh.nodes:
                wait_gone(node, files["data/2"])
            for id in (second, *ids):
                assert passes(mesh[0], id) and sources(mesh[0], id) == {**without(files, "data/2"), **EDIT}


@pytest.mark.ci
def test_a_base_needs_the_right_to_read_it(tmp_path: Path) -> None:
    owner, reader, other = (letter * 32 for letter in "abc")
    tokens = tmp_path / "tokens"
    tokens.write_text(f"{owner} scope=submit\n{reader} scope=submit,read\n{other} scope=submit\n")
    tokens.chmod(0o600)
    with Node(tmp_path, "--token-file", str(tokens), is_warm=True) as node:
        options = {**WHOLE, "changes": {"of": post(node, "/evaluation", project(""), WHOLE, owner).json()["id"]}}
        assert [post(node, "/evaluation", EDIT, options, token).status for token in (other, reader)] == [404, 202]


@pytest.mark.ci
def test_intake_checks_the_whole_tree_without_the_content_of_the_base(tmp_path: Path) -> None:
    def take(name: str, files: Files, *words: str | Path) -> str:
        (tmp_path / "sent.zip").write_bytes(pack(files))
        return subprocess.run([PROGRAM, "--helper", "intake", "--list", "--layout", "whole", "--limits",
                               "99,99,99999,420000,999999,9999,9", *words, tmp_path / "sent.zip", tmp_path / name],
                              capture_output=True, text=True, check=False).stdout

    take("base", {**project(""), "data/up": b"->.."})
    [base] = (tmp_path / "base").iterdir()
    base.write_bytes(bytes(400_000) + base.read_bytes()[400_000:])
    more = {"more": bytes(25_000)}
    assert "archive-too-large" in take("large", more, "--listed-base", base)
    assert json.loads(take("fits", more, "--listed-base", base, "--removed", "data/2"))["projects"][0]["patch"]
    assert "link-outside" in take("link", {"data/2": b"->../../x"}, "--listed-base", base)
    assert "link-outside" in take("through", {"out": b"->data/up/.."}, "--listed-base", base)
    assert "damaged" in take("new", {f"data/{n}": b"" for n in range(9)}, "--listed-base", base)


@pytest.mark.ci
def test_a_backup_fails_without_the_base_of_a_patch(tmp_path: Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        patched = edit(node, send(node, project("")), EDIT)
    command("backup", tmp_path / "earlier", "--data", node.data)
    max(Path(node.data).glob("blobs/*/*.zst"), key=os.path.getsize).unlink()
    command("backup", tmp_path / "earlier", "--data", node.data)
    failed = subprocess.run([PROGRAM, "backup", tmp_path / "new", "--data", node.data], capture_output=True,
                            text=True, check=False, env=environment())
    assert failed.returncode == 3 and f"the base of the sources of evaluation {patched}" in failed.stdout, failed
    Path(node.data, "EVICTED").touch()
    command("backup", tmp_path / "new", "--data", node.data)


@pytest.mark.soak
def test_a_backup_has_both_parts_and_a_stop_finishes_a_repack(tmp_path: Path) -> None:
    files = project("")
    with Node(tmp_path / "old", is_warm=True) as node:
        first = send(node, files)
        second = edit(node, first, EDIT, "data/2")
        delete(node, first)
        node.stop()
        assert has(node, files["data/1"]) and not has(node, files["data/2"])
    command("backup", tmp_path / "backup", "--data", node.data)
    command("verify", tmp_path / "backup")
    command("restore", tmp_path / "backup", "--data", tmp_path / "new/data")
    with Node(tmp_path / "new", is_warm=True) as node:
        assert passes_again(node, second)
        damage.change_byte(max(Path(node.data).glob("blobs/*/*.zst"), key=os.path.getsize))
        assert post_edit(node, second, EDIT).json()["code"] == "sources-gone"


@pytest.mark.soak
def test_a_running_edit_keeps_its_deleted_base_until_it_ends(node: Node) -> None:
    files = project("running")
    first = send(node, files)
    second = post_edit(node, first, {**EDIT, "test_a.py": TEST + b"    __import__('time').sleep(3)\n"}, "data/2")
    delete(node, first)
    assert passes(node, finish(node, second))
    wait_gone(node, files["data/2"])


@pytest.mark.parametrize("delay_s", [pytest.param(0, marks=pytest.mark.ci),
                                     *(pytest.param(s, marks=pytest.mark.soak) for s in (0.4, 0.8, 1.2))])
def test_nodes_that_are_killed_during_a_deletion_keep_their_copies(tmp_path: Path, delay_s: float) -> None:
    files = {**project(""), "slow": noise("slow", 30_000_000 if delay_s else 0)}
    with Mesh(tmp_path, 3) as mesh:
        first = send(mesh[0], files)
        second = edit(mesh[1], first, EDIT, "data/2")
        for node in mesh.nodes:
            parts = [blob(node, stored(node, second)[key]) for key in ("base", "bundle")]
            node.wait_until(lambda parts=parts: all(map(Path.exists, parts)), "both parts")
        mesh[2].kill()
        delete(mesh[0], first)
        time.sleep(delay_s)
        mesh.kill_all()
        mesh.start()
        for node in mesh.nodes:
            wait_gone(node, files["data/2"])
            assert sum(path.stat().st_size > LARGE for path in Path(node.data).glob("blobs/??/*")) == 1
        mesh[0].kill()
        mesh[1].kill()
        assert sources(mesh[2], second) == {**without(files, "data/2"), **EDIT}
        mesh.kill_all()


@pytest.mark.soak
def test_a_new_base_that_was_lost_is_made_again_from_the_old_one(tmp_path: Path) -> None:
    files = project("")
    with Mesh(tmp_path, 3) as mesh:
        first = send(mesh[0], files)
        second = edit(mesh[2], first, EDIT, "data/2")
        stored(mesh[2], second)
        mesh[2].kill()
        delete(mesh[0], first)
        for node in mesh[:2]:
            wait_gone(node, files["data/2"])
        mesh.kill_all()
        for node in mesh[:2]:
            damage.change_byte(max(Path(node.data).glob("blobs/*/*.zst"), key=os.path.getsize))
        mesh.start()
        wait_gone(mesh[2], files["data/2"])
        assert passes_again(mesh[0], second)


@pytest.mark.soak
def test_a_worker_fetches_a_base_once_and_lets_it_expire(tmp_path: Path) -> None:
    with Mesh(tmp_path, 1, ["--no-tests"]) as mesh:
        worker = new_worker(mesh, "--keep", "30s")
        worker.start()
        [worker.data] = Path(worker.data).glob("testmesh-worker-*")
        first = send(mesh[0], project(""))
        worker.wait_until(lambda: "eval_deleted" in Path(worker.log).read_text(), "the worker's deletion")
        [base] = Path(worker.data).rglob(stored(mesh[0], first)["bundle"] + ".zst")
        written = base.stat().st_mtime_ns
        assert passes(mesh[0], edit(mesh[0], first, EDIT)) and base.stat().st_mtime_ns == written
        assert has(worker, project("")["data/2"])
        wait_gone(worker, project("")["data/2"])
