"""The files that an operator writes, and the body that a program sends, in the forms in which editors save them."""
from __future__ import annotations

from pathlib import Path

import pytest
from node import Node

TOKENS = "# clase 3B\r\n\r\n  clase-3B-token-0123456789  # until June\r\n\"profesora-token-9876543210\"\r\n"
BODY = '{"projects": ["https://git.example.invalid/ana/banco"], "name": "Práctica"}'
FORMS = {"UTF-8 with a mark": "utf-8-sig", "UTF-16": "utf-16"}


@pytest.mark.parametrize("encoding", FORMS.values(), ids=FORMS)
def test_a_node_reads_them(tmp_path: Path, encoding: str) -> None:
    tokens, config = tmp_path / "tokens", tmp_path / "node.conf"
    tokens.write_bytes(TOKENS.encode(encoding))
    tokens.chmod(0o600)
    config.write_bytes(f"Token_File = \"{tokens}\"\r\nslots = 2  # of four\r\n".encode(encoding))
    with Node(tmp_path, "--config", str(config), is_warm=True) as node:
        def ask(token: str, body: bytes) -> tuple[int, str]:
            headers = {"Authorization": "Bearer " + token, "Content-Type": "application/json"}
            answer = node.request("POST", "/evaluation", body, headers)
            return answer.status, answer.json()["detail"]

        refused = (422, "this node does not clone from git.example.invalid")
        for token in ("clase-3B-token-0123456789", "profesora-token-9876543210"):
            assert ask(token, BODY.encode(encoding)) == refused
        assert ask("clase-3B-token-0123456789", BODY.replace("}", ",}").encode(encoding)) == (
            400, f"line 1, column {len(BODY) + 1}: remove the comma before the closing bracket")
        assert node.get("/stats", {"Authorization": "Bearer until June"}).status == 401
