"""The repeats of a project's own tests, on two nodes behind nginx. The modules sleep, and need little CPU time."""
from __future__ import annotations

import pathlib
import subprocess
from typing import Any, Iterator

import pytest
from callers import Caller
from front import Front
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
ADVICE = "the suite was divided among processes; if a test needs the tests before it, use "
# test_a.py breaks test_default(), and test_rate() needs it.
SHOP = {"shop.py": "RATES = {}\nCURRENCY = ['EUR']\n",
        "test_a.py": "import shop, time\ndef test_dollar():\n    time.sleep(4)\n"
                     "    shop.RATES['USD'] = 1.1\n    shop.CURRENCY[0] = 'USD'\n"}
DEFAULT = "import shop, time\ndef test_default():\n    time.sleep(1)\n    assert shop.CURRENCY[0] == 'EUR'\n"
RATE = "import shop, time\ndef test_rate():\n    time.sleep(1)\n    assert shop.RATES['USD'] == 1.1\n"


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


@pytest.mark.parametrize("files, options", [({}, {}), ({}, {"strict": True}), (SETTING, {})])
def test_a_module_has_one_run(narrow: Node, files: dict[str, str], options: dict[str, bool]) -> None:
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


@pytest.mark.parametrize("options, processes", [({"strict": True}, 1), ({}, 1),
                                                ({"strict": True, "pytest_args": ["--maxfail=0"]}, 2)])
def test_only_maxfail_lets_a_final_failure_end_its_process(narrow: Node, options: dict[str, Any],
                                                           processes: int) -> None:
    files = {"conftest.py": CONFTEST, "test_a.py": module(0, False), "test_b.py": module(13), "test_c.py": module(0)}
    id = submit(narrow, "lasting-" + "-".join(options), files, **options)
    assert summarise(finish(narrow, id)["test_a.py"]) == ("failed", [])
    assert len({test["stdout"] for test in narrow.tests(id, detail=1)}) == processes


def test_a_slow_module_is_not_begun_again(narrow: Node) -> None:
    id = submit(narrow, "slow", {"conftest.py": CONFTEST, "test_a.py": module(0), "test_b.py": module(12)})
    assert summarise(finish(narrow, id)["test_b.py"]) == ("passed", [])
    assert len({test["stdout"] for test in narrow.tests(id, detail=1)}) == 1


def test_two_red_runs_make_no_green(proxy: Node, tmp_path: pathlib.Path) -> None:
    folder = write(tmp_path / "two-red-runs", {**SHOP, "test_b.py": DEFAULT + RATE})
    for words in (), ("--dist", "no"):
        said = client(proxy, folder, *words)
        assert "test_b.py  1 passed, 1 failed" in said and " again" not in said, said


def test_a_printed_failure_counts(proxy: Node, tmp_path: pathlib.Path) -> None:
    """Both later modules run in the process of test_a.py, or test_c.py does not."""
    folder = write(tmp_path / "drops", {**SHOP, "test_b.py": DEFAULT, "test_c.py": RATE})
    for words, failed in ((), "test_c.py::test_rate"), (("--mesh-dist=no",), "test_b.py::test_default"):
        done = run(folder, f"--mesh={proxy.address}", *words)
        assert done.returncode == 1 and f"\nFAILED {failed}" in done.stdout and " 1 failed, 2 passed" in done.stdout
        assert "does not count" not in done.stdout and " again" not in done.stdout


def test_a_session_fixture_does_not_divide_a_suite(proxy: Node) -> None:
    files = {"conftest.py": "import time, pytest\n@pytest.fixture(scope='session')\n"
                            "def books():\n    time.sleep(9)\n    return []\n",
             **{f"test_{n}.py": apart(f"def test_it(books): books.append({n})\n") for n in range(7)},
             "test_7.py": apart("def test_it(books): assert len(books) == 7\n")}
    assert summarise(finish(proxy, submit(proxy, "ledger", files))["test_7.py"]) == ("passed", [])


