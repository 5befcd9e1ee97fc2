"""Generated suites have the same outcomes and exit code under pytest and under `pytest --mesh --mesh-dist=no`.
A short suite has them without that option, and a divided one has those of pytest-xdist. In mirror mode they may also
depend on the installed versions, on files that git ignores, and on hooks that select among all tests.

TESTMESH_SUITES=FIRST:END chooses other seeds.
"""

from __future__ import annotations

import functools
import os
import pathlib
import random
import re
import socket
import subprocess

import preloading
import pytest
from callers import Caller
from generated_suites import (TO_THE_END, WITNESS, IndependentSuite, PersonalSuite, Report, Suite, has_reached_the_end,
                              observe, outcomes, with_import_effects)
from node import FULL, Node
from plugin_runs import run, write
from red_runs import apart

pytestmark = pytest.mark.ci

RARE = (54, 55, 137, 154, 471)  # --maxfail, ends in a teardown, a broken folder without tests
CHOSEN = os.environ.get("TESTMESH_SUITES")
SEEDS = range(*map(int, CHOSEN.split(":"))) if CHOSEN else (*range(30), *RARE)
# -x before a folder without tests; the teardown after a skip that is tried here; a hook that sees pytest.exit()'s code
ONCE_WRONG = (("detect", 1059), ("mirror", 1058), ("mirror", 1071))
DIVIDED_SEEDS = SEEDS if CHOSEN else (*range(60), 1071) if FULL else range(2)  # 1071: a fault beside a broken module
MIRRORED_SEEDS = SEEDS if CHOSEN else range(60 if FULL else 1)
VERSIONS = ("8.14.0", "10.1.0", None)  # of more-itertools; the first has no batched()
MACHINE = ("pass", "pass", "pass", "pytest.skip('everywhere')", "assert not glob.glob('../contracts/*')",
           "open('../contracts/order.json').close()", "assert os.environ.get('COUNTRY') != 'CH'",
           "os.environ['COUNTRY']",
           "socket.create_connection(('127.0.0.1', PORT)).close()",
           "os.path.exists(os.path.expanduser('~/shop.db')) or pytest.skip('no database')")
ORDERED = ("pass", "SEEN.append(1)", "SEEN.append(1)", "assert SEEN", "assert not SEEN")


@pytest.fixture(scope="module", params=["ordinary", pytest.param("preloaded", marks=pytest.mark.soak)])
def is_preloaded(request: pytest.FixtureRequest) -> bool:
    return bool(request.param == "preloaded")


@pytest.fixture(scope="module")
def caller(is_preloaded: bool, tmp_path_factory: pytest.TempPathFactory) -> Caller:
    made = Caller(tmp_path_factory.mktemp("caller"))
    if is_preloaded:
        made.install("--compile", "numpy")
    return made


@pytest.fixture(scope="module")
def xdist_caller(is_preloaded: bool, tmp_path_factory: pytest.TempPathFactory) -> Caller:
    made = Caller(tmp_path_factory.mktemp("xdist"))
    made.install("--compile", "pytest-xdist", *["numpy"] * is_preloaded)
    made.run(tmp_path_factory.mktemp("empty"), "-n1")  # pytest compiles its plugins itself, and observe() saves nothing
    return made


@pytest.fixture(autouse=True)
def server(is_preloaded: bool, caller: Caller, monkeypatch: pytest.MonkeyPatch) -> None:
    """For "preloaded", every local Python has NumPy, and the first file that a suite runs begins by importing it."""
    if not is_preloaded:
        return
    lender, write_files, make_caller = caller, write, Caller

    def write_with_numpy(folder: pathlib.Path, files: dict[str, str]) -> pathlib.Path:
        starts = {**preloading.SETTINGS, "witness.py": preloading.IMPORT}
        return write_files(folder, {**files, **{path: text + files.get(path, "") for path, text in starts.items()}})

    def caller_with_numpy(folder: pathlib.Path) -> Caller:
        caller = make_caller(folder)
        caller.borrow("numpy")
        return caller

    monkeypatch.syspath_prepend(lender.site)  # for borrow()
    monkeypatch.setattr("plugin_runs.PYTHON", lender.python)
    monkeypatch.setitem(globals(), "write", write_with_numpy)
    monkeypatch.setitem(globals(), "Caller", caller_with_numpy)


