"""Scripts and snippets, as clients send them."""
from __future__ import annotations

import json
from typing import Any, Mapping

import sandbox_probe
from node import Answer, Node, form


def execute(node: Node, source: str | bytes | None, /, name: str = "script.py", timeout: float = 90,
            headers: Mapping[str, str] | None = None, **fields: str) -> Answer:
    parts = [(field, None, None, text.encode()) for field, text in fields.items()]
    if source is not None:
        parts.append(("file", name, None, source.encode() if isinstance(source, str) else source))
    kind, body = form(parts)
    return node.request("POST", "/execute", body, {"Content-Type": kind, **(headers or {})}, timeout=timeout)


def ran(node: Node, source: str | bytes, /, **fields: Any) -> dict[str, Any]:
    """The answer to a script that ran, whatever came of it."""
    answer = execute(node, source, **fields)
    assert answer.status == 200, answer
    return answer.json()


def evaluate(node: Node, code: object, timeout: float = 90, headers: Mapping[str, str] | None = None) -> Answer:
    return node.request("POST", "/eval", json.dumps({"code": code}), {"Content-Type": "application/json",
                                                                      **(headers or {})}, timeout=timeout)


def printed(node: Node, code: str, timeout: float = 90) -> str:
    answer = evaluate(node, code, timeout)
    assert answer.status == 200, answer
    document = answer.json()
    if sandbox_probe.why_not():
        del document["warnings"]
    assert list(document) == ["status", "output"] and document["status"] == "success", document
    return document["output"]
