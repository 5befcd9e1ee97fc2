"""Each process of a project's own tests imports all selected test modules, as pytest and pytest-xdist do."""

from __future__ import annotations

import json
import pathlib
import time
from typing import Any, Iterator

import pytest
from mesh import Mesh
from node import Node
from plugin_runs import write
from red_runs import apart, in_a_pipe, submit

pytestmark = pytest.mark.ci

GOOD = "def test_it(): pass\n"
FORGETS = "import unittest\ndef test_it(): unittest.mock\n"
HANGS = "import time\ntime.sleep(999)\n"
LIMIT_S = 5
INDEPENDENT = "--independent"


@pytest.fixture(scope="module")
def three(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("three"), "--slots", "3", is_warm=True) as node:
        yield node


def read_outcomes(document: dict[str, Any]) -> dict[str, str]:
    modules, = document["module_results"].values()
    return {path: module["outcome"] for path, module in modules.items()}


def run_divided(node: Node, folder: pathlib.Path, files: dict[str, str], *words: str) -> dict[str, str]:
    """Gives each test module a process of its own, as far as there are slots. Returns the modules' outcomes."""
    write(folder / "shop", {path: apart(text) if "test_" in path else text for path, text in files.items()})
    sent = in_a_pipe(node, "run", str(folder / "shop"), "--json", "--dist=loadfile", *words)
    print(sent.stdout, sent.stderr)
    return read_outcomes(node.evaluation(json.loads(sent.stdout)["id"]))


@pytest.mark.parametrize("words", [[], ["--strict"], [INDEPENDENT]], ids=str)
def test_all_modules_are_imported_in_pytests_order(three: Node, tmp_path: pathlib.Path, words: list[str]) -> None:
    text = "import state, time\nstate.seen += __name__[-1]\ndef test_it(): time.sleep(2); assert state.seen == 'abc'\n"
    found = run_divided(three, tmp_path, {"state.py": "seen = ''\n", **{f"test_{at}.py": text for at in "abc"}}, *words)
    assert (list(found.values()) == ["passed"] * 3) == (INDEPENDENT not in words)


@pytest.mark.parametrize("other, words, outcome", [("", [], "failed"), ("import unittest.mock\n", [], "passed"),
                                                   ("", [INDEPENDENT], "passed")])
def test_a_forgotten_import(three: Node, tmp_path: pathlib.Path, other: str, words: list[str], outcome: str) -> None:
    found = run_divided(three, tmp_path, {"test_a.py": FORGETS, "test_b.py": other + GOOD}, *words)
    assert found == {"test_a.py": outcome, "test_b.py": "passed"}


def test_the_imports_return_after_a_crash(three: Node, tmp_path: pathlib.Path) -> None:
    files = {"a/test_a.py": "import os\ndef test_ends(): os.abort()\n" + FORGETS, "b/test_b.py": "import unittest.mock"}
    project = three.wait_done(submit(three, "shop", {**files, "pytest.ini": ""}))["projects"]["shop"]
    assert (project["passed"], project["errors"]) == (1, 1)


def test_only_selected_modules_are_imported(three: Node, tmp_path: pathlib.Path) -> None:
    files = {"a/test_a.py": FORGETS, "a/test_b.py": GOOD, "test_c.py": "import unittest.mock\n" + GOOD}
    assert run_divided(three, tmp_path, files, "--path=a") == {"a/test_a.py": "failed", "a/test_b.py": "passed"}


@pytest.mark.parametrize("words", [["test_a.py::test_it", "test_b.py::test_it"],
                                   ["--pyargs", "test_a::test_it", "test_b::test_it"]], ids=["files", "pyargs"])
def test_arguments_may_name_the_tests_of_other_modules(three: Node, tmp_path: pathlib.Path, words: list[str]) -> None:
    files = {"test_a.py": FORGETS, "test_b.py": "import unittest.mock\ndef test_other(): assert False\n" + GOOD,
             "pytest.ini": f"[pytest]\naddopts = {' '.join(words)}\n"}
    assert run_divided(three, tmp_path, files) == {"test_a.py": "passed", "test_b.py": "passed"}


