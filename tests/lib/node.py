"""A real node under test: start, ask, kill, look for what it left behind.

    with Node(folder) as node:
        id = node.submit(zips.of_folder("examples"))
        document = node.wait_done(id)

Nodes listen on a free port of loopback and keep everything in their own folder. They are ended by
process id, never by name.
"""

import contextlib
import http.client
import json
import os
import re
import signal
import subprocess
import sys
import time
import urllib.parse

import sandbox_probe
import slow_disk
import warm
import zips
from ports import free_ports

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
PROGRAM = os.environ.get("TESTMESH_PROGRAM", os.path.join(ROOT, "build", "release", "testmesh"))
FULL = os.environ.get("TESTMESH_FULL") == "1"
OLDEST_PYTEST = "6.2.5" if sys.version_info < (3, 14) else "7.3.2"  # that this Python can run
SANITIZED = os.environ.get("TESTMESH_SANITIZED") == "1"  # PROGRAM is slower, and needs more memory
SANITIZER_EXIT = 86  # after a report, also of leaks at the end
START_S = 120
# Test files that run side by side have users of their own for what their nodes run (tests/run.py).
UID_BASE = 700000 + 100000 * int(os.environ.get("TESTMESH_TEST_LANE", "0"))
EVALUATION_S = 300
HANG_S = 120  # tells a hang from a busy machine; `bench/run promises` measures how long such waits really take
REQUEST_S = 180  # so a ?wait=600 that runs out fails its test
ANSWER_S = 5  # that a node may wait for the end of an evaluation before it answers: who asks again and again costs more

# Variables of the caller that would change what is measured, or configure the node behind our back.
KEPT_BACK = re.compile(r"^(TESTMESH_|PYTHON|PYTEST_|COV_|VIRTUAL_ENV$)")


class NodeFailed(AssertionError):
    pass


class Answer:
    """What came back: status, headers (names in lower case) and body."""

    def __init__(self, status, headers, body):
        self.status = status
        self.headers = {name.lower(): value for name, value in headers}
        self.body = body

    def json(self):
        return json.loads(self.body.decode("utf-8"))

    def __repr__(self):
        return f"<{self.status} {self.headers} {self.body[:300]!r}>"


def environment():
    return {name: value for name, value in os.environ.items() if not KEPT_BACK.match(name)}


def find_address(text):
    """HOST:PORT in what a node prints when it serves, or None. The only place that knows the form:
    the first `http://HOST:PORT` in the banner or in a log line."""
    found = re.search(r"https?://((?:\[[0-9a-fA-F:]+\]|[A-Za-z0-9.-]+):[1-9][0-9]*)", text)
    return found.group(1) if found else None


def wait_for(condition, what, timeout, tail, pause=None):
    """Returns what `condition` gives as soon as that is true. Without a `pause`, who has waited long asks less often:
    each question costs the processor time that others wait for."""
    begin = time.monotonic()
    while True:
        value = condition()
        if value:
            return value
        waited = time.monotonic() - begin
        if waited > timeout:
            raise NodeFailed(f"not within {timeout} s: {what}\n{tail()}")
        time.sleep(pause or min(max(0.02, waited / 10), 0.25))


class Process(subprocess.Popen):
    """A node's process. It may end only after the test has sent it a signal that ends it, or while the test waits for
    its end; it may never crash by itself."""
    unchecked = []
    CRASHES = (signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL)

    def __init__(self, tail, *words, **more):
        super().__init__(*words, **more)
        self.tail = tail
        self.may_end = False
        self.crashes = set(self.CRASHES)
        self.unchecked.append(self)

    def send_signal(self, number):
        if self.poll() is None and number not in (signal.SIGSTOP, signal.SIGCONT, signal.SIGHUP):
            self.may_end = True
            self.crashes.discard(number)
        super().send_signal(number)

    def expect_end(self, timeout):
        """Returns the exit code of a node that has a reason to end."""
        self.may_end = True
        return self.wait(timeout)

    def check(self):
        """Raises NodeFailed, once, if it has ended unexpectedly."""
        if self.poll() is None or self not in self.unchecked:
            return
        self.unchecked.remove(self)
        if not self.may_end or -self.returncode in self.crashes or self.returncode == SANITIZER_EXIT:
            raise NodeFailed(f"the node ended unexpectedly with {self.returncode}:\n{self.tail()}")

    @classmethod
    def check_all(cls):
        for process in list(cls.unchecked):
            process.check()


