"""Seeded test suites, and a record of their reports, for comparing `pytest --mesh` with plain pytest."""

from __future__ import annotations

import json
import pathlib
import random
import re
import subprocess
from typing import Callable

from plugin_runs import run

SCOPES = ("function", "class", "module", "package", "session")
FOLDERS = ("", "unit/", "unit/deep/", "api/")
FAILS = ("assert 1 == 2", "raise OSError('no')", "pytest.fail('no')", "raise SystemExit(0)")
LEAVES = ("pytest.skip('not now')", "pytest.xfail('known')")
DEPENDS = ("state.seen.append(1)", "assert not state.seen", "assert state.seen", "state.seen or pytest.skip('first')",
           "warnings.warn('old', DeprecationWarning)")
ENDS = ("os.abort()", "os.kill(os.getpid(), 11)", "os._exit(3)", "pytest.exit('enough', 6)", "raise KeyboardInterrupt")
MARKS = ("skip", "xfail", "xfail(strict=True)", "slow", "slow", "parametrize('value', [1, 2])")
BREAKS_TEARDOWN = "def pytest_runtest_teardown(item):\n    assert item.name != 'test_2'\n"  # and the next test's set-up
HOOKS = (
    "def pytest_collection_modifyitems(items):\n    items.reverse()\n",
    "def pytest_collection_modifyitems(items):\n    items[:] = [item for item in items if '_1' not in item.name]\n",
    "def pytest_runtest_setup(item):\n    if item.name == 'test_0':\n        pytest.skip('by a hook')\n",
    BREAKS_TEARDOWN,
    "def pytest_sessionfinish(session):\n    session.exitstatus = session.exitstatus or 1\n",
    "def pytest_collection_modifyitems():\n    raise pytest.UsageError('no')\n",
    "collect_ignore_glob = ['*_1.py']\n",
    "import not_there\n",
)
OPTIONS = (["-x"], ["--maxfail=2"], ["-k", "not _0"], ["-m", "not slow"], ["-m", ""], ["-W", "error"], ["--runxfail"],
           ["--ignore=api"], ["--deselect", "test_m0.py::test_0"], ["--continue-on-collection-errors"],
           ["-o", "xfail_strict=true"], ["--import-mode=importlib"], ["."])
NEEDS = ("pytest.importorskip('more_itertools').batched", "import more_itertools",
         "import gauge; assert gauge.VERSION == 1", "assert state.built", "assert not state.built",
         "with open('table.csv') as file: assert file.read() == '1'", "assert not os.path.exists('table.csv')")
SELECTIONS = ("items[::2]", "items[len(items) // 2:]", "items[:0:-1]",
              "random.Random(1).sample(items, len(items) // 2)", "sorted(items, key=lambda item: item.name)[:-2]")
SELECTORS = ("def pytest_collection_modifyitems(items):\n",
             "@pytest.hookimpl(hookwrapper=True, tryfirst=True)\n"
             "def pytest_collection_modifyitems(items):\n    yield\n",
             "def pytest_collection_finish(session):\n    items = session.items\n")
TOPS = ("", "pytest.importorskip('not_there')\n", "1 / 0\n", "state.seen.append(0)\n")
TO_THE_END = ("--maxfail=0", "--continue-on-collection-errors")
XDIST = ("-p", "xdist.plugin", "-n2", "--dist=loadfile")  # where plugins are not loaded automatically
IMPORTS = "import os, warnings\nimport pytest\nimport state\n\n"
# Writes down each report, here; on the mesh its file is thrown away with the sandbox.
WITNESS = """import json

def pytest_configure(config):
    if hasattr(config, "workerinput"):
        config.pluginmanager.unregister(name=__name__)

def note(report, when):
    with open("reports.jsonl", "a") as file:
        print(json.dumps([report.nodeid, when, report.outcome, hasattr(report, "wasxfail")]), file=file)

def pytest_runtest_logreport(report):
    note(report, report.when)

def pytest_collectreport(report):
    if not report.passed:
        note(report, "collect")
"""

Done = subprocess.CompletedProcess[str]
Report = tuple[str, str, str, bool]


class Suite:
    def __init__(self, seed: int) -> None:
        self.dice = dice = random.Random(seed)
        self.may_end = dice.random() < 0.25
        self.files = {"pytest.ini": "[pytest]\nmarkers = slow\npythonpath = .\n", "state.py": "seen = []\n",
                      "witness.py": WITNESS, "tail.py": "def test_tail():\n    pass\n"}
        fixtures: dict[str, list[str]] = {folder: [] for folder in FOLDERS}
        for folder in FOLDERS:
            self.files[folder + "__init__.py" if folder else "README"] = ""
            if dice.random() < 0.6:
                hook = dice.choice(HOOKS) if dice.random() < 0.3 else ""
                self.files[folder + "conftest.py"] = IMPORTS + self._fixtures(fixtures[folder], folder) + hook
        for number in range(dice.randint(1, 5)):
            folder = dice.choice(FOLDERS)
            visible = [name for above in FOLDERS if folder.startswith(above) for name in fixtures[above]]
            self.files[f"{folder}test_m{number}.py"] = self._module(visible)
        self.words = [word for option in dice.sample(OPTIONS, dice.choice((0, 1, 1, 2))) for word in option]

    def _action(self, quiet: int) -> str:
        kinds = self.dice.choices((("pass",), FAILS, LEAVES, DEPENDS, ENDS), (quiet, 1, 1, 3, self.may_end))
        return self.dice.choice(kinds[0])

    def _fixtures(self, names: list[str], place: str) -> str:
        text = ""
        for number in range(self.dice.randint(0, 2)):
            names.append(f"fix_{place.replace('/', '_')}{number}")
            text += (f"@pytest.fixture(scope={self.dice.choice(SCOPES)!r}, autouse={self.dice.random() < 0.2})\n"
                     f"def {names[-1]}():\n    {self._action(14)}\n    yield\n    {self._action(8)}\n\n")
        return text

    def _module(self, fixtures: list[str]) -> str:
        dice = self.dice
        top = dice.choices(TOPS, (30, 1, 1, 2))
        text = IMPORTS + top[0] + self._fixtures(fixtures, "own/")
        indent = "    " if dice.random() < 0.3 else ""
        text += "class TestAll:\n" if indent else ""
        for number in range(dice.randint(1, 4)):
            mark = dice.choice(MARKS) if dice.random() < 0.3 else ""
            names = ["self"] * bool(indent) + ["value"] * ("value" in mark)
            names += dice.sample(fixtures, dice.randint(0, min(2, len(fixtures))))
            text += f"{indent}@pytest.mark.{mark}\n" if mark else ""
            text += f"{indent}def test_{number}({', '.join(names)}):\n{indent}    {self._action(8)}\n\n"
        return text


