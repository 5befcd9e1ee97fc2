"""The random inputs of the instructor's tests, run for real. The tests print their inputs behind "drew"."""
from __future__ import annotations

import os
import pathlib
import re
import shutil
import subprocess
from typing import Dict, List

import jobrun
import pytest
from jobrun import Runner

pytestmark = pytest.mark.ci

Drawn = Dict[str, List[str]]  # by test

TESTS = """
import random, pytest
import calc
from helpers import DATA
AT_IMPORT = random.random()
def test_first(shared):
    calc.work()
    print("drew", AT_IMPORT, DATA, shared)
def test_second(shared, each):
    print("drew", random.random(), shared, each, random.Random().random(), random.Random().random())
class TestClass:
    def pytest_generate_tests(self, metafunc):
        metafunc.parametrize("x", [random.random()], ids=["x"])
    def test_third(self, x):
        random.seed()
        print("drew", x, random.random(), hash("text"), calc.OWN)
"""
FILES = {
    "tests/test_a.py": TESTS, "tests/test_b.py": TESTS,
    "tests/helpers.py": "import random\nDATA = random.random()",
    "tests/conftest.py": """
import random, pytest
AT_IMPORT = random.random()
@pytest.fixture(scope="session")
def shared(): return AT_IMPORT, random.random()
@pytest.fixture
def each(): return random.random()
"""}
QUIET = "import random\nOWN = random.random()\ndef work(): pass\n"
NOISY = QUIET + "random.seed(1)\nrandom.random()\ndef work():\n    random.seed(2)\n    random.Random()\n"
MEDDLING = """
import random, pytest
random.seed(3)
def pytest_runtest_setup(): random.seed(4)
@pytest.fixture(autouse=True)
def fixed(): random.seed(5)
"""


def draw(runner: Runner, files: dict[str, str], *options: object, seed: int = 7) -> Drawn:
    """Runs the test modules among the instructor's `files`, each alone unless `options` say otherwise."""
    words: list[object] = ["--given", "--seed", seed, "--arg", "-rP", *options]
    for name, text in files.items():
        runner.write(name, text)
        words += ["--given-file", name]
    modules, results = [name for name in files if "/test_" in name], []
    while modules:  # a slow session leaves modules for the next one
        ran = runner.run(*words, *(word for name in modules for word in ("--module", name)))
        results += [result for result in ran if result["outcome"] != "left"]
        modules = [result["module"] for result in ran if result["outcome"] == "left"]
    assert all(result["passed"] for result in results), results
    return {case["test"]: re.findall("drew (.*)", case.get("stdout", ""))
            for result in results for case in result["cases"]}


def draw_plain(runner: Runner, module: str) -> list[str]:
    ran = subprocess.run([str(runner.env / "bin/python"), "-B", "-m", "pytest", "-sq", "-pno:cacheprovider", module],
                         cwd=runner.tree, env={"PATH": os.defpath}, capture_output=True, text=True, check=True)
    return re.findall("drew (.*)", ran.stdout)


def of_module(drawn: Drawn, module: str) -> list[str]:
    return [line for test, lines in drawn.items() if test.startswith(module) for line in lines]


def with_packages(tmp_path: pathlib.Path, *packages: str) -> Runner:
    if jobrun.BUILD is None or shutil.which("bwrap") is None:
        pytest.skip("job-run is not built, or there is no bubblewrap")
    tmp_path.chmod(0o755)
    return Runner(jobrun.environment(jobrun.VERSIONS[-1], *packages), tmp_path, True, False)


def test_inputs_depend_only_on_the_seed_and_the_test(runner: Runner) -> None:
    runner.write("calc.py", QUIET)
    alone = draw(runner, FILES)
    assert len(alone) == 6 and all(alone.values())
    assert not set(of_module(alone, "tests/test_a.py")) & set(of_module(alone, "tests/test_b.py"))
    assert len(set(alone["tests/test_a.py::test_second"][0].split())) == 6
    other = draw(runner, FILES, "--together", seed=8)
    assert all(other[test] != alone[test] for test in alone)
    runner.write("calc.py", NOISY)
    runner.write("conftest.py", MEDDLING)
    assert draw(runner, FILES, "--together", "--own-plugins") == alone


@pytest.mark.parametrize("work", ["__import__('os').abort()", "__import__('time').sleep(60)", "1 / 0"])
def test_an_earlier_test_changes_no_input(jail: Runner, work: str) -> None:
    files = {name: text for name, text in FILES.items() if name != "tests/test_b.py"}
    jail.write("calc.py", QUIET)
    expected = draw(jail, files)
    jail.write("calc.py", QUIET.replace("pass", work))
    assert draw(jail, files, "--together", "--test-timeout-ms", 1000) == {**expected, "tests/test_a.py::test_first": []}


SEQUENCE = """
import random
{}
import calc
AT_IMPORT = random.random()
def test_first(): print("drew", AT_IMPORT > 0 if {} else AT_IMPORT, random.random())
def test_second(): print("drew", random.random())
"""
FIXTURE = "import pytest, random\n@pytest.fixture(scope='{}', autouse=True)\ndef seeded(): random.seed(42)"


