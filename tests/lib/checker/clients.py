"""The users of a cluster. They record every request, and leave all verdicts to the judge."""

from __future__ import annotations

import http.client
import itertools
import json
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any, Callable

import zips
from course import STAFF
from node import EVALUATION_S, HANG_S, form

from . import judge, work
from .cluster import Cluster
from .history import Event, Recorder
from .schedule import FRONT, FULL_NODES, NAMES, ROUTINE_NAME, STUDENTS
from .students import Students

TIMEOUT_S = 15
FRONT_TIMEOUT_S = 60  # nginx may wait for several nodes in turn
EXPORT_EVERY = 5  # reads
POLL_S = 1
QUICK_POLL_S = 0.1
DEADLINE = datetime(2100, 1, 1, tzinfo=timezone.utc)


def poll(condition: Callable[[], Any], most_s: float, pause_s: float = POLL_S) -> Any:
    """Returns the condition's first true value, or its last one."""
    deadline = time.monotonic() + most_s
    while not (value := condition()) and time.monotonic() < deadline:
        time.sleep(pause_s)
    return value


class Clients:
    """Its methods may run in several threads at once."""

    def __init__(self, cluster: Cluster, recorder: Recorder) -> None:
        self.cluster, self.recorder = cluster, recorder
        self.numbers = itertools.count(1)  # makes each key and each edit unique
        self.ids: set[str] = set()  # of all evaluations that a response has named
        self.seen_over: dict[int, set[str]] = {node: set() for node in (*FULL_NODES, FRONT)}
        self.edited_class = self.assignment = ""
        self.student_ids: dict[str, str] = {}
        self.keyed: list[tuple[tuple[str, bytes], dict[str, Any]]] = []  # the content and the values of uploads
        self.students = Students(self)
        self.routine_lock = threading.Lock()

    def request(
        self,
        action: str,
        node: int,
        method: str,
        path: str,
        content: tuple[str, bytes] | None = None,
        token: str = STAFF,
        **values: Any,
    ) -> Event:
        """`content` is a type and a body. `values` are recorded; `key` among them is the Idempotency-Key. A response in
        CSV is recorded as `text`, with `may_be_stale`."""
        headers = {"Authorization": f"Bearer {token}"}
        if content:
            headers["Content-Type"] = content[0]
        if values.get("key"):
            headers["Idempotency-Key"] = values["key"]
        begin = self.recorder.now()
        connection = self.cluster.connection(node, FRONT_TIMEOUT_S if node == FRONT else TIMEOUT_S)
        try:
            connection.request(method, path, content and content[1], headers)
            response = connection.getresponse()
            status, text = response.status, response.read().decode("utf-8-sig")
            if response.headers.get_content_type() == "text/csv":
                body = {"text": text, "may_be_stale": "may-be-stale" in response.headers}
            else:
                body = json.loads(text)
        except (OSError, http.client.HTTPException) as error:
            status, body = None, type(error).__name__
        finally:
            connection.close()
        arguments = {"method": method, "path": path, **values}
        return self.recorder.add(Event(action, begin, self.recorder.now(), node, arguments, status, body))

    # ---- reads ----

    def read(self, node: int, id: str) -> Event:
        event = self.request("read", node, "GET", f"/evaluation/{id}", id=id)
        if judge.is_over(event):
            self.seen_over[node].add(id)
        return event

    def read_assignment(self, node: int) -> Event:
        return self.request("read_assignment", node, "GET", f"/assignments/{self.assignment}", id=self.assignment)

    def read_list(self, node: int, name: str) -> Event:
        event = self.request("list", node, "GET", f"/evaluation?name={name}&limit=1000", name=name)
        if event.status == 200:
            self.ids.update(event.body["evaluations"])
        return event

    def keep_reading(self, node: int, stop: threading.Event) -> None:
        """Reads in turn an evaluation whose end this node has not shown yet, and any evaluation. Now and then it
        exports the marks of the students."""
        rng = random.Random(node)
        for turn, skipped in enumerate(itertools.cycle([self.seen_over[node], set()])):
            if stop.wait(POLL_S):
                return
            self.read(node, rng.choice(sorted(self.ids - skipped or self.ids)))
            if turn % EXPORT_EVERY == 0:
                self.students.export(node)

    # ---- steps ----

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def rush(self, count: int, gap_s: float, seconds: int) -> None:
        """So many students hand in, one after each gap. The tests of each run for `seconds`."""
        self.students.rush(count, gap_s, seconds)

    def drain(self, node: int) -> None:
        token = Path(self.cluster.mesh[node].data, "operator.token").read_text().strip()
        assert self.request("drain", node, "POST", "/drain", token=token).status == 202

    def routine(self) -> None:
        """Edits, hands in and uploads through nginx, without keys or retries. Then reads until the work is done."""

        def is_done(id: str | None) -> bool:
            self.read_list(FRONT, ROUTINE_NAME)
            self.request("stats", FRONT, "GET", "/stats")
            attempts = self.students.read_attempts(FRONT)
            self.students.export(FRONT)
            return (not id or judge.is_over(self.read(FRONT, id))) and judge.are_attempts_settled([attempts])

        with self.routine_lock:
            self.adjust(FRONT, 0)
            self.read(FRONT, self.edited_class)
            self.students.hand_in(0, 0, key=None)
            self.students.read_attempts(FRONT)
            id = self.upload([FRONT], ROUTINE_NAME, seconds=1)
            poll(lambda: is_done(id), HANG_S, QUICK_POLL_S)

    def watch(self, nodes: list[int], most_s: float) -> None:
        """Reads until these nodes have shown the end of all evaluations that they know, which faults may prevent."""

        def is_idle(node: int) -> bool:
            reads = (self.read(node, id) for id in self.ids - self.seen_over[node])
            return all(judge.is_over(read) or read.status == 404 for read in reads)

        poll(lambda: all(map(is_idle, nodes)), most_s)

    def wait_for_members(self) -> None:
        """Needs a cluster without partitions, dead nodes and paused nodes."""
        addresses = set(map(self.cluster.address, FULL_NODES))

        def sees_all(node: int) -> bool:
            self.cluster.check()
            members = self.request("members", node, "GET", "/network")
            return (
                members.status == 200
                and addresses <= set(members.body)
                and self.read_list(node, NAMES[0]).status == 200
            )

        assert poll(lambda: all(map(sees_all, FULL_NODES)), HANG_S), "the nodes do not find each other"

    def upload(self, nodes: list[int], name: str, students: int = 1, seconds: int = 0, receipts: int = 1) -> str | None:
        """Sends one class to one node after the other, until it has so many receipts, and returns its id. With several
        nodes the request has a key. Each project runs for `seconds`."""
        number, ids = next(self.numbers), []
        marks = {f"s{student}": work.mark_of(number + student) for student in range(students)}
        files = {f"{project}/work.py": work.source(mark, seconds, (number, project)) for project, mark in marks.items()}
        fields = [("name", None, None, name.encode()), ("layout", None, None, b"class")]
        if students > 1:
            fields.append(work.TESTS_FIELD)
        else:  # the control run of an instructor's tests would double the cost
            files["s0/test_work.py"] = work.MODULE
        content = form([("file", "class.zip", None, zips.of_files(files)), *fields])
        values = {"key": f"key-{number}" if len(nodes) > 1 else None, "name": name, "marks": marks, "seconds": seconds}
        if values["key"]:
            self.keyed.append((content, values))
        for node in nodes:
            if len(ids) < receipts and (id := self.send_upload(node, content, values)):
                ids.append(id)
        return ids[0] if ids else None

    def send_upload(self, node: int, content: tuple[str, bytes], values: dict[str, Any]) -> str | None:
        self.read_list(node, values["name"])  # shows the judge which evaluations the new one must follow
        event = self.request("upload", node, "POST", "/evaluation", content, **values)
        if event.status != 202:
            return None
        self.ids.add(event.body["id"])
        return event.body["id"]

    def upload_at_once(self, nodes: list[int], name: str, seconds: int) -> None:
        """Sends a different class to each node."""
        with ThreadPoolExecutor(len(nodes)) as pool:
            list(pool.map(lambda node: self.upload([node], name, seconds=seconds), nodes))

    def adjust(self, node: int, student: int) -> bool:
        """Returns whether the edit was acknowledged. The read shows the judge which value it must replace."""
        self.read(node, self.edited_class)
        mark = next(self.numbers) / 100
        path = f"/evaluation/{self.edited_class}/marks/s{student}"
        return self.edit(node, path, {"mark": mark, "comment": "Checked"}, self.edited_class, student, mark)

    def extend(self, node: int, student: int) -> bool:
        """Like adjust(), for the student's deadline."""
        self.read_assignment(node)
        deadline = DEADLINE + timedelta(days=next(self.numbers))
        path = f"/assignments/{self.assignment}/students/{self.student_ids[f's{student}']}"
        return self.edit(node, path, {"deadline": deadline.isoformat()}, self.assignment, student, str(deadline.date()))

    def edit(self, node: int, path: str, body: Any, id: str, student: int, value: Any) -> bool:
        content = ("application/json", json.dumps(body).encode())
        return self.request("edit", node, "PUT", path, content, id=id, student=f"s{student}", value=value).status == 200

    # ---- before and after the faults ----

    def create_assignment(self) -> bool:
        settings = json.dumps({"name": "Term", "deadline": DEADLINE.isoformat()}).encode()
        roster = "".join(f"s{student}\n" for student in range(STUDENTS)).encode()
        content = form([("settings", None, None, settings), ("roster", "roster.txt", None, roster), work.TESTS_FIELD])
        event = self.request("create_assignment", 0, "POST", "/assignments", content)
        if event.status == 201:
            self.assignment = event.body["id"]
            self.student_ids = {row["name"]: row["id"] for row in event.body["students"]}
        return event.status == 201

    def prepare(self) -> None:
        """Creates the class and the assignment to edit. A mesh that refuses everything would break no rule of the
        judge, so each kind of request must succeed here."""
        self.wait_for_members()
        assert poll(self.create_assignment, HANG_S), "no assignment is accepted"
        assert poll(self.students.create_assignment, HANG_S), "no assignment is accepted"
        self.edited_class = poll(lambda: self.upload([0], NAMES[0], STUDENTS, seconds=1), HANG_S)
        assert self.edited_class, "no upload is accepted"
        self.watch(list(FULL_NODES), EVALUATION_S)
        assert poll(lambda: self.adjust(0, 0) and self.extend(0, 0), HANG_S), "no edit is accepted"
        self.rush(1, 0, 0)
        assert poll(lambda: judge.marks_of(self.students.export(0)), HANG_S), "no attempt is marked"

    def repeat_uploads(self) -> None:
        """Sends each upload with a key to all nodes again."""
        for (content, values), node in itertools.product(self.keyed, FULL_NODES):
            self.send_upload(node, content, values)

    def read_until_settled(self) -> None:
        """Reads everything from all nodes until they agree. If they never do, the judge sees it in the last reads."""
        settled: set[str] = set()

        def is_settled() -> bool:
            self.cluster.check()
            lists = [self.read_list(node, name) for node in FULL_NODES for name in (*NAMES, ROUTINE_NAME)]
            for id in self.ids - settled:
                if judge.is_settled([self.read(node, id) for node in FULL_NODES]):
                    settled.add(id)
            extensions = list(map(self.read_assignment, FULL_NODES))
            are_listed = all(event.status == 200 for event in lists)
            are_marked = self.students.are_settled(FULL_NODES)
            return settled == self.ids and judge.is_settled(extensions) and are_listed and are_marked

        poll(is_settled, HANG_S)