class IndependentSuite(Suite):
    """No test depends on another, on its place in the process, or ends it."""

    WIDE_SCOPES = "module|package|session"  # the tests of such a scope may run in several processes

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.words = [word for word in self.words if word not in ("-x", "--maxfail=2")]
        self.files = {path: text.replace(BREAKS_TEARDOWN, "") for path, text in self.files.items()}

    def _action(self, quiet: int) -> str:
        return self.dice.choice(self.dice.choices((("pass",), FAILS, LEAVES), (quiet, 1, 1))[0])

    def _fixtures(self, names: list[str], place: str) -> str:
        """The teardown of a wide fixture belongs to the last test of a process. SystemExit ends a teardown halfway,
        which breaks the next test's set-up."""
        wide = rf"(scope='({self.WIDE_SCOPES})'.*\n.*\n.*\n    yield\n).*\n"
        text = re.sub(wide, r"\1", super()._fixtures(names, place))
        return text.replace("yield\n    raise SystemExit(0)", "yield\n    raise OSError('no')")

    def _module(self, fixtures: list[str]) -> str:
        more = f"@pytest.mark.parametrize('value', range({self.dice.randint(1, 9)}))\ndef test_more(value):\n"
        return f"{super()._module(fixtures)}{more}    {self._action(8)}\n"


class PersonalSuite(IndependentSuite):
    """Its outcomes depend on the caller's machine, and cannot be told from the files in git."""

    WIDE_SCOPES = IndependentSuite.WIDE_SCOPES + "|class"  # single tests may run locally

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        dice = self.dice
        ignored = {"built.py": "", "table.csv": dice.choice("12"), "test_made.py": self._module([])}
        self.files.update(dice.sample(sorted(ignored.items()), dice.randint(1, 3)))
        hook = f"{dice.choice(SELECTORS)}    items[:] = {dice.choice(SELECTIONS)}"
        self.files.update({
            ".gitignore": "\n".join([*ignored, ""]), "requirements.txt": dice.choice(("", "more-itertools\n")),
            "state.py": "seen = []\ntry:\n    import built\nexcept ImportError:\n    built = None\n",
            "selector.py": f"import random, pytest\n{hook}\n"})
        self.words += ["-p", "selector"]

    def _module(self, fixtures: list[str]) -> str:
        return super()._module(fixtures) + "".join(
            f"def test_needs_{number}():\n    {action}\n" for number, action in enumerate(self.dice.sample(NEEDS, 4)))


def with_import_effects(files: dict[str, str], seed: int) -> dict[str, str]:
    """Gives each test module a test whose outcome depends on the imports of the others, but not on their tests."""
    dice, files = random.Random(f"imports {seed}"), {**files, "state.py": files["state.py"] + "imported = []\n"}
    modules = [path for path in files if "test_m" in path]
    for path in modules:
        other = dice.choice(modules)
        top = dice.choice(("", "", "import unittest.mock\n", "assert len(state.imported) != 2\n"))
        check = dice.choice((f"assert {other!r} in state.imported", f"assert state.imported[-1] != {other!r}",
                             "import unittest; unittest.mock"))
        files[path] += f"state.imported.append({path!r})\n{top}def test_imports():\n    {check}\n"
    return files


def observe(folder: pathlib.Path, *words: str, run: Callable[..., Done] = run) -> tuple[Done, list[Report]]:
    file = folder / "reports.jsonl"
    file.write_text("")
    done = run(folder, "-p", "witness", "-p", "no:cacheprovider", *words, PYTHONDONTWRITEBYTECODE="1")
    return done, [tuple(json.loads(line)) for line in file.read_text().splitlines()]


def has_reached_the_end(done: Done) -> bool:
    """pytest may also have stopped early, or have failed outside of the tests."""
    return done.returncode in (0, 1, 5) and bool(re.search(r" in [0-9.]+s", done.stdout))


def outcomes(reports: list[Report]) -> set[Report]:
    """Set-ups and teardowns count where they do not pass. A broken folder without tests is a fault on the mesh."""
    return {report for report in reports if ".py" in report[0] and (report[1] == "call" or report[2] != "passed")}