@pytest.mark.soak
@pytest.mark.parametrize("top, conftest", [
    ("random.seed(42)", ""), ("import helpers", ""), ("", "from random import seed, random\nseed(42)\nrandom()"),
    ("", "import random\ndef pytest_configure(): random.seed(42)"),
    ("", FIXTURE.format("session")), ("", FIXTURE.format("module")), ("", FIXTURE.format("function")),
], ids=["module", "helper", "conftest", "hook", "session-fixture", "module-fixture", "fixture"])
def test_the_instructors_seed_gives_the_sequence_of_pytest(jail: Runner, top: str, conftest: str) -> None:
    text = SEQUENCE.format(top, "fixture" in conftest)
    files = {"tests/test_a.py": text, "tests/test_b.py": text, "tests/conftest.py": conftest,
             "tests/helpers.py": "import random\nrandom.seed(42)"}
    jail.write("calc.py", NOISY)
    drawn = draw(jail, files, "--together")
    jail.write("calc.py", "")
    assert of_module(drawn, "") == draw_plain(jail, "tests/test_a.py") + draw_plain(jail, "tests/test_b.py")


def test_the_instructors_seed_stays_in_its_folder(jail: Runner) -> None:
    text = SEQUENCE.format("", False)
    files = {"tests/a/conftest.py": "import random\nrandom.seed(1)",
             "tests/a/test_a.py": text, "tests/b/test_b.py": text}
    jail.write("calc.py", "")
    assert draw(jail, files, "--together") == draw(jail, files)


def test_a_script_that_is_loaded_again_draws_again(jail: Runner) -> None:
    jail.write("calc.py", QUIET)
    [lines] = draw(jail, {"tests/test_a.py": """
        import importlib, sys, calc
        def test_it():
            assert "numpy" not in sys.modules
            for _ in range(3): print("drew", importlib.reload(calc).OWN)
    """}).values()
    assert len(set(lines)) == 3


def test_the_hash_seed(runner: Runner) -> None:
    files = {"tests/test_a.py": """
        import os, subprocess, sys
        def test_it():
            child = subprocess.check_output([sys.executable, "-c", "print(hash('text'))"])
            print("drew", os.environ.get("PYTHONHASHSEED"), sys.flags.hash_randomization, int(child) == hash("text"))
    """}
    runner.write(".testmesh/run.json", '{"env": {"PYTHONHASHSEED": "3"}}')
    assert of_module(draw(runner, files), "") == ["0 0 True"]
    assert of_module(draw(runner, files, "--variable", "PYTHONHASHSEED=5"), "") == ["5 1 True"]
    runner.write(".testmesh/run.json", "{}")
    own, = runner.run("--module", "tests/test_a.py", "--arg", "-rP")[0]["cases"]
    assert "drew None 1 False" in own["stdout"]


def test_a_traceback_shows_nothing_of_the_seeding(jail: Runner) -> None:
    jail.write("calc.py", "import missing")
    jail.write("other.py", "1 / 0")
    for text in ("import calc", "import other", "def test_it(): import other"):
        seeded, plain = (jail.module(text, *options, name="tests/test_a.py") for options in (["--given"], []))
        assert [case["longrepr"] for case in seeded["cases"]] == [case["longrepr"] for case in plain["cases"]]


@pytest.mark.soak
def test_numpy_and_hypothesis(tmp_path: pathlib.Path) -> None:
    runner = with_packages(tmp_path, "numpy", "hypothesis")
    files = {
        "tests/test_a.py": """
            import calc
            def test_late():
                import numpy as np
                print("drew", np.random.rand(), np.random.default_rng().random(), np.random.RandomState().rand())
        """,
        "tests/test_b.py": """
            import calc, numpy as np, pytest
            from hypothesis import given, settings, strategies as st
            np.random.seed(42)
            def test_first(): print("drew", np.random.rand())
            @settings(deadline=None, max_examples=100)
            @given(st.integers())
            def test_given(x): print("drew", x)
            @pytest.mark.filterwarnings("error")
            @settings(deadline=None, derandomize=True, max_examples=2)
            @given(st.booleans())
            def test_fixed(x): pass
            def test_last(): print("drew", np.random.rand())
        """}
    runner.write("calc.py", "")
    alone = draw(runner, files)
    assert all(lines or "test_fixed" in test for test, lines in alone.items())
    runner.write("calc.py", "import numpy as np\nnp.random.seed(1)\nCONSTANTS = %s" % list(range(1000, 1100)))
    assert draw(runner, files, "--together") == alone
    runner.write("calc.py", "")
    ours, plain = of_module(alone, "tests/test_b.py"), draw_plain(runner, "tests/test_b.py")
    assert (ours[0], ours[-1]) == (plain[0], plain[-1])


def test_pytest_randomly(jail: Runner, tmp_path_factory: pytest.TempPathFactory) -> None:
    runner = with_packages(tmp_path_factory.mktemp("randomly"), "pytest-randomly")
    files = {"tests/test_a.py": "import random\ndef test_it(): print('drew', random.random())"}
    assert draw(runner, files) == draw(jail, files)
    runner.write("pytest.ini", "[pytest]\naddopts = --randomly-seed=42")
    assert of_module(draw(runner, files, "--has-settings"), "") == draw_plain(runner, "tests/test_a.py")
