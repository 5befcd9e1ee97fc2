"""The older service's whole way, from signing up to a counterexample, in its words: on one node, and on a mesh that
loses the node on which the person signed up."""

from __future__ import annotations

import concurrent.futures
import json
import os
import urllib.parse
from collections.abc import Iterator
from pathlib import Path

import pytest
from described import check, described
from mesh import Mesh
from node import Answer, Node

pytestmark = pytest.mark.ci

PASSWORD = "a secret of Ana's: +&="
ROOM = {
    "test_gen_src": "import random\nprint(random.randint(1, 50))\n",
    "bruteforce_src": "print(int(input()) % 7)\n",
    "tested_src": "n = int(input())\nprint(n % 7 if n < 40 else 0)\n",
}
NUMBER = """#include <stdio.h>
#include <unistd.h>

int main(void)
{
    return printf("%d", getpid()) < 0;
}
"""
REST = """#include <stdio.h>

int main(void)
{
    int n;
    return scanf("%d", &n) != 1 || printf("%d", n % 7) < 0;
}
"""
IN_C = {"test_gen_lang": "c", "test_gen_src": NUMBER, "bruteforce_lang": "c", "bruteforce_src": REST,
        "tested_lang": "c", "tested_src": REST}


class Person:
    """Somebody with an account. `node` is whichever is asked next."""

    def __init__(self, node: Node, name: str, password: str = PASSWORD) -> None:
        self.node, self.name, self.password = node, name, password
        self.token = ""

    def ask(self, method: str, path: str, body: object = None) -> Answer:
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        return self.node.request(method, path, None if body is None else json.dumps(body), headers, timeout=150)

    def sign_up(self) -> Answer:
        return self.ask("POST", "/users/create", {"email": f"{self.name}@example.org", "username": self.name,
                                                  "password": self.password})

    def log_in(self, password: str | None = None) -> Answer:
        form = urllib.parse.urlencode({"grant_type": "password", "username": self.name,
                                       "password": password or self.password})
        answer = self.node.request("POST", "/token", form, {"Content-Type": "application/x-www-form-urlencoded"})
        if answer.status == 200:
            self.token = answer.json()["access_token"]
        return answer

    def enter(self) -> Person:
        assert self.sign_up().json() == {"info": "Success"}
        answer = self.log_in().json()
        assert answer["token_type"] == "bearer"
        return self


def operator(node: Node) -> dict[str, str]:
    with open(os.path.join(node.data, "operator.token"), encoding="ascii") as file:
        return {"Authorization": "Bearer " + file.read().strip()}


def change(node: Node, name: str, **wishes: object) -> Answer:
    return node.request("PUT", f"/users/{name}", json.dumps(wishes), operator(node))


def refused(answer: Answer, status: int, words: str) -> None:
    assert (answer.status, answer.json()["error"]) == (status, words)


@pytest.fixture(scope="module")
def ana(node: Node) -> Person:
    return Person(node, "ana").enter()


# ---- the whole way ----

def run(person: Person) -> str:
    answer = person.ask("POST", "/test/run_room")
    assert answer.status == 200, answer
    return str(answer.json()["output"])


def test_the_whole_way(node: Node) -> None:
    person = Person(node, "way").enter()
    room = person.ask("PUT", "/rooms/update", {**ROOM, "id": 1}).json()
    assert ROOM.items() <= room.items() and room["tested_lang"] == "py"
    assert person.ask("GET", "/rooms/get").json() == person.ask("GET", "/users/me").json()["room"] == room
    check(described(), {"$ref": "#/Account"}, person.ask("GET", "/users/me").json())
    output = run(person)
    assert output.startswith("Divergent test:\nInput:\n4") and "iterations\n" in output
    person.ask("PUT", "/rooms/update", IN_C)
    assert run(person) == "No difference\nFinished in 1000 iterations\n"


@pytest.fixture(scope="module")
def mesh(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mesh]:
    with Mesh(tmp_path_factory.mktemp("accounts"), 2, ["--allow-single"]) as running:
        yield running


def test_the_node_on_which_a_person_signed_up_is_killed(mesh: Mesh) -> None:
    first, second = mesh.nodes
    person = Person(first, "ana").enter()
    person.ask("PUT", "/rooms/update", ROOM)
    person.node = second
    mesh.wait(lambda: person.ask("GET", "/rooms/get").json().get("tested_src") == ROOM["tested_src"],
              "the other node has the room", 60)
    first.kill()
    assert run(person).startswith("Divergent test:")
    second.kill()
    second.restart()
    assert ROOM.items() <= person.ask("GET", "/rooms/get").json().items()
    assert person.log_in().status == 200
    person.ask("PUT", "/rooms/update", {"checker_lang": "c"})
    old, new = person.token, person.ask("POST", "/users/me/revoke").json()["api_key"]
    first.restart()  # it still believes in the old token, until it hears of the new one
    person.node, person.token = first, new
    mesh.wait(lambda: person.ask("GET", "/rooms/get").json().get("checker_lang") == "c", "it has caught up", 60)
    person.token = old
    refused(person.ask("GET", "/users/me"), 401, "Could not validate credentials")


