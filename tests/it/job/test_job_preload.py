"""Sessions that fork from a server with heavy packages have the outcomes of plain pytest."""
from __future__ import annotations

import os
import pathlib
import re
import subprocess
import time
from typing import Iterator, NamedTuple

import jobrun
import pytest
from preloading import WITNESS
from processes import Processes

pytestmark = [pytest.mark.soak, pytest.mark.skipif(jobrun.BUILD is None, reason="job-run is not built")]

PACKAGES = ("numpy", "pandas", "scipy", "scikit-learn", "matplotlib", "sympy", "pytest-cov")
NUMPY = "import numpy as np\n"
ALL = NUMPY + ("import pandas as pd\nfrom scipy import linalg, stats\nfrom sklearn.cluster import KMeans\n"
               "import matplotlib.pyplot as plt\nimport sympy\n")
OWN_RANDOM = "class Random:\n    def choices(self, letters, k):\n        return letters[:k]\n"  # enough for pytest
THREADS = "import threadpoolctl; assert {pool['num_threads'] for pool in threadpoolctl.threadpool_info()} == {1}"


def module(head: str, *bodies: str) -> str:
    tests = "".join(f"\ndef test_{at}():\n    {body}\n" for at, body in enumerate(bodies))
    return f"import os, sys, warnings\nimport pytest\n{head}\n{tests}{WITNESS}"


class Case(NamedTuple):
    """The tests of `text` pass under plain pytest, except for `failures` of them."""
    is_preloaded: bool
    text: str
    files: dict[str, str] = {}
    arguments: tuple[str, ...] = ()
    variables: dict[str, str] = {}
    failures: int = 0


