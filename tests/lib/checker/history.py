"""The record of one run: a file with a line of JSON for each fault and each request, in the order of their ends."""

from __future__ import annotations

import json
import threading
import time
from pathlib import Path
from typing import Any, NamedTuple, TextIO


class Event(NamedTuple):
    """Took effect between `begin` and `end`, in seconds of the checker's monotonic clock. A request without a response
    may also take effect later."""

    action: str  # a fault of the cluster, or a kind of request
    begin: float
    end: float
    node: int | None
    arguments: dict[str, Any]  # a request has `method`, `path` and the values from which its body was made
    status: int | None = None  # None for a fault, and for a request without a response
    body: Any = None  # the response, or the reason that there is none


class Recorder:
    """For any thread. Each event is flushed, so that an aborted run leaves its history, too."""

    def __init__(self, file: TextIO) -> None:
        self.file = file
        self.lock = threading.Lock()
        self.origin = time.monotonic()

    def now(self) -> float:
        return round(time.monotonic() - self.origin, 6)

    def add(self, event: Event) -> Event:
        with self.lock:
            print(json.dumps(event._asdict()), file=self.file, flush=True)
        return event


def load(path: Path) -> list[Event]:
    with path.open(encoding="utf-8") as file:
        return [Event(**json.loads(line)) for line in file]
