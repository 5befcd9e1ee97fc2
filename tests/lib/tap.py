"""A relay in front of a node, which records every byte that clients send."""

from __future__ import annotations

import contextlib
import io
import select
import socket
import socketserver
import threading
import zipfile


class Handler(socketserver.BaseRequestHandler):
    server: Tap

    def handle(self) -> None:
        heard = bytearray()
        self.server.requests.append(heard)
        with contextlib.suppress(ConnectionError), socket.create_connection(self.server.target) as node:
            while True:
                for side in select.select([self.request, node], [], [])[0]:
                    data = side.recv(1 << 16)
                    if not data:
                        return
                    if side is node:
                        self.request.sendall(data)
                    else:
                        heard += data
                        node.sendall(data)


class Tap(socketserver.ThreadingTCPServer):
    """Serves within a `with` block."""

    daemon_threads = True

    def __init__(self, address: str) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.target = ("127.0.0.1", int(address.rpartition(":")[2]))
        self.address = f"http://127.0.0.1:{self.server_address[1]}"
        self.requests: list[bytearray] = []  # one for each connection

    def __enter__(self) -> Tap:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *unused: object) -> None:
        self.shutdown()
        self.server_close()

    def files(self) -> list[tuple[str, bytes]]:
        """Returns the names and contents of the files in all uploaded archives."""
        archives = [zipfile.ZipFile(io.BytesIO(request)) for request in self.requests if b"PK\3\4" in request]
        return [(name, archive.read(name)) for archive in archives for name in archive.namelist()]
