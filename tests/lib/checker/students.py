"""A class that hands in to an assignment through nginx, and the staff who export its marks."""

from __future__ import annotations

import csv
import io
import itertools
import json
import time
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING

from node import form

from . import judge, work
from .history import Event
from .schedule import CLASS_SIZE, FRONT

if TYPE_CHECKING:
    from .clients import Clients

TRIES = 3


class Students:
    """Each student hands in once, and with a key repeats that until there is a receipt."""

    def __init__(self, clients: Clients) -> None:
        self.request = clients.request
        self.numbers = itertools.count()
        self.assignment = ""
        self.links: dict[str, str] = {}

    def create_assignment(self) -> bool:
        roster = "".join(f"s{number}\n" for number in range(CLASS_SIZE)).encode()
        settings = json.dumps({"name": "Rush"}).encode()
        content = form([("settings", None, None, settings), ("roster", "roster.txt", None, roster), work.TESTS_FIELD])
        created = self.request("create_assignment", 0, "POST", "/assignments", content)
        if created.status == 201:
            self.assignment = created.body["id"]
            links = self.request("links", 0, "GET", f"/assignments/{self.assignment}/links.csv").body["text"]
            self.links = {row["name"]: row["link"].partition("#")[2] for row in csv.DictReader(io.StringIO(links))}
        return created.status == 201

    def hand_in(self, seconds: int, after_s: float, key: str | None = "once") -> None:
        time.sleep(after_s)
        number = next(self.numbers)
        name, mark = f"s{number}", work.mark_of(number)
        content = form([("file", "work.py", None, work.source(mark, seconds, name).encode())])
        for _ in range(TRIES if key else 1):
            values = {"key": key, "student": name, "mark": mark}
            if self.request("hand_in", FRONT, "POST", "/attempts", content, self.links[name], **values).status == 202:
                return
            time.sleep(1)

    def rush(self, count: int, gap_s: float, seconds: int) -> None:
        with ThreadPoolExecutor(count) as pool:
            list(pool.map(lambda turn: self.hand_in(seconds, turn * gap_s), range(count)))

    def export(self, node: int) -> Event:
        return self.request("export", node, "GET", f"/evaluation/{self.assignment}/results.csv")

    def read_attempts(self, node: int) -> Event:
        return self.request("read_attempts", node, "GET", f"/assignments/{self.assignment}")

    def are_settled(self, nodes: tuple[int, ...]) -> bool:
        return judge.are_attempts_settled([self.read_attempts(node) for node in nodes])
