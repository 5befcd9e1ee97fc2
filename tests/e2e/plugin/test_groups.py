"""With `--dist loadgroup`, the tests of a group run in one process, on the mesh or here; the others are divided."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path
from typing import Any, Iterator

import pytest
import zips
from callers import Caller
from gate import Gate
from mesh import Mesh
from node import PROGRAM, Node
from plugin_runs import write

pytestmark = pytest.mark.ci


def module(name: str, before: str, *groups: str) -> str:
    """A test that passes if exactly the modules `before` have run in its process."""
    marks = "".join(f"@pytest.mark.xdist_group({group!r})\n" for group in groups)
    return (f"import pytest, state\n{marks}def test_it():\n    state.ran += {name!r}\n"
            f"    assert state.ran == {before + name!r}\n")


def options_field(options: object) -> tuple[str, None, None, bytes]:
    return "options", None, None, json.dumps(options).encode()


COMMON = {"pytest.ini": "[pytest]\naddopts = --dist loadgroup\n", "state.py": "ran = ''\n",
          "requirements.txt": "pytest-xdist\n"}
# a and c share one group, and c and e another. b is between them in pytest's order.
SUITE = {**COMMON, "test_a.py": module("a", "", "books"),
         "test_b.py": "import state\ndef test_it(): state.ran += 'b'\n",
         "test_c.py": module("c", "a", "books", "loans"), "test_e.py": module("e", "ac", "loans")}


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), "--slots", "4", is_warm=True) as started:
        yield started


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"), "pytest", "pytest-xdist")


@pytest.mark.soak
@pytest.mark.parametrize("mode", ["mirror", "detect"])
def test_linked_modules_have_a_process_of_their_own(node: Node, caller: Caller, tmp_path: Path, mode: str) -> None:
    done = caller.run(write(tmp_path, SUITE), f"--mesh={node.address}", f"--mesh-mode={mode}", "-n4")
    assert "= 4 passed in" in done.stdout and "the suite ran in one process" not in done.stdout, done.stdout
    assert ("does not know their tests: books, loans" in done.stdout) == (mode == "detect"), done.stdout


@pytest.mark.soak
def test_a_groups_process_does_not_judge_the_coverage(node: Node, tmp_path: Path) -> None:
    caller = Caller(tmp_path / "venv", "pytest", "pytest-xdist", "pytest-cov")
    done = caller.run(write(tmp_path / "shop", SUITE), f"--mesh={node.address}", "--cov=.", "--cov-fail-under=100")
    assert done.returncode == 0 and "= 4 passed in" in done.stdout, done.stdout


# b needs a, which has no group.
NEEDS_ORDER = {**COMMON, "test_a.py": module("a", ""), "test_b.py": module("b", "a", "books"),
               "test_c.py": module("c", "ab", "books"), "test_e.py": module("e", "abc")}


def test_a_group_has_the_imports_of_all_modules(node: Node, caller: Caller, tmp_path: Path) -> None:
    marked = "import pytest, state\npytestmark = pytest.mark.xdist_group('books')\n"
    write(tmp_path, {**COMMON, "test_a.py": "import state\nstate.a = 1\ndef test_it(): pass\n",
                     "test_b.py": marked + "def test_it(): assert state.a and state.c\n",
                     "test_c.py": marked + "state.c = 1\ndef test_it(): pass\n", "test_e.py": "def test_it(): pass\n"})
    done = caller.run(tmp_path, f"--mesh={node.address}", "--mesh-mode=detect")
    assert done.returncode == 0 and "= 4 passed in" in done.stdout, done.stdout


@pytest.mark.parametrize("mode", ["mirror", "detect"])
def test_a_failure_in_a_group_stands(node: Node, caller: Caller, tmp_path: Path, mode: str) -> None:
    done = caller.run(write(tmp_path, NEEDS_ORDER), f"--mesh={node.address}", f"--mesh-mode={mode}")
    assert "= 3 failed, 1 passed in" in done.stdout, done.stdout


BASE = "import pytest\n@pytest.mark.xdist_group('books')\nclass Base: pass\n"
HEIR = "import state\nclass TestIt(Base):\n    def test_it(self): assert state.ran == 'a'\n"
FIRST = "import state\nclass TestIt(Base):\n    def test_it(self): state.ran += 'a'\n"
HIDDEN_GROUPS = {
    "helper": ("base.py", {"base.py": BASE, "test_a.py": "from base import Base\n" + FIRST,
                           "test_c.py": "from base import Base\n" + HEIR}),
    "heir": ("test_a.py", {"test_a.py": BASE + FIRST, "test_c.py": "from test_a import Base\n" + HEIR}),
    "constant": ("test_c.py", {"test_a.py": BASE + FIRST,
                               "test_c.py": "NAME = 'books'\n" + BASE.replace("'books'", "NAME") + HEIR}),
}


@pytest.mark.soak
@pytest.mark.parametrize("case", HIDDEN_GROUPS)
def test_a_hidden_group_needs_one_process_in_detect_mode(node: Node, caller: Caller, tmp_path: Path, case: str) -> None:
    named, files = HIDDEN_GROUPS[case]
    done = caller.run(write(tmp_path, COMMON | files), f"--mesh={node.address}", "--mesh-mode=detect")
    assert "= 2 passed in" in done.stdout and f"the xdist_group of {named}" in done.stdout, done.stdout


def test_a_constant_in_the_only_module_with_groups_is_no_obstacle(node: Node, caller: Caller, tmp_path: Path) -> None:
    write(tmp_path, {**COMMON, "test_a.py": "import pytest\n@pytest.mark.xdist_group(__name__)\ndef test_it(): pass\n"})
    done = caller.run(tmp_path, f"--mesh={node.address}", "--mesh-mode=detect")
    assert "= 1 passed in" in done.stdout and "one process" not in done.stdout, done.stdout


def test_a_group_lets_other_modules_move_here(node: Node, caller: Caller, tmp_path: Path) -> None:
    write(tmp_path, {**SUITE, "test_f.py": "import os\ndef test_it(): os.environ['COUNTRY']\n"})
    done = caller.run(tmp_path, f"--mesh={node.address}", "--mesh-mode=mirror", COUNTRY="CH")
    assert done.returncode == 0 and ", 1 here" in done.stdout, done.stdout


def count_parts(node: Node, output: str) -> dict[str, int]:
    found = re.search(r"mesh: evaluation (\S+)", output)
    assert found, output
    return {path: each.get("parts", 1) for path, each in node.evaluation(found[1])["module_results"]["project"].items()}


def backends(before: int) -> str:
    """A class with a test for each backend, which passes after `before` tests of that backend and none of the other."""
    return f"""import pytest, state
