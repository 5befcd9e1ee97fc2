"""What fails under pytest does not pass here: errors outside of the tests, the two modes, and what a request may ask
for. Through `testmesh run` and the API."""

import io
import json
import pathlib
import socket
import socketserver
import subprocess
import threading
import time
import xml.etree.ElementTree as xml
import zipfile
from typing import Any, Iterator, NamedTuple

import pytest
import zips
from node import PROGRAM, Node, environment
from packages import Index

pytestmark = pytest.mark.ci

PASSES = "def test_ok():\n    pass\n"
SPOILED = {"state.py": "made = []\n",
           "test_a.py": "import state\n\n\ndef test_spoils():\n    state.made.append(1)\n",
           "test_b.py": "import state\n\n\ndef test_clean():\n    assert not state.made\n"}
HALF_COVERED = {"calc.py": "def add(a, b):\n    return a + b\n\n\ndef sub(a, b):\n    return a - b\n",
                ".coveragerc": "[run]\nomit = test_*\n",
                "test_add.py": "import calc\n\n\ndef test_add():\n    assert calc.add(1, 2) == 3\n",
                "test_ok.py": PASSES}
FAULTS = {
    "status": ("def pytest_sessionfinish(session):\n    session.exitstatus = 1\n", "exit status"),
    "abort": ("import atexit\nimport os\n\natexit.register(os.abort)\n", "SIGABRT"),
    "usage": ("import pytest\n\n\ndef pytest_sessionfinish():\n    raise pytest.UsageError('no such colour')\n",
              "no such colour"),
}


class Run(NamedTuple):
    code: int
    text: str
    id: str
    document: dict[str, Any]
    project: dict[str, Any]

    @property
    def counts(self) -> tuple[int, int, int]:
        return self.project["passed"], self.project["failed"], self.project["errors"]


@pytest.fixture(scope="module")
def index() -> Iterator[Index]:
    with Index() as made:
        for name in ("tm_of_extra", "tm_of_group"):
            made.add_wheel(name)
            made.files[f"/simple/{name.replace('_', '-')}/"] = made.files[f"/simple/{name}/"]
        yield made


