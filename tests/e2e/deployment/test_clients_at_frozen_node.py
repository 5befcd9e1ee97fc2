"""The client and the plugin get past a frozen node, and each command makes one evaluation."""

from __future__ import annotations

import contextlib
import socket
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable, Iterator

import plugin_runs
import pytest
from front import Front, find_nginx
from mesh import AGREE_S, Mesh
from node import HANG_S, PROGRAM, Node, environment

pytestmark = pytest.mark.ci

Command = Callable[[Path, str], "subprocess.CompletedProcess[str]"]


def run_client(folder: Path, nodes: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, "run", str(folder), "--no-wait", "--node", nodes], env=environment(),
                          capture_output=True, text=True, timeout=HANG_S, check=False)


def run_plugin(folder: Path, nodes: str) -> subprocess.CompletedProcess[str]:
    return plugin_runs.run(folder, "--mesh", nodes)


def run_all(pool: ThreadPoolExecutor, folder: Path, nodes: str, commands: list[Command]) -> list[int]:
    """Runs the commands side by side, each in a project of its own."""
    projects = [plugin_runs.write(folder / f"project-{number}", {"test_a.py": "def test_a(): pass\n"})
                for number in range(len(commands))]
    ended = list(pool.map(lambda command, project: command(project, nodes), commands, projects))
    print(*ended, sep="\n")
    return [done.returncode for done in ended]


def count_evaluations(node: Node) -> int:
    return len(node.get_json("/evaluation")["evaluations"])


@pytest.mark.soak
@pytest.mark.skipif(find_nginx() is None, reason="nginx is not installed")
def test_behind_nginx_and_in_a_list(tmp_path: Path) -> None:
    with Mesh(tmp_path, 3) as mesh, Front(tmp_path / "front", [node.home for node in mesh.nodes]) as front, \
            ThreadPoolExecutor(10) as pool:
        mesh[2].pause()
        mesh.wait_agree()
        nodes = f"{mesh[2].home},{mesh[0].home}"
        listed = pool.submit(run_all, pool, tmp_path / "list", nodes, [run_client, run_plugin])
        assert run_all(pool, tmp_path / "nginx", front.address, [run_client, run_plugin] * 3) == [0] * 6
        assert listed.result() == [0, 0]
        mesh[2].resume()
        mesh.wait_agree()
        mesh.wait(lambda: mesh.same_totals(), "the same totals", AGREE_S)
        assert [count_evaluations(node) for node in mesh.nodes] == [8] * 3


@contextlib.contextmanager
def losing_responses(node: Node) -> Iterator[str]:
    """A proxy that breaks each connection on which the node accepts a submission. Yields its address."""
    host, _, port = node.address.rpartition(":")

    def pump(source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while (data := source.recv(1 << 16)) and not data.startswith(b"HTTP/1.1 202"):
                sink.sendall(data)
            sink.shutdown(socket.SHUT_RDWR)

    def serve(listener: socket.socket, sockets: contextlib.ExitStack) -> None:
        with contextlib.suppress(OSError):
            while True:
                near = sockets.enter_context(listener.accept()[0])
                far = sockets.enter_context(socket.create_connection((host, int(port))))
                for ends in (near, far), (far, near):
                    threading.Thread(target=pump, args=ends, daemon=True).start()

    with contextlib.ExitStack() as sockets, socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, args=(listener, sockets), daemon=True).start()
        yield f"127.0.0.1:{listener.getsockname()[1]}"


def test_a_lost_response_is_asked_for_again_with_a_key(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2) as mesh, ThreadPoolExecutor(2) as pool:
        with losing_responses(mesh[0]) as proxy:
            codes = run_all(pool, tmp_path, f"{proxy},{mesh[0].home}", [run_client, run_plugin])
        assert codes == [0, 0]
        assert count_evaluations(mesh[0]) == 2