class Node:
    prefix = []  # a program that starts it, with its words

    def __init__(self, folder, *options, program=None, start=True, uid=None, env=None, is_warm=False):
        """`is_warm`: it begins with the environment of projects without requirements. Without --python it has only
        python3, whatever else is installed; with env={"TESTMESH_PYTHON": None} it finds the others."""
        self.data = os.path.join(str(folder), "data")
        self.log = os.path.join(str(folder), "node.log")
        own = [] if "--uid-base" in options else ["--uid-base", str(UID_BASE)]
        self.options = [*own, *options]
        self.program = program or PROGRAM
        self.uid = uid  # to run as, when we are root
        self.env = env or {}  # variables of its own, None takes one away
        self.is_warm = is_warm
        self.process = None
        self.address = None
        os.makedirs(str(folder), exist_ok=True)
        if start:
            self.start()

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        self.stop()

    # ---- life ----

    def start(self, *more):
        """Starts the node on its data folder and returns when it is ready."""
        return self.wait_ready(self.launch(*more))

    def launch(self, *more):
        """Starts it only; returns what wait_ready() wants to know."""
        if not os.access(self.program, os.X_OK):
            raise NodeFailed(f"{self.program} is missing: ./boot.sh build")
        if self.is_warm and self.program == PROGRAM and not os.path.exists(os.path.join(self.data, "envs")):
            warm.plant(self.data, PROGRAM, build_environment)
        self.is_warm = False
        # A node that comes back has its old address, as one with a port of its own would.
        listen = self.address or f"127.0.0.1:{free_ports(1)[0]}"
        argv = [self.program, "node", "--listen", listen, "--data", self.data]
        begin = os.path.getsize(self.log) if os.path.exists(self.log) else 0
        with open(self.log, "ab") as log:
            self.process = Process(self.tail, self.prefix + argv + self.options + list(more),
                                   stdout=log, stderr=log, stdin=subprocess.DEVNULL, cwd="/", **self.identity())
        self.address = None
        return begin

    def start_waiting(self) -> "Node":
        """Starts a node that may not catch up, and returns when it serves HTTP."""
        begin = self.launch()
        self.wait_until(lambda: self.is_ready(begin) or self.address, "the node to listen", START_S)
        return self

    def wait_ready(self, begin):
        deadline = time.monotonic() + START_S
        while not self.is_ready(begin):
            if self.process.poll() is not None:
                self.process.may_end = True  # reported here
                raise NodeFailed(f"the node ended with {self.process.returncode}:\n{self.tail()}")
            if time.monotonic() > deadline:
                self.kill()
                raise NodeFailed(f"the node is not ready after {START_S} s:\n{self.tail()}")
            time.sleep(0.02)
        return self

    def identity(self):
        """Whom it runs as, and with which variables."""
        usual = {"TESTMESH_PYTHON": "python3"}
        if "pytest" in sys.modules:  # tests run side by side and disturb each other; test_time_under_load.py takes this back
            usual["TESTMESH_NO_REPEAT"] = "1"
        if "sizes" in sys.modules and sandbox_probe.why_not():  # that plugin has left only the harmless tests
            usual["TESTMESH_ALLOW_UNSANDBOXED"] = "1"
        env = {name: value for name, value in {**environment(), **usual, **self.env}.items() if value is not None}
        if "pytest" in sys.modules and self.program == PROGRAM and not SANITIZED:  # ASan must be the first library
            env = slow_disk.guard_loop(env)
        if self.uid is None:
            return {"env": env}
        return {"env": env, "user": self.uid, "group": self.uid, "extra_groups": []}

    def is_ready(self, begin):
        if self.address is None:
            with open(self.log, "rb") as log:
                log.seek(begin)
                self.address = find_address(log.read().decode("utf-8", "replace"))
        if self.address is None:
            return False
        try:
            return self.get("/readyz", timeout=5).status == 200
        except OSError:
            return False

    def stop(self, timeout=60):
        """SIGTERM, then SIGKILL when that does not end it; returns the exit code, None if killed."""
        if self.process is None:
            return None
        process, self.process = self.process, None
        if process.poll() is None:
            process.send_signal(signal.SIGTERM)
        try:
            return process.wait(timeout)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            return None
        finally:
            process.check()

    def kill(self):
        """kill -9, as a crash or a power cut would."""
        process, self.process = self.process, None
        process.kill()
        process.wait()
        process.check()

    @property
    def pid(self):
        return self.process.pid

    def is_alive(self):
        return self.process is not None and self.process.poll() is None

    def tail(self, bytes_kept=4000):
        with open(self.log, "rb") as log:
            return log.read()[-bytes_kept:].decode("utf-8", "replace")

    # ---- HTTP ----

    def connection(self, timeout):
        return http.client.HTTPConnection(self.address, timeout=timeout)

    def request(self, method, path, body=None, headers=None, timeout=REQUEST_S):
        """One request on its own connection. `path` goes out as it is."""
        connection = self.connection(timeout)
        try:
            connection.connect()
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # read an early refusal
                connection.request(method, path, body=body, headers=headers or {})
            answer = connection.getresponse()
            return Answer(answer.status, answer.getheaders(), answer.read())
        finally:
            connection.close()

    def get(self, path, headers=None, timeout=REQUEST_S):
        return self.request("GET", path, headers=headers, timeout=timeout)

    def get_json(self, path):
        answer = self.get(path)
        assert answer.status == 200, answer
        return answer.json()

    def shares(self):
        """/stats without the loads and states, which may differ between nodes and moments."""
        stats = self.get_json("/stats")
        return {"all": stats["all"],
                "nodes": [{key: value for key, value in row.items() if key not in ("state", "slots", "running")}
                          for row in stats["nodes"]]}

    def post_zip(self, data, name="projects.zip", query="", headers=None, fields=()):
        """POST /evaluation as a form with field `file`."""
        kind, body = form([("file", name, "application/zip", data), *fields])
        return self.request("POST", "/evaluation" + query, body,
                            {"Content-Type": kind, **(headers or {})})

    def submit(self, data, **more):
        """The id of a new evaluation of a zip's bytes."""
        answer = self.post_zip(data, **more)
        assert answer.status == 202, answer
        return answer.json()["id"]

    def stress(self, request, query="?wait=120"):
        """What came of a search, whose request is the body of POST /stress."""
        answer = self.request("POST", "/stress" + query, json.dumps(request), {"Content-Type": "application/json"}, 150)
        assert answer.status == 200, answer
        return answer.json()

    # ---- evaluations ----

    def evaluation(self, id):
        return self.get_json(f"/evaluation/{id}")

    def wait_until(self, condition, what, timeout=EVALUATION_S, pause=None):
        return wait_for(condition, what, timeout, self.tail, pause)

    def wait_done(self, id, timeout=EVALUATION_S):
        def done():
            document = self.get_json(f"/evaluation/{id}?wait={ANSWER_S}")
            return document if document["status"] in ("done", "cancelled", "failed") else None

        return self.wait_until(done, f"evaluation {id} done", timeout, pause=0.001)

    def tests(self, id, limit=1000, **filters):
        """All items of /evaluation/<id>/tests, page after page."""
        cursor = None
        while True:
            query = dict(filters, limit=limit)
            if cursor is not None:
                query["cursor"] = cursor
            page = self.get_json(f"/evaluation/{id}/tests?" + urllib.parse.urlencode(query))
            assert len(page["items"]) <= limit
            yield from page["items"]
            cursor = page["next"]
            if cursor is None:
                return

    def files(self, flat=()):
        """Every path below the data folder, as a set. Of folders in it that `flat` names only what is in them and in
        their folders: environments have thousands of files."""
        found = set()
        for folder, folders, files in os.walk(self.data):
            found |= {f"{folder}/{name}"[len(self.data) + 1:] for name in folders + files}
            place = folder[len(self.data) + 1:].split("/")
            if len(place) > 1 and place[0] in flat:
                folders.clear()
        return found


def build_environment(folder, *options, env=None):
    """The data folder of a node that has built the environment of projects without requirements."""
    with Node(folder, *options, env=env) as node:
        document = node.wait_done(node.submit(zips.of_files(zips.project("warm", test_a="def test(): pass\n"))))
        assert document["_run_info"]["nota"] == 20, document
    return node.data


def form(parts, boundary="testmesh-test-boundary-7d1f"):
    """(Content-Type, body) of a multipart form; parts are (name, filename or None, type or None, bytes)."""
    out = []
    for name, filename, kind, data in parts:
        head = f'--{boundary}\r\nContent-Disposition: form-data; name="{name}"'
        if filename is not None:
            head += f'; filename="{filename}"'
        if kind is not None:
            head += f"\r\nContent-Type: {kind}"
        out += [head.encode() + b"\r\n\r\n", data, b"\r\n"]
    out.append(f"--{boundary}--\r\n".encode())
    return f"multipart/form-data; boundary={boundary}", b"".join(out)
