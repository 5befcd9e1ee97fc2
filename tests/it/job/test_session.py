"""Several modules of a project in one session. With --graded, those that fail run again alone."""
from __future__ import annotations

from typing import Any

import pytest
from jobrun import cases, counts

pytestmark = pytest.mark.ci


def together(runner: Any, modules: dict[str, str], *options: object) -> dict[str, dict[str, Any]]:
    for name, text in modules.items():
        runner.write(name, text)
    asked = [word for name in sorted(modules) for word in ("--module", name)]
    return {result["module"]: result for result in runner.run(*asked, "--together", *options)}


def outcomes(found: dict[str, dict[str, Any]]) -> dict[str, str]:
    return {name: result["outcome"] for name, result in found.items()}


def test_each_module_has_its_own_result(runner: Any) -> None:
    found = together(runner, {
        "test_a.py": "def test_one(): pass\ndef test_two(): print('said by two')",
        "test_b.py": "def test_bad(): assert 1 == 2, 'not equal'\ndef test_good(): pass",
        "test_c.py": "import pytest\n@pytest.mark.skip\ndef test(): pass",
        "test_d.py": "import nothing_like_that",
        "test_e.py": "",
        "pkg/test_f.py": "import unittest\nclass T(unittest.TestCase):\n    def test(self): pass",
    })
    assert outcomes(found) == {"test_a.py": "passed", "test_b.py": "failed", "test_c.py": "skipped",
                               "test_d.py": "error", "test_e.py": "no_tests", "pkg/test_f.py": "passed"}
    assert cases(found["test_a.py"]) == {"test_a.py::test_one": "passed", "test_a.py::test_two": "passed"}
    assert cases(found["pkg/test_f.py"]) == {"pkg/test_f.py::T::test": "passed"}
    assert cases(found["test_b.py"]) == {"test_b.py::test_bad": "failed", "test_b.py::test_good": "passed"}
    assert "not equal" in found["test_b.py"]["message"]
    assert "nothing_like_that" in found["test_d.py"]["message"]
    assert found["test_a.py"]["cases"][1]["stdout"] == "said by two\n"
    assert not any("passes_only" in case for result in found.values() for case in result["cases"])


def test_what_is_printed_is_each_modules_own(runner: Any) -> None:
    text = "import os\ndef test(): os.system('echo printed by %s')"
    found = together(runner, {f"test_{name}.py": text % name for name in "abc"}, "--arg", "-s")
    for name in "abc":
        output = found[f"test_{name}.py"]["output"]
        assert [other for other in "abc" if f"printed by {other}" in output] == [name]
        assert f"test_{name}.py" in output and "\x1e" not in output


@pytest.mark.parametrize("mode", [(), ("--strict",)], ids=["default", "strict"])
def test_the_output_of_a_module_shows_its_own_failures(jail: Any, mode: tuple[str, ...]) -> None:
    found = together(jail, {
        "test_a.py": "def test():\n    print('said', 'by a')\n    assert 1 + 1 == 3",
        "test_b.py": "import nothing_like_that",
        "test_c.py": "def test(): print('said', 'by c')",
        "test_d.py": "def test(): assert 2 + 2 == 5",
    }, *mode)
    texts = ("assert 1 + 1 == 3", "said by a", "nothing_like_that", "said by c", "assert 2 + 2 == 5")
    assert {name: [text for text in texts if text in result["output"]] for name, result in found.items()} == {
        "test_a.py": ["assert 1 + 1 == 3", "said by a"], "test_b.py": ["nothing_like_that"], "test_c.py": [],
        "test_d.py": ["assert 2 + 2 == 5"]}


def test_a_limit_is_named_only_for_the_module_that_met_it(jail: Any) -> None:
    fails = "def test(): assert 0"
    fills = "import os\ndef test(): assert os.system('head -c 40000000 /dev/zero > /tmp/large') == 0\n" \
            "def test_cleans(): os.remove('/tmp/large')"
    found = together(jail, {"test_a.py": fails, "test_b.py": fills, "test_c.py": fails}, "--tmp", 16 << 20)
    assert set(outcomes(found).values()) == {"failed"}
    assert [found[name]["limit"] for name in sorted(found)] == [None, "tmp", None]
    assert "--module-disk" in found["test_b.py"]["cases"][0]["message"]


def test_modules_that_pytest_passes_over_do_not_count_as_empty(jail: Any) -> None:
    jail.write("pytest.ini", "[pytest]\naddopts = --collect-only\n")
    found = together(jail, dict.fromkeys(("test_a.py", "test_b.py"), "def test(): pass"))
    assert outcomes(found) == {"test_a.py": "error", "test_b.py": "error"}


