"""Several people use one mesh through nginx: nobody starves, a wait says why, and the log names the user."""

import contextlib
import json
import os
import re
import signal
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import plugin_runs
import pytest
import zips
from front import Front
from gate import Gate
from mesh import Mesh
from node import Node
from red_runs import Watcher, distant_runner, in_a_pipe, submit

pytestmark = pytest.mark.ci

TOKENS = {name: name * 12 for name in ("staff", "ana", "bob")}
QUICK = {"test_quick.py": zips.passing(1)}
STUCK = {f"test_{number}.py": "import time\ndef test_reply(): time.sleep(9999)\n" for number in range(30)}


class User(Node):
    """Sends each request with a token."""

    def __init__(self, front: Node, name: str) -> None:
        self.address, self.log, self.name = front.address, front.log, name

    def request(self, method: str, path: str, body: Any = None, headers: Any = None, timeout: float = 120) -> Any:
        return super().request(method, path, body, {**(headers or {}), "Authorization": f"Bearer {TOKENS[self.name]}"},
                               timeout)


@contextlib.contextmanager
def shared_node(folder: Path, *options: str) -> Iterator[tuple[Node, User, User, User]]:
    """Yields a node with one core and no terminal, and the staff, Ana and Bob behind nginx."""
    tokens = folder / "tokens"
    tokens.touch(0o600)
    tokens.write_text("{staff}\n{ana} scope=submit,run name=ana\n{bob} scope=submit,run name=bob\n".format(**TOKENS))
    node = Node(folder, "--token-file", str(tokens), "--drain-timeout", "1s", *options, start=False, is_warm=True)
    node.prefix = ["setsid", "taskset", "-c", str(min(os.sched_getaffinity(0)))]
    node.start()
    with node, Front(folder / "front", [node.address]) as front:
        yield node, User(front, "staff"), User(front, "ana"), User(front, "bob")


def fill_slots(user: Node, slots: int, **options: object) -> str:
    id: str = submit(user, "stuck", STUCK, **options)
    user.wait_until(lambda: user.evaluation(id)["executing"] == slots, "all slots hang", pause=0.2)
    return id


def test_others_and_a_correction_run_beside_a_hanging_suite(tmp_path: Path) -> None:
    with shared_node(tmp_path) as (_, _, ana, bob):
        stuck = fill_slots(ana, 8, strict=True)
        for user, id in [(user, submit(user, "quick", QUICK)) for user in (bob, ana)]:
            assert user.wait_done(id, 120)["verdict"] == "passed"
        document = ana.evaluation(stuck)
        assert (document["executing"], document["executed"]) == (8, 0) and "wait" not in document


@pytest.mark.soak
@pytest.mark.parametrize("is_other", [True, False], ids=["other", "same"])
def test_a_fixed_slot_changes_hands_after_one_limit(tmp_path: Path, is_other: bool) -> None:
    """Only the first module has met its limit when the other evaluation ends."""
    with shared_node(tmp_path, "--slots", "1") as (_, staff, ana, bob):
        stuck = fill_slots(ana, 1, timeout_s=15)
        user = bob if is_other else ana
        id = submit(user, "quick", QUICK)
        wait = user.wait_until(lambda: user.evaluation(id).get("wait"), "the reason", 30)
        assert wait == {"code": "awaits-slot", "busy": 1, "slots": 1, "message": "waiting for a slot: 1 of 1 is busy"}
        assert user.wait_done(id)["verdict"] == "passed"
        assert ana.evaluation(stuck)["executed"] == 1 and staff.get_json("/stats")["load"]["running"] <= 1


def test_both_clients_say_that_they_wait_for_a_slot(tmp_path: Path) -> None:
    gate, message = Gate(), "waiting for a slot: 1 of 1 is busy"
    with distant_runner(tmp_path) as (front, runner):
        first = submit(front, "first", {"test_gate.py": gate.module})
        front.wait_until(lambda: front.evaluation(first)["executing"], "the slot is taken")
        id = submit(front, "quick", QUICK)
        watcher = Watcher(front, id)
        watcher.wait_for(message)
        assert message in in_a_pipe(front, "show", id).stdout
        for node in front, runner:
            node.wait_until(lambda node=node: node.evaluation(id).get("step") == "waiting for a slot", "the step")
            assert node.evaluation(id)["status"] == "preparing"
        words, env = plugin_runs.command("--mesh", TESTMESH_NODE=str(front.address))
        with subprocess.Popen(words, env=env, cwd=plugin_runs.write(tmp_path / "p", {**QUICK, "pytest.ini": ""}),
                              stdout=subprocess.PIPE, text=True) as plugin:
            assert plugin.stdout and f"mesh: {message}\n" in plugin.stdout
            gate.open(runner)
            plugin.stdout.read()
        assert (watcher.finish(), plugin.returncode) == (0, 0) and "wait" not in front.evaluation(id)


def test_a_mesh_without_slots_says_so(tmp_path: Path) -> None:
    with Mesh(tmp_path, 1, ["--no-tests"]) as mesh:
        id = submit(mesh[0], "quick", QUICK)
        assert mesh.wait(lambda: mesh[0].evaluation(id).get("wait"), "the reason", 60) == {
            "code": "awaits-slot", "busy": 0, "slots": 0, "message": "waiting for a slot: no node of the mesh has any"}


def test_scripts_take_turns(tmp_path: Path) -> None:
    def start_time(user: User, code: str) -> float:
        response = user.request("POST", "/eval", json.dumps({"code": f"import time; print(time.time())\n{code}"}))
        return float(re.findall(rb"\d{10}\.\d+", response.body)[0])

    def count_scripts() -> float:
        metrics = staff.get("/metrics").body
        return sum(map(float, re.findall(rb"^testmesh_calls_(?:running|waiting) (.*)", metrics, re.M)))

    gate = Gate()
    with shared_node(tmp_path, "--calls", "1") as (node, _, ana, bob), ThreadPoolExecutor(4) as pool:
        staff = User(node, "staff")
        calls = []
        for user, code in (ana, gate.script), (ana, ""), (ana, ""), (bob, ""):
            calls.append(pool.submit(start_time, user, code))
            node.wait_until(lambda: count_scripts() == len(calls), "the script arrives", 20, pause=0.01)
        gate.open(node)
        assert sorted(range(4), key=lambda at: calls[at].result()) == [0, 3, 1, 2]


def test_the_log_names_users_and_ends_and_a_hangup_is_ignored(tmp_path: Path) -> None:
    with shared_node(tmp_path) as (node, staff, ana, _):
        node.process.send_signal(signal.SIGHUP)
        id = ana.wait_done(submit(ana, "red", {"test_a.py": "def test_a(): assert 0"}))["id"]
        assert ana.post_zip(zips.of_files(QUICK)[:60]).status == 422
        node.wait_until(lambda: "eval_done" in node.tail(), "the last line")
        for line in (rf"eval_accepted.*id={id} .* user=token ana", "submit_refused.* user=token ana", "signal_ignored",
                     rf"eval_done.*id={id} status=done verdict=failed duration_ms=[1-9]"):
            assert re.search(line, node.tail(1 << 20))
        plain, brief = (staff.get_json("/stats" + query)["nodes"][0] for query in ("", "?ids=0"))
        assert plain.pop("evaluations") == [int(id)] and plain.keys() == brief.keys()
