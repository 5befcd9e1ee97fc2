"""Failures, hangs and caveats of a project's own tests, through nginx and with the modules on another node."""
from __future__ import annotations

import json
import pathlib
import signal
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterator

import pytest
from described import check, described
from gate import Gate
from node import Node
from plugin_runs import run, write
from red_runs import Disturbed, Watcher, distant_runner, in_a_pipe, on_a_terminal, submit

PASSES = "def test_passes(): pass\n"
ORDER = "{'id': 1, 'items': ['a', '%s'], 'total': 30, 'currency': 'EUR'}"
DIFFERENT = f"def test_dict():\n    assert {ORDER % 'b'} == {ORDER % 'c'}\n"
DIFFERENCE = "{'items': ['a', 'b']} != {'items': ['a', 'c']}"
IN_JUNIT = '<property name="passed_in_repeat" value="test_b.py"'
HANG = {"cart.py": "import time\ndef change():\n    time.sleep(900)\n",
        "test_cart.py": "import cart\ndef test_before(): pass\ndef test_change(): cart.change()\n" + PASSES}
STACK = "Main thread (most recent call last):\ntest_cart.py:3: in test_change\ncart.py:3: in change\n"


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Node, Node]]:
    with distant_runner(tmp_path_factory.mktemp("red")) as made:
        yield made


@pytest.fixture
def front(nodes: tuple[Node, Node]) -> Node:
    return nodes[0]


def find_test(node: Node, id: str, name: str = "test_change") -> Any:
    node.wait_done(id)
    return next(test for test in node.tests(id, detail=1) if test["test"].endswith(name))


# ---- at once, and whole ----

@pytest.mark.parametrize("options", [{}, {"strict": True}, {"scale": 100}], ids=str)
def test_a_failure_is_whole_before_its_module_ends(nodes: tuple[Node, Node], options: dict[str, Any]) -> None:
    (front, runner), gate = nodes, Gate()
    id = submit(front, "early", {"test_a.py": DIFFERENT + gate.module}, **options)
    watcher = Watcher(front, id)
    try:
        watcher.wait_for(DIFFERENCE)
        unfinished = in_a_pipe(front, "show", id)
    finally:
        gate.open(runner)
    assert unfinished.returncode == 9 and f"testmesh watch {id}" in unfinished.stderr
    assert watcher.finish() == 1 and watcher.printed.count(DIFFERENCE) == 1 and "not failed" not in watcher.printed
    assert "comparison" not in find_test(front, id, "test_dict")


def test_each_cut_names_the_command_for_the_rest(front: Node) -> None:
    text = "".join(f"def test_{n}(): raise OSError('\\n'.join(f'{n}-{{k}}.' for k in range(50)))\n" for n in range(4))
    id = front.wait_done(submit(front, "long", {"test_a.py": text, "test_b.py": PASSES}))["id"]
    printed = on_a_terminal(front, "watch", id)
    assert [line in printed for line in ("2-39.", "2-40.", "3-2.", "3-3.")] == [True, False, True, False]
    assert printed.count(f"testmesh tests {id} --failed --detail") == 4
    assert "3-49." in in_a_pipe(front, "tests", id, "--failed", "--detail").stdout
    assert "\nall " not in printed and printed.splitlines()[-2] == f"http://{front.address}/run/{id}"
    piped = in_a_pipe(front, "watch", id).stdout
    assert "\nall " in piped and "/run/" not in piped
    logs = in_a_pipe(front, "logs", id).stdout
    assert "3-49." in logs and "test_b.py" not in logs


def test_doctests_crashes_and_teardowns_show_their_cause(front: Node) -> None:
    files = {"pytest.ini": "[pytest]\naddopts = --doctest-modules\n",
             "calc.py": 'def add():\n    """Adds.\n\n    >>> 20 + 22\n    43\n    """\n'
                        'def div():\n    """Divides.\n\n    >>> div()\n    """\n    1 / 0\n',
             "test_a.py": "import os, pytest\n@pytest.fixture\ndef db():\n    yield\n    raise OSError\n"
                          "def test_both(db): assert [5][0] == 6\ndef test_crash(): os.abort()\n"}
    printed = " ".join(in_a_pipe(front, "watch", front.wait_done(submit(front, "kinds", files))["id"]).stdout.split())
    for cause in ("calc.py:4: >>> 20 + 22 Expected: 43 Got: 42", "ZeroDivisionError", '"calc.py", line 12',
                  "assert 5 == 6", "test_a.py:7: in test_crash"):
        assert cause in printed


# ---- hangs ----

@pytest.mark.parametrize("others", [{}, {"test_a.py": PASSES, "test_z.py": PASSES}], ids=["alone", "shared"])
@pytest.mark.parametrize("is_strict", [False, True])
def test_a_test_timeout_fails_one_test_once(front: Node, others: dict[str, str], is_strict: bool) -> None:
    id = submit(front, "loop", {**HANG, **others}, test_timeout_s=2, strict=is_strict)
    test = find_test(front, id)
    assert test["longrepr"] == "did not finish within 2 s (--test-timeout)\n\n" + STACK
    assert test["place"] == {"path": "cart.py", "line": 3} and test["time"] >= 2
    document = front.evaluation(id)
    module = document["module_results"]["loop"]["test_cart.py"]
    assert (module["outcome"], document["projects"]["loop"]["passed"]) == ("failed", 2 + len(others))
    assert set(module.get("repeats", ())) <= {"load"} and module["time"] >= 2
    assert STACK in in_a_pipe(front, "logs", id).stdout


