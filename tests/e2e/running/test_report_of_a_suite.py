"""The report on a project's own tests has what pytest would say, through nginx and with the modules on another node."""
from __future__ import annotations

import json
import pathlib
import re
from typing import Iterator

import pytest
from described import check, described
from node import Node
from plugin_runs import write
from red_runs import LOGS, SILENT, distant_runner, in_a_pipe, on_a_terminal, submit

pytestmark = pytest.mark.ci

PASSES = "def test_passes(): pass\n"
UNCHECKED = ("test_till.py::TestReceipt: cannot collect test class 'TestReceipt' because it has a __init__ constructor",
             "test_till.py::test_change: the test returned a value",
             "test_till.py::TestDrawer::test_opens: the test was never awaited")


@pytest.fixture(scope="module")
def front(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with distant_runner(tmp_path_factory.mktemp("report")) as (proxy, _):
        yield proxy


def watch(front: Node, files: dict[str, str], **options: object) -> str:
    """Returns what stays on the screen, without colours and with wrapped lines joined."""
    printed = on_a_terminal(front, "watch", submit(front, "shop", files, **options), kind="xterm")
    lines = (line.rpartition("\r")[2] for line in printed.split("\r\n"))
    return re.sub(r"\x1b\[[\d;?]*\w|\n {3}(?= \S)", "", "\n".join(lines))


def test_a_failure_has_the_end_of_its_log_and_output(front: Node) -> None:
    printed = watch(front, {"test_site.py": LOGS})
    assert printed.count("KeyError: 'TEA'") == printed.count("line 99.") == 1
    assert "line 0." not in printed and "decoder.py" not in printed and "--failed --detail" in printed
    assert len(re.findall(r"^ {9}[^…]", printed, re.M)) == 3 + 20  # the line and the message, and the output
    detail = in_a_pipe(front, "tests", "--failed", "--detail").stdout
    assert re.findall(r"--- (\w+)", detail) == ["traceback", "log", "stdout"]
    assert "line 0." in detail and "decoder.py" in detail


@pytest.mark.parametrize("end", ["os.abort()", "os._exit(3)", "time.sleep(900)"])
def test_the_output_of_pytest_is_not_that_of_a_test(front: Node, end: str) -> None:
    printed = watch(front, {"test_a.py": f"import os, time\ndef test_a(): {end}\n"}, test_timeout_s=1)
    assert "test_a.py::test_a" in printed and "captured" not in printed


def test_a_frame_without_source_displaces_no_line(front: Node) -> None:
    stock = "def total():\n    exec(compile('{}[1]', 'pandas/_libs/index.pyx', 'exec'))\n"
    printed = watch(front, {"stock.py": stock, "test_a.py": "import stock\ndef test_a():\n    stock.total()\n"})
    assert "test_a.py:3: stock.total()" in printed and "stock.py:2: exec(" in printed and "???" not in printed


def test_a_chain_of_exceptions_has_its_first(front: Node) -> None:
    text = "def test_a():\n    try:\n        {}['km']\n    except KeyError:\n        raise ValueError('no unit')\n"
    printed = watch(front, {"test_a.py": text})
    assert "test_a.py:5: raise" in printed and "raised after KeyError: 'km' at test_a.py:3: {}['km']" in printed


@pytest.mark.parametrize("version", ["7", "8", "9"])
def test_tests_that_check_nothing_are_quoted(front: Node, version: str) -> None:
    printed = watch(front, {"test_till.py": SILENT, "requirements.txt": f"pytest=={version}.*\n"})
    assert all(warning in printed for warning in UNCHECKED), printed
    assert not any(word in printed for word in ("TestClient", "another kind", "a-secret", "caveat"))
    assert re.match(r"3 passed in [\d.]+ s; mark 20.00/20", printed.splitlines()[-1])


def test_at_most_three_warnings_are_quoted(front: Node) -> None:
    files = {f"test_{name}.py": "def test_sum():\n    assert (1 == 2, 'why')\n" for name in "abcd"}
    id = submit(front, "shop", files, strict=True)
    done = in_a_pipe(front, "watch", id)
    assert done.returncode == 0 and done.stdout.count(".py:2: assertion is always true") == 3
    check(described(), {"$ref": "Evaluation"}, front.evaluation(id))


def test_an_instructor_is_told_once_and_students_see_nothing_new(front: Node, tmp_path: pathlib.Path) -> None:
    students = write(tmp_path / "class", {"ana/till.py": "", "rui/till.py": "",
                                          "rui/test_own.py": "def test(): return 1\n"})
    tests = write(tmp_path / "given", {"test_till.py": SILENT, "test_site.py": LOGS})
    document = json.loads(in_a_pipe(front, "run", str(students), "--tests", str(tests), "--json").stdout)
    [why] = [warning["why"] for warning in document["warnings"] if warning["kind"] == "checks-nothing"]
    assert all(why.count(warning) == 1 for warning in UNCHECKED) and "test_own" not in why
    assert "never awaited" not in json.dumps(document["projects"])
    shown = in_a_pipe(front, "tests", document["id"], "--failed", "--detail", "--for-students").stdout
    assert "assert 500 == 200" in shown and "on /price\n" not in shown


def test_one_error_of_several_modules_is_shown_once(front: Node) -> None:
    files = {f"test_{name}.py": "from depot import count\n" + PASSES * 2 for name in ("north", "south", "west")}
    printed = watch(front, {**files, "depot.py": "", "test_good.py": PASSES})
    assert printed.count("cannot import name 'count'") == 1 and "3 tests" not in printed
    assert all(path in printed for path in files)
    assert " again" not in printed
    assert re.match(r"1 passed, 3 collection errors in [\d.]+ s; mark ", printed.splitlines()[-1])
    assert "\nall " in in_a_pipe(front, "watch").stdout


def test_an_error_outside_of_the_tests_does_not_read_like_a_pass(front: Node) -> None:
    hook = "def pytest_sessionfinish(session): session.exitstatus = 1\n"
    assert watch(front, {"conftest.py": hook, "test_a.py": PASSES}).splitlines()[-1].startswith("failed: 1 passed in ")


def test_the_list_says_why_no_test_was_found(front: Node) -> None:
    front.wait_done(submit(front, "shop", {"cart.py": ""}))
    assert front.get_json("/evaluation")["items"][0]["message"].startswith("no tests found: ")


def test_modules_without_their_packages_are_not_tests(front: Node) -> None:
    printed = watch(front, {"requirements.txt": "six==99.0\n", "test_a.py": PASSES, "test_b.py": PASSES}, strict=True)
    assert printed.splitlines()[-1].startswith("2 collection errors in ") and "six==99.0" in printed