# ---- refusals ----

def test_names_are_taken_once(ana: Person) -> None:
    refused(ana.sign_up(), 400, "Email already registered")
    other = {"email": "Ana@Example.org", "username": "other", "password": "x"}
    refused(ana.ask("POST", "/users/create", other), 400, "Email already registered")
    refused(ana.ask("POST", "/users/create", {**other, "email": "x@example.org", "username": "ana"}), 400,
            "Username already registered")


def test_one_of_many_at_once_gets_the_name(node: Node) -> None:
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        answers = list(pool.map(lambda _: Person(node, "many").sign_up().status, range(6)))
    assert sorted(answers) == [200, 400, 400, 400, 400, 400]


@pytest.mark.parametrize("wrong", [{"email": "x"}, {"email": "a b@c"}, {"username": ""}, {"username": "a/b"},
                                   {"password": ""}, {"password": 1}, {"username": None}])
def test_what_is_no_account(node: Node, wrong: dict[str, object]) -> None:
    body = {"email": "new@example.org", "username": "new", "password": "x", **wrong}
    answer = node.request("POST", "/users/create", json.dumps(body))
    assert (answer.status, answer.json()["code"]) == (422, "bad-account")


def test_wrong_log_ins(node: Node, ana: Person) -> None:
    refused(Person(node, "nobody").log_in(), 401, "Incorrect username or password")
    refused(Person(node, "ana").log_in("wrong"), 401, "Incorrect username or password")
    assert node.request("POST", "/token", "username=ana", {
        "Content-Type": "application/x-www-form-urlencoded"}).json()["code"] == "login-fields"
    refused(Person(node, "ana").ask("GET", "/users/me"), 401, "Could not validate credentials")
    forged = Person(node, "ana")
    forged.token = ana.token[:-1] + ("0" if ana.token[-1] != "0" else "1")
    for method, path in (("GET", "/users/me"), ("GET", "/rooms/get"), ("POST", "/test/run_room"), ("POST", "/eval")):
        assert forged.ask(method, path).status == 401, path


def test_guessing_ends_soon(node: Node) -> None:
    person = Person(node, "guessed").enter()
    with concurrent.futures.ThreadPoolExecutor(15) as pool:
        answers = [answer.status for answer in pool.map(person.log_in, [f"guess {n}" for n in range(15)])]
    assert sorted(answers) == [401] * 10 + [429] * 5
    answer = person.log_in()
    assert answer.status == 429 and 0 < int(answer.headers["retry-after"]) <= 60
    assert Person(node, "GuesseD@example.org").log_in().status == 429
    assert Person(node, "guessed2").enter()


# ---- what belongs to whom ----

def test_a_search_is_its_accounts(node: Node, ana: Person) -> None:
    bob = Person(node, "bob").enter()
    echo = {"source": "print(input())\n", "language": "py"}
    seed = {"source": "import sys\nprint(sys.argv[1])\n", "language": "py"}
    body = {"generator": seed, "reference": echo, "tested": echo, "rounds": 100000}
    ids = [ana.ask("POST", "/stress", body).json()["id"] for _ in range(2)]
    refusal = ana.ask("POST", "/stress", body)
    assert (refusal.status, refusal.json()["code"]) == (429, "quota")
    path = f"/stress/{ids[0]}"
    assert ana.ask("GET", path).json()["status"] != "done"
    for stranger in (bob.ask("GET", path), bob.ask("GET", path + "/events"), bob.ask("DELETE", path), node.get(path)):
        assert (stranger.status, stranger.json()["code"]) == (404, "search-not-found")
    assert node.get(path, operator(node)).status == 200
    for id in ids:
        assert ana.ask("DELETE", f"/stress/{id}").status == 202
    node.wait_until(lambda: ana.ask("POST", "/stress", {**body, "rounds": 1}).status == 202, "there is room again")