def test_the_better_of_both_runs_counts(runner: Any) -> None:
    found = together(runner, {
        "test_a.py": "count = 0\ndef test():\n    global count\n    count += 1",
        "test_b.py": """
            import sys
            def test_anywhere(): pass
            def test_needs_none(): assert "test_a" not in sys.modules
            def test_needs_others():
                import test_a
                assert test_a.count == 1
            def test_never(): assert 0
        """,
    }, "--graded")
    assert outcomes(found) == {"test_a.py": "passed", "test_b.py": "failed"}
    assert [(case["outcome"], case.get("passes_only")) for case in found["test_b.py"]["cases"]] == [
        ("passed", None), ("passed", "alone"), ("passed", "together"), ("failed", None)]


def test_modules_that_spoil_it_for_others_cost_them_nothing(runner: Any) -> None:
    found = together(runner, {
        "calc.py": "def add(a, b): return a + b",
        "test_a.py": "import calc\ncalc.add = lambda a, b: 0\ndef test(): assert calc.add(1, 2) == 0",
        "test_b.py": "import calc\ndef test(): assert calc.add(1, 2) == 3",
        "test_c.py": "import warnings\nwarnings.simplefilter('error')\ndef test(): pass",
        "test_d.py": "import warnings\ndef test(): warnings.warn('as usual')",
        "test_e.py": "def test(:",
        "test_f.py": "def test(): open('made.txt', 'w').close()",
        "test_g.py": "def test(): open('made.txt').close()",
    }, "--graded")
    del found["calc.py"]
    assert outcomes(found) == {**{f"test_{name}.py": "passed" for name in "abcdfg"}, "test_e.py": "error"}


@pytest.mark.parametrize(("text", "outcome"), [
    ("import os\ndef test(): os._exit(0)", "error"),
    ("import os, signal\ndef test(): os.kill(os.getpid(), signal.SIGSEGV)", "crashed"),
    ("import os\nos._exit(3)", "error"),
    ("import sys\nsys.exit()", "error"),
    ("import unittest\nclass T(unittest.TestCase):\n    def test(self): 1\nunittest.main()", "error"),
    ("import pytest\ndef test(): pytest.exit('enough')", "error"),
    ("import threading, time\ndef test(): threading.Thread(target=time.sleep, args=(60,)).start()", "passed"),
])
def test_a_module_that_ends_the_process_costs_itself_alone(runner: Any, text: str, outcome: str) -> None:
    good = "def test(): pass"
    found = together(runner, {"test_a.py": good, "test_b.py": text, "test_c.py": good, "test_d.py": good})
    assert outcomes(found) == {"test_a.py": "passed", "test_b.py": outcome, "test_c.py": "passed",
                               "test_d.py": "passed"}


# The second module ends when the node has told the process to make way.
UNTIL_TOLD = {
    "test_a.py": "def test(): pass",
    "test_b.py": "import select\ndef test(): assert select.select([1000], [], [], 100)[0], 'the node said nothing'",
    "test_c.py": "def test(): pass",
    "test_d.py": "def test(): pass",
}


def test_a_session_whose_slot_is_wanted_leaves_the_rest(jail: Any) -> None:
    found = together(jail, UNTIL_TOLD, "--wanted", "--whole-ms", 3000)
    assert outcomes(found) == {"test_a.py": "passed", "test_b.py": "passed", "test_c.py": "left", "test_d.py": "left"}


def test_a_failure_does_not_wait_for_the_end_of_a_long_session(jail: Any) -> None:
    found = together(jail, {**UNTIL_TOLD, "test_a.py": "def test(): assert 0"}, "--strict")
    assert outcomes(found) == {"test_a.py": "failed", "test_b.py": "passed", "test_c.py": "left", "test_d.py": "left"}


def test_a_module_that_meets_its_time_limit_gets_no_run_alone(jail: Any) -> None:
    slow = "import sys, time\ndef test(): time.sleep(3600 * ('test_b' in sys.modules))"
    found = together(jail, {"test_a.py": slow, "test_b.py": "def test(): pass"}, "--graded", "--wall-ms", 3000)
    assert outcomes(found) == {"test_a.py": "timeout", "test_b.py": "passed"}


IN_COMPANY = "import sys\ndef test(): assert {'test_a', 'test_b', 'test_c'} <= set(sys.modules)"


