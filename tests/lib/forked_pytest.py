"""Runs `python -m pytest` in a fork of an interpreter that has imported pytest. That halves the cost of a short run.

A fork begins in the state that `python -m pytest` has before it runs pytest/__main__.py, so the plugin and its imports
are loaded anew in each run. The forks of one server have the same hash seed.
"""
from __future__ import annotations

import atexit
import marshal
import os
import select
import signal
import subprocess
import tempfile
import threading
from pathlib import Path

READ_AT_START = ("PYTHON", "LANG", "LC_", "TZ", "LD_", "COVERAGE_")  # other values of these need another server
IDLE_MAX = 4
# It writes two lines for each request: the pid, and the exit code.
SERVER = """
import gc, marshal, os, runpy, sys
del sys.path[0]
import pytest
gc.freeze()
while True:
    try:
        folder, argv, env, outputs = marshal.load(sys.stdin.buffer)
    except EOFError:
        os._exit(0)
    pid = os.fork()
    if not pid:
        break
    os.write(1, b"%d\\n" % pid)
    os.write(1, b"%d\\n" % os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))

for number, path in enumerate((os.devnull, *outputs)):
    opened = os.open(path, os.O_WRONLY | os.O_APPEND if number else os.O_RDONLY)
    os.dup2(opened, number)
    os.close(opened)
os.chdir(folder)
os.environ.update(env)
if any(name.removesuffix(".py") in sys.modules for name in os.listdir()):  # the project hides a module of pytest
    os.execv(argv[0], argv)
sys.path.insert(0, os.getcwd())
sys.orig_argv, sys.argv[1:] = argv, argv[3:]
runpy.run_module("pytest", run_name="__main__", alter_sys=True)
"""


class Server:
    """Runs one fork at a time. It ends when its input is closed."""

    def __init__(self, key: object, python: str, env: dict[str, str]) -> None:
        self.key = key
        self.process = subprocess.Popen([python, "-c", SERVER], cwd="/", env=env, bufsize=0, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)

    def run(self, argv: list[str], folder: Path, env: dict[str, str],
            timeout: float) -> subprocess.CompletedProcess[str]:
        requests, responses = self.process.stdin, self.process.stdout
        assert requests and responses
        with tempfile.NamedTemporaryFile("r") as out, tempfile.NamedTemporaryFile("r") as err:
            requests.write(marshal.dumps((os.path.abspath(folder), list(map(str, argv)), env, (out.name, err.name))))
            pid = int(responses.readline())
            if not select.select([responses], [], [], timeout)[0]:
                os.kill(pid, signal.SIGKILL)
                responses.readline()
                raise subprocess.TimeoutExpired(argv, timeout, out.read(), err.read())
            return subprocess.CompletedProcess(argv, int(responses.readline()), out.read(), err.read())

    def stop(self) -> None:
        self.process.communicate()


IDLE: list[Server] = []  # the least recently used is first
LOCK = threading.Lock()


def stop_idle(kept: int = 0) -> None:
    with LOCK:
        while len(IDLE) > kept:
            IDLE.pop(0).stop()


atexit.register(stop_idle)


def run(argv: list[str], folder: Path, env: dict[str, str], timeout: float) -> subprocess.CompletedProcess[str]:
    """Like subprocess.run() with captured text. `argv` begins with the Python of a virtual environment and `-m pytest`.
    An installation in that environment takes effect in the next run."""
    python, *words = argv
    assert words[:2] == ["-m", "pytest"], argv
    if not all(map(os.path.isabs, env.get("PYTHONPATH", "/").split(os.pathsep))):  # Python resolves it at its start
        return subprocess.run(argv, cwd=folder, env=env, capture_output=True, text=True, timeout=timeout, check=False)
    at_start = {name: value for name, value in env.items() if name.startswith(READ_AT_START)}
    installed = {path: path.lstat().st_mtime_ns for path in Path(python).parents[1].glob("lib/*/site-packages/*.*")}
    key = python, at_start, installed
    with LOCK:
        found = [at for at, server in enumerate(IDLE) if server.key == key]
        server = IDLE.pop(found[0]) if found else Server(key, python, at_start)
    done = server.run(argv, folder, {name: env[name] for name in env.keys() - at_start.keys()}, timeout)
    with LOCK:
        IDLE.append(server)
    stop_idle(IDLE_MAX)
    return done
