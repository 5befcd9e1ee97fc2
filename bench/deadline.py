"""The last minutes before a deadline: students hand in to three nodes, and wait for their feedback. The tests are one
visible and one hidden file, both trivial. Then they do so again, and five of them hand in an endless loop. Then the
instructor opens the page of a large class.

The loops are the first hand-ins, and each file then has twelve tests, so the loops outlast all other hand-ins. The
figures are those of the other students.

The time to feedback is from the first byte of a hand-in until the student has read the results of the visible tests.
The time of the class page is that of its request, right after a hand-in; the slowest one counts. Running all
attempts of that class would take an hour, so they are copies of one real attempt (bench/copy_attempt.c).
"""
from __future__ import annotations

import argparse
import os
import secrets
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(ROOT, "tests", "lib"))

from course import STAFF, Course, ask, mesh_with_tokens  # noqa: E402
from mesh import Mesh  # noqa: E402
from node import PROGRAM, Node  # noqa: E402

ABOUT = ("300 students hand in within 120 s: without a receipt, median feedback / 5 s, the same beside five endless "
         "loops / one test's limit, page of a large class / 1 s")
GOAL = 1.0
FEEDBACK_S = 5
PAGE_S = 1
POLL_S = 3  # as a student's page
ROUNDS = 3  # of the class page, at each node
COPY_ATTEMPT = Path(PROGRAM).with_name("copy-attempt")
TESTS = {"test_visible.py": "import calc\n\n\ndef test_add():\n    assert calc.add(1, 2) == 3\n",
         "test_hidden.py": "import calc\n\n\ndef test_negative():\n    assert calc.add(-1, -2) == -3\n",
         "testmesh.ini": "[hidden]\ntest_hidden.py = count\n"}
LOOP = "def add(a, b):\n    while True:\n        pass\n"
LOOP_TESTS = 12  # of each file


def create(node: Node, students: int, tests: dict[str, str] = TESTS) -> Course:
    return Course.create(node, STAFF, tests, "".join(f"Student {number:04}\n" for number in range(students)))


def read(node: Node, token: str, path: str, form: Any = None) -> Any:
    answer = ask(node, token, "POST" if form else "GET", path, form)
    if answer.status >= 300:
        raise OSError(f"{path}: {answer}")
    return answer.json()


def hand_in(node: Node, link: str, visible: int = 1) -> tuple[float | None, float | None]:
    """Returns the seconds until the receipt and until the feedback; None for what did not come."""
    code = f"# {secrets.token_hex(8)}\ndef add(a, b):\n    return a + b\n"  # so that no cache knows it
    began, receipt_s = time.monotonic(), None
    try:
        path = "/evaluation/" + read(node, link, "/attempts", [("file", "calc.py", code)])["evaluation"]
        receipt_s = time.monotonic() - began
        read(node, link, path + "?wait=180")
        outcomes = [test["outcome"] for test in read(node, link, path + "/tests")["items"]]
        if outcomes != ["passed"] * visible:
            raise OSError(f"{path}: the student sees {outcomes}")
    except OSError as error:
        print(error, flush=True)
        return receipt_s, None
    return receipt_s, time.monotonic() - began


def spread(seconds: list[float]) -> str:
    ordered = sorted(seconds) or [float("inf")]
    return (f"{len(seconds)}, median {statistics.median(ordered):.3f} s, "
            f"p99 {ordered[len(ordered) * 99 // 100]:.2f} s, worst {ordered[-1]:.2f} s")


def measure(nodes: list[Node], links: list[str], within_s: float, goal_s: float,
            visible: int = 1) -> dict[str, tuple[float, float]]:
    began, futures = time.monotonic(), []
    with ThreadPoolExecutor(len(links)) as pool:
        for number, link in enumerate(links):
            time.sleep(max(0.0, began + within_s * number / len(links) - time.monotonic()))
            futures.append(pool.submit(hand_in, nodes[number % len(nodes)], link, visible))
    receipts, feedback = ([seconds for seconds in column if seconds is not None]
                          for column in zip(*(future.result() for future in futures), strict=True))
    print(f"receipts: {spread(receipts)}\nfeedback: {spread(feedback)}", flush=True)
    return {"without a receipt": (len(links) - len(receipts), 0),
            "without feedback": (len(links) - len(feedback), 0),
            "feedback": (statistics.median(feedback or [float("inf")]) / goal_s, GOAL)}


def poll(node: Node, link: str, first_s: float, stop: threading.Event) -> None:
    stop.wait(first_s)
    while not stop.is_set():
        read(node, link, "/attempts")
        stop.wait(POLL_S)


def rush(nodes: list[Node], options: argparse.Namespace) -> dict[str, tuple[float, float]]:
    links, stop = list(create(nodes[0], options.students).links.values()), threading.Event()
    with ThreadPoolExecutor(len(links)) as pool:
        pages = [pool.submit(poll, nodes[number % len(nodes)], link, POLL_S * number / len(links), stop)
                 for number, link in enumerate(links) if options.poll]
        try:
            return measure(nodes, links, options.within, FEEDBACK_S)
        finally:
            stop.set()
            for page in pages:
                page.result()