def passed(reports: list[Report]) -> set[str]:
    def having(when: str) -> set[str]:
        return {report[0] for report in reports if report[1:3] == (when, "passed")}

    return having("call") & having("teardown")


@pytest.mark.parametrize("mode, seed", [*(("detect", seed) for seed in SEEDS[:5]),
                                        *(("detect", seed) for seed in SEEDS[5 if FULL or CHOSEN else 25:]),
                                        *(("mirror", seed) for seed in (SEEDS if FULL or CHOSEN else RARE[:2])),
                                        *(() if CHOSEN else ONCE_WRONG)])
def test_a_suite_is_judged_as_pytest_judges_it(node, caller, tmp_path, mode, seed):
    suite = Suite(seed)
    folder = write(tmp_path / "suite", suite.files)
    plain, expected = observe(folder, *suite.words)
    meshed, found = observe(folder, *suite.words, f"--mesh={node.address}", "--mesh-dist=no", f"--mesh-mode={mode}",
                            run=caller.run if mode == "mirror" else run)
    told = f"{suite.words}\n{plain.stdout}{plain.stderr}\n{meshed.stdout}{meshed.stderr}"
    has_totals = re.search(r" in [0-9.]+s", plain.stdout)
    if plain.returncode < 0 or (plain.returncode in (0, 3) and not has_totals):  # a crash, or a bare exit
        assert meshed.returncode != 0, told
        return
    torn_down = {report[0] for report in expected if report[1] == "teardown"}
    interrupted = {report[0] for report in expected if report[1] == "setup"} - torn_down
    assert not interrupted & passed(found), told
    expected, found = ([report for report in reports if report[0] not in interrupted] for reports in (expected, found))
    assert (meshed.returncode, outcomes(found)) == (plain.returncode, outcomes(expected)), told


@pytest.mark.parametrize("seed", DIVIDED_SEEDS)
def test_divided_files_are_judged_as_pytest_judges_them(tmp_path, seed):
    """A new node has measured no file, and with more slots than files it divides each."""
    suite = IndependentSuite(seed)
    folder = write(tmp_path / "suite", suite.files)
    plain, expected = observe(folder, *suite.words)
    with Node(tmp_path / "node", "--slots", "6", is_warm=True) as node:
        meshed, found = observe(folder, *suite.words, f"--mesh={node.address}", "--mesh-dist=load")
        id = re.search(r"mesh: evaluation (\S+)", meshed.stdout)
        files = node.evaluation(id[1])["module_results"]["project"] if id else {}
    told = f"{suite.words}\n{plain.stdout}{plain.stderr}\n{meshed.stdout}{meshed.stderr}"
    assert all(file["parts"] > 1 for file in files.values()), told
    assert meshed.returncode == plain.returncode, told
    is_aborted = plain.returncode in (2, 4) and "mesh: ERROR" in meshed.stdout  # for no file's fault
    assert is_aborted or outcomes(found) == outcomes(expected), told
    assert all(found.count(report) == 1 for report in outcomes(found)), told


@pytest.mark.parametrize("seed", MIRRORED_SEEDS)
def test_a_mirror_has_the_callers_packages_files_and_selection(node, tmp_path, seed):
    suite, caller = PersonalSuite(seed), Caller(tmp_path / "venv")
    version, own = VERSIONS[seed % len(VERSIONS)], suite.dice.choice("12")
    if version:
        caller.install("more-itertools==" + version)
    caller.add("gauge", {"gauge.py": f"VERSION = {own}\n"}, version=own)
    folder = write(tmp_path / "suite", suite.files)
    subprocess.run(["git", "init", "-q"], cwd=folder, check=True)
    words = [*suite.words, f"--mesh={node.address}", "--mesh-mode=mirror",
             "--mesh-dist=" + suite.dice.choice(("no", "loadfile", "load"))]
    plain, expected = observe(folder, *suite.words, run=caller.run)
    meshed, found = observe(folder, *words, run=caller.run)
    told = f"{words}\n{plain.stdout}{plain.stderr}\n{meshed.stdout}{meshed.stderr}"
    assert (meshed.returncode, outcomes(found)) == (plain.returncode, outcomes(expected)), told
    assert all(found.count(report) == 1 for report in outcomes(found)), told
    readers = sum(text.count("'table.csv'") for text in suite.files.values())
    has_skips = any(report[2] == "skipped" for report in found + expected)
    assert readers or has_skips or not re.search(r", [1-9]\d* here", meshed.stdout), told