def test_a_project_can_ask_for_one_process(proxy: Node, tmp_path: pathlib.Path) -> None:
    files = {"testmesh.ini": "Dist = No  # the order matters\n", "test_a.py": apart(LEAK["test_a.py"] + module(2)),
             "test_b.py": apart(LEAK["test_b.py"].replace("not ", ""))}
    assert summarise(finish(proxy, submit(proxy, "whole", files))["test_b.py"]) == ("passed", [])
    assert summarise(finish(proxy, submit(proxy, "split", files, dist="loadfile"))["test_b.py"]) == ("failed", [])
    files |= {"test_c.py": apart(module(0, False)), "test_d.py": apart(module(0))}
    said = run(write(tmp_path / "stops", files), f"--mesh={proxy.address}", "-x").stdout
    assert "1 failed, 4 passed" in said and " again" not in said
    ids = [submit(proxy, "stops", files, strict=True, pytest_args=["-x"], **asked) for asked in ({}, {"dist": "no"})]
    by_file, by_request = ([proxy.wait_done(id)["projects"]["stops"][key] for key in ("passed", "failed", "nota")]
                           for id in ids)
    assert by_file == by_request and by_file[:2] == [4, 1]


@pytest.mark.soak
def test_only_a_red_divided_run_names_one_process(proxy: Node, tmp_path: pathlib.Path) -> None:
    def make(name: str, passes: bool = False) -> pathlib.Path:
        """Each run has a new name, because modules that are known to be quick may share a process."""
        return write(tmp_path / name, {"test_a.py": apart(module(0.5)), "test_b.py": apart(module(0.5, passes))})

    mesh = f"--mesh={proxy.address}"
    assert ADVICE not in client(proxy, make("short")) + run(make("short-too"), mesh).stdout
    assert ADVICE not in client(proxy, make("green", True), "--dist", "loadfile")
    said = client(proxy, make("red"), "--dist", "loadfile")
    assert said.count(ADVICE) == 1 and ADVICE + "--dist no\n" in said and " again" not in said, said
    for word in "-v", "-x":
        said = run(make("red" + word), mesh, "--mesh-dist=loadfile", word).stdout
        assert said.count(ADVICE) == 1 and ADVICE + "--mesh-dist=no\n" in said, said


@pytest.mark.soak
@pytest.mark.parametrize("mode", ["mirror", "detect"])
def test_workers_divide_a_short_suite(proxy: Node, tmp_path: pathlib.Path, mode: str) -> None:
    """The divided run comes first, because modules that are known to be quick may share a process."""
    folder = write(tmp_path / f"workers-{mode}", {"pytest.ini": "", "test_a.py": apart(LEAK["test_a.py"] + module(1)),
                                                  "test_b.py": apart(LEAK["test_b.py"].replace("not ", ""))})
    caller = Caller(tmp_path / "caller", "pytest", "pytest-xdist")
    for words, code in (("-n2", "--dist=loadfile"), 1), ((), 0):
        done = caller.run(folder, f"--mesh={proxy.address}", f"--mesh-mode={mode}", *words)
        assert done.returncode == code, done.stdout + done.stderr


def test_a_known_long_suite_is_prepared_on_both_nodes_at_once(mesh: Mesh) -> None:
    files = {f"test_{number}.py": apart(module(5)) for number in range(8)}
    mesh.wait_same(submit(mesh[0], "wide", files))
    id = submit(mesh[1], "wide", {**files, "testmesh.ini": "setup = sleep 8; cat /proc/sys/kernel/random/uuid\n"})

    def count_preparing() -> int:
        return sum(node.get_json("/load")["preparing"] for node in mesh.nodes)

    mesh.wait(lambda: count_preparing() == 2, "both nodes prepare", 60)
    assert not mesh[1].evaluation(id)["module_results"].get("wide")
    assert [each["attempts"] for each in finish(mesh[1], id).values()] == [1] * 8
