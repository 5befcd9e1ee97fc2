"""Searches for an input for which two programs disagree: what they find, whose fault it is, and that the number of
nodes decides neither."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterator

import pytest
import zips
from mesh import Mesh
from node import FULL, PROGRAM, Answer, Node
from wrong import SIZE, WRONG, Wrong

pytestmark = pytest.mark.ci

EVERY = 200  # seeds of the long search that come before the first failure

ECHO = {"source": "print(input())\n", "language": "py"}
SEED = {"source": "import sys\nprint(sys.argv[1])\n", "language": "py"}
GOOD = {"generator": SEED, "reference": ECHO, "tested": ECHO, "rounds": 40}


def python(source: str) -> dict[str, str]:
    return {"source": source, "language": "py"}


def post(node: Node, request: dict[str, object], query: str = "", **headers: str) -> Answer:
    return node.request("POST", "/stress" + query, json.dumps(request), {"Content-Type": "application/json", **headers})


def fails_at(seed: int) -> dict[str, object]:
    """A search of some seconds, in which nothing is wrong before that seed."""
    tested = f"n = int(input())\nprint(n if n < {seed} else -n)\n"
    return {"generator": SEED, "reference": ECHO, "tested": python(tested), "rounds": 1000, "size": 1}


# ---- ten wrong solutions ----

@pytest.mark.parametrize("wrong, language", [  # CI takes the languages in turn
    pytest.param(wrong, language, id=f"{wrong.name}-{language}", marks=[pytest.mark.soak] * ((row + column) % 2))
    for row, wrong in enumerate(WRONG) for column, language in enumerate(("py", "cpp"))])
def test_a_classic_mistake_is_found(node: Node, wrong: Wrong, language: str) -> None:
    # Later batches would search beside the one that counts; test_four_nodes_find_the_same_seeds has them.
    said = node.stress(wrong.request(language, rounds=1000 if FULL else wrong.first_seed + 5))
    example = said["counterexample"]
    assert (said["status"], said["verdict"], said["program"]) == ("done", "different", "tested"), said
    assert (example["first_seed"], said["rounds"]) == (wrong.first_seed, wrong.first_seed)
    assert example["confirmed"] and not said["incomplete"]
    assert example["expected"].split() != example["got"].split()
    assert example["size"] <= 1 + (wrong.first_seed - 1) % SIZE


def test_equal_programs_are_the_same(node: Node) -> None:
    said = node.stress(GOOD)
    assert (said["verdict"], said["rounds"], said["counterexample"]) == ("same", 40, None)
    assert said["output"] == "No difference\nFinished in 40 iterations\n"


# ---- whose fault ----

BLAMED = {
    "generator-raises": ({"generator": python("raise ValueError('no input')\n")},
                         "generator", "runtime_error", "no input"),
    "reference-never-ends": ({"reference": python("while True:\n    pass\n"), "time_limit_ms": 50},
                             "reference", "time_limit", "CPU time"),
    "tested-sleeps": ({"tested": python("import time\ntime.sleep(60)\n"), "time_limit_ms": 700},
                      "tested", "time_limit", "ran for more than"),
    "tested-takes-memory": ({"tested": python("a = bytearray(1 << 28)\n"), "memory_mb": 64},
                            "tested", "runtime_error", "MemoryError"),
    "tested-is-no-python": ({"tested": python("print(1\n")}, "tested", "compile_error", "tested.py\", line 1"),
    "tested-is-no-cpp": ({"tested": {"source": "int main() { return x; }\n", "language": "cpp"}},
                         "tested", "compile_error", "tested.cpp:1"),
    "tested-crashes": ({"tested": {"source": "int main() { *(volatile int *)0 = 1; }\n", "language": "c"}},
                       "tested", "runtime_error", "SIGSEGV"),
    "tested-exits": ({"tested": python("import sys\nsys.exit('wrong way')\n")}, "tested", "runtime_error", "wrong way"),
    "tested-kills-all": ({"tested": python("import os\nos.kill(-1, 9)\n")}, "tested", "runtime_error", "killed"),
    "checker-crashes": ({"checker": python("1 / 0\n")}, "checker", "runtime_error", "ZeroDivisionError"),
}


@pytest.mark.parametrize("case", BLAMED)
def test_it_says_whose_fault_it_is(node: Node, case: str) -> None:
    more, program, verdict, words = BLAMED[case]
    said = node.stress({**GOOD, **more})
    assert (said["verdict"], said["program"]) == (verdict, program), said
    assert words in said["counterexample"]["error"], said
    assert said["counterexample"]["first_seed"] == 1 and words in said["output"]
    assert said["rounds"] == (verdict != "compile_error")


# ---- rounds do not touch each other ----

def test_no_round_decides_the_next(node: Node) -> None:
    """Files, modules, children: whatever a round leaves is gone."""
    tested = """
import os, pathlib, random, subprocess, sys, tempfile
assert not os.listdir(".") and not os.listdir(tempfile.gettempdir()) and not hasattr(random, "touched")
assert len([name for name in os.listdir("/proc") if name.isdigit()]) <= 3, "a process is left"
random.touched = True
pathlib.Path("left").write_text("x")
pathlib.Path(tempfile.gettempdir(), "also").mkdir(mode=0o100)
subprocess.Popen(["sleep", "100"], start_new_session=True, stdout=subprocess.DEVNULL)
print(input())
"""
    said = node.stress({**GOOD, "tested": python(tested)})
    assert said["verdict"] == "same", said


def test_a_checker_decides_where_one_is_sent(node: Node) -> None:
    checker = """