class TestIt:
    @pytest.mark.parametrize("name", [pytest.param(name, marks=pytest.mark.xdist_group(name)) for name in "xy"])
    def test_it(self, name):
        state.ran += name
        assert state.ran == name * {before + 1}
"""


FREE = "import pytest\n@pytest.mark.parametrize('n', range(8))\ndef test_free(n): pass\n"


@pytest.mark.soak
@pytest.mark.parametrize("words", ["-n2", "--mesh-dist=load"])
def test_groups_that_share_modules_have_a_process_each(caller: Caller, tmp_path: Path, words: str) -> None:
    """A new node has measured no module, so it cuts all tests that it may."""
    folder = write(tmp_path / "shop", {**COMMON, "test_a.py": backends(0), "test_b.py": FREE,
                                       "test_c.py": FREE + backends(1)})
    with Node(tmp_path / "node", "--slots", "2", is_warm=True) as node:
        done = caller.run(folder, f"--mesh={node.address}", "--mesh-mode=mirror", words)
        assert done.returncode == 0 and "= 20 passed in" in done.stdout, done.stdout
        assert count_parts(node, done.stdout) == {"test_a.py": 2, "test_b.py": 2, "test_c.py": 4}


def many_groups(count: int) -> dict[str, str]:
    text = ("import pytest, state\n@pytest.mark.parametrize('n', "
            f"[pytest.param(n, marks=pytest.mark.xdist_group(str(n))) for n in range({count})])\ndef test_it(n): ")
    return {"test_a.py": text + "state.ran += f'<{n}>'\n", "test_c.py": text + "assert f'<{n}>' in state.ran\n"}


@pytest.mark.soak
def test_many_groups_of_a_module_share_few_processes(node: Node, caller: Caller, tmp_path: Path) -> None:
    done = caller.run(write(tmp_path, COMMON | many_groups(20)), f"--mesh={node.address}", "--mesh-mode=mirror", "-n2")
    assert "= 40 passed in" in done.stdout, done.stdout
    assert count_parts(node, done.stdout) == {"test_a.py": 8, "test_c.py": 8}


@pytest.mark.soak
def test_too_many_parts_leave_the_modules_whole(node: Node, caller: Caller, tmp_path: Path) -> None:
    files = many_groups(8)
    write(tmp_path, COMMON | files | {f"test_d{number}.py": files["test_c.py"] for number in range(124)})
    done = caller.run(tmp_path, f"--mesh={node.address}", "--mesh-mode=mirror", "-n2")
    assert "= 1008 passed in" in done.stdout and done.stdout.count("too many parts") == 1, done.stdout


FILL = "import os, pytest, state\npytestmark = pytest.mark.xdist_group('db')\n{}def test_fill(): {}; state.ran += 'a'\n"
READ = ("import pytest, state\ndef test_free(): state.free = 1\nclass TestIt:\n"
        "    pytestmark = pytest.mark.xdist_group('db')\n    def test_read(self): assert state.ran == 'a'\n")
# The code before test_fill, and the first statement of that test.
MOVES = {"file": ("", "open('seed.txt').close()"), "import": ("open('seed.txt').close()\n", "pass"),
         "marker": ("@pytest.mark.mesh_local\n", "pass"),
         "home": ("", "open(os.path.expanduser('~/seed.txt')).close()"),
         "skipif": ("@pytest.mark.skipif(not os.path.exists(os.path.expanduser('~/seed.txt')), reason='')\n", "pass")}


def run_moving(node: Node, caller: Caller, folder: Path, files: dict[str, str], *words: str) -> str:
    write(folder, {**COMMON, ".gitignore": "seed.txt\n", "seed.txt": "", **files})
    subprocess.run(["git", "init", "-q"], cwd=folder, check=True)
    home = write(folder.parent / "home", {"seed.txt": ""})
    done = caller.run(folder, f"--mesh={node.address}", "--mesh-mode=mirror", *words, HOME=str(home))
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.parametrize("case", ["file", "marker", "home",
                                  *(pytest.param(case, marks=pytest.mark.soak) for case in ("import", "skipif"))])
def test_a_group_moves_here_whole(node: Node, caller: Caller, tmp_path: Path, case: str) -> None:
    """The loss of test_fill must not cause a failure on the mesh that stops the run."""
    files = {"test_a.py": FILL.format(*MOVES[case]), "test_z.py": READ}
    output = run_moving(node, caller, tmp_path / "shop", files, "-n2", "-x")
    assert "= 3 passed in" in output and "1 ran on 1 node, 2 here" in output, output
    assert "tied by an xdist_group to a test that runs here: test_z.py::TestIt::test_read" in output, output


@pytest.mark.parametrize("case", ["file", "marker"])
def test_a_module_that_may_not_be_cut_moves_with_its_group(node: Node, caller: Caller, tmp_path: Path,
                                                           case: str) -> None:
    files = {"test_a.py": FILL.format(*MOVES[case]), "test_z.py": READ.replace("assert", "assert state.free and")}
    assert ", 3 here" in run_moving(node, caller, tmp_path / "shop", files)


def test_a_group_moves_no_test_that_must_not_run_here(node: Node, caller: Caller, tmp_path: Path) -> None:
    files = {"test_a.py": FILL.format(*MOVES["marker"]), "test_z.py": FILL.format("", "pass")}
    output = run_moving(node, caller, tmp_path / "shop", files, "-n2", "--mesh-no-local")
    assert ", 1 here" in output and "without the local tests of their xdist_group" in output, output


def test_dist_splits_no_local_group(node: Node, caller: Caller, tmp_path: Path) -> None:
    files = {name: module(name[5], before, "db").replace("def ", "@pytest.mark.mesh_local\ndef ")
             for name, before in (("test_a.py", ""), ("test_c.py", "a"))}
    files |= {"testmesh.ini": "[testmesh]\ndist = load\n", "test_b.py": FREE}
    assert "= 10 passed in" in run_moving(node, caller, tmp_path / "shop", files, "-n2", "--mesh-local-parallel")


@pytest.mark.parametrize("entry", ["test_a.py", "1:../test_a.py", "1000:test_a.py"])
def test_a_wrong_entry_is_refused(node: Node, entry: str) -> None:
    response = node.post_zip(zips.of_files({"p/test_a.py": ""}), fields=[options_field({"together": [entry]})])
    assert response.status == 422 and "together" in response.json()["detail"]


def submit_group(node: Node, files: dict[str, str], **options: object) -> int:
    """Puts a, c and e into one group."""
    options = {"strict": True, "together": [f"1:test_{name}.py" for name in "ace"], **options}
    files = {"state.py": COMMON["state.py"], "test_a.py": module("a", ""), "test_b.py": "def test_it(): pass\n",
             **files}
    return node.submit(zips.of_files({"shop/" + path: text for path, text in files.items()}),
                       fields=[options_field(options)])


def list_outcomes(document: dict[str, Any]) -> list[str]:
    return [result["outcome"] for _, result in sorted(document["module_results"]["shop"].items())]


def run_client(node: Node, *words: str) -> str:
    return subprocess.run([PROGRAM, *words, "--node", str(node.address)], capture_output=True, text=True, timeout=120,
                          check=False).stdout


@pytest.mark.parametrize("limit", ["timeout_s", "test_timeout_s"])
def test_a_timeout_fails_only_its_module_of_a_group(node: Node, limit: str) -> None:
    files = {"test_c.py": "import time\ndef test_it(): time.sleep(600)\n",
             "test_e.py": "def test_it(): pass\n"}
    document = node.wait_done(submit_group(node, files, **{limit: 2}))
    assert [outcome == "passed" for outcome in list_outcomes(document)] == [True, True, False, True], document


def test_a_rerun_and_the_recipe_keep_the_group(node: Node) -> None:
    files = {"test_c.py": module("c", "a") + "def test_wrong(): assert False\n", "test_e.py": module("e", "ac")}
    id = submit_group(node, files, independent=True)
    node.wait_done(id)
    for words in ([], ["--failed"]):
        project = json.loads(run_client(node, "rerun", str(id), "--json", *words))["projects"]["shop"]
        assert (project["passed"], project["failed"]) == (4, 1), words
    assert '"together":["1:test_a.py","1:test_c.py","1:test_e.py"]' in run_client(node, "show", str(id), "--recipe")


def test_a_group_survives_the_kill_of_its_node(tmp_path: Path) -> None:
    gate = Gate()
    files = {"state.py": "ran = ''\n", "test_a.py": module("a", ""), "test_c.py": gate.module + module("c", "a"),
             "test_e.py": module("e", "ac")}
    options = {"strict": True, "dist": "load", "together": [f"1:test_{name}.py" for name in "ace"]}
    with Mesh(tmp_path, 3, ["--slots", "2"]) as mesh:
        id = mesh[0].submit(zips.of_files({"shop/" + path: text for path, text in files.items()}),
                            fields=[options_field(options)])

        def find_runner() -> Node | None:
            held = mesh[0].evaluation(id).get("module_results", {}).get("shop", {}).get("test_c.py", {})
            return next((each for each in mesh.nodes if held.get("node") == each.address), None)

        mesh[0].wait_until(find_runner, "the second module to begin")
        runner = find_runner()
        assert runner
        runner.kill()
        gate.open(*mesh.alive())
        document = mesh.alive()[0].wait_done(id)
    results = document["module_results"]["shop"].values()
    assert (document["projects"]["shop"]["passed"], document["projects"]["shop"]["failed"]) == (4, 0), document
    assert len({each["node"] for each in results} - {runner.address}) == 1
