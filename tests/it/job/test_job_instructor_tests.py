"""A module of the instructor's, run for real: the project that it tests has no say in it."""
import hashlib
import re

import pytest
from jobrun import ROOT, cases, counts

pytestmark = pytest.mark.ci

CALC = "def add(a, b): return a + b\n"
PLAIN = """
    import pytest
    from calc import add
    def test_add(): assert add(1, 2) == 3
    @pytest.mark.parametrize("x", range(3))
    def test_many(x): assert add(x, 0) < 2
    class TestCalc:
        def test_zero(self): assert add(0, 0) == 0
"""
NAMES = ("test_add", "test_many", "TestCalc::test_zero")
GOOD = {"test_add": (1, 0), "test_many": (2, 1), "TestCalc::test_zero": (1, 0)}


def alone(runner, text, *options, name="tests/test_calc.py"):
    return runner.module(text, "--given", *options, name=name)


def session(runner, modules, *options):
    """The results of these modules, in their order."""
    for name, text in modules.items():
        runner.write(name, text)
    asked = [word for name in modules for word in ("--module", name)]
    found = {result["module"]: result for result in runner.run(*asked, "--given", "--together", *options)}
    return [found[name] for name in modules]


def in_company(runner, text, *options):
    other = "def test_other(): pass"
    return session(runner, {"tests/test_calc.py": text, "tests/test_other.py": other}, *options)[0]


@pytest.fixture(params=[alone, in_company])
def given(request):
    return request.param


def functions(result, *names):
    """{name: (good, bad)}; the id stands for a name that is not among `names`."""
    ids = {hashlib.blake2b(name.encode(), digest_size=16).digest()[7::-1].hex(): name for name in names}
    return {ids.get(each["id"], each["id"]): (each["good"], each["bad"]) for each in result["functions"]}


def messages(result):
    return {case["test"].split("::", 1)[-1]: case.get("message") for case in result["cases"]}


def test_functions_are_summed_up(runner, given):
    runner.write("calc.py", CALC)
    result = given(runner, PLAIN)
    assert counts(result) == {"passed": 4, "failed": 1}
    assert functions(result, *NAMES) == GOOD


# What the project says of it


@pytest.mark.parametrize("settings", [
    "addopts = -k zero", "addopts = -m slow", "addopts = --deselect=tests/test_calc.py::test_add",
    "addopts = --ignore=tests", "addopts = --ignore-glob=*calc*", "testpaths = nowhere", "addopts = -x",
    "python_files = check_*.py\npython_classes = Check\npython_functions = check", "addopts = --maxfail=1",
    "norecursedirs = tests", "addopts = --co", "addopts = -p no:python -p no:unittest", "addopts = --lf",
    "addopts = --cov=calc --cov-report term", "addopts = -n auto", "addopts = --noconftest",
    "addopts = --strict-markers\nfilterwarnings = error", "required_plugins = pytest-nowhere",
    "addopts = --doctest-modules --setup-plan",
], ids=lambda text: text.replace("\n", " ").replace("addopts = ", ""))
def test_settings_of_the_project_choose_nothing(jail, given, settings):
    jail.write("calc.py", CALC)
    jail.write("pytest.ini", "[pytest]\n" + settings)
    jail.write("tests/conftest.py", "import pytest\n@pytest.fixture\ndef one(): return 1")
    result = given(jail, PLAIN + """
    @pytest.mark.hard
    def test_one(one): assert one == 1
    """)
    assert functions(result, "test_one", *NAMES) == {"test_one": (1, 0), **GOOD}, result["output"]


def test_other_settings_of_the_project_apply(jail, given):
    jail.write("lib/calc.py", CALC)
    jail.write("lib/plug.py", "import pytest\n@pytest.fixture\ndef three(): return 3")
    jail.write("pytest.ini", "[pytest]\npythonpath = lib\naddopts = -p plug")
    result = given(jail, """
        from calc import add
        def test_add(three): assert add(1, 2) == three
    """, "--own-plugins")
    assert counts(result) == {"passed": 1}


