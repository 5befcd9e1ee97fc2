"""The repeats of a project's own tests, on two nodes behind nginx. The modules sleep, and need little CPU time."""
from __future__ import annotations

import pathlib
import subprocess
from typing import Any, Iterator

import pytest
from front import Front
from gate import Gate
from mesh import Mesh
from node import PROGRAM, Node, environment
from plugin_runs import run, write
from red_runs import apart, submit

SETTING = {"testmesh.ini": "Independent = Yes\n"}
# Each module prints the name of its process.
CONFTEST = """\
import uuid, pytest
PROCESS = uuid.uuid4().hex
@pytest.fixture(autouse=True)
def tell(): print(PROCESS)
"""
LEAK = {"test_a.py": "import os\ndef test_a(): os.environ['LEAK'] = '1'\n",
        "test_b.py": "import os\ndef test_b():\n    print('its output')\n    assert 'LEAK' not in os.environ\n",
        "test_c.py": "def test_c(): pass\n"}
ADVICE = "independent = yes in testmesh.ini avoids them"
ANSWER = "1 failed so far. The mesh now checks whether the order of the modules matters"


def module(seconds: float, passes: bool = True) -> str:
    """The failure is quick and has nothing to do with time, so load never repeats it."""
    return f"import time\ndef test_value(): assert {passes}\ndef test_work(): time.sleep({seconds})\n"


def finish(node: Node, id: Any) -> dict[str, Any]:
    (modules,) = node.wait_done(id)["module_results"].values()
    return dict(modules)


def summarise(result: dict[str, Any]) -> tuple[str, list[str]]:
    return result["outcome"], list(result.get("repeats", ()))


def client(node: Node, folder: pathlib.Path, *words: str) -> str:
    return subprocess.run([PROGRAM, "run", folder, "--node", node.address, *words], env=environment(), text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False, timeout=300).stdout


@pytest.fixture(scope="module")
def mesh(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mesh]:
    with Mesh(tmp_path_factory.mktemp("mesh"), 2, ["--slots", "4"]) as made:
        yield made


@pytest.fixture(scope="module")
def proxy(mesh: Mesh, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Front(tmp_path_factory.mktemp("nginx"), [node.home for node in mesh.nodes]) as made:
        yield made


@pytest.fixture(scope="module")
def narrow(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), "--slots", "1", is_warm=True) as node:
        yield node


def test_the_timeline_has_a_first_run_that_did_not_count(narrow: Node) -> None:
    id = submit(narrow, "gap", {"test_a.py": module(0), "test_b.py": module(2, False), "test_c.py": module(0.2)})
    narrow.wait_done(id)
    (bars,) = narrow.get_json(f"/evaluation/{id}/timeline")["nodes"].values()
    assert sum(bar.get("repeat_ms", 0) for bar in bars) >= 1000


def test_a_run_alone_is_recorded(narrow: Node) -> None:
    assert summarise(finish(narrow, submit(narrow, "leak", LEAK))["test_b.py"]) == ("passed", ["alone"])


@pytest.mark.parametrize("files, options", [(SETTING, {}), ({}, {"independent": True})])
def test_an_independent_module_has_one_run(narrow: Node, files: dict[str, str], options: dict[str, bool]) -> None:
    crash = {"test_bb.py": "import os\ndef test_crash(): os.abort()\ndef test_after(): pass\n"}
    id = submit(narrow, "leak", {**LEAK, **crash, **files}, **options)
    modules = finish(narrow, id)
    assert [summarise(each) for each in modules.values()] == [
        ("passed", []), ("failed", []), ("crashed", []), ("passed", [])]
    assert modules["test_bb.py"]["passed"] == 1
    assert [test["stdout"] for test in narrow.tests(id, outcome="failed", detail=1)] == ["its output\n"]


def test_an_instructors_tests_are_never_independent(narrow: Node, tmp_path: pathlib.Path) -> None:
    project = write(tmp_path / "ana", {"calc.py": "", "testmesh.ini": "independent = yes\ndist = no\n"})
    tests = str(write(tmp_path / "given", LEAK))
    said = client(narrow, project, "--tests", tests)
    assert "test_b.py  1 passed" in said and "dist, independent have no effect" in said and " again" not in said
    assert "not allowed with an instructor's tests" in client(narrow, project, "--tests", tests, "--independent")


@pytest.mark.parametrize("options, processes", [({"strict": True}, 1), ({"independent": True}, 1),
                                                ({"strict": True, "pytest_args": ["--maxfail=0"]}, 2)])
def test_only_maxfail_lets_a_final_failure_end_its_process(narrow: Node, options: dict[str, Any],
                                                           processes: int) -> None:
    files = {"conftest.py": CONFTEST, "test_a.py": module(0, False), "test_b.py": module(13), "test_c.py": module(0)}
    id = submit(narrow, "lasting-" + "-".join(options), files, **options)
    assert summarise(finish(narrow, id)["test_a.py"]) == ("failed", [])
    assert len({test["stdout"] for test in narrow.tests(id, detail=1)}) == processes


def test_a_new_slow_module_of_a_lone_project_is_not_begun_again(narrow: Node) -> None:
    id = submit(narrow, "slow", {"conftest.py": CONFTEST, "test_a.py": module(0), "test_b.py": module(12)})
    assert summarise(finish(narrow, id)["test_b.py"]) == ("passed", [])
    assert len({test["stdout"] for test in narrow.tests(id, detail=1)}) == 1


