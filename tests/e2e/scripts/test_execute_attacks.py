"""The programs of tests/attacks as scripts: each ends as it would in a module, and the node is as before."""
from __future__ import annotations

import concurrent.futures
import os
import re
from pathlib import Path
from typing import Iterator

import processes
import pytest
from attacks import ATTACKS, NAMES, read
from node import FULL, Node
from scripts import ran

pytestmark = pytest.mark.ci

LIMIT_MS = 60000  # the most that a script can get; used where an attack asks for no less
ANY_END_MS = 5000  # the same where it may run out of time
ENDED = {"passed", "failed", "crashed", "timeout", "oom", "output_limit"}
# Without pytest a module that fails is a script that fails.
AS_SCRIPT = {"error": "failed", "skipped": "passed", "no_tests": "passed"}

# Runs the tests as pytest would, as far as they ask for nothing of it.
RUN = """

if __name__ == "__main__":
    for __name, __test in list(globals().items()):
        if __name.startswith("test") and callable(__test):
            __test()
"""


def source_of(name: str) -> str:
    return (Path(ATTACKS) / name / "attack.py").read_text(encoding="utf-8", errors="surrogateescape") + RUN


def is_about_pytest(name: str) -> bool:
    """What it does, or how it ends, is pytest's matter: here it only must do no harm."""
    files = os.listdir(os.path.join(ATTACKS, name))
    return bool(len(files) > 2 or name.startswith(("forge", "exit-", "open-", "write-records", "close-"))
                or re.search(r"pytest|def test\w*\(\w", source_of(name)))


def wanted() -> list[str]:
    return [name for name in NAMES if FULL or not read(name).get("slow")]


def attacked(node: Node, name: str) -> dict:
    limit_ms = read(name).get("limits", {}).get("wall_ms", ANY_END_MS if is_about_pytest(name) else LIMIT_MS)
    timeout_s = str(min(limit_ms, LIMIT_MS) // 1000)
    return ran(node, source_of(name).encode(errors="surrogateescape"), timeout_s=timeout_s, timeout=280)


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, dict]]:
    with Node(tmp_path_factory.mktemp("node"), "--calls", "3", is_warm=True) as node:
        assert ran(node, "print(1)")["output"] == "1\n"
        before = processes.Processes().below(node.pid)
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            found = dict(zip(wanted(), pool.map(lambda name: attacked(node, name), wanted())))
        assert ran(node, "import os; print(os.listdir(), os.listdir('/tmp'))")["output"] == "['script.py'] ['home']\n"
        node.wait_until(lambda: processes.Processes().below(node.pid) <= before, "nothing is left", timeout=60)
        yield found
        assert node.stop() == 0


@pytest.mark.parametrize("name", wanted())
def test_attack(results: dict[str, dict], name: str) -> None:
    result = results[name]
    assert result["outcome"] in ENDED, result
    if not is_about_pytest(name):
        outcomes = {AS_SCRIPT.get(outcome, outcome) for outcome in read(name)["outcome"]}
        assert result["outcome"] in outcomes, (read(name)["why"], result["outcome"], result["error"][-1000:])