def test_a_run_ends_with_its_client(node: Node) -> None:
    person = Person(node, "leaver").enter()
    change(node, "leaver", searches=1)
    person.ask("PUT", "/rooms/update", {**ROOM, "tested_src": "import time\ntime.sleep(1)\nprint(int(input()) % 7)\n"})
    connection = node.connection(10)
    connection.request("POST", "/test/run_room", headers={"Authorization": f"Bearer {person.token}"})
    node.wait_until(lambda: person.ask("POST", "/stress", {
        name: {"source": "print(1)", "language": "py"} for name in ("generator", "reference", "tested")}).status == 429,
        "it runs", 60, 0.5)
    connection.close()
    person.ask("PUT", "/rooms/update", {"tested_src": ROOM["tested_src"]})
    node.wait_until(lambda: person.ask("POST", "/test/run_room").status == 200, "there is room again", 60)


def test_rooms(node: Node) -> None:
    person = Person(node, "rooms").enter()
    refused(person.ask("GET", "/rooms/get?name=exam"), 404, "Room not found")
    assert person.ask("PUT", "/rooms/update?name=exam", {}).status == 200
    assert person.ask("PUT", "/rooms/update?name=exam", {"checker_src": "x"}).json()["name"] == "exam"
    assert person.ask("GET", "/rooms/get?name=exam").json()["checker_src"] == "x"
    assert person.ask("GET", "/rooms/get").json()["checker_src"] == ""
    assert person.ask("GET", "/users/me").json()["rooms"] == ["exam"]
    assert person.ask("PUT", "/rooms/update", {"tested_src": "x" * 65537}).status == 413
    assert person.ask("PUT", "/rooms/update", {"tested_src": 1}).json()["code"] == "bad-room"
    assert person.ask("POST", "/test/run_room").status == 422  # it has no programs


def test_an_account_is_no_evaluation(node: Node, ana: Person) -> None:
    id = ana.ask("GET", "/users/me").json()["id"]
    assert node.get(f"/evaluation/{id}").status == node.get(f"/stress/{id}").status == 404
    assert str(id) not in node.get("/evaluation?limit=1000").body.decode()


# ---- the operator ----

def test_what_an_operator_changes(node: Node) -> None:
    person = Person(node, "changed").enter()
    assert node.request("PUT", "/users/changed", "{}", {"Authorization": f"Bearer {person.token}"}).status == 403
    assert change(node, "nobody").json()["code"] == "account-not-found"
    assert change(node, "changed", calls=-1).json()["code"] == "bad-account"
    said = change(node, "changed", calls=0, scopes=["run", "evaluate"]).json()
    assert said == {"username": "changed", "scopes": ["run", "evaluate"], "calls": 0, "searches": 2, "disabled": False}
    assert person.ask("POST", "/eval", {"code": "print(1)"}).status == 429
    change(node, "changed", calls=1)
    assert person.ask("POST", "/eval", {"code": "print(1)"}).json()["output"] == "1"
    assert person.ask("POST", "/eval", {"code": "print(1)"}).json()["output"] == "1"  # the first one has ended
    change(node, "changed", password="another")
    assert person.ask("GET", "/users/me").status == person.log_in().status == 401
    assert person.log_in("another").status == 200
    change(node, "changed", disabled=True)
    assert person.ask("GET", "/users/me").status == person.log_in("another").status == 401


def test_a_node_with_tokens(tmp_path: Path) -> None:
    token = "b7c1e0a4d2f84b6c9e35a1f07d48c2be"
    path = tmp_path / "tokens"
    path.write_text(token + "\n")
    path.chmod(0o600)
    with Node(tmp_path / "node", "--token-file", str(path), is_warm=True) as node:
        person = Person(node, "ana")
        assert person.sign_up().status == 401
        person.token = token
        person.enter()
        assert person.ask("POST", "/eval", {"code": "print(1)"}).json()["output"] == "1"
        assert person.ask("GET", "/evaluation").status == 403
        change(node, "ana", scopes=["run", "evaluate"])
        assert person.ask("GET", "/evaluation").status == 200
        node.stop()
        node.options += ["--register"]
        node.start()
        assert Person(node, "bob").enter().ask("GET", "/users/me").status == 200


def test_no_secret_is_kept(own_node: Node) -> None:
    """Neither in a log nor in a file: what was typed, and what it was exchanged for."""
    person = Person(own_node, "ana", "verysecretpassword").enter()
    key = person.ask("POST", "/users/me/revoke").json()["api_key"]
    person.log_in("averywrongpassword")
    own_node.stop()
    secrets = [secret.encode() for secret in (person.password, "averywrongpassword", person.token, key)]
    paths = [os.path.join(own_node.data, name) for name in own_node.files() if not name.startswith("envs")]
    for path in [own_node.log, *paths]:
        if os.path.isfile(path) and not os.path.islink(path):
            with open(path, "rb") as file:
                text = file.read()
            assert not any(secret in text for secret in secrets), path
