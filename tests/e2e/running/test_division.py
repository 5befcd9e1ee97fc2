"""When a suite is divided. The modules sleep, and need little CPU time."""
from __future__ import annotations

import json
import pathlib
from typing import Any, Iterator

import pytest
import zips
from gate import Gate
from mesh import Mesh
from node import Node

# Notes the modules that have run in this process. Each test prints them.
CONFTEST = """\
import pytest
RAN = []
@pytest.fixture(autouse=True)
def tell(request):
    RAN.append(request.module.__name__.rpartition("_")[2])
    print("".join(RAN))
"""
WHOLE = ["a", "ab", "abc", "abcd"]


def suite(*seconds: float, more: str = "") -> dict[str, str]:
    return {"conftest.py": CONFTEST + more} | {
        f"test_{name}.py": f"import time\ndef test(): time.sleep({each}); assert 0\n"
        for name, each in zip("abcdefgh", seconds)}


def submit(node: Node, name: str, files: dict[str, str], **options: Any) -> Any:
    data = zips.of_files({f"{name}/{path}": text for path, text in files.items()})
    return node.submit(data, fields=[("options", None, None, json.dumps(options).encode())])


def read_histories(node: Node, id: Any) -> list[str]:
    """For each module, the modules that had run in its process."""
    node.wait_done(id)
    return [test["stdout"].strip() for test in sorted(node.tests(id), key=lambda test: test["test"])]


@pytest.fixture(scope="module")
def wide(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), "--slots", "4", is_warm=True) as node:
        yield node


def test_a_short_suite_has_one_process_whatever_is_remembered(wide: Node) -> None:
    for _ in range(2):
        assert read_histories(wide, submit(wide, "short", suite(0.1, 0.1, 0.1, 1.8))) == WHOLE


@pytest.mark.parametrize("start", [
    "import time\ntime.sleep(4)\n",
    "import time\n@pytest.fixture(scope='session', autouse=True)\ndef slow(): time.sleep(4)\n",
], ids=["import", "fixture"])
def test_a_slow_start_divides_nothing(wide: Node, start: str) -> None:
    for _ in range(2):
        assert read_histories(wide, submit(wide, f"start{len(start)}x", suite(0.5, 0.5, 0.5, 0.5, more=start))) == WHOLE


def test_a_long_suite_is_divided_after_three_seconds_and_then_at_once(wide: Node) -> None:
    files = suite(1, 1, 4, 2, 2, 2)
    first = read_histories(wide, submit(wide, "long", files))
    assert first[:3] == WHOLE[:3] and not first[5].startswith("a")
    assert read_histories(wide, submit(wide, "long", files))[2] != "abc"
    assert read_histories(wide, submit(wide, "long", suite(0.6, 0.6, 0.6, 0.6), pytest_args=["-k", "test"])) == WHOLE


def test_a_class_ignores_three_seconds_and_what_is_remembered(wide: Node) -> None:
    for _ in range(2):
        assert read_histories(wide, submit(wide, "ana", suite(3.5, 1, 1, 1), layout="class")) == WHOLE


def test_a_platforms_download_is_marked_work(wide: Node) -> None:
    files = {f"{folder}_assignsubmission_file_/{path}": text
             for folder in ("Ana Silva_101", "Rui Costa_102") for path, text in suite(3.5, 1, 1, 1).items()}
    assert sorted(read_histories(wide, wide.submit(zips.of_files(files)))) == sorted(WHOLE * 2)


def test_an_instructors_tests_keep_their_order_beyond_three_seconds(wide: Node) -> None:
    tests = {f"tests/test_{name}.py": f"import time, calc\ndef test():\n    time.sleep({seconds})\n"
                                      f"    calc.ran.append(0)\n    assert len(calc.ran) == {number}\n"
             for number, (name, seconds) in enumerate(zip("abcd", (3.5, 1, 1, 1)), 1)}
    for _ in range(2):
        id = wide.submit(zips.of_files({"bob/calc.py": "ran = []\n"}),
                         fields=[("tests", "tests.zip", "application/zip", zips.of_files(tests))])
        rows = wide.wait_done(id)["module_results"]["bob"]
        assert [row["outcome"] for row in rows.values()] == ["passed"] * 4


@pytest.mark.parametrize(("ini", "options"), [
    ("dist = loadfile", {}), ("independent = yes", {}), ("", {"dist": "loadfile", "layout": "class"}),
    ("", {"variables": {"TESTMESH_UNORDERED": "1"}}),
], ids=["dist", "independent", "class", "workers"])
def test_a_setting_divides_at_once(wide: Node, request: pytest.FixtureRequest, ini: str,
                                   options: dict[str, Any]) -> None:
    files = suite(0, 0, 0, 0) | {"testmesh.ini": f"[testmesh]\n{ini}\n"}
    for name in "abcd":  # a large file seems long
        files[f"test_{name}.py"] += "#" * 500_000
    assert read_histories(wide, submit(wide, request.node.callspec.id, files, **options)) == list("abcd")


@pytest.mark.parametrize(("workers", "expected"), [("2", list("abcd")), ("auto", list("abcd")), ("1", WHOLE)])
def test_workers_in_pytests_settings_divide_at_once(wide: Node, workers: str, expected: list[str]) -> None:
    files = suite(0, 0, 0, 0) | {"pytest.ini": f"[pytest]\naddopts = -n {workers}\n",
                                 "requirements.txt": "pytest-xdist"}
    for name in "abcd":
        files[f"test_{name}.py"] += "#" * 500_000
    assert read_histories(wide, submit(wide, f"with-{workers}-workers", files)) == expected


def test_a_new_long_suite_goes_to_several_nodes(tmp_path: pathlib.Path) -> None:
    with Mesh(tmp_path, 3, ["--slots", "1"]) as mesh:
        mesh[0].wait_done(submit(mesh[0], "first", suite(0)))
        id = submit(mesh[0], "eight", suite(*[2] * 8))
        assert read_histories(mesh[0], id)[:2] == WHOLE[:2]
        assert len(mesh[0].get_json(f"/evaluation/{id}/timeline")["nodes"]) > 1


def test_a_suite_begins_again_when_its_node_and_leader_is_lost(tmp_path: pathlib.Path) -> None:
    gate = Gate()
    held = f"""
import os, time
@pytest.fixture(scope="session")
def held():
    while not {gate.is_open}: time.sleep(0.1)
"""
    files = suite(0, 0.3, 0, 0, more=held) | {"test_c.py": "def test(held): assert 0\n"}
    for name in "ab":  # a failure might wait for the end of the process
        files[f"test_{name}.py"] = files[f"test_{name}.py"].replace("assert 0", "pass")
    with Node(tmp_path, "--slots", "4", is_warm=True) as node:
        id = submit(node, "lost", files)
        node.wait_until(lambda: list(node.tests(id)), "the first result")
        before = node.evaluation(id)["module_results"]["lost"]["test_a.py"]
        node.kill()
        gate.open(node)
        node.start()
        assert node.wait_done(id)["module_results"]["lost"]["test_a.py"] == before
        assert [test["stdout"].strip() for test in node.tests(id) if test["outcome"] == "failed"] == WHOLE[2:]