import sys
given, got, answer = (open(name).read() for name in sys.argv[1:])
sys.exit(0 if abs(int(got)) == int(answer) == int(given) else 1)
"""
    tested = "n = int(input())\nprint(-n if n < 30 else n + 1)\n"
    said = node.stress({**GOOD, "tested": python(tested), "checker": python(checker), "size": 1})
    assert (said["verdict"], said["counterexample"]["first_seed"]) == ("different", 30), said


# ---- the API ----

def test_a_search_is_no_evaluation(node: Node) -> None:
    before = node.get_json("/stats")["all"]
    id = node.stress(GOOD)["id"]
    assert id not in node.get_json("/evaluation")["evaluations"]
    assert node.get(f"/evaluation/{id}").json()["code"] == "evaluation-not-found"
    assert node.get(f"/stress/{id}").status == 200
    assert node.get_json("/stats")["all"] == before


def test_an_evaluation_is_no_search(node: Node) -> None:
    id = node.submit(zips.of_files(zips.project("one", test_a=zips.passing(1))))
    node.wait_done(id)
    assert node.get(f"/stress/{id}").json()["code"] == "search-not-found"
    assert node.request("DELETE", f"/stress/{id}").status == 404


def test_a_request_can_be_repeated(node: Node) -> None:
    answers = [post(node, GOOD, **{"Idempotency-Key": "one"}) for _ in range(2)]
    assert [answer.status for answer in answers] == [202, 202]
    assert answers[0].json()["id"] == answers[1].json()["id"]
    assert answers[0].headers["location"] == answers[0].json()["links"]["self"] == f"/stress/{answers[0].json()['id']}"
    other = post(node, {**GOOD, "seed": 2}, **{"Idempotency-Key": "one"})
    assert (other.status, other.json()["code"]) == (422, "idempotency-key-reused")


def test_it_can_be_cancelled(node: Node) -> None:
    id = post(node, {**fails_at(10 ** 6), "rounds": 100000}).json()["id"]
    node.wait_until(lambda: node.get_json(f"/stress/{id}")["rounds"] > 0, "rounds have run")
    assert node.request("DELETE", f"/stress/{id}").status == 202
    said = node.get_json(f"/stress/{id}?wait=60")
    assert (said["status"], said["verdict"]) == ("cancelled", None)


def test_an_unknown_language_is_refused(node: Node) -> None:
    answer = post(node, {**GOOD, "tested": {"source": "x", "language": "cobol"}})
    assert (answer.status, answer.json()["code"]) == (422, "bad-language")


# ---- the client ----

def client(node: Node, folder: str, tested: str, *more: str) -> subprocess.CompletedProcess[str]:
    files = {"generator.py": SEED["source"], "slow.py": ECHO["source"], "fast.py": tested}
    for name, source in files.items():
        with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
            file.write(source)
    return subprocess.run([PROGRAM, "stress", *files, *more, "--rounds", "20", "--node", f"http://{node.address}"],
                          cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)


def test_the_client_ends_with_1_where_there_is_an_example(node: Node, tmp_path: str) -> None:
    good = client(node, tmp_path, "print(int(input()))\n")
    assert (good.returncode, good.stdout) == (0, "No difference\nFinished in 20 iterations\n"), good
    bad = client(node, tmp_path, "print(min(7, int(input())))\n")
    assert bad.returncode == 1 and "Input:\n8\nExpected:\n8\nGot:\n7\n" in bad.stdout, bad
    said = json.loads(client(node, tmp_path, "print(\n", "--json").stdout)
    assert (said["verdict"], said["program"]) == ("compile_error", "tested")


def test_the_client_names_a_file_without_a_language(node: Node, tmp_path: str) -> None:
    wrong = client(node, tmp_path, "", "--checker", "generator")
    assert wrong.returncode == 4 and "generator: the file extension must name the language" in wrong.stderr


# ---- many nodes ----

@pytest.fixture(scope="module")
def mesh(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mesh]:
    with Mesh(tmp_path_factory.mktemp("mesh"), 4, ["--slots", "1"]) as running:
        yield running


def test_four_nodes_find_the_same_seeds(mesh: Mesh) -> None:
    some = WRONG if FULL else WRONG[1:5]
    ids = [post(mesh[number % 4], wrong.request("py", rounds=1000 if FULL else 64)).json()["id"]
           for number, wrong in enumerate(some)]
    for number, (id, wrong) in enumerate(zip(ids, some)):
        for node in (mesh[number % 4], mesh[(number + 1) % 4]):
            said = node.get_json(f"/stress/{id}?wait=120")
            assert said["counterexample"]["first_seed"] == wrong.first_seed, said
            assert said["counterexample"]["input"], said


@pytest.mark.soak
def test_a_killed_leader_changes_nothing(mesh: Mesh) -> None:
    first, second = mesh[0], mesh[1]
    id = post(first, fails_at(EVERY)).json()["id"]
    mesh.wait(lambda: (first.try_json(f"/stress/{id}") or {"rounds": 0})["rounds"] > 0, "rounds have run", 60)
    first.kill()
    said = second.get_json(f"/stress/{id}?wait=120")
    first.restart()
    assert said["status"] == "done" and said["counterexample"]["first_seed"] == EVERY, said
    assert said["rounds"] == EVERY
