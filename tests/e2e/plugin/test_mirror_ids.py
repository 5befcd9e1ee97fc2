"""In mirror mode the mesh runs the tests that the caller collected: each once, in its order and with its seeds."""

from __future__ import annotations

import inspect
import os
import re
import subprocess
from pathlib import Path

import pytest
from callers import Caller
from node import Node
from plugin_runs import said, write

Done = subprocess.CompletedProcess[str]

SECRET = "correct-horse-battery"
AWKWARD = """import os, pathlib, uuid
import pytest

@pytest.mark.parametrize("word", {"red", "green", "blue", "black", "white", "grey"})
def test_set(word):
    assert word != "blue"

@pytest.mark.parametrize("path", {str(path) for path in pathlib.Path(__file__).parent.glob("*.csv")})
def test_path(path):
    assert not path.endswith("b.csv")

@pytest.mark.parametrize("key, number", [(uuid.uuid4().hex, number) for number in range(4)])
def test_random(key, number):
    assert number != 2

@pytest.mark.parametrize("text", ["x" * 20000 + middle + "x" * 20000 for middle in "ab"])
def test_long(text):
    assert text[20000] == "a"

@pytest.mark.parametrize("text", ["a::b", "[", "é", "x] #1", os.environ["TOKEN"]])
def test_text(text):
    assert len(text) < 10
"""
# Its result depends on the modules that it sees.
SELECTS = "def pytest_collection_modifyitems(items):\n    items[:] = items[::-2]\n"
THREE = "".join(f"def test_{number}():\n    pass\n" for number in range(3))


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"))