@pytest.mark.parametrize("is_strict", [False, True])
def test_a_short_suite_runs_in_order(proxy: Node, is_strict: bool) -> None:
    files = {"test_a.py": apart(LEAK["test_a.py"] + module(6)),
             "test_b.py": apart(LEAK["test_b.py"].replace("not ", ""))}
    id = submit(proxy, f"ordered-{is_strict}", files, strict=is_strict)
    assert summarise(finish(proxy, id)["test_b.py"]) == ("passed", ["in-order"])
    assert ADVICE not in str(proxy.evaluation(id))


@pytest.mark.parametrize("is_strict", [False, True])
def test_a_quick_failure_does_not_repeat_a_long_suite(proxy: Node, is_strict: bool) -> None:
    files = {"test_a.py": apart(module(0)), "test_b.py": apart(module(0, False)),
             **{f"test_slow_{number}.py": apart(module(11)) for number in range(6)}}
    result = finish(proxy, submit(proxy, f"long-{is_strict}", files, strict=is_strict))["test_b.py"]
    assert (*summarise(result), result["attempts"]) == ("failed", [], 1)


def test_a_session_fixture_counts_once_in_the_length_of_a_suite(proxy: Node) -> None:
    files = {"conftest.py": "import time, pytest\n@pytest.fixture(scope='session')\n"
                            "def books():\n    time.sleep(9)\n    return []\n",
             **{f"test_{n}.py": apart(f"def test_it(books): books.append({n})\n") for n in range(7)},
             "test_7.py": apart("def test_it(books): assert len(books) == 7\n")}
    assert summarise(finish(proxy, submit(proxy, "ledger", files))["test_7.py"]) == ("passed", ["in-order"])


def test_every_node_tells_the_counts_during_the_run_in_order(mesh: Mesh) -> None:
    gate = Gate()
    held = f"import os, time\ndef test_held():\n    while os.getenv('LEAK') and not {gate.is_open}: time.sleep(0.1)\n"
    id = submit(mesh[0], "held", {"test_a.py": apart(LEAK["test_a.py"] + module(4, False)),
                                  "test_b.py": apart(held + module(0, False))})
    try:
        mesh.wait(lambda: all("order_check" in node.evaluation(id) for node in mesh.nodes), "the check", 60)
        for document in (node.evaluation(id) for node in mesh.nodes):
            assert (document["status"], document["order_check"]["failed"]) == ("running", 2)
            assert document["projects"]["held"]["failed"] < 2
    finally:
        gate.open(*mesh.nodes)
    assert "order_check" not in mesh[0].wait_done(id)
    bars = [bar for bars in mesh[0].get_json(f"/evaluation/{id}/timeline")["nodes"].values() for bar in bars]
    assert {bar["module"]: bar.get("repeat_ms", 0) >= 4000 for bar in bars} == {"test_a.py": False, "test_b.py": True}


def test_a_project_can_ask_for_one_process(proxy: Node, tmp_path: pathlib.Path) -> None:
    files = {"testmesh.ini": "Dist = No  # the order matters\n", "test_a.py": apart(LEAK["test_a.py"] + module(2)),
             "test_b.py": apart(LEAK["test_b.py"].replace("not ", ""))}
    assert summarise(finish(proxy, submit(proxy, "whole", files))["test_b.py"]) == ("passed", [])
    assert summarise(finish(proxy, submit(proxy, "split", files, dist="loadfile"))["test_b.py"]) == (
        "passed", ["in-order"])
    files |= {"test_c.py": apart(module(0, False)), "test_d.py": apart(module(0))}
    said = run(write(tmp_path / "stops", files), f"--mesh={proxy.address}", "-x").stdout
    assert "1 failed, 4 passed" in said and " again" not in said
    ids = [submit(proxy, "stops", files, strict=True, pytest_args=["-x"], **asked) for asked in ({}, {"dist": "no"})]
    by_file, by_request = ([proxy.wait_done(id)["projects"]["stops"][key] for key in ("passed", "failed", "nota")]
                           for id in ids)
    assert by_file == by_request and by_file[:2] == [4, 1]


def test_both_clients_explain_a_costly_repeat(proxy: Node, tmp_path: pathlib.Path) -> None:
    files = {"test_a.py": apart(module(5)), "test_b.py": apart(module(5, False))}
    folder = write(tmp_path / "costly", files)
    said = client(proxy, folder, "--strict")
    assert said.index("failing      test_b.py::test_value") < said.index(ADVICE) and " again" not in said
    assert said.index("assert False") < said.index(ANSWER) and said.count(ANSWER) == 1
    said = run(folder, f"--mesh={proxy.address}", "-q").stdout
    assert said.count(ANSWER) == said.count(ADVICE) == 1 and " again" not in said
    plugin = run(folder, f"--mesh={proxy.address}", "--mesh-independent").stdout
    for said in plugin, client(proxy, folder, "--independent"):
        assert "1 failed" in said and " again" not in said and ANSWER not in said and ADVICE not in said


def test_a_known_long_suite_is_prepared_on_both_nodes_at_once(mesh: Mesh) -> None:
    files = {f"test_{number}.py": apart(module(5)) for number in range(8)}
    mesh.wait_same(submit(mesh[0], "wide", files))
    id = submit(mesh[1], "wide", {**files, "testmesh.ini": "setup = sleep 8; cat /proc/sys/kernel/random/uuid\n"})

    def count_preparing() -> int:
        return sum(node.get_json("/load")["preparing"] for node in mesh.nodes)

    mesh.wait(lambda: count_preparing() == 2, "both nodes prepare", 60)
    assert not mesh[1].evaluation(id)["module_results"].get("wide")
    assert [each["attempts"] for each in finish(mesh[1], id).values()] == [1] * 8