@pytest.mark.parametrize("options", [(), ("--graded", "--wanted", "--whole-ms", 60000)], ids=["unwanted", "undivided"])
def test_a_slow_module_stays_in_the_process_of_the_others(jail: Any, options: tuple[object, ...]) -> None:
    modules = {f"test_{name}.py": IN_COMPANY for name in "abc"}
    modules["test_a.py"] += "; import time; time.sleep(11)"
    assert set(outcomes(together(jail, modules, *options)).values()) == {"passed"}


@pytest.mark.parametrize("body", ["time.sleep(11); yield", "yield; time.sleep(11)"], ids=["setup", "teardown"])
def test_a_session_fixture_is_no_time_of_a_module(jail: Any, body: str) -> None:
    """Nor does the session make way before it has lasted several times as long as its start."""
    jail.write("conftest.py", f"""
        import pytest, time
        @pytest.fixture(scope="session", autouse=True)
        def database():
            {body}
    """)
    found = together(jail, {f"test_{name}.py": IN_COMPANY for name in "abc"}, "--wanted")
    assert set(outcomes(found).values()) == {"passed"}
    assert not any("passes_only" in case for result in found.values() for case in result["cases"])


def test_a_session_fixture_has_the_limit_of_a_module(jail: Any) -> None:
    jail.write("conftest.py", """
        import pytest, time
        @pytest.fixture(scope="session")
        def database(): time.sleep(3600)
    """)
    found = together(jail, {"test_a.py": "def test(database): pass", "test_b.py": "def test(): pass"},
                     "--wall-ms", 2000)
    assert outcomes(found) == {"test_a.py": "timeout", "test_b.py": "passed"}


def test_other_modules_of_the_project_stay_out(runner: Any) -> None:
    runner.write("sub/__init__.py", "")
    found = together(runner, {"sub/test_0.py": "import os\nos._exit(7)", "sub/test_a.py": "def test(): pass",
                              "test_b.py": "def test(): pass"}, "--before", 1)
    assert outcomes(found) == {"sub/test_a.py": "passed", "test_b.py": "passed"}
    assert counts(found["test_b.py"]) == {"passed": 1}


NEEDS_FIRST = {
    "test_a.py": "def test(): open('made.txt', 'w').close()",
    "test_b.py": "def test(): pass",
    "test_c.py": "def test(): open('made.txt').close()",
    "test_d.py": "def test(): assert 0, 'as always'",
}


@pytest.mark.parametrize("mode", [(), ("--strict",), ("--graded",)], ids=["default", "strict", "graded"])
def test_only_a_session_from_the_start_runs_the_earlier_modules(jail: Any, mode: tuple[str, ...]) -> None:
    assert outcomes(together(jail, NEEDS_FIRST, "--before", 2, *mode)) == {"test_c.py": "failed", "test_d.py": "failed"}
    assert outcomes(together(jail, NEEDS_FIRST, "--before", 2, "--from-start", *mode)) == {
        "test_c.py": "passed", "test_d.py": "failed"}


def test_a_crash_costs_later_modules_of_an_instructor_no_predecessor(jail: Any) -> None:
    modules = {**NEEDS_FIRST, "test_b.py": "import os\ndef test(): os.abort()"}
    assert outcomes(together(jail, modules, "--graded", "--whole-ms", 60000)) == {
        "test_a.py": "passed", "test_b.py": "crashed", "test_c.py": "passed", "test_d.py": "failed"}


@pytest.mark.parametrize("options", [(), ("--before", 2, "--from-start")], ids=["first-run", "repeat"])
def test_the_last_module_follows_its_predecessors_after_a_crash(jail: Any, options: tuple[object, ...]) -> None:
    """A repeat after load must give the mark of an undisturbed run."""
    modules = {**NEEDS_FIRST, "test_b.py": "import os\ndef test(): os.abort()"}
    del modules["test_d.py"]
    assert outcomes(together(jail, modules, "--graded", "--whole-ms", 60000, *options))["test_c.py"] == "passed"


def test_a_run_from_the_start_that_ends_early_still_gives_results(jail: Any) -> None:
    modules = {**NEEDS_FIRST, "test_a.py": "import os\ndef test(): os.abort()"}
    assert outcomes(together(jail, modules, "--before", 1, "--from-start")) == {
        "test_b.py": "passed", "test_c.py": "failed", "test_d.py": "failed"}