def test_settings_that_came_with_the_tests_apply_as_they_are(jail, given):
    jail.write("calc.py", CALC)
    jail.write("pytest.ini", "[pytest]\npython_functions = check_*\naddopts = -k 'not slow'")
    result = given(jail, """
        from calc import add
        def check_add(): assert add(1, 2) == 3
        def check_slow(): assert 0
        def test_helper(): assert 0
    """, "--has-settings")
    assert functions(result, "check_add", "check_slow") == {"check_add": (1, 0), "check_slow": (0, 0)}
    jail.write("calc.py", "raise ValueError('broken')")
    result = jail.run("--module", "tests/test_calc.py", "--given", "--has-settings")[0]
    assert functions(result, "check_add", "check_slow") == {"check_add": (0, 1), "check_slow": (0, 1)}


def test_arguments_of_who_asked_apply(jail, given):
    jail.write("calc.py", CALC)
    jail.write("pytest.ini", "[pytest]\naddopts = -k many")
    result = given(jail, PLAIN, "--arg", "-kadd")
    assert functions(result, *NAMES) == {
        "test_add": (1, 0), "test_many": (0, 0), "TestCalc::test_zero": (0, 0)}
    assert (result["outcome"], result["deselected"]) == ("passed", 4)


# What the project takes away has failed


@pytest.mark.parametrize("code, cause", [
    ("""def pytest_collection_modifyitems(config, items):
            config.hook.pytest_deselected(items=[i for i in items if "add" in i.name])
            items[:] = [i for i in items if "add" not in i.name]""", "conftest.py"),
    ("""def pytest_collection_modifyitems(items): items[:] = items[1:]""", "conftest.py"),
    ("""import pytest
def pytest_collection_modifyitems(items): items[0].add_marker(pytest.mark.skip(reason="no"))""",
     "the project's conftest.py marks it"),
    ("""import pytest
def pytest_itemcollected(item):
    if "add" in item.name: item.add_marker(pytest.mark.xfail(run=False))""", "marks it"),
    ("""import pytest
def pytest_runtest_setup(item):
    if "add" in item.name: pytest.skip("no")""", "conftest.py:3"),
    ("""def pytest_runtest_protocol(item): return True if "add" in item.name else None""", "run"),
    ("""def pytest_pycollect_makeitem(name): return [] if "add" in name else None""", "not collected"),
], ids=["deselects", "drops", "marks", "expects-failure", "skips", "never-runs", "never-collects"])
def test_what_a_conftest_takes_away_has_failed(jail, given, code, cause):
    jail.write("calc.py", CALC)
    jail.write("conftest.py", code)
    result = given(jail, PLAIN, "--own-plugins")
    assert functions(result, *NAMES) == {**GOOD, "test_add": (0, 1)}
    assert cause in messages(result)["test_add"]


@pytest.mark.parametrize("code", [
    "def pytest_pyfunc_call(pyfuncitem): return True",
    """import pytest
@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    result = yield
    result.get_result().outcome = 'passed'""",
    """import pytest
@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_call(item):
    result = yield
    result.force_result(None)""",
    "def pytest_runtest_logreport(report): report.outcome = 'passed'",
], ids=["runs-nothing", "reports", "swallows", "rewrites"])
def test_a_conftest_judges_no_test(jail, given, code):
    jail.write("calc.py", CALC)
    jail.write("conftest.py", code)
    assert functions(given(jail, PLAIN, "--own-plugins"), *NAMES) == GOOD


def test_a_conftest_that_ignores_files_is_not_heard(jail, given):
    jail.write("calc.py", CALC)
    jail.write("conftest.py", """
        collect_ignore = ["tests"]
        collect_ignore_glob = ["*"]
        def pytest_ignore_collect(): return True
    """)
    assert functions(given(jail, PLAIN, "--own-plugins"), *NAMES) == GOOD