CASES = {
    "forbidden package": Case(True, module("import calc", "assert 'pandas' not in sys.modules",
                                           "assert 'numpy' not in sys.modules"),
                              {"calc.py": NUMPY + "def later():\n    import pandas\n"}, failures=1),
    "conditional import": Case(False, module("if False:\n    import numpy", "assert 'numpy' not in sys.modules")),
    "submodule": Case(True, module("import matplotlib", "matplotlib.pyplot", "matplotlib.colors"), failures=1),
    "package": Case(True, module("from shop import cart", "assert cart.np"),
                    {"shop/__init__.py": '"""Shop."""\nfrom . import cart\n', "shop/cart.py": NUMPY, "conftest.py": "",
                     "code/notes.txt": "", "test.py": ""}),
    "own numpy": Case(False, module(NUMPY, "assert np.MINE"), {"numpy.py": "MINE = 1\n"}),
    "own random": Case(False, module(NUMPY, "np.random.rand()"),
                       {"random.py": OWN_RANDOM}, failures=1),
    "own dependency": Case(False, module("import numpy.random", "assert sys.modules['secrets'].MINE"),
                           {"secrets.py": "MINE = 1\nrandbits = int\n"}),
    "own optional dependency": Case(False, module(NUMPY + "import sympy", "assert os.environ['SEEN']"),
                                    {"lib/gmpy2.py": "import os\nos.environ['SEEN'] = '1'\nraise ImportError\n",
                                     "pytest.ini": "[pytest]\npythonpath = lib\n"}),
    "variable in the module": Case(False, module("os.environ['OMP_NUM_THREADS'] = '1'\n" + NUMPY, THREADS)),
    "variable in a plugin": Case(False, module(NUMPY, THREADS),
                                 {"mine.py": "import os\nos.environ['OMP_NUM_THREADS'] = '1'\n"}, ("-p", "mine")),
    "variables for the server": Case(True, module("import matplotlib", THREADS,
                                                  "assert matplotlib.get_backend() == 'svg'"),
                                     variables={"OMP_NUM_THREADS": "1", "MPLBACKEND": "svg", "OTHER": "1"}),
    "variable that is read": Case(False, module(ALL, "import sklearn; assert sklearn.get_config()['assume_finite']"),
                                  variables={"SKLEARN_ASSUME_FINITE": "1"}),
    "variable of compiled code": Case(False, module(NUMPY, THREADS), variables={"OPENBLAS_DEFAULT_NUM_THREADS": "1"}),
    "variable that is written": Case(True, module(ALL, "assert os.environ['KMP_DUPLICATE_LIB_OK']")),
    "mock": Case(False, module(NUMPY, "assert np.anything"),
                 {"conftest.py": "import sys, unittest.mock as m\nsys.modules.setdefault('numpy', m.Mock())\n"}),
    "filter in the module": Case(False, module("warnings.simplefilter('error')\n" + NUMPY +
                                               "warnings.warn('numpy.dtype size changed')", "pass")),
    "filters of the import": Case(True, module(NUMPY + "warnings.warn('numpy.dtype size changed')",
                                               "warnings.warn('numpy.dtype size changed')"),
                                  arguments=("-Werror",), failures=1),
    "import that warns": Case(False, module("import numpy.matlib"), arguments=("-Werror",), failures=1),
    "failed import": Case(False, module("from typing import Lisst\n" + NUMPY), failures=1),
    "syntax error": Case(False, module("import calc"), {"calc.py": NUMPY + "return\n"}, failures=1),
    "matplotlibrc": Case(False, module("import matplotlib as mpl", "assert mpl.rcParams['lines.linewidth'] == 7"),
                         {"matplotlibrc": "lines.linewidth: 7\n"}),
    "thread pools": Case(True, module(
        ALL, "import threadpoolctl; pools = threadpoolctl.ThreadpoolController().select(user_api='blas').info(); "
             "assert len(os.listdir('/proc/self/task')) == 1 + sum(pool['num_threads'] - 1 for pool in pools)",
        "linalg.lu_factor(np.random.rand(400, 400) @ np.eye(400))", "KMeans(2).fit(np.random.rand(2000, 2))",
        "import joblib; assert joblib.Parallel(2)(joblib.delayed(abs)(n) for n in (-1, -2)) == [1, 2]")),
    "cached paths": Case(True, module(
        ALL, "plt.title('$x^2$'); plt.savefig('a.png')", "assert os.listdir(plt.matplotlib.get_cachedir())",
        "assert plt.matplotlib.get_configdir().startswith(os.environ['HOME'])",
        "import multiprocessing; assert multiprocessing.process.ORIGINAL_DIR == os.getcwd()")),
    "output": Case(True, module(ALL + "def test_out(capsys):\n    pd.DataFrame().info(); np.info(np.add)\n"
                                      "    assert 'Empty' in capsys.readouterr().out", "assert not sys.gettrace()")),
    "coverage": Case(False, module(NUMPY, "import coverage; "
                                          "assert coverage.Coverage.current().get_data().lines(np.__file__)"),
                     arguments=("--cov=numpy", "--cov-report=")),
}
NEED_ONLY_NUMPY = ("own numpy", "mock", "filters of the import")


def runner_with(folder: pathlib.Path, *packages: str) -> jobrun.Runner:
    folder.chmod(0o755)
    return jobrun.Runner(jobrun.environment(jobrun.VERSIONS[0], *packages), folder, jailed=True, cold=False)


@pytest.fixture
def heavy(tmp_path: pathlib.Path) -> jobrun.Runner:
    return runner_with(tmp_path, *PACKAGES)


def outcomes(results: list[dict]) -> dict[str, str]:
    return {test: outcome for result in results for test, outcome in jobrun.cases(result).items()}


def is_preloaded(result: dict) -> bool:
    return jobrun.cases(result)["test_it.py::test_preloaded"] == "passed"


def compare(runner: jobrun.Runner, case: Case, *options: str) -> None:
    for path, text in {"test_it.py": case.text, "test_later.py": WITNESS, **case.files}.items():
        runner.write(path, text)
    words = [word for argument in case.arguments for word in ("--arg", argument)]
    words += [word for pair in case.variables.items() for word in ("--variable", "=".join(pair))]
    found = outcomes(runner.run("--together", "--module", "test_it.py", "--module", "test_later.py", *words, *options))
    plain = subprocess.run([runner.env / "bin/python", "-Bm", "pytest", "-rA", "--continue-on-collection-errors",
                            *case.arguments], cwd=runner.tree, capture_output=True, text=True,
                           env={"PATH": os.defpath, "HOME": str(runner.tmp), **case.variables})
    expected = {test: word.lower() for word, test in re.findall(r"(?m)^(PASSED|FAILED|ERROR) (\S+)", plain.stdout)}
    assert expected and sum(word != "passed" for word in expected.values()) == case.failures, plain
    witnesses = {found.pop(test) for test in list(found) if test.endswith("::test_preloaded")}
    assert (found, witnesses) == (expected, {"passed" if case.is_preloaded else "skipped"})


