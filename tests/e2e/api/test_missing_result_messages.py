"""What people are told of projects that gave no result: by the API, and by `testmesh show`."""

import subprocess

import zips
from node import PROGRAM, Node

TEST = "def test(): pass\n"

# The files of a project, then its outcome and what is said of it.
PROJECTS = {
    "named-otherwise": ({"checks.py": TEST}, None, "no tests found: checks.py has 1 test function; pytest collects "
                                                   "test_*.py and *_test.py"),
    "other-letters": ({"calc.py": "x = 1", "Test_calc.py": TEST}, "passed", ""),
    "broken-and-none": ({"conftest.py": "import os\nos.environ['KEY']\n"}, None,
                        "no tests found: KeyError: 'KEY' at conftest.py:2; the environment variable KEY is not set: "
                        "set it under [env] in testmesh.ini, or with --env"),
    "empty": ({"test_calc.py": ""}, "no_tests", "it contains no test functions"),
    "exits": ({"calc.py": "\nexit()\n", "test_calc.py": "import calc\n" + TEST}, "error",
              "SystemExit: exit() at calc.py:2"),
    "missing-plugin": ({"pytest.ini": "[pytest]\naddopts = --cov=.\n", "test_calc.py": TEST}, "error",
                       "unrecognized arguments: --cov=. (not installed: pytest-cov)"),
    "own-queue": ({"queue.py": "def mine(): return 1\n",
                   "test_queue.py": "import queue\ndef test(): assert queue.mine()\n"}, "passed", ""),
}


def test_each_project_hears_why(tmp_path):
    files = {f"{name}/{path}": text for name, (tree, _, _) in PROJECTS.items() for path, text in tree.items()}
    with Node(tmp_path, is_warm=True) as node:
        id = node.submit(zips.of_files(files))
        document = node.wait_done(id)
        shown = subprocess.run([PROGRAM, "show", id, "--node", f"http://{node.address}"], stdin=subprocess.DEVNULL,
                               stdout=subprocess.PIPE, text=True, check=False).stdout.splitlines()
    for name, (_, outcome, words) in PROJECTS.items():
        modules = list(document["module_results"][name].values())
        assert [module["outcome"] for module in modules] == ([outcome] if outcome else []), (name, modules)
        told = [module["message"] or "" for module in modules] or document["projects"][name]["notes"]
        assert told == [words], (name, told)
        row = next(line for line in shown if line.startswith(name + " "))
        assert row.endswith(words), row
    assert document["projects"]["own-queue"]["nota"] == 20


def test_an_empty_file_is_not_the_cause_of_errors(tmp_path):
    with Node(tmp_path, is_warm=True) as node:
        id = node.submit(zips.of_files({"calc/test_a.py": "", "calc/test_b.py": "import nothing\n" + TEST}))
        assert node.wait_done(id)["projects"]["calc"]["errors"] == 1
        shown = subprocess.run([PROGRAM, "show", id, "--node", f"http://{node.address}"], stdin=subprocess.DEVNULL,
                               stdout=subprocess.PIPE, text=True, check=False).stdout.splitlines()
    assert "no test functions" not in next(line for line in shown if line.startswith("calc "))
