"""Nodes with --allow-unsandboxed on a machine without namespaces: their restrictions, and the warning."""
from __future__ import annotations

import concurrent.futures
import os
import shutil
import stat
import subprocess
import tempfile
from pathlib import Path
from typing import Any, Iterator

import no_namespaces
import plugin_runs
import processes
import pytest
import wrong
import zips
from browser import Browser
from gate import Gate
from mesh import Mesh, new_key
from node import HANG_S, PROGRAM, UID_BASE, Node, environment, form
from packages import Index
from scripts import evaluate, ran

PYTHON = "/usr/bin/python3"
WARNING = "a node that has no sandbox"
NOBODY = 65534
WORKSHEET = "Identifier,Full name,Grade,Maximum Grade\nParticipant 1,Ana Silva,,20\n"
# Leaves in RESULTS what the code may do with the files of the node in {folder}.
LOOK = """
import os
def opens(name, flags):
    try:
        os.close(os.open(os.path.join({folder!r}, name), flags))
    except PermissionError:
        return False
    return True
def filters(pid):
    return int(open('/proc/%s/status' % pid).read().split('Seccomp_filters:')[1].split()[0])
RESULTS.update(is_root=os.getuid() == 0, key=opens('key', os.O_RDONLY), public=opens('node.log', os.O_RDONLY),
               store=opens('data/log/new', os.O_WRONLY | os.O_CREAT), filters=filters('self') - filters({pid}))
"""
CLOSED = {"is_root": False, "key": False, "public": False, "store": False, "filters": 1}
ORDINARY = """
import multiprocessing, os, pty, subprocess, sys, tempfile

def test_ordinary(tmp_path):
    os.mkdir("made")
    os.rename("made", tmp_path / "moved")
    tempfile.TemporaryFile(dir="/tmp").close()
    multiprocessing.Lock()
    pty.openpty()
    subprocess.run([sys.executable, "-c", "import pytest"], stdout=subprocess.DEVNULL, check=True)
"""

needs_landlock = pytest.mark.skipif(not no_namespaces.HAS_FILE_RULES, reason="the kernel has no Landlock")


@pytest.fixture
def folder(request: pytest.FixtureRequest) -> Iterator[Path]:
    """All users can reach it, and it is not temporary in the sense of the file rules."""
    if os.geteuid() != 0:
        pytest.skip("only root can change users")
    with tempfile.TemporaryDirectory(prefix="testmesh-test-", dir=getattr(request, "param", "/var/lib")) as name:
        os.chmod(name, 0o755)
        yield Path(name)


def start(folder: Path, *options: str, python: str = PYTHON, absent: str = "", **more: Any) -> Node:
    key = new_key(str(folder / "key"))
    node = Node(folder, "--allow-unsandboxed", "--python", python, "--key-file", key, *options, start=False, **more)
    node.prefix = no_namespaces.prefix(absent)
    owner = folder.stat().st_uid
    if owner != os.geteuid():
        os.chown(key, owner, owner)
        node.prefix += ["setpriv", f"--reuid={owner}", f"--regid={owner}", "--clear-groups"]
    node.start()
    return node


def look(node: Node) -> str:
    return LOOK.format(folder=os.path.dirname(node.data), pid=node.pid)


def check_rights(node: Node, **expected: bool) -> None:
    result = ran(node, f"RESULTS = {{}}\n{look(node)}print(RESULTS)")
    assert result["output"] == f"{CLOSED | expected}\n", (result, node.tail())


def kinds(result: dict[str, Any]) -> list[str]:
    return [warning["kind"] for warning in result.get("warnings", [])]


@pytest.mark.harmless
@needs_landlock
@pytest.mark.parametrize("installer", ["uv", pytest.param("pip", marks=pytest.mark.ci)])
def test_tests_and_installers_have_all_restrictions(folder: Path, installer: str) -> None:
    if installer == "uv":
        shutil.copy(shutil.which("uv") or pytest.skip("uv is not installed"), folder)
    with Index() as index, start(folder, "--uv", str(folder / "uv"), env=index.variables(installer)) as node:
        for who in ("tests", "installers"):
            assert f" {who}: separate user, seccomp filter, file rules\n" in node.tail()
        index.add("meshrights", look(node))
        rights = (f"import meshrights\nRESULTS = {{}}\n{look(node)}\ndef test():\n"
                  f"    assert RESULTS == meshrights.RESULTS == {CLOSED} and os.getuid() >= {UID_BASE}\n")
        files = {**zips.project("a", test_rights=rights, test_ordinary=ORDINARY), "a/requirements.txt": "meshrights"}
        tests = list(node.tests(node.wait_done(node.submit(zips.of_files(files)))["id"]))
        assert [test["outcome"] for test in tests] == ["passed"] * 2, str(tests)
        assert {path.name for path in Path(node.data).iterdir() if path.stat().st_mode & 0o077} == {"envs", "runtime"}
    assert stat.S_IMODE(os.stat(node.data).st_mode) == 0o700


@pytest.mark.harmless
def test_without_landlock_the_user_protects_the_node(folder: Path) -> None:
    with start(folder, absent="landlock_create_ruleset") as node:
        assert " tests: separate user, seccomp filter, no file rules (they need Linux" in node.tail()
        check_rights(node, public=True)