def test_what_runs_elsewhere_by_now_is_left_out(runner: Any) -> None:
    """Also the next one, for which pytest has kept the fixtures of its folder."""
    heard = "import select\ndef test(): assert select.select([1000], [], [], 30)[0], 'the node said nothing'"
    runner.write("one/conftest.py", """
        import os, pytest
        @pytest.fixture(scope="package", autouse=True)
        def opened():
            open("/tmp/opened", "w").close()
            yield
            os.remove("/tmp/opened")
    """)
    runner.write("one/__init__.py", "")
    found = together(runner, {
        "one/test_a.py": heard,
        "one/test_b.py": "def test(): pass",
        "test_c.py": """
            import os, sys
            def test():
                assert "one.test_a" in sys.modules, "it runs alone"
                assert not os.path.exists("/tmp/opened")
        """,
        "test_d.py": "def test(): pass",
    }, "--taken", "one/test_b.py", "--taken", "test_d.py")
    assert outcomes(found) == {"one/test_a.py": "passed", "one/test_b.py": "cancelled", "test_c.py": "passed",
                               "test_d.py": "cancelled"}
    assert [found[name]["progress"] for name in ("one/test_a.py", "one/test_b.py", "test_d.py")] == [1, 0, 0]


def test_settings_that_end_or_split_a_run_do_not(runner: Any) -> None:
    runner.write("pytest.ini", "[pytest]\naddopts = -x --maxfail=1\n")
    found = together(runner, {"test_a.py": "def test(): assert 0", "test_b.py": "def test(): pass",
                              "test_c.py": "def test_one(): assert 0\ndef test_two(): assert 0"})
    assert outcomes(found) == {"test_a.py": "failed", "test_b.py": "passed", "test_c.py": "failed"}
    assert counts(found["test_c.py"]) == {"failed": 2}


def test_a_session_can_be_cancelled(runner: Any) -> None:
    found = together(runner, {"test_a.py": "import time\ndef test(): time.sleep(60)", "test_b.py": "def test(): 1"},
                     "--cancel-ms", 2000)
    assert set(outcomes(found).values()) == {"cancelled"}


SPOILED = {
    "test_a.py": "import os\ndef test(): os.environ['SPOILED'] = '1'",
    "test_b.py": "import os\ndef test(): assert 'SPOILED' not in os.environ",
}


@pytest.mark.parametrize("options, outcome", [((), "failed"), (("--graded",), "passed"),
                                              (("--graded", "--strict"), "failed")])
def test_only_lenient_grading_has_a_run_alone(jail: Any, options: tuple[str, ...], outcome: str) -> None:
    assert outcomes(together(jail, SPOILED, *options)) == {"test_a.py": "passed", "test_b.py": outcome}


def test_an_undivided_session_runs_the_whole_suite(jail: Any) -> None:
    assert outcomes(together(jail, SPOILED, "--strict", "--before", 1)) == {"test_b.py": "passed"}
    assert outcomes(together(jail, SPOILED, "--strict", "--undivided", "--before", 1)) == {"test_b.py": "failed"}


def test_a_skip_alone_replaces_no_failure(jail: Any) -> None:
    skips = "import os, pytest\n@pytest.mark.skipif('not os.getenv(\"SPOILED\")')\ndef test(): assert 0"
    assert outcomes(together(jail, {**SPOILED, "test_b.py": skips}, "--graded"))["test_b.py"] == "failed"


@pytest.mark.parametrize("mode", [(), ("--strict",)], ids=["default", "strict"])
def test_a_session_goes_on_after_a_crash(jail: Any, mode: tuple[str, ...]) -> None:
    found = together(jail, {
        "test_a.py": "import os\ndef test_one(): pass\ndef test_two(): os.abort()\ndef test_three(): pass",
        "test_b.py": "def test(): pass",
    }, *mode)
    assert outcomes(found) == {"test_a.py": "crashed", "test_b.py": "passed"}
    assert list(cases(found["test_a.py"]).values()) == ["passed", "error", "passed"]
    assert "SIGABRT" in found["test_a.py"]["message"]


@pytest.mark.parametrize("conftest, words, code", [
    ("def pytest_sessionfinish(session): session.exitstatus = 7", "exit status of pytest to 7", 7),
    ("import atexit, os\natexit.register(os.abort)", "SIGABRT", 134),
], ids=["status", "abort"])
@pytest.mark.parametrize("options, errors", [((), 0), (("--strict",), 1)], ids=["default", "strict"])
def test_a_fault_is_an_error_only_in_a_strict_session(jail: Any, conftest: str, words: str, code: int,
                                                      options: tuple[str, ...], errors: int) -> None:
    jail.write("conftest.py", conftest)
    found = together(jail, dict.fromkeys(("test_a.py", "test_b.py"), "def test(): pass"), *options)
    assert [result["passed"] for result in found.values()] == [1, 1]
    assert sum(result["errors"] for result in found.values()) == errors
    assert words in found["test_b.py"]["fault"] and found["test_b.py"]["fault_code"] == code