@pytest.mark.parametrize("seed", MIRRORED_SEEDS)
def test_parallel_local_tests_end_as_with_pytest(node, xdist_caller, tmp_path, seed):
    """A hook marks whole modules and single tests. The ordered module is handed back, and must stay whole."""
    suite = PersonalSuite(seed)
    dice = suite.dice
    ordered = "".join(f"def test_{at}():\n    open('order.csv').close()\n    {dice.choice(ORDERED)}\n"
                      for at in range(5))
    folder = write(tmp_path / "suite", {
        **suite.files, ".gitignore": suite.files[".gitignore"] + "order.csv\n", "order.csv": "",
        "requirements.txt": "",
        "test_ordered.py": "SEEN = []\n" + ordered, "test_marked.py": "def test_marked(): pass\n",
        "marker.py": f"""import random
def pytest_itemcollected(item):
    share = random.Random("{seed}" + item.path.name).choice((0, 0.5, 1))
    if item.name == "test_marked" or (item.path.stem != "test_ordered" and
                                      random.Random("{seed}" + item.nodeid).random() < share):
        item.add_marker("mesh_local")
"""})
    subprocess.run(["git", "init", "-q"], cwd=folder, check=True)
    words = [*suite.words, "-p", "marker"]
    plain, expected = observe(folder, *words, run=xdist_caller.run)
    words += [f"--mesh={node.address}", "--mesh-mode=mirror", "--mesh-local-parallel", f"-n{dice.randint(1, 3)}",
              "--dist=" + dice.choice(("load", "loadfile", "loadscope", "loadgroup", "worksteal"))]
    meshed, found = observe(folder, *words, run=xdist_caller.run)
    told = f"{words}\n{plain.stdout}{plain.stderr}\n{meshed.stdout}{meshed.stderr}"
    assert (meshed.returncode, outcomes(found)) == (plain.returncode, outcomes(expected)), told
    assert all(found.count(report) == 1 for report in outcomes(found)) and "has no effect" not in meshed.stdout, told


@pytest.mark.parametrize("seed", MIRRORED_SEEDS)
def test_suites_that_need_the_machine_end_as_with_pytest(node, caller, tmp_path, seed):
    dice = random.Random(seed)
    with socket.create_server(("127.0.0.1", 0), backlog=128) as server:
        steps = [step.replace("PORT", str(server.getsockname()[1])) for step in MACHINE]
        files = {f"test_m{number}.py": "import glob, os, socket, pytest\nSEEN = []\n" + "".join(
            f"def test_{at}():\n    {dice.choice(steps)}\n    {dice.choice(ORDERED)}\n"
            for at in range(dice.randint(1, 4)))
                 for number in range(6)}
        added = dice.choice(("--doctest-modules", "--deselect=test_m0.py::test_0", "--runxfail"))
        write(tmp_path / "top", {"contracts/order.json": "{}"})
        folder = write(tmp_path / "top/suite", {
            **files, "pytest.ini": "[pytest]\naddopts = -p rules\n", "shop.py": "'>>> 1'\n", "witness.py": WITNESS,
            "rules.py": f"def pytest_load_initial_conftests(args): args.append({added!r})\n"})
        subprocess.run(["git", "init", "-q"], cwd=folder.parent, check=True)
        with_variable = functools.partial(caller.run, COUNTRY="CH",
                                          HOME=str(write(tmp_path / "home", {"shop.db": ""})))
        plain, expected = observe(folder, run=with_variable)
        meshed, found = observe(folder, f"--mesh={node.address}", "--mesh-mode=mirror", run=with_variable)
    assert (meshed.returncode, outcomes(found)) == (plain.returncode, outcomes(expected)), plain.stdout + meshed.stdout
    assert len(outcomes(found)) >= 5 and " here;" in meshed.stdout, meshed.stdout