@pytest.mark.parametrize("words", [[], ["--strict"], [INDEPENDENT]], ids=str)
def test_two_files_of_one_name(three: Node, tmp_path: pathlib.Path, words: list[str]) -> None:
    files = {f"{kind}/test_cart.py": GOOD for kind in ("api", "unit")}
    found = run_divided(three, tmp_path / "plain", files, *words)
    assert found == {"api/test_cart.py": "passed", "unit/test_cart.py": "error"}
    found = run_divided(three, tmp_path / "package", {**files, "unit/__init__.py": ""}, *words)
    assert found == dict.fromkeys(files, "passed")


@pytest.mark.parametrize("kind", ["threading.Thread", "multiprocessing.get_context('fork').Process"])
def test_no_process_waits_for_the_thread_of_an_import(three: Node, tmp_path: pathlib.Path, kind: str) -> None:
    starts = f"import multiprocessing, threading, time\n{kind}(target=time.sleep, args=[999]).start()\n"
    start = time.monotonic()
    found = run_divided(three, tmp_path, {"test_a.py": starts + GOOD, "test_b.py": GOOD}, "--strict")
    assert found == {"test_a.py": "passed", "test_b.py": "passed"} and time.monotonic() - start < 50


@pytest.mark.parametrize("end, outcome", [("1 / 0", "error"), ("raise SystemExit(0)", "error"),
                                          ("os._exit(0)", "error"), ("os.abort()", "crashed")])
def test_a_bad_import_is_its_own_modules_error(three: Node, tmp_path: pathlib.Path, end: str, outcome: str) -> None:
    files = {"test_a.py": FORGETS, "test_b.py": f"import os\n{end}\n", "test_c.py": "import unittest.mock\n" + GOOD}
    assert run_divided(three, tmp_path, files) == {"test_a.py": "passed", "test_b.py": outcome, "test_c.py": "passed"}


def test_many_imports_that_crash(three: Node, tmp_path: pathlib.Path) -> None:
    bad = {f"test_{name}.py": "import os\nos.abort()\n" for name in "bcdefgh"}
    found = run_divided(three, tmp_path, {"test_a.py": GOOD, **bad, "test_z.py": GOOD})
    assert found == {"test_a.py": "passed", **dict.fromkeys(bad, "crashed"), "test_z.py": "passed"}


@pytest.mark.parametrize("folder", ["api", "tests"])  # pytest reads tests/conftest.py at its start
@pytest.mark.parametrize("end", ["1 / 0", "os.abort()"])
def test_a_bad_conftest_spares_other_folders(three: Node, tmp_path: pathlib.Path, folder: str, end: str) -> None:
    files = {f"{folder}/conftest.py": f"import os\n{end}\n", f"{folder}/test_a.py": GOOD, "unit/test_b.py": GOOD}
    found = run_divided(three, tmp_path, files)
    assert found["unit/test_b.py"] == "passed" != found[f"{folder}/test_a.py"]


@pytest.mark.soak
@pytest.mark.parametrize("nodes, dist", [(1, {}), (2, {"dist": "loadfile"}), (2, {})], ids=str)
def test_a_hang_delays_the_others_by_one_limit(tmp_path: pathlib.Path, nodes: int, dist: dict[str, str]) -> None:
    """Each test fails with the time at which it has ended. The second node may join only after the hang."""
    limit_s, tells = 30, "import time\ndef test_it():\n    time.sleep(1)\n    raise OSError(time.time())\n"
    files = {f"test_{name}.py": tells for name in "abcdefh"}
    with Mesh(tmp_path, nodes, options=["--slots", "1"]) as mesh:
        for node in mesh:
            node.wait_done(submit(node, "warm", {"test_a.py": GOOD}))
        start = time.time()
        id = submit(mesh[0], "shop", {**files, "test_g.py": HANGS}, timeout_s=limit_s, strict=True, **dist)
        assert read_outcomes(mesh[0].wait_done(id)) == {**dict.fromkeys(files, "failed"), "test_g.py": "timeout"}
        ends = [float(test["message"].split()[1]) for test in mesh[0].tests(id) if test["module"] in files]
    assert max(ends) - start < 2 * limit_s


