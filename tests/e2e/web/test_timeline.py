"""The timeline of an evaluation in a real browser, and its sentence in the client."""
from __future__ import annotations

import pathlib
import statistics
import subprocess
import time
from typing import Any

import pytest
import zips
from browser import Browser, check_accessible, log_in
from gate import Gate
from mesh import Mesh
from node import PROGRAM, Node, environment
from red_runs import submit

HOSTILE = "test_<img src=x onerror=alert(1)>.py"
PAINTED = """
new MutationObserver((changes, self) => {
  if (!document.querySelector('.lanes')) return;
  self.disconnect();
  document.querySelector('.lanes').scrollIntoView();
  requestAnimationFrame(() => setTimeout(() => {
    const response = performance.getEntriesByType('resource').find(entry => entry.name.endsWith('/timeline'));
    document.body.dataset.painted = performance.now() - response.responseEnd;
  }));
}).observe(document, { childList: true, subtree: true });
"""


def count_bars(page: Any, look: str) -> int:
    return sum(path.get_attribute("d").count("M") for path in page.locator(f".lanes .{look}").all())


def list_states(node: Node, id: str, least_ms: int = 0) -> list[str]:
    periods = node.get_json(f"/evaluation/{id}/timeline")["periods"]
    return [period["state"] for period in periods if period["to_ms"] - period["from_ms"] >= least_ms]


@pytest.mark.ci
def test_all_nodes_tell_preparing_from_waiting_and_running(chromium: Browser, tmp_path: pathlib.Path) -> None:
    """Gates hold an evaluation in each state in turn: behind another one, in `setup`, and at an import."""
    other, setup, start = Gate(), Gate(), Gate()
    with Mesh(tmp_path, 2, start=False) as mesh:
        mesh[0].options += ["--no-tests"]
        mesh[1].options += ["--slots", "1"]
        reader, runner = mesh.start().nodes

        def wait_for_state(state: str) -> None:
            for node in mesh.nodes:
                node.wait_until(lambda node=node: list_states(node, id, 500)[-1:] == [state], state, 60)
            page.locator(".lanes > span", has_text=state).wait_for()

        first = submit(reader, "first", {"test_a.py": other.module})
        reader.wait_until(lambda: reader.evaluation(first)["executing"], "the slot is taken")
        id = submit(reader, "held", {"testmesh.ini": "setup = python hold.py\n", "hold.py": setup.script,
                                     "test_a.py": start.script + "def test(): pass\n"})
        page = chromium.open(f"http://{reader.address}/run/{id}/held")
        for state, gate in (("waiting for a slot", other), ("preparing", setup), ("running", start)):
            wait_for_state(state)
            gate.open(runner)
        mesh.wait_same(id)
        timeline = reader.get_json(f"/evaluation/{id}/timeline")
        periods = timeline["periods"]
        assert periods == runner.get_json(f"/evaluation/{id}/timeline")["periods"]
        assert [0] + [one["to_ms"] for one in periods] == [one["from_ms"] for one in periods] + [timeline["total_ms"]]
        states = list_states(reader, id, 500)
        assert "preparing" in states[states.index("waiting for a slot"):] and states[-1] == "running"
        chromium.check_quiet()


@pytest.mark.ci
def test_a_lost_run_counts_as_running(tmp_path: pathlib.Path) -> None:
    gate = Gate()
    with Mesh(tmp_path, 3, start=False) as mesh:
        leader, victim, rescuer = mesh.nodes
        leader.options += ["--no-tests"]
        mesh.start(leader, victim)
        id = submit(leader, "lost", {"test_a.py": gate.module})
        leader.wait_until(lambda: "running" in list_states(leader, id, 500), "the first run")
        held_ms = leader.get_json(f"/evaluation/{id}/timeline")["total_ms"]
        victim.kill()
        mesh.start(rescuer)
        gate.open(rescuer)
        leader.wait_done(id)
        timeline = leader.get_json(f"/evaluation/{id}/timeline")
        assert list(timeline["nodes"]) == [rescuer.address]
        assert [one["state"] for one in timeline["periods"] if one["from_ms"] < held_ms <= one["to_ms"]] == ["running"]


@pytest.mark.soak
def test_the_page_grows_and_ends_with_the_sentence_of_the_client(chromium: Browser, node: Node) -> None:
    files = {f"quick/test_{number}.py": zips.passing(1) for number in range(20)}
    # It takes most of the run, however long a busy machine needs until then.
    slow = f"import time\ndef test(): time.sleep(8 + 3 * (time.time() - {time.time()}))\n"
    files |= {f"broken/{HOSTILE}": "def test(): assert False\n", "slow/test_slow.py": slow}
    id = node.submit(zips.of_files(files))
    page = chromium.open(f"http://{node.address}/run/{id}")
    page.locator(".lanes .running").wait_for()
    assert node.wait_done(id)["verdict"] == "failed"
    page.locator(".big .state.failed").wait_for()
    sentence = page.locator(".bottleneck").inner_text()
    assert (count_bars(page, "good"), count_bars(page, "bad")) == (21, 1)
    page.locator(".lanes .bad").hover(force=True)
    page.locator(".timeline").get_by_text(f"broken · {HOSTILE} · failed").wait_for()
    check_accessible(page)
    chromium.check_quiet()
    for command in ("show", "watch"):
        done = subprocess.run([PROGRAM, command, "--node", str(node.address), id], env=environment(),
                              capture_output=True, text=True, check=False)
        assert sentence in done.stdout.splitlines(), done
    page.set_viewport_size({"width": 375, "height": 900})
    failure = page.locator(".list .tests a").bounding_box()
    assert failure["x"] + failure["width"] <= 375
    page.get_by_role("link", name="broken").click()
    assert "costs" not in page.locator(".failures").inner_text()
    assert page.get_by_text("Adjust the mark").is_hidden()
    page.get_by_text("Marks and feedback").click()
    page.get_by_text("Adjust the mark").wait_for()
    page.goto(f"http://{node.address}/")
    row = page.locator(f"tr:has([href='/run/{id}'])")
    assert row.locator(".state.failed").inner_text() == "failed" and "21 passed · 1 failed" in row.inner_text()