@pytest.mark.parametrize("seed", MIRRORED_SEEDS)
def test_imports_and_skips_end_as_with_pytest_and_nothing_runs_twice(node, caller, tmp_path, seed):
    """A test's side effect is a line in a file that only the caller has."""
    dice, home = random.Random(seed), write(tmp_path / "home", {"runs": "", "shop.db": ""})
    steps = ("pass", "pytest.skip()", "has('shop.db') or pytest.skip()", "has('.shoprc') or pytest.skip()",
             "assert has('shop.db')", "assert has('.shoprc')", "IS_LOCAL or pytest.skip()", "assert HAS_DB",
             "IS_LOCAL or pytest.skip(); assert False", "assert SEEN == list(range(6))", "assert 3 not in SEEN")
    files = {f"test_m{number}.py": f"from state import *\nSEEN.append({number})\n" + "".join(
        f"def test_{at}():\n    note('{number}.{at}')\n    {step}\n" for at, step in enumerate(dice.sample(steps, 3)))
             for number in range(6)}
    folder = write(tmp_path / "suite", {**files, "witness.py": WITNESS, "state.py": f"""import os, pytest
def has(name): return os.path.exists(os.path.expanduser('~/' + name))
def note(name): IS_LOCAL and os.system(f'echo {{name}} >>{home}/runs')
SEEN, IS_LOCAL, HAS_DB = [], os.path.exists('{home}'), {dice.choice(("has('shop.db')", "True"))}
"""})
    at_home = functools.partial(caller.run, HOME=str(home))
    meshed, found = observe(folder, f"--mesh={node.address}", run=at_home)
    runs = (home / "runs").read_text().split()
    plain, expected = observe(folder, run=at_home)
    assert (meshed.returncode, outcomes(found)) == (plain.returncode, outcomes(expected)), plain.stdout + meshed.stdout
    assert runs == sorted(set(runs)) and f", {len(runs)} here" in meshed.stdout, meshed.stdout


def make_grouped_module(dice: random.Random, moves: tuple[str, ...]) -> str:
    """The tests of a group share a list, as do those of the groups 2 and 3, which a test may both have. Marks are on
    the module, on classes, on functions or on cases. One of `moves` may send a test to the caller."""
    def mark(group: int) -> str:
        return f"pytest.mark.xdist_group({dice.choice(('', 'name='))}'g{group}')"

    whole = dice.randrange(4) if dice.random() < 0.25 else None
    text = "import os, pytest, state\n" + (f"pytestmark = {mark(whole)}\n" if whole is not None else "")
    for at in range(dice.randint(1, 4)):
        group = dice.randrange(4) if whole is None else whole
        style = dice.choice(("none", "function", "class", "cases")) if whole is None else "module"
        move = dice.choice(moves) if dice.random() < 0.2 else ""
        marks = [move] * move.startswith("pytest") + [mark(group)] * (style == "function")
        if style in ("function", "class") and group >= 2:
            marks.append(mark(5 - group))
        if style == "cases":
            cases = (f"pytest.param({each}, marks=[{mark(each)}])" for each in dice.sample(range(4), 3))
            marks.append(f"pytest.mark.parametrize('group', [{', '.join(cases)}])")
        step = dice.choice(("pass", "assert 0") if style == "none" else (*ORDERED, "SEEN.clear()", "pytest.xfail()"))
        names = ["self"] * (style == "class") + ["group" if style == "cases" else f"group={group}"]
        lines = [*("@" + each for each in marks), f"def test_{at}({', '.join(names)}):",
                 f"    {move if move.startswith('os') else 'pass'}; SEEN = state.LISTS[min(group, 2)]; {step}"]
        if style == "class":
            lines = ["@" + mark(group), f"class Test{at}:", *("    " + line for line in lines)]
        text += "\n".join([*lines, ""])
    return text