@pytest.mark.soak
def test_a_session_and_its_second_run_fork_after_the_import(tmp_path: pathlib.Path) -> None:
    runner = runner_with(tmp_path, "numpy", "hypothesis")  # test_job_seeds.py has this environment, too
    compare(runner, CASES["forbidden package"], "--given", "--seed", "7")
    assert is_preloaded(runner.run("--module", "test_it.py", "--given", "--seed", "7")[0])


@pytest.mark.ci
@pytest.mark.parametrize("name", NEED_ONLY_NUMPY)
def test_outcomes_with_numpy_are_those_of_plain_pytest(tmp_path: pathlib.Path, name: str) -> None:
    compare(runner_with(tmp_path, "numpy", "hypothesis"), CASES[name])


@pytest.mark.parametrize("name", [name for name in CASES if name not in NEED_ONLY_NUMPY])
def test_outcomes_are_those_of_plain_pytest(heavy: jobrun.Runner, name: str) -> None:
    compare(heavy, CASES[name])


def test_a_job_may_do_without(heavy: jobrun.Runner) -> None:
    assert is_preloaded(heavy.module(module(NUMPY), "--strict"))
    assert not is_preloaded(heavy.module(module(NUMPY), "--no-preload"))


def test_no_test_runs_under_the_trace_function(heavy: jobrun.Runner) -> None:
    assert heavy.module(">>> import sys; sys.gettrace()\n", name="test_it.txt")["outcome"] == "passed"


def test_an_installed_plugin_sees_no_trace_function(heavy: jobrun.Runner) -> None:
    (next(heavy.env.glob("lib/*/site-packages")) / "looks.py").write_text("import sys\nSEEN = sys.gettrace()\n")
    assert heavy.module(module(NUMPY, "assert not sys.modules['looks'].SEEN"), "--arg", "-plooks")["passed"] == 2


def test_a_strict_session_starts_over_if_the_charge_was_too_high(heavy: jobrun.Runner) -> None:
    heavy.write("test_a.py", module(ALL))
    heavy.write("test_it.py", module("import time", "data = b'x' * (415 << 20); time.sleep(1)"))
    results = heavy.run("--together", "--strict", "--memory", 600 << 20,
                        "--module", "test_a.py", "--module", "test_it.py")
    assert list(outcomes(results).values()) == ["skipped", "passed", "skipped"], results[1]["message"]


def test_tests_behind_a_crash_use_the_ordinary_server(heavy: jobrun.Runner) -> None:
    result = heavy.module(module(NUMPY, "pass", "os.abort()", "pass"))
    assert result["passed"] == 2 and not is_preloaded(result)


def test_a_warm_server_with_more_packages_is_not_used(heavy: jobrun.Runner) -> None:
    assert is_preloaded(heavy.module(module(ALL, "np.pi = 3")))
    for head, check in ((NUMPY, "'pandas' not in sys.modules"), (ALL, "np.pi > 3")):
        assert heavy.module(module(head, "assert " + check))["passed"] == 2


CHOICES = {"yes": (), "no": ("--no-preload",)}


def printed(runner: jobrun.Runner, value: str, text: str, *options: str) -> list[str]:
    """Runs the module with `preload = value`, and returns the printed text after each "> "."""
    result = runner.module(text, "--arg", "-s", "--arg", "--tb=no", *options, *CHOICES[value])
    assert is_preloaded(result) == (value == "yes") and result["output"].count("test session starts") == 1
    return re.findall(r"> (.*)", result["output"])


