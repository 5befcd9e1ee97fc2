"""Pages of a --write-origin use the whole API with bearer tokens. test_compression_and_cors.py tests --origin."""

from __future__ import annotations

import json
from typing import Any, Iterator

import pytest
from node import Node

pytestmark = pytest.mark.harmless

WRITER, READER, STRANGER = "https://ui.example", "https://grades.example", "https://ui.example.org"
STAFF = "staff-token-of-this-test"
ANA = {"email": "ana@example.org", "username": "ana", "password": "long-enough"}


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    tokens = tmp_path_factory.mktemp("tokens") / "tokens"
    tokens.touch(0o600)
    tokens.write_text(STAFF)
    with Node(tmp_path_factory.mktemp("node"), "--write-origin", WRITER, "--origin", READER, "--register",
              "--token-file", str(tokens), is_warm=True) as running:
        yield running


def fetch(node: Node, method: str, path: str, body: str = "", token: str = "", kind: str = "application/json") -> Any:
    """Sends a request of WRITER's page with the checks of a browser, and returns the JSON of the response."""
    page = {"Origin": WRITER, "Sec-Fetch-Site": "cross-site"}
    headers = {"Content-Type": kind, **({"Authorization": f"Bearer {token}"} if token else {})}
    preflight = node.request("OPTIONS", path, headers={**page, "Access-Control-Request-Method": method})
    assert method in preflight.headers["access-control-allow-methods"].split(", ")
    assert set(headers) <= set(preflight.headers["access-control-allow-headers"].split(", "))
    response = node.request(method, path, body, {**page, **headers})
    for each in (preflight, response):
        assert each.status < 300 and each.headers["access-control-allow-origin"] == WRITER, each
        assert "access-control-allow-credentials" not in each.headers
    return response.json()


def test_a_page_signs_up_and_runs_a_room(node: Node) -> None:
    fetch(node, "POST", "/users/create", json.dumps(ANA))
    token = fetch(node, "POST", "/token", "username=ana&password=long-enough",
                  kind="application/x-www-form-urlencoded")["access_token"]
    room = {"test_gen_src": "print(1)", "test_gen_lang": "py", "bruteforce_src": "print(1)", "bruteforce_lang": "py",
            "tested_src": "print(2)", "tested_lang": "py"}
    fetch(node, "PUT", "/rooms/update", json.dumps(room), token)
    assert fetch(node, "POST", "/test/run_room", token=token)["verdict"] == "different"


@pytest.mark.parametrize("origin, methods", [(READER, "GET, HEAD"), (STRANGER, None), ("null", None)])
def test_other_origins_may_not_write(node: Node, origin: str, methods: str | None) -> None:
    preflight = node.request("OPTIONS", "/users/create", headers={"Origin": origin})
    assert preflight.headers.get("access-control-allow-methods") == methods
    response = node.request("POST", "/users/create", json.dumps(ANA), {"Origin": origin})
    assert (response.status, response.json()["code"]) == (403, "origin-not-allowed")


@pytest.mark.parametrize("headers, status", [
    ({}, 404),
    ({"Origin": WRITER}, 401),
    ({"Origin": WRITER, "Sec-Fetch-Site": "same-site"}, 401),
    ({"Origin": WRITER, "Sec-Fetch-Site": "same-origin"}, 404),  # the operator has listed the node's own origin
])
def test_the_cookie_counts_only_for_our_own_pages(node: Node, headers: dict[str, str], status: int) -> None:
    cookie = node.request("POST", "/session", json.dumps({"token": STAFF})).headers["set-cookie"].split(";")[0]
    for method in ("GET", "DELETE"):
        assert node.request(method, "/evaluation/1", headers={"Cookie": cookie, **headers}).status == status


@pytest.mark.parametrize("method", ["POST", "DELETE"])
def test_a_page_cannot_change_the_cookie(node: Node, method: str) -> None:
    response = node.request(method, "/session", json.dumps({"token": STAFF}), {"Origin": WRITER})
    assert response.status == 403 and "set-cookie" not in response.headers
