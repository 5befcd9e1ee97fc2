"""Big uploads cost little memory."""

import os
import socket
import threading
import zipfile

import pytest
import zips
from node import FULL, SANITIZED
from processes import memory_bytes

pytestmark = pytest.mark.ci

MIB = 1 << 20
# The whole promise is 512 MiB; every run shows that the cost does not grow with the body.
SIZE = 510 * MIB if FULL else 96 * MIB
ALLOWED = 64 * MIB


class Peak(threading.Thread):
    """The most memory that a process held while this ran."""

    def __init__(self, pid):
        super().__init__(daemon=True)
        self.pid, self.bytes, self.over = pid, 0, threading.Event()
        self.start()

    def run(self):
        while not self.over.is_set():
            self.bytes = max(self.bytes, memory_bytes(self.pid))
            self.over.wait(0.01)

    def end(self):
        self.over.set()
        self.join()
        return self.bytes


@pytest.fixture(scope="module")
def big_zip(tmp_path_factory):
    """A stored zip of random files, 32 MiB each, with one small test module."""
    path = tmp_path_factory.mktemp("big") / "big.zip"
    piece = os.urandom(32 * MIB)
    with zipfile.ZipFile(path, "w", zipfile.ZIP_STORED) as archive:
        archive.writestr("big/test_a.py", "def test_a():\n    pass\n")
        for number in range(SIZE // len(piece)):
            archive.writestr(f"big/data/{number}.bin", piece)
    return path


def send(node, path):
    """POSTs the file raw, in pieces; returns the status line."""
    host, _, port = node.address.rpartition(":")
    with socket.create_connection((host, int(port)), timeout=120) as peer:
        peer.sendall(f"POST /evaluation HTTP/1.1\r\nHost: {node.address}\r\nConnection: close\r\n"
                     f"Content-Type: application/zip\r\nContent-Length: {path.stat().st_size}"
                     "\r\n\r\n".encode())
        with open(path, "rb") as file:
            peer.sendfile(file)
        answer = b""
        while True:
            piece = peer.recv(65536)
            if not piece:
                return answer
            answer += piece


def test_memory_of_a_big_upload(own_node, big_zip):
    warm = own_node.submit(zips.of_files(zips.project("small", test_a="def test_a():\n    pass\n")))
    own_node.wait_done(warm)
    before = memory_bytes(own_node.pid)
    peak = Peak(own_node.pid)
    status = send(own_node, big_zip).split(b"\r\n")[0]
    # Whether a project of this size is taken is for the limits to say; the memory is not.
    assert status.split()[1] in (b"202", b"422"), status
    assert peak.end() - before < ALLOWED or (FULL and SANITIZED)  # there ASan keeps 256 MB of freed memory


def test_a_slow_upload_does_not_hold_up_others(node):
    host, _, port = node.address.rpartition(":")
    peers = [socket.create_connection((host, int(port)), timeout=60) for _ in range(50)]
    try:
        for peer in peers:
            peer.sendall(f"POST /evaluation HTTP/1.1\r\nHost: {node.address}\r\n"
                         "Content-Type: application/zip\r\nContent-Length: 1000000\r\n\r\nPK".encode())
        assert node.get("/healthz").status == 200
    finally:
        for peer in peers:
            peer.close()
    node.wait_until(lambda: node.get("/healthz").status == 200, "the node well", timeout=60)