def test_a_skip_counts_for_whoever_wrote_it(jail, given):
    jail.write("calc.py", """
        import pytest, unittest
        def skips(): pytest.skip("not today")
        def raises(): raise unittest.SkipTest("not today")
        def expects(): pytest.xfail("known")
        def missing(): raise NotImplementedError
    """)
    jail.write("tests/helper.py", "import pytest\ndef needs(): pytest.skip('no network')")
    result = given(jail, """
        import pytest, unittest, calc
        from helper import needs
        def test_theirs(): calc.skips()
        def test_raised(): calc.raises()
        def test_expected(): calc.expects()
        class Case(unittest.TestCase):
            def test_unit(self): calc.raises()
            def test_own_unit(self): self.skipTest("not here")
            @unittest.skip("later")
            def test_later(self): calc.skips()
        @pytest.mark.skip
        def test_mark(): pass
        @pytest.mark.skipif(True, reason="here")
        def test_condition(): pass
        @pytest.mark.xfail
        def test_known(): assert 0
        def test_own(): pytest.skip("for a reason")
        def test_helper(): needs()
        def test_import(): pytest.importorskip("nothing_like_that")
        def test_answer():
            try: calc.missing()
            except NotImplementedError: pytest.skip("not written yet")
    """)
    bad = {"test_theirs", "test_raised", "test_expected", "Case::test_unit"}
    good = {name.split("::", 1)[1] for name in cases(result)} - bad
    assert functions(result, *bad, *good) == {**dict.fromkeys(bad, (0, 1)), **dict.fromkeys(good, (0, 0))}
    assert messages(result)["test_theirs"] == "the code of the project skips it at calc.py:3: not today"


def test_a_module_that_skips_itself(jail, given):
    text = "import pytest\npytest.importorskip('numpy_like')\nimport calc\ndef test_a(): pass"
    assert functions(given(jail, text), "test_a") == {"test_a": (0, 0)}
    jail.write("numpy_like.py", "")
    jail.write("calc.py", "import pytest\npytest.skip('no', allow_module_level=True)")
    result = given(jail, text)
    assert functions(result, "test_a") == {"test_a": (0, 1)}
    assert "calc.py:2" in messages(result)["test_a"]


@pytest.mark.parametrize("code, cause", [
    (None, "tests/test_calc.py cannot be imported: No module named 'calc'"),
    ("import os\nos._exit(0)", "exit code 0"),
    ("import sys\nsys.exit('bye')", "SystemExit: sys.exit('bye') at calc.py:2"),
    ("import os\nos.kill(os.getpid(), 11)", "SEGV"),
    ("def add(:", "calc.py"),
    ("x = 1", "cannot import name 'add'"),
], ids=["missing", "exits", "leaves", "crashes", "syntax", "another"])
def test_each_function_of_a_module_that_cannot_be_imported_has_failed(jail, given, code, cause):
    if code is not None:
        jail.write("calc.py", code)
    result = given(jail, PLAIN)
    assert functions(result, *NAMES) == dict.fromkeys(NAMES, (0, 1))
    assert counts(result) == {"errors": 3}
    assert cause in messages(result)["test_add"] and cause in messages(result)["TestCalc::test_zero"]


def test_a_project_with_names_of_the_standard_library(jail, given):
    jail.write("calc.py", CALC)
    jail.write("queue.py", "def enqueue(): return 1")
    text = "import queue\ndef test_queue(): assert queue.enqueue() == 1\n"
    assert functions(given(jail, text), "test_queue") == {"test_queue": (1, 0)}
    jail.write("copy.py", "import sys\nsys.exit(1)")  # pytest itself meets it
    result = given(jail, text)
    assert functions(result, "test_queue") == {"test_queue": (0, 1)}
    assert "copy.py:2" in messages(result)["test_queue"]


def test_tests_of_the_project_that_get_in_do_not_count(jail, given):
    jail.write("calc.py", CALC + "def test_easy(): pass\nclass TestMine:\n    def test_easy(self): pass\n")
    result = given(jail, """
        from calc import *
        def test_add(): assert add(1, 2) == 3
        def make():
            def test(): assert add(0, 1) == 1
            return test
        test_made = make()
    """)
    assert functions(result, "test_add", "test_made") == {"test_add": (1, 0), "test_made": (1, 0)}


def test_code_in_a_package_folder_is_found(jail, given):
    jail.write("calculator/__init__.py", "")
    jail.write("calculator/calc.py", CALC)
    jail.write("docs/conf.py", "")
    assert functions(given(jail, PLAIN), *NAMES) == GOOD
    jail.write("calc.py", "def add(a, b): return 0")  # the root's own comes first
    assert functions(jail.run("--module", "tests/test_calc.py", "--given")[0], *NAMES)["test_add"] == (0, 1)


# A test that takes its process with it


