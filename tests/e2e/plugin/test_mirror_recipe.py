"""Suites that fail in the caller's environment, and would pass with a detected recipe, fail on the mesh too."""
from __future__ import annotations

from pathlib import Path

import pytest
from callers import Caller
from node import Node
from plugin_runs import write

pytestmark = pytest.mark.ci

WORKFLOW = """on: push
jobs:
  test:
    runs-on: ubuntu-latest
    services:
      postgres:
        image: postgres:16
    env:
      DATABASE_URL: postgres://postgres@localhost/postgres
    steps:
      - run: pytest
"""
CASES = {  # the files, and a part of the output
    "other-version": ({"requirements.txt": "more-itertools>=8\n",
                       "test_it.py": "import more_itertools\ndef test(): more_itertools.batched\n"},
                      "has no attribute 'batched'"),
    "undeclared-package": ({"test_it.py": "import pytest\ntomli_w = pytest.importorskip('tomli_w')\n"
                                          "def test(): assert tomli_w.dumps({'a': 1}) == 'a=1'\n"}, "a = 1"),
    "plugin-only-here": ({"pytest.ini": "[pytest]\ntimeout = 0.5\ntimeout_func_only = true\n",
                          "test_it.py": "import time\ndef test(): time.sleep(30)\n"}, "Failed: Timeout"),
    "guessed-service": ({".github/workflows/ci.yml": WORKFLOW,
                         "test_it.py": "import os\ndef test(): os.environ['DATABASE_URL']\n"},
                        "the service postgresql"),
}


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    made = Caller(tmp_path_factory.mktemp("venv"))
    made.install("--no-deps", "more-itertools==8.14.0", "tomli-w==1.0.0", "pytest-timeout==2.4.0")
    return made


@pytest.mark.parametrize("case", CASES)
def test_the_suite_fails_as_it_does_locally(node: Node, caller: Caller, tmp_path: Path, case: str) -> None:
    files, words = CASES[case]
    done = caller.run(write(tmp_path, {"pytest.ini": "[pytest]\n", **files}), "--mesh", node.address,
                      "--mesh-mode=mirror")
    assert done.returncode == 1, done.stdout + done.stderr
    for part in (words, "1 failed", "1 collected, 1 ran on 1 node"):
        assert part in done.stdout
