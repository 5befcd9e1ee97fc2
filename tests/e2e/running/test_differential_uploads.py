"""Generated suites go through `testmesh run`. A short suite must get the results of pytest, and a divided one those of
pytest-xdist. A seed chooses the suite, the mode, the node and the paths.

CI runs the seeds in tests/lib/mutants.py. TESTMESH_SUITES=FIRST:END chooses other seeds.
"""

from __future__ import annotations

import functools
import itertools
import json
import os
import pathlib
import random
import re
import shlex
from typing import Callable, Iterator

import pytest
from callers import Caller
from generated_suites import (FOLDERS, TO_THE_END, XDIST, Done, IndependentSuite, Suite, has_reached_the_end, observe,
                              with_import_effects)
from mutants import UPLOADS, seeds_of
from node import FULL, Node
from plugin_runs import run, write
from red_runs import apart, in_a_pipe

pytestmark = pytest.mark.ci

CHOSEN = os.environ.get("TESTMESH_SUITES")
SEEDS = range(*map(int, CHOSEN.split(":"))) if CHOSEN else sorted({*seeds_of(UPLOADS), *range(200 if FULL else 0)})
SLEEPS = "def test_sleeps():\n    import time\n    time.sleep(0.2)\n"
IS_LONG = "def test_is_long():\n    import time\n    time.sleep(3.5)\n    os.environ['WAS_LONG'] = '1'\n"
IS_EARLY = "def test_is_early():\n    assert 'WAS_LONG' not in os.environ\n"  # shows a division after IS_LONG
TEARDOWN_SKIPS = r"(    yield\n).*pytest\.(skip|xfail).*\n"  # pytest then counts one test twice
WORKER = """import os, pytest, state
@pytest.hookimpl(trylast=True)
def pytest_collection_finish(session):
    state.seen += os.environ["IS_SPOILED"]
    session.items[:] = [item for item in session.items
                        if os.environ["SHARE"] in (item.nodeid, item.nodeid.partition("::")[0])]
    if os.environ["HAS_TAIL"]:
        session.items += pytest.Module.from_parent(session, path=session.path / "tail.py").collect()
"""
GOOD = {"passed": "passed", "xpassed": "passed", "skipped": "skipped", "xfailed": "skipped"}

Outcomes = dict[str, str]  # by test id: passed, skipped or failed


class Upload:
    """A suite whose options are in its pytest.ini, and the way in which it is sent."""

    def __init__(self, seed: int) -> None:
        self.dice = dice = random.Random(f"upload {seed}")
        self.is_strict, self.slots = dice.random() < 0.6, dice.choice((1, 3, 3))
        self.is_independent = dice.random() < 0.6
        self.dist = dice.choice(("auto", "auto", "no", "load" if self.is_independent else "loadfile"))
        suite = (IndependentSuite if self.is_independent else Suite)(seed)
        has_packages = dice.random() < 0.4
        self.files = {path: re.sub(TEARDOWN_SKIPS, r"\1", text) for path, text in suite.files.items()
                      if has_packages or "__init__" not in path}
        self.modules = self._vary_modules()
        self.paths = self._choose_paths(suite.words) if dice.random() < 0.5 else []
        words = [word for word in suite.words if word != "." or not self.paths]
        self.options = [word for word in words if word != "."]
        self.files["pytest.ini"] += f"addopts = {shlex.join(words)}\n"
        if not words and dice.random() < 0.7:  # the node may then list the modules without pytest
            del self.files["pytest.ini"]
        if self.paths and dice.random() < 0.5:
            self.files["test_outside_the_paths.py"] = "raise OSError\n"
        self.says_independent = self.is_independent and dice.random() < 0.25
        if not self.says_independent:
            self.files = with_import_effects(self.files, seed)
        is_long = self.dist in ("auto", "no") and dice.random() < 0.15
        self.files[min(self.modules)] += IS_LONG * is_long
        for path in self.modules if is_long and self.dist == "no" else ():
            self.files[path] += IS_EARLY
        self.is_one_process = self.dist == "no" or (self.dist == "auto" and not is_long and not self.says_independent)

    def _vary_modules(self) -> list[str]:
        """Gives some modules the file name of the first, and makes some slow or large. Returns their paths."""
        dice, modules = self.dice, []
        for path in [path for path in self.files if "test_m" in path]:
            text, renamed = self.files.pop(path), re.sub(r"m\d", "m0", path)
            modules.append(renamed if renamed not in modules and dice.random() < 0.3 else path)
            self.files[modules[-1]] = dice.choice((text, text + SLEEPS, apart(text), apart(text + SLEEPS)))
        return modules

    def _choose_paths(self, words: list[str]) -> list[str]:
        """Returns paths in pytest's order, none inside another. Unlike --path, an argument of pytest overrides the
        settings that ignore a file, so such files are not among them."""
        folders = [folder[:-1] for folder in FOLDERS[1:] if any(path.startswith(folder) for path in self.modules)]
        has_glob = "collect_ignore_glob" in "".join(self.files.values())
        paths = [path for path in self.modules + folders if not (has_glob and path.endswith("_1.py")) and
                 not ("--ignore=api" in words and path.startswith("api"))]
        paths = self.dice.sample(paths, min(len(paths), self.dice.choice((1, 1, 2, 3))))
        return sorted(path for path in paths if not any(path.startswith(other + "/") for other in paths))

    def selects(self, module: str) -> bool:
        return not self.paths or any((module + "/").startswith(path + "/") for path in self.paths)

    def words(self) -> list[str]:
        return ["--dist", self.dist, *["--strict"] * self.is_strict, *["--independent"] * self.says_independent,
                *(f"--path={path}" for path in self.paths)]


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[int, Node]]:
    """By their number of slots."""
    with Node(tmp_path_factory.mktemp("one"), "--slots", "1", is_warm=True) as one, \
            Node(tmp_path_factory.mktemp("three"), "--slots", "3", is_warm=True) as three:
        yield {1: one, 3: three}