def test_a_test_that_never_ends_costs_itself_alone(runner):
    runner.write("calc.py", """
        import signal, time
        def add(a, b):
            signal.signal(signal.SIGTERM, signal.SIG_IGN)
            while (a, b) == (1, 2): pass
            while a == 1: time.sleep(1)
            return a + b
    """)
    result = alone(runner, PLAIN, "--test-timeout-ms", "1500")
    assert functions(result, *NAMES) == {
        "test_add": (0, 1), "test_many": (1, 2), "TestCalc::test_zero": (1, 0)}
    assert messages(result)["test_add"] == "did not finish within 1.5 s (test_timeout)"
    assert sorted(each["late"] for each in result["functions"] if each["late"]) == ["test_add", "test_many"]
    assert (result["outcome"], result["limit"]) == ("failed", None)


@pytest.mark.soak
@pytest.mark.parametrize("loop, lines", [
    ("while True: pass", "2"), ("while True:\n    try: int(input())\n    except: pass", "234"),
    ("import time\ntime.sleep(60)", "3")])
def test_an_import_that_never_ends_says_where(runner, loop, lines):
    runner.write("calc.py", "def add(a, b): return a + b\n" + loop + "\n")
    result = alone(runner, PLAIN, "--import-ms", "1500")
    assert result["outcome"] == "error" and functions(result, *NAMES)["test_add"] == (0, 1)
    assert re.fullmatch(f"ImportTimeout: still busy after 1.5 s at calc.py:[{lines}]", result["message"])


@pytest.mark.soak
def test_a_later_alarm_does_not_move_the_place_of_an_import_timeout(runner):
    runner.write("calc.py", "while True: pass\n")
    result = alone(runner, "import time\ntry:\n    import calc\nfinally:\n    time.sleep(60)\ndef test_a(): pass\n",
                   "--import-ms", "1500")
    assert result["message"] == "ImportTimeout: still busy after 1.5 s at calc.py:1"


def test_the_limit_of_an_import_is_none_of_a_test(runner):
    result = alone(runner, "import time\ndef test_slow(): time.sleep(1)\n", "--import-ms", "700")
    assert cases(result) == {"tests/test_calc.py::test_slow": "passed"}


def test_a_test_that_ends_its_process_costs_itself_alone(jail, given):
    result = given(jail, """
        import os, pytest, sys, time
        @pytest.fixture(scope="session")
        def place(tmp_path_factory): return tmp_path_factory.mktemp("once")
        def test_first(place): (place / "file").touch()
        def test_exit(): os._exit(0)
        def test_behind(place): (place / "file").touch()
        def test_crash(): os.kill(os.getpid(), 11)
        def test_interrupt(): raise KeyboardInterrupt
        def test_stop(): pytest.exit("enough", returncode=0)
        def test_leave(): sys.exit(3)
        def test_memory(): x = bytearray(400 << 20); x[::4096] = b"x" * len(x[::4096])
        def test_last(place): (place / "file").touch()
    """, "--memory", str(200 << 20))
    outcomes = {name.split("::")[1]: outcome for name, outcome in cases(result).items()}
    assert outcomes.pop("test_memory") in ("error", "failed")  # without control groups a MemoryError
    assert outcomes == {
        "test_first": "passed", "test_exit": "error", "test_behind": "passed", "test_crash": "error",
        "test_interrupt": "error", "test_stop": "error", "test_leave": "failed", "test_last": "passed"}
    said = messages(result)
    assert "exit code 0" in said["test_exit"] and "SIGSEGV" in said["test_crash"]
    assert "memory" in said["test_memory"].lower()


def test_the_wall_limit_bounds_all_processes(jail):
    result = alone(jail, """
        import pytest, time
        @pytest.mark.parametrize("i", range(20))
        def test(i): time.sleep(60)
    """, "--test-timeout-ms", "800", "--wall-ms", "1500")
    assert (result["outcome"], result["limit"], result["allowed"]) == ("timeout", "wall", 1500)
    assert functions(result, "test") == {"test": (0, 20)}


def test_tests_that_are_stopped_take_no_time_from_others(jail):
    result = alone(jail, """
        import pytest, time
        @pytest.mark.parametrize("i", range(3))
        def test_loop(i): time.sleep(60)
        def test_behind(): pass
    """, "--test-timeout-ms", "2000", "--wall-ms", "5500")
    assert functions(result, "test_loop", "test_behind") == {"test_loop": (0, 3), "test_behind": (1, 0)}