@pytest.mark.parametrize("seed", MIRRORED_SEEDS)
def test_groups_across_modules_end_as_with_pytest(node: Node, xdist_caller: Caller, tmp_path: pathlib.Path,
                                                  seed: int) -> None:
    dice = random.Random(seed)
    moves = dice.choice((("",), ("",), ("pytest.mark.mesh_local", "os.environ['COUNTRY']")))
    files = {f"test_m{number}.py": make_grouped_module(dice, moves) for number in range(dice.randint(3, 6))}
    link = "import pytest\n@pytest.mark.xdist_group('g2')\n@pytest.mark.xdist_group('g3')\ndef test_it(): pass\n"
    folder = write(tmp_path / "suite", {**files, "test_link.py": link, "witness.py": WITNESS,
                                        "state.py": "LISTS = [[], [], []]\n"})
    with_variable = functools.partial(xdist_caller.run, COUNTRY="CH")
    words = dice.choice(("", "-n2", "-n2", "-n2 --mesh-local-parallel", "--mesh-independent", "--mesh-dist=load",
                         "-n2 --mesh-dist=loadfile --mesh-local-parallel")).split()
    plain, expected = observe(folder, run=with_variable)
    meshed, found = observe(folder, f"--mesh={node.address}", "--mesh-mode=mirror", "--dist=loadgroup", *words,
                            run=with_variable)
    told = f"{words}\n{plain.stdout}{plain.stderr}\n{meshed.stdout}{meshed.stderr}"
    assert (meshed.returncode, outcomes(found)) == (plain.returncode, outcomes(expected)), told
    assert all(found.count(report) == 1 for report in outcomes(found)), told
    assert any(moves) or ", 0 here" in meshed.stdout, told


@pytest.mark.parametrize("seed", SEEDS if FULL or CHOSEN else SEEDS[25:])
def test_a_short_suite_is_judged_as_pytest_judges_it(node: Node, xdist_caller: Caller, tmp_path: pathlib.Path,
                                                     seed: int) -> None:
    """Its tests depend on their order and on each other's imports, and no option keeps it together."""
    suite = Suite(seed)
    folder, words = write(tmp_path / "suite", with_import_effects(suite.files, seed)), [*suite.words, *TO_THE_END]
    mode = suite.dice.choice((["--mesh-mode=mirror"], ["--mesh-mode=detect"], ["--mesh-mode=detect", "--mesh-lenient"]))
    plain, expected = observe(folder, *words, run=xdist_caller.run)
    meshed, found = observe(folder, *words, f"--mesh={node.address}", *mode, run=xdist_caller.run)
    told = f"{words} {mode}\n{plain.stdout}{plain.stderr}\n{meshed.stdout}{meshed.stderr}"
    assert "the mesh failed" not in meshed.stdout + meshed.stderr, told
    if has_reached_the_end(plain):
        assert outcomes(found) == outcomes(expected), told
    if "--mesh-lenient" not in mode:
        assert meshed.returncode == plain.returncode if has_reached_the_end(plain) else meshed.returncode != 0, told


@pytest.mark.soak
@pytest.mark.parametrize("seed", DIVIDED_SEEDS)
def test_a_divided_suite_is_judged_as_xdist_judges_it(xdist_caller: Caller, tmp_path: pathlib.Path, seed: int) -> None:
    """Its tests depend on each other's imports, but not on their order."""
    suite = IndependentSuite(seed)
    files = {path: apart(text) if "test_m" in path else text
             for path, text in with_import_effects(suite.files, seed).items()}
    folder, words = write(tmp_path / "suite", files), [*suite.words, *TO_THE_END, "-n2", "--dist=loadfile"]
    plain, expected = observe(folder, *words, run=xdist_caller.run)
    with Node(tmp_path / "node", "--slots", "3", is_warm=True) as node:
        meshed, found = observe(folder, *words, f"--mesh={node.address}",
                                "--mesh-mode=" + ("detect", "mirror")[seed % 2], run=xdist_caller.run)
    told = f"{words}\n{plain.stdout}{plain.stderr}\n{meshed.stdout}{meshed.stderr}"
    assert meshed.returncode != 0 or plain.returncode == 0, told
    assert outcomes(found) == outcomes(expected) or not has_reached_the_end(plain), told