@pytest.mark.parametrize("is_strict", [False, True])
def test_the_limit_of_a_module_gives_all_threads(front: Node, is_strict: bool) -> None:
    thread = "import threading\ndef serve(): time.sleep(900)\nthreading.Thread(target=serve, daemon=True).start()\n"
    files = {**HANG, "cart.py": HANG["cart.py"] + thread, "test_z.py": PASSES}
    test = find_test(front, submit(front, "threads", files, timeout_s=4, strict=is_strict))
    assert test["longrepr"].endswith("cart.py:5: in serve\n\n" + STACK)
    assert test["outcome"] == "error" and test["time"] > 1 and "_pytest" not in json.dumps(test)


def test_an_import_that_hangs_has_its_line(front: Node) -> None:
    id = submit(front, "import", {**HANG, "test_cart.py": "import cart\ncart.change()\n"}, timeout_s=3)
    assert find_test(front, id, "test_cart.py")["place"] == {"path": "cart.py", "line": 3}
    assert "cart.py:3: in change" in in_a_pipe(front, "watch", id).stdout


def test_a_conftest_that_hangs_is_named(front: Node) -> None:
    files = {**HANG, "conftest.py": "import cart\ncart.change()\n", "test_z.py": PASSES}
    printed = in_a_pipe(front, "watch", submit(front, "conftest", files, timeout_s=3)).stdout
    assert "time limit reached while importing conftest.py: " in printed and "cart.py:3: in change" in printed


@pytest.mark.parametrize("handler", ["lambda *_: None", "signal.SIG_IGN"])
def test_the_signal_cannot_save_a_test(front: Node, handler: str) -> None:
    cart = (f"import signal\ndef change():\n    for number in range(signal.SIGRTMIN, signal.NSIG):\n"
            f"        signal.signal(number, {handler})\n    signal.pause()\n")
    test = find_test(front, submit(front, "handler", {**HANG, "cart.py": cart}, test_timeout_s=1))
    assert test["outcome"] == "failed" and "gave no stack" in test["longrepr"]


NAMES_ITS_SIGNAL = """import resource, signal
def change():
    signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
    number = signal.sigwait(signal.valid_signals())
    signal.pthread_sigmask(signal.SIG_SETMASK, [])
    soft, hard = resource.getrlimit(resource.RLIMIT_CPU)
    exec(compile("signal.raise_signal(number)", f"signal {number}, SIGXCPU {soft < hard}", "exec"))
"""


@pytest.mark.parametrize("shadows", [{}, {"cmd.py": "class Cmd: pass\n"}], ids=["forked", "new-interpreter"])
def test_a_time_limit_sends_no_signal_that_dumps_core(front: Node, shadows: dict[str, str]) -> None:
    """The kernel would call the machine's crash handler despite the core limit. The test writes the signal into its
    stack, because nothing else that it says after the limit is reported."""
    files = {**HANG, **shadows, "cart.py": NAMES_ITS_SIGNAL}
    place = find_test(front, submit(front, "signal", files, test_timeout_s=1))["longrepr"].splitlines()[-1]
    assert place in [f"signal {number}, SIGXCPU False:1: in <module>" for number in range(signal.SIGRTMIN, signal.NSIG)]


def test_stacks_are_masked(front: Node, tmp_path: pathlib.Path) -> None:
    cart = "import os, time\ndef change(): exec(compile('time.sleep(900)', os.environ['KEY'], 'exec'))\n"
    folder = str(write(tmp_path / "masked", {**HANG, "cart.py": cart}))
    printed = in_a_pipe(front, "run", folder, "--test-timeout", "1s", "--env", "KEY=a-secret-välue").stdout
    printed += in_a_pipe(front, "logs", "masked").stdout
    assert ":1: in <module>" in printed and "a-secret" not in printed


def test_a_long_test_is_named_and_a_cancelled_log_is_explained(front: Node) -> None:
    id = submit(front, "loop", HANG)
    watcher = Watcher(front, id)
    try:
        watcher.wait_for("test_cart.py::test_change, for over 10 s")
        watcher.wait_for("--test-timeout")
        assert "running      loop  test_cart.py\n" in in_a_pipe(front, "show", id, "--modules").stdout
        for command in ["logs"], ["tests"], ["tests", "--failed"]:
            done = in_a_pipe(front, *command, id)
            assert f"`testmesh watch {id}`" in done.stderr and "shows the reason" not in done.stdout
        queued = submit(front, "queued", {"test_queued.py": PASSES})
        in_a_pipe(front, "cancel", queued)
        assert "no tests found" not in in_a_pipe(front, "show", queued).stdout
    finally:
        in_a_pipe(front, "cancel", id)
    watcher.finish()
    for words in (), ("loop", "test_cart.py"), ("loop", "test_cart.py", "-f"):
        logs = in_a_pipe(front, "logs", id, *words)
        assert (logs.stdout + logs.stderr).count("was not kept; --test-timeout") == 1


