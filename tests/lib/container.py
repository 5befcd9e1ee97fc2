"""A fresh Debian in a Docker container, which gets its packages as this machine does."""
from __future__ import annotations

import contextlib
import os
from pathlib import Path
from typing import Iterator

import engine
import pytest

COMMAND_S = 60 * 60
AUTHORITIES = "/etc/authorities.pem"
# Docker passes on those that are set.
NETWORK = ("PIP_INDEX_URL", "PIP_EXTRA_INDEX_URL", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY")


class Container:
    def __init__(self, found: engine.Engine, name: str) -> None:
        self.engine, self.name = found, name

    def put(self, source: str | Path, target: str) -> None:
        """Copies a file or a folder of this machine."""
        self.engine.docker("cp", "--follow-link", str(source), f"{self.name}:{target}")

    def run(self, script: str, user: str = "root") -> str:
        """Returns the output of a bash script, which must succeed."""
        code, said = self.engine.run("exec", "--user", user, self.name, "bash", "-ec", script, timeout=COMMAND_S)
        assert code == 0, f"{script}\n{said[-30000:]}"
        return str(said)

    def start(self, script: str, user: str) -> None:
        """Runs a bash script in the background, until the container is removed."""
        self.engine.docker("exec", "--detach", "--user", user, self.name, "bash", "-ec", script)


@contextlib.contextmanager
def fresh(folders: pytest.TempPathFactory, *options: str, release: str = engine.RELEASE) -> Iterator[Container]:
    """`options` are those of `docker run`. Skips the test if there is no engine."""
    try:
        found = engine.find(folders.mktemp("engine"), release)  # a test's own folder is too long for its sockets
    except engine.NoEngine as error:
        pytest.skip(str(error))
    bundle = os.environ.get("SSL_CERT_FILE")
    variables = [*NETWORK, *(f"{name}={AUTHORITIES}" for name in ("SSL_CERT_FILE", "PIP_CERT") if bundle)]
    with found:
        name = found.lines("run", "--detach", "--init", *(f"--env={variable}" for variable in variables), *options,
                           engine.base_of(release), "sleep", "infinity")[-1]
        try:
            made = Container(found, name)
            if bundle:
                made.put(bundle, AUTHORITIES)
            yield made
        finally:
            found.run("rm", "--force", name)