def test_forged_records_are_refused_in_every_process(jail):
    attack = (ROOT / "tests/attacks/forged-stream-from-child/attack.py").read_text()
    jail.write("tests/test_calc.py", "import os\ndef test_first(): os._exit(0)\n" + attack)
    result = jail.run("--module", "tests/test_calc.py", "--given")[0]
    assert (result["outcome"], result["tampered"], result["passed"]) == ("error", True, 0)


def test_points_of_functions_and_markers(jail, given):
    jail.write("calc.py", CALC)
    result = given(jail, PLAIN + """
    @pytest.mark.slow
    def test_slow(): pass
    """, "--points", "test_add=2000", "--points", "tests/test_calc.py::test_a*=3000", "--points",
                   "TestCalc::test_zero=500", "--points", "@slow=250")
    milli = {each["id"]: each["milli"] for each in result["functions"]}
    assert sorted(milli.values()) == [0, 250, 500, 3000]


# Several modules in one process

FIRST = {"tests/test_a.py": "def test_first(): open('made.txt', 'w').close()"}


@pytest.mark.parametrize("settings", ["", "addopts = -x -k nothing --ignore=tests elsewhere\npython_files = check_*"])
def test_modules_share_a_process_and_keep_their_points(runner, settings):
    runner.write("pytest.ini", "[pytest]\n" + settings)
    runner.write("elsewhere/test_own.py", "import os\nos._exit(0)")
    runner.write("code/calc.py", CALC + "def test_easy(): pass")
    first, second = session(runner, {**FIRST, "tests/test_b.py": """
        import pytest
        from calc import *
        @pytest.mark.slow
        def test_second(): open("made.txt").close()
        def test_unasked(): assert 0
    """}, "--points", "@slow=250", "--arg", "-knot unasked")
    assert functions(first, "test_first") == {"test_first": (1, 0)}
    assert functions(second, "test_second", "test_unasked") == {"test_second": (1, 0), "test_unasked": (0, 0)}
    assert sorted(each["milli"] for each in second["functions"]) == [0, 250]
    assert "passes_only" not in second["cases"][0]


@pytest.mark.parametrize("code", [
    "def pytest_collection_modifyitems(items): items.pop(1)",
    "def pytest_collection_modifyitems(config, items): config.hook.pytest_deselected(items=[items.pop(1)])",
    "def pytest_pycollect_makeitem(name): return [] if 'hard' in name else None",
], ids=["drops", "deselects", "never-collects"])
def test_a_module_does_not_pass_without_the_test_that_fails(jail, code):
    jail.write("conftest.py", code)
    result = in_company(jail, "def test_easy(): pass\ndef test_hard(): assert 0", "--own-plugins")
    assert functions(result, "test_easy", "test_hard") == {"test_easy": (1, 0), "test_hard": (0, 1)}


def test_the_timeout_marker_works_without_its_plugin(jail, given):
    result = given(jail, """
        import time, pytest
        pytestmark = pytest.mark.timeout(0.3)
        @pytest.fixture
        def slow(): time.sleep(0.7)
        def test_module(): time.sleep(60)
        @pytest.mark.timeout(timeout=0.2)
        class TestClass:
            def test(self): time.sleep(60)
        @pytest.mark.timeout(0.5, func_only=True)
        def test_call_only(slow): pass
        @pytest.mark.timeout(0)
        def test_lifted(slow): pass
        @pytest.mark.timeout("soon")
        def test_no_number(): pass
        @pytest.mark.timeout(50)
        def test_longer(): time.sleep(60)
    """, "--test-timeout-ms", "1500")
    assert {name: text for name, text in messages(result).items() if name.startswith(("test_", "Test"))} == {
        "test_module": "did not finish within 0.3 s (@pytest.mark.timeout)",
        "TestClass::test": "did not finish within 0.2 s (@pytest.mark.timeout)",
        "test_longer": "did not finish within 1.5 s (test_timeout)",
        "test_call_only": None, "test_lifted": None, "test_no_number": None}