def test_the_limit_counts_for_each_import(three: Node) -> None:
    files = {f"test_{name}.py": apart(f"import time, state\ntime.sleep({LIMIT_S * 0.4})\nstate.count += 1\n"
                                      "def test_it(): assert state.count == 4\n") for name in "abcd"}
    id = submit(three, "shop", {**files, "state.py": "count = 0\n"}, timeout_s=LIMIT_S, dist="loadfile")
    assert read_outcomes(three.wait_done(id)) == dict.fromkeys(files, "passed")


@pytest.mark.parametrize("words", [[], ["--dist=loadfile"]], ids=str)
def test_an_import_that_breaks_pytests_capture_is_its_own_error(three: Node, tmp_path: pathlib.Path,
                                                                words: list[str]) -> None:
    rewraps = "import io, sys\nsys.stdout = io.TextIOWrapper(sys.stdout.buffer, encoding='utf-8')\n" + GOOD
    write(tmp_path / "shop", {"test_a.py": apart(GOOD), "test_b.py": apart(rewraps), "test_c.py": apart(GOOD)})
    sent = in_a_pipe(three, "run", str(tmp_path / "shop"), "--json", *words)
    assert list(read_outcomes(json.loads(sent.stdout)).values()) == ["passed", "error", "passed"]


@pytest.fixture(scope="module")
def small(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("small"), "--slots", "1", "--module-disk", "32M", "--module-file-size", "16M",
              "--module-memory", "400M", "--module-files", "256", "--module-output", "4M",
              is_warm=True) as node:
        yield node


@pytest.mark.soak
@pytest.mark.parametrize("words", [[], ["--strict"]], ids=str)
@pytest.mark.parametrize("text", [
    "def test_it(tmp_path): (tmp_path / 'data').write_bytes(bytes(12 << 20))",
    "KEPT = b'x' * (120 << 20)\ndef test_it(): pass",
    "KEPT = []\ndef test_it(): KEPT.append(b'x' * (120 << 20))",
    "KEPT = []\ndef test_it(): KEPT.extend(open(__file__) for _ in range(100))",
    "def test_it(capfd):\n    with capfd.disabled(): print('x' * (3 << 19))",
], ids=["disk", "import", "memory", "files", "output"])
def test_the_limits_of_a_module_are_not_used_up_by_others(small: Node, tmp_path: pathlib.Path, text: str,
                                                          words: list[str]) -> None:
    files = {f"test_{name}.py": text for name in "abcde"}
    write(tmp_path / "shop", files | {"test_0.py": "def test_it(): assert 0",
                                      "test_g.py": "def test_it(): b'x' * (1 << 30)"})
    document = json.loads(in_a_pipe(small, "run", str(tmp_path / "shop"), "--json", *words).stdout)
    outcomes = read_outcomes(document)
    assert {path for path in outcomes if outcomes[path] == "passed"} == set(files)
    assert "repeats" not in document["module_results"]["shop"]["test_0.py"]


def test_a_lone_module_gets_the_hooks_of_all_folders(three: Node, tmp_path: pathlib.Path) -> None:
    hook = ("import pytest\ndef pytest_collection_modifyitems(items):\n"
            "    items[0].add_marker(pytest.mark.xfail(strict=True))")
    write(tmp_path / "shop", {"test_a.py": GOOD, "tools/conftest.py": hook})
    assert read_outcomes(json.loads(in_a_pipe(three, "run", str(tmp_path / "shop"), "--json").stdout)) == {
        "test_a.py": "failed"}
