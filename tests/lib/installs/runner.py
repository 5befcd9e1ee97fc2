"""Plays a scenario on real nodes, and asks the judge about each run."""
from __future__ import annotations

import contextlib
import json
import re
import shutil
import threading
import time
from pathlib import Path
from typing import Any

import warm
import zips
from checker.cluster import CLOCK_CACHE_S, FAKETIME
from course import STAFF, Course, ask, mesh_with_tokens
from mesh import OVER
from node import UID_BASE, Node

from .files import code, list_files, suite
from .index import ModelIndex, node_variables
from .judge import Judge, Result
from .scenario import BAD_FOR_PYTEST, Event, Project, Run, Scenario

NODE_UIDS = 1024
ADDED = "the project adds these packages"  # this note tells of no problem
BUSY = rb'testmesh_environments\{state="(building|waiting)"\} [1-9]'

first_uid = UID_BASE


def take_uids(counter: Any) -> None:
    """Gives this process user ids for three nodes. All processes that play at the same time share `counter`."""
    global first_uid
    with counter.get_lock():
        first_uid += counter.value * 3 * NODE_UIDS
        counter.value += 1


def get(node: Node, path: str) -> Any:
    response = ask(node, STAFF, "GET", path)
    assert response.status == 200, response
    return response.json()


def files_of(project: Project) -> dict[str, str]:
    return {"work.py": code(project.imports, project.dynamic), **list_files(project.form, project.lines)}


def read_results(node: Node, id: str) -> dict[str, Result]:
    node.wait_until(lambda: get(node, f"/evaluation/{id}?wait=5")["status"] in OVER, f"evaluation {id}")
    document, results = get(node, f"/evaluation/{id}"), {}
    passed = get(node, f"/evaluation/{id}/tests?outcome=passed&detail=1")["items"]
    for name, row in document["projects"].items():
        versions = next((json.loads(test["stdout"]) for test in passed
                         if test["project"] == name and test["test"].endswith("test_versions")), {})
        coded = zip(row.get("notes", ()), row.get("note_codes", ()))
        ignored = [note for note, kind in coded if kind == "ignored-pins"]
        others = [note for note in row.get("notes", ()) if note not in ignored and ADDED not in note]
        notes = [row.get("message"), others, row.get("caveats"), document.get("warnings")]
        results[name] = Result(row["nota"], dict(sorted(versions.items())), " ".join(map(str, filter(None, notes))),
                               tuple(re.findall(r"\w+[<>=]+[\d.]+", " ".join(ignored))),
                               "repair" in row if "verdict" in row else None)
        assert "repair" not in row or row["verdict"] != "passed"
    return results