@pytest.fixture(scope="module")
def node(index: Index, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """With one slot, so that all files of a small suite share a process."""
    with Node(tmp_path_factory.mktemp("node"), "--slots", "1", env={"PIP_EXTRA_INDEX_URL": index.url},
              is_warm=True) as running:
        yield running


def write(folder: pathlib.Path, files: dict[str, str]) -> pathlib.Path:
    for name, text in files.items():
        (folder / "shop" / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / "shop" / name).write_text(text)
    return folder / "shop"


def run(node: Node, project: pathlib.Path, *words: str, address: str = "") -> Run:
    ran = subprocess.run([PROGRAM, "run", str(project), "--node", f"http://{address or node.address}", *words],
                         stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                         env=environment(), timeout=300, check=False)
    assert "evaluation " in ran.stdout, ran.stdout
    id = ran.stdout.split("evaluation ")[1].split()[0]
    document = node.evaluation(id)
    return Run(ran.returncode, ran.stdout, id, document, document["projects"]["shop"])


def fields(**options: object) -> list[tuple[str, None, str, bytes]]:
    return [("options", None, "application/json", json.dumps(options).encode())]


def evaluate(node: Node, files: dict[str, str], **options: object) -> tuple[str, dict[str, Any]]:
    id = node.submit(zips.of_files(files), name="shop.zip", fields=fields(layout="whole", **options))
    return id, node.wait_done(id)


def outcomes(node: Node, id: str) -> dict[str, str]:
    return {item["test"].rpartition("::")[2]: item["outcome"] for item in node.tests(id)}


def returned(node: Node, id: str, module: str) -> dict[str, bytes]:
    answer = node.get(f"/evaluation/{id}/files/shop/{module}")
    assert (answer.status, answer.headers["content-type"]) == (200, "application/zip"), answer
    with zipfile.ZipFile(io.BytesIO(answer.body)) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


# ---- in every mode ----

@pytest.mark.soak
@pytest.mark.parametrize("kind", FAULTS)
def test_an_error_outside_of_the_tests_fails_the_run_and_keeps_the_mark(node: Node, tmp_path: pathlib.Path,
                                                                        kind: str) -> None:
    conftest, words = FAULTS[kind]
    project = write(tmp_path, {"conftest.py": conftest, "test_a.py": PASSES, "test_b.py": PASSES})
    ran = run(node, project)
    assert (ran.code, ran.counts, ran.project["nota"]) == (1, (2, 0, 0), 20), ran.text
    (fault,) = ran.project["faults"]
    assert words in fault["message"] and fault["exit_code"] != 0
    assert "Errors outside of the tests" in ran.text and words in ran.text
    shown = subprocess.run([PROGRAM, "show", ran.id, "--node", f"http://{node.address}"], capture_output=True,
                           text=True, env=environment(), timeout=60, check=False)
    assert words in shown.stdout, shown
    assert run(node, project, "--fail-under", "50").code == 1
    strict = run(node, project, "--strict")
    assert strict.code == 1 and words in strict.text and strict.project["nota"] < 20, strict.text
    for id in (ran.id, strict.id):
        (error,) = xml.fromstring(node.get(f"/evaluation/{id}/junit.xml").body).iter("error")
        assert words in error.attrib["message"]


def test_a_rerun_of_failures_does_not_lose_an_error_outside_of_the_tests(node: Node, tmp_path: pathlib.Path) -> None:
    first = run(node, write(tmp_path, {"conftest.py": FAULTS["status"][0], "test_a.py": PASSES}))
    again = subprocess.run([PROGRAM, "rerun", first.id, "--failed", "--node", f"http://{node.address}"],
                           capture_output=True, text=True, env=environment(), timeout=120, check=False)
    assert again.returncode == 1 and "Errors outside of the tests" in again.stdout, again


@pytest.mark.parametrize("words", [(), ("--strict",)])
def test_files_below_a_broken_conftest_are_errors(node: Node, tmp_path: pathlib.Path, words: tuple[str, ...]) -> None:
    ran = run(node, write(tmp_path, {"tests/api/conftest.py": "from os import nothing\n",
                                     "tests/api/test_api.py": PASSES, "tests/unit/test_unit.py": PASSES}), *words)
    assert (ran.code, ran.counts) == (1, (1, 0, 1)), ran.text
    assert "tests/api/conftest.py" in ran.text
    assert ran.document["module_results"]["shop"]["tests/api/test_api.py"]["errors"] == 1


@pytest.mark.parametrize("words", [(), ("--strict",), ("--strict", "--dist", "no")])
def test_the_tests_behind_a_crash_run(node: Node, tmp_path: pathlib.Path, words: tuple[str, ...]) -> None:
    crashes = ("import os\nimport signal\n\nimport pytest\n\n\n@pytest.fixture\ndef aborts():\n    yield\n"
               "    os.abort()\n\n\ndef test_before():\n    pass\n\n\ndef test_crash():\n"
               "    os.kill(os.getpid(), signal.SIGSEGV)\n\n\ndef test_teardown(aborts):\n    pass\n\n\n"
               "def test_after():\n    pass\n")
    ran = run(node, write(tmp_path, {"test_a.py": crashes, "test_b.py": PASSES}), *words)
    assert ran.code == 1 and "SIGSEGV" in ran.text and "SIGABRT" in ran.text, ran.text
    assert outcomes(node, ran.id) == {"test_before": "passed", "test_crash": "error", "test_teardown": "error",
                                      "test_after": "passed", "test_ok": "passed"}


def test_a_file_without_tests_leaves_no_note(node: Node, tmp_path: pathlib.Path) -> None:
    ran = run(node, write(tmp_path, {"test_a.py": PASSES, "test_helpers.py": "LIMIT = 3\n"}))
    assert (ran.code, ran.project["notes"]) == (0, []) and "no_tests" not in ran.text, ran.text


def test_a_retry_counts_only_if_it_passed(node: Node, tmp_path: pathlib.Path) -> None:
    tests = ("calls = []\n\n\ndef test_second():\n    calls.append(1)\n    assert len(calls) > 1\n\n\n"
             "def test_never():\n    assert 1 == 2\n")
    ran = run(node, write(tmp_path, {"requirements.txt": "pytest-retry\n", "test_a.py": tests,
                                     "pytest.ini": "[pytest]\naddopts = --retries 2\n"}), "--strict")
    assert outcomes(node, ran.id) == {"test_second": "passed", "test_never": "failed"}, ran.text


# ---- the two modes ----

@pytest.mark.parametrize("words", [(), ("--strict",)], ids=["default", "strict"])
def test_a_failure_that_another_module_causes_stands(node: Node, tmp_path: pathlib.Path,
                                                     words: tuple[str, ...]) -> None:
    ran = run(node, write(tmp_path, SPOILED), *words)
    assert (ran.code, ran.counts) == (1, (1, 1, 0)), ran.text


def test_a_package_that_cannot_be_installed_runs_no_test_in_strict_mode(node: Node, tmp_path: pathlib.Path) -> None:
    project = write(tmp_path, {"requirements.txt": "tm-of-extra==99.0\n", "test_a.py": PASSES})
    lenient = run(node, project)
    assert (lenient.code, lenient.project["nota"]) == (7, 20) and "99.0" in lenient.project["notes"][0], lenient.text
    strict = run(node, project, "--strict")
    assert (strict.code, strict.project["outcome"]) == (7, "setup_failed") and "99.0" in strict.text, strict.text


# ---- what a request may ask for ----

def test_extras_and_groups(node: Node, tmp_path: pathlib.Path) -> None:
    project = write(tmp_path, {
        "pyproject.toml": '[project]\nname = "shop"\nversion = "1"\n\n[project.optional-dependencies]\n'
                          'fast = ["tm-of-extra"]\n\n[dependency-groups]\nbench = ["tm-of-group"]\n',
        "test_a.py": "import importlib.util\n\n\ndef test_extra():\n"
                     "    assert importlib.util.find_spec('tm_of_' + 'extra')\n\n\ndef test_group():\n"
                     "    assert importlib.util.find_spec('tm_of_' + 'group')\n"})
    assert run(node, project, "--strict").counts == (0, 2, 0)
    ran = run(node, project, "--strict", "--extra", "fast", "--group", "bench")
    assert (ran.code, ran.counts) == (0, (2, 0, 0)), ran.text
    unknown = run(node, project, "--extra", "slow")
    assert unknown.code == 7 and 'no optional dependencies "slow"; it has: fast' in unknown.text, unknown.text


def test_a_suite_of_expected_failures_passes_as_in_pytest(node: Node, tmp_path: pathlib.Path) -> None:
    ran = run(node, write(tmp_path, {"test_a.py": "import pytest\n@pytest.mark.xfail\ndef test_a(): assert 0\n"}))
    assert (ran.code, ran.document["verdict"]) == (0, "passed"), ran.text


def test_the_python_that_is_asked_for(node: Node, tmp_path: pathlib.Path) -> None:
    _, document = evaluate(node, {"test_a.py": PASSES}, prefer_python="3.99")
    version = document["module_results"]["shop"]["test_a.py"]["python"]
    project = write(tmp_path, {"test_a.py": PASSES})
    assert run(node, project, "--python", ".".join(version.split(".")[:2])).code == 0
    missing = run(node, project, "--python", "3.99")
    assert missing.code == 3 and "Python 3.99 is required" in missing.text, missing.text


@pytest.mark.soak
def test_coverage(node: Node, tmp_path: pathlib.Path) -> None:
    ran = run(node, write(tmp_path, HALF_COVERED), "--cov")
    assert (ran.code, ran.project["coverage"]) == (0, 75) and "coverage 75.00 %" in ran.text, ran.text
    gated = run(node, write(tmp_path, {"pytest.ini": "[pytest]\naddopts = --cov=calc --cov-fail-under=90\n"}), "--cov")
    assert (gated.code, gated.project["nota"]) == (1, 20) and "below the required 90 %" in gated.text, gated.text
    id, document = evaluate(node, HALF_COVERED, coverage="data", pytest_args=["--cov=calc"], strict=True)
    assert "faults" not in document["projects"]["shop"]
    assert returned(node, id, "test_add.py")["coverage"].startswith(b"SQLite format 3")


def test_files_that_tests_write_are_returned(node: Node) -> None:
    writes = ("import os\nimport pathlib\n\n\ndef test_writes():\n    os.remove('snap/old.txt')\n"
              "    for name in ('snap/new.txt', 'other.txt'):\n        pathlib.Path(name).write_text('new')\n")
    files = {"test_a.py": writes, "snap/old.txt": "old", "snap/same.txt": "same"}
    id, document = evaluate(node, files, fetch=["snap/*.txt"])
    assert "files" in document["module_results"]["shop"]["test_a.py"]
    assert returned(node, id, "test_a.py") == {"files/snap/new.txt": b"new", "deleted": b"snap/old.txt"}
    assert node.get(f"/evaluation/{id}/files/shop/test_none.py").status == 404
    id, _ = evaluate(node, files)
    assert node.get(f"/evaluation/{id}/files/shop/test_a.py").status == 404


def test_a_command_line_is_collected_as_pytest_does(node: Node) -> None:
    files = {"pytest.ini": "[pytest]\ntestpaths = unit\n", "unit/test_a.py": PASSES,
             "more/check.py": "import warnings\n\n\ndef test_warns():\n    warnings.warn('old')\n"}
    id, _ = evaluate(node, files, strict=True, pytest_args=["-W", "error", "unit", "more/check.py"])
    assert outcomes(node, id) == {"test_ok": "passed", "test_warns": "failed"}
    id, _ = evaluate(node, files, strict=True, directory="more", pytest_args=["check.py"])
    assert outcomes(node, id) == {"test_warns": "passed"}
    _, document = evaluate(node, files, strict=True, pytest_args=["--no-such-option"])
    (fault,) = document["projects"]["shop"]["faults"]
    assert fault["exit_code"] == 4 and "--no-such-option" in fault["message"] + fault["detail"]


@pytest.mark.parametrize("options", [{"strict": 1}, {"dist": "each"}, {"directory": "../up"}, {"python": "2.7"},
                                     {"extras": ["a b"]}, {"fetch": ["/etc/*"]}, {"variables": {"1A": "x"}}])
def test_a_bad_option_is_refused_by_name(node: Node, options: dict[str, object]) -> None:
    answer = node.post_zip(zips.of_files({"test_a.py": PASSES}), fields=fields(**options))
    assert answer.status == 422 and next(iter(options)).encode() in answer.body, answer


def test_an_instructors_tests_keep_the_restricted_arguments(node: Node) -> None:
    given = ("tests", "tests.zip", "application/zip", zips.of_files({"test_given.py": PASSES}))
    answer = node.post_zip(zips.of_files({"ana/calc.py": ""}), fields=[given, *fields(pytest_args=["-p", "calc"])])
    assert answer.status == 422 and b"instructor" in answer.body, answer


# ---- a stream that breaks ----

class Relay(socketserver.ThreadingTCPServer):
    """Forwards to a node, except for the first request for events: that is cut inside an event, or gets a 502."""
    daemon_threads = True

    def __init__(self, node: Node, mode: str) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.port, self.mode = int(node.address.rpartition(":")[2]), mode
        self.broken_at = 0.0
        self.asked_at: list[float] = []

    def finish_request(self, client: Any, address: Any) -> None:
        head = client.recv(65536)
        self.asked_at.append(time.monotonic())
        breaks = b"/events" in head.split(b"\r\n")[0] and not self.broken_at
        if breaks:
            self.broken_at = time.monotonic()
        if breaks and self.mode == "502":
            client.sendall(b"HTTP/1.1 502 Bad Gateway\r\nRetry-After: 2\r\nContent-Length: 0\r\n\r\n")
            return
        with socket.create_connection(("127.0.0.1", self.port)) as upstream:
            upstream.sendall(head)
            if breaks:
                said = b""
                while b"data: {" not in said:
                    said += upstream.recv(65536)
                client.sendall(said[:said.index(b"data: {") + 20])
                return
            threading.Thread(target=pump, args=(client, upstream), daemon=True).start()
            pump(upstream, client)


def pump(source: socket.socket, target: socket.socket) -> None:
    try:
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        pass


@pytest.mark.parametrize("mode", ["cut", "502"])
def test_the_client_resumes_a_broken_stream(node: Node, tmp_path: pathlib.Path, mode: str) -> None:
    with Relay(node, mode) as relay:
        threading.Thread(target=relay.serve_forever, args=(0.05,), daemon=True).start()
        try:
            ran = run(node, write(tmp_path, {"test_a.py": zips.sleeping(0.5)}),
                      address=f"127.0.0.1:{relay.server_address[1]}")
            ended_at = time.monotonic()
        finally:
            relay.shutdown()
    assert relay.broken_at and (ran.code, ran.counts) == (0, (1, 0, 0)), ran.text
    if mode == "502":
        assert min([ended_at, *(at for at in relay.asked_at if at > relay.broken_at)]) >= relay.broken_at + 1.9
