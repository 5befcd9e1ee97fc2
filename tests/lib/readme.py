"""A reader who types the README's curl commands, with a local git server in GitHub's place."""
from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path
from typing import Any, Sequence

import gitserver
import transcript
from booted import NODES, Boot
from node import HANG_S, ROOT, environment, wait_for

ID = re.compile(r'(?<=^\{"id":")\d+')
CONTINUATION = re.compile(r'\\\n +|(?<=[,…])\n +(?="[^"]*":\S)')  # of a command, or of compact JSON
CURL = 'curl() { command curl -sS --noproxy "*" ${HEADER:+-H "@$HEADER"} "$@"; }\n'


def section(page: str, heading: str) -> str:
    return Path(ROOT, page).read_text("utf-8").split(f"\n## {heading}\n")[1].split("\n## ")[0]


class Reader:
    """Types commands in `folder`. Without a sandbox, curl also sends the token of the demonstration."""

    prefix: Sequence[str] = ()  # what the shell is run through

    def __init__(self, folder: Path, boot: Boot, repository: str) -> None:
        header = Path(boot.state, "demo.header")
        self.folder, self.boot = folder, boot
        self.addresses = [f"127.0.0.1:{boot.first + n}" for n in range(NODES)]
        self.env = {**environment(), "HEADER": str(header) if header.exists() else ""}
        self.replacements = {"http://127.0.0.1:8080": boot.url, "127.0.0.1:5001/": f"{self.addresses[0]}/",
                             "https://github.com/OWNER/NAME": repository}

    def run(self, command: str) -> str:
        return subprocess.run([*self.prefix, "bash", "-ec", CURL + command], cwd=self.folder, env=self.env,
                              stdout=subprocess.PIPE, encoding="utf-8", timeout=HANG_S, check=True).stdout

    def get(self, url: str) -> Any:
        return json.loads(self.run(f"curl -f {url}"))

    def is_replicated(self) -> bool:
        first, *others = (self.get(f"{address}/stats") for address in self.addresses)
        is_idle = all(first["load"][key] == 0 for key in ("running", "waiting", "preparing"))
        return is_idle and all(other == first for other in others)

    def follow(self, heading: str) -> None:
        """Compares the transcripts of a README section, in which commands and JSON continue on indented lines."""
        steps = transcript.commands(CONTINUATION.sub("", section("README.md", heading)))
        assert steps
        for written, shown in steps:
            command = written
            for old, new in self.replacements.items():
                command = command.replace(old, new)
            assert not re.search(r"github|:(8080|500\d)\b", command), "the command would leave this test's servers"
            if variable := re.fullmatch(r"(\w+)=(\S+)", command):
                self.env[variable[1]] = variable[2]
            if command.endswith("/stats"):
                wait_for(self.is_replicated, "all nodes have all results", HANG_S, str)
            printed = self.run(command)
            assert not transcript.differences(ID.sub("…", shown), printed), f"$ {command}\n{printed}"
            if found := ID.search(printed):
                self.replacements["/ID"] = "/" + found[0]


def serve_calculator(server: gitserver.GitServer) -> dict[str, str]:
    """Creates the README's repository OWNER/NAME. Returns the variables with which ./boot.sh's nodes reach it."""
    calculator = Path(ROOT, "examples", "calculator")
    server.repository("OWNER/NAME", {str(path.relative_to(calculator)): path.read_bytes()
                                     for path in calculator.rglob("*") if path.suffix in (".py", ".toml")})
    return {"TESTMESH_GIT_HOST": f"{gitserver.HOST}:{server.port}", "SSL_CERT_FILE": server.bundle(),
            "TESTMESH_GIT_ALLOW_ADDRESS": "127.0.0.1/32,::1"}