@pytest.fixture(scope="module")
def shuffler(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    caller = Caller(tmp_path_factory.mktemp("shuffler"))
    caller.install("pytest-randomly", "pytest-random-order", "pytest-split")
    return caller


def mirror(node: Node) -> list[str]:
    return [f"--mesh={node.address}", "--mesh-mode=mirror"]


def outcomes(done: Done) -> list[tuple[str, str]]:
    """The lines of -v, without random values."""
    progress = done.stdout.partition("= FAILURES =")[0]
    return re.findall(r"^(\S+::.*?) (PASSED|FAILED|ERROR|SKIPPED) ", re.sub(r"[0-9a-f]{32}", "", progress), re.M)


def count_on_mesh(done: Done) -> int:
    proof = re.search(r"collected, (\d+) ran on", done.stdout)
    assert proof, done.stdout + done.stderr
    return int(proof[1])


def check_awkward_ids(node: Node, caller: Caller, folder: Path, *words: str) -> Done:
    write(folder, {"test_a.py": AWKWARD, "a.csv": "", "b.csv": "", "c.csv": ""})
    words = ("-v", "--tb=no", "-k", "not green and not a.csv and not -1]", *words)
    plain = caller.run(folder, *words, TOKEN=SECRET)
    meshed = caller.run(folder, *words, *mirror(node), "--mesh-env=TOKEN", TOKEN=SECRET)
    assert sorted(outcomes(meshed)) == sorted(outcomes(plain)), meshed.stdout[-3000:] + meshed.stderr
    assert "5 failed, 12 passed, 3 deselected in" in meshed.stdout and count_on_mesh(meshed) == 17
    assert "other values on the mesh: test_a.py::test_random, test_a.py::test_text\n" in meshed.stdout
    return meshed


def test_awkward_ids_are_reported_once_with_their_own_results(node: Node, caller: Caller, tmp_path: Path) -> None:
    check_awkward_ids(node, caller, tmp_path)


@pytest.mark.soak
def test_parts_of_a_module_agree_on_awkward_ids(caller: Caller, tmp_path: Path) -> None:
    with Node(tmp_path / "node", "--slots", "3", is_warm=True) as node:
        done = check_awkward_ids(node, caller, tmp_path / "suite", "--mesh-dist=load")
        document = node.evaluation(re.findall(r"mesh: evaluation (\S+)", done.stdout)[0])
    assert document["module_results"]["project"]["test_a.py"]["parts"] == 3


@pytest.mark.parametrize("dist", ["loadfile", pytest.param("no", marks=pytest.mark.soak)])
def test_the_callers_selection_and_order_replace_those_of_hooks(node: Node, caller: Caller, tmp_path: Path,
                                                                dist: str) -> None:
    """The hook chooses otherwise on the mesh, and its markers count. A crash starts a second process."""
    write(tmp_path, {"test_b.py": THREE, "conftest.py": """import os, pytest
def pytest_collection_modifyitems(items):
    for item in items:
        item.add_marker("filterwarnings")
    items[:] = items[1::2] if os.path.isdir(".testmesh-mirror") else items[::-2]
""", "test_a.py": """import os, uuid, pytest
seen = []
@pytest.mark.parametrize("number", range(10), ids=lambda number: f"{uuid.uuid4().hex}-{number}")
def test_a(number, request):
    assert request.node.get_closest_marker("filterwarnings")
    number != 4 or os._exit(1)
    assert seen == {8: [], 6: [8], 2: [], 0: [2]}[number]
    seen.append(number)
"""})
    done = caller.run(tmp_path, "-v", *mirror(node), f"--mesh-dist={dist}")
    assert [(name.partition("::")[2], outcome == "PASSED") for name, outcome in outcomes(done)] == [
        ("test_2", True), ("test_0", True), *((f"test_a[-{number}]", number != 4) for number in (8, 6, 4, 2, 0))
    ], done.stdout + done.stderr
    assert count_on_mesh(done) == 7


@pytest.mark.ci
def test_a_run_from_the_start_has_the_callers_order(own_node: Node, caller: Caller, tmp_path: Path) -> None:
    """Each module needs all modules that follow it in the alphabet."""
    test = "import state\ndef test_0():\n    1 / 0\ndef test_1():\n    assert state.left.pop() == {}\n" + "#" * 30000
    folder = write(tmp_path / "suite", {"conftest.py": SELECTS, "state.py": "left = [0, 1, 2, 3]\n",
                                        **{f"test_{number}.py": test.format(number) for number in range(4)}})
    done = caller.run(folder, *mirror(own_node))
    assert (done.returncode, count_on_mesh(done)) == (0, 4), done.stdout


@pytest.mark.ci
@pytest.mark.parametrize("words", ["--lf", "--ff -x", "--nf -k 1", "--keep-duplicates test_b.py test_b.py",
                                   "test_b.py::test_path[{}/test_b.py] test_a.py::test_1 test_b.py::test_0"])
def test_pytests_own_options_select(node: Node, caller: Caller, tmp_path: Path, words: str) -> None:
    fails = "import pytest\n@pytest.mark.parametrize('path', ['', __file__])\n" \
            "def test_path(path):\n    assert not path\n"
    write(tmp_path, {"test_a.py": THREE, "test_b.py": THREE + fails,
                     ".pytest_cache/v/cache/lastfailed": f'{{"test_b.py::test_path[{tmp_path}/test_b.py]": true}}'})
    os.utime(tmp_path / "test_a.py", (10 ** 9, 10 ** 9))
    plain, meshed = (caller.run(tmp_path, "-v", "--tb=no", "-rN", *words.format(tmp_path).split(), *more)
                     for more in ([], mirror(node)))
    assert (meshed.returncode, said(meshed)) == (plain.returncode, said(plain))
    assert count_on_mesh(meshed) == len(outcomes(plain)) > 0


@pytest.mark.ci
def test_differences_in_collection_are_named(node: Node, caller: Caller, tmp_path: Path) -> None:
    top = "import os, pytest\nthere = os.path.isdir('.testmesh-mirror')\n"
    skips = "pytest.skip('no', allow_module_level=True)\n"
    write(tmp_path, {"test_broken.py": f"{top}assert not there\n{THREE}", "test_both.py": top + skips + THREE,
                     "test_here.py": f"{top}there or {skips}{THREE}", ".hypothesis/examples/1/2": "",
                     "test_more.py": f"{top}@pytest.mark.parametrize('n', [1, 5, 6] if there else [1, 2])\n"
                                     "def test_n(n):\n    assert n == 1\n"})
    done = caller.run(tmp_path, "-x", *mirror(node))
    assert "1 failed, 4 passed, 2 skipped in" in done.stdout and count_on_mesh(done) == 1, done.stdout + done.stderr
    assert "did not run on the mesh either: test_here.py\n" in done.stdout
    assert "Hypothesis did not repeat its saved examples" in done.stdout


@pytest.mark.ci
def test_the_harness_hides_no_module_of_the_project(node: Node, caller: Caller, tmp_path: Path) -> None:
    names = ("identity", "selection", "observer", "journal", "shlex", "hashlib")
    files = {f"{name}.py": inspect.getsource(__import__(name)) if name in names[-2:] else "" for name in names}
    test = f"""import os, pytest
@pytest.mark.parametrize("name", {names})
def test_own(name):
    assert os.path.dirname(__import__(name).__file__) == os.getcwd()
"""
    done = caller.run(write(tmp_path, {**files, "test_a.py": test}), *mirror(node))
    assert (done.returncode, count_on_mesh(done)) == (0, len(names)), done.stdout


@pytest.mark.ci
def test_maxfail_counts_errors_of_the_local_collection(node: Node, caller: Caller, tmp_path: Path) -> None:
    write(tmp_path, {"test_a.py": "1 / 0\n", "test_b.py": THREE.replace("pass", "1 / 0")})
    done = caller.run(tmp_path, "--maxfail=2", "--continue-on-collection-errors", *mirror(node), "--mesh-dist=no")
    assert "= 1 failed, 1 error in" in done.stdout, done.stdout


@pytest.mark.ci
def test_pytest_split_divides_the_whole_suite(node: Node, shuffler: Caller, tmp_path: Path) -> None:
    write(tmp_path, {"test_a.py": THREE + "    assert False\n", "test_b.py": THREE, "test_c.py": THREE})
    words = ("-v", "-p", "no:randomly", "--splits", "2", "--group", "1")
    done = shuffler.run(tmp_path, *words, *mirror(node))
    assert outcomes(done) == outcomes(shuffler.run(tmp_path, *words)), done.stdout + done.stderr
    assert "1 failed, 4 passed, 4 deselected in" in done.stdout and count_on_mesh(done) == 5


@pytest.mark.soak
@pytest.mark.parametrize("words", ["--mesh-mode=mirror --random-order",
                                   "--mesh-mode=mirror --randomly-seed=1234 --random-order-seed=56",
                                   "--mesh-mode=detect --randomly-seed=last --random-order-seed=56"])
def test_the_seeds_are_those_of_the_header(node: Node, shuffler: Caller, tmp_path: Path, words: str) -> None:
    write(tmp_path, {"requirements.txt": "pytest-randomly\npytest-random-order\n", "test_seed.py": """import sys
def test_seed(pytestconfig):
    option = pytestconfig.option
    raise ValueError(f"{option.randomly_seed} {option.random_order_seed} {sys.flags.hash_randomization}")
""", **{f"test_{name}.py": THREE for name in "abc"}})
    done = shuffler.run(tmp_path, f"--mesh={node.address}", *words.split(), PYTHONHASHSEED="0")
    seeds = dict(re.findall(r"Using --(\S+)-seed=(\d+)", done.stdout))
    assert f"E       ValueError: {seeds['randomly']} {seeds['random-order']} 0\n" in done.stdout, said(done)
    assert "1 failed, 9 passed in" in done.stdout


@pytest.mark.ci
def test_ids_with_an_index_may_have_another_order(node: Node, caller: Caller, tmp_path: Path) -> None:
    """This happens if the cases come from a folder's listing."""
    write(tmp_path, {"pytest.ini": "", "test_it.py": f"""import pytest
WORDS = ["red", "green" * 500, "blue"][::1 if __file__.startswith({str(tmp_path)!r}) else -1]
@pytest.mark.parametrize("given, word", [(given, word) for word in WORDS for given in ([], {{}})])
def test_it(given, word):
    assert (given, word) != ({{}}, "red")
"""})
    done = caller.run(tmp_path, *mirror(node), "-v", "-k", "given1 or blue")
    assert outcomes(done) == [("test_it.py::test_it[given1-red]", "FAILED"),
                              ("test_it.py::test_it[given4-blue]", "PASSED"),
                              ("test_it.py::test_it[given5-blue]", "PASSED")], done.stdout
    assert count_on_mesh(done) == 3
