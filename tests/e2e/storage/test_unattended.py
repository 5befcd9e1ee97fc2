"""A node gets over a full disk and a stalled reader of its log without a person or a supervisor."""

import contextlib
import itertools
import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import zips
from course import STAFF, Course, token_options
from disks import SmallDisk
from gate import Gate
from node import HANG_S, PROGRAM, Answer, Node, environment
from ports import free_ports

pytestmark = pytest.mark.ci

GIVEN = "import ferry\ndef test_fare(): assert ferry.fare(2) == 6\ndef test_child(): assert ferry.fare(0) == 0\n"
FARES = {"ana": 3, "eva": 3, "rui": 4}
MARKS = {"ana": 20, "eva": 20, "rui": 10}


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[SmallDisk]:
    if os.geteuid() != 0:
        pytest.skip("only root can mount a small disk")
    small = SmallDisk(tmp_path / "data", 128 << 20)
    yield small
    small.unmount()


def wait_for_health(node: Node, status: int) -> Answer:
    def ask() -> Answer | None:
        assert node.is_alive(), node.tail()
        with contextlib.suppress(OSError):
            response = node.get("/healthz", timeout=5)
            return response if response.status == status else None
        return None

    response: Answer = node.wait_until(ask, f"{status} from /healthz", HANG_S)
    return response


def launch(node: Node) -> None:
    """Starts a node whose address cannot be read from its log."""
    address = node.address = node.address or f"127.0.0.1:{free_ports(1)[0]}"
    node.launch()
    node.address = address


def hand_in_class(node: Node, gate: Gate) -> Course:
    """The attempts are acknowledged, and cannot end before the gate opens."""
    course = Course.create(node, STAFF, {"test_ferry.py": GIVEN}, "name\n" + "\n".join(FARES))
    for name, fare in FARES.items():
        course.hand_in(name, {"ferry.py": f"{gate.script}def fare(people):\n    return {fare} * people  # {name}\n"})
    return course


def fail_store(disk: SmallDisk, course: Course) -> None:
    """Fills the disk, and changes the assignment until the last page of the store's log is full too."""
    for number in itertools.count():
        disk.fill()
        response = course.ask("PUT", course.path, {"name": f"Week {number}"})
        if course.node.get("/readyz").status == 200:
            assert response.status in (200, 503) and number < 1000, response
        elif course.node.get("/readyz").json()["code"] == "store-not-writable":
            return
        else:  # The node has noticed the lack of space first, and writes no more.
            disk.make_room()
            course.node.wait_ready(0)


@pytest.mark.soak  # test_faults.py has the same without an assignment
def test_a_disk_that_is_full_for_a_while(disk: SmallDisk, tmp_path: Path) -> None:
    gate = Gate()
    with Node(tmp_path, *token_options(tmp_path), is_warm=True) as node:
        course = hand_in_class(node, gate)
        fail_store(disk, course)
        gate.open(node)
        assert wait_for_health(node, 503).json()["code"] == "store-not-writable"
        assert len(course.students()) == len(FARES)
        disk.make_room()
        wait_for_health(node, 200)
        node.wait_ready(0)
        assert course.wait_marked() == MARKS
        assert node.stop() == 0


def test_a_start_on_a_full_disk(disk: SmallDisk, tmp_path: Path) -> None:
    gate = Gate()
    with Node(tmp_path, *token_options(tmp_path), is_warm=True) as node:
        course = hand_in_class(node, gate)
        node.kill()
        gate.open(node)
        disk.fill()
        launch(node)
        assert wait_for_health(node, 503).json()["code"] == "disk-full"
        assert node.get("/readyz").status == course.send("ana", {"ferry.py": ""}).status == 503
        disk.make_room()
        wait_for_health(node, 200)
        node.wait_ready(0)
        assert course.wait_marked() == MARKS


def test_a_node_that_waits_for_room_can_be_stopped(disk: SmallDisk, tmp_path: Path) -> None:
    disk.fill()
    with Node(tmp_path, start=False) as node:
        node.data += "/new/folder"
        launch(node)
        wait_for_health(node, 503)
        assert node.stop() == 0
    assert os.listdir(disk.folder) == ["filler"]


def test_a_node_without_a_fixed_port_does_not_wait(disk: SmallDisk) -> None:
    """`testmesh run` starts such a node, and uses another folder if it fails."""
    disk.fill()
    words = [PROGRAM, "node", "--listen", "127.0.0.1:0", "--data", disk.folder]
    assert subprocess.run(words, env=environment(), capture_output=True, timeout=HANG_S).returncode == 1


@pytest.mark.parametrize("option", ["--config <(echo slots = 1)", f"--token-file <(echo {STAFF})"])
def test_a_node_that_has_read_a_pipe_does_not_wait(disk: SmallDisk, option: str) -> None:
    """It would find the pipe empty, and might come back without its tokens."""
    disk.fill()
    command = f'exec "$0" node --listen 127.0.0.1:{free_ports(1)[0]} --data "$1" {option}'
    with subprocess.Popen(["bash", "-c", command, PROGRAM, disk.folder], env=environment(), text=True,
                          stderr=subprocess.PIPE) as process:
        assert process.stderr
        waits = any("disk_full" in line for line in process.stderr)
        if waits:
            process.terminate()
    assert (waits, process.returncode) == (False, 1)


def test_a_stalled_reader_of_the_log(tmp_path: Path) -> None:
    """The pipe is full before the node starts, as after a restart. tests/it/base has other readers."""
    fifo = tmp_path / "fifo"
    os.mkfifo(fifo)
    with open(os.open(fifo, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        with open(os.open(fifo, os.O_WRONLY | os.O_NONBLOCK), "wb", buffering=0) as writer:
            while writer.write(b"\n" * 4096):
                pass
        os.set_blocking(reader.fileno(), True)
        with Node(tmp_path, start=False, is_warm=True) as node:
            node.prefix = ["sh", "-c", f'exec "$@" >{fifo} 2>&1', "sh"]
            launch(node)
            wait_for_health(node, 200)
            id = node.wait_ready(0).submit(zips.of_files(zips.project("small", test_a=zips.passing(1))))
            assert node.wait_done(id)["verdict"] == "passed"
            node.process.terminate()
            lines = reader.read().decode().strip().splitlines()
            assert node.process.wait(HANG_S) == 0
    assert any(line.startswith("testmesh ") for line in lines)
    events = [json.loads(line)["event"] for line in lines if line.startswith("{")]
    expected = ["node_ready", "eval_done", "node_draining", "node_drained"]
    assert [event for event in events if event in expected] == expected
