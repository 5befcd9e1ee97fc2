"""A project that is said to be simple has the modules that pytest finds, whatever lies in its folders."""
from __future__ import annotations

import json
import pathlib
import random
import re
import subprocess
import sys

import pytest

pytestmark = pytest.mark.ci

ROOT = pathlib.Path(__file__).resolve().parents[3]
COUNT = 40

# Says for each folder which files pytest would collect from; none is imported.
ASK = """
import json, os, sys
import pytest
from _pytest.reports import CollectReport

class Asked:
    def __init__(self):
        self.found = set()

    @pytest.hookimpl(tryfirst=True)
    def pytest_make_collect_report(self, collector):
        if not isinstance(collector, pytest.File) or isinstance(collector, pytest.Package):
            return None
        self.found.add(os.path.relpath(collector.path))
        return CollectReport(collector.nodeid, "passed", None, [])

answers, out = [], os.dup(1)
os.dup2(2, 1)
for folder in sys.argv[1:]:
    os.chdir(folder)
    asked = Asked()
    pytest.main(["-q", "--import-mode=importlib", "-p", "no:cacheprovider", "--collect-only"], plugins=[asked])
    answers.append(sorted(asked.found))
os.write(out, json.dumps(answers).encode())
"""

FOLDERS = ["", "tests", "tests/deep", "src", "src/tests", "build", ".hidden", "venv", "env", "a.egg", "dist",
           "node_modules", "__pycache__", "Übung 1", "tests/__pycache__"]
FILES = ["test_a.py", "b_test.py", "test.py", "tests.py", "Test_c.py", "main.py", "__init__.py", "test_with space.py",
         "pyvenv.cfg", "test_.py", "_test.py"]
RARE = ["test_d.txt", "Test_d.txt", "test.rst", "conftest.py", "conftest.py"]
CONFTESTS = ["", "import pytest\n\n\n@pytest.fixture\ndef one():\n    return 1\n", "collect_ignore = ['test_a.py']\n",
             "collect_ignore_glob = ['*']\n", "def pytest_ignore_collect():\n    return True\n"]
SETTINGS = {"pytest.ini": "[pytest]\npython_files = main.py\n", "tox.ini": "[pytest]\ntestpaths = tests\n",
            "setup.cfg": "[metadata]\nname = x\n", "requirements.txt": "numpy\npytest>=7\n"}


def write(root: pathlib.Path, chance: random.Random) -> None:
    unused = list(FILES)  # A project with two modules of one name is never simple.
    for folder in ["", *chance.sample(FOLDERS, 3)]:
        (root / folder).mkdir(parents=True, exist_ok=True)
        names = chance.sample(unused, 3)
        unused = [name for name in unused if name not in names or not re.match(r"test_|.*_test", name)]
        for name in names + chance.sample(RARE, chance.random() < 0.2):
            text = chance.choice(CONFTESTS) if name == "conftest.py" else "def test():\n    pass\n"
            (root / folder / name).write_text(text, encoding="utf-8")
    if chance.random() < 0.4:
        name = chance.choice(sorted(SETTINGS))
        (root / name).write_text(SETTINGS[name], encoding="utf-8")
    if chance.random() < 0.1 and not (root / "link").exists():
        (root / "link").symlink_to("tests")


def run(*argv: object) -> str:
    done = subprocess.run([sys.executable, *map(str, argv)], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_pytest_finds_the_same(tmp_path: pathlib.Path) -> None:
    seed = random.randrange(1 << 30)
    print("seed", seed)
    roots = [tmp_path / str(number) for number in range(COUNT)]
    for number, root in enumerate(roots):
        write(root, random.Random(seed + number))
    describe = "import json, sys; sys.path.insert(0, sys.argv[1]); from describe import describe; " \
               "print(json.dumps([describe(root) for root in sys.argv[2:]]))"
    said = json.loads(run("-c", describe, ROOT / "runner" / "describe", *roots))
    simple = [(root, one) for root, one in zip(roots, said) if one["simple"]]
    assert COUNT / 5 < len(simple) < COUNT
    for (root, one), found in zip(simple, json.loads(run("-c", ASK, *(root for root, _ in simple)))):
        assert sorted(one["candidates"]) == found, root


@pytest.mark.parametrize("name, text, is_simple", [
    ("requirements.txt", "numpy\npytest==8.3\n", True),
    ("requirements.txt", "numpy\npytest-mypy\n", False),
    ("requirements.txt", "tavern\n", False),
    ("x.egg-info/PKG-INFO", "Name: x\n", False),
    ("conftest.py", "", True),
    ("conftest.py", "import os\n", True),
    ("conftest.py", "from helpers import *\n", False),
    ("pyproject.toml", "[project]\nname = 'x'\n[project.entry-points.pytest11]\nx = 'x'\n", False),
])
def test_what_may_change_what_pytest_finds(tmp_path: pathlib.Path, name: str, text: str, is_simple: bool) -> None:
    (tmp_path / "test_a.py").write_text("def test():\n    pass\n", encoding="utf-8")
    (tmp_path / name).parent.mkdir(exist_ok=True)
    (tmp_path / name).write_text(text, encoding="utf-8")
    said = json.loads(run(ROOT / "runner" / "describe" / "describe.py", tmp_path))
    assert (said["simple"], said["candidates"]) == (is_simple, ["test_a.py"])
    assert said["python_bytes"] >= len("def test():\n    pass\n")