# ---- caveats ----

PROJECT = "[project]\nname = 'shop'\nversion = '1'\n"


@pytest.mark.soak
@pytest.mark.parametrize("files, options, codes", [
    ({}, {}, []),
    ({"requirements.txt": "six==1.16.0\n"}, {"with": ["Six==1.15.0"]}, []),
    ({"requirements.txt": "./absent.whl\n"}, {}, ["changed-requirement"]),
    ({"requirements.txt": "pytest==5.0\n"}, {}, ["changed-requirement"]),
    ({"pyproject.toml": PROJECT + "[build-system]\nrequires = []\nbuild-backend = 'absent'\n"}, {}, ["failed-build"])])
def test_harmless_caveats_are_notes(front: Node, files: dict[str, str], options: dict[str, Any],
                                    codes: list[str]) -> None:
    document = front.wait_done(submit(front, "shop", {"test_a.py": PASSES, **files}, **options))
    check(described(), {"$ref": "Evaluation"}, document)
    assert document["verdict"] == "passed" and document["caveats"] == document["projects"]["shop"]["caveats"]
    assert [each["code"] for each in document["caveats"]] == codes
    assert front.get_json("/evaluation")["items"][0]["caveat_count"] == len(codes)
    assert "caveat" not in on_a_terminal(front, "ls", "--limit", "1")
    shown = in_a_pipe(front, "show", document["id"])
    assert shown.returncode == 0 and all(shown.stdout.count(each["why"][:40]) == 1 for each in document["caveats"])


def test_the_resolvers_reason_precedes_a_failure(front: Node) -> None:
    id = submit(front, "pin", {"requirements.txt": "six==99.0\n", "test_a.py": DIFFERENT})
    printed = in_a_pipe(front, "watch", id).stdout
    assert printed.index("six==99.0 is taken in another version") < printed.index("test_dict")


def test_an_instructors_tests_have_neither_caveats_nor_stacks(front: Node, tmp_path: pathlib.Path) -> None:
    project = write(tmp_path / "ana", {"cart.py": HANG["cart.py"], "requirements.txt": "six==99.0\n"})
    tests = write(tmp_path / "given", {"test_cart.py": HANG["test_cart.py"]})
    printed = in_a_pipe(front, "run", str(project), "--tests", str(tests), "--test-timeout", "1s", "--json").stdout
    assert "six==99.0" in printed and '"caveats"' not in printed and "changed-requirement" not in printed
    assert "thread" not in json.dumps(find_test(front, json.loads(printed)["id"]))


@pytest.fixture(scope="module")
def repeating(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Node, Node]]:
    with distant_runner(tmp_path_factory.mktemp("repeating"), repeats=True) as made:
        yield made


def test_the_plugin_takes_back_a_failure_that_passed_in_a_repeat(repeating: tuple[Node, Node],
                                                                 tmp_path: pathlib.Path) -> None:
    (front, runner), disturbed = repeating, Disturbed()
    folder = write(tmp_path / "busy", {"test_b.py": disturbed.module + "def test_wait(): time.sleep(2)\n"})
    with ThreadPoolExecutor() as pool:
        running = pool.submit(run, folder, f"--mesh={front.address}", "--mesh-lenient", "--junitxml=report.xml")
        disturbed.pause(runner)
        done = running.result()
    assert done.returncode == 0 and (folder / "report.xml").read_text().count(IN_JUNIT) == 1
    assert "the failure of test_b.py::test_b above does not count: its module ran again" in done.stdout


def test_a_pass_in_a_repeat_is_in_all_reports(repeating: tuple[Node, Node]) -> None:
    (front, runner), gate, disturbed = repeating, Gate(), Disturbed()
    id = submit(front, "busy", {"test_b.py": disturbed.module + gate.module})
    watcher = Watcher(front, id)
    try:
        disturbed.pause(runner)
        watcher.wait_for("failing      test_b.py::test_b")
    finally:
        gate.open(runner)
    assert watcher.finish() == 0
    assert "not failed   test_b.py::test_b passed" in watcher.printed
    assert "tests ran again because" in watcher.printed
    assert [each["code"] for each in runner.wait_done(id)["caveats"]] == ["passed-in-repeat"]
    assert front.get(f"/evaluation/{id}/junit.xml").body.decode().count(IN_JUNIT) == 1
    (bars,) = front.get_json(f"/evaluation/{id}/timeline")["nodes"].values()
    assert sum(bar.get("repeat_ms", 0) for bar in bars) >= 2000
    listed = in_a_pipe(front, "tests", "--flaky").stdout
    assert "test_b.py had a failure on a busy machine" in listed and "flaky" not in listed
    assert in_a_pipe(front, "tests", "--flaky", "--json").stdout == ""
    runner.stop()
    assert runner.start().get_json("/evaluation")["items"][0]["caveat_count"] == 1