class Play:
    def __init__(self, scenario: Scenario, folder: Path, tools: dict[str, bytes]) -> None:
        self.scenario, self.releases, self.clock = scenario, scenario.first, folder / "clock"
        self.lock = threading.RLock()
        self.pending: Event | None = None  # happens after `countdown` requests
        self.countdown = self.failures = self.hours = 0
        self.indexes = [ModelIndex(tools, self.on_request) for _ in range(1 + bool(scenario.unfit))]
        self.mesh = mesh_with_tokens(folder, len(scenario.installers), "--slots", "2")
        self.tests = {**suite(scenario.tests.imports, scenario.tests.dynamic),
                      **list_files(scenario.tests.form, scenario.given)}
        self.clock.write_text("+0\n")
        for node, installer in zip(self.mesh.nodes, scenario.installers):
            node.is_warm = False
            node.options[node.options.index("--uid-base") + 1] = str(first_uid + node.number * NODE_UIDS)
            index = self.indexes[bool(scenario.unfit and scenario.unfit.node == node.number)]
            node.env = node_variables(index, installer)
            if any(isinstance(step, Event) and step.kind == "hours" for step in scenario.steps):
                node.env.update(LD_PRELOAD=FAKETIME, FAKETIME_TIMESTAMP_FILE=str(self.clock), NO_FAKE_STAT="1",
                                FAKETIME_CACHE_DURATION=str(CLOCK_CACHE_S), FAKETIME_DONT_FAKE_MONOTONIC="1")
        self.publish()

    def publish(self) -> None:
        self.indexes[0].publish(self.releases)
        if self.scenario.unfit:
            self.indexes[1].publish(self.scenario.unfit.view(self.releases))

    def happen(self, event: Event) -> None:
        if event.kind == "hours":
            self.hours += event.count
            self.clock.with_suffix(".new").write_text(f"+{self.hours}h\n")
            self.clock.with_suffix(".new").replace(self.clock)
            time.sleep(CLOCK_CACHE_S + 1)
        self.failures = event.count * (event.kind == "outage")
        self.releases = event.apply(self.releases)
        self.publish()

    def on_request(self) -> bool:
        with self.lock:
            self.countdown -= 1
            if self.pending and self.countdown < 0:
                self.happen(self.pending)
                self.pending = None
            self.failures -= 1
            return self.failures < 0

    def is_installing(self) -> bool:
        return any(re.search(BUSY, ask(node, STAFF, "GET", "/metrics").body)
                   for node in self.mesh.nodes)

    def is_healthy(self) -> bool:
        return all(row["state"] != "sick" for node in self.mesh.nodes for row in get(node, "/stats")["nodes"])

    def run(self, run: Run) -> dict[str, Result]:
        """Also waits for installations in the background, so that none of them sees more than one event."""
        if self.scenario.unfit and BAD_FOR_PYTEST not in self.releases:  # beside a sick node, the unfit one is alone
            self.mesh.wait(self.is_healthy, "the recovery of all nodes", 300)
        with self.lock:
            self.pending, self.countdown = run.event, run.after_requests
        results = (self.hand_in if self.scenario.kind == "assignment" else self.evaluate)(self.mesh[run.node], run)
        with self.lock:
            self.countdown = 0
            self.on_request()
            self.failures = 0
        self.mesh.wait(lambda: not self.is_installing(), "the end of all installations", 300)
        return results

    def evaluate(self, node: Node, run: Run) -> dict[str, Result]:
        is_lone = self.scenario.kind == "lone"
        files = {f"{name}/{path}": text for name, project in run.projects.items()
                 for path, text in {**files_of(project), **(suite() if is_lone else {})}.items()}
        tests = [] if is_lone else [("tests", "tests.zip", zips.of_files(self.tests))]
        response = ask(node, STAFF, "POST", "/evaluation", [("file", "work.zip", zips.of_files(files)), *tests])
        assert response.status == 202, response
        return read_results(node, response.json()["id"])

    def hand_in(self, node: Node, run: Run) -> dict[str, Result]:
        if not run.projects:
            names = [name for step in self.scenario.steps if isinstance(step, Run) for name in step.projects]
            self.course = Course.create(node, STAFF, self.tests, "\n".join(["name", *names, ""]))
        self.course.node = node
        receipts = {name: self.course.hand_in(name, files_of(project)) for name, project in run.projects.items()}
        return {name: result for name, receipt in receipts.items()
                for result in read_results(node, receipt["evaluation"]).values()}


def play(seed: int, folder: Path, tools: dict[str, bytes], byte_code: Path) -> list[str]:
    """Returns the faults. If there are none, it removes `folder`. The nodes begin with `byte_code`, the folder envs/pyc
    of another node, which saves each of them from compiling pytest."""
    scenario, faults = Scenario(seed), []
    folder.mkdir()
    judge, game = Judge(scenario), Play(scenario, folder, tools)
    with contextlib.ExitStack() as stack, open(folder / "results.txt", "w") as log:
        for each in (*game.indexes, game.mesh):
            stack.enter_context(each)
        for node in game.mesh.nodes:
            Path(node.data, "envs").mkdir(0o700, parents=True)
            warm.copy(str(byte_code), f"{node.data}/envs")
        game.mesh.start()
        for step in scenario.steps:
            if isinstance(step, Event):
                game.happen(step)
                judge.note(step)
            else:
                results = game.run(step)
                print(results, file=log, flush=True)
                faults += judge.check(step, results)
    if not faults:
        shutil.rmtree(folder)
    return faults