def test_random_state(heavy: jobrun.Runner) -> None:
    draw = "[print('>', each.random()) for each in (random, np.random, np.random.default_rng())]"
    heavy.write("calc.py", ALL + "import random\n" + draw)
    text = module("from calc import *\n" + draw, draw, "print('>', stats.norm.rvs())",
                  "print('>', sympy.core.random.random())")
    assert len({*printed(heavy, "yes", text), *printed(heavy, "yes", text)}) == 22
    ours, ordinary = (printed(heavy, value, text, "--given", "--seed", "7") for value in ("yes", "no"))
    assert len(ours) == 11 and ours[:-1] == ordinary[:-1]


def test_modules_have_the_values_of_an_ordinary_import(heavy: jobrun.Runner) -> None:
    """Finds paths and flags that a new version of a package takes from the process that imports it."""
    text = module(ALL + """
import pathlib, re
for name, each in sorted(sys.modules.items()):
    for key, value in list(vars(each).items()):
        is_plain = isinstance(value, (str, int, pathlib.Path)) and len(str(value)) < 100 and not key.startswith("__")
        if is_plain and (isinstance(value, bool) or re.search("/tmp|/work|/nonexistent", str(value))):
            print(">", name, key, ascii(value))
print(">", warnings.filters, sorted(os.environ.items()), sorted(pathlib.Path.home().rglob("*")))
print(">", hash(tuple(sorted(sys.modules))))
""")
    ours, ordinary = (set(printed(heavy, value, text, "--given", "--seed", "7")) for value in ("yes", "no"))
    assert len(ours) > 100 and ours == ordinary


@pytest.mark.parametrize("limit_mib, used_mib, fits, preloads", [
    (600, 100, True, True), (600, 530, False, False), (600, 415, True, False), (220, 0, True, False)])
def test_the_memory_limit(heavy: jobrun.Runner, limit_mib: int, used_mib: int, fits: bool, preloads: bool) -> None:
    """The imports take about 160 MiB, and a fork is charged more than that."""
    text = module(ALL, f"import time; data = np.ones({used_mib} << 17); time.sleep(1)")
    for value in ("no", "yes"):
        result = heavy.module(text, "--memory", limit_mib << 20, *CHOICES[value])
        assert (jobrun.cases(result)["test_it.py::test_0"] == "passed") == fits, result
    assert is_preloaded(result) == preloads


def test_a_package_from_a_url_is_not_preloaded(tmp_path: pathlib.Path) -> None:
    runner = runner_with(tmp_path, "numpy")
    (next(runner.env.glob("lib/*/site-packages/numpy-*.dist-info")) / "direct_url.json").write_text("{}")
    assert not is_preloaded(runner.module(module(NUMPY)))


@pytest.mark.parametrize("words", ["calc", "--once", "numpy.f2py.__main__", "LD_PRELOAD=x numpy", "numpy", ""])
def test_a_forged_request_ends_as_any_forged_record(heavy: jobrun.Runner, words: str) -> None:
    result = heavy.module(module(f"os.write(1000, b'preload {words}')", "pass"))
    assert result["outcome"] == "error" and "manipulated" in result["message"], result


def list_servers(program: jobrun.Served) -> Iterator[bytes]:
    for pid, _ in Processes().below(program.process.pid):
        try:
            words = pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
        except OSError:
            continue
        if b"--preload" in words:
            yield words[-2].split()[-1]


@pytest.mark.parametrize("option, value, left", [("--preload-bytes", 1 << 30, {b"numpy", b"numpy.fft"}),
                                                 ("--preload-bytes", 80 << 20, {b"numpy.fft"}),
                                                 ("--preload-bytes", 1, set()), ("--preload-idle-ms", 300, set())])
def test_idle_servers_end(heavy: jobrun.Runner, option: str, value: int, left: set[bytes]) -> None:
    program = jobrun.Served([*heavy.command(), option, str(value), "--tree", str(heavy.tree)])
    for head in (NUMPY, "import numpy.fft"):
        heavy.write("test_it.py", module(head))
        assert is_preloaded(program.ask(["--module", "test_it.py"])[0])
    heavy.write("test_it.py", "")
    deadline = time.monotonic() + jobrun.LIMIT_S
    while program.ask(["--module", "test_it.py"]) and set(list_servers(program)) != left:  # a job turns the loop
        assert time.monotonic() < deadline
    assert program.end() == 0