def rush_with_loops(nodes: list[Node], options: argparse.Namespace) -> dict[str, tuple[float, float]]:
    module = "import calc\n" + "".join(f"\n\ndef test_{number}():\n    assert calc.add({number}, 0) == {number}\n"
                                       for number in range(LOOP_TESTS))
    settings = f"{TESTS['testmesh.ini']}[testmesh]\ntest_timeout = {options.test_timeout}s\n"
    course = create(nodes[0], options.students,
                    {"test_visible.py": module, "test_hidden.py": module, "testmesh.ini": settings})
    links = list(course.links.values())
    for number, link in enumerate(links[:options.loops]):
        read(nodes[number % len(nodes)], link, "/attempts", [("file", "calc.py", f"# {number}\n{LOOP}")])
    print(f"with {options.loops} endless loops and a limit of {options.test_timeout} s:", flush=True)
    ratios = measure(nodes, links[options.loops:], options.within, options.test_timeout, LOOP_TESTS)
    print(f"attempts that still run: {course.read()['pending']}; "
          f"slots: {[read(node, STAFF, '/load')['slots'] for node in nodes]}", flush=True)
    answer = course.ask("DELETE", course.path)
    assert answer.status < 300, answer
    return {f"loops, {what}": ratio for what, ratio in ratios.items()}


def require_copy_attempt() -> None:
    if not COPY_ATTEMPT.exists():
        sys.exit(f"first: cmake --build {COPY_ATTEMPT.parent} --target copy-attempt")


def link_or_copy(source: str, target: str) -> None:
    """Results and bundles are never changed in place, so the nodes may share them."""
    if source.endswith((".json", ".zst")):
        os.link(source, target)
    else:
        shutil.copy2(source, target)


def copy_attempts(mesh: Mesh, evaluation: str, each: int) -> None:
    """Stops the nodes, gives each student copies of one attempt in all stores, and starts the nodes again."""
    first = Path(mesh[0].data)
    mesh[0].wait_until(lambda: list(first.glob(f"evals/*/{evaluation}.*.json")), "the attempt's file")
    for node in mesh.nodes:
        node.stop()
    subprocess.run([COPY_ATTEMPT, first, *first.glob(f"evals/*/{evaluation}.*.json"), str(each)], check=True)
    for node in mesh.nodes[1:]:
        shutil.copy(first / "log.end", node.data)
        for name in ("log", "snap", "evals", "blobs"):
            shutil.rmtree(Path(node.data, name))
            shutil.copytree(first / name, Path(node.data, name), copy_function=link_or_copy)
    for node in mesh.nodes:
        began = time.monotonic()
        node.start_waiting()
        print(f"{node} started in {time.monotonic() - began:.1f} s", flush=True)
    for node in mesh.nodes:
        node.wait_ready(0)
    mesh.wait_agree()


def class_page(mesh: Mesh, options: argparse.Namespace) -> dict[str, tuple[float, float]]:
    course = create(mesh[0], options.class_size)
    (name, link), *_ = course.links.items()
    hand_in(mesh[0], link)
    copy_attempts(mesh, course.students()[name]["counted"]["evaluation"], options.attempts)
    seconds = []
    for number, node in enumerate(mesh.nodes * ROUNDS):
        hand_in(node, link)
        began = time.monotonic()
        page = read(node, STAFF, course.path)
        seconds.append(time.monotonic() - began)
        attempts = sum(row["attempts"] for row in page["students"])
        assert options.class_size * options.attempts < attempts <= options.class_size * options.attempts + number + 2
        assert page["handed_in"] == options.class_size and not page["warnings"]
    began = time.monotonic()
    course.get(f"/evaluation/{course.id}/matrix")
    print(f"class page: {spread(seconds)}; the first matrix {time.monotonic() - began:.2f} s", flush=True)
    return {"class page": (max(seconds) / PAGE_S, GOAL)}


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run deadline", description=__doc__)
    parser.add_argument("--students", type=int, default=300, help="at the deadline; 0 skips this part")
    parser.add_argument("--within", type=float, default=120, help="seconds from the first hand-in to the last")
    parser.add_argument("--poll", action="store_true", help="every student's page is open at the deadline")
    parser.add_argument("--loops", type=int, default=5, help="students with an endless loop; 0 skips this part")
    parser.add_argument("--test-timeout", type=int, default=6, help="seconds for one test, in the part with loops")
    parser.add_argument("--class-size", type=int, default=1000, help="students of the large class; 0 skips this part")
    parser.add_argument("--attempts", type=int, default=10, help="of each student of the large class")
    parser.add_argument("--nodes", type=int, default=3)
    options = parser.parse_args(arguments)
    if options.class_size:
        require_copy_attempt()
    with tempfile.TemporaryDirectory(prefix="testmesh-deadline-") as folder:
        shared = ["--machine-nodes", str(options.nodes), "--shared-envs", f"{folder}/envs"]  # as ./boot.sh
        with mesh_with_tokens(Path(folder), options.nodes, *shared) as mesh:
            mesh.start()
            return {**(rush(mesh.nodes, options) if options.students else {}),
                    **(rush_with_loops(mesh.nodes, options) if options.students and options.loops else {}),
                    **(class_page(mesh, options) if options.class_size else {})}


if __name__ == "__main__":
    sys.exit("bench/run deadline")
