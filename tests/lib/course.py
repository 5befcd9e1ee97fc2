"""An assignment, as its instructor and its students use it over HTTP."""
from __future__ import annotations

import csv
import io
import json
import os
from pathlib import Path
from typing import Any

import zips
from mesh import Mesh, new_key
from node import Answer, Node, form

STAFF = "the-token-of-the-staff"


def token_options(folder: Path) -> list[str]:
    """Options for a node at which STAFF is a token."""
    path = folder / "tokens"
    path.write_text(STAFF + "\n")
    os.chmod(path, 0o600)
    return ["--token-file", str(path)]


def peer_options(folder: Path) -> list[str]:
    """The same for nodes that may join each other: all calls with one folder give the same key."""
    key = folder / "mesh.key"
    return [*token_options(folder), "--key-file", str(key) if key.exists() else new_key(str(key))]


def ask(node: Node, token: str, method: str, path: str, body: Any = None, **headers: str) -> Answer:
    """A list is a form of (name, content) or (name, file name, content); any other body is JSON."""
    headers = {"Authorization": f"Bearer {token}", **{name.replace("_", "-"): text for name, text in headers.items()}}
    if isinstance(body, list):
        parts = [(name, *(file or [None]), None, data.encode() if isinstance(data, str) else data)
                 for name, *file, data in body]
        headers["Content-Type"], body = form(parts)
    elif body is not None:
        headers["Content-Type"], body = "application/json", json.dumps(body)
    return node.request(method, path, body, headers, timeout=200)


class Course:
    def __init__(self, node: Node, token: str, id: str) -> None:
        self.node, self.token, self.id = node, token, id
        self.path = f"/assignments/{id}"
        rows = csv.DictReader(io.StringIO(self.ask("GET", self.path + "/links.csv").body.decode()))
        self.links = {row["name"]: row["link"].partition("/hand-in#")[2] for row in rows}

    @classmethod
    def create(cls, node: Node, token: str, tests: dict[str, str], roster: str | bytes, *fields: Any,
               **settings: Any) -> Course:
        answer = ask(node, token, "POST", "/assignments", [
            ("settings", json.dumps({"name": "Week 1", **settings})), ("tests", "tests.zip", zips.of_files(tests)),
            ("roster", "roster.csv", roster), *fields])
        assert answer.status == 201, answer
        course = cls(node, token, answer.json()["id"])
        assert course.get(f"/evaluation/{answer.json()['tests']['evaluation']}?wait=180")["status"] == "done"
        return course

    def ask(self, method: str, path: str, body: Any = None, student: str = "", **headers: str) -> Answer:
        return ask(self.node, self.links[student] if student else self.token, method, path, body, **headers)

    def get(self, path: str, student: str = "") -> Any:
        answer = self.ask("GET", path, student=student)
        assert answer.status == 200, answer
        return answer.json()

    def read(self) -> Any:
        return self.get(self.path)

    def students(self) -> dict[str, Any]:
        return {student["name"]: student for student in self.read()["students"]}

    def change(self, **settings: Any) -> None:
        answer = self.ask("PUT", self.path, settings)
        assert answer.status == 200, answer

    def publish(self, published: bool = True) -> None:
        """Also while students can hand in."""
        assert self.ask("PUT", self.path + "?force=1", {"published": published}).status == 200

    def send(self, student: str, files: dict[str, str], **headers: str) -> Answer:
        return self.ask("POST", "/attempts", [("file", name, text) for name, text in files.items()], student, **headers)

    def hand_in(self, student: str, files: dict[str, str], **headers: str) -> Any:
        """Returns the receipt."""
        answer = self.send(student, files, **headers)
        assert answer.status == 202, answer
        return answer.json()

    def wait_marked(self) -> dict[str, float | None]:
        self.node.wait_until(lambda: self.read()["pending"] == 0, "all attempts to be marked")
        return {name: student["mark"] for name, student in self.students().items()}


def mesh_with_tokens(folder: Path, count: int, *options: str) -> Mesh:
    """Not started yet."""
    mesh = Mesh(folder, count, [*token_options(folder), *options], start=False)
    for node in mesh.nodes:
        node.members = lambda node=node: set(ask(node, STAFF, "GET", "/network").json())
    return mesh
