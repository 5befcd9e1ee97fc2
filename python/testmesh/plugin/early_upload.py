"""Starts a large first upload while pytest is still collecting. evaluation.py uses it in mirror mode.

A child process sends the request, because the collection runs the project's code, which may patch sockets, or fork. The
request stays incomplete until finish() adds the remaining files and the options, so an abandoned one stores nothing.
The upload is repeated if the collection changes one of its files, or outlasts the node's timeout for a silent request.
The child reads two lines of JSON, [URLs, files] and [files, fields]. It prints [response, bytes sent], or
[null, message] if a node may have accepted the request without a response.
"""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Any, Iterator

from testmesh.plugin import tree
from testmesh.plugin.client import Node, StreamedForm, Unanswered
from testmesh.plugin.sent_files import is_settled, stamp

BYTES_MIN = 4 << 20  # packing less takes no longer than starting the child
CHILD_SCRIPT = f"import sys; sys.path += sys.argv[1:]; import {__name__} as ahead; ahead.send()"


class EarlyUpload:
    """Controls the child from pytest's process. After a refusal or a broken upload, the caller makes an ordinary
    upload, which reports the cause if it persists."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.child: subprocess.Popen[bytes] | None = None
        # For each name in the upload: the local path, and its size, times and inode when the upload began.
        self.started_files: dict[str, tuple[str, list[int]]] = {}

    def begin(self, files: dict[str, str]) -> None:
        """Starts to send `files` (local paths by name), except those that changed too recently to trust their times."""
        with contextlib.suppress(OSError):
            now = time.time_ns()
            settled = {name: info for name, path in files.items() if is_settled(info := os.lstat(path), now)}
            if sum(info.st_size for info in settled.values()) < BYTES_MIN:
                return
            self.started_files = {name: (files[name], stamp(info)) for name, info in settled.items()}
            self.child = subprocess.Popen(
                [sys.executable, "-I", "-c", CHILD_SCRIPT, str(Path(__file__).parents[2]), *map(str, sys.path)],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, env=self.node.environ)
            self._send_to_child(",".join(self.node.urls), {name: files[name] for name in settled})

    def finish(self, files: dict[str, str], fields: dict[str, str]) -> dict[str, Any] | None:
        """Returns the node's response. None: nothing was begun, a file has changed, or the request failed. Raises
        Unanswered if it may have been accepted."""
        with contextlib.closing(self), contextlib.suppress(OSError, ValueError):
            if self.child and self.child.stdout and all(files.get(name) == path and stamp(os.lstat(path)) == old_stamp
                                                        for name, (path, old_stamp) in self.started_files.items()):
                self._send_to_child({name: path for name, path in files.items() if name not in self.started_files},
                                    fields)
                response, sent = json.loads(self.child.stdout.readline())
                if response is None:
                    raise Unanswered(sent)
                self.node.sent += sent
                return dict(response)
        return None

    def close(self) -> None:
        child, self.child = self.child, None
        if child:
            child.kill()
            child.communicate()

    def _send_to_child(self, *values: object) -> None:
        assert self.child and self.child.stdin
        self.child.stdin.write(json.dumps(values).encode() + b"\n")
        self.child.stdin.flush()


def send() -> None:
    """The main function of the child. A thread writes the zip into a pipe, while the request streams from it."""
    urls, first = json.loads(sys.stdin.readline())
    reader, writer = os.pipe()
    form = StreamedForm(os.fdopen(reader, "rb"), tempfile.TemporaryFile(), tree.ZIP_NAME)  # noqa: SIM115

    def list_files() -> Iterator[tuple[str, str]]:
        yield from first.items()
        others, form.fields = json.loads(sys.stdin.readline())
        yield from others.items()

    def pack() -> None:
        with os.fdopen(writer, "wb") as file:
            try:
                tree.write_zip(file, list_files())
            except Exception:
                os._exit(1)  # closing the pipe would complete the request

    threading.Thread(target=pack, daemon=True).start()
    try:
        print(json.dumps([Node(urls).request_until_answered("POST", "/evaluation", form), form.sent]), flush=True)
    except Unanswered as error:
        print(json.dumps([None, str(error)]), flush=True)
    finally:
        os._exit(0)  # Python aborts at its exit if a thread is still reading the standard input