@pytest.mark.soak
def test_faults_are_visible_and_only_faults(chromium: Browser, tmp_path: pathlib.Path) -> None:
    files = {f"waits/test_part{number}.py": zips.sleeping(number % 4 + 2) for number in range(24)}
    files["waits/testmesh.ini"] = "setup = sleep 3\n"
    with Mesh(tmp_path, 4, ["--slots", "2"]) as mesh:
        first = reader = mesh[0]
        names = {member["address"]: member["name"] for member in reader.get("/nodes").json()["nodes"]}

        def watch(id: str) -> Any:
            return chromium.open(f"http://{reader.address}/run/{id}/waits", width=1200)

        def wait_for_two_nodes(page: Any) -> None:
            page.locator(".lanes .running[d^=M]").nth(1).wait_for()

        id = first.submit(zips.of_files(files))
        page = watch(id)
        page.get_by_text("building ·").wait_for()
        page.locator(".lanes").get_by_text("preparing").wait_for()
        wait_for_two_nodes(page)
        page.get_by_text("of 24 modules ·").wait_for()
        assert set() < set(page.locator(".lanes > bdi").all_inner_texts()) <= set(names.values())
        assert "takeover" not in reader.wait_done(id)
        page.locator(".legend .running").wait_for(state="detached")
        assert (count_bars(page, "good"), count_bars(page, "again")) == (24, 0)
        page.close()  # an open page would go on asking the node that is killed below

        page = watch(first.submit(zips.of_files(files)))
        wait_for_two_nodes(page)
        busy = page.locator(".lanes > bdi:has(+ * .running[d^=M])").all_inner_texts()
        next(node for node in mesh.nodes[1:] if names[node.address] in busy).kill()
        page.get_by_text("run again after a fault").wait_for()
        page.locator(".big .state.passed").wait_for()
        page.close()

        id = first.submit(zips.of_files({"waits/test_slow.py": zips.sleeping(3)}))
        first.kill()
        reader, other = mesh.alive()
        new = reader.wait_done(id)["takeover"]["to"]["address"]
        assert list_states(other, id)[0] == "not recorded"
        sentence = f"{names[new]} ({new}) took over as leader from {names[first.address]} ({first.address})."
        page = watch(id)
        assert page.locator(".takeover").inner_text() == sentence
        page.locator(".timeline").get_by_text(f"Not recorded: the time before {names[new]} took over").wait_for()
        check_accessible(page)
        shown = subprocess.check_output([PROGRAM, "show", "--node", other.address, id], env=environment(), text=True)
        assert sentence in shown.splitlines()
        chromium.check_quiet()


@pytest.mark.ci
def test_only_staff_get_the_timeline(chromium: Browser, tmp_path: pathlib.Path) -> None:
    student, staff = "the-token-of-a-student", "the-token-of-the-staff"
    (tmp_path / "tokens").write_text(f"{student} scope=submit\n{staff}\n")
    (tmp_path / "tokens").chmod(0o600)
    headers = {"Authorization": f"Bearer {student}"}
    with Node(tmp_path, "--token-file", str(tmp_path / "tokens"), is_warm=True) as node:
        id = node.submit(zips.of_files(zips.project("own", test_a=zips.passing(1))), headers=headers)
        assert node.get(f"/evaluation/{id}/timeline", headers).status == 403
        pages = {token: chromium.open(f"http://{node.address}/run/{id}/own") for token in (student, staff)}
        for token, page in pages.items():
            log_in(page, token)
            page.get_by_text("1 passed").first.wait_for()
        pages[staff].locator(".lanes .good").wait_for()
        assert pages[student].locator(".timeline").is_hidden()
        chromium.check_quiet()


@pytest.mark.soak
def test_ten_thousand_modules(chromium: Browser, node: Node) -> None:
    id = node.submit(zips.of_files({f"p{project}/test_{module}.py": zips.passing(1)
                                    for project in range(100) for module in range(100)}))
    node.wait_done(id, 600)
    page = chromium.open(f"http://{node.address}/mesh")
    page.add_init_script(PAINTED)
    served, painted = [], []
    for _ in range(3):
        started = time.perf_counter()
        assert node.get(f"/evaluation/{id}/timeline").status == 200
        served.append(round((time.perf_counter() - started) * 1000))
        page.goto(f"http://{node.address}/run/{id}")
        painted.append(round(float(page.locator("[data-painted]").get_attribute("data-painted"))))
        assert count_bars(page, "good") == 10_000
    print(f"response {statistics.median(served)} ms {served}, painted {statistics.median(painted)} ms later {painted}")
    chromium.check_quiet()