@pytest.mark.harmless
@needs_landlock
def test_in_a_closed_folder_the_file_rules_protect_the_node(folder: Path) -> None:
    folder.chmod(0o700)
    with start(folder) as node:
        assert f" tests: no separate user (cannot read {node.data}/envs: Permission denied), seccomp" in node.tail()
        assert stat.S_IMODE(os.stat(node.data).st_mode) == 0o700
        check_rights(node, is_root=True)


@pytest.mark.harmless
@needs_landlock
@pytest.mark.parametrize("folder", ["/usr/local"], indirect=True)
def test_the_secrets_of_an_ordinary_user_in_a_readable_folder(folder: Path) -> None:
    os.chown(folder, NOBODY, NOBODY)
    with start(folder, program=shutil.copy(PROGRAM, folder)) as node:
        assert " tests: no separate user (the node is not root), seccomp filter, file rules\n" in node.tail()
        check_rights(node, public=True)


@pytest.mark.harmless
@needs_landlock
@pytest.mark.parametrize("folder", ["/tmp"], indirect=True)
def test_a_closed_interpreter_and_unprotected_files_are_named(folder: Path) -> None:
    (folder / "closed").mkdir(0o700)
    python = shutil.copy(PYTHON, folder / "closed")
    with start(folder, python=str(python)) as node:
        assert f"{python}: Permission denied), seccomp filter, file rules, not for {node.data}," in node.tail()
        check_rights(node, is_root=True, key=True, public=True, store=True)


@pytest.mark.harmless
def test_code_of_another_user_ends_with_its_node(folder: Path) -> None:
    with concurrent.futures.ThreadPoolExecutor() as pool, start(folder) as node:
        mark = f"{folder.name}.started"
        pool.submit(ran, node, f"import os, time\nos.makedirs('in/{mark}')\nos.chmod('in', 0o500)\ntime.sleep(600)",
                    timeout_s="60")
        [made] = node.wait_until(lambda: list(Path("/tmp").glob(f"testmesh-*/*/in/{mark}")), "the script runs")
        known = processes.of_folder(node.data)
        node.kill()
        assert not processes.wait_gone(known, node.data, HANG_S) and not made.parents[2].exists()


# ---- the warning ----

@pytest.fixture(scope="module")
def mixed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """A node with a sandbox, whose tests run on a node without one."""
    with Mesh(tmp_path_factory.mktemp("mixed"), 2, ("--allow-unsandboxed", "--calls", "1"), start=False) as mesh:
        mesh[0].options.append("--no-tests")
        mesh[1].prefix = no_namespaces.prefix()
        mesh[0].is_warm = mesh[1].is_warm = False
        mesh.start()
        yield mesh[0]


@pytest.fixture(scope="module")
def id(mixed: Node) -> str:
    document = mixed.wait_done(mixed.submit(zips.of_files(zips.project("Ana Silva", test_a=zips.passing(1)))))
    return str(document["id"])


def test_documents_and_the_report_of_a_worksheet_warn(mixed: Node, id: str) -> None:
    for query in ("", "?for=students"):
        assert kinds(mixed.get_json(f"/evaluation/{id}{query}")) == ["no-sandbox"]
    kind, body = form([("worksheet", "grades.csv", "text/csv", WORKSHEET.encode())])
    report = mixed.request("POST", f"/evaluation/{id}/worksheet?report=1", body, {"Content-Type": kind}).json()
    assert WARNING in report["warnings"][0]


@pytest.mark.parametrize("words", [("show",), ("export",), ("export", "--into", "grades.csv")])
def test_the_client_warns_once(mixed: Node, id: str, tmp_path: Path, words: tuple[str, ...]) -> None:
    (tmp_path / "grades.csv").write_text(WORKSHEET)
    done = subprocess.run([PROGRAM, *words, id, "--node", str(mixed.address)], cwd=tmp_path, env=environment(),
                          capture_output=True, text=True, timeout=HANG_S, check=False)
    assert done.returncode == 0 and (done.stdout + done.stderr).count(WARNING) == 1, done


def test_the_plugin_warns(mixed: Node, tmp_path: Path) -> None:
    done = plugin_runs.run(plugin_runs.write(tmp_path, {"test_a.py": zips.passing(1)}), "--mesh", str(mixed.address))
    assert done.returncode == 0 and WARNING in done.stdout, done


@pytest.mark.ci
def test_the_page_warns(mixed: Node, id: str, chromium: Browser) -> None:
    chromium.open(f"http://{mixed.address}/run/{id}").get_by_text(WARNING).wait_for()


def test_a_stress_test_warns(mixed: Node) -> None:
    result = mixed.stress(wrong.WRONG[0].request("py", rounds=10))
    assert (result["verdict"], kinds(result)) == ("different", ["no-sandbox"])


def test_only_the_script_that_had_no_sandbox_warns(mixed: Node) -> None:
    gate = Gate()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        here = pool.submit(ran, mixed, gate.script, timeout_s="60")
        mixed.wait_until(lambda: b"\ntestmesh_calls_running 1" in mixed.get("/metrics").body, "its only slot is taken")
        passed_on = [ran(mixed, "pass"), evaluate(mixed, "pass").json()]
        gate.open(mixed)
        assert [kinds(result) for result in (here.result(), *passed_on)] == [[], ["no-sandbox"], ["no-sandbox"]]
