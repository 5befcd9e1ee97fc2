"""Runs ./boot.sh with the built program, on free ports and with a state folder of the test."""
from __future__ import annotations

import json
import os
import pathlib
import re
import shutil
import subprocess
import urllib.request
from typing import Any, Sequence

import pytest
from front import find_nginx
from node import PROGRAM, ROOT, UID_BASE, environment
from ports import free_ports, ports_in_a_row

BOOT = os.path.join(ROOT, "boot.sh")
BOOT_S = 180
NODES = 4

needs_nginx = pytest.mark.skipif(find_nginx() is None, reason="nginx is not installed")


class Boot:
    prefix: Sequence[str] = ()  # what it is run through
    script = BOOT

    def __init__(self, state: os.PathLike[str]) -> None:
        self.state = str(state)
        self.first = ports_in_a_row(NODES)
        self.front = free_ports(1)[0]
        self.url = f"http://127.0.0.1:{self.front}"

    def run(self, *words: str, **env: str) -> tuple[int, str]:
        variables = {**environment(), "TESTMESH_PROGRAM": PROGRAM, "TESTMESH_STATE": self.state,
                     "TESTMESH_PORT": str(self.first), "HTTP_PORT": str(self.front),
                     "TESTMESH_UID_BASE": str(UID_BASE), "TESTMESH_PYTHON_VERSIONS": "none", **env}
        done = subprocess.run([*self.prefix, self.script, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, env=variables, timeout=BOOT_S,
                              cwd="/", check=False)
        return done.returncode, done.stdout

    def must(self, *words: str, **env: str) -> str:
        code, said = self.run(*words, **env)
        assert code == 0, said
        return said

    def check_brevity(self, said: str) -> None:
        """The test's paths count as those of a user in the clone."""
        lines = said.replace(self.state, ".testmesh").replace(PROGRAM, "$PWD/build/release/testmesh").splitlines()
        assert len(lines) <= 30 and max(map(len, lines)) <= 100, said

    def close(self) -> None:
        """Stops everything, and deletes the data that nodes without a sandbox keep outside of the state folder."""
        self.run("stop")
        for log in pathlib.Path(self.state).glob("node-1.log"):
            for home in set(re.findall(r"/var/lib/testmesh-demo-\d+", log.read_text())):
                shutil.rmtree(home)

    def pids(self) -> dict[str, int]:
        found = {}
        for name in os.listdir(self.state):
            if name.endswith(".pid"):
                with open(os.path.join(self.state, name)) as file:
                    found[name[:-4]] = int(file.read())
        return found

    def get(self, path: str, port: int | None = None) -> Any:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{port or self.front}{path}", timeout=30) as answer:
            return json.load(answer)