@pytest.fixture(scope="module")
def xdist(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("xdist"), "pytest", "pytest-xdist")


def run_pytest(folder: pathlib.Path, *words: str, run: Callable[..., Done] = run) -> tuple[Done, Outcomes]:
    """A test without a teardown has ended the process, and so has failed."""
    done, reports = observe(folder, "--rootdir=.", *words,
                            run=functools.partial(run, PYTEST_DISABLE_PLUGIN_AUTOLOAD="1"))
    outcomes = {}
    for test in {report[0] for report in reports if ".py" in report[0]}:
        phases = {when: outcome for name, when, outcome, _ in reports if name == test}
        has_failed = "failed" in phases.values() or not {"collect", "teardown"} & set(phases)
        outcomes[test] = "failed" if has_failed else "passed" if phases.get("call") == "passed" else "skipped"
    return done, outcomes


def find_unfounded(folder: pathlib.Path, upload: Upload, claims: set[tuple[str, str]],
                   can_start: bool) -> set[tuple[str, str]]:
    """Returns the outcomes that no worker of xdist could have. It imports all modules, and then runs a test's module,
    or only the test after a crash. Other modules' tests may run before and after it. If a conftest.py keeps pytest from
    starting, a worker is given only its own module."""
    write(folder, {"worker.py": WORKER})
    for is_alone, is_spoiled, has_tail in itertools.product((False, True), repeat=3):
        for name in sorted({test if is_alone else test.partition("::")[0] for test, _ in claims}):
            paths = upload.paths if can_start else [name.partition("::")[0]]
            words = "-o", "addopts=", *upload.options, *TO_THE_END, "-p", "worker", *paths
            as_worker = functools.partial(run, SHARE=name, IS_SPOILED="1" * is_spoiled, HAS_TAIL="1" * has_tail)
            claims = claims - set(run_pytest(folder, *words, run=as_worker)[1].items())
    return claims


def test_one_path_in_strict_mode(nodes: dict[int, Node], tmp_path: pathlib.Path) -> None:
    folder = write(tmp_path / "path", {"test_cart.py": SLEEPS, "test_stock.py": "raise OSError\n"})
    assert in_a_pipe(nodes[1], "run", str(folder), "--strict", "--path", "test_cart.py").returncode == 0


@pytest.mark.parametrize("seed", SEEDS)
def test_an_upload_is_judged_as_promised(nodes: dict[int, Node], xdist: Caller, tmp_path: pathlib.Path,
                                         seed: int) -> None:
    upload = Upload(seed)
    node, folder = nodes[upload.slots], write(tmp_path / f"suite{seed}", upload.files)
    sent = in_a_pipe(node, "run", str(folder), "--json", *upload.words())
    assert sent.returncode in (0, 1, 5), sent.stderr
    document = json.loads(sent.stdout)
    tests = [test for test in node.tests(document["id"]) if test.get("phase") != "session"]
    found = {test["test"]: GOOD.get(test["outcome"], "failed") for test in tests if ".py" in test["test"]}
    is_as_pytest = upload.is_strict and upload.dist == "no"
    plain, expected = run_pytest(folder, *(() if is_as_pytest else TO_THE_END), *upload.paths)
    print(folder, upload.slots, upload.words(), sent.stdout, plain.stdout, plain.stderr, sep="\n")

    for test in tests:
        assert upload.selects(test["module"])
        assert ".py" not in test["test"] or test["test"].partition("::")[0] == test["module"]
    assert sent.returncode != 0 or "import file mismatch" not in plain.stdout
    assert sent.returncode != 5 or set(found.values()) <= {"skipped"} and "passed" not in expected.values()

    is_complete = has_reached_the_end(plain)
    is_green = is_complete and plain.returncode == 0
    is_predictable = upload.is_one_process or upload.is_independent
    if upload.is_strict and (is_as_pytest or upload.is_independent) or is_predictable and is_complete:
        assert (sent.returncode == 0) == is_green
    if sent.returncode == 0:
        assert "failed" not in found.values() and {test for test in expected if "::" in test} <= set(found)
        assert is_green or "failed" in expected.values() or not upload.is_strict
    if is_predictable and is_complete:
        # pytest names the folder of a broken conftest.py. A module that runs alone has that error itself.
        broken = tuple(folder + "/" for folder in re.findall(r"(?m)^ERROR ([\w/]+) - ", plain.stdout))
        found = {test: outcome for test, outcome in found.items()
                 if not (test.startswith(broken) and test.endswith(".py") and outcome == "failed")}
        assert found == expected
        assert (sent.returncode == 5) == (plain.returncode == 5)
        if not upload.is_one_process:
            divided, by_workers = run_pytest(folder, *XDIST, *TO_THE_END, *upload.paths, run=xdist.run)
            assert found == by_workers or not has_reached_the_end(divided), divided.stdout
    elif not is_as_pytest:  # A process has ended early, or the outcomes depend on the division, as with xdist.
        claims = {item for item in found.items() if item[1] != "failed"} - set(expected.items())
        assert not find_unfounded(folder, upload, claims, plain.returncode != pytest.ExitCode.USAGE_ERROR)