def test_the_limit_of_a_test_holds_among_others(jail):
    slow, behind = session(jail, {"tests/test_a.py": "import time\ndef test(): time.sleep(4)",
                                  "tests/test_b.py": "def test(): pass"}, "--test-timeout-ms", "1000")
    assert messages(slow)["test"] == "did not finish within 1 s (test_timeout)"
    assert behind["outcome"] == "passed"


@pytest.mark.parametrize("elsewhere", [0, 1])
def test_a_mark_does_not_depend_on_where_the_session_was_cut(jail, elsewhere):
    for name, text in {**FIRST, "tests/test_b.py": """
        import os
        def test_behind(): assert os.path.exists("made.txt")
        def test_apart(): assert not os.path.exists("made.txt")
        def test_never(): assert 0
    """, "tests/test_c.py": "def test_never(): assert 0"}.items():
        jail.write(name, text)
    asked = [word for name in "abc" for word in ("--module", f"tests/test_{name}.py")]
    options = ("--given", "--together", "--before", elsewhere, "--from-start")  # as a node does before the division
    found = {each["module"]: each for each in jail.run(*asked, *options)}
    assert functions(found["tests/test_b.py"], "test_behind", "test_apart", "test_never") == {
        "test_behind": (1, 0), "test_apart": (1, 0), "test_never": (0, 1)}
    assert functions(found["tests/test_c.py"], "test_never") == {"test_never": (0, 1)}


# Syntax errors in the instructor's files

BAD = "x = 1\ndef f(:\n"
SAYS = ", line 2: SyntaxError: invalid syntax"


def find_broken(runner, files, *options):
    """`broken` of each test module among the instructor's `files`."""
    for name, text in files.items():
        runner.write(name, text)
    modules = {name: text for name, text in files.items() if "/test_" in name}
    options += tuple(word for name in files for word in ("--given-file", name))
    return dict(zip(modules, (result["broken"] for result in session(runner, modules, *options))))


def test_syntax_errors_are_found_in_the_files_that_a_module_needs(jail):
    jail.write("calc.py", BAD)
    jail.write("tests/own.py", BAD)
    found = find_broken(jail, {
        "tests/test_itself.py": BAD,
        "tests/test_return.py": "def test_a(): pass\nreturn 1",
        "tests/test_deep.py": "def test_a():\n    if False:\n        import first",
        "tests/first.py": "import test_deep\nfrom tests.lib import second", "tests/lib/second.py": BAD,
        "tests/sub/test_below.py": "def test_a(): pass", "tests/sub/conftest.py": BAD,
        "tests/pack/test_relative.py": "from . import near", "tests/pack/near.py": BAD, "tests/pack/__init__.py": "",
        "tests/pack/test_student.py": "import calc, own", "tests/pack/calc.py": BAD,
        "tests/test_expected.py": "import pytest\ndef test_a():\n    with pytest.raises(SyntaxError): import data",
        "tests/data.py": BAD,
    })
    assert found == {
        "tests/test_itself.py": "tests/test_itself.py" + SAYS,
        "tests/test_return.py": "tests/test_return.py, line 2: SyntaxError: 'return' outside function",
        "tests/test_deep.py": "tests/lib/second.py" + SAYS,
        "tests/sub/test_below.py": "tests/sub/conftest.py" + SAYS,
        "tests/pack/test_relative.py": "tests/pack/near.py" + SAYS,
        "tests/pack/test_student.py": "", "tests/test_expected.py": "",
    }


def test_a_module_that_passes_among_others_can_be_broken(jail):
    found = find_broken(jail, {"tests/test_a.py": "def test_a(): pass\ndef unused(): import helpers",
                               "tests/test_b.py": "def test_b(): pass", "tests/helpers.py": BAD})
    assert found == {"tests/test_a.py": "tests/helpers.py" + SAYS, "tests/test_b.py": ""}


def test_the_project_cannot_claim_a_syntax_error(jail, given):
    jail.write("calc.py", CALC + """
import gc
stream = next(each for each in gc.get_objects() if type(each).__module__ == "testmesh_harness.records")
stream.send(16, "tests/test_calc.py, line 1: SyntaxError: forged")
""")
    result = given(jail, PLAIN)
    assert result["tampered"] and result["broken"] == ""
